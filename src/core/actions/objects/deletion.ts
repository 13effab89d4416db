// Deletes one object of any kind. Mendgate does that itself only if it can put the object back.

import * as z from 'zod';
import { getKindGroup } from '../../../contracts/kubernetes/any-kind.ts';
import { AnyKind, Kind, type KubeObject, kinds } from '../../../contracts/kubernetes/core.ts';
import { deleteActionId } from '../../../contracts/remediation/sequence.ts';
import { describePendingDeletion, isGeneratedBy, listFinalizers } from '../../../shared/kubernetes/dependents.ts';
import { findAccessProtection } from '../../../shared/kubernetes/protection.ts';
import { formatKind } from '../../../views/common/resource.ts';
import { getManifest } from '../../evidence/changes/desired-state.ts';
import { findResourceManager } from '../../evidence/cluster/resource-manager.ts';
import { isDeletingPvcs } from '../../evidence/cluster/storage/pvcs.ts';
import { toTarget } from '../../evidence/finding.ts';
import type { ClusterState } from '../../evidence/types.ts';
import type { Action } from '../action.ts';
import { findTarget, listKnown } from '../edit.ts';
import { containsCredential } from './define.ts';

/** The known kinds among which the dependents of an object are looked for. Nothing owns events or metrics. */
export const dependentKinds: readonly Kind[] = Kind.options.filter(
  (kind) => kinds[kind].namespaced && kind !== 'Event' && kind !== 'PodMetrics',
);

/** An object that is deleted with another. It is `generated` if it would return once the other is put back. */
export interface Dependent {
  object: KubeObject;
  isGenerated: boolean;
}

/** Lists the visible objects that the garbage collector would delete with an object: those that lose all their owners. */
export function listDependents(cluster: ClusterState, root: KubeObject): Dependent[] {
  const { namespace } = root.metadata;
  const all = [
    ...dependentKinds.flatMap((kind) => listKnown(cluster, kind, namespace)),
    ...(cluster.ownedObjects?.get(namespace)?.objects ?? []),
  ];
  const deleted = new Map([[root.metadata.uid, { object: root, isGenerated: true }]]);
  for (let size = 0; size < deleted.size;) {
    size = deleted.size;
    for (const object of all.filter(({ metadata }) => !deleted.has(metadata.uid))) {
      const owners = (object.metadata.ownerReferences ?? []).map(({ uid = '' }) => deleted.get(uid));
      if (owners.length === 0 || owners.includes(undefined)) continue;
      const isGenerated = owners.every((owner) => owner?.isGenerated && isGeneratedBy(object, owner.object));
      deleted.set(object.metadata.uid, { object, isGenerated });
    }
  }
  return [...deleted.values()].slice(1);
}

/** Lists the kinds in which {@link listDependents} would miss an object. Secrets are always among them. */
export const listUnreadKinds = (cluster: ClusterState, { metadata: { namespace } }: KubeObject): string[] => [
  'Secret',
  ...(cluster.ownedObjects?.get(namespace)?.unread ?? ['all custom resources']),
  ...dependentKinds.filter((kind) => cluster.list(kind, namespace).is === 'unknown'),
];

const volumeLoss = 'the data on the volume can be deleted with it';

/** What is lost with an object of these kinds. Its manifest would not bring that back, so the deletion has no undo. */
const losses: Readonly<Partial<Record<AnyKind, string>>> = {
  Namespace: 'everything in the namespace is deleted with it, including Secrets and volumes',
  'CustomResourceDefinition.apiextensions.k8s.io': 'every object of that kind is deleted with it, in all namespaces',
  PersistentVolumeClaim: volumeLoss,
  PersistentVolume: volumeLoss,
  Node: 'its pods are removed although they may still run, and only its kubelet can register it again',
  Job: 'its unfinished work and its logs are lost',
};

/** The API groups whose objects are nothing more than their manifests. An operator can keep anything behind one. */
const manifestOnlyGroups = [
  ...['', 'apps', 'batch', 'autoscaling', 'policy'],
  ...['networking.k8s.io', 'discovery.k8s.io', 'coordination.k8s.io'],
];

/** A plan has the manifest in its step and in its diff, and must fit in one stored item. */
const maxManifestLength = 32_000;

/** Why only a user deletes an object, as a clause. With `hasUndo`, its saved manifest still creates it again. */
export interface DeletionObstacle {
  reason: string;
  hasUndo: boolean;
}

/** Says why Mendgate could not put an object back after deleting it. Returns undefined if it could. */
export function findDeletionObstacle(
  object: KubeObject,
  dependents: readonly Dependent[],
): DeletionObstacle | undefined {
  const manifest = getManifest(object);
  const loss = losses[AnyKind.parse(object.kind)] ?? describeUnsaved(manifest);
  if (loss !== undefined) return { reason: loss, hasUndo: false };
  const reason = describeSideEffect(object, dependents);
  return reason === undefined ? undefined : { reason, hasUndo: true };
}

function describeUnsaved(manifest: KubeObject): string | undefined {
  if (JSON.stringify(manifest).length > maxManifestLength) return 'the object is too large to be saved with the plan';
  return containsCredential(manifest) ? 'the object has values that look like secrets, which are not saved' : undefined;
}

function describeSideEffect(object: KubeObject, dependents: readonly Dependent[]): string | undefined {
  const { kind, metadata, spec } = object;
  if (findAccessProtection(toTarget(object))) return 'the object decides what the Kubernetes API allows or serves';
  const manager = findResourceManager(object);
  if (manager?.isGitOps) return `${manager.name} creates the object again unless it is first removed from Git`;
  const finalizers = listFinalizers(object).join(', ');
  if (finalizers) return `the finalizers of the object (${finalizers}) can destroy what it stands for`;
  if (!manifestOnlyGroups.includes(getKindGroup(AnyKind.parse(kind))) && metadata.namespace !== undefined)
    return 'a controller can destroy what an object of this kind stands for';
  if (metadata.namespace === undefined) return 'the whole cluster may depend on the object';
  if (kind === 'ServiceAccount') return 'the tokens of the account stop working, and their Secrets are deleted';
  if (isDeletingPvcs(spec, 'whenDeleted')) return 'its PersistentVolumeClaims and their data are deleted with it';
  const lost = dependents.find(({ isGenerated }) => !isGenerated)?.object;
  return lost && `it owns ${formatKind(lost.kind)} ${lost.metadata.name}, which an undo would not bring back`;
}

/** Keeps a plan within the size limit of a stored item. The safety check counts them all. */
export const maxListedDependents = 100;

/** Deletes the target and what it owns, and saves its manifest for the undo. */
export const deleteObject: Action = {
  id: deleteActionId,
  title: 'Delete an object that should not exist',
  risk: 'high',
  group: 'by kind',
  rules: [],
  verbForAnyKind: 'delete',
  reads: dependentKinds,
  params: z.strictObject({}),
  build(_params, context) {
    const { target, cluster } = context;
    const name = `${formatKind(target.kind)} ${target.name}`;
    if (target.kind === 'Pod') return { refused: `use pod.evict or pod.delete for ${name}` };
    const kind = AnyKind.safeParse(target.kind).data;
    const present = kind && cluster.get({ kind, namespace: target.namespace, name: target.name });
    if (present?.is === 'found' && present.object.metadata.deletionTimestamp)
      return {
        refused: `${name} ${describePendingDeletion(present.object)}, so deleting it again would change nothing`,
      };
    const found = findTarget(context);
    if ('refused' in found) return found;
    const { object } = found;
    const all = listDependents(cluster, object);
    const obstacle = findDeletionObstacle(object, all);
    const hasUndo = obstacle?.hasUndo ?? true;
    const dependents = all
      .toSorted((a, b) => Number(a.isGenerated) - Number(b.isGenerated))
      .slice(0, maxListedDependents)
      .map((dependent) => toTarget(dependent.object));
    return {
      title: `Delete ${name}`,
      solution: hasUndo ? 'Its manifest is saved, so that it can be created again.' : '',
      writes: [
        {
          verb: 'delete',
          object,
          dependents,
          ...(hasUndo && { manifest: getManifest(object) }),
          ...(obstacle && { byUser: { reason: obstacle.reason } }),
        },
      ],
    };
  },
};
