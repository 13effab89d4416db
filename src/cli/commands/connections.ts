import { Option } from 'commander';
import type { RequestBody } from '../../contracts/api/client.ts';
import { formatAccess, formatAddress } from '../../contracts/connectors/connection.ts';
import { CredentialStore, CredentialType } from '../../contracts/connectors/credential.ts';
import { ConnectionType } from '../../contracts/connectors/request.ts';
import { defineCommand } from '../define-command.ts';
import { collectValues, readInputText } from '../options.ts';
import { printLine, printTable } from '../output/terminal.ts';

/** The options that differ from the API's fields. All others are passed on unchanged. */
interface ConnectionOptions {
  allowWrites?: true;
  allowOrigin?: string[];
  caFile?: string;
}

/** The `connections` commands. */
export const connectionsCommand = defineCommand({
  usage: 'connections',
  examples: ['integrations connections', 'integrations connections test orders-db'],
  commands: [
    defineCommand({
      usage: 'list',
      description: 'List connections',
      isDefault: true,
      examples: ['integrations connections list'],
      run: ({ client }) => client.call('list-connections'),
      print(list) {
        if (list.items.length === 0) return printLine('No connections found.');
        printTable(
          ['NAME', 'TYPE', 'ACCESS', 'CREDENTIAL', 'ADDRESS'],
          list.items.map((item) => [
            item.name,
            item.spec.type,
            formatAccess(item.spec),
            item.spec.credential ?? '',
            formatAddress(item.spec),
          ]),
        );
      },
    }),
    defineCommand({
      usage: 'set <name>',
      description: 'Create or replace a connection',
      options: [
        new Option('--type <type>', 'Kind of target').choices(ConnectionType.options).makeOptionMandatory(),
        new Option('--credential <name>', 'Credential to sign in with'),
        new Option('--allow-writes', 'Allow steps that change the target (default: read-only)'),
        new Option('--shared', 'Let the approvers of any project approve those steps'),
        new Option('--host <host>', 'ssh, postgres, mysql: host name or address'),
        new Option('--port <port>', 'ssh, postgres, mysql: port (default: the standard port)').argParser(Number),
        new Option('--username <name>', 'User to sign in as'),
        new Option('--host-key <key>', "ssh: the host's public key or its SHA256 fingerprint"),
        new Option('--database <name>', 'postgres, mysql: database'),
        new Option('--tls <mode>', 'postgres, mysql: verify-full (default), require or disable'),
        new Option('--ca-file <file>', 'File containing the CA certificates to trust'),
        new Option('--dsn <name>', 'odbc: data source name'),
        new Option('--url <url>', 'http, azure, gcp: base URL'),
        new Option('--allow-origin <origin>', 'http, azure, gcp: another allowed origin (repeatable)').argParser(
          collectValues,
        ),
        new Option('--test-path <path>', 'http, azure, gcp: what a test requests (default: the base URL)'),
        new Option('--header <name>', 'http: header for the token (default: a bearer token)'),
        new Option('--region <region>', 'aws: Region'),
        new Option('--role-arn <arn>', 'aws: role to assume, named mendgate.TENANT.*'),
      ],
      examples: [
        'integrations connections set orders-db --type postgres --host db.internal --database orders --username ops --credential orders',
        'integrations connections set web-1 --type ssh --host 10.0.0.5 --username ops --credential ops-key --host-key "ssh-ed25519 AAAA..."',
        'integrations connections set flags --type http --url https://flags.internal/api --credential flags --allow-writes',
      ],
      run({ client, args: { name } }, options: ConnectionOptions) {
        const { allowWrites, allowOrigin, caFile, ...fields } = options;
        const spec: object = {
          ...fields,
          readOnly: !allowWrites,
          allowedOrigins: allowOrigin,
          ca: caFile && readInputText(caFile),
        };
        return client.call('put-connection', {
          params: { connection: name },
          body: spec as RequestBody<'put-connection'>,
        });
      },
      print: (result, { commandPrefix, args: { name } }) =>
        printLine(
          `Saved ${formatAccess(result.spec)} connection ${name}. To test it: ${commandPrefix} integrations connections test ${name}`,
        ),
    }),
    defineCommand({
      usage: 'test <name>',
      description: 'Connect and sign in from the server. Exits with 1 on failure',
      examples: ['integrations connections test orders-db'],
      async run({ client, args: { name } }) {
        const body = await client.call('test-connection', { params: { connection: name } });
        if (!body.ok) process.exitCode = 1;
        return body;
      },
      print: ({ ok, message }) => printLine(ok ? message : `Test failed. ${message}`),
    }),
    defineCommand({
      usage: 'remove <name>',
      description: 'Delete a connection',
      examples: ['integrations connections remove orders'],
      run: ({ client, args }) => client.call('delete-connection', { params: { connection: args.name } }),
      print: (_, { args }) => printLine(`Removed connection ${args.name}.`),
    }),
  ],
});

/** The `credentials` commands. */
export const credentialsCommand = defineCommand({
  usage: 'credentials',
  examples: ['integrations credentials'],
  commands: [
    defineCommand({
      usage: 'list',
      description: 'List credentials, without their values',
      isDefault: true,
      examples: ['integrations credentials list'],
      run: ({ client }) => client.call('list-credentials'),
      print(list) {
        if (list.items.length === 0) return printLine('No credentials found.');
        const columns = ['name', 'type', 'store', 'path', 'environment', 'service'] as const;
        printTable(
          columns.map((column) => column.toUpperCase()),
          list.items.map((item) => columns.map((column) => item[column] ?? '')),
        );
      },
    }),
    defineCommand({
      usage: 'set <name>',
      description: 'Store a secret, or refer to one in an external store',
      options: [
        new Option('--type <type>', 'Kind of secret').choices(CredentialType.options).makeOptionMandatory(),
        new Option('--value-file <file>', 'File containing the value (use - for stdin)'),
        new Option('--store <store>', 'Where the value is kept').choices(CredentialStore.options).default('mendgate'),
        new Option('--path <path>', 'Name or path in the external store. It must be tagged mendgate-tenant=TENANT'),
        new Option('--field <name>', 'Field of a JSON secret that holds the value'),
        new Option('--environment <name>', 'Environment label'),
        new Option('--service <name>', 'Service label'),
      ],
      examples: [
        'integrations credentials set ops-key --type ssh-key --value-file id_ed25519',
        'integrations credentials set orders --type password --store vault --path databases/orders',
      ],
      run(
        { client, args: { name } },
        { valueFile, ...fields }: RequestBody<'put-credential'> & { valueFile?: string },
      ) {
        const value = valueFile && readInputText(valueFile).replace(/\r?\n$/, '');
        return client.call('put-credential', { params: { credential: name }, body: { ...fields, value } });
      },
      print: (_, { args: { name } }) => printLine(`Saved credential ${name}.`),
    }),
    defineCommand({
      usage: 'remove <name>',
      description: 'Delete a credential',
      examples: ['integrations credentials remove orders'],
      run: ({ client, args }) => client.call('delete-credential', { params: { credential: args.name } }),
      print: (_, { args }) => printLine(`Removed credential ${args.name}.`),
    }),
  ],
});
