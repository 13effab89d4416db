// The objects that another one owns. Mendgate never lets the garbage collector delete them, because it cannot see them all.

import { isRecord } from '../../contracts/common/json.ts';
import type { Kind, KubeObject } from '../../contracts/kubernetes/core.ts';

/** The kinds that the controller of each kind creates, and creates again if their owner is put back. */
const generatedKinds: Readonly<Record<string, readonly Kind[]>> = {
  Deployment: ['ReplicaSet'],
  Rollout: ['ReplicaSet'],
  ReplicaSet: ['Pod'],
  StatefulSet: ['Pod', 'ControllerRevision'],
  DaemonSet: ['Pod', 'ControllerRevision'],
  CronJob: ['Job'],
  Job: ['Pod'],
  Service: ['EndpointSlice'],
};

/** Lists the kinds that the controller of a kind creates. These are the only dependents that Mendgate deletes. */
export const listGeneratedKinds = (kind: string): readonly Kind[] =>
  (Object.hasOwn(generatedKinds, kind) && generatedKinds[kind]) || [];

/** Lists the kinds that Mendgate deletes after an object of a kind, at any depth. */
export const listKindsDeletedWith = (kind: string): Kind[] =>
  listGeneratedKinds(kind).flatMap((generated) => [generated, ...listKindsDeletedWith(generated)]);

/** Whether the controller of `owner` has created an object, and nothing else owns it. */
export function isGeneratedBy({ kind, metadata }: KubeObject, owner: KubeObject): boolean {
  const [reference, ...others] = metadata.ownerReferences ?? [];
  const isOnlyOwner = reference?.controller === true && reference.uid === owner.metadata.uid && others.length === 0;
  return isOnlyOwner && listGeneratedKinds(owner.kind).some((item) => item === kind);
}

/** Lists the finalizers of an object, without the one that the garbage collector removes once it has kept the dependents. */
export const listFinalizers = ({ metadata: { finalizers } }: KubeObject): string[] =>
  (Array.isArray(finalizers) ? finalizers.map(String) : []).filter((name) => name !== 'orphan');

/** Says in a predicate what an object that is being deleted still waits for. */
export function describePendingDeletion(object: KubeObject): string {
  const finalizers = listFinalizers(object);
  return `is terminating${finalizers.length > 0 ? ` (finalizers: ${finalizers.join(', ')})` : ''}`;
}

/**
 * Whether a pod, or each pod of a Job, owns a claim for a volume or a device. Only the garbage collector deletes such a
 * claim, and one that stays keeps a new pod of the same name from starting.
 */
export function ownsClaims({ kind, spec }: KubeObject): boolean {
  const podSpec = kind === 'Job' && isRecord(spec) && isRecord(spec.template) ? spec.template.spec : spec;
  const has = (list: unknown, field: string) => Array.isArray(list) && list.some((item) => item?.[field]);
  return (
    isRecord(podSpec) && (has(podSpec.volumes, 'ephemeral') || has(podSpec.resourceClaims, 'resourceClaimTemplateName'))
  );
}
