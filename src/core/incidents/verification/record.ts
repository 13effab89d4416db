// Builds the transaction that stores a check, and what its conclusion means for the remediation and the incident.

import type { Instant } from '../../../contracts/common/time.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import { isHealthyAgain, type Remediation } from '../../../contracts/remediation/remediation.ts';
import { hasFixFailed, haveSymptomsEnded, type Verification } from '../../../contracts/remediation/verification.ts';
import type { Conclusion } from '../../execution/verification/conclude.ts';
import { describeRollbackResult } from '../../execution/verification/rollback.ts';
import { buildSuspension } from '../../learning/suspensions.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Store, Write } from '../../platform/ports/storage.ts';
import { buildSystemEntry } from '../../platform/store/commit.ts';
import { keys } from '../../platform/store/keys.ts';
import { queueReconciliation } from '../../platform/store/outbox.ts';
import { loadItem } from '../../platform/store/read.ts';
import { checkUnchanged, schemas, updateItem, upsertItem } from '../../platform/store/schemas.ts';
import { buildFailureEnd } from '../ended-failure.ts';
import { planFollowUp } from '../follow-up.ts';
import { buildOutcome } from '../outcome.ts';
import { buildFollowUpRow } from '../past-incidents.ts';
import { buildReadingWrites } from '../readings.ts';
import { buildConfirmationWrites, buildRemediationUpdate } from '../remediation.ts';
import {
  buildNextInvestigation,
  combine,
  fromStep,
  loadRemediations,
  type Transition,
  withChanges,
} from '../transitions.ts';
import type { Check } from './check.ts';
import { isUnreported, type VerifiedRemediation } from './subject.ts';

const step = 'verify-recovery';

/** The workflow counts the failure in this time, so that the next plan is selected with it. */
const learningSeconds = 5;

/** A check and what follows from it. */
export interface ConcludedCheck extends Check {
  conclusion: Conclusion;
  /** The incident's `alertRevision` before the check. Its verdict covers no later alert. */
  verifiedRevision: number;
  now: Instant;
}

type RecordPorts = Pick<Ports, 'store' | 'settings'>;

/** Builds the transaction for a check. Only verdicts go to the audit log. */
export async function buildCheckRecord(
  ports: RecordPorts,
  records: VerifiedRemediation,
  check: ConcludedCheck,
): Promise<Transition> {
  const { store } = ports;
  const { tenant, incident, id } = records.proposal.value;
  const { verification, watch, conclusion, now } = check;
  const { phase, recheckUntil } = conclusion;
  const writes = [
    watch
      ? upsertItem(schemas.verification, keys.recoveryWatch(tenant, incident, id), records.watch, watch)
      : updateItem(schemas.verification, records.verification, { ...verification, phase, recheckUntil }),
    ...(await buildReadingWrites(store, records.incident.value, check.reading)),
  ];
  if (conclusion.update === undefined)
    return combine({ writes }, { writes: await buildProgress(store, records, check) });
  if (verification.reason === 'reintroduced' && verification.phase === 'watching')
    return combine({ writes }, await buildReturn(store, records, check));
  const { verdict, message, checks, isRollback } = verification;
  const event = isRollback && !records.measured.stopRequest ? 'rollback_verified' : 'verification_completed';
  const log = [buildSystemEntry(step, now, event, id, { verdict, message, checks })];
  return combine({ writes, log }, await buildVerdict(ports, records, check));
}

/** Shows what an open remediation waits for. One that only waits for an alert or a confirmation releases its locks. */
async function buildProgress(store: Store, records: VerifiedRemediation, check: ConcludedCheck): Promise<Write[]> {
  const { remediation, proposal, incident } = records;
  const { reason, message } = check.verification;
  // A watch must not write its item into an incident that is being erased.
  if (remediation.value.status === 'ended') return [checkUnchanged(incident)];
  const update = remediation.value.outcome === 'rolled_back' ? {} : { reason: message };
  const writes = await buildRemediationUpdate(store, records, check.now, update);
  if ((reason === 'alert' || reason === 'confirming') && !proposal.value.hasReleasedLocks)
    writes.push(updateItem(schemas.proposal, proposal, { ...proposal.value, hasReleasedLocks: true }));
  return writes;
}

async function buildVerdict(
  ports: RecordPorts,
  records: VerifiedRemediation,
  check: ConcludedCheck,
): Promise<Partial<Transition>> {
  const { store } = ports;
  const { remediation, incident, measured } = records;
  const { verification, conclusion, verifiedRevision, now } = check;
  if (verification.phase === 'watching') return buildLateVerdict(ports, records, check);
  if (isUnreported(records)) {
    const update = updateItem(schemas.remediation, remediation, { ...remediation.value, ...conclusion.update });
    return { writes: [update, buildFollowUpRow('index', incident.value, now)] };
  }
  if (measured.stopRequest)
    return { writes: await buildRemediationUpdate(store, records, now, { ...conclusion.update }) };
  if (verification.isRollback) return { writes: await buildRollbackVerdict(store, records, verification, now) };
  const suspension = haveSymptomsEnded(verification)
    ? []
    : await buildSuspension(store, measured, now, hasFixFailed(verification));
  if (conclusion.next === 'confirm')
    return {
      writes: [...suspension, ...(await buildConfirmationWrites(store, records, now, conclusion.confirmation))],
    };
  // An alert also resolves when the fix replaces its pod, which must not close an incident that goes on.
  const isStillFailing =
    (verification.verdict === 'still_failing' || verification.reason === 'reintroduced') && incident.value.alerts > 0;
  const update = { ...conclusion.update, verifiedRevision };
  const incidentChanges = isStillFailing ? { recurredAt: now } : undefined;
  return { writes: [...suspension, ...(await buildRemediationUpdate(store, records, now, update, incidentChanges))] };
}

/** Records whether a rollback or an undo has restored the service. Whatever the verdict, it is never rolled back itself. */
async function buildRollbackVerdict(
  store: Store,
  records: VerifiedRemediation,
  verification: Verification,
  now: Instant,
): Promise<Write[]> {
  const { tenant, incident, source, outcome, reason, proposal } = records.remediation.value;
  const isUndo = source.type === 'undo' && outcome !== 'rolled_back';
  const key = keys.verification(tenant, incident, isUndo ? source.proposal : proposal);
  const result = describeRollbackResult(verification, (await loadItem(store, schemas.verification, key))?.value);
  if (!isUndo) return buildRemediationUpdate(store, records, now, { reason: `${reason} ${result}` });
  const update = { outcome: 'undone', reason: `The fix was undone. ${result}` } as const;
  // An alert that resolved while the fix was in place says nothing about the state after its undo.
  return buildRemediationUpdate(store, records, now, update, { recurredAt: verification.startedAt });
}

/** Replaces the outcome of a remediation that has ended, and the ending of its incident. */
async function buildLateVerdict(
  ports: RecordPorts,
  records: VerifiedRemediation,
  check: ConcludedCheck,
): Promise<Partial<Transition>> {
  const { store } = ports;
  const { verification, conclusion, verifiedRevision, now } = check;
  const remediation: Remediation = { ...records.remediation.value, ...conclusion.update, verifiedRevision };
  const { outcome } = remediation;
  const writes = [updateItem(schemas.remediation, records.remediation, remediation)];
  if (verification.reason === 'overturned')
    return combine(await buildFailureEnd(store, records.incident, verification, fromStep(step, now)), {
      writes: [
        ...writes,
        await queueReconciliation(store, { ...remediation, now }),
        buildFollowUpRow('index', records.incident.value, now),
      ],
    });
  if (outcome === 'recurred') {
    const withdrawal = [
      ...(await buildSuspension(store, records.measured, now)),
      ...(await withdrawSharedVerdicts(store, records.incident.value, remediation)),
    ];
    // A submitter's plan that never worked is left to the submitter.
    if (verification.reason === 'relapse' || !records.measured.submission)
      return combine({ writes: [...writes, ...withdrawal] }, await buildReturn(store, records, check));
  }
  // The fix for the other fault may have ended the incident already.
  if (isHealthyAgain(outcome) && [outcome, 'recovered'].includes(records.incident.value.status)) return { writes };
  // Alerts that resolved before this verdict must not close the incident.
  const incident = withChanges(records.incident, hasFixFailed(verification) ? { recurredAt: now } : {});
  // What remains after a fix that has helped is diagnosed again, however late that verdict comes.
  const followUp = async (end: { remediations: Remediation[]; reason: string }) =>
    outcome === 'kept' ? planFollowUp(ports, incident.value, end, undefined) : undefined;
  return combine({ writes }, await buildOutcome(store, incident, remediation, now, followUp));
}

/** The earlier fixes that shared a recovery lose it too. */
async function withdrawSharedVerdicts(store: Store, incident: Incident, { id, reason }: Remediation): Promise<Write[]> {
  return (await loadRemediations(store, incident))
    .filter(({ value }) => value.completedBy === id)
    .map((stored) => updateItem(schemas.remediation, stored, { ...stored.value, outcome: 'recurred', reason }));
}

/** Continues the incident of a fault that is back, unless a user has closed it or Mendgate is at work on it. */
async function buildReturn(
  store: Store,
  { incident, measured }: VerifiedRemediation,
  { verification, now }: ConcludedCheck,
): Promise<Transition> {
  const { status, closedAs, mergedInto } = incident.value;
  const index = { writes: [buildFollowUpRow('index', incident.value, now)] };
  if (closedAs === 'manual' || closedAs === 'false_positive' || mergedInto !== undefined) return combine(index);
  const changed = withChanges(incident, { recurredAt: now });
  // Plans that are under way were made without the relapse, so their end must not end the incident.
  const dirty = incident.value.dirty || incident.value.remediations.length > 0;
  if (['open', 'waiting', 'running'].includes(status))
    return combine(index, { writes: [updateItem(schemas.incident, incident, { ...changed.value, dirty })] });
  const { title } = measured.plan;
  const reason =
    verification.reason === 'reintroduced'
      ? `a later change brought back the fault that "${title}" had ended`
      : `"${title}" did not last`;
  // A correction was made for the earlier alerts. It must not hide or downgrade a new outage.
  const reopened = withChanges(changed, { correction: undefined });
  const restart = { reason, waitSeconds: learningSeconds };
  return combine(index, await buildNextInvestigation(store, reopened, restart, fromStep(step, now)));
}
