// How far the pods of a workload get.

import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { isStanding, listKnownEvents } from '../../state/events.ts';
import { memoizeByState } from '../../state/list-cache.ts';
import type { ClusterState } from '../../types.ts';
import { findPodProblem, hasLostReadiness, type PodProblem, type Symptom } from '../pods/health.ts';
import { isReady } from '../pods/pod-state.ts';
import { isWorkloadKind } from './kinds.ts';
import { getWorkloadView, type WorkloadView } from './workload-view.ts';

/** Where instances fail. `requests` means that they are ready, so that only their work can fail. */
export type Stage = 'creation' | 'scheduling' | Symptom | 'requests';

/** The stages at which the application runs. */
export const runningStages: readonly Stage[] = ['crash', 'not-ready', 'requests'];

/** A workload with the stages that its pods reach. */
export interface StagedWorkload {
  view: WorkloadView;
  stages: ReadonlySet<Stage>;
  /** The failing pods, including those that are too young for `view.problems` but can never start. */
  problems: readonly PodProblem[];
  /** Why the API server has recently refused to create its pods. */
  rejections: readonly string[];
}

/** Events outlive their problem by an hour. */
const recentSeconds = 900;

/** Says how far the pods of a workload get. It is undefined for other kinds, and for a workload that should have no pods. */
export const findStages = memoizeByState((cluster, object: KubeObject): StagedWorkload | undefined => {
  const result = isWorkloadKind(object.kind) ? getWorkloadView(cluster, object) : undefined;
  if (result?.is !== 'found') return undefined;
  const { view } = result;
  const problems = view.problems.length > 0 ? view.problems : listOtherProblems(cluster, view);
  const rejections = listKnownEvents(cluster, object)
    .filter((event) => event.reason === 'FailedCreate' && isStanding(cluster, object, event, recentSeconds))
    .map(({ message }) => message);
  const isShort = view.shortfall !== undefined || (rejections.length > 0 && view.pods.length === 0);
  const stages: Stage[] = [
    ...(isShort ? (['creation'] as const) : []),
    ...problems.map(({ pod, symptom }) => (symptom === 'pending' && !pod.spec.nodeName ? 'scheduling' : symptom)),
  ];
  return { view, problems, rejections, stages: new Set(stages.length > 0 ? stages : ['requests']) };
});

/** Whether some pods of a workload are missing or unhealthy. */
export const hasFailingPods = ({ stages }: StagedWorkload): boolean => !stages.has('requests');

/** Whether some instances have run, so that their failure can come from a dependency. */
export const hasStarted = ({ stages }: Pick<StagedWorkload, 'stages'>): boolean =>
  runningStages.some((stage) => stages.has(stage));

/** Whether the pods of a workload run but have not become ready yet, and no earlier pod serves in their place. */
export const isStartingAlone = ({ pods, olderPods }: WorkloadView): boolean =>
  pods.length > 0 &&
  !olderPods.some(isReady) &&
  pods.every((pod) => pod.status?.phase === 'Running' && !isReady(pod) && !hasLostReadiness(pod));

/** Replicas usually fail alike, so a few stand for all. */
const maxExamples = 3;

/** Lists some of the failing pods of a workload. */
export const listExampleProblems = ({ problems }: StagedWorkload): PodProblem[] => problems.slice(0, maxExamples);

/** The kubelet retries within seconds, so this many failures are more than objects being applied in the wrong order. */
const minMountFailures = 5;

/** Lists the failing pods of a workload whose current pods have no problem yet. */
function listOtherProblems(cluster: ClusterState, view: WorkloadView): PodProblem[] {
  const unmounted = view.unready
    .filter((pod) => pod.status?.phase === 'Pending')
    .flatMap((pod): PodProblem[] => {
      const event = listKnownEvents(cluster, pod).find(
        ({ reason, count }) => reason === 'FailedMount' && count >= minMountFailures,
      );
      return event ? [{ pod, symptom: 'pending', message: event.message }] : [];
    });
  // A StatefulSet does not replace a failing pod, so after any further edit only an old revision shows the failure.
  const blocking = view.kind === 'StatefulSet' ? view.olderPods : [];
  return [...unmounted, ...blocking.flatMap((pod) => findPodProblem(pod, cluster.at) ?? [])];
}
