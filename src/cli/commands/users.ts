import { Option } from 'commander';
import type { CreateUserRequest, SignInLink, UpdateUserRequest } from '../../contracts/api/users.ts';
import { Role } from '../../contracts/auth/user.ts';
import { sanitizeLine } from '../../text/text.ts';
import { requireLocalAuth } from '../client/api-client.ts';
import { defineCommand } from '../define-command.ts';
import { collectValues } from '../options.ts';
import { printUsedColumns } from '../output/features.ts';
import { printLine } from '../output/terminal.ts';

const roleHelp = `${Role.options.join(', ')} (repeatable)`;

interface AddUserOptions {
  role: Role[];
  project?: string[];
  name?: string;
  email?: string;
  subject?: string;
  issuer?: string;
}
interface UpdateUserOptions {
  role?: Role[];
  project?: string[];
  allProjects?: true;
  name?: string;
  /** False when `--no-email` is set. */
  email?: string | false;
  remove?: true;
  signOut?: true;
}

/** The `users` commands. */
export const usersCommand = defineCommand({
  usage: 'users',
  examples: ['access users list', 'access users add ada --role approver'],
  commands: [
    defineCommand({
      usage: 'list',
      description: 'List users, including removed users',
      examples: ['access users list'],
      run: async ({ client }) => ({ items: await client.listAll('list-users'), cursor: null }),
      print({ items }, { client }) {
        const rows = items.map((user) => [
          user.id,
          user.roles.join(', ') || '-',
          user.signIn,
          user.email ?? '-',
          user.projects?.join(', ') ?? 'all',
          user.name,
        ]);
        return printUsedColumns(
          client,
          ['ID', 'ROLES', 'SIGN-IN', 'EMAIL', 'PROJECTS', 'NAME'],
          rows.map((row) => row.map(sanitizeLine)),
        );
      },
    }),
    defineCommand({
      usage: 'add <id>',
      description: 'Add a user and print how they can sign in',
      options: [
        new Option('--role <role>', roleHelp).argParser(collectValues).makeOptionMandatory(),
        new Option('--name <name>', 'Display name (default: the ID)'),
        new Option('--email <address>', 'Email address for signing in and for notifications'),
        new Option('--project <id>', 'Limit the user to a project (repeatable)').argParser(collectValues),
        new Option('--subject <subject>', 'OIDC subject (the sub claim)'),
        new Option('--issuer <url>', 'Expected OIDC issuer'),
      ],
      examples: ['access users add ada --role approver --email ada@example.com'],
      run({ client, args: { id } }, { role, name, email, project, ...rest }: AddUserOptions) {
        const request: CreateUserRequest = {
          id,
          name: name ?? id,
          roles: role,
          ...(email !== undefined && { email }),
          ...(project && { projects: project }),
          ...rest,
        };
        return client.call('add-user', { body: request });
      },
      print({ user, signIn, warning }) {
        printLine(`Added user ${user.id} with roles: ${user.roles.join(', ')}`);
        if (signIn !== undefined) printSignInLink(signIn);
        else if (user.signIn === 'link') printLine(`They can sign in to the console as ${user.email}.`);
        if (user.invitedUntil !== undefined)
          printLine(`Invited: the user can sign in with the verified email ${user.email} until ${user.invitedUntil}.`);
        if (warning) printLine(`Warning: ${warning}`);
      },
    }),
    defineCommand({
      usage: 'update <id>',
      description: "Update a user's roles, email or name",
      options: [
        new Option('--role <role>', `Replace the user's roles: ${roleHelp}`).argParser(collectValues),
        new Option('--name <name>', 'Display name'),
        new Option('--email <address>', 'New email address; renews a pending invitation'),
        new Option('--no-email', 'Remove the email address and any pending invitation'),
        new Option('--project <id>', "Replace the user's projects (repeatable)").argParser(collectValues),
        new Option('--all-projects', 'Give access to all projects'),
        new Option('--remove', 'Remove all roles, which revokes access'),
        new Option('--sign-out', "Revoke all of the user's sessions and tokens"),
      ],
      examples: ['access users update ada --role owner', 'access users update ada --remove --sign-out'],
      async run({ client, args: { id } }, options: UpdateUserOptions) {
        const { role, name, email, project, allProjects, remove, signOut } = options;
        const { version } = await client.call('get-user', { params: { user: id } });
        const update: UpdateUserRequest = {
          ...(remove ? { roles: [] } : role !== undefined && { roles: role }),
          ...(name !== undefined && { name }),
          ...(email !== undefined && { email: email === false ? null : email }),
          ...(allProjects ? { projects: null } : project && { projects: project }),
          ...(signOut && { signOut }),
        };
        return client.call('update-user', { params: { user: id }, body: update, ifMatch: `"${version}"` });
      },
      print(result) {
        printLine(
          `${result.id}: ${result.roles.join(', ') || 'removed'}, ${result.signIn}${result.email ? `, ${result.email}` : ''}`,
        );
        if (result.warning) printLine(`Warning: ${result.warning}`);
      },
    }),
    defineCommand({
      usage: 'sign-in-link',
      description: 'Create a single-use sign-in link for the web console',
      options: [new Option('--user <id>', 'User to sign in as (default: the current user)')],
      examples: ['access users sign-in-link', 'access users sign-in-link --user ada'],
      async run({ client }, { user }: { user?: string }) {
        await requireLocalAuth(client);
        const id = user ?? (await client.call('get-me')).id;
        return client.call('create-sign-in-link', { params: { user: id } });
      },
      print: printSignInLink,
    }),
  ],
});

function printSignInLink({ link, user, expiresAt }: SignInLink): void {
  printLine(link);
  printLine(`Single-use link for ${user}, valid until ${expiresAt}. Keep it secret; it is not shown again.`);
  printLine('For plans that need several approvers, an approval through this link also counts as yours.');
}
