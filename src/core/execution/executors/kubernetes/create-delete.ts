import { proposalAnnotation } from '../../../../contracts/changes/change.ts';
import type { Json } from '../../../../contracts/common/json.ts';
import { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import type { CreateStep, DeleteStep } from '../../../../contracts/remediation/step.ts';
import { hasRollback } from '../../../../contracts/remediation/step.ts';
import { templateKinds } from '../../../actions/workloads/workload.ts';
import { dryRunPod } from '../../../planning/dry-run.ts';
import { hashJson } from '../../../platform/store/hash.ts';
import type { DryRunContext, ExecutionContext, Executor, StepResult } from '../executor.ts';
import { formatName, isSameObject, listEarlierSteps, openForDryRun, openForExecution, readObject } from './client.ts';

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
    if (!isOwn) return { is: 'stale', message: `another client has already created ${formatName(ref)}` };
    return { is: 'applied', output: { contentHash: hashContent(object) } };
  },

  async execute(step, context) {
    const { cluster, options } = await openForExecution(context);
    const name = formatName(step.ref);
    const existing = await cluster.get(step.ref);
    if (existing !== undefined && !isCreatedByPlan(existing, context))
      return { outcome: 'refused', message: `another client has already created ${name}` };
    const object = existing ?? (await cluster.create(buildObject(step, context), options)).object;
    return {
      outcome: existing === undefined ? 'done' : 'already_done',
      message: `created ${name}`,
      output: { contentHash: hashContent(object) },
    };
  },

  async rollBack({ ref }, context) {
    const { cluster } = await openForExecution(context);
    const object = await cluster.get(ref);
    if (object === undefined || !isCreatedByPlan(object, context)) return toGoneResult(ref, context);
    return deleteObject({ ref, uid: object.metadata.uid ?? '', contentHash: context.output.contentHash }, context);
  },
};

/** Deletes one instance of an object. An object that has replaced it is left alone. */
export const deleteExecutor: Executor<DeleteStep> = {
  async dryRun({ ref, uid, contentHash }, context) {
    const { cluster, options } = await openForDryRun(context);
    const edit = contentHash === undefined ? undefined : describeEdit(ref, await cluster.get(ref), contentHash);
    if (edit !== undefined) return { forward: { ok: false, message: edit } };
    const isFound = (await cluster.delete(ref, uid, options)) === 'deleted';
    const name = formatName(ref);
    return {
      forward: {
        ok: isFound,
        message: isFound ? `dry run succeeded for deleting ${name}` : `${name} no longer exists`,
      },
    };
  },
  async observe({ ref, uid, contentHash }, context) {
    const object = await readObject(context, ref);
    if (object?.metadata.uid !== uid || object.metadata.deletionTimestamp) return { is: 'applied' };
    const edit = describeEdit(ref, object, contentHash);
    return edit === undefined ? { is: 'waiting' } : { is: 'stale', message: edit };
  },

  execute: deleteObject,
};

async function deleteObject(
  { ref, uid, contentHash }: Pick<DeleteStep, 'ref' | 'uid'> & { contentHash?: Json | undefined },
  context: ExecutionContext,
): Promise<StepResult> {
  const { cluster, options } = await openForExecution(context);
  const before = await cluster.get(ref);
  if (before?.metadata.uid !== uid) return toGoneResult(ref, context);
  const edit = describeEdit(ref, before, contentHash);
  if (edit !== undefined) return { outcome: 'refused', message: edit };
  if (!before.metadata.deletionTimestamp) await cluster.delete(ref, uid, options);
  const after = await cluster.get(ref);
  if (after?.metadata.uid !== uid) return { outcome: 'done', message: `deleted ${formatName(ref)}` };
  const { finalizers } = after.metadata;
  const detail = Array.isArray(finalizers) ? ` (finalizers: ${finalizers.join(', ')})` : '';
  return { outcome: 'pending', message: `${formatName(ref)} is terminating${detail}` };
}

const describeEdit = (ref: DeleteStep['ref'], object: KubeObject | undefined, contentHash: Json | undefined) =>
  object && contentHash !== undefined && contentHash !== hashContent(object)
    ? `another client modified ${formatName(ref)}, so it was kept`
    : undefined;

const toGoneResult = (ref: DeleteStep['ref'], { attempt }: ExecutionContext): StepResult =>
  attempt === 'poll'
    ? { outcome: 'done', message: `deleted ${formatName(ref)}` }
    : { outcome: 'already_done', message: `${formatName(ref)} is already gone` };

function buildObject({ manifest }: CreateStep, { proposal }: DryRunContext): KubeObject {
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
