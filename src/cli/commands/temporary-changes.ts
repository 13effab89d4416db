import { Option } from 'commander';
import type { TemporaryChangeCommand } from '../../contracts/api/temporary-changes.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { TemporaryChange } from '../../contracts/remediation/temporary-change.ts';
import { sanitizeLine } from '../../text/text.ts';
import { formatResource } from '../../views/common/resource.ts';
import { shortenIncidentId } from '../../views/incidents/overview.ts';
import { describeEnd, describeFields, describeReason } from '../../views/remediation/temporary-change.ts';
import type { ApiClient } from '../client/api-client.ts';
import { fetchMatches, type ListOptions } from '../client/lookup.ts';
import { defineCommand } from '../define-command.ts';
import { printLine } from '../output/terminal.ts';
import { formatMinute } from '../output/time.ts';
import { parseRunTime } from '../run-time.ts';
import { printPlanRequest } from './incident-lifecycle.ts';

const createNoteOption = () => new Option('--note <text>', 'A note for the audit log');

/** The `incidents temporary` commands. */
export const temporaryCommand = defineCommand({
  usage: 'temporary',
  examples: ['incidents temporary', 'incidents temporary postpone 3f9a1c2e 14d'],
  commands: [
    defineCommand({
      usage: 'list',
      description: 'List the stopgaps, and the changes that their source does not have',
      isDefault: true,
      options: [
        new Option('--status <status>', 'Which to list').choices(['open', 'ended']).default('open'),
        new Option('--owner <user>', 'User ID of the owner'),
        new Option('--limit <n>', 'Maximum number of changes').default('200'),
      ],
      examples: ['incidents temporary list --owner ada', 'incidents temporary list --status ended'],
      run: ({ client }, options: ListOptions<'list-temporary-changes'>) =>
        fetchMatches(client, 'list-temporary-changes', options),
      print: ({ items }) => printLine(items.map(formatChange).join('\n\n') || 'No temporary changes found.'),
    }),
    defineCommand({
      usage: 'assign <id> <user>',
      description: 'Give a change another owner',
      examples: ['incidents temporary assign 3f9a1c2e bob'],
      run: ({ client, args: { id, user } }) => send(client, id, { command: 'assign', user }),
      print: (change) => printLine(formatChange(change)),
    }),
    defineCommand({
      usage: 'postpone <id> <time>',
      description: 'Postpone the next reminder by a duration, or to an RFC 3339 time',
      examples: ['incidents temporary postpone 3f9a1c2e 14d'],
      run: ({ client, args: { id, time } }) =>
        send(client, id, { command: 'postpone', until: parseRunTime(time, new Date()).toISOString() }),
      print: (change) => printLine(formatChange(change)),
    }),
    defineCommand({
      usage: 'accept <id>',
      description: 'Keep a change as it is, and take it off the list',
      options: [createNoteOption()],
      examples: ['incidents temporary accept 3f9a1c2e --note "The load is here to stay"'],
      run: ({ client, args }, { note }: { note?: string }) => send(client, args.id, { command: 'accept', note }),
      print: (change) => printLine(formatChange(change)),
    }),
    defineCommand({
      usage: 'undo <id>',
      description: 'Ask for a plan that undoes the fix which made a change',
      options: [createNoteOption()],
      examples: ['incidents temporary undo 3f9a1c2e'],
      async run({ client, args }, { note }: { note?: string }) {
        const { incident, proposal, isUndoable } = await findChange(client, args.id);
        const hint = `Take it back yourself, and run \`${client.commandPrefix} incidents temporary undone ${args.id}\`.`;
        if (!isUndoable) throw new MendgateError('Conflict', 'Mendgate cannot undo this change', hint);
        return client.call('request-plan', {
          params: { incident },
          body: { type: 'undo', id: proposal, reason: note },
        });
      },
      print: printPlanRequest,
    }),
    defineCommand({
      usage: 'undone <id>',
      description: 'Report that you have taken back a change that Mendgate cannot undo',
      options: [createNoteOption()],
      examples: ['incidents temporary undone 3f9a1c2e'],
      run: ({ client, args }, { note }: { note?: string }) => send(client, args.id, { command: 'report_undo', note }),
      print: (change) => printLine(formatChange(change)),
    }),
  ],
});

async function findChange(client: ApiClient, prefix: string): Promise<TemporaryChange> {
  const [change, other] = (await client.listAll('list-temporary-changes')).filter(({ id }) => id.startsWith(prefix));
  if (change && !other) return change;
  const hint = `Find its ID with \`${client.commandPrefix} incidents temporary list\`.`;
  if (other) throw new MendgateError('InvalidInput', `"${prefix}" matches several temporary changes`, hint);
  throw new MendgateError('NotFound', `no open temporary change has the ID "${prefix}"`, hint);
}

async function send(client: ApiClient, prefix: string, body: TemporaryChangeCommand): Promise<TemporaryChange> {
  const { incident, id } = await findChange(client, prefix);
  return client.call('run-temporary-change-command', { params: { incident, change: id }, body });
}

function formatChange(change: TemporaryChange): string {
  const { id, resource, cluster, since, incident, owner = 'nobody', remindAt = since, end } = change;
  return [
    `${id.slice(0, 8)}  ${formatResource(resource)} in ${resource.region ?? cluster ?? 'your connections'}`,
    ...describeFields(change),
    describeReason(change),
    `Since ${formatMinute(since)}, from incident ${shortenIncidentId(incident)}. Owner: ${owner}.`,
    end ? `Ended ${formatMinute(end.at)}. ${describeEnd(end)}` : `Next reminder: ${formatMinute(remindAt)}.`,
  ]
    .map(sanitizeLine)
    .join('\n  ');
}
