import Alert from '@cloudscape-design/components/alert';
import Button from '@cloudscape-design/components/button';
import Container from '@cloudscape-design/components/container';
import FormField from '@cloudscape-design/components/form-field';
import Header from '@cloudscape-design/components/header';
import Input from '@cloudscape-design/components/input';
import SpaceBetween from '@cloudscape-design/components/space-between';
import { type ReactNode, useState } from 'react';
import { useLocationProperty } from 'wouter/use-browser-location';
import { api } from '../api/client.ts';
import { useCurrentUser } from '../app/session.ts';
import { ErrorAlert } from '../components/section.tsx';
import { useSubmit } from '../forms/use-submit.ts';
import { toDisplayLine } from '../view-models/text.ts';

/** Confirms a `mendgate access login`. The code must be typed, so that one click on a stranger's link is not enough. */
export function CliLoginPage(): ReactNode {
  const hash = useLocationProperty(() => location.hash);
  const params = new URLSearchParams(hash.slice(1));
  return (
    <Container header={<Header variant="h1">Sign in to the CLI</Header>}>
      <Confirmation key={hash} id={params.get('id') ?? ''} name={params.get('name') || 'unknown host'} />
    </Container>
  );
}

function Confirmation({ id, name }: { id: string; name: string }): ReactNode {
  const me = useCurrentUser();
  const [code, setCode] = useState('');
  const login = useSubmit({
    mutationFn: () => api.call('confirm-login', { body: { id, name, code } }),
  });
  if (login.isSuccess) return <Alert type="success">The CLI is signed in. You can close this tab.</Alert>;
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        login.mutate();
      }}
    >
      <SpaceBetween size="m">
        <Alert type="warning" header="Continue only if you just ran mendgate access login yourself">
          The terminal on “{toDisplayLine(name, 64)}” will be able to do everything that you can as {me.id}. Never enter
          a code that someone sent you.
        </Alert>
        <FormField label="Code from your terminal">
          <Input
            autoFocus
            autoComplete={false}
            placeholder="XXXX-XXXX"
            value={code}
            onChange={({ detail }) => setCode(detail.value)}
          />
        </FormField>
        {login.error && <ErrorAlert header="The login was not confirmed" error={login.error} />}
        <Button variant="primary" disabled={code === ''} loading={login.isPending}>
          Confirm login
        </Button>
      </SpaceBetween>
    </form>
  );
}
