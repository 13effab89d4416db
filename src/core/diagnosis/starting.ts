import type { Instant } from '../../contracts/common/time.ts';
import type { StartingWorkload } from '../../contracts/diagnosis/diagnosis.ts';
import { findRunningInitContainer, findSchedulingProblem } from '../evidence/cluster/pods/health.ts';
import { ageSeconds, isReady } from '../evidence/cluster/pods/pod-state.ts';
import type { WorkloadView } from '../evidence/cluster/workloads/workload-view.ts';
import { toTarget } from '../evidence/finding.ts';
import type { CandidateReport } from './analyze-candidate.ts';

/** Requires the controller's status to agree, because a snapshot may omit pods. */
const lacksAllPods = ({ kind, pods, olderPods, object: { status } }: WorkloadView): boolean =>
  (kind === 'Deployment' || kind === 'StatefulSet') &&
  pods.length + olderPods.length === 0 &&
  status?.observedGeneration !== undefined &&
  !status.replicas;

/** Describes a workload whose unready pods are all within a grace period. Returns undefined for anything else. */
export function describeStarting({ candidate, view }: CandidateReport, at: Instant): StartingWorkload | undefined {
  if (view === undefined || view.problems.length > 0) return undefined;
  const name = `${view.kind} ${view.namespace ?? 'default'}/${view.name}`;
  if (lacksAllPods(view)) return { object: toTarget(candidate), unavailable: true, message: `${name} has no pods` };
  const [pod] = view.unready;
  if (pod === undefined) return undefined;
  const isLongRunning = (pod.spec.restartPolicy ?? 'Always') === 'Always';
  if (!isLongRunning && pod.status?.phase !== 'Pending') return undefined;
  const isUnscheduled = pod.spec.nodeName === undefined && pod.status?.phase === 'Pending';
  const init = findRunningInitContainer(pod);
  const stage = isUnscheduled
    ? findSchedulingProblem(pod)?.message
    : init && `waiting in init container ${init.spec.name}`;
  // Placeholder pods are meant to stay pending.
  if (isUnscheduled && stage === undefined) return undefined;

  const pods = [...view.pods, ...view.olderPods];
  const ready = pods.filter(isReady).length;
  const unready = pods.length - ready;
  const count =
    ready === 0 ? 'no ready pod' : `${unready} ${unready === 1 ? 'pod that is' : 'pods that are'} not ready yet`;
  const minutes = Math.round((ageSeconds(pod.metadata.creationTimestamp, at) ?? 0) / 60);
  const details = [`pod age ${minutes} min`, stage].filter(Boolean).join(', ');
  return {
    object: toTarget(candidate),
    unavailable: isLongRunning && ready === 0,
    message: `${name} has ${count} (${details})`,
  };
}
