import { Option } from 'commander';
import { Severity } from '../../contracts/alerts/alert.ts';
import { ChannelEvent, ChannelType } from '../../contracts/channels/channel.ts';
import type { RequestBody } from '../../shared/api/client.ts';
import { buildSlackManifest } from '../../views/channels/slack.ts';
import { defineCommand } from '../define-command.ts';
import { collectValues } from '../options.ts';
import { printLine } from '../output/terminal.ts';

/** The options that differ from the API's fields. All others are passed on unchanged. */
interface ChannelOptions {
  project?: string[];
  event?: string[];
  escalationsOnly?: true;
}

/** The `integrations set channel` command. */
export const setChannelCommand = defineCommand({
  usage: 'channel <name>',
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
    'integrations set channel ops --type slack --credential channel-slack --conversation C0123456789',
    'integrations set channel on-call --type pagerduty --credential channel-pagerduty --min-severity high',
  ],
  run({ client, args: { name } }, options: ChannelOptions) {
    const { project, event, escalationsOnly, ...fields } = options;
    const spec: object = { ...fields, projects: project, events: escalationsOnly ? [] : event };
    return client.call('put-channel', { params: { channel: name }, body: spec as RequestBody<'put-channel'> });
  },
  print: (_, { commandPrefix, args: { name } }) =>
    printLine(`Saved channel ${name}. To test it: ${commandPrefix} integrations test channel ${name}`),
});

/** The `integrations slack-manifest` command. */
export const slackManifestCommand = defineCommand({
  usage: 'slack-manifest',
  description: 'Print the manifest for creating the Slack app',
  options: [
    new Option('--url <url>', 'Public URL of Mendgate (default: use Socket Mode)'),
    new Option('--credential <name>', "Credential that will hold the app's tokens").default('channel-slack'),
    new Option('--for-tenant <id>', 'Tenant that will use the app').default('default'),
  ],
  examples: ['integrations slack-manifest', 'integrations slack-manifest --url https://mendgate.example.com'],
  run: (_, { url, credential, forTenant }: { url?: string; credential: string; forTenant: string }) =>
    buildSlackManifest({ tenant: forTenant, credential }, url),
});
