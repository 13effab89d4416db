import { proposalAnnotation } from '../../../../contracts/changes/change.ts';
import { toMendgateError } from '../../../../contracts/common/errors.ts';
import type { Json } from '../../../../contracts/common/json.ts';
import { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import type { CreateStep, DeleteStep } from '../../../../contracts/remediation/step.ts';
import { hasRollback, isRecreation } from '../../../../contracts/remediation/step.ts';
import {
  describePendingDeletion,
  listFinalizers,
  listGeneratedKinds,
} from '../../../../shared/kubernetes/dependents.ts';
import { findDeletionObstacle } from '../../../actions/objects/deletion.ts';
import { templateKinds } from '../../../actions/workloads/workload.ts';
import { getManifest } from '../../../evidence/changes/desired-state.ts';
import { dryRunPod } from '../../../planning/dry-run.ts';
import { isJsonEqual } from '../../../platform/common/json.ts';
import { hashJson } from '../../../platform/store/hash.ts';
import type { DryRunContext, ExecutionContext, Executor, StepDryRun, StepResult } from '../executor.ts';
import type { ClusterWriter } from './client.ts';
import { formatName, isSameObject, listEarlierSteps, openForDryRun, openForExecution, readObject } from './client.ts';
import { releaseFields } from './release-fields.ts';
import { listGenerated, removeObject, toInstance } from './removal.ts';

/** Creates an object, and deletes it on rollback unless it has been edited. */
export const createExecutor: Executor<CreateStep> = {
  async dryRun(step, context) {
    const { cluster, options } = await openForDryRun(context);
    const object = buildObject(step, context);
    const isReplacement = listEarlierSteps(context).some(
      ({ type, ref }) => type === 'kubernetes.delete' && isSameObject(ref, step.ref),
    );
    // The name stays taken until the earlier step runs. Many kinds limit names to 63 characters.
    if (isReplacement) object.metadata.name = `dry-run-${hashJson(step.ref.name).slice(0, 16)}`;
    const { object: workload, warnings } = await cluster.create(object, options);
    // Admission webhooks, quotas and Pod Security check pods separately from their workload.
    const pod = templateKinds.some((kind) => kind === object.kind)
      ? await dryRunPod(cluster, { workload, replaces: workload, name: `${step.ref.name}-dry-run` }, options)
      : { warnings: [] };
    const name = formatName(step.ref);
    return {
      forward: { ok: true, message: `dry run succeeded for creating ${name}` },
      rollback: { ok: true, message: `The rollback deletes ${name}.` },
      warnings: [...warnings, ...pod.warnings],
      limitations: hasRollback(step) ? [`whether ${name} can be deleted again: it does not exist yet`] : [],
    };
  },

  async observe({ ref }, context) {
    const object = await readObject(context, ref);
    // The rendered command marks the object as Mendgate's own write does.
    const isOwn = object !== undefined && isCreatedByPlan(object, context);
    if (context.direction === 'rollback') return { is: isOwn ? 'waiting' : 'applied' };
    // An object that an earlier step deletes is not the new one.
    const isOld = context.proposal.plan.steps.some(
      (step) => step.type === 'kubernetes.delete' && step.uid === object?.metadata.uid,
    );
    if (object === undefined || isOld) return { is: 'waiting' };
    if (!isOwn)
      return { is: 'stale', message: `another client has already created ${formatName(ref)}`, isEdited: true };
    return { is: 'applied', output: { contentHash: hashContent(object) } };
  },

  async execute(step, context) {
    const writer = await openForExecution(context);
    const { cluster, options } = writer;
    const name = formatName(step.ref);
    const existing = await cluster.get(step.ref);
    if (existing !== undefined && !isCreatedByPlan(existing, context))
      return { outcome: 'refused', message: `another client has already created ${name}` };
    const object = existing ?? (await cluster.create(buildObject(step, context), options)).object;
    const result: StepResult = {
      outcome: existing === undefined ? 'done' : 'already_done',
      message: `created ${name}`,
      output: { contentHash: hashContent(object) },
    };
    return isRecreation(step) ? releaseFields(writer, step.ref, result) : result;
  },

  async rollBack({ ref }, context) {
    const { cluster } = await openForExecution(context);
    const object = await cluster.get(ref);
    // Once the object is gone, its dependents may still be left.
    const uid = (object && isCreatedByPlan(object, context) && object.metadata.uid) || '';
    const expected = { ref, contentHash: context.output.contentHash };
    return removeObject({ ref, uid }, context, (current) => describeEdit(expected, current));
  },
};

/** Deletes one instance of an object, and creates it again on rollback. An object that has replaced it is left alone. */
export const deleteExecutor: Executor<DeleteStep> = {
  async dryRun(step, context) {
    const { ref, uid } = step;
    const writer = await openForDryRun(context);
    const { cluster, options } = writer;
    const name = formatName(ref);
    const object = await cluster.get(ref);
    const objection = object && findObjection(step, object);
    if (objection !== undefined) return { forward: { ok: false, message: objection } };
    if (object === undefined || (await cluster.delete(ref, uid, options)) === 'absent')
      return { forward: { ok: false, message: `${name} no longer exists` } };
    await dryRunDependents(writer, object);
    const forward = { ok: true, message: `dry run succeeded for deleting ${name}` };
    return step.manifest ? { forward, ...(await dryRunRestore(writer, step, context)) } : { forward };
  },

  async observe(step, context) {
    const object = await readObject(context, step.ref);
    const isSame = object?.metadata.uid === step.uid;
    if (context.direction === 'rollback') return { is: object === undefined || isSame ? 'waiting' : 'applied' };
    // Verification reports an object that stays. A pod that is deleted by force was terminating before.
    if (!isSame || (object.metadata.deletionTimestamp && !step.isForced)) return { is: 'applied' };
    const edit = describeEdit(step, object);
    return edit === undefined ? { is: 'waiting' } : { is: 'stale', message: edit, isEdited: true };
  },

  execute: (step, context) => removeObject(step, context, (object) => findObjection(step, object)),

  async rollBack(step, context) {
    const writer = await openForExecution(context);
    const { cluster, options } = writer;
    const name = formatName(step.ref);
    const existing = await cluster.get(step.ref);
    if (existing === undefined) {
      await cluster.create(buildObject(step, context), options);
      return releaseFields(writer, step.ref, { outcome: 'done', message: `created ${name} again` });
    }
    if (existing.metadata.deletionTimestamp) {
      const outcome = listFinalizers(existing).length > 0 ? 'refused' : 'pending';
      return { outcome, message: `${name} ${describePendingDeletion(existing)}, so it cannot be created again yet` };
    }
    const isBack = existing.metadata.uid === step.uid || isCreatedByPlan(existing, context);
    return isBack || describeEdit(step, existing) === undefined
      ? { outcome: 'already_done', message: `${name} exists` }
      : { outcome: 'refused', message: `another client has created a different ${name}, which was kept` };
  },
};

/** Finds a missing permission before the owner is gone. One object of each kind is enough for that. */
async function dryRunDependents(writer: ClusterWriter, owner: KubeObject): Promise<void> {
  const generated = await listGenerated(writer.cluster, owner);
  for (const object of generated)
    if (listGeneratedKinds(object.kind).length > 0) await dryRunDependents(writer, object);
  for (const object of new Map(generated.map((item) => [item.kind, item])).values()) {
    const { ref, uid } = toInstance(object);
    await writer.cluster.delete(ref, uid, writer.options);
  }
}

/** The API server notices that the name is taken only after it has authorized, validated and admitted the creation. */
async function dryRunRestore(
  { cluster, options }: ClusterWriter,
  step: DeleteStep,
  context: DryRunContext,
): Promise<Pick<StepDryRun, 'rollback' | 'limitations'>> {
  const name = formatName(step.ref);
  const rollback = { ok: true, message: `The rollback creates ${name} again.` };
  try {
    await cluster.create(buildObject(step, context), options);
  } catch (thrown) {
    const { code, message, extra } = toMendgateError(thrown);
    if (code !== 'Unprocessable') throw thrown;
    // The object itself still has its ports, and its share of a quota.
    if (/already allocated|exceeded quota/.test(message))
      return { rollback, limitations: [`whether ${name} can be created again: it still holds what that needs`] };
    if (extra.status !== 409) return { rollback: { ok: false, message: `The rollback would fail: ${message}` } };
  }
  return { rollback };
}

type Expected = Pick<DeleteStep, 'ref' | 'manifest'> & { contentHash?: Json | undefined };

/** Says why an object must be kept. A finalizer may have been added since the plan was made. */
function findObjection(step: Expected, object: KubeObject): string | undefined {
  const obstacle = step.manifest && findDeletionObstacle(object, [])?.reason;
  return describeEdit(step, object) ?? (obstacle && `${formatName(step.ref)} was kept, because ${obstacle}`);
}

function describeEdit({ ref, manifest, contentHash }: Expected, object: KubeObject): string | undefined {
  const isEdited = manifest
    ? !isJsonEqual(manifest, getManifest(object))
    : contentHash !== undefined && contentHash !== hashContent(object);
  return isEdited ? `another client modified ${formatName(ref)}, so it was kept` : undefined;
}

function buildObject({ manifest }: CreateStep | DeleteStep, { proposal }: DryRunContext): KubeObject {
  const object = KubeObject.parse(manifest);
  object.metadata.annotations = { ...object.metadata.annotations, [proposalAnnotation]: proposal.id };
  return object;
}

/** Whether a step of this proposal created the object. */
export const isCreatedByPlan = ({ metadata }: KubeObject, { proposal }: Pick<ExecutionContext, 'proposal'>): boolean =>
  metadata.annotations?.[proposalAnnotation] === proposal.id;

/** Ignores the fields that controllers update. */
const hashContent = ({ metadata: _metadata, status: _status, ...content }: KubeObject): string =>
  hashJson(content as Json);
