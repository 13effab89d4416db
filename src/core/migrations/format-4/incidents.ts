import type { Incident } from '../../../contracts/incidents/incident.ts';
import type { ApprovalRequest, Remediation } from '../../../contracts/remediation/remediation.ts';
import { addPeriod, truncateText } from '../../../text/text.ts';
import { deriveApprovalId, isOpen } from '../../approvals/requests.ts';
import { buildRestartRow } from '../../incidents/restart.ts';
import { keys } from '../../platform/store/keys.ts';
import type { Conversion, ConversionContext } from '../migration.ts';
import { type EarlierProposal, isApprovable } from './plans.ts';

/** A model's advice on a finding. */
interface Resolution {
  steps: string[];
  estimatedMinutes: number;
  commands: string[];
  commandsToReview?: string[];
  rollbackSteps: string[];
}

interface Finding {
  resolution?: Resolution;
  actions: { isManual?: true }[];
  mergedFrom?: Finding[];
}

interface Diagnosed {
  diagnosis?: { findings: Finding[] } | undefined;
}

function toAdvice({ steps, commands, commandsToReview = [], rollbackSteps }: Resolution): string {
  const list = (label: string, items: string[]) =>
    items.length === 0 ? [] : [`${label}: ${items.map((item) => `\`${item}\``).join(', ')}.`];
  return [
    ...steps.map(addPeriod),
    ...list('Read-only commands', commands),
    ...list('Commands that need a review', commandsToReview),
    ...(rollbackSteps.length > 0 ? ['To roll back:', ...rollbackSteps.map(addPeriod)] : []),
  ].join(' ');
}

const convertFinding = ({ resolution, actions, mergedFrom, ...finding }: Finding): object => ({
  ...finding,
  actions: actions.map(({ isManual: _, ...action }) => action),
  mergedFrom: mergedFrom?.map(convertFinding),
  ...(resolution && { advice: toAdvice(resolution), estimatedMinutes: resolution.estimatedMinutes }),
});

export const convertReport = ({ diagnosis, ...record }: Diagnosed): object => ({
  ...record,
  diagnosis: diagnosis && { ...diagnosis, findings: diagnosis.findings.map(convertFinding) },
});

const maxProposedAdviceLength = 600;

/** The incident has the whole advice. This record only lets a workflow apply the model's answer. */
export function convertInvestigation(result: { finding: { resolution: Resolution } | null }): object {
  if (result.finding === null) return result;
  const { resolution, ...finding } = result.finding;
  const advice = truncateText(toAdvice(resolution), maxProposedAdviceLength);
  return { ...result, finding: { ...finding, advice, estimatedMinutes: resolution.estimatedMinutes } };
}

type EarlierIncident = Pick<Incident, 'tenant' | 'id' | 'status' | 'updatedAt'> & Diagnosed & { bandOverride?: object };

/** A band override was not signed, so it ends. The audit log has it. An escalated incident gets its marker. */
export const convertIncident: Conversion<EarlierIncident> = (record) => {
  const { bandOverride: _, ...incident } = record.body;
  const { tenant, id, status, updatedAt: since } = incident;
  const marker = { ...keys.escalated(tenant, id), type: 'ESCALATED', body: { tenant, incident: id, since } };
  return [{ ...record, body: convertReport(incident) }, ...(status === 'escalated' ? [marker] : [])];
};

/** An approval was not signed, so only an incident that has yet to get one goes on. */
export const restartUnlessWaiting: Conversion<{ tenant: string; incident: string }> = async (marker, context) => {
  const { tenant, incident: id } = marker.body;
  const incident = await context.read<Incident>(keys.incident(tenant, id));
  if (incident === undefined) return [marker];
  const remediations = await Promise.all(
    incident.remediations.map((name) => context.read<Remediation>(keys.remediation(tenant, id, name))),
  );
  const open = remediations.flatMap((item) => (item && item.status !== 'ended' ? item : []));
  const waits = await Promise.all(open.map((remediation) => awaitsApproval(remediation, context)));
  if (incident.status === 'waiting' && waits.every(Boolean)) return [marker];
  const row = buildRestartRow(incident, open, context.now);
  return [marker, { ...keys.outbox(tenant, id, row.id), type: 'OUTBOX', body: row }];
};

async function awaitsApproval({ tenant, incident, proposal: id }: Remediation, { read }: ConversionContext) {
  const request = await read<ApprovalRequest>(keys.approvalRequest(tenant, incident, deriveApprovalId(id)));
  const proposal = await read<EarlierProposal>(keys.proposal(tenant, incident, id));
  return request !== undefined && isOpen(request) && proposal !== undefined && isApprovable(proposal);
}
