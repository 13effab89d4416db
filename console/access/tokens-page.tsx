import Button from '@cloudscape-design/components/button';
import Checkbox from '@cloudscape-design/components/checkbox';
import FormField from '@cloudscape-design/components/form-field';
import Header from '@cloudscape-design/components/header';
import SpaceBetween from '@cloudscape-design/components/space-between';
import { type ReactNode, useState } from 'react';
import type { TokenView } from '../../src/contracts/api/auth.ts';
import { describeCredential } from '../../src/contracts/auth/principal.ts';
import { scopeDescriptions, TokenScope } from '../../src/contracts/auth/scopes.ts';
import { toCallerCredential } from '../../src/contracts/auth/token.ts';
import { api } from '../api/client.ts';
import { useFullList } from '../api/full-list.ts';
import { canApprove, useCurrentUser } from '../app/session.ts';
import { FilteredTable } from '../components/filtered-table.tsx';
import { type Field, FormDialog, type FormValues } from '../components/form-dialog.tsx';
import { type NewSecret, SecretAlert } from '../components/secret-alert.tsx';
import { QueryContent } from '../components/section.tsx';
import { Time } from '../components/time.tsx';
import { parseProjects, projectsField } from './projects-field.ts';

const describe = (token: TokenView): string => describeCredential(toCallerCredential(token));

/** Lists service tokens, CLI logins and sessions. Only owners see those of other users. */
export function TokensPage(): ReactNode {
  const me = useCurrentUser();
  const tokens = useFullList('list-tokens');
  const [dialog, open] = useState<'create' | TokenView>();
  const [secret, setSecret] = useState<NewSecret>();
  const close = () => {
    open(undefined);
    void tokens.refetch();
  };
  const renderAction = (token: TokenView) => {
    if (token.id === me.credential?.id) return 'This session';
    if (token.origin === 'start') return '-';
    return (
      <Button variant="inline-link" ariaLabel={`Revoke ${describe(token)}`} onClick={() => open(token)}>
        Revoke
      </Button>
    );
  };
  return (
    <SpaceBetween size="l">
      <Header
        variant="h1"
        description="Service tokens, CLI logins and browser sessions. Service tokens cannot vote."
        actions={
          canApprove(me) && (
            <Button variant="primary" onClick={() => open('create')}>
              Create token
            </Button>
          )
        }
      >
        Tokens
      </Header>
      {secret && !dialog && <SecretAlert secret={secret} onDismiss={() => setSecret(undefined)} />}
      <QueryContent query={tokens} label="Tokens">
        {(items) => (
          <FilteredTable
            label="tokens"
            items={items}
            columns={{
              ID: (token) => token.id.slice(0, 12),
              Credential: describe,
              User: (token) => token.user,
              Scopes: (token) => token.scopes?.join(', ') ?? '-',
              Projects: (token) => token.projects?.join(', ') ?? '-',
              Expires: (token) => (token.expiresAt ? <Time at={token.expiresAt} /> : 'At the next start'),
              Actions: renderAction,
            }}
          />
        )}
      </QueryContent>
      {dialog === 'create' ? (
        <CreateDialog onCreated={setSecret} onClose={close} />
      ) : (
        dialog && <RevokeDialog token={dialog} onClose={close} />
      )}
    </SpaceBetween>
  );
}

const fields: Field[] = [
  { name: 'name', label: 'Name', description: 'Shown in the audit log.', required: true },
  { name: 'days', label: 'Days until it expires', options: ['1', '7', '30', '90', '365'], initial: '90' },
  projectsField,
];

function CreateDialog({ onCreated, onClose }: { onCreated(secret: NewSecret): void; onClose(): void }): ReactNode {
  const [scopes, setScopes] = useState<TokenScope[]>(['read']);
  const submit = async ({ name = '', days, projects }: FormValues) => {
    const body = { name, scopes, days: Number(days), projects: parseProjects(projects) };
    const { token } = await api.call('create-token', { body });
    const note = 'Set it as MENDGATE_TOKEN, or send it as a bearer token.';
    onCreated({ title: `Service token ${name}`, note, values: { Token: token } });
  };
  return (
    <FormDialog title="Create token" fields={fields} submit={submit} onClose={onClose}>
      <FormField label="Scopes" description="A token can never do more than you can.">
        {TokenScope.options.map((scope) => (
          <Checkbox
            key={scope}
            checked={scopes.includes(scope)}
            disabled={scope === 'read'}
            description={scopeDescriptions[scope]}
            onChange={({ detail }) =>
              setScopes(detail.checked ? [...scopes, scope] : scopes.filter((other) => other !== scope))
            }
          >
            {scope}
          </Checkbox>
        ))}
      </FormField>
    </FormDialog>
  );
}

function RevokeDialog({ token, onClose }: { token: TokenView; onClose(): void }): ReactNode {
  const submit = () => api.call('revoke-token', { params: { token: token.id } });
  return (
    <FormDialog title="Revoke token" fields={[]} submit={submit} onClose={onClose}>
      <span>
        The {describe(token)} of {token.user} stops working immediately.
      </span>
    </FormDialog>
  );
}
