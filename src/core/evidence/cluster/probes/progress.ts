import { secondsBetween } from '../../../../contracts/common/time.ts';
import { citeQuery } from '../../../../views/diagnosis/provenance.ts';
import type { Evidence } from '../../finding.ts';
import { getLongestPause } from '../../logs/container-log.ts';
import { isMonitoring, type LogEntry, parseLogEntries } from '../../logs/entries.ts';
import { toLogTemplate } from '../../logs/template.ts';
import type { ClusterState } from '../../types.ts';
import { ageSeconds, type PodContainer } from '../pods/pod-state.ts';

/** How many lines must show the advance. */
const minSteps = 3;
/** The lines about a shutdown can follow the last step. */
const finalLines = 20;
/** Work has stalled after a pause this many times longer than the recent ones. */
const stallFactor = 3;
/** A count of attempts advances while nothing is achieved. */
const waiting = /attempt|\b(?:re)?tr(?:y|ies|ying)\b|wait/i;
const timesAndAddresses = /\d{1,4}(?:[-:./T]\d{1,9}){2,8}/g;

/**
 * Finds a count that was still advancing toward its total when the previous run of a container ended, as in `300/420`,
 * `segment=300 last=420` or `71%`. A number without a total may be a clock or an ID.
 */
export function findProgress(cluster: ClusterState, { pod, spec, status }: PodContainer): Evidence | undefined {
  const query = {
    namespace: pod.metadata.namespace ?? '',
    pod: pod.metadata.name,
    container: spec.name,
    previous: true,
  };
  const log = cluster.peekLog(query);
  const entries = parseLogEntries(log?.text ?? '', cluster.at, log?.ages).filter((entry) => !isMonitoring(entry));
  const endedAgo = ageSeconds(status.lastState?.terminated?.finishedAt, cluster.at) ?? 0;
  const shutdown =
    status.lastState?.terminated?.exitCode === 137 ? Number(pod.spec.terminationGracePeriodSeconds ?? 30) : 0;
  for (const lines of Map.groupBy(entries.slice(-finalLines), toLogTemplate).values()) {
    const last = lines.at(-1);
    if (!last || last.level === 'error' || last.level === 'warn' || waiting.test(last.line)) continue;
    const times = lines.flatMap(({ at }) => (at ? secondsBetween(cluster.at, at) : []));
    const silence = -endedAgo - shutdown - (times.at(-1) ?? 0);
    if (silence <= stallFactor * getLongestPause(times) && isAdvancing(lines.slice(-minSteps)))
      return {
        from: citeQuery({ verb: 'logs', ...query }),
        message: `still making progress when it was killed: ${last.line}`,
      };
  }
  return undefined;
}

function isAdvancing(lines: readonly LogEntry[]): boolean {
  const rows = lines.map(({ line }) =>
    (
      line
        .replace(timesAndAddresses, '')
        .replace(/ ?%/g, '/100')
        .match(/\d+(?:\.\d+)?/g) ?? []
    ).map(Number),
  );
  const [first = []] = rows;
  return (
    rows.length === minSteps &&
    first.some((_, column) =>
      rows.every((row, index) => {
        const [done = 0, total = 0] = row.slice(column);
        return total === first[column + 1] && done < total && done > (rows[index - 1]?.[column] ?? -1);
      }),
    )
  );
}
