import type { Pod } from '../../../contracts/kubernetes/core.ts';
import { findCondition } from '../../model/pods/pod-state.ts';

/** A leader-elected control plane component and how to observe its activity. */
export interface ControlPlaneComponent {
  id: string;
  title: string;
  /** The name of its Lease in kube-system and of its host service, and the prefix of its pod names. */
  name: string;
  impact: string;
  /** Returns when the component acted on a pod. Activity after the last lease renewal proves that it is running. */
  getActivityTime(pod: Pod): unknown;
  /** Whether the pod is waiting for the component. */
  isWaiting(pod: Pod): boolean;
}

const isControllerOwned = ({ metadata }: Pod): boolean =>
  (metadata.ownerReferences ?? []).some(({ kind }) => ['ReplicaSet', 'StatefulSet', 'DaemonSet', 'Job'].includes(kind));
const getScheduledCondition = ({ status }: Pod) => findCondition(status?.conditions, 'PodScheduled');
const usesDefaultScheduler = ({ spec }: Pod): boolean =>
  (spec.schedulerName ?? 'default-scheduler') === 'default-scheduler';

/** The components that are checked for outages. */
export const controlPlaneComponents: readonly ControlPlaneComponent[] = [
  {
    id: 'scheduler.stopped',
    title: 'kube-scheduler is not running',
    name: 'kube-scheduler',
    impact: 'pods are not scheduled',
    getActivityTime: (pod) =>
      isControllerOwned(pod) && usesDefaultScheduler(pod) ? getScheduledCondition(pod)?.lastTransitionTime : undefined,
    isWaiting: (pod) =>
      usesDefaultScheduler(pod) && pod.spec.nodeName === undefined && getScheduledCondition(pod) === undefined,
  },
  {
    id: 'controller-manager.stopped',
    title: 'kube-controller-manager is not running',
    name: 'kube-controller-manager',
    impact: 'pods are not created or replaced, and node failures are not detected',
    getActivityTime: (pod) => (isControllerOwned(pod) ? pod.metadata.creationTimestamp : undefined),
    isWaiting: () => false,
  },
];
