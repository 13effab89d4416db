import type { UserView } from '../../../contracts/api/users.ts';
import { Role } from '../../../contracts/auth/user.ts';
import type { Entry } from '../../../contracts/configuration/document.ts';
import { ownerUserId } from '../../../contracts/tenancy/tenant.ts';
import { normalizeEmail } from '../../platform/access/auth/invitations.ts';
import { assertNoOverlap } from '../../platform/access/tenancy/projects.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { findRefusal, hasBuiltIns, readEach, referToEach, type Section, type Stored } from '../section.ts';

type UserEntry = Entry<'users'>;

/** The section `projects`. */
export const projects: Section<Entry<'projects'>> = {
  routes: ['create-project', 'update-project', 'delete-project'],
  async read({ client }) {
    const names = (await client.call('list-projects')).items.map(({ id }) => id);
    return readEach(names, async (project) => {
      const { body, etag } = await client.callWithEtag('get-project', { params: { project } });
      const { id: _, ...entry } = body;
      return { entry, etag };
    });
  },
  listReferences: (entry) => referToEach('connections', ['connections'], entry.connections),
  *check(entry, { name, clusters, result }) {
    for (const [index, { cluster }] of entry.scopes.entries())
      if (!clusters.includes(cluster))
        yield { path: ['scopes', index, 'cluster'], message: `no cluster named ${cluster} is connected` };
    const others = [...result.projects].flatMap(([id, other]) => (id === name ? [] : { id, ...other }));
    yield* findRefusal([], () => assertNoOverlap({ id: name, ...entry }, others));
  },
  async put(entry, { client, name, stored, precondition }) {
    if (stored) await client.call('update-project', { params: { project: name }, body: entry, ...precondition });
    else await client.call('create-project', { body: { id: name, ...entry } });
  },
  async remove({ client, name, stored, precondition }) {
    const params = { project: name };
    const { description, scopes = [], connections = [] } = stored?.entry ?? {};
    // Only a project that owns nothing can be deleted.
    if (scopes.length + connections.length > 0)
      await client.call('update-project', { params, body: { description }, ...precondition });
    await client.call('delete-project', { params });
  },
};

function toStoredUser(user: UserView, isBuiltIn: boolean): Stored<UserEntry> | null {
  const { id, name, email, identity, projects, version } = user;
  const role = Role.options.findLast((option) => user.roles.includes(option));
  if (role === undefined) return null;
  const subject = identity?.subject;
  const entry = { role, name, email, subject, projects };
  return {
    entry,
    etag: `"${version}"`,
    // Another installation may have another issuer, and can link the user by their address.
    exported: { ...entry, subject: email === undefined ? subject : undefined },
    ...(isBuiltIn && { initial: { role: 'owner', name: id, subject } }),
  };
}

/** Returns the projects that a user is limited to, or undefined for all. */
export const getLimit = ({ projects }: UserEntry): string[] | undefined => (projects === 'all' ? undefined : projects);

/** The section `users`. */
export const users: Section<UserEntry> = {
  routes: ['add-user', 'update-user'],
  async read(target) {
    const all = await target.client.listAll('list-users');
    return new Map(all.map((user) => [user.id, toStoredUser(user, user.id === ownerUserId && hasBuiltIns(target))]));
  },
  complete: (entry, { name, stored }) => ({
    role: entry.role,
    name: entry.name ?? stored?.entry.name ?? name,
    email: entry.email,
    subject: entry.subject ?? stored?.entry.subject,
    projects: entry.projects === undefined ? stored?.entry.projects : getLimit(entry),
  }),
  explainKept({ projects }, { stored }) {
    if (projects !== undefined || stored?.entry.projects === undefined) return undefined;
    return 'stays limited to their projects. To lift the limit, set projects: all';
  },
  listReferences: (entry) => referToEach('projects', ['projects'], getLimit(entry)),
  *checkDeclared({ role }, context) {
    if (context.name === ownerUserId && hasBuiltIns(context) && role !== 'owner')
      yield { path: ['role'], message: 'must be owner, because this is the built-in owner' };
  },
  *check({ email, subject }, { name, stored, result, site: { signIn } }) {
    if (stored && subject !== stored.entry.subject)
      yield { path: ['subject'], message: 'cannot be changed. Add a user with another ID' };
    else if (!stored && subject !== undefined && signIn.kind === 'link' && !signIn.sso)
      yield { path: ['subject'], message: 'needs an OIDC issuer, and this server has none' };
    if (signIn.kind === 'oidc' && email === undefined && subject === undefined)
      yield { path: [], message: 'needs an email or a subject to sign in' };
    // An address can only be invited as one user.
    const invited = signIn.kind === 'oidc' && subject === undefined && normalizeEmail(email);
    for (const [id, other] of invited ? result.users : [])
      if (id !== name && other.subject === undefined && normalizeEmail(other.email) === invited)
        yield { path: ['email'], message: `is also the address of users.${id}` };
  },
  *checkReplaced(before, { result, site }) {
    // A user who is only invited cannot prevent a lockout.
    const isActiveOwner = ({ role, subject }: UserEntry) =>
      role === 'owner' && (site.signIn.kind === 'link' || subject !== undefined);
    if (isActiveOwner(before) && !result.users.values().some(isActiveOwner))
      yield { path: [], message: 'must stay an owner, because no other owner could sign in' };
  },
  async put(entry, { client, name: id, stored, precondition }) {
    const { role, name = id, email, subject } = entry;
    const projects = getLimit(entry);
    if (precondition.mustBeNew) {
      const body = { id, name, roles: [role], email, subject, projects };
      return [(await client.call('add-user', { body })).warning];
    }
    const params = { user: id };
    // Sending an unchanged address would renew the user's invitation.
    const isChanged = (key: keyof UserEntry) => !stored || !isJsonEqual(entry[key], stored.entry[key]);
    const body = {
      name,
      ...(isChanged('role') && { roles: [role] }),
      ...(isChanged('email') && { email: email ?? null }),
      ...(isChanged('projects') && { projects: projects ?? null }),
    };
    // Only a removed user who is being restored has no version here.
    const ifMatch = precondition.ifMatch ?? (await client.callWithEtag('get-user', { params })).etag;
    return [(await client.call('update-user', { params, body, ifMatch })).warning];
  },
  remove: ({ client, name, precondition }) =>
    client.call('update-user', { params: { user: name }, body: { roles: [], email: null }, ...precondition }),
};
