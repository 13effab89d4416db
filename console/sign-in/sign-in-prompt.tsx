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
import { api } from '../api/client.ts';
import { DemoLabel } from '../components/labels.tsx';
import { ErrorAlert, LoadError } from '../components/section.tsx';
import { saveReturnPath } from './return-path.ts';

/** Offers the ways to sign in that the server has: single sign-on, email, or else a link from the CLI. */
export function SignInPrompt({ site, title = 'Sign in to Mendgate' }: { site: SiteConfig; title?: string }): ReactNode {
  const { sso, email } = site.signIn.kind === 'oidc' ? { sso: true, email: false } : site.signIn;
  const redirect = useMutation({ mutationFn: () => redirectToProvider(site) });
  return (
    <Container
      header={
        <Header variant="h2" info={site.demo && <DemoLabel />}>
          {title}
        </Header>
      }
    >
      <SpaceBetween size="m">
        {redirect.error && <LoadError label="The sign-in page" error={redirect.error} />}
        {sso && (
          <Button variant="primary" fullWidth onClick={() => redirect.mutate()}>
            {email ? 'Sign in with SSO' : 'Sign in'}
          </Button>
        )}
        {email && <EmailForm isPrimary={!sso} />}
        {!sso && !email && <LinkInstructions />}
        {(email || !sso) && <Button onClick={() => location.reload()}>I have signed in</Button>}
      </SpaceBetween>
    </Container>
  );
}

async function redirectToProvider({ signIn }: SiteConfig): Promise<void> {
  saveReturnPath(location.pathname + location.search + location.hash);
  if (signIn.kind === 'oidc') await (await import('./oidc.ts')).redirectToIssuer();
  else location.assign((await api.call('start-sso')).url);
}

function EmailForm({ isPrimary }: { isPrimary: boolean }): ReactNode {
  const [address, setAddress] = useState('');
  const request = useMutation({
    mutationFn: (email: string) => api.call('request-sign-in-email', { body: { email } }),
  });
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        request.mutate(address.trim());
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
        <Button
          variant={isPrimary ? 'primary' : 'normal'}
          fullWidth
          disabled={address === ''}
          loading={request.isPending}
        >
          Email me a sign-in link
        </Button>
        {request.error && <ErrorAlert header="The link could not be requested" error={request.error} />}
        {request.isSuccess && (
          <Alert type="success" header="Check your inbox">
            <span role="status">
              If {request.variables} can sign in by email, a link is on its way. Open it in this browser, then return to
              this page. You can request one link a minute.
            </span>
          </Alert>
        )}
      </SpaceBetween>
    </form>
  );
}

const LinkInstructions = (): ReactNode => (
  <SpaceBetween size="xs">
    <Box>This server uses single-use sign-in links. To create one, run this command on the server:</Box>
    <pre className="mg-block">mendgate access users sign-in-link</pre>
    <Box color="text-body-secondary">
      If you do not have access, ask an owner for a link. Open it in this browser, then return to this page.
    </Box>
  </SpaceBetween>
);
