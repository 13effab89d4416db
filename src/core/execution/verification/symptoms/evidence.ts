import type { Resource } from '../../../../contracts/common/resource.ts';
import { isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import type { WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { isUncollected } from '../../../evidence/state/uncollected.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import type { LogPeriod } from '../../../platform/ports/cluster.ts';
import type { RequestCounts } from '../../../platform/ports/evidence-sources.ts';
import type { CheckContext } from '../verifier.ts';
import { type LogPart, type LogReading, summarizeLogs } from './logs.ts';

/** Reads the evidence for symptoms. It may be in other namespaces than the plan. */
export interface SymptomReader {
  /** Runs a pure function on the state of a namespace, which has no logs. See {@link StateReader.evaluate}. */
  evaluate<T>(namespace: string | undefined, check: (cluster: ClusterState) => T): Promise<T>;
  /** Reads what a sample of a workload's ready pods logged in a period. */
  readLogs(view: WorkloadView, period: LogPeriod): Promise<LogReading>;
  /** Counts a workload's requests in the last whole `seconds`. Undefined if no metrics source can. */
  countRequests(workload: Resource, seconds: number): Promise<RequestCounts | undefined>;
}

const maxPods = 2;
const maxContainers = 3;

/** Whether a log can never be read, as opposed to a read that has failed or timed out. */
const isPermanentGap = (reason: string): boolean => reason === 'forbidden' || isUncollected(reason);

/** Creates the reader for one round of checks. It shares the reads of the plan's own checks. */
export function createSymptomReader({ cluster, now: at }: Pick<CheckContext, 'cluster' | 'now'>): SymptomReader {
  async function readLogs(view: WorkloadView, period: LogPeriod): Promise<LogReading> {
    const { namespace = '' } = view;
    const queries = [...view.pods, ...view.olderPods]
      .filter(isReady)
      .slice(0, maxPods)
      .flatMap(({ metadata, spec }) =>
        spec.containers
          .slice(0, maxContainers)
          .map(({ name }) => ({ namespace, pod: metadata.name, container: name, previous: false })),
      );
    if (queries.length === 0) return { reason: 'no pod is ready' };
    const { sinceSeconds, untilSeconds = 0 } = period;
    const logs: LogPart[] = [];
    for (const { query, result, isCut } of await cluster.readLogs(queries, period)) {
      if (result.is === 'unknown') return { reason: result.reason, isTemporary: !isPermanentGap(result.reason) };
      if (result.is !== 'text' || query.verb !== 'logs') return { reason: 'not found' };
      const readSince = (isCut ? result.ages?.[0] : undefined) ?? sinceSeconds;
      logs.push({ container: query.container, text: result.text, seconds: Math.max(1, readSince - untilSeconds) });
    }
    return summarizeLogs(logs, at);
  }
  return {
    evaluate: (namespace, check) => cluster.evaluate({ namespace, logsOf: [] }, check),
    readLogs,
    countRequests: async ({ namespace = '', name }, seconds) =>
      (await cluster.countRequests(namespace, seconds)).find(({ workload }) => workload === name),
  };
}
