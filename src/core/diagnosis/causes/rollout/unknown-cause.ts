import * as z from 'zod';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { assessPod } from '../../../evidence/cluster/pods/assessment.ts';
import type { PodProblem } from '../../../evidence/cluster/pods/health.ts';
import {
  ageSeconds,
  buildLogQueries,
  findCondition,
  isReady,
  isSuspectContainer,
  listContainers,
  startTerminationReason,
} from '../../../evidence/cluster/pods/pod-state.ts';
import { isStaleFailedJob } from '../../../evidence/cluster/workloads/jobs.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { normalizeWorkload } from '../../../evidence/cluster/workloads/normalize.ts';
import { getWorkloadView, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding } from '../../../evidence/finding.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { type Detected, defineCause, type ReportedFacts } from '../cause.ts';

/** A workload without ready pods is assumed to be starting for this long. */
const startupSeconds = 300;

const facts = { container: z.string().optional(), symptom: z.string().optional(), probe: z.string().optional() };

/** Fallback for an unhealthy workload that no other analyzer explains. It needs neither logs nor events. */
export const unknownCause = defineCause({
  id: 'workload.cause-unknown',
  title: 'Workload is unhealthy, cause unknown',
  summary: 'is unhealthy, and the cause is not known',
  category: 'unknown',
  kinds: workloadKinds,
  requiredKinds: ['Pod', 'ReplicaSet', 'Event'],
  facts,
  recommendations: ['escalate'],
  detect(cluster, candidate) {
    const lookup = getWorkloadView(cluster, candidate);
    if (lookup.is === 'idle') return { is: 'healthy' };
    if (lookup.is === 'unknown') return analyzeStatus(cluster, candidate) ?? lookup;
    const { view } = lookup;
    if (view.problems.length > 0 || view.shortfall !== undefined) return analyzePods(cluster, candidate, view);
    // Pods of an earlier revision matter if nothing else serves, for example while a rollout is paused.
    const pods = [...view.pods, ...view.olderPods];
    const problems = pods.some(isReady) ? [] : view.olderPods.flatMap((pod) => assessPod(cluster, pod, pods) ?? []);
    if (problems.length > 0) return analyzePods(cluster, candidate, { ...view, problems });
    if (lacksNextPod(cluster, view, pods))
      return analyzePods(cluster, candidate, { ...view, shortfall: 'the next pod has not been created' });
    return (pods.length > 0 ? undefined : analyzeStatus(cluster, candidate)) ?? { is: 'healthy' };
  },
});

/** A StatefulSet has no conditions, so a pod that it cannot create shows only in events and in its replica count. */
function lacksNextPod(cluster: ClusterState, { kind, object }: WorkloadView, pods: WorkloadView['pods']): boolean {
  const { metadata, spec, status } = object;
  if (kind !== 'StatefulSet' || status?.replicas === undefined || status.observedGeneration !== metadata.generation)
    return false;
  const isSettled = (time: unknown) =>
    (ageSeconds(time, cluster.at) ?? 0) >= startupSeconds + Number(spec.minReadySeconds ?? 0);
  return (
    Math.max(status.replicas, pods.length) < (spec.replicas ?? 1) &&
    isSettled(metadata.creationTimestamp) &&
    pods.every((pod) => isReady(pod) && isSettled(findCondition(pod.status?.conditions, 'Ready')?.lastTransitionTime))
  );
}

function analyzePods(cluster: ClusterState, workload: KubeObject, view: WorkloadView): Detected<typeof facts> {
  const [problem] = view.problems;
  const pods = [...view.pods, ...view.olderPods];
  const ready = `${pods.filter(isReady).length} of ${Math.max(view.object.spec.replicas ?? 1, pods.length)} ready`;
  return createFinding({
    view,
    confidence: 'weak',
    evidence: [
      {
        from: citeObject(workload),
        message: view.shortfall === undefined ? ready : `${ready}, ${view.shortfall}`,
      },
      ...(problem === undefined ? [] : [{ from: citeObject(problem.pod), message: problem.message }]),
    ],
    facts: problem === undefined ? {} : describeSymptom(problem),
    recommendations: [
      { id: 'escalate', message: problem === undefined ? suggestDescribe(workload) : suggestLogs(cluster, problem) },
    ],
    pods: view.problems.map(({ pod }) => pod),
  });
}

/** Names the failing container and, if it is running, the probe that it has not passed. */
function describeSymptom({ pod, symptom }: PodProblem): ReportedFacts<typeof facts> {
  const suspect = listContainers(pod).find(isSuspectContainer);
  if (suspect === undefined) return { symptom };
  const { spec, status } = suspect;
  const probe = status.started === false ? 'startupProbe' : 'readinessProbe';
  return { symptom, container: spec.name, ...(symptom === 'not-ready' && spec[probe] && { probe }) };
}

/** Uses the controller's own status when none of the workload's pods can be seen. */
function analyzeStatus(cluster: ClusterState, workload: KubeObject): Detected<typeof facts> | undefined {
  const parsed = normalizeWorkload(workload);
  if ('reason' in parsed || workload.metadata.deletionTimestamp) return undefined;
  const { spec, status } = parsed.value;
  if (status === undefined || isStaleFailedJob(workload, cluster.at)) return undefined;
  const isDaemonSet = workload.kind === 'DaemonSet';
  const desired = Number(isDaemonSet ? status.desiredNumberScheduled : (spec.replicas ?? 1));
  const ready = Number((isDaemonSet ? status.numberReady : status.readyReplicas) ?? 0);
  const available = findCondition(status.conditions, 'Available');
  const age = ageSeconds(available?.lastTransitionTime ?? workload.metadata.creationTimestamp, cluster.at) ?? 0;
  const isIdleJob =
    workload.kind === 'Job' && Boolean(status.startTime) && !(status.active || status.succeeded || status.failed);
  const isUnavailable =
    available === undefined ? isDaemonSet || isIdleJob || (status.replicas ?? 0) > 0 : available.status === 'False';
  const hasFailed = findCondition(status.conditions, 'Failed')?.status === 'True';
  if (!hasFailed && !(isUnavailable && ready < desired && age >= startupSeconds)) return undefined;
  const state = hasFailed ? 'Failed' : `${ready} of ${desired} ready`;
  return createFinding({
    view: workload,
    confidence: 'weak',
    evidence: [{ from: citeObject(workload), message: `status is ${state}; its pods could not be inspected` }],
    facts: {},
    recommendations: [{ id: 'escalate', message: suggestDescribe(workload) }],
  });
}

/** Advises the command that shows why a pod, or one of its containers, fails. */
export function suggestLogs(cluster: ClusterState, { pod, symptom }: PodProblem, container?: string): string {
  const log = buildLogQueries(pod).find((query) => query.container === (container ?? query.container));
  const hasNotStarted = listContainers(pod).some(({ status }) =>
    startTerminationReason.test(status.lastState?.terminated?.reason ?? ''),
  );
  if (log === undefined || hasNotStarted || symptom === 'image' || symptom === 'config') return suggestDescribe(pod);
  const advice =
    cluster.logs(log).is === 'found' ? 'Read the full log' : 'The cause may be in a log that was not collected';
  return `${advice}: \`kubectl logs ${log.pod} -n ${log.namespace || 'default'} -c ${log.container}${log.previous ? ' --previous' : ''}\``;
}

const suggestDescribe = ({ kind, metadata }: KubeObject): string =>
  `Check its status and events: \`kubectl describe ${kind.toLowerCase()} ${metadata.name} -n ${metadata.namespace ?? 'default'}\``;
