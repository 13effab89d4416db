import type { Plan, Target } from '../../../../../contracts/remediation/plan.ts';
import type { DeleteStep } from '../../../../../contracts/remediation/step.ts';
import {
  createsObject,
  listPatches,
  type PatchStep,
  targetsCluster,
} from '../../../../../contracts/remediation/step.ts';
import { listGeneratedKinds } from '../../../../../shared/kubernetes/dependents.ts';
import { changesPodTemplate } from '../../../../actions/patch.ts';
import { listRemovedPods } from '../../../../actions/safety/effects/effects.ts';
import { isLongRunning } from '../../../../evidence/cluster/workloads/kinds.ts';
import { getController } from '../../../../evidence/cluster/workloads/ownership.ts';
import type { ClusterState } from '../../../../evidence/types.ts';
import { findGeneratorName } from '../../../../planning/gitops/hashed-names.ts';
import { isSameObject } from '../../../executors/kubernetes/client.ts';

/** Lists the objects that a plan names: its target, the objects of its findings and those that it changes. */
export const listPlanObjects = (plan: Plan): Target[] => [
  plan.target,
  ...plan.preconditions.map(({ object }) => object),
  ...plan.steps.filter(targetsCluster).map(({ ref }) => ref),
];

/** Lists the other objects that a plan is meant to restore. */
export const listAffected = ({ verification }: Plan): Target[] =>
  (verification.type === 'kubernetes' && verification.affected) || [];

/**
 * Lists the objects that must be healthy after a plan: those that it names, the affected ones and the workloads whose
 * pods it removes.
 *
 * @param clusterState - The state before execution.
 */
export function listSubjects(plan: Plan, affected: readonly Target[], clusterState: ClusterState): Target[] {
  const named = listPlanObjects(plan);
  const isolatesNode = named.some((object) => isCordoned(plan, object));
  // DaemonSet pods and bare pods stay on a cordoned node, so they cannot recover.
  const recoverable = affected.filter(({ kind }) => !isolatesNode || (kind !== 'DaemonSet' && kind !== 'Pod'));
  const owners = listRemovedPods(plan).flatMap((pod) => findWorkload(clusterState, pod) ?? []);
  const subjects = [...named, ...recoverable, ...owners].filter((object) => !isRetired(plan, object));
  return subjects.filter((object, index) => subjects.findIndex((other) => isSameObject(other, object)) === index);
}

/** Whether the plan removes, replaces or isolates an object instead of repairing it. Its finding may then remain. */
function isRetired(plan: Plan, object: Target): boolean {
  const created = plan.steps.filter(({ type }) => type === 'kubernetes.create').map(({ ref }) => ref);
  if (created.some((ref) => isSameObject(ref, object)) || findDeletion(plan, object)) return false;
  return (
    isCordoned(plan, object) ||
    isStopped(plan, object) ||
    isRegenerated(plan, object) ||
    (object.kind === 'Job' && created.some(({ kind }) => kind === 'Job')) ||
    listRemovedPods(plan).some((pod) => isSameObject(pod, object)) ||
    plan.steps.some((step) => step.type === 'kubernetes.delete' && isSameObject(step.ref, object))
  );
}

/** An edit in Git gives a generated ConfigMap another name. */
const isRegenerated = ({ steps }: Plan, object: Target): boolean =>
  findGeneratorName(object) !== undefined &&
  steps.some((step) => step.type === 'git.change' && !createsObject(step) && isSameObject(step.ref, object));

/** Whether the plan creates an object. */
export const isCreated = (plan: Plan, object: Target): boolean =>
  plan.steps.some((step) => createsObject(step) && isSameObject(step.ref, object));

/** Finds the step that deletes an object which should not exist. That object must then stay away. */
export const findDeletion = ({ steps }: Plan, object: Target): DeleteStep | undefined =>
  steps
    .filter((step) => step.type === 'kubernetes.delete')
    .find((step) => step.dependents && isSameObject(step.ref, object));

/** Whether the plan gives a workload a new revision. Other executors are assumed to do so for the target. */
export const createsRevision = (plan: Plan, object: Target): boolean =>
  listPatchesOf(plan, object).some(changesPodTemplate) ||
  (isSameObject(plan.target, object) && !plan.steps.every(targetsCluster));

/** Returns the value that the plan sets at a JSON Pointer of an object, if any. */
export const findPlannedValue = (plan: Plan, object: Target, pointer: string): unknown =>
  listPatchesOf(plan, object)
    .flatMap(({ changes }) => changes)
    .findLast(({ path }) => path === pointer)?.after;

/** Whether the plan may mean a Service to lose endpoints: it changes the selector, or removes wrong endpoints or their pods. */
export const changesEndpoints = (plan: Plan, service: Target): boolean =>
  listPatchesOf(plan, service).some(({ changes }) => changes.some(({ path }) => path.startsWith('/spec/selector'))) ||
  plan.steps.some(
    ({ ref }) =>
      ref.namespace === service.namespace &&
      (/^Endpoint(?:Slice|s\.core)$/.test(ref.kind) ||
        (findDeletion(plan, ref) && listGeneratedKinds(ref.kind).length > 0)),
  );

const listPatchesOf = (plan: Plan, object: Target): PatchStep[] =>
  listPatches(plan).filter(({ ref }) => isSameObject(ref, object));

/**
 * Whether the plan deletes an object, suspends a Job, or scales a workload to zero for the sake of another. Any pods then
 * end, so only other objects can show a recovery.
 */
export function isStopped(plan: Plan, object: Target): boolean {
  if (findDeletion(plan, object)) return true;
  if (object.kind === 'Job') return findPlannedValue(plan, object, '/spec/suspend') === true;
  const isScaledToZero = (target: Target) => findPlannedValue(plan, target, '/spec/replicas') === 0;
  return isScaledToZero(object) && !listAffected(plan).every(isScaledToZero);
}

/** A node that is drained may have been cordoned before the plan. */
const isCordoned = (plan: Plan, object: Target): boolean =>
  object.kind === 'Node' &&
  (findPlannedValue(plan, object, '/spec/unschedulable') === true ||
    plan.steps.some(({ type, ref }) => type === 'kubernetes.evict' && isSameObject(ref, object)));

function findWorkload(clusterState: ClusterState, { namespace, name }: Target): Target | undefined {
  const findOwner = (kind: 'Pod' | 'ReplicaSet', objectName: string) => {
    const lookup = clusterState.get({ kind, namespace, name: objectName });
    return lookup.is === 'found' ? getController(lookup.object) : undefined;
  };
  const parent = findOwner('Pod', name);
  const owner = parent?.kind === 'ReplicaSet' ? findOwner('ReplicaSet', parent.name) : parent;
  if (owner === undefined || !(isLongRunning(owner) || owner.kind === 'Rollout')) return undefined;
  return { kind: owner.kind, namespace, name: owner.name };
}

/** Returns the plan's namespace, or undefined if it concerns several or its finding is cluster-scoped. */
export function getPlanNamespace(plan: Plan): string | undefined {
  const { namespace } = plan.preconditions[0]?.object ?? plan.target;
  const objects = [...listPlanObjects(plan), ...listRemovedPods(plan), ...listAffected(plan)];
  return objects.every((object) => (object.namespace ?? namespace) === namespace) ? namespace : undefined;
}
