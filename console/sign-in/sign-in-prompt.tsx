import Alert from '@cloudscape-design/components/alert';
import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import Container from '@cloudscape-design/components/container';
import FormField from '@cloudscape-design/components/form-field';
import Header from '@cloudscape-design/components/header';
import Input from '@cloudscape-design/components/input';
import SpaceBetween from '@cloudscape-design/components/space-between';
import { useMutation } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import type { SiteConfig } from '../../src/contracts/api/system.ts';
import type { RequestBody } from '../../src/shared/api/client.ts';
import { api } from '../api/client.ts';
import { Copyable } from '../components/command.tsx';
import { DemoLabel } from '../components/labels.tsx';
import { ErrorAlert, LoadError } from '../components/section.tsx';
import { savePendingSignIn } from './return-path.ts';

/** Offers the ways to sign in that the server has: single sign-on, email, or else a link from the CLI. */
export function SignInPrompt({ site }: { site: SiteConfig }): ReactNode {
  const { sso, email } = getMethods(site);
  return (
    <Container
      header={
        <Header variant="h2" info={site.demo && <DemoLabel />}>
          Sign in to Mendgate
        </Header>
      }
    >
      <SpaceBetween size="m">
        {sso && <ProviderButton site={site} label={email ? 'Sign in with SSO' : 'Sign in'} />}
        {email && <EmailForm isPrimary={!sso} />}
        {!sso && !email && <LinkInstructions />}
        {(email || !sso) && <Button onClick={() => location.reload()}>I have signed in</Button>}
      </SpaceBetween>
    </Container>
  );
}

interface SignInButtonsProps {
  site: SiteConfig;
  /** The address of the link's recipient, if they can sign in by email. */
  email: string | undefined;
  approvalLink: string;
}

/** Lets the recipient of an approval link start signing in with one tap. */
export function SignInButtons({ site, email: address, approvalLink }: SignInButtonsProps): ReactNode {
  const { sso, email: sendsEmail } = getMethods(site);
  const email = sendsEmail ? address : undefined;
  const request = useEmailRequest();
  if (email === undefined && !sso) return <LinkInstructions />;
  return (
    <SpaceBetween size="xs">
      {sso && <ProviderButton site={site} label={email ? 'Sign in with SSO' : 'Sign in to decide'} />}
      {request.error && <ErrorAlert header="The link could not be requested" error={request.error} />}
      {request.isSuccess && (
        <Alert type="success" header="Check your inbox">
          <span role="status">The link sent to {email} returns to this plan. You can request one a minute.</span>
        </Alert>
      )}
      {email !== undefined && (
        <Button
          variant={sso || request.isSuccess ? 'normal' : 'primary'}
          fullWidth
          loading={request.isPending}
          onClick={() => request.mutate({ email, approvalLink })}
        >
          Email me a sign-in link
        </Button>
      )}
    </SpaceBetween>
  );
}

const getPath = () => location.pathname + location.search + location.hash;
const getMethods = ({ signIn }: SiteConfig) => (signIn.kind === 'oidc' ? { sso: true, email: false } : signIn);

function ProviderButton({ site, label }: { site: SiteConfig; label: string }): ReactNode {
  const redirect = useMutation({
    async mutationFn() {
      savePendingSignIn({ path: getPath() });
      if (site.signIn.kind === 'oidc') await (await import('./oidc.ts')).redirectToIssuer();
      else location.assign((await api.call('start-sso')).url);
    },
  });
  return (
    <SpaceBetween size="xs">
      {redirect.error && <LoadError label="The sign-in page" error={redirect.error} />}
      <Button variant="primary" fullWidth onClick={() => redirect.mutate()}>
        {label}
      </Button>
    </SpaceBetween>
  );
}

const useEmailRequest = () =>
  useMutation({
    mutationFn(body: RequestBody<'request-sign-in-email'>) {
      savePendingSignIn({ path: getPath(), email: body.email });
      return api.call('request-sign-in-email', { body });
    },
  });

function EmailForm({ isPrimary }: { isPrimary: boolean }): ReactNode {
  const request = useEmailRequest();
  return (
    <SpaceBetween size="s">
      <AddressForm
        action="Email me a sign-in link"
        isPrimary={isPrimary}
        isBusy={request.isPending}
        onSubmit={(email) => request.mutate({ email })}
      />
      {request.error && <ErrorAlert header="The link could not be requested" error={request.error} />}
      {request.isSuccess && (
        <Alert type="success" header="Check your inbox">
          <span role="status">
            If {request.variables.email} can sign in by email, a link is on its way. In this browser, it returns to this
            page. You can request one link a minute.
          </span>
        </Alert>
      )}
    </SpaceBetween>
  );
}

interface AddressFormProps {
  /** The label of the submit button. */
  action: string;
  isPrimary?: boolean;
  isBusy?: boolean;
  onSubmit(email: string): void;
}

/** Asks for the user's email address. */
export function AddressForm({ action, isPrimary = true, isBusy = false, onSubmit }: AddressFormProps): ReactNode {
  const [address, setAddress] = useState('');
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        onSubmit(address.trim());
      }}
    >
      <SpaceBetween size="s">
        <FormField label="Email address" stretch>
          <Input
            type="email"
            autoComplete="email"
            value={address}
            onChange={({ detail }) => setAddress(detail.value)}
          />
        </FormField>
        <Button variant={isPrimary ? 'primary' : 'normal'} fullWidth disabled={address === ''} loading={isBusy}>
          {action}
        </Button>
      </SpaceBetween>
    </form>
  );
}

const LinkInstructions = (): ReactNode => (
  <SpaceBetween size="xs">
    <Box>This server uses single-use sign-in links. To create one, run this command on the server:</Box>
    <Copyable text="npx mendgate access users sign-in-link" />
    <Box>
      Add <code>--data</code> if the server was started with it. In a container or an installed package, omit{' '}
      <code>npx</code>.
    </Box>
    <Box color="text-body-secondary">
      If you do not have access, ask an owner for a link. Open it in this browser, then return to this page.
    </Box>
  </SpaceBetween>
);
