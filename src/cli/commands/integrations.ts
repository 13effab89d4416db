import type { ChannelStatus } from '../../contracts/channels/channel.ts';
import { allowsModelSql, modelSqlAccess } from '../../contracts/connectors/connection.ts';
import { sanitizeLine } from '../../text/text.ts';
import { formatDestination, formatRouting } from '../../views/channels/channel.ts';
import { formatAccess, formatAddress } from '../../views/connectors/connection.ts';
import { formatSourceOptions, formatSourceScope } from '../../views/diagnosis/evidence-sources.ts';
import { describeUses } from '../../views/gitops/repository.ts';
import type { ApiClient } from '../client/api-client.ts';
import { defineCommand } from '../define-command.ts';
import { printLine, printTable } from '../output/terminal.ts';
import { setChannelCommand, slackManifestCommand } from './channels.ts';
import { setConnectionCommand, setCredentialCommand } from './connections.ts';
import { setEvidenceSourceCommand } from './evidence-sources.ts';
import { setRepositoryCommand } from './repositories.ts';

/** A listed integration. `item` is its record in the API. */
interface Row {
  item: object;
  name: string;
  type: string;
  details: (string | undefined)[];
  problems?: string[];
}

interface Kind {
  list(client: ApiClient): Promise<Row[]>;
  test?(client: ApiClient, name: string): Promise<{ ok: boolean; message: string }>;
  remove(client: ApiClient, name: string): Promise<object>;
  /** What is left to do after a removal. */
  afterRemoval?: string;
}

const kinds = {
  channel: {
    list: async (client) =>
      (await client.call('list-channels')).items.map((item) => ({
        item,
        name: item.name,
        type: item.spec.type,
        details: [formatDestination(item.spec), formatRouting(item.spec)],
        problems: listDeliveryProblems(item),
      })),
    test: (client, channel) => client.call('test-channel', { params: { channel } }),
    remove: (client, channel) => client.call('delete-channel', { params: { channel } }),
  },
  'evidence-source': {
    list: async (client) =>
      (await client.call('list-evidence-sources')).items.map((item) => ({
        item,
        name: item.name,
        type: item.config.type,
        details: [formatSourceScope(item), formatSourceOptions(item), item.hasCredential ? 'credential stored' : ''],
      })),
    test: (client, source) => client.call('test-evidence-source', { params: { source } }),
    remove: (client, source) => client.call('delete-evidence-source', { params: { source } }),
  },
  repository: {
    list: async (client) =>
      (await client.call('list-repositories')).items.map((item) => ({
        item,
        name: item.id,
        type: item.provider,
        details: [item.url, ...describeUses(item)],
      })),
    test: (client, repository) => client.call('test-repository', { params: { repository } }),
    remove: (client, repository) => client.call('disconnect-repository', { params: { repository } }),
    afterRemoval: 'Revoke its tokens at the provider too.',
  },
  connection: {
    list: async (client) =>
      (await client.call('list-connections')).items.map((item) => ({
        item,
        name: item.name,
        type: item.spec.type,
        details: [
          formatAddress(item.spec),
          formatAccess(item.spec),
          allowsModelSql(item.spec) ? modelSqlAccess : undefined,
          item.spec.credential,
        ],
      })),
    test: (client, connection) => client.call('test-connection', { params: { connection } }),
    remove: (client, connection) => client.call('delete-connection', { params: { connection } }),
  },
  credential: {
    list: async (client) =>
      (await client.call('list-credentials')).items.map((item) => ({
        item,
        name: item.name,
        type: item.type,
        details: [item.store, item.path, item.environment, item.service],
      })),
    remove: (client, credential) => client.call('delete-credential', { params: { credential } }),
  },
} satisfies Record<string, Kind>;

const kindNames = Object.keys(kinds);
/** Commander has checked the name against the argument's choices. */
const getKind = (name: string): Kind => kinds[name as keyof typeof kinds];
const kindArgument = { description: 'Kind of integration', choices: kindNames };

/** The `integrations` commands that work alike for every kind. */
export const integrationsCommand = defineCommand({
  usage: 'integrations',
  examples: ['integrations list', 'integrations test channel ops'],
  commands: [
    defineCommand({
      usage: 'list [kind]',
      description: 'List integrations, without their secrets',
      arguments: { kind: kindArgument },
      examples: ['integrations list', 'integrations list channel'],
      async run({ client, args }) {
        const list = async (kind: string) => (await getKind(kind).list(client)).map((row) => ({ kind, ...row }));
        return (await Promise.all((args.kind ? [args.kind] : kindNames).map(list))).flat();
      },
      print(rows) {
        if (rows.length === 0) return printLine('No integrations found.');
        printTable(
          ['KIND', 'NAME', 'TYPE', 'DETAILS'],
          rows.map(({ kind, name, type, details }) => [kind, name, type, details.filter(Boolean).join('; ')]),
        );
        for (const { name, problems = [] } of rows) for (const problem of problems) printLine(`${name}: ${problem}`);
      },
      toJson: (rows) => ({ items: rows.map(({ kind, item }) => ({ kind, ...item })), cursor: null }),
    }),
    defineCommand({
      usage: 'set',
      description: 'Create or replace an integration',
      examples: ['integrations set channel --help'],
      commands: [
        setChannelCommand,
        setEvidenceSourceCommand,
        setRepositoryCommand,
        setConnectionCommand,
        setCredentialCommand,
      ],
    }),
    defineCommand({
      usage: 'test <kind> <name>',
      description: 'Try an integration from the server. A channel gets a test message. Exits with 1 on failure',
      arguments: { kind: { ...kindArgument, choices: kindNames.filter((kind) => getKind(kind).test) } },
      examples: ['integrations test connection orders-db'],
      async run({ client, args: { kind, name } }) {
        const result = await getKind(kind).test?.(client, name);
        if (!result?.ok) process.exitCode = 1;
        return result;
      },
      print: ({ ok, message }) => printLine(`Test ${ok ? 'passed' : 'failed'}: ${sanitizeLine(message)}`),
    }),
    defineCommand({
      usage: 'remove <kind> <name>',
      description: 'Delete an integration',
      arguments: { kind: kindArgument },
      examples: ['integrations remove channel ops'],
      run: ({ client, args: { kind, name } }) => getKind(kind).remove(client, name),
      print: (_, { args: { kind, name } }) =>
        printLine(`Removed ${kind} ${name}. ${getKind(kind).afterRemoval ?? ''}`.trimEnd()),
    }),
    slackManifestCommand,
  ],
});

function listDeliveryProblems({ health: { error, socketError, dropped }, retrying }: ChannelStatus): string[] {
  return [
    error,
    socketError,
    ...retrying.map(({ incident, nextAttemptAt }) => `retrying incident ${incident} at ${nextAttemptAt}`),
    dropped && `${dropped.total} undelivered, last for incident ${dropped.incident} at ${dropped.at}`,
  ].filter((problem) => problem !== undefined);
}
