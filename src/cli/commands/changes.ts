import { Option } from 'commander';
import type { ChangeReport } from '../../contracts/changes/report.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Instant } from '../../contracts/common/time.ts';
import { toChangeReport } from '../../views/changes/list.ts';
import type { ApiClient } from '../client/api-client.ts';
import { defineCommand } from '../define-command.ts';
import { formatChanges } from '../output/changes.ts';
import { printLine } from '../output/terminal.ts';
import { formatMinute } from '../output/time.ts';
import { parsePastTime } from '../run-time.ts';

interface ChangesOptions {
  cluster?: string;
  namespace?: string;
  since?: string;
  until?: string;
  limit?: string;
  snapshot?: string;
}
type Result = { heading: string; report: ChangeReport; moreHint: string };

const defaultLimit = 50;

/** The `changes` command. */
export const changesCommand = defineCommand({
  usage: 'changes [incident]',
  arguments: { incident: { description: 'An ID or ID prefix. Shows the changes before its last diagnosis' } },
  options: [
    new Option('--cluster <id>', 'Required if there are several. For AWS resources, aws:REGION').conflicts('snapshot'),
    new Option('-n, --namespace <name>', 'Only this namespace and cluster-scoped objects'),
    new Option('--since <time>', 'A duration such as 30m, 2h or 7d, or a date and time (default: 24h)'),
    new Option('--until <time>', 'A duration or a date and time (default: now)'),
    new Option('--limit <n>', `Maximum number of changes (default: ${defaultLimit})`),
    new Option('--snapshot <path>', 'Read changes.json in a snapshot, without a server'),
  ],
  examples: [
    'incidents changes 01KJM6Q8Z3T4',
    'incidents changes --cluster prod -n shop --since 2h',
    'incidents changes --snapshot ./dump',
  ],
  async run({ client, args: { incident } }, options: ChangesOptions): Promise<Result> {
    if (incident !== undefined) return readIncidentChanges(client, incident, options);
    const { cluster, namespace, snapshot } = options;
    const limit = Number(options.limit ?? defaultLimit);
    if (!(Number.isInteger(limit) && limit > 0))
      throw new MendgateError('InvalidInput', `--limit ${options.limit} is not valid`, 'Use a positive whole number.');
    const getPeriod = (now: Instant) => ({
      from: parsePastTime(options.since, now),
      to: parsePastTime(options.until, now),
    });
    const moreHint = 'Raise --limit.';
    if (snapshot !== undefined) {
      const { readSnapshotChanges } = await import('../../runtime/local/snapshot-changes.ts');
      const report = await readSnapshotChanges(snapshot, { namespace, limit }, getPeriod);
      return { heading: `Changes in snapshot ${snapshot}`, report, moreHint };
    }
    const query = { cluster, namespace, limit, ...getPeriod(new Date().toISOString()) };
    const list = await client.call('list-changes', { query });
    const location = [list.cluster, namespace].filter(Boolean).join('/');
    const heading = `Changes in ${location} from ${formatMinute(list.from)} to ${formatMinute(list.to)}`;
    return { heading, report: toChangeReport(list), moreHint };
  },
  print: ({ heading, report, moreHint }) => printLine(`${heading}\n\n${formatChanges(report, moreHint)}`),
  toJson: ({ report }) => report,
});

async function readIncidentChanges(client: ApiClient, prefix: string, options: ChangesOptions): Promise<Result> {
  const moreHint = `List the history with \`${client.commandPrefix} incidents changes --cluster ID -n NAMESPACE\`.`;
  const [option] = Object.keys(options);
  if (option !== undefined)
    throw new MendgateError('InvalidInput', `--${option} cannot be used with an incident`, moreHint);
  const { incident, changes: report } = await client.call('get-incident', { params: { incident: prefix } });
  if (report === undefined)
    throw new MendgateError(
      'NotFound',
      `the changes before incident ${incident.id} are not known: it was not diagnosed in a cluster or AWS, or its evidence has expired`,
      moreHint,
    );
  return { heading: `Changes for incident ${incident.id} until ${formatMinute(report.until)}`, report, moreHint };
}
