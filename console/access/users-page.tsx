import Button from '@cloudscape-design/components/button';
import ButtonDropdown from '@cloudscape-design/components/button-dropdown';
import Header from '@cloudscape-design/components/header';
import SpaceBetween from '@cloudscape-design/components/space-between';
import { type ReactNode, useState } from 'react';
import type { RequestBody } from '../../src/contracts/api/client.ts';
import { type SignInLink, type SignInState, UserId, type UserView } from '../../src/contracts/api/users.ts';
import { Role } from '../../src/contracts/auth/user.ts';
import { getProjectLimit } from '../../src/contracts/tenancy/project.ts';
import { api } from '../api/client.ts';
import { useFullList } from '../api/full-list.ts';
import { useSiteConfig } from '../app/session.ts';
import { FilteredTable } from '../components/filtered-table.tsx';
import { type Field, FormDialog, type FormValues } from '../components/form-dialog.tsx';
import { type NewSecret, SecretAlert } from '../components/secret-alert.tsx';
import { QueryContent } from '../components/section.tsx';
import { parseProjects, projectsField } from './projects-field.ts';

const actions = {
  edit: 'Edit user',
  link: 'Create sign-in link',
  signOut: 'Sign out everywhere',
  remove: 'Remove user',
};
type Action = keyof typeof actions;

const signInLabels: Record<SignInState, string> = {
  link: 'Link',
  active: 'Single sign-on',
  invited: 'Invited',
  expired: 'Invitation expired',
  removed: 'Removed',
};
const linkNote = 'For plans that need several approvers, an approval through this link also counts as yours.';

/** Lets owners add, edit and remove users. */
export function UsersPage(): ReactNode {
  const users = useFullList('list-users');
  const { signIn } = useSiteConfig();
  const [dialog, open] = useState<'add' | { action: Action; user: UserView }>();
  const [secret, setSecret] = useState<NewSecret>();
  const callbacks: DialogProps = {
    onLink: ({ user, link }) =>
      setSecret({ title: `Sign-in link for ${user}`, note: linkNote, values: { Link: link } }),
    onClose: () => {
      open(undefined);
      void users.refetch();
    },
  };
  const describeSignIn = (user: UserView) => {
    if (signIn.kind !== 'link' || user.signIn !== 'link' || user.email === undefined) return signInLabels[user.signIn];
    if (signIn.email) return 'Email';
    return signIn.sso ? signInLabels.invited : signInLabels.link;
  };
  return (
    <SpaceBetween size="l">
      <Header
        variant="h1"
        description="Viewers read, approvers also decide on plans, and owners also administer Mendgate."
        actions={
          users.data && (
            <Button variant="primary" onClick={() => open('add')}>
              Add user
            </Button>
          )
        }
      >
        Users
      </Header>
      {secret && !dialog && <SecretAlert secret={secret} onDismiss={() => setSecret(undefined)} />}
      <QueryContent query={users} label="Users">
        {(items) => (
          <FilteredTable
            label="users"
            items={items}
            columns={{
              ID: (user) => user.id,
              Name: (user) => user.name,
              Email: (user) => user.email ?? '-',
              Role: (user) => getRole(user) ?? '-',
              Projects: (user) => getProjectLimit(user)?.join(', ') ?? 'All',
              'Sign-in': describeSignIn,
              Actions: (user) => <UserMenu user={user} onSelect={(action) => open({ action, user })} />,
            }}
          />
        )}
      </QueryContent>
      {dialog === 'add' ? <AddDialog {...callbacks} /> : dialog && <ActionDialog {...dialog} {...callbacks} />}
    </SpaceBetween>
  );
}

/** Each role includes those before it. */
const getRole = (user: UserView | undefined) => Role.options.findLast((role) => user?.roles.includes(role));

function UserMenu({ user, onSelect }: { user: UserView; onSelect(action: Action): void }): ReactNode {
  const isAvailable = (id: string) => (id === 'link' ? user.signIn === 'link' : id === 'edit' || user.roles.length > 0);
  const items = Object.entries(actions).map(([id, text]) => ({ id, text, disabled: !isAvailable(id) }));
  return (
    <ButtonDropdown
      variant="inline-icon"
      expandToViewport
      ariaLabel={`Actions for ${user.id}`}
      items={items}
      onItemClick={({ detail }) => onSelect(detail.id as Action)}
    />
  );
}

interface DialogProps {
  onLink(link: SignInLink): void;
  onClose(): void;
}

const listFields = (user?: UserView): Field[] => [
  { name: 'name', label: 'Name', required: true, initial: user?.name },
  { name: 'email', label: 'Email', description: 'For signing in and for notifications.', initial: user?.email },
  { name: 'role', label: 'Role', options: Role.options, initial: getRole(user) ?? 'viewer' },
  { ...projectsField, initial: user?.projects?.join(', ') },
];

function AddDialog({ onLink, onClose }: DialogProps): ReactNode {
  const validate = (value: string) => UserId.safeParse(value).error?.issues[0]?.message;
  const submit = async ({ role, projects, ...values }: FormValues) => {
    const body = { ...values, roles: [role], projects: parseProjects(projects) };
    const { signIn } = await api.call('add-user', { body: body as RequestBody<'add-user'> });
    if (signIn) onLink(signIn);
  };
  const fields = [{ name: 'id', label: 'User ID', required: true, validate }, ...listFields()];
  return <FormDialog title="Add user" fields={fields} submit={submit} onClose={onClose} />;
}

function ActionDialog({ action, user, onLink, onClose }: DialogProps & { action: Action; user: UserView }): ReactNode {
  const update = (body: RequestBody<'update-user'>) =>
    api.call('update-user', { params: { user: user.id }, body, ifMatch: `"${user.version}"` });
  const { text, submit } = {
    edit: {
      text: `Changes apply to ${user.id} immediately. A new email address can end their sessions and tokens.`,
      submit: ({ name, email = '', role, projects = '' }: FormValues) =>
        update({
          name,
          email: email || null,
          ...(role !== getRole(user) && { roles: [role as Role] }),
          ...(projects !== (user.projects?.join(', ') ?? '') && {
            projects: projects ? parseProjects(projects) : null,
          }),
        }),
    },
    link: {
      text: `Whoever opens the link first is signed in as ${user.id}. ${linkNote}`,
      submit: async () => onLink(await api.call('create-sign-in-link', { params: { user: user.id } })),
    },
    signOut: {
      text: `This revokes all sessions, CLI logins and service tokens of ${user.id}.`,
      submit: () => update({ signOut: true }),
    },
    remove: {
      text: `${user.id} loses access, and their service tokens stop working. Their audit history is kept.`,
      submit: () => update({ roles: [] }),
    },
  }[action];
  return (
    <FormDialog
      title={actions[action]}
      fields={action === 'edit' ? listFields(user) : []}
      submit={submit}
      onClose={onClose}
    >
      <span>{text}</span>
    </FormDialog>
  );
}
