import type { AwsEvidence, AwsResourceEvidence } from '../../../contracts/aws/evidence.ts';
import { formatAwsRef } from '../../../contracts/aws/resources.ts';
import { toMendgateError } from '../../../contracts/common/errors.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import type { Observation, ToolCall } from '../../../contracts/llm/investigation.ts';
import { getRange, sanitizeEvents } from '../../diagnosis/aws/collect.ts';
import { buildMetricQuery, formatHistory } from '../../model/aws/metrics.ts';
import { formatEvent } from '../../model/aws/view.ts';
import type { AwsReader } from '../../ports.ts';
import { joinLines } from './render.ts';

type AwsCall = Extract<ToolCall, { tool: 'aws' }>;
type Result = Omit<Observation, 'id'>;

const historySamples = 12;

/** Describes the alert's resource and lists the others that the agent may read. */
export function describeAwsEvidence({ resources }: AwsEvidence, sendLogs: boolean): Result[] {
  const available = resources.map(({ ref }) => `${ref.kind} ${ref.name}`);
  const reads = (['state', 'metrics', 'logs'] as const).filter((read) => sendLogs || read !== 'logs');
  return [
    ...resources.slice(0, 1).flatMap((subject) =>
      reads.map(
        (read): Result => ({
          type: 'cluster',
          from: `${read} of ${formatAwsRef(subject.ref)}`,
          text: joinLines(renderCollected(subject, read)),
        }),
      ),
    ),
    { type: 'notice', from: 'available to the aws tool', text: joinLines(available) },
  ];
}

/** Reads one of the incident's AWS resources. Any other is refused, so a log line cannot direct the agent elsewhere. */
export async function runAwsTool(
  account: AwsReader | undefined,
  { aws, at }: ClusterStateRecord,
  call: AwsCall,
): Promise<Result> {
  const resource = aws?.resources.find(({ ref }) => ref.kind === call.kind && ref.name === call.name);
  const from = `${call.read} of ${formatAwsRef(resource?.ref ?? call)}${call.filter ? ` (filter: ${JSON.stringify(call.filter)})` : ''}`;
  if (account === undefined || resource === undefined)
    return { type: 'notice', from, text: 'Refused: this resource is not part of the incident.' };
  try {
    return { type: 'cluster', from, text: joinLines(await readLines(account, resource, call, at)) };
  } catch (error) {
    return { type: 'notice', from, text: `Could not be read: ${toMendgateError(error).message}` };
  }
}

async function readLines(
  account: AwsReader,
  resource: AwsResourceEvidence,
  { read, filter }: AwsCall,
  at: Instant,
): Promise<string[]> {
  const { ref, state, logSources } = resource;
  if (read === 'changes')
    return sanitizeEvents(await account.listChanges(ref, state.arn, getRange('changes', at))).map(formatEvent);
  if (!filter || read === 'state') return renderCollected(resource, read);
  if (read === 'logs') {
    const found = await Promise.all(
      logSources.map((source) => account.searchLogs(source, [filter], getRange('logs', at))),
    );
    // Filter again after redaction, so that a match does not confirm a guess at a secret.
    return sanitizeEvents(found.flat())
      .map(formatEvent)
      .filter((line) => line.includes(filter));
  }
  const queries = ['Average', 'Sum'].flatMap((statistic) => buildMetricQuery(ref, state, filter, statistic) ?? []);
  if (queries.length === 0) return [];
  const results = await account.readMetrics(queries, getRange('metrics', at));
  return queries.map(
    ({ statistic }, index) => `${statistic} of ${filter}: ${formatHistory(results[index] ?? [], historySamples)}`,
  );
}

function renderCollected(
  { state, events, metrics, logs }: AwsResourceEvidence,
  read: 'state' | 'metrics' | 'logs',
): string[] {
  switch (read) {
    case 'state':
      return [
        ...Object.entries(state).map(([name, value]) => `${name}: ${JSON.stringify(value)}`),
        ...events.map(formatEvent),
      ];
    case 'metrics':
      return Object.entries(metrics).map(([name, points]) => `${name}: ${formatHistory(points, historySamples)}`);
    case 'logs':
      return logs.map(formatEvent);
  }
}
