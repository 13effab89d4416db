import { existsSync } from 'node:fs';
import { setTimeout as wait } from 'node:timers/promises';
import { Option } from 'commander';
import { AlertSource } from '../../contracts/alerts/alert.ts';
import { alertSources } from '../../contracts/alerts/sources.ts';
import type { TestAlertCheck } from '../../contracts/api/setup.ts';
import type {
  CreateWebhookRequest,
  UpdateWebhookRequest,
  WebhookCredentials,
  WebhookView,
} from '../../contracts/api/webhooks.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { getWebhookEndpoint, readWebhookSecret } from '../../runtime/local/webhook-client.ts';
import { mappingNames, namedMappings } from '../../shared/alerts/mappings.ts';
import { runTestAlert } from '../../views/setup/test-alert.ts';
import { defineCommand } from '../define-command.ts';
import { printCheck } from '../doctor/report.ts';
import { collectValues, readInputText } from '../options.ts';
import { colorize, printLine, printStderr } from '../output/terminal.ts';
import type { Session } from '../session.ts';

interface SettingOptions {
  /** False for `--no-cluster`. */
  cluster?: string | false;
  allowCluster?: string[];
  mapping?: string;
  secretFile?: string;
}

interface AddWebhookOptions extends SettingOptions {
  source: string;
  auth?: 'bearer' | 'query' | 'signature';
  header?: string;
  basic?: string;
  sns?: string[];
}

/** The `--mapping` option. Pass its value to `readMapping`. */
export const mappingOption = new Option(
  '--mapping <name|file>',
  `Converts the payload: ${mappingNames}, or a file containing a CEL expression`,
);

const settingOptions = [
  new Option(
    '--allow-cluster <cluster>',
    'Cluster that alerts may name (repeatable; default: those of all webhooks)',
  ).argParser(collectValues),
  mappingOption,
  new Option('--secret-file <file>', 'File containing a secret that the sender already has (use - for stdin)'),
];

/** The `webhooks` commands. */
export const webhooksCommand = defineCommand({
  usage: 'webhooks',
  examples: ['webhooks list'],
  commands: [
    defineCommand({
      usage: 'list',
      description: 'List webhooks (with authentication headers for the local server)',
      isDefault: true,
      examples: ['webhooks list'],
      async run(session) {
        const registered = await session.client.listAll('list-webhooks');
        const address = await getPublicAddress(session);
        const items = await Promise.all(
          registered.map(async (webhook) => {
            if (!session.isLocal) return { ...webhook, url: session.client.address + webhook.path, headers: undefined };
            const secret = await readWebhookSecret(session.data, webhook.id);
            return { ...webhook, ...getWebhookEndpoint({ address, webhook, secret }) };
          }),
        );
        return { items, cursor: null };
      },
      print({ items }, { commandPrefix }) {
        for (const webhook of items) {
          printLine(`${colorize('bold', webhook.id)}  ${webhook.source}  POST ${webhook.url}`);
          if (webhook.status)
            printLine(`  disabled. To enable it: ${commandPrefix} webhooks update ${webhook.id} --no-disabled`);
          else if (webhook.auth.kind === 'sns') for (const topic of webhook.auth.topics) printLine(`  ${topic}`);
          else if (webhook.auth.kind === 'signature')
            printLine(`  signed. To set the secret: ${commandPrefix} webhooks update ${webhook.id} --secret-file FILE`);
          else if (webhook.headers) printHeaders(webhook.headers);
          else
            printLine(
              `  ${webhook.auth.kind}: secret hidden. To create a new one: ${commandPrefix} webhooks rotate ${webhook.id}`,
            );
        }
      },
    }),
    defineCommand({
      usage: 'add <id>',
      description: 'Create a webhook and print its secret',
      options: [
        ...settingOptions,
        new Option('--source <source>', `Alert source: ${AlertSource.options.join(', ')}`).makeOptionMandatory(),
        new Option('--cluster <cluster>', 'Default cluster for alerts that do not specify one'),
        new Option('--auth <method>', 'Authentication method (default: depends on the source)').choices([
          'bearer',
          'query',
          'signature',
        ]),
        new Option('--header <name>', 'Authenticate with a custom header'),
        new Option('--basic <user>', 'Authenticate with HTTP basic auth as this user'),
        new Option('--sns <topic>', 'ARN of an allowed Amazon SNS topic (repeatable)').argParser(collectValues),
      ],
      examples: [
        'webhooks add prod-alerts --source alertmanager --cluster prod',
        'webhooks add pager --source pagerduty',
        'webhooks add kuma --source generic --mapping uptime-kuma',
      ],
      run({ client, args: { id } }, options: AddWebhookOptions) {
        const request = {
          id,
          source: options.source as AlertSource,
          ...readSettings(options),
          auth: parseAuthOptions(options),
        };
        return client.call('add-webhook', { body: request });
      },
      async print(result, session) {
        printSecret(await getPublicAddress(session), result);
        printWarning(result.webhook);
      },
    }),
    defineCommand({
      usage: 'update <id>',
      description: 'Change the clusters, mapping or secret of a webhook, or disable it',
      options: [
        ...settingOptions,
        new Option('--cluster <cluster>', 'Default cluster for alerts that do not specify one'),
        new Option('--no-cluster', 'Remove the default cluster'),
        new Option('--disabled', 'Reject all requests, and keep the settings and the secret'),
        new Option('--no-disabled', 'Accept requests again'),
      ],
      examples: ['webhooks update pagerduty --secret-file secret.txt', 'webhooks update prod-alerts --disabled'],
      async run({ client, args: { id } }, { disabled, ...options }: SettingOptions & { disabled?: boolean }) {
        if (disabled !== undefined) {
          const webhook = await client.call('set-webhook-status', { params: { webhook: id }, body: { disabled } });
          if (Object.keys(options).length === 0) return webhook;
        }
        const { body: current, etag } = await client.callWithEtag('get-webhook', { params: { webhook: id } });
        const { cluster, clusters, mapping } = current;
        const request = { cluster, clusters, mapping, ...readSettings(options) };
        return client.call('update-webhook', { params: { webhook: id }, body: request, ifMatch: etag });
      },
      print(result, { args: { id } }) {
        printLine(
          `Updated webhook ${id}.${result.status ? ' It is disabled, so its alerts are rejected and not kept.' : ''}`,
        );
        printWarning(result);
      },
    }),
    defineCommand({
      usage: 'test <id>',
      description:
        'Send a test alert, and follow it to the cluster, the model and each channel. Exits with 1 on failure',
      examples: ['webhooks test prod-alerts'],
      async run({ client, args: { id } }) {
        const checks = await runTestAlert(client, id, {
          sleep: (seconds) => wait(seconds * 1000),
          onProgress: createProgressPrinter(),
        });
        const ok = checks.every(({ status }) => status !== 'failed');
        if (!ok) process.exitCode = 1;
        return { ok, checks };
      },
      print({ ok, checks }) {
        for (const { status, ...check } of checks) if (status !== 'pending') printCheck({ status, ...check });
        printLine(
          ok ? "\nThe test passed. It did not use the sender's secret or network access." : '\nThe test failed.',
        );
      },
    }),
    defineCommand({
      usage: 'rotate <id>',
      description: 'Create a new secret; the previous one stays valid until the next rotation',
      options: [new Option('--revoke', 'Reject all earlier secrets at once, as after a leak')],
      examples: ['webhooks rotate prod-alerts', 'webhooks rotate prod-alerts --revoke'],
      run: ({ client, args: { id } }, { revoke }: { revoke?: boolean }) =>
        client.call('rotate-webhook-secret', { params: { webhook: id }, query: revoke ? { revoke: 'true' } : {} }),
      async print(result, session, { revoke }) {
        printSecret(await getPublicAddress(session), result);
        printLine(revoke ? 'The earlier secrets no longer work.' : 'The previous secret is still valid.');
        printLine('On AWS, the new secret takes up to two minutes to work.');
      },
    }),
    defineCommand({
      usage: 'remove <id>',
      description: 'Delete a webhook and its secret. Its incidents are kept',
      examples: ['webhooks remove prod-alerts'],
      run: ({ client, args: { id } }) => client.call('remove-webhook', { params: { webhook: id } }),
      print: ({ id, auth }) =>
        printLine(
          `Removed webhook ${id}. Also delete it ${auth.kind === 'sns' ? 'from the subscriptions of its SNS topics' : 'in the sender'}.`,
        ),
    }),
  ],
});

/**
 * Validates the value of `--source`.
 *
 * @throws MendgateError `InvalidInput`, listing the sources.
 */
export function parseSource(text: string): AlertSource {
  const source = AlertSource.safeParse(text);
  if (source.success) return source.data;
  throw new MendgateError(
    'InvalidInput',
    `unknown alert source "${text}"`,
    `Use one of: ${AlertSource.options.join(', ')}.`,
  );
}

/**
 * Returns the name of a built-in mapping, or else the expression in a file.
 *
 * @throws MendgateError `InvalidInput`, listing the names, if it is neither.
 */
export function readMapping(nameOrFile: string): string {
  if (namedMappings.has(nameOrFile)) return nameOrFile;
  if (nameOrFile === '-' || existsSync(nameOrFile)) return readInputText(nameOrFile);
  throw new MendgateError(
    'InvalidInput',
    `there is no mapping or file named "${nameOrFile}"`,
    `Use a file containing a CEL expression, or one of: ${mappingNames}.`,
  );
}

function readSettings({ cluster, allowCluster, mapping, secretFile }: SettingOptions): Partial<UpdateWebhookRequest> {
  return {
    ...(cluster !== undefined && { cluster: cluster || undefined }),
    ...(allowCluster && { clusters: allowCluster }),
    ...(mapping && { mapping: readMapping(mapping) }),
    ...(secretFile && { secret: readInputText(secretFile).trim() }),
  };
}

/** Returns a function that says what a test alert waits for, whenever that changes. */
function createProgressPrinter(): (checks: readonly TestAlertCheck[]) => void {
  let previous: string | undefined;
  return (checks) => {
    const check = checks.find(({ status }) => status === 'pending');
    const line = check && `waiting  ${check.name}: ${check.message}`;
    if (line && line !== previous) printStderr(line);
    previous = line;
  };
}

function printWarning({ warning }: WebhookView): void {
  if (warning) printLine(`${colorize('yellow', 'Warning:')} ${warning}`);
}

function parseAuthOptions({ source, auth, header, basic, sns }: AddWebhookOptions): CreateWebhookRequest['auth'] {
  if ([auth, header, basic, sns].filter((option) => option !== undefined).length > 1)
    throw new MendgateError(
      'InvalidInput',
      '--auth, --header, --basic and --sns are mutually exclusive',
      'Specify one authentication method.',
    );
  if (sns !== undefined) return { kind: 'sns', topics: sns };
  if (header !== undefined) return { kind: 'header', header: header.toLowerCase() };
  if (basic !== undefined) return { kind: 'basic', user: basic };
  return auth ? { kind: auth } : alertSources[parseSource(source)].auth;
}

/** Senders cannot use the loopback address at which the CLI reaches a local server. */
async function getPublicAddress({ client, isLocal }: Session): Promise<string> {
  const site = isLocal ? await client.call('get-config') : undefined;
  return site?.url ?? client.address;
}

function printSecret(address: string, { webhook, secret }: WebhookCredentials): void {
  const { url, headers } = getWebhookEndpoint({ address, webhook, secret: secret ?? '' });
  printLine(`${colorize('bold', webhook.id)}  ${webhook.source}  POST ${url}`);
  printHeaders(headers);
  if (webhook.auth.kind === 'signature') printLine(`  signing secret: ${secret}`);
  printLine(
    secret === undefined
      ? 'No secret is needed because Amazon SNS signs its messages.'
      : 'Save this secret now. The API does not return it again.',
  );
}

function printHeaders(headers: Record<string, string>): void {
  for (const [name, value] of Object.entries(headers)) printLine(`  ${name}: ${value}`);
}
