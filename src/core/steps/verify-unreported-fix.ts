import * as z from 'zod';
import { Instant } from '../../contracts/common/time.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Plan } from '../../contracts/remediation/plan.ts';
import type { Remediation } from '../../contracts/remediation/remediation.ts';
import {
  hasFixFailed,
  haveSymptomsEnded,
  isStillMeasured,
  type Verification,
} from '../../contracts/remediation/verification.ts';
import { toRecovered } from '../execution/verification/conclude.ts';
import { createCheckContext } from '../execution/verification/context.ts';
import { checkRecovery } from '../execution/verification/measure.ts';
import { getCheckInterval } from '../execution/verification/schedule.ts';
import { loadControlRecords } from '../incidents/controls/list.ts';
import { buildFollowUpRow } from '../incidents/past-incidents.ts';
import { createProposal } from '../incidents/proposals/create-proposal.ts';
import { openRemediation } from '../incidents/proposals/open-remediation.ts';
import { loadRemediationContext, RemediationInput, requireVerification } from '../incidents/remediation.ts';
import { loadFixEvidence, showsFinding } from '../incidents/reported-fixes/evidence.ts';
import { buildReportedPlan, listFindingsToEnd } from '../incidents/reported-fixes/plan.ts';
import { buildVerificationStart } from '../incidents/reported-fixes/start.ts';
import { combine, fromStep, requireIncident } from '../incidents/transitions.ts';
import { isSimulatedIncident } from '../learning/fixes.ts';
import { buildSystemEntry, commit } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { checkUnchanged, schemas, updateItem } from '../platform/store/schemas.ts';
import { defineStep, getStepIdempotencyKey, type StepPorts } from './step.ts';

const id = 'verify-unreported-fix';
const Input = z.strictObject({ ...RemediationInput.shape, closedAt: Instant });
type Input = z.infer<typeof Input>;

/** `verified`: there is a verdict to learn from. `none`: there is no fix, or the incident was opened again. */
type Output = { verdict: 'continue' | 'verified' | 'none'; waitSeconds: number };
const none: Output = { verdict: 'none', waitSeconds: 1 };

/**
 * Looks for the edit with which a user has fixed an incident that has closed, and verifies it as a reported fix. The
 * workflow repeats this until there is a verdict. Nobody has asked for one, so the incident stays closed, nobody is
 * notified, and the remediation is ended from the start, which keeps it from holding up a new alert.
 */
export const verifyUnreportedFix = defineStep({
  id,
  name: 'Verify unreported fix',
  input: Input,
  async run(ports, input): Promise<Output> {
    const incident = (await requireIncident(ports.store, input)).value;
    if (!isStillClosed(incident, input)) return none;
    const isRecorded = await ports.store.get(keys.remediation(input.tenant, input.incident, input.remediation));
    return isRecorded ? checkFix(ports, input) : recordFix(ports, input, incident);
  },
});

const isStillClosed = ({ status, closedAt, erasedAt }: Incident, input: Input): boolean =>
  status === 'closed' && closedAt === input.closedAt && erasedAt === undefined;

async function recordFix(ports: StepPorts<typeof id>, input: Input, incident: Incident): Promise<Output> {
  const { tenant, remediation, now } = input;
  const { store } = ports;
  const records = await loadControlRecords(store, incident);
  const findings = listFindingsToEnd(records);
  // A fix that a user has reported covers every change until then.
  const isKnown = records.remediations.some(
    (item) => item.source.type === 'report' && incident.remediations.includes(item.id),
  );
  if (isKnown || findings.length === 0) return none;
  const evidence = await loadFixEvidence(ports, records, findings, now);
  const { before, after, edit } = evidence;
  // Nobody has said that the edit was a fix, so it counts only if a finding has gone with it.
  if (!before || !after || !edit || !showsFinding(before, edit.finding) || showsFinding(after, edit.finding))
    return none;

  const plan = buildReportedPlan(records, undefined, evidence);
  const draft = createProposal({ incident, remediation, now }, { plan, isSimulated: isSimulatedIncident(incident) });
  const proposal = { ...draft, status: 'executed' as const };
  const start = await buildVerificationStart(ports, { incident, proposal, evidence, by: undefined, step: id, now });
  const reason = 'Mendgate noticed the change after the incident had closed.';
  const progress = { status: 'ended', outcome: 'unverified', reason, endedAt: now } as const;
  return commit<Output>(store, { tenant, incident: incident.id, receipt: `${id}#${remediation}` }, async () => {
    const stored = await requireIncident(store, input);
    if (!isStillClosed(stored.value, input)) return { output: none };
    const opening = openRemediation(fromStep(id, now), { type: 'report' }, proposal, { progress });
    return {
      output: { verdict: 'continue', waitSeconds: 1 },
      ...combine({ writes: [checkUnchanged(stored)] }, opening, start),
    };
  });
}

async function checkFix(ports: StepPorts<typeof id>, input: Input): Promise<Output> {
  const { tenant, incident, now } = input;
  const { store } = ports;
  const initial = await loadRemediationContext(store, input);
  const proposal = initial.proposal.value;
  const settings = (await ports.settings.read(tenant, 'recovery')).value;
  const previous = (await requireVerification(store, proposal)).value;
  const checks = createCheckContext(ports, proposal, ports.clock.now(), previous.startedAt);
  const verification = await checkRecovery(checks, initial.incident.value, previous, settings);

  return commit<Output>(store, { tenant, incident, receipt: getStepIdempotencyKey(id, input) }, async () => {
    const context = await loadRemediationContext(store, input);
    if (!isStillClosed(context.incident.value, input)) return { output: none };
    const writes = [updateItem(schemas.verification, await requireVerification(store, proposal), verification)];
    const { verdict, message } = verification;
    if (isStillMeasured(verification))
      return { output: { verdict: 'continue', waitSeconds: getCheckInterval(proposal.plan, verification) }, writes };
    const remediation = { ...context.remediation.value, ...toOutcome(proposal.plan, verification) };
    const detail = { verdict, message, checks: verification.checks };
    return {
      output: { verdict: 'verified', waitSeconds: 1 },
      writes: [
        ...writes,
        updateItem(schemas.remediation, context.remediation, remediation),
        buildFollowUpRow('index', context.incident.value, now),
      ],
      log: [buildSystemEntry(id, now, 'verification_completed', proposal.id, detail)],
    };
  });
}

/** Whatever the verdict, the change stays. */
function toOutcome(plan: Plan, verification: Verification): Partial<Remediation> {
  if (haveSymptomsEnded(verification)) return toRecovered(plan, verification);
  return { outcome: hasFixFailed(verification) ? 'kept' : 'unverified', reason: verification.message };
}
