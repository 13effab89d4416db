import * as z from 'zod';
import type { ContainerStatus, KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { findPodProblem } from '../../../evidence/cluster/pods/health.ts';
import { ageSeconds, findCondition, isReady, listContainers } from '../../../evidence/cluster/pods/pod-state.ts';
import { longRunningKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { normalizeWorkload } from '../../../evidence/cluster/workloads/normalize.ts';
import { findLastGoodRevision } from '../../../evidence/cluster/workloads/revisions.ts';
import { forWorkload, getWorkloadView, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding, type Evidence } from '../../../evidence/finding.ts';
import { formatCondition } from '../../../evidence/format.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { type Detected, defineCause } from '../cause.ts';

/** The controller normally proceeds within seconds of a pod becoming available. */
const idleSeconds = 900;

const facts = { revision: z.number().optional() };

/**
 * Detects a rollout that cannot finish: its new pods fail while earlier ones still serve, it has exceeded its progress
 * deadline, or it has stalled although all new pods are ready. Whether a finished rollout has caused a failure is decided
 * with all other changes, in `diagnosis/changes`.
 */
export const rolloutStuck = defineCause({
  id: 'rollout.stuck',
  title: 'Rollout is not progressing',
  summary: 'cannot finish its rollout',
  category: 'symptom',
  // Custom workloads, such as an Argo Rollout, use the rules for ReplicaSets.
  kinds: [...longRunningKinds, 'ReplicaSet'],
  requiredKinds: ['Deployment', 'ReplicaSet', 'Pod'],
  facts,
  recommendations: ['workload.roll-back', 'workload.set-strategy'],
  followUpQueries: (cluster, candidate) => {
    const lookup = ['StatefulSet', 'DaemonSet'].includes(candidate.kind)
      ? getWorkloadView(cluster, candidate)
      : undefined;
    if (lookup?.is !== 'found' || lookup.view.problems.length === 0) return [];
    const { namespace } = candidate.metadata;
    return [{ verb: 'list', kind: 'ControllerRevision', ...(namespace === undefined ? {} : { namespace }) }];
  },
  detect: (cluster, candidate) => analyzeWithoutPods(cluster, candidate) ?? analyzeWithPods(cluster, candidate),
  producedBy: 'any',
});

/** Falls back to the Progressing condition when pods cannot be listed. */
function analyzeWithoutPods(cluster: ClusterState, candidate: KubeObject): Detected<typeof facts> | undefined {
  if (candidate.kind !== 'Deployment' || cluster.list('Pod', candidate.metadata.namespace).is === 'found')
    return undefined;
  const parsed = normalizeWorkload(candidate);
  const progress = 'value' in parsed ? findCondition(parsed.value.status?.conditions, 'Progressing') : undefined;
  if (progress?.reason !== 'ProgressDeadlineExceeded') return undefined;
  return createFinding({
    view: candidate,
    confidence: 'possible',
    evidence: [{ from: citeObject(candidate), message: formatCondition(progress) }],
    facts: {},
    recommendations: [
      {
        id: 'workload.roll-back',
        message: 'Roll back to the previous revision',
      },
    ],
  });
}

const analyzeWithPods = forWorkload(
  (cluster, view) => compareWithServingPods(cluster, view) ?? analyzeProgress(cluster, view),
);

/** Reports new pods that fail while those of an earlier revision work. */
function compareWithServingPods(cluster: ClusterState, view: WorkloadView): Detected<typeof facts> | undefined {
  // A pod is as often pending because of the cluster as because of its template.
  const problems = view.problems.filter(({ symptom }) => symptom !== 'pending');
  const [first] = problems;
  if (first === undefined) return undefined;
  if (view.unknownRevisions !== undefined) return view.unknownRevisions;
  const { current, pods, olderPods } = view;
  const serving = findLastGoodRevision(view.earlier);
  const isShared = olderPods.some((pod) => findPodProblem(pod, cluster.at)?.symptom === first.symptom);
  if (current === undefined || serving?.availability !== 'now' || isShared) return undefined;
  return createFinding({
    view,
    confidence: problems.length === pods.length ? 'likely' : 'possible',
    evidence: [
      {
        from: current.from,
        role: 'context',
        message: `${problems.length} of ${pods.length} pods of revision ${current.number} fail: ${first.message}`,
      },
      {
        from: serving.from,
        role: 'context',
        message: `revision ${serving.number} still has ${serving.available} available pods`,
      },
    ],
    facts: { revision: current.number },
    recommendations: [{ id: 'workload.roll-back', message: `Roll back to revision ${serving.number}` }],
    pods: problems.map(({ pod }) => pod),
  });
}

function analyzeProgress(cluster: ClusterState, view: WorkloadView): Detected<typeof facts> {
  const progress = findCondition(view.object.status?.conditions, 'Progressing');
  if (view.kind !== 'Deployment' || view.object.spec.paused === true) return { is: 'healthy' };
  const waiting = view.unready;
  const isStuck =
    waiting.length === 0 ? isStalledMidway(cluster, view) : progress?.reason === 'ProgressDeadlineExceeded';
  if (!isStuck) return { is: 'healthy' };
  const { minReadySeconds } = view.object.spec as { minReadySeconds?: unknown };
  return createFinding({
    view,
    confidence: 'possible',
    evidence: [
      {
        from: citeObject({ ...view.object, kind: view.kind }),
        message: `Progressing=${progress?.status ?? 'Unknown'}: ${(progress?.message ?? progress?.reason ?? '').slice(0, 300)}`,
      },
      ...(waiting.length > 0 ? [] : [describeStall(view, minReadySeconds)]),
      ...waiting.slice(0, 1).flatMap(describeUnreadyContainers),
    ],
    facts: { revision: view.current?.number ?? 0 },
    recommendations: [
      ...(waiting.length === 0 && typeof minReadySeconds === 'number' && minReadySeconds > 0
        ? [
            {
              id: 'workload.set-strategy',
              message: `Lower minReadySeconds: each step waits ${minReadySeconds} s`,
            } as const,
          ]
        : []),
      {
        id: 'workload.roll-back',
        message: 'Roll back to the previous revision',
      },
    ],
    pods: waiting,
  });
}

/** Whether old pods remain long after all new pods became ready. */
function isStalledMidway(cluster: ClusterState, { object, current, olderPods, problems }: WorkloadView): boolean {
  const progress = findCondition(object.status?.conditions, 'Progressing') as { lastUpdateTime?: unknown } | undefined;
  const times = [current?.createdAt, progress?.lastUpdateTime];
  return (
    problems.length === 0 &&
    olderPods.some((pod) => isReady(pod) && !pod.metadata.deletionTimestamp) &&
    (object.status?.updatedReplicas ?? 0) < (object.spec.replicas ?? 1) &&
    times.every((time) => (ageSeconds(time, cluster.at) ?? 0) > idleSeconds)
  );
}
const describeStall = (view: WorkloadView, minReadySeconds: unknown): Evidence => ({
  from: citeObject({ ...view.object, kind: view.kind }),
  message: `${view.pods.length} new pods are ready, ${view.olderPods.length} old pods are still running, minReadySeconds is ${minReadySeconds ?? 0}`,
});

const describeUnreadyContainers = (pod: WorkloadView['pods'][number]): Evidence[] =>
  listContainers(pod)
    .filter(({ status }) => !status.ready && status.state?.terminated?.exitCode !== 0)
    .slice(0, 2)
    .map(({ spec, status, init }) => ({
      from: citeObject(pod),
      message: `${init ? 'init container' : 'container'} ${spec.name} ${describeState(status)}`,
    }));

function describeState({ state }: ContainerStatus): string {
  if (state?.running) return `has been running since ${state.running.startedAt ?? '?'} and is not ready`;
  if (state?.terminated) return `exited with code ${state.terminated.exitCode}`;
  return `is waiting: ${state?.waiting?.reason ?? 'not started'}`;
}
