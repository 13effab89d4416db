import * as z from 'zod';
import { MendgateError } from '../../contracts/common/errors.ts';
import { type Instant, secondsBetween } from '../../contracts/common/time.ts';
import type { RecoverySettings } from '../../contracts/config/settings.ts';
import { isHealthyAgain, type Remediation, type StopRequest } from '../../contracts/remediation/remediation.ts';
import { hasFixFailed, isVerdictWatched, type Verification } from '../../contracts/remediation/verification.ts';
import { describeStopRequest } from '../../views/incidents/control.ts';
import { type Conclusion, concludeVerification } from '../execution/verification/conclude.ts';
import { sendRequestsBetweenChecks } from '../execution/verification/readers/own-requests.ts';
import {
  getTimeUntilCheck,
  getWaitSeconds,
  getWatchSeconds,
  isRechecked,
  maxRoundsPerExecution,
} from '../execution/verification/schedule.ts';
import { LlmHandover } from '../incidents/llm-state.ts';
import { loadRemediationContext, RemediationInput } from '../incidents/remediation.ts';
import { buildHandover } from '../incidents/resume.ts';
import { isExecuting } from '../incidents/status.ts';
import { findFiringAlert, loadRemediations } from '../incidents/transitions.ts';
import { type Check, runCheck } from '../incidents/verification/check.ts';
import { buildCheckRecord } from '../incidents/verification/record.ts';
import {
  isUnreported,
  loadVerifiedRemediation,
  toSubject,
  type VerifiedRemediation,
} from '../incidents/verification/subject.ts';
import { shareCredit } from '../learning/shared-credit.ts';
import type { Store } from '../platform/ports/storage.ts';
import { commit, readReceipt } from '../platform/store/commit.ts';
import { schemas, updateItem } from '../platform/store/schemas.ts';
import { defineStep, getStepIdempotencyKey, type StepPorts } from './step.ts';

const id = 'verify-recovery';

/** `done` ends the execution, because nothing is left to measure or another execution takes over. */
type Output = { branch: Conclusion['next'] | 'done'; waitSeconds: number };
const toOutput = (branch: Output['branch'], waitSeconds = 1): Output => ({ branch, waitSeconds });

type RoundInput = RemediationInput & { receipt: string };

/** What the step reads from the workflow's state. Everything that a verdict depends on is in the store. */
const State = z.object({
  llm: LlmHandover.optional(),
  verification: z.object({ result: z.object({ rounds: z.int().optional() }) }).optional(),
});

/**
 * Runs one round of the verification loop, for a fix or for its rollback. The workflow repeats it while the verification
 * is `verifying`, and again after the remediation has ended, while it is `watching`.
 */
export const verifyRecovery = defineStep({
  id,
  name: 'Verify recovery',
  input: z.strictObject({ ...RemediationInput.shape, state: State.default({}) }),
  async run(ports, { state: { llm, verification }, ...input }) {
    const { tenant, incident, now } = input;
    const { store } = ports;
    const rounds = (verification?.result.rounds ?? 0) + 1;
    // The first round of a rollback can start at the same time as the last one of its fix.
    const receipt = `${getStepIdempotencyKey(id, input)}#${rounds}`;
    const recorded = await readReceipt<Output>(store, { tenant, incident, receipt });
    const output = recorded ?? (await runRound(ports, { ...input, receipt }));
    if (output.branch !== 'continue' || rounds < maxRoundsPerExecution) return { ...output, rounds };
    return commit(store, { tenant, incident, receipt: `resumption#${input.execution}` }, async () => {
      const { remediation } = await loadRemediationContext(store, input);
      const writes = buildHandover(remediation, { entry: 'verification', at: now, hasLlm: llm !== undefined });
      return { output: toOutput('done'), writes };
    });
  },
});

async function runRound(ports: StepPorts<typeof id>, input: RoundInput): Promise<Output> {
  const { tenant, now } = input;
  const { store } = ports;
  const records = await loadVerifiedRemediation(store, input);
  if (records === undefined) return toOutput('done');
  const { measured, incident } = records;
  const { status } = records.remediation.value;
  const verification = records.verification.value;
  if (status !== 'verifying' && status !== 'ended')
    throw new MendgateError(
      'Conflict',
      `the remediation is ${status}, and cannot be verified`,
      'Nothing was measured.',
    );
  // An execution that takes over after a verdict does what was to follow it.
  if (status === 'verifying' && verification.phase !== 'verifying')
    return toOutput(concludeVerification(toSubject(records), { ...verification, phase: 'verifying' }).next);
  if (verification.phase === 'ended') return toOutput('close');

  const settings = (await ports.settings.read(tenant, 'recovery')).value;
  if (status === 'ended' && !(await isStillOfUse(store, records, settings, now))) return endVerification(store, input);
  if (status === 'verifying' && measured.stopRequest) return recordCheck(ports, input, records, { verification });

  // Between two checks, the workflow wakes only to send Mendgate's own requests, and to see whether the alerts have
  // resolved or an approver has asked it to stop.
  const latest = records.watch?.value ?? verification;
  const awaitsAlert = verification.phase === 'verifying' && verification.reason === 'alert';
  if (getTimeUntilCheck(latest, now) > 0 && (!awaitsAlert || (await findFiringAlert(store, incident.value)))) {
    if (status === 'verifying') await sendRequestsBetweenChecks(ports, measured, verification);
    return toOutput('continue', getWaitSeconds(latest, now));
  }
  return recordCheck(ports, input, records, await runCheck(ports, records, settings));
}

/** Whether to go on measuring a remediation that has ended. */
async function isStillOfUse(
  store: Store,
  records: VerifiedRemediation,
  settings: RecoverySettings,
  now: Instant,
): Promise<boolean> {
  const [incident, remediation] = [records.incident.value, records.remediation.value];
  const verification = records.verification.value;
  if (isUnreported(records)) return incident.status === 'closed' && (incident.closedAt ?? now) <= remediation.openedAt;
  // A user who closes the incident, or a new investigation, takes over from a fix that has no verdict.
  if (!isVerdictWatched(verification))
    return (
      isRechecked(verification, now) && incident.status !== 'closed' && incident.remediations.includes(remediation.id)
    );
  // An alert can reopen the incident before the watch has confirmed a relapse, so only the next fix ends the watch.
  const remediations = (await loadRemediations(store, incident)).map(({ value }) => value);
  const isReplaced = remediations.some((other) => other.id !== remediation.id && replaces(other, verification));
  return !isReplaced && secondsBetween(verification.checkedAt, now) < getWatchSeconds({ ...verification, settings });
}

const outcomesWithoutChange = ['pending', 'withdrawn', 'rejected', 'expired', 'refused', 'read'];

/** Whether another fix has run since a verdict. One for another fault of the same investigation leaves a recovery as it is. */
function replaces(other: Remediation, verification: Verification): boolean {
  const { openedAt, endedAt = '', outcome } = other;
  const hasRun = isExecuting(other) || (endedAt > verification.checkedAt && !outcomesWithoutChange.includes(outcome));
  return hasRun && (hasFixFailed(verification) || openedAt >= verification.checkedAt);
}

const endVerification = (store: Store, input: RemediationInput): Promise<Output> =>
  commit(store, { tenant: input.tenant, incident: input.incident }, async () => {
    const stored = (await loadVerifiedRemediation(store, input))?.verification;
    const ended = { phase: 'ended', recheckUntil: undefined } as const;
    return {
      output: toOutput('done'),
      writes: stored ? [updateItem(schemas.verification, stored, { ...stored.value, ...ended })] : [],
    };
  });

async function recordCheck(
  ports: StepPorts<typeof id>,
  input: RoundInput,
  initial: VerifiedRemediation,
  measured: Check,
): Promise<Output> {
  const { tenant, incident, now } = input;
  const { store } = ports;
  const { update } = concludeVerification(toSubject(initial), measured.verification);
  // The notification of a late recovery names every fix that contributed.
  if (measured.verification.phase === 'watching' && isHealthyAgain(update?.outcome))
    await shareCredit(ports, input, { ...initial.remediation.value, ...update });
  // Repeating a round without a verdict is harmless, and a receipt for each would fill the incident's partition.
  const scope = { tenant, incident, ...(update && { receipt: input.receipt }) };
  return commit<Output>(store, scope, async () => {
    const records = await loadVerifiedRemediation(store, input);
    // Another attempt of this step has been faster, or the incident has taken over from the fix.
    if (records?.verification.rev !== initial.verification.rev || isOvertaken(records, initial))
      return { output: toOutput('continue') };
    // A request that arrived during the check was accepted, so it overrides the result.
    const request = records.remediation.value.status === 'verifying' ? records.measured.stopRequest : undefined;
    const check: Check = request ? { verification: stop(records.verification.value, request) } : measured;
    const conclusion = concludeVerification(toSubject(records), check.verification);
    const verifiedRevision = initial.incident.value.alertRevision ?? 0;
    const next = { ...(check.watch ?? check.verification), phase: conclusion.phase };
    return {
      output: toOutput(conclusion.next, conclusion.update ? 1 : getWaitSeconds(next, next.checkedAt)),
      ...(await buildCheckRecord(ports, records, { ...check, conclusion, verifiedRevision, now })),
    };
  });
}

/** Whether the incident of a remediation that has ended was closed or investigated again during the check. */
const isOvertaken = ({ remediation, incident }: VerifiedRemediation, initial: VerifiedRemediation): boolean =>
  remediation.value.status === 'ended' &&
  (incident.value.status !== initial.incident.value.status ||
    incident.value.investigation?.number !== initial.incident.value.investigation?.number);

/** Ends a verification as an approver has asked. A fix that looks healthy and is kept keeps that verdict. */
function stop(verification: Verification, request: StopRequest): Verification {
  const verdict = request.type === 'keep' && verification.verdict === 'looks_healthy' ? 'looks_healthy' : 'stopped';
  const note = verdict === 'looks_healthy' ? ' Nothing failed, but it was too early to confirm a recovery.' : '';
  const message = describeStopRequest(request) + note;
  return { ...verification, verdict, message, reason: undefined, expectedSeconds: undefined };
}
