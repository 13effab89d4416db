import { Option } from 'commander';
import { Severity } from '../../contracts/alerts/alert.ts';
import type { RequestBody } from '../../contracts/api/client.ts';
import {
  ChannelEvent,
  type ChannelStatus,
  ChannelType,
  formatDestination,
  formatRouting,
} from '../../contracts/channels/channel.ts';
import { buildSlackManifest, type SlackLink } from '../../contracts/channels/slack.ts';
import { defineCommand } from '../define-command.ts';
import { collectValues } from '../options.ts';
import { printLine, printTable } from '../output/terminal.ts';

/** The options that differ from the API's fields. All others are passed on unchanged. */
interface ChannelOptions {
  project?: string[];
  event?: string[];
  escalationsOnly?: true;
}

/** The `channels` commands. */
export const channelsCommand = defineCommand({
  usage: 'channels',
  examples: ['integrations channels', 'integrations channels test ops'],
  commands: [
    defineCommand({
      usage: 'list',
      description: 'List channels with their delivery status',
      isDefault: true,
      examples: ['integrations channels list'],
      run: ({ client }) => client.call('list-channels'),
      print(list) {
        if (list.items.length === 0) return printLine('No channels found.');
        printTable(
          ['NAME', 'TYPE', 'STATUS', 'DESTINATION', 'ROUTING'],
          list.items.map(({ name, spec, health }) => [
            name,
            spec.type,
            formatStatus(health),
            formatDestination(spec),
            formatRouting(spec),
          ]),
        );
        for (const { name, health, retrying } of list.items) {
          const { error, socketError, dropped } = health;
          const notes = [
            error,
            socketError,
            ...retrying.map(({ incident, nextAttemptAt }) => `retrying incident ${incident} at ${nextAttemptAt}`),
            dropped && `${dropped.total} undelivered, last for incident ${dropped.incident} at ${dropped.at}`,
          ];
          for (const note of notes) if (note) printLine(`${name}: ${note}`);
        }
      },
    }),
    defineCommand({
      usage: 'set <name>',
      description: 'Create or replace a channel',
      options: [
        new Option('--type <type>', 'Kind of channel').choices(ChannelType.options).makeOptionMandatory(),
        new Option('--credential <name>', 'Credential with its secret, named channel-*').makeOptionMandatory(),
        new Option('--conversation <id>', 'slack: channel ID'),
        new Option('--url <url>', 'webhook: endpoint; pagerduty: Events API URL (default: US service region)'),
        new Option('--project <id>', 'Only incidents of this project (repeatable)').argParser(collectValues),
        new Option('--min-severity <severity>', 'Only incidents at least this severe').choices(Severity.options),
        new Option('--event <event>', `Only this event (repeatable): ${ChannelEvent.options.join(', ')}`).argParser(
          collectValues,
        ),
        new Option('--escalations-only', 'Only when an escalation chain names the channel').conflicts('event'),
      ],
      examples: [
        'integrations channels set ops --type slack --credential channel-slack --conversation C0123456789',
        'integrations channels set on-call --type pagerduty --credential channel-pagerduty --min-severity high',
      ],
      run({ client, args: { name } }, options: ChannelOptions) {
        const { project, event, escalationsOnly, ...fields } = options;
        const spec: object = { ...fields, projects: project, events: escalationsOnly ? [] : event };
        return client.call('put-channel', { params: { channel: name }, body: spec as RequestBody<'put-channel'> });
      },
      print: (_, { commandPrefix, args: { name } }) =>
        printLine(`Saved channel ${name}. To test it: ${commandPrefix} integrations channels test ${name}`),
    }),
    defineCommand({
      usage: 'test <name>',
      description: 'Send a test message. Exits with 1 on failure',
      examples: ['integrations channels test ops'],
      async run({ client, args: { name } }) {
        const body = await client.call('test-channel', { params: { channel: name } });
        if (!body.ok) process.exitCode = 1;
        return body;
      },
      print: ({ message }) => printLine(message),
    }),
    defineCommand({
      usage: 'remove <name>',
      description: 'Delete a channel',
      examples: ['integrations channels remove ops'],
      run: ({ client, args: { name } }) => client.call('delete-channel', { params: { channel: name } }),
      print: (_, { args: { name } }) => printLine(`Removed channel ${name}.`),
    }),
    defineCommand({
      usage: 'slack-manifest',
      description: 'Print the manifest for creating the Slack app',
      options: [
        new Option('--url <url>', 'Public URL of Mendgate (default: use Socket Mode)'),
        new Option('--credential <name>', "Credential that will hold the app's tokens").default('channel-slack'),
        new Option('--for-tenant <id>', 'Tenant that will use the app').default('default'),
      ],
      examples: [
        'integrations channels slack-manifest',
        'integrations channels slack-manifest --url https://mendgate.example.com',
      ],
      run: (_, { url, credential, forTenant }: { url?: string; credential: string; forTenant: string }) =>
        buildSlackManifest({ tenant: forTenant, credential }, url),
    }),
    defineCommand({
      usage: 'link-slack <code>',
      description: 'Let your Slack account decide as you. Use only a code that Slack showed to you',
      examples: ['integrations channels link-slack CODE'],
      run: ({ client, args }) => client.call('link-slack', { body: args }),
      print: printLink,
    }),
    defineCommand({
      usage: 'unlink-slack',
      description: 'Unlink your Slack account',
      examples: ['integrations channels unlink-slack'],
      run: ({ client }) => client.call('unlink-slack'),
      print: printLink,
    }),
  ],
});

function formatStatus({ error, socketError, lastSuccessAt }: ChannelStatus['health']): string {
  if (error || socketError) return 'failing';
  return lastSuccessAt ? 'ok' : 'unused';
}

function printLink({ account }: SlackLink): void {
  printLine(account ? `Linked Slack account ${account}.` : 'No Slack account is linked.');
}
