// Puts temporary changes on the list, and takes those off that a plan has undone. It goes only by the operations that
// have run, so it does not matter who ran them or which verdict they got.
import { undoActionId } from '../../contracts/changes/revert.ts';
import { compareByTime } from '../../contracts/common/time.ts';
import type { OperationRecord, Proposal } from '../../contracts/remediation/remediation.ts';
import { findRunner, unwrapGitStep } from '../../contracts/remediation/step.ts';
import type { TemporaryChange } from '../../contracts/remediation/temporary-change.ts';
import { describeReason } from '../../views/remediation/temporary-change.ts';
import { isSameTarget, toTargetKey } from '../evidence/format.ts';
import { type AppliedStep, canUndo, listAppliedSteps } from '../execution/applied-steps.ts';
import { loadIncidentOperations } from '../execution/operation-records.ts';
import { hasSucceeded } from '../execution/operations.ts';
import { findTemporaryReason, isTemporary } from '../planning/mitigation.ts';
import { createPseudonymizer } from '../platform/common/evidence-redactor.ts';
import { createMasker } from '../platform/common/masking.ts';
import type { Store } from '../platform/ports/storage.ts';
import { commit } from '../platform/store/commit.ts';
import { deriveId } from '../platform/store/hash.ts';
import { incidentPartition, keys, prefixes } from '../platform/store/keys.ts';
import { listItems } from '../platform/store/read.ts';
import { anyRequest, createItem, schemas } from '../platform/store/schemas.ts';
import { listFields } from './fields.ts';
import { buildEnd, buildEntry, loadTemporaryChanges, type Origin } from './records.ts';
import { scheduleReminder } from './reminders.ts';

/** A plan, with its steps that are in effect in the order in which they ran, and the user who answers for it. */
interface Fix {
  proposal: Proposal;
  applied: AppliedStep[];
  owner: string | undefined;
}

/** Brings the temporary changes of an incident up to date. Call it whenever one of its plans has ended. Safe to repeat. */
export async function trackTemporaryChanges(
  store: Store,
  { tenant, incident }: { tenant: string; incident: string },
  origin: Origin,
): Promise<void> {
  const fixes = await loadFixes(store, tenant, incident);
  for (const change of fixes.flatMap((fix) => listChanges(fix, origin)))
    await commit(store, { tenant, incident }, async () => {
      const key = keys.temporaryChange(tenant, incident, change.id);
      if (await store.get(key)) return { output: null };
      const log = [buildEntry(origin, 'temporary_change_listed', change, describeReason(change))];
      return { output: null, writes: [createItem(schemas.temporaryChange, key, change)], log };
    });
  if (fixes.length === 0) return;
  await commit(store, { tenant, incident }, async () => {
    const open = (await loadTemporaryChanges(store, tenant, incident)).filter(({ value }) => !value.end);
    const ends = open.flatMap((stored) => {
      const undo = findUndo(stored.value, fixes);
      return undo ? buildEnd(stored, { type: 'undone', by: undo.owner }, origin) : [];
    });
    return { output: null, writes: ends.flatMap(({ writes }) => writes), log: ends.flatMap(({ log }) => log) };
  });
}

/** Loads the plans of an incident, unless none of them is temporary. */
async function loadFixes(store: Store, tenant: string, incident: string): Promise<Fix[]> {
  const partition = incidentPartition(tenant, incident);
  const proposals = (await listItems(store, schemas.proposal, partition, prefixes.proposal)).map(({ value }) => value);
  if (!proposals.some(({ plan }) => isTemporary(plan))) return [];
  const operations = (await loadIncidentOperations(store, tenant, incident)).map(({ value }) => value);
  const decisions = (await listItems(store, schemas.decision, partition, prefixes.decision)).map(({ value }) => value);
  const requests = await listItems(store, anyRequest, partition, prefixes.approvalRequest);
  // Mendgate often sees a change before the user who has taken its steps reports them.
  const takers = requests.flatMap(({ value }) =>
    value.kind === 'user_steps' ? value.takenBy.map((taker) => ({ ...taker, planHash: value.planHash })) : [],
  );
  const involved = [...decisions.filter(({ verdict }) => verdict === 'approved'), ...takers].sort(compareByTime);
  return proposals.map((proposal) => {
    const applied = listSucceeded(proposal, operations);
    const last = involved.findLast(({ planHash }) => planHash === proposal.planHash);
    return { proposal, applied, owner: findRunner(applied.map(({ record }) => record)) ?? last?.by };
  });
}

function listSucceeded(proposal: Proposal, operations: readonly OperationRecord[]): AppliedStep[] {
  // A runbook's instruction for a user counts as a read, unless it is declared to be temporary.
  const steps = proposal.plan.steps.map((step) =>
    step.temporary && step.effect === 'read_only' ? { ...step, effect: 'irreversible' as const } : step,
  );
  return listAppliedSteps({ ...proposal, plan: { ...proposal.plan, steps } }, operations)
    .filter(({ record }) => hasSucceeded(record))
    .sort((a, b) => a.record.step - b.record.step);
}

/** Builds a record for each resource in which a fix has left a temporary change. */
function listChanges({ proposal, applied, owner }: Fix, { at }: Origin): TemporaryChange[] {
  const { id, tenant, project, incident, cluster, plan } = proposal;
  const masker = createMasker(createPseudonymizer());
  return [...Map.groupBy(applied, ({ step }) => toTargetKey(step.ref))].flatMap(([key, all]) => {
    const parts = all.flatMap((item) => {
      const reason = findTemporaryReason(plan, item.record.step);
      return reason ? { ...item, ...reason } : [];
    });
    const last = parts.at(-1);
    // A restart changes no field, and a runbook can set one back in a later step.
    const isPatched = all.every(({ step }) => unwrapGitStep(step).type === 'kubernetes.patch');
    const isVoid = isPatched && listFields(getSteps(all)).length === 0;
    if (last === undefined || isVoid) return [];
    return {
      ...{ id: deriveId(id, key), tenant, project, incident, proposal: id, cluster, owner },
      steps: parts.map(({ record }) => record.step),
      title: plan.runbook ? parts.map(({ step }) => step.title).join(', ') : plan.title,
      resource: last.step.ref,
      fields: listFields(getSteps(parts), (object) => masker.json(object, '')),
      stopgap: parts.find(({ stopgap }) => stopgap)?.stopgap,
      deployer: parts.find(({ deployer }) => deployer)?.deployer,
      isUndoable: parts.every(canUndo),
      since: last.record.completedAt ?? last.record.startedAt,
      reminders: 0,
      remindAt: scheduleReminder(at, 0),
    };
  });
}

const getSteps = (applied: readonly AppliedStep[]) => applied.map(({ step }) => step);

/** Finds the plan that has taken a change back: its own by a rollback, an undo, or the next fix. */
function findUndo({ proposal: id, resource }: TemporaryChange, fixes: readonly Fix[]): Pick<Fix, 'owner'> | undefined {
  const listSteps = ({ applied }: Fix) => getSteps(applied).filter(({ ref }) => isSameTarget(ref, resource));
  if (fixes.some((fix) => fix.proposal.id === id && listSteps(fix).length === 0)) return { owner: undefined };
  return fixes.find((fix) => {
    const { action } = fix.proposal.plan;
    return listSteps(fix).some(({ undoes }) => (action.id === undoActionId ? action.params.proposal : undoes) === id);
  });
}
