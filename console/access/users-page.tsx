import { type ReactNode, useState } from 'react';
import { CreateUserRequest, type SignInLink, type SignInState, type UserView } from '../../src/contracts/api/users.ts';
import { Role } from '../../src/contracts/auth/user.ts';
import { getProjectLimit } from '../../src/contracts/tenancy/project.ts';
import type { RequestBody } from '../../src/shared/api/client.ts';
import { api } from '../api/client.ts';
import { useFullList } from '../api/full-list.ts';
import { useIsShown } from '../app/features.ts';
import { useNotifications } from '../app/notifications.tsx';
import { useSiteConfig } from '../app/session.ts';
import {
  confirm,
  type DialogForm,
  EditDialog,
  type Field,
  FormDialog,
  type FormValues,
  splitList,
} from '../components/form-dialog.tsx';
import { type Dialogs, ResourceTable } from '../components/resource-table.tsx';
import { type NewSecret, SecretAlert } from '../components/secret-alert.tsx';
import { InlineText } from '../components/untrusted-text.tsx';
import { projectsField } from './projects-field.ts';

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
  const isShown = useIsShown();
  const query = useFullList('list-users');
  const { signIn } = useSiteConfig();
  const [secret, setSecret] = useState<NewSecret>();
  const showLink = ({ user, link }: SignInLink) =>
    setSecret({ title: `Sign-in link for ${user}`, note: linkNote, values: { Link: link } });
  const { notify } = useNotifications();
  const showWarning = ({ warning }: { warning?: string | undefined }) =>
    warning && notify({ type: 'warning', header: 'Some plans cannot be approved', content: warning });
  const describeSignIn = (user: UserView) => {
    if (signIn.kind !== 'link' || user.signIn !== 'link' || user.email === undefined) return signInLabels[user.signIn];
    if (signIn.email) return 'Email';
    return signIn.sso ? signInLabels.invited : signInLabels.link;
  };
  async function add({ users, role, projects }: FormValues): Promise<void> {
    const links: Record<string, string> = {};
    let warning: string | undefined;
    try {
      for (const user of parseUsers(users)) {
        const body = { ...user, roles: [role as Role], projects: splitList(projects) };
        const created = await api.call('add-user', { body });
        if (created.signIn) links[user.id] = created.signIn.link;
        warning = created.warning;
      }
      showWarning({ warning });
    } finally {
      // If one user is refused, those before it still need their links.
      if (Object.keys(links).length > 0) setSecret({ title: 'Sign-in links', note: linkNote, values: links });
      await query.refetch();
    }
  }
  const fields = [buildUsersField(query.data ?? []), ...listAccessFields('viewer')];
  return (
    <ResourceTable
      variant="h1"
      title="Users"
      description="Viewers read, approvers also decide on plans, and owners also administer Mendgate."
      empty="No users"
      notice={secret && <SecretAlert secret={secret} onDismiss={() => setSecret(undefined)} />}
      query={query}
      getName={({ id }) => id}
      columns={{
        ID: (user) => user.id,
        Name: (user) => user.name,
        Email: (user) => user.email ?? '-',
        Role: (user) => getRole(user) ?? '-',
        ...(isShown('projects') && { Projects: (user: UserView) => getProjectLimit(user)?.join(', ') ?? 'All' }),
        'Sign-in': describeSignIn,
      }}
      create={{
        'Add users': (onClose) => <FormDialog title="Add users" fields={fields} submit={add} onClose={onClose} />,
      }}
      edit={(user) => listDialogs(user, showLink, showWarning)}
    />
  );
}

/** Each role includes those before it. */
const getRole = (user: UserView | undefined) => Role.options.findLast((role) => user?.roles.includes(role));

/** An email address is also the user's ID, as far as its characters allow. */
const parseUsers = (text: string | undefined) =>
  [...new Set(splitList(text?.toLowerCase()))].map((entry) => ({
    id: entry.replace(/[+']/g, '-'),
    name: entry.replace(/@.*/, ''),
    ...(entry.includes('@') && { email: entry }),
  }));

const buildUsersField = (existing: readonly UserView[]): Field => ({
  name: 'users',
  label: 'Email addresses',
  description: 'Separated by commas or line breaks. For someone without an address, enter a user name.',
  required: true,
  multiline: true,
  validate(text) {
    const users = parseUsers(text);
    const invalid = users.find((user) => !CreateUserRequest.safeParse({ ...user, roles: ['viewer'] }).success);
    if (invalid) return `${invalid.id} is not a valid email address or user name.`;
    const taken = users.find(({ id }) => existing.some((user) => user.id === id || user.email === id));
    return taken && `${taken.id} is already a user.`;
  },
});

/** Without a role, the user was removed, and stays so until someone chooses one. */
const listAccessFields = (role: Role | undefined, projects?: string): Field[] => [
  { name: 'role', label: 'Role', options: Role.options, initial: role, ...(!role && { blankOption: 'No access' }) },
  { ...projectsField, initial: projects },
];

const listFields = (user: UserView): Field[] => [
  { name: 'name', label: 'Name', required: true, initial: user.name },
  { name: 'email', label: 'Email', description: 'For signing in and for notifications.', initial: user.email },
  ...listAccessFields(getRole(user), user.projects?.join(', ')),
];

type ToBody = (values: FormValues, current: UserView) => RequestBody<'update-user'>;

const toUpdate: ToBody = ({ name, email = null, role, projects = '' }, current) => ({
  name,
  email,
  ...(role !== getRole(current) && { roles: [role as Role] }),
  ...(projects !== (current.projects?.join(', ') ?? '') && { projects: projects ? splitList(projects) : null }),
});

function listDialogs(
  user: UserView,
  showLink: (link: SignInLink) => void,
  showWarning: (result: { warning?: string | undefined }) => void,
): Dialogs {
  const { id } = user;
  const change = (title: string, text: string, listInputs: (current: UserView) => Field[], toBody: ToBody) => {
    async function load(): Promise<DialogForm> {
      const params = { user: id };
      const { body: current, etag } = await api.callWithEtag('get-user', { params });
      const submit = (values: FormValues) =>
        api.call('update-user', { params, body: toBody(values, current), ifMatch: etag }).then(showWarning);
      return {
        version: etag,
        fields: listInputs(current),
        submit,
        children: <InlineText text={text} maxLength={1000} />,
      };
    }
    return (onClose: () => void) => <EditDialog title={title} load={load} onClose={onClose} />;
  };
  const hasAccess = user.roles.length > 0;
  return {
    Edit: change(
      'Edit user',
      `Changes apply to ${id} immediately. A new email address can end their sessions and tokens.`,
      listFields,
      toUpdate,
    ),
    'Sign-in link':
      user.signIn === 'link' &&
      confirm('Create sign-in link', `Whoever opens the link first is signed in as ${id}. ${linkNote}`, () =>
        api.call('create-sign-in-link', { params: { user: id } }).then(showLink),
      ),
    'Sign out':
      hasAccess &&
      change(
        'Sign out everywhere',
        `This revokes all sessions, CLI logins and service tokens of ${id}.`,
        () => [],
        () => ({ signOut: true }),
      ),
    Remove:
      hasAccess &&
      change(
        'Remove user',
        `${id} loses access, and their service tokens stop working. Their audit history is kept.`,
        () => [],
        () => ({ roles: [] }),
      ),
  };
}
