import type { AnalysisResult } from '../../contracts/diagnosis/diagnosis.ts';
import type { CitedLine } from '../../contracts/diagnosis/evidence.ts';
import type { Pod } from '../../contracts/kubernetes/core.ts';
import { shortenAround } from '../../text/excerpt.ts';
import { citeQuery, refersTo, toCitedLine } from '../../views/diagnosis/provenance.ts';
import { isSuspectContainer, listContainers } from '../evidence/cluster/pods/pod-state.ts';
import { getContainerUsage } from '../evidence/cluster/pods/resources.ts';
import type { WorkloadView } from '../evidence/cluster/workloads/workload-view.ts';
import type { Evidence } from '../evidence/finding.ts';
import { listKnownEvents, nameEvent } from '../evidence/state/events.ts';
import { parseEvents } from '../evidence/state/parse.ts';
import type { ClusterState } from '../evidence/types.ts';

/**
 * Appends context from the most relevant pod: its latest warning event, last log line and resource usage. The context
 * is informational and does not affect the result.
 */
export function withPodContext(cluster: ClusterState, analysis: AnalysisResult, view: WorkloadView): AnalysisResult {
  const citedSources = new Set(analysis.evidence.map((item) => item.from));
  const pod =
    view.pods.find((item) => analysis.evidence.some(({ ref }) => refersTo(ref, item))) ??
    view.problems[0]?.pod ??
    view.pods[0];
  if (pod === undefined) return analysis;
  const context = [
    ...describeLatestWarning(cluster, pod),
    ...describeLastLogLine(cluster, pod, analysis),
    ...describeResourceUsage(cluster, pod, analysis),
  ].map((line) => toCitedLine({ ...line, role: 'context' }));
  // Skip sources that are already cited as evidence.
  return { ...analysis, evidence: [...analysis.evidence, ...context.filter((item) => !citedSources.has(item.from))] };
}

function describeLatestWarning(cluster: ClusterState, pod: Pod): Evidence[] {
  const event = listKnownEvents(cluster, pod)
    .filter((event) => event.type === 'Warning')
    .at(-1);
  if (event === undefined) return [];
  const lastSeen = event.last === undefined ? '' : `, last at ${event.last}`;
  return [{ from: event.from, message: `${nameEvent(event)}${lastSeen}: ${shortenAround(event.message, 300)}` }];
}

const selectContainers = (pod: Pod, analysis: AnalysisResult) => {
  const containers = listContainers(pod);
  const named = containers.filter((container) => container.spec.name === analysis.object.container);
  return named.length > 0 ? named : containers.filter(isSuspectContainer).slice(0, 1);
};

function describeLastLogLine(cluster: ClusterState, pod: Pod, analysis: AnalysisResult): Evidence[] {
  for (const { spec } of selectContainers(pod, analysis)) {
    for (const previous of [true, false]) {
      const query = { namespace: pod.metadata.namespace ?? '', pod: pod.metadata.name, container: spec.name, previous };
      const log = cluster.logs(query);
      const line = log.is === 'found' ? log.text.trimEnd().split('\n').at(-1)?.trim() : undefined;
      if (line)
        return [{ from: citeQuery({ verb: 'logs', ...query }), message: `last line: ${shortenAround(line, 300)}` }];
    }
  }
  return [];
}

const describeResourceUsage = (cluster: ClusterState, pod: Pod, analysis: AnalysisResult): Evidence[] =>
  selectContainers(pod, analysis).flatMap(({ spec }) => {
    const usage = getContainerUsage(cluster, pod, spec);
    return usage === undefined ? [] : [{ from: usage.from, message: usage.message }];
  });

/** Names the pod and container of evidence that comes from a pod's status, events, logs or metrics. */
export function identifyPod(cluster: ClusterState, { ref, message }: CitedLine) {
  if (ref?.type !== 'object' && ref?.type !== 'log') return {};
  const named = ref.kind === 'Pod' || ref.kind === 'PodMetrics' ? ref.name : undefined;
  const logged = ref.type === 'log' ? ref.container : undefined;
  const subject = ref.kind === 'Event' ? findEventSubject(cluster, ref.namespace, ref.name) : undefined;
  const pod = subject?.kind === 'Pod' ? subject.name : named;
  if (pod === undefined) return {};
  const container =
    logged ?? /(?:^(?:init )?container |^spec\.\w{1,20}\{)([a-z0-9-]{1,63})/.exec(subject?.fieldPath ?? message)?.[1];
  return { pod, ...(container !== undefined && { container }), collectedAt: cluster.at };
}

function findEventSubject(cluster: ClusterState, namespace: string | undefined, name: string) {
  const found = cluster.get({ kind: 'Event', namespace, name });
  return found.is === 'found' ? parseEvents([found.object]).valid[0]?.involvedObject : undefined;
}
