import pMap from 'p-map';
import * as z from 'zod';
import { formatQuery } from '../../../../contracts/diagnosis/cluster-state.ts';
import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import {
  buildLogQueries,
  isReady,
  isSuspectContainer,
  listContainers,
} from '../../../evidence/cluster/pods/pod-state.ts';
import { parsePods } from '../../../evidence/state/parse.ts';
import type { LogQuery } from '../../../evidence/types.ts';
import { logsWithheld } from '../../without-logs.ts';
import { joinLines, maxObservationLength } from '../render.ts';
import type { AgentTool } from '../tool.ts';
import { condenseLogs, type PodLog } from './condense.ts';
import { createMatcher, filter, Name, namespace, withOptions } from './inputs.ts';
import { findDefaultNamespace, logLines, type ScopedReader, type ToolResult, toFailure, toNotice } from './reader.ts';

const LogsInput = z.strictObject({
  name: Name.describe('A workload, for all of its pods, or one pod'),
  namespace,
  container: Name.optional().describe('Default: all'),
  previous: z.boolean().optional().describe('Only the instance before the last restart, or only the current one'),
  filter,
});
type LogsInput = z.infer<typeof LogsInput>;

/** Each log is one request to a kubelet. A search reads more of them, because it returns less. */
const maxLogs = { read: 6, search: 20 };
const concurrency = 4;
/** A log is not worth a request if the result has fewer characters for it. */
const minShare = 500;

/** Creates the tool that reads and searches container logs. */
export const createLogsTool = (reader: ScopedReader): AgentTool<LogsInput> => ({
  name: 'logs',
  description:
    `Reads or searches the last ${logLines} lines of each log of a workload, failing pods first, and says which logs ` +
    'exist. Repeated lines are shown once with a count.',
  input: LogsInput,
  run: (input) => readLogs(reader, input),
});

/** Reads the logs of a workload or pod into about `maxLength` characters. */
export async function readLogs(
  reader: ScopedReader,
  input: LogsInput,
  maxLength = maxObservationLength,
): Promise<ToolResult> {
  const { subject, sendLogs, now } = reader.context;
  const { name, container, previous, filter, namespace = findDefaultNamespace(subject) } = input;
  if (!sendLogs) return toNotice('logs', logsWithheld);
  if (namespace === undefined)
    return toNotice('incomplete call', 'Set `namespace`: this investigation has no default.');
  const listed = await reader.read({ verb: 'list', kind: 'Pod', namespace });
  const source = `logs of pod/${namespace}/${name}`;
  if (listed.is !== 'objects') return toFailure(source, listed);
  const pods = findPods(parsePods(listed.objects).valid, name);
  if (pods.length === 0) return toNotice(source, `No pod is named ${name} or belongs to a workload of that name.`);

  const existing = listLogs(pods);
  const wanted = existing.filter(
    (query) => query.container === (container ?? query.container) && query.previous === (previous ?? query.previous),
  );
  const queries = wanted.slice(0, filter ? maxLogs.search : Math.min(maxLogs.read, Math.ceil(maxLength / minShare)));
  const inventory = describeLogs(existing, pods.length, queries.length);
  const [first] = queries;
  if (first === undefined) return toNotice(source, `There is no such log. ${inventory}`);
  const reads = await pMap(queries, async (query) => ({ query, log: await reader.read({ verb: 'logs', ...query }) }), {
    concurrency,
  });
  const failures = reads.flatMap(({ query, log }) =>
    log.is === 'unknown' ? `${formatQuery({ verb: 'logs', ...query })} could not be read: ${log.reason}` : [],
  );
  const matches = createMatcher(filter);
  const groups = new Map<string, PodLog[]>();
  const seen = new Set<string>();
  for (const { query, log } of reads) {
    if (log.is !== 'text') continue;
    // While a container waits to restart, its current log is the previous one.
    if (seen.has(`${query.pod} ${query.container} ${log.text}`)) continue;
    seen.add(`${query.pod} ${query.container} ${log.text}`);
    const lines = log.text.split('\n').filter((line) => line.trim() !== '' && matches(line));
    // The pod that is most likely to be failing goes last, so that its last lines end the result.
    groups.set(formatLog(query), [{ pod: query.pod, lines }, ...(groups.get(formatLog(query)) ?? [])]);
  }
  if (groups.size === 0) return toNotice(source, joinLines(['No log is available.', ...failures, inventory], 1500));

  const filled = [...groups.values()].filter((logs) => logs.some(({ lines }) => lines.length > 0));
  // The first group is that of the failing container, so it gets two shares.
  const share = maxLength / (filled.length + 1);
  const sections = [...groups].map(([label, logs]) => {
    const text = condenseLogs(logs, now ?? subject.clusterState.at, logs === filled[0] ? 2 * share : share);
    const where = logs.length === 1 ? logs[0]?.pod : `${logs.length} pods`;
    return `--- ${label} in ${where}\n${text || (filter ? '(no match)' : '(empty)')}`;
  });
  const from =
    queries.length === 1
      ? formatQuery({ verb: 'logs', ...first })
      : `${source}${pods[0]?.metadata.name === name ? '' : '-*'}`;
  return {
    type: 'cluster',
    from: withOptions(from, { filter }),
    text: [inventory, ...failures.slice(0, 2), ...sections].join('\n'),
  };
}

/** Finds the pod with a name, or else the pods of the workload. A Deployment or CronJob adds a suffix to its name. */
function findPods(pods: readonly Pod[], name: string): readonly Pod[] {
  const addsSuffix = (other: string) => other.startsWith(`${name}-`) && !other.includes('-', name.length + 1);
  const named = pods.filter(({ metadata }) => metadata.name === name);
  if (named.length > 0) return named;
  return pods.filter(({ metadata }) =>
    metadata.ownerReferences?.length
      ? metadata.ownerReferences.some(
          (owner) => owner.name === name || (['ReplicaSet', 'Job'].includes(owner.kind) && addsSuffix(owner.name)),
        )
      : metadata.name.startsWith(`${name}-`),
  );
}

/** Lists the logs that exist: those of failing containers first, and those of finished init containers last. */
function listLogs(pods: readonly Pod[]): LogQuery[] {
  const ranked = pods.flatMap((pod) =>
    buildLogQueries(pod, true).map((query) => {
      const container = listContainers(pod).find(({ spec }) => spec.name === query.container);
      const isDone = container?.init && container.status.state?.terminated?.exitCode === 0;
      const isSuspect = container !== undefined && isSuspectContainer(container);
      const rank = isDone ? 4 : isSuspect ? Number(isReady(pod)) : query.previous ? 3 : 2;
      return { query, rank };
    }),
  );
  return ranked.sort((a, b) => a.rank - b.rank).map(({ query }) => query);
}

const formatLog = ({ container, previous }: LogQuery): string =>
  `container ${container}${previous ? ' (previous)' : ''}`;

function describeLogs(logs: readonly LogQuery[], pods: number, requested: number): string {
  if (logs.length === 0) return 'No container has started, so no log exists.';
  const counts = [...Map.groupBy(logs, formatLog)].map(([label, { length }]) => `${label} in ${length}`);
  return `${pods} ${pods === 1 ? 'pod' : 'pods'}. Logs exist for ${counts.slice(0, 20).join(', ')}. ${requested} of ${logs.length} requested.`;
}
