import { Option } from 'commander';
import { CredentialStore, CredentialType } from '../../contracts/connectors/credential.ts';
import { ConnectionType } from '../../contracts/connectors/request.ts';
import type { RequestBody } from '../../shared/api/client.ts';
import { formatAccess } from '../../views/connectors/connection.ts';
import { defineCommand } from '../define-command.ts';
import { collectValues, readInputText } from '../options.ts';
import { printLine } from '../output/terminal.ts';

/** The options that differ from the API's fields. All others are passed on unchanged. */
interface ConnectionOptions {
  allowWrites?: true;
  allowOrigin?: string[];
  caFile?: string;
}

/** The `integrations set connection` command. */
export const setConnectionCommand = defineCommand({
  usage: 'connection <name>',
  description: 'Create or replace a connection',
  options: [
    new Option('--type <type>', 'Kind of target').choices(ConnectionType.options).makeOptionMandatory(),
    new Option('--credential <name>', 'Credential to sign in with'),
    new Option('--allow-writes', 'Allow steps that change the target (default: read-only)'),
    new Option('--shared', 'Let the approvers of any project approve those steps'),
    new Option('--allow-model-sql', "postgres, mysql: run a model's statement after the approvers confirm its text"),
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
    'integrations set connection orders-db --type postgres --host db.internal --database orders --username ops --credential orders',
    'integrations set connection web-1 --type ssh --host 10.0.0.5 --username ops --credential ops-key --host-key "ssh-ed25519 AAAA..."',
    'integrations set connection flags --type http --url https://flags.internal/api --credential flags --allow-writes',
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
      `Saved ${formatAccess(result.spec)} connection ${name}. To test it: ${commandPrefix} integrations test connection ${name}`,
    ),
});

/** The `integrations set credential` command. */
export const setCredentialCommand = defineCommand({
  usage: 'credential <name>',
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
    'integrations set credential ops-key --type ssh-key --value-file id_ed25519',
    'integrations set credential orders --type password --store vault --path databases/orders',
  ],
  run({ client, args: { name } }, { valueFile, ...fields }: RequestBody<'put-credential'> & { valueFile?: string }) {
    const value = valueFile && readInputText(valueFile).replace(/\r?\n$/, '');
    return client.call('put-credential', { params: { credential: name }, body: { ...fields, value } });
  },
  print: (_, { args: { name } }) => printLine(`Saved credential ${name}.`),
});
