import { type ReactNode, useState } from 'react';
import type { TokenView } from '../../src/contracts/api/auth.ts';
import { TokenScope } from '../../src/contracts/auth/scopes.ts';
import { toCallerCredential } from '../../src/contracts/auth/token.ts';
import { describeCredential } from '../../src/views/auth/principal.ts';
import { scopeDescriptions } from '../../src/views/auth/scopes.ts';
import { signInNote } from '../../src/views/auth/user.ts';
import { api } from '../api/client.ts';
import { useFullList } from '../api/full-list.ts';
import { useIsShown } from '../app/features.ts';
import { canApprove, useCurrentUser } from '../app/session.ts';
import {
  confirm,
  type Field,
  FormDialog,
  type FormValues,
  splitChoices,
  splitList,
} from '../components/form-dialog.tsx';
import { ResourceTable } from '../components/resource-table.tsx';
import { type NewSecret, SecretAlert } from '../components/secret-alert.tsx';
import { Time } from '../components/time.tsx';
import { projectsField } from './projects-field.ts';

const describe = (token: TokenView): string => describeCredential(toCallerCredential(token));

/** Lists service tokens, CLI logins and sessions. Only owners see those of other users. */
export function TokensPage(): ReactNode {
  const isShown = useIsShown();
  const me = useCurrentUser();
  const [secret, setSecret] = useState<NewSecret>();
  const isCurrent = ({ id }: TokenView) => id === me.credential?.id;
  const create = async ({ name = '', days, projects, scopes }: FormValues) => {
    const body = {
      name,
      scopes: splitChoices(scopes) as TokenScope[],
      days: Number(days),
      projects: splitList(projects),
    };
    const { token, signInBy } = await api.call('create-token', { body });
    const usage = 'Set it as MENDGATE_TOKEN, or send it as a bearer token.';
    const note = signInBy === undefined ? usage : `${usage} ${signInNote}`;
    setSecret({ title: `Service token ${name}`, note, values: { Token: token } });
  };
  return (
    <ResourceTable
      variant="h1"
      title="Tokens"
      description="Service tokens, CLI logins and browser sessions. Service tokens cannot vote."
      empty="No tokens"
      notice={secret && <SecretAlert secret={secret} onDismiss={() => setSecret(undefined)} />}
      query={useFullList('list-tokens')}
      getName={describe}
      columns={{
        Credential: (token) => describe(token) + (isCurrent(token) ? ' (this session)' : ''),
        ID: (token) => token.id.slice(0, 12),
        User: (token) => token.user,
        Scopes: (token) => token.scopes?.join(', ') ?? '-',
        ...(isShown('projects') && {
          Projects: (token: TokenView) => token.projects?.join(', ') ?? '-',
        }),
        Expires: (token) => (token.expiresAt ? <Time at={token.expiresAt} /> : 'At the next start'),
        'User must sign in by': (token) => (token.signInBy ? <Time at={token.signInBy} /> : '-'),
      }}
      create={{
        'Create token':
          canApprove(me) &&
          ((onClose) => <FormDialog title="Create token" fields={fields} submit={create} onClose={onClose} />),
      }}
      edit={(token) => ({
        Revoke:
          !isCurrent(token) &&
          token.origin !== 'start' &&
          confirm('Revoke token', `The ${describe(token)} of ${token.user} stops working immediately.`, () =>
            api.call('revoke-token', { params: { token: token.id } }),
          ),
      })}
    />
  );
}

const fields: Field[] = [
  { name: 'name', label: 'Name', description: 'Shown in the audit log.', required: true },
  {
    name: 'scopes',
    label: 'Scopes',
    description: 'A token can never do more than you can.',
    initial: 'read',
    multiple: true,
    choices: TokenScope.options.map((value) => ({
      value,
      label: value,
      description: scopeDescriptions[value],
      disabled: value === 'read',
    })),
  },
  { name: 'days', label: 'Days until it expires', options: ['1', '7', '30', '90', '365'], initial: '90' },
  projectsField,
];
