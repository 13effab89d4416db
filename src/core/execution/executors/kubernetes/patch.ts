import { undoActionId } from '../../../../contracts/changes/revert.ts';
import { toMendgateError } from '../../../../contracts/common/errors.ts';
import { parseInstant, secondsBetween } from '../../../../contracts/common/time.ts';
import { isKnownKind } from '../../../../contracts/kubernetes/any-kind.ts';
import type { KubeObject, Pod } from '../../../../contracts/kubernetes/core.ts';
import type { PatchStep } from '../../../../contracts/remediation/step.ts';
import { hasRollback } from '../../../../contracts/remediation/step.ts';
import { ownsClaims } from '../../../../shared/kubernetes/dependents.ts';
import { findApplier } from '../../../../shared/kubernetes/field-managers.ts';
import { restoreCredentials } from '../../../actions/credentials.ts';
import {
  canRollBack,
  changesPodTemplate,
  followReplacement,
  guardRollback,
  isPatchApplied,
  overwritesField,
  passesPatchTests,
} from '../../../actions/patch.ts';
import { isPodAdmissionKind } from '../../../evidence/cluster/admission/refused-writes.ts';
import { isActivePod, isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import { isOwner } from '../../../evidence/cluster/workloads/ownership.ts';
import { asRecord, parsePods } from '../../../evidence/state/parse.ts';
import { dryRunPod, validateRollback } from '../../../planning/dry-run.ts';
import type { ObserveContext, StepState } from '../executor.ts';
import {
  type DryRunContext,
  type ExecutionContext,
  type Executor,
  isRejection,
  type StepDryRun,
  type StepResult,
} from '../executor.ts';
import {
  type ClusterWriter,
  formatName,
  isSameObject,
  listEarlierSteps,
  openForDryRun,
  openForExecution,
  readObject,
} from './client.ts';
import { releaseFields } from './release-fields.ts';

/** Applies guarded JSON Patches. After a lost response, the live object shows whether the patch arrived. */
export const patchExecutor: Executor<PatchStep> = {
  dryRun: dryRunPatch,
  observe: observePatch,
  execute: (step, context) => applyPatch(step, context, 'forward'),
  async rollBack(step, context) {
    const result = await applyPatch(step, context, 'rollback');
    const wasNeverApplied = result.outcome === 'already_done' && context.attempt === 'first';
    if (!step.rollBackPods || result.outcome === 'refused' || wasNeverApplied) return result;
    // The notice is sent first. The next poll deletes the pods.
    if (result.notice !== undefined && context.attempt !== 'poll') return { ...result, outcome: 'pending' };
    return deleteStuckPods(step, context);
  },
};

const podLimitations = [
  'whether the application works with the change: a dry run does not start containers',
  'whether the nodes have capacity: a dry run does not schedule pods',
];

async function dryRunPatch(stored: PatchStep, context: DryRunContext): Promise<StepDryRun> {
  const writer = await openForDryRun(context);
  const { cluster, options } = writer;
  const name = formatName(stored.ref);
  const live = await cluster.get(stored.ref);
  if (live === undefined) return { forward: { ok: false, message: `${name} no longer exists` } };
  const step = restoreCredentials(stored, live);

  const earlierSteps = listEarlierSteps(context);
  const earlierOps = earlierSteps.flatMap((other) =>
    other.type === step.type && isSameObject(other.ref, step.ref) ? other.patch : [],
  );
  const before = earlierOps.length === 0 ? live : (await cluster.patch(step.ref, earlierOps, options)).object;
  const { object: after, warnings } = await cluster.patch(step.ref, [...earlierOps, ...step.patch], options);
  const result = {
    forward: { ok: true, message: `dry run succeeded for ${name}` },
    ...(hasRollback(step) && { rollback: validateRollback(step, before, after) }),
    warnings,
  };
  if (!isKnownKind(step.ref.kind)) return { ...result, limitations: ['what its controller does with the change'] };
  if (!changesPodTemplate(step)) return result;
  if (earlierSteps.some(({ ref }) => isPodAdmissionKind(ref.kind)))
    return {
      ...result,
      limitations: [...podLimitations, 'whether pods are admitted: that depends on an earlier step'],
    };

  // Admission webhooks, quotas and Pod Security check pods separately from their workload.
  const pod = await dryRunPod(
    cluster,
    { workload: after, replaces: before, name: `${step.ref.name}-dry-run` },
    options,
  );
  return {
    ...result,
    forward: { ok: true, message: `${result.forward.message} and a Pod from its new template` },
    warnings: [...warnings, ...pod.warnings, ...(await checkPreviousTemplate(writer, before, after))],
    limitations: podLimitations,
  };
}

/** A rejection is only a warning, because rejected pods may be the problem that the plan fixes. */
async function checkPreviousTemplate(
  { cluster, options }: ClusterWriter,
  before: KubeObject,
  after: KubeObject,
): Promise<string[]> {
  try {
    await dryRunPod(cluster, { workload: before, replaces: after, name: `${before.metadata.name}-rollback` }, options);
    return [];
  } catch (thrown) {
    const error = toMendgateError(thrown);
    if (!isRejection(error)) throw error;
    return [`the current template is not admitted, so no pod could be created after a rollback: ${error.message}`];
  }
}

async function observePatch(stored: PatchStep, context: ObserveContext): Promise<StepState> {
  const name = formatName(stored.ref);
  const live = await readObject(context, stored.ref);
  // It is absent between its deletion and its creation.
  if (live === undefined && stored.isReplacement) return { is: 'waiting' };
  const step = live && restoreCredentials(followReplacement(stored, live), live);
  if (step === undefined || live?.metadata.uid !== step.uid)
    return { is: 'stale', message: `${name} was deleted or replaced` };
  if (isPatchApplied(live, step, context.direction)) return { is: 'applied' };
  const canRun = context.direction === 'forward' ? passesPatchTests(live, step.patch) : canRollBack(live, step);
  return canRun ? { is: 'waiting' } : { is: 'stale', message: `${name} was edited in another way`, isEdited: true };
}

async function applyPatch(
  step: PatchStep,
  context: ExecutionContext,
  direction: 'forward' | 'rollback',
): Promise<StepResult> {
  const writer = await openForExecution(context);
  const before = await writer.cluster.get(step.ref);
  if (before === undefined) return { outcome: 'refused', message: `${formatName(step.ref)} no longer exists` };
  const result = await sendPatch(
    restoreCredentials(step, before),
    { ...writer, before, attempt: context.attempt, proposal: context.proposal },
    direction,
  );
  if (result.outcome === 'refused' || step.effect === 'restart' || findApplier(before) === undefined) return result;
  return releaseFields(writer, step.ref, result, step.isSwap && step.appliedBy);
}

async function sendPatch(
  step: PatchStep,
  context: ClusterWriter & Pick<ExecutionContext, 'attempt' | 'proposal'> & { before: KubeObject },
  direction: 'forward' | 'rollback',
): Promise<StepResult> {
  const { cluster, options, before } = context;
  const name = formatName(step.ref);
  if (isPatchApplied(before, step, direction)) {
    // Another client's identical change must not be recorded as ours and later rolled back.
    return context.attempt === 'first' && direction === 'forward'
      ? { outcome: 'refused', message: `another client has already made the same change to ${name}` }
      : { outcome: 'already_done', message: 'the object is already in the desired state' };
  }
  if (direction === 'rollback' && !canRollBack(before, step))
    return { outcome: 'refused', message: `another client modified the patched fields of ${name}; that edit was kept` };
  const since = context.proposal.plan.action.id === undoActionId ? 'the fix' : 'the plan was created';
  const edited: StepResult = { outcome: 'refused', message: `${name} was edited after ${since}` };
  // The diff shows an added field without an earlier value.
  if (direction === 'forward' && overwritesField(before, step.patch)) return edited;
  try {
    await cluster.patch(step.ref, direction === 'forward' ? step.patch : guardRollback(before, step), options);
    return { outcome: 'done', message: `patched ${name}` };
  } catch (thrown) {
    const error = toMendgateError(thrown);
    if (error.code !== 'PreconditionFailed') throw error;
    // A `test` failed: a concurrent attempt applied the patch first, or another client changed a tested field.
    const latest = await cluster.get(step.ref);
    return latest !== undefined && isPatchApplied(latest, step, direction)
      ? { outcome: 'already_done', message: 'a concurrent attempt already applied the patch' }
      : edited;
  }
}

/** Kubernetes timestamps have no fraction and come from another clock. */
const clockSkewSeconds = 5;

/**
 * Finishes the rollback of a pod template by deleting the unready pods that the plan brought about. Their controller
 * would keep them on the failed revision, and would not roll out any later fix.
 *
 * @see https://kubernetes.io/docs/concepts/workloads/controllers/statefulset/#forced-rollback
 */
async function deleteStuckPods({ ref }: PatchStep, context: ExecutionContext): Promise<StepResult> {
  const { cluster, options } = await openForExecution(context);
  const name = formatName(ref);
  const workload = await cluster.get(ref);
  if (workload === undefined) return { outcome: 'refused', message: `${name} no longer exists` };
  // Until then, a deleted pod would be recreated from the failed revision.
  if (asRecord(workload.status).observedGeneration !== workload.metadata.generation)
    return { outcome: 'pending', message: `patched ${name}, but its controller has not observed that yet` };

  const pods = parsePods(await cluster.list('Pod', ref.namespace)).valid;
  const { stuck = [], kept = [] } = Object.groupBy(
    pods.filter((pod) => isStuck(pod, workload) && isNewerThanPlan(pod, context)),
    (pod) => (ownsClaims(pod) ? 'kept' : 'stuck'),
  );
  for (const { metadata } of stuck)
    await cluster.delete({ ...ref, kind: 'Pod', name: metadata.name }, metadata.uid ?? '', options);
  const deletions = stuck.map(({ metadata }) => `deleted unready pod ${metadata.name}`);
  const message = [`patched ${name}`, ...deletions].join(', ');
  if (kept.length === 0) return { outcome: 'done', message };
  const names = kept.map(({ metadata }) => metadata.name).join(', ');
  return {
    outcome: 'done',
    message: `${message}; a user must delete unready pod ${names}, which owns a claim`,
    notice: 'pods',
  };
}

/** Whether a StatefulSet or DaemonSet would keep an unready pod on a revision that it no longer wants. */
export function isStuck(pod: Pod, workload: KubeObject): boolean {
  const { labels, ownerReferences } = pod.metadata;
  if (!isOwner(workload, ownerReferences) || !isActivePod(pod) || isReady(pod)) return false;
  return workload.kind === 'StatefulSet'
    ? labels?.['controller-revision-hash'] !== asRecord(workload.status).updateRevision
    : labels?.['pod-template-generation'] !==
        workload.metadata.annotations?.['deprecated.daemonset.template.generation'];
}

/** An older pod may run the last healthy revision, and its replacement would not. */
function isNewerThanPlan({ metadata }: Pod, { proposal }: ExecutionContext): boolean {
  const createdAt = parseInstant(metadata.creationTimestamp);
  return createdAt !== undefined && secondsBetween(createdAt, proposal.createdAt) <= clockSkewSeconds;
}
