// Both workflows have changed, so their executions are stopped. A new one takes over each remediation, and an incident
// that was being investigated is investigated again.

import { secondsBetween } from '../../../contracts/common/time.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import type { Proposal, Remediation } from '../../../contracts/remediation/remediation.ts';
import type { Verification } from '../../../contracts/remediation/verification.ts';
import type { OutboxRow } from '../../../contracts/store/items.ts';
import { deriveCurrentRequestId } from '../../approvals/confirmations.ts';
import { buildRestartRow } from '../../incidents/restart.ts';
import { keys } from '../../platform/store/keys.ts';
import type { Conversion, ConversionContext, Draft, Migration } from '../migration.ts';

/** No setting lets a workflow go on for this long after its remediation has ended. */
const maxSecondsAfterEnd = 3 * 86_400;

const toDraft = (row: OutboxRow): Draft => ({
  ...keys.outbox(row.tenant, row.incident, row.id),
  type: 'OUTBOX',
  body: row,
});

const restartInvestigation: Conversion<{ tenant: string; incident: string }> = async (marker, { read, now }) => {
  const incident = await read<Incident>(keys.incident(marker.body.tenant, marker.body.incident));
  return incident?.status === 'open' ? [marker, toDraft(buildRestartRow(incident, [], now))] : [marker];
};

const resumeRemediation: Conversion<Remediation> = async (record, context) => {
  const { read, now } = context;
  const { tenant, incident, id: remediation, proposal: proposalId, status, openedAt, endedAt = openedAt } = record.body;
  if (status === 'ended' && secondsBetween(endedAt, now) > maxSecondsAfterEnd) return [record];
  const proposal = await read<Proposal>(keys.proposal(tenant, incident, proposalId));
  if (proposal === undefined) return [record];
  const verification = await read<Verification>(keys.verification(tenant, incident, proposalId));
  const hasExecution = status !== 'ended' || (verification !== undefined && verification.phase !== 'ended');
  const row = { tenant, incident, at: now };
  const resume: OutboxRow = { ...row, kind: 'resume', id: `resume-${remediation}`, remediation };
  // That execution finds the steps that are still due, if there are any.
  const name = `final-steps-${remediation}`;
  const input = { tenant, incident, ending: 'upgrade' };
  const finalSteps: OutboxRow = { ...row, kind: 'start', id: name, machine: 'remediation', name, input };
  return [
    record,
    ...(hasExecution ? [toDraft(resume), ...(await convertReceipts(proposal, context))] : []),
    ...(status === 'ended' && proposal.plan.finalSteps ? [toDraft(finalSteps)] : []),
  ];
};

/** A new execution gets these results again. Their `verdict` is now named `branch`. */
async function convertReceipts(proposal: Proposal, { read }: ConversionContext): Promise<Draft[]> {
  const { tenant, incident, id, remediation } = proposal;
  const names = [
    `execution-ended#${id}`,
    `rollback-ended#${id}`,
    `record-reported-fix#${remediation}`,
    `watch-user-steps#${deriveCurrentRequestId(proposal)}`,
  ];
  const drafts: Draft[] = [];
  for (const key of names.map((name) => keys.receipt(tenant, incident, name))) {
    const receipt = await read<{ output: { verdict?: string } | null }>(key);
    const { verdict: branch, ...output } = receipt?.output ?? {};
    if (branch) drafts.push({ ...key, type: 'RECEIPT', body: { ...receipt, output: { ...output, branch } } });
  }
  return drafts;
}

export const migrateWorkflows: Migration = { ACTIVE: restartInvestigation, REMEDIATION: resumeRemediation };
