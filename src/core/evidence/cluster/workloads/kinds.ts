import { isKnownBuiltInKind } from '../../../../contracts/kubernetes/any-kind.ts';
import type { Kind, KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { memoizeByObject } from '../../state/list-cache.ts';
import { getController } from './ownership.ts';

/** Kinds that run pods. A ReplicaSet, Job or Pod is analyzed separately only if no other workload manages it. */
export const workloadKinds = [
  'Deployment',
  'StatefulSet',
  'DaemonSet',
  'ReplicaSet',
  'CronJob',
  'Job',
  'Pod',
] as const satisfies readonly Kind[];
/** Whether a candidate of this kind runs pods. A custom kind without its API group has been inferred from its pods. */
export const isWorkloadKind = (kind: string): boolean =>
  workloadKindSet.has(kind) || (!isKnownBuiltInKind(kind) && !kind.includes('.'));
const workloadKindSet: ReadonlySet<string> = new Set(workloadKinds);
/** Workloads whose pods are expected to run indefinitely. */
export const longRunningKinds = ['Deployment', 'StatefulSet', 'DaemonSet'] as const satisfies readonly Kind[];

/** Whether an object is a workload whose pods are meant to keep running. */
export const isLongRunning = ({ kind }: { kind: string }): boolean => longRunningKinds.some((item) => item === kind);

/** Kinds that must be collected from the target's namespace to verify recovery. */
export const verificationKinds: readonly Kind[] = ['Deployment', 'ReplicaSet', 'Pod', 'Service', 'EndpointSlice'];

/** Whether a user would edit this object rather than its owner. Static pods, which a Node owns, count as top-level. */
function isTopLevel(object: KubeObject): boolean {
  if (!isWorkloadKind(object.kind) || isLongRunning(object)) return true;
  const owner = getController(object);
  return owner === undefined || owner.kind === 'Node' || (!isKnownBuiltInKind(owner.kind) && isBatchWorkload(object));
}

/** Returns the objects that are not managed by another workload. Cached per list. */
export const filterTopLevel = memoizeByObject((objects: readonly KubeObject[]): readonly KubeObject[] =>
  objects.filter(isTopLevel),
);

/** Jobs of a custom controller are analyzed individually; its pods and ReplicaSets are analyzed as one workload. */
const isBatchWorkload = ({ kind }: KubeObject): boolean => kind === 'Job' || kind === 'CronJob';
