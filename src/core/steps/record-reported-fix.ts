import * as z from 'zod';
import { MendgateError } from '../../contracts/common/errors.ts';
import { Instant } from '../../contracts/common/time.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { loadControlRecords } from '../incidents/controls/list.ts';
import { createProposal } from '../incidents/proposals/create-proposal.ts';
import { openRemediation } from '../incidents/proposals/open-remediation.ts';
import { buildRemediationUpdate, loadRemediationContext, RemediationInput } from '../incidents/remediation.ts';
import { loadFixEvidence, showsFinding } from '../incidents/reported-fixes/evidence.ts';
import { buildReportedPlan, listFindingsToEnd } from '../incidents/reported-fixes/plan.ts';
import { buildVerificationStart } from '../incidents/reported-fixes/start.ts';
import { combine, fromStep, requireIncident } from '../incidents/transitions.ts';
import { isSimulatedIncident } from '../learning/fixes.ts';
import { type CommitScope, commit, readReceipt } from '../platform/store/commit.ts';
import { checkUnchanged, schemas, updateItem } from '../platform/store/schemas.ts';
import { defineStep, type StepPorts } from './step.ts';

const id = 'record-reported-fix';

/** `done`: there is no fix to verify. */
type Output = { branch: 'verify' | 'done' };

/**
 * Records a fix that a user has made without a plan, and measures its baseline from the incident's evidence. With
 * `closedAt`, nobody has reported one, and the step looks for it in an incident that closed at that time.
 */
export const recordReportedFix = defineStep({
  id,
  name: 'Record reported fix',
  input: z.strictObject({ ...RemediationInput.shape, state: z.object({ closedAt: Instant.optional() }).default({}) }),
  async run(ports, { state: { closedAt }, ...input }): Promise<Output> {
    const scope = { tenant: input.tenant, incident: input.incident, receipt: `${id}#${input.remediation}` };
    const recorded = await readReceipt<Output>(ports.store, scope);
    return recorded ?? (closedAt ? findFix(ports, input, scope, closedAt) : completeReport(ports, input, scope));
  },
});

/** Adds to a report what has changed. */
async function completeReport(ports: StepPorts<typeof id>, input: RemediationInput, scope: CommitScope) {
  const { now } = input;
  const { store } = ports;
  const initial = await loadRemediationContext(store, input);
  const { source } = initial.remediation.value;
  const [step] = initial.proposal.value.plan.steps;
  if (source.type !== 'report' || step === undefined)
    throw new MendgateError('Internal', 'this is not a fix that a user has made', 'This is a bug in Mendgate.');

  const claim = source.by === undefined ? undefined : { by: source.by, note: step.title };
  const incident = initial.incident.value;
  const records = await loadControlRecords(store, incident);
  const evidence = await loadFixEvidence(ports, records, listFindingsToEnd(records), now);
  const { plan, planHash } = createProposal(
    { incident, remediation: input.remediation, now },
    { plan: buildReportedPlan(records, claim, evidence), isSimulated: undefined },
  );
  const proposal = { ...initial.proposal.value, plan, planHash };
  const start = await buildVerificationStart(ports, { incident, proposal, evidence, by: source.by, step: id, now });
  return commit<Output>(store, scope, async () => {
    const context = await loadRemediationContext(store, input);
    const update = { status: 'verifying', reason: `${plan.basis}; verifying recovery` } as const;
    const writes = [
      updateItem(schemas.proposal, context.proposal, proposal),
      ...(await buildRemediationUpdate(store, context, now, update)),
    ];
    return { output: { branch: 'verify' }, ...combine({ writes }, start) };
  });
}

/**
 * Looks for the edit that has fixed a closed incident. Nobody has asked for a verdict, so the incident stays closed, nobody
 * is notified, and the remediation is ended from the start, which keeps it from holding up a new alert.
 */
async function findFix(
  ports: StepPorts<typeof id>,
  input: RemediationInput,
  scope: CommitScope,
  closedAt: Instant,
): Promise<Output> {
  const { remediation, now } = input;
  const { store } = ports;
  const isStillClosed = (item: Incident) => item.status === 'closed' && item.closedAt === closedAt && !item.erasedAt;
  const incident = (await requireIncident(store, input)).value;
  if (!isStillClosed(incident)) return { branch: 'done' };
  const records = await loadControlRecords(store, incident);
  const findings = listFindingsToEnd(records);
  // A fix that a user has reported covers every change until then.
  const isKnown = records.remediations.some(
    (item) => item.source.type === 'report' && incident.remediations.includes(item.id),
  );
  if (isKnown || findings.length === 0) return { branch: 'done' };
  const evidence = await loadFixEvidence(ports, records, findings, now);
  const { before, after, edit } = evidence;
  // Nobody has said that the edit was a fix, so it counts only if a finding has gone with it.
  if (!before || !after || !edit || !showsFinding(before, edit.finding) || showsFinding(after, edit.finding))
    return { branch: 'done' };

  const plan = buildReportedPlan(records, undefined, evidence);
  const draft = createProposal({ incident, remediation, now }, { plan, isSimulated: isSimulatedIncident(incident) });
  const proposal = { ...draft, status: 'executed' as const };
  const start = await buildVerificationStart(ports, { incident, proposal, evidence, by: undefined, step: id, now });
  const reason = 'Mendgate noticed the change after the incident had closed.';
  const progress = { status: 'ended', outcome: 'unverified', reason, endedAt: now } as const;
  return commit<Output>(store, scope, async () => {
    const stored = await requireIncident(store, input);
    if (!isStillClosed(stored.value)) return { output: { branch: 'done' } };
    const opening = openRemediation(fromStep(id, now), { type: 'report' }, proposal, { progress });
    return { output: { branch: 'verify' }, ...combine({ writes: [checkUnchanged(stored)] }, opening, start) };
  });
}
