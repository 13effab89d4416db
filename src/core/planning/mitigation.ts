// Changes that mitigate a fault and leave its cause in place, whichever action makes them.

import { findSetting } from '../../contracts/aws/resource-types/registry.ts';
import type { Change, FieldDiff } from '../../contracts/changes/change.ts';
import { undoActionId } from '../../contracts/changes/revert.ts';
import { parseInstant } from '../../contracts/common/time.ts';
import { Deployment, type KubeObject, Pod } from '../../contracts/kubernetes/core.ts';
import type { Plan, Target } from '../../contracts/remediation/plan.ts';
import { hasRollback, listPatches, type PlanStep } from '../../contracts/remediation/step.ts';
import type { TemporaryChange } from '../../contracts/remediation/temporary-change.ts';
import type { ActionDraft, StepDraft, Write } from '../actions/action.ts';
import { listReferences, readsKey } from '../actions/consumers.ts';
import { listKnown } from '../actions/edit.ts';
import { isIncrease } from '../actions/safety/effects/amounts.ts';
import type { FieldEdit } from '../actions/safety/effects/field-edits.ts';
import { listFieldEdits } from '../actions/safety/effects/field-edits.ts';
import { getWrittenObject } from '../actions/sequence.ts';
import { isActivePod } from '../evidence/cluster/pods/pod-state.ts';
import { longRunningKinds } from '../evidence/cluster/workloads/kinds.ts';
import { workloadSelectsPod } from '../evidence/cluster/workloads/ownership.ts';
import { isWorker } from '../evidence/graph/dependency-path.ts';
import { memoizeByObject } from '../evidence/state/list-cache.ts';
import type { ClusterState } from '../evidence/types.ts';

/** How a change mitigates a fault. `capacity` is more replicas or a higher limit, and `restart` replaces pods. */
export type Mitigation = 'suspension' | 'drain' | 'storage' | 'capacity' | 'restart';

/** Lists how a draft mitigates a fault. It is empty if the draft also does anything else. */
export function listMitigations({ writes, steps = [] }: ActionDraft): Mitigation[] {
  const all = [...writes.flatMap(classifyWrite), ...steps.map(classifyStep)];
  return all.every((mitigation) => mitigation !== undefined) ? all : [];
}

/** Whether a draft does nothing but give containers more memory. */
export const raisesMemory = (draft: ActionDraft): boolean =>
  listMitigations(draft).includes('capacity') &&
  !draft.steps?.length &&
  draft.writes.every((write) =>
    listFieldEdits(write.object, getWrittenObject(write)).every(({ schema }) =>
      /\.resources\.\w+\.memory$/.test(schema),
    ),
  );

/** Whether a draft only adds capacity, for a finding on a workload that takes its work from a queue. */
export function addsConsumers(cluster: ClusterState, target: Target, draft: ActionDraft): boolean {
  const mitigations = listMitigations(draft);
  const kind = longRunningKinds.find((item) => item === target.kind);
  const found = kind && cluster.get({ ...target, kind });
  const isCapacity = mitigations.length > 0 && mitigations.every((mitigation) => mitigation === 'capacity');
  return isCapacity && found?.is === 'found' && isWorker(cluster, found.object);
}

/** Whether a draft only restarts workloads that each have a pod which is older than the content of a ConfigMap that it uses. */
export const loadsNewerConfiguration = (cluster: ClusterState, { writes, steps = [] }: ActionDraft): boolean =>
  writes.length > 0 &&
  steps.length === 0 &&
  writes.every(
    (write) =>
      classifyWrite(write).every((mitigation) => mitigation === 'restart') && hasOutdatedPod(cluster, write.object),
  );

function hasOutdatedPod(cluster: ClusterState, object: KubeObject): boolean {
  const { namespace } = object.metadata;
  const workload = Deployment.safeParse(object).data;
  const changes = cluster.signals('changes', namespace);
  if (workload === undefined || changes.is !== 'found') return false;
  const starts = listKnown(cluster, 'Pod', namespace)
    .flatMap((pod) => Pod.safeParse(pod).data ?? [])
    .filter((pod) => isActivePod(pod) && workloadSelectsPod(workload, pod))
    .flatMap(({ metadata }) => parseInstant(metadata.creationTimestamp) ?? []);
  const isRead = (change: Change) =>
    listReferences(object.spec, change.object.name).some((reference) => readsKey(reference, listChangedKeys(change)));
  return changes.items
    .filter((change) => change.object.kind === 'ConfigMap' && isRead(change))
    .some(({ at, notBefore = at }) => starts.some((start) => start < notBefore));
}

/** Lists the keys that a change to a ConfigMap has edited. A source reports paths either with their values or without them. */
function listChangedKeys({ diff = [], fields = [] }: Change): string[] {
  const paths = [...diff.map(({ path }) => path.slice(0, 2).join('.')), ...fields];
  return paths.flatMap((path) => /^(?:data|binaryData)\.(.+)/.exec(path)?.[1] ?? []);
}

/** Building one plan asks several times, and each answer compares the whole object. */
const classifyWrite = memoizeByObject((write: Write): readonly (Mitigation | undefined)[] => {
  const { kind } = write.object;
  if (write.verb === 'evict') return [kind === 'Node' ? 'drain' : 'restart'];
  if (write.verb !== 'patch') return [write.verb === 'delete' && kind === 'Pod' ? 'restart' : undefined];
  const edits = listFieldEdits(write.object, getWrittenObject(write));
  return edits.length === 0 ? ['restart'] : edits.map((edit) => classifyFieldEdit(kind, edit));
});

function classifyFieldEdit(kind: string, edit: FieldEdit): Mitigation | undefined {
  const { schema, before, after } = edit;
  if (kind === 'Job' && schema === 'spec.suspend' && after === 'true') return 'suspension';
  if (schema === 'spec.replicas' && after === '0') return 'suspension';
  if (schema === 'spec.unschedulable' && after === 'true') return 'drain';
  // A probe that is too strict is itself the cause.
  if (schema.includes('Probe.')) return undefined;
  if (isIncrease(edit)) return kind === 'PersistentVolumeClaim' ? 'storage' : 'capacity';
  const isLifted = schema.includes('.resources.limits') && after === undefined;
  const isReserved = before === undefined && /\.resources\.requests|^spec\.minReplicas$/.test(schema);
  return isLifted || isReserved ? 'capacity' : undefined;
}

function classifyStep(step: PlanStep | StepDraft): Mitigation | undefined {
  if (step.type !== 'aws.change') return undefined;
  const { change } = step;
  if (change.action === 'ecs.redeploy') return 'restart';
  if (change.action === 'rds.grow-storage') return 'storage';
  // More memory or time removes the cause, whereas more throughput is needed only while the load lasts.
  const addsThroughput = ({ path, before, after }: FieldDiff) =>
    Number(before) > 0 &&
    Number(after) > Number(before) &&
    findSetting(step.ref.kind, path).limits?.some((role) => role === 'throttles' || role === 'backlog');
  if ('fields' in change) return change.fields.every(addsThroughput) ? 'capacity' : undefined;
  if (!('after' in change) || change.action === 'lambda.roll-back-alias') return undefined;
  const toSize = (size: number | { desired: number }) => (typeof size === 'number' ? size : size.desired);
  return toSize(change.before) > 0 && toSize(change.after) > toSize(change.before) ? 'capacity' : undefined;
}

/**
 * Says why the change of a step should not stay as it is, if it should not: it is a stopgap, its source does not have it,
 * or both. An undo is never temporary.
 */
export function findTemporaryReason(
  plan: Plan,
  position: number,
): Pick<TemporaryChange, 'stopgap' | 'deployer'> | undefined {
  const { steps, action, overwrittenBy = [] } = plan;
  const step = steps[position];
  if (step === undefined || step.undoes !== undefined || action.id === undoActionId) return undefined;
  const stopgap = step.temporary ?? (hasRollback(step) ? findStopgap(plan, step) : undefined);
  const deployer = overwrittenBy.find((item) => item.steps.some((part) => part.position === position))?.deployer;
  return (stopgap ?? deployer) === undefined ? undefined : { stopgap, deployer };
}

/** A stopgap is a mitigation that can be taken back. Only a diagnosis can show that more replicas remove a cause. */
function findStopgap({ remainingCause, runbook, preconditions }: Plan, step: PlanStep): string | undefined {
  if (remainingCause !== undefined && runbook === undefined) return remainingCause;
  const addsReplicas = listPatches({ steps: [step] })
    .flatMap(({ changes }) => changes)
    .some(
      ({ path, before, after }) =>
        /^\/spec\/\w*[rR]eplicas$/.test(path) && Number(before) > 0 && Number(after) > Number(before),
    );
  const addsCapacity = addsReplicas || classifyStep(step) === 'capacity';
  return addsCapacity && preconditions.length === 0
    ? 'the added capacity is needed only while the load lasts'
    : undefined;
}

/** Whether any step of a plan makes a temporary change. */
export const isTemporary = (plan: Plan): boolean =>
  plan.steps.some((_, position) => findTemporaryReason(plan, position) !== undefined);
