import { Option } from 'commander';
import type { SignInLink } from '../../contracts/api/users.ts';
import { parseScopes } from '../../contracts/tenancy/project.ts';
import { formatScope } from '../../views/tenancy/project.ts';
import { defineCommand } from '../define-command.ts';
import { printLine, printTable } from '../output/terminal.ts';

/** An option that takes a list is `true` if it was given without values. */
type ListOption = string[] | true | undefined;
type ProjectOptions = { description?: string; scopes: ListOption; connections: ListOption };
type TenantOptions = { owner: string; email?: string; subject?: string; clusters?: string[] };

const toList = (option: ListOption) => (option === true ? [] : option);

/** The `projects` commands. */
export const projectsCommand = defineCommand({
  usage: 'projects',
  examples: ['access projects list'],
  commands: [
    defineCommand({
      usage: 'list',
      description: 'List your projects',
      isDefault: true,
      examples: ['access projects list'],
      run: ({ client }) => client.call('list-projects'),
      print(list) {
        if (list.items.length === 0) return printLine('No projects found.');
        printTable(
          ['PROJECT', 'SCOPES', 'CONNECTIONS', 'DESCRIPTION'],
          list.items.map(({ id, scopes, connections, description }) => [
            id,
            scopes.map(formatScope).join(' ') || '-',
            connections.join(' ') || '-',
            description,
          ]),
        );
      },
    }),
    defineCommand({
      usage: 'set <name>',
      description: 'Create a project, or replace the given fields. An option without values empties its list',
      options: [
        new Option('--description <text>', 'Description'),
        new Option('--scopes [scope...]', 'What it owns, as CLUSTER or CLUSTER=NAMESPACE,...'),
        new Option('--connections [name...]', 'Connections that other projects cannot use'),
      ],
      examples: ['access projects set FINANCE --scopes prod=billing,ledger --connections ledger-db'],
      async run({ client, args: { name: id } }, { description, scopes, connections }: ProjectOptions) {
        const fields = {
          ...(description !== undefined && { description }),
          ...(scopes && { scopes: toList(scopes)?.flatMap(parseScopes) }),
          ...(connections && { connections: toList(connections) }),
        };
        if (!(await client.call('list-projects')).items.some((project) => project.id === id))
          return client.call('create-project', { body: { id, ...fields } });
        const params = { project: id };
        const { body, etag } = await client.callWithEtag('get-project', { params });
        const { id: _, ...current } = body;
        return client.call('update-project', { params, body: { ...current, ...fields }, ifMatch: etag });
      },
      print: (_, { args }) => printLine(`Saved project ${args.name}. New incidents in its scopes belong to it.`),
    }),
    defineCommand({
      usage: 'delete <name>',
      description: 'Delete a project that owns no scopes or connections',
      examples: ['access projects delete FINANCE'],
      run: ({ client, args: { name: id } }) => client.call('delete-project', { params: { project: id } }),
      print: (_, { args: { name: id } }) => printLine(`Deleted project ${id}.`),
    }),
  ],
});

/** The `tenants` commands. */
export const tenantsCommand = defineCommand({
  usage: 'tenants',
  examples: ['access tenants list'],
  commands: [
    defineCommand({
      usage: 'list',
      description: 'List the other tenants',
      isDefault: true,
      examples: ['access tenants list'],
      run: ({ client }) => client.call('list-tenants'),
      print(list) {
        if (list.items.length === 0) return printLine('There are no other tenants.');
        printTable(
          ['TENANT', 'CLUSTERS', 'STATUS'],
          list.items.map(({ id, clusters, suspended }) => [
            id,
            clusters.join(' ') || '-',
            suspended ? 'suspended' : 'active',
          ]),
        );
      },
    }),
    defineCommand({
      usage: 'create <id>',
      description: 'Create a tenant and its first owner',
      options: [
        new Option('--owner <id>', 'User ID of its first owner').makeOptionMandatory(),
        new Option('--email <address>', "The owner's email address"),
        new Option('--subject <subject>', "The owner's OIDC subject"),
        new Option('--clusters <name...>', 'Clusters to hand over to it'),
      ],
      examples: ['access tenants create acme --owner ana --email ana@example.com --clusters acme-prod'],
      run({ client, args: { id } }, { owner, clusters, ...contact }: TenantOptions) {
        const request = { id, clusters, owner: { id: owner, ...contact } };
        return client.call('create-tenant', { body: request });
      },
      print({ signIn }, { args: { id } }, { owner }) {
        printLine(`Created tenant ${id} with owner ${owner}.`);
        if (signIn) printLink(signIn);
      },
    }),
    defineCommand({
      usage: 'sign-in-link <id>',
      description: 'Replace the link of a tenant that nobody has signed in to',
      examples: ['access tenants sign-in-link acme'],
      run({ client, args: { id } }) {
        return client.call('replace-tenant-link', { params: { tenant: id } });
      },
      print: (result) => printLink(result),
    }),
    defineCommand({
      usage: 'release <id> <subject>',
      description: "Remove an OIDC subject from a tenant's user",
      examples: ['access tenants release acme 00u1a2b3c4'],
      run: ({ client, args: { id, subject } }) =>
        client.call('release-subject', { params: { tenant: id }, body: { subject } }),
      print: ({ user }, { args }) => printLine(`${args.subject} no longer signs in as ${user} of tenant ${args.id}.`),
    }),
    defineCommand({
      usage: 'update <id>',
      description: 'Replace the clusters of a tenant, or suspend it',
      options: [
        new Option('--clusters [name...]', 'Its clusters. Without values, it has none'),
        new Option('--suspended', 'Reject its users, tokens and webhooks, and turn on its kill switch'),
        new Option('--no-suspended', 'End its suspension'),
      ],
      examples: [
        'access tenants update acme --clusters acme-prod acme-staging',
        'access tenants update acme --suspended',
      ],
      async run({ client, args }, { clusters, suspended }: { clusters?: ListOption; suspended?: boolean }) {
        const params = { tenant: args.id };
        const { body: current, etag } = await client.callWithEtag('get-tenant', { params });
        const body = { clusters: clusters === undefined ? current.clusters : toList(clusters), suspended };
        return client.call('update-tenant', { params, body, ifMatch: etag });
      },
      print: (_, { args }) => printLine(`Updated tenant ${args.id}.`),
    }),
  ],
});

const printLink = ({ user, expiresAt, link }: SignInLink) =>
  printLine(`Send ${user} this single-use link before ${expiresAt}:\n${link}`);
