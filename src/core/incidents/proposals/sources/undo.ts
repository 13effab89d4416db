import { applyPatch } from 'rfc6902';
import { undoActionId } from '../../../../contracts/changes/revert.ts';
import { hasSimulationFlag } from '../../../../contracts/deployment/simulation.ts';
import { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import type { Plan } from '../../../../contracts/remediation/plan.ts';
import type { OperationRecord, PlanSource, Proposal } from '../../../../contracts/remediation/remediation.ts';
import type { DeleteStep, FieldChange, GitStep, PatchStep, PlanStep } from '../../../../contracts/remediation/step.ts';
import { hasRollback, isUndoneByUser, isUserStep, unwrapGitStep } from '../../../../contracts/remediation/step.ts';
import { formatResource } from '../../../../views/common/resource.ts';
import { formatUtcMinute } from '../../../../views/common/time.ts';
import type { ActionRefusal, Write } from '../../../actions/action.ts';
import { redactConfigMap } from '../../../actions/credentials.ts';
import { editObject, findTarget } from '../../../actions/edit.ts';
import { applyChanges, canRollBack, followReplacement, isPatchApplied } from '../../../actions/patch.ts';
import { assessUndoRisk } from '../../../actions/risk.ts';
import { getManifest } from '../../../evidence/changes/desired-state.ts';
import { findResourceManager } from '../../../evidence/cluster/resource-manager.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { type AppliedStep, canUndo, listAppliedSteps } from '../../../execution/applied-steps.ts';
import { isSameObject } from '../../../execution/executors/kubernetes/client.ts';
import { isCreatedByPlan } from '../../../execution/executors/kubernetes/create-delete.ts';
import { swapStep } from '../../../execution/inverse.ts';
import { loadIncidentOperations } from '../../../execution/operation-records.ts';
import { computeBlastRadius } from '../../../planning/blast-radius.ts';
import { toSteps } from '../../../planning/build-plan.ts';
import { attachDeployers } from '../../../planning/deployers/attach.ts';
import { renderDiff } from '../../../planning/diff.ts';
import { checkLivePlan, fetchStepState } from '../../../planning/live-state.ts';
import { adaptToManagers, survivesReconciliation } from '../../../planning/managed-objects.ts';
import { readField } from '../../../planning/source-changes.ts';
import { isJsonEqual } from '../../../platform/common/json.ts';
import { keys } from '../../../platform/store/keys.ts';
import { requireItem } from '../../../platform/store/read.ts';
import { schemas } from '../../../platform/store/schemas.ts';
import { createProposal, type DraftResult, type ProposalOptions } from '../create-proposal.ts';
import type { DraftPorts } from './submission.ts';

/** The request for an undo. */
export type UndoSource = Extract<PlanSource, { type: 'undo' }>;

/** Drafts the proposal that undoes what is still in effect of an earlier one. If any part was edited since, it refuses. */
export async function draftUndoProposal(
  ports: DraftPorts,
  options: ProposalOptions,
  request: UndoSource,
): Promise<DraftResult> {
  const id = request.proposal;
  const { store } = ports;
  const { incident, now } = options;
  const { tenant } = incident;
  const fix = (await requireItem(store, schemas.proposal, keys.proposal(tenant, incident.id, id), `proposal ${id}`))
    .value;
  const operations = await loadIncidentOperations(store, tenant, incident.id);
  const built = await buildUndoPlan(
    ports,
    { fix, operations: operations.map(({ value }) => value), incident, now },
    request,
  );
  if ('refused' in built) return built;
  const { cluster } = fix;
  const checked = await checkLivePlan(ports, { plan: built, cluster }, incident, now);
  if ('refused' in checked) return { refused: checked.refused };
  const { plan } = checked;
  const proposal = createProposal(
    { ...options, incident: { ...incident, cluster } },
    { plan, isSimulated: hasSimulationFlag(fix) },
  );
  const undoesDeclaredFix = fix.plan.steps.some(({ type }) => type === 'git.change');
  return { proposal: await attachDeployers(ports, proposal, { caller: 'request', undoesDeclaredFix }) };
}

/** Builds the plan that undoes a fix from the live objects. What the fix has undone of an earlier one stays undone. */
export async function buildUndoPlan(
  ports: Pick<DraftPorts, 'clusters'>,
  {
    fix,
    operations,
    incident,
    now,
  }: { fix: Proposal; operations: readonly OperationRecord[] } & Pick<ProposalOptions, 'incident' | 'now'>,
  { by = 'An approver', reason }: Pick<UndoSource, 'by' | 'reason'> = {},
): Promise<Plan | ActionRefusal> {
  const applied = listAppliedSteps(fix, operations).filter(({ step }) => step.undoes === undefined);
  const cluster = await fetchStepState(ports, fix, incident, now);
  const { title, action, target, pattern, blastRadius } = fix.plan;
  const undoable = applied.filter(canUndo);
  const writes = cluster ? buildUndoWrites(fix, undoable, cluster) : [];
  if ('refused' in writes) return writes;
  const others = undoable.flatMap(({ step }) => buildSwappedStep(step) ?? []);
  const steps = toSteps({ writes, steps: others }, 'history').map((step, index) => {
    const { contentHash } = writes[index] ?? {};
    const original = undoable.find((item) => isSameObject(item.step.ref, step.ref))?.step;
    const deletesResource = step.type === 'kubernetes.delete' && original && isUndoneByUser(original);
    const byUser =
      original?.byUser ?? (deletesResource && { reason: 'a controller can destroy what the object stands for' });
    return { ...step, ...(contentHash && { contentHash }), ...(byUser && { byUser }) };
  });
  if (steps.length === 0) return { refused: 'its changes are no longer in effect' };
  const remaining = applied.filter((item) => !canUndo(item)).map(({ step }) => `"${step.title}"`);
  const caveat = remaining.length > 0 ? ` Mendgate cannot undo ${remaining.join(', ')}.` : '';
  const at = applied.map(({ record }) => record.startedAt).sort()[0] ?? fix.createdAt;
  const plan: Plan = {
    title: `Undo${caveat && ' in part'}: ${title}`,
    rootCause: `${by} asked to undo the fix of ${formatUtcMinute(at)}${reason ? `: "${reason}"` : ''}`,
    evidence: [],
    solution: `Restores the values from before the fix. Its problem may return. Mendgate then checks the result, and does not roll back.${caveat}`,
    basis: `the inverse of proposal ${fix.id}`,
    confidence: 0,
    pattern,
    action: {
      id: undoActionId,
      params: { proposal: fix.id, action: action.id, at },
      risk: assessUndoRisk(action.risk, steps),
    },
    sources: { fields: 'history' },
    target,
    preconditions: [],
    steps,
    verification: getUndoVerification(fix.plan),
    diff: renderDiff(steps),
    ...(steps.some(hasRollback) && {
      rollback: 'If a step fails, restore the values of the fix.',
    }),
    blastRadius: cluster ? computeBlastRadius(writes, cluster) : blastRadius,
  };
  return survivesReconciliation(action.id) || target.kind === 'Node' ? plan : adaptToManagers(plan, writes);
}

/** An undo is measured on what its fix was for. The checks of a runbook need that runbook's own steps. */
function getUndoVerification({ verification, preconditions }: Plan): Plan['verification'] {
  if (verification.type === 'runbook') return { ...verification, checks: [] };
  if (verification.type !== 'kubernetes') return verification;
  const affected = [...preconditions.map(({ object }) => object), ...(verification.affected ?? [])];
  return { type: 'kubernetes', probes: verification.probes, affected };
}

type InverseWrite = Write & { contentHash?: string };

/** Builds the writes that undo the Kubernetes and Git steps, from the live objects. A change that is already gone needs none. */
function buildUndoWrites(
  fix: Proposal,
  applied: readonly AppliedStep[],
  cluster: ClusterState,
): InverseWrite[] | ActionRefusal {
  const writes: InverseWrite[] = [];
  // Several steps can patch one object, so each inverse starts from the result of the one before.
  const patched = new Map<string, KubeObject>();
  for (const { step: planned, record } of applied) {
    const step = unwrapGitStep(planned);
    if (step.type === 'kubernetes.delete') {
      const restored = buildRecreation(step, cluster);
      if ('refused' in restored) return restored;
      writes.push(...restored);
    }
    if (step.type !== 'kubernetes.patch' && step.type !== 'kubernetes.create') continue;
    if (step.type === 'kubernetes.create' && cluster.get(step.ref).is === 'absent') continue;
    const found = findTarget({ cluster, target: step.ref });
    if ('refused' in found) return found;
    const name = formatResource(step.ref);
    if (step.type === 'kubernetes.create') {
      const isOwn = isUserStep(planned) || isCreatedByPlan(found.object, { proposal: fix });
      const deletion = buildDeletion(found.object, name, isOwn ? record.output.contentHash : undefined);
      if ('refused' in deletion) return deletion;
      writes.push(deletion);
      continue;
    }
    const object = patched.get(name) ?? redactConfigMap(found.object);
    const changes =
      planned.type === 'git.change'
        ? listCommitReversals(object, step, planned)
        : listPatchReversals(object, followReplacement(step, object));
    if (changes === 'edited') return refuseEdited(name);
    if (changes.length === 0) continue;
    patched.set(name, applyChanges(object, changes));
    const { isReplacement, rollBackLast, rollBackPods } = step;
    writes.push({ verb: 'patch', object, changes, isReplacement, rollBackLast, rollBackPods });
  }
  return writes;
}

const refuseEdited = (name: string): ActionRefusal => ({
  refused: `${name} was edited after the fix, and that edit would be lost`,
});

/** Creates an object that the fix deleted, unless it is back already. */
function buildRecreation({ ref, manifest }: DeleteStep, cluster: ClusterState): Write[] | ActionRefusal {
  if (cluster.get(ref).is === 'absent')
    return [{ verb: 'create', object: KubeObject.parse(manifest), isRecreation: true }];
  const found = findTarget({ cluster, target: ref });
  if ('refused' in found) return found;
  return isJsonEqual(getManifest(found.object), manifest)
    ? []
    : { refused: `a different ${formatResource(ref)} was created after the fix, and would be lost` };
}

/** Deletes an object that the fix created. The executor compares its content with `contentHash`. */
function buildDeletion(object: KubeObject, name: string, contentHash: unknown): InverseWrite | ActionRefusal {
  const manager = findResourceManager(object);
  if (manager?.reverts) return { refused: `${name} is managed by ${manager.name}: remove it at the source` };
  if (typeof contentHash !== 'string') return refuseEdited(name);
  return { verb: 'delete', object: redactConfigMap(object), contentHash };
}

/** The changes that restore an object's fields, or `edited` if they would overwrite a later edit. */
type Reversals = FieldChange[] | 'edited';

function listPatchReversals(object: KubeObject, step: PatchStep): Reversals {
  if (isPatchApplied(object, step, 'rollback')) return [];
  if (!canRollBack(object, step)) return 'edited';
  return editObject(object, (draft) => void applyPatch(draft, step.inverse)).changes;
}

/** A sync applies only part of the equivalent patch, such as no restart annotation. So only the committed fields must match. */
function listCommitReversals(object: KubeObject, equivalent: PatchStep, { changes }: GitStep): Reversals {
  const inverse = equivalent.changes
    .filter((change) => isPatchApplied(object, { ...equivalent, changes: [change] }, 'forward'))
    .map(({ path, before, after }) => ({ path, before: after, after: before }));
  const undone = applyChanges(object, inverse);
  return changes.every(({ path, before }) => isJsonEqual(readField(undone, path), before)) ? inverse : 'edited';
}

/** Builds the undo of an AWS or Docker step. */
function buildSwappedStep(original: PlanStep): PlanStep | undefined {
  const swapped = swapStep(original);
  return swapped && { ...swapped, title: `Undo: ${original.title}` };
}
