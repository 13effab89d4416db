import type { Command } from 'commander';
import { AlertSource } from '../../contracts/alerts/alert.ts';
import type { CreateWebhookRequest, WebhookCredentials, WebhookView } from '../../contracts/api/webhooks.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { getWebhookEndpoints } from '../../runtime/local/webhook-client.ts';
import { type ApiClient, fetchAllPages } from '../client/api-client.ts';
import { collectValues, formatExamples } from '../options.ts';
import { colorize, printJson, printLine } from '../output/terminal.ts';
import { createSession } from '../session.ts';

interface AddWebhookOptions {
  source: string;
  cluster: string;
  header?: string;
  basic?: string;
  sns?: string[];
}

/** Registers `webhooks list`, `add` and `rotate`. */
export function registerWebhookCommands(program: Command): void {
  const webhooks = program
    .command('webhooks')
    .description('Manage alert webhooks')
    .addHelpText('after', formatExamples('webhooks list'));
  webhooks
    .command('list', { isDefault: true })
    .description('List webhooks (with authentication headers for the local server)')
    .addHelpText('after', formatExamples('webhooks list'))
    .action(async (_options: object, command: Command) => {
      const session = createSession(command);
      const client = session.client();
      const registered = await fetchAllPages<WebhookView>(client, '/api/v1/webhooks');
      const items = session.isLocal
        ? await getWebhookEndpoints(session.data, registered)
        : registered.map((webhook) => ({ ...webhook, url: client.address + webhook.path }));
      if (session.format === 'json') return printJson({ items, cursor: null });
      for (const webhook of items) {
        printLine(`${colorize('bold', webhook.id)}  ${webhook.source}  POST ${webhook.url}`);
        if (webhook.auth.kind === 'sns') for (const topic of webhook.auth.topics) printLine(`  ${topic}`);
        else if ('headers' in webhook) printHeaders(webhook.headers);
        else
          printLine(
            `  ${webhook.auth.kind}: secret hidden. To create a new one: ${session.commandPrefix} webhooks rotate ${webhook.id}`,
          );
      }
    });
  webhooks
    .command('add <id>')
    .description('Create a webhook and print its secret')
    .addHelpText('after', formatExamples('webhooks add prod-alerts --source alertmanager --cluster prod'))
    .requiredOption('--source <source>', `Alert source: ${AlertSource.options.join(', ')}`)
    .requiredOption('--cluster <cluster>', 'Default cluster for alerts that do not specify one')
    .option('--header <name>', 'Authenticate with a custom header (default: Authorization: Bearer)')
    .option('--basic <user>', 'Authenticate with HTTP basic auth as this user')
    .option('--sns <topic>', 'ARN of an allowed Amazon SNS topic (repeatable)', collectValues)
    .action(async (id: string, options: AddWebhookOptions, command: Command) => {
      const session = createSession(command);
      const client = session.client();
      const request = { id, source: options.source, cluster: options.cluster, auth: parseAuthOptions(options) };
      const { body } = await client.send<WebhookCredentials>('POST', '/api/v1/webhooks', request);
      if (session.format === 'json') return printJson(body);
      printSecret(client, body);
    });
  webhooks
    .command('rotate <id>')
    .description('Create a new secret; the previous one stays valid until the next rotation')
    .addHelpText('after', formatExamples('webhooks rotate prod-alerts'))
    .action(async (id: string, _options: object, command: Command) => {
      const session = createSession(command);
      const client = session.client();
      const path = `/api/v1/webhooks/${encodeURIComponent(id)}/secret`;
      const { body } = await client.send<WebhookCredentials>('POST', path, '');
      if (session.format === 'json') return printJson(body);
      printSecret(client, body);
      printLine('The previous secret is still valid. On AWS, wait two minutes before updating the sender.');
    });
}

function parseAuthOptions({ header, basic, sns }: AddWebhookOptions): CreateWebhookRequest['auth'] {
  if ([header, basic, sns].filter((option) => option !== undefined).length > 1)
    throw new MendgateError(
      'InvalidInput',
      '--header, --basic and --sns are mutually exclusive',
      'Specify one authentication method.',
    );
  if (sns !== undefined) return { kind: 'sns', topics: sns };
  if (header !== undefined) return { kind: 'header', header: header.toLowerCase() };
  return basic === undefined ? { kind: 'bearer' } : { kind: 'basic', user: basic };
}

function printSecret(client: ApiClient, { webhook, headers, secret }: WebhookCredentials): void {
  printLine(`${colorize('bold', webhook.id)}  ${webhook.source}  POST ${client.address}${webhook.path}`);
  printHeaders(headers);
  printLine(
    secret === undefined
      ? 'No secret is needed because Amazon SNS signs its messages.'
      : 'Save this secret now. The API does not return it again.',
  );
}

function printHeaders(headers: Record<string, string>): void {
  for (const [name, value] of Object.entries(headers)) printLine(`  ${name}: ${value}`);
}
