// What code read from the sentences of an incident is stored as facts: the reason for its status, and a failed search.

import type { Incident } from '../../../contracts/incidents/incident.ts';
import type { StatusReason } from '../../../contracts/incidents/status-reason.ts';
import type { ReasoningNote } from '../../../contracts/llm/reasoning.ts';
import { keys } from '../../platform/store/keys.ts';
import type { Conversion, ConversionContext, Migration } from '../migration.ts';
import { convertBody } from '../migration.ts';

interface Ending {
  reason: string;
  remediations: string[];
}

type EarlierIncident = Ending &
  Pick<Incident, 'tenant' | 'id' | 'needsNoAction'> & { notified?: { reason: string; severity: string } };

/** An incident that ended with its plans had their reasons, joined. Any other sentence is kept as it was written. */
async function toReasons(
  { reason: text, remediations }: Ending,
  { tenant, incident }: { tenant: string; incident: string },
  { read }: ConversionContext,
): Promise<StatusReason[]> {
  const plans: Extract<StatusReason, { type: 'plan_ended' }>[] = [];
  for (const remediation of remediations) {
    const result = (await read<{ reason: string }>(keys.remediation(tenant, incident, remediation)))?.reason;
    if (result && text.includes(result)) plans.push({ type: 'plan_ended', remediation, result });
  }
  const joined = [...new Set(plans.map(({ result }) => result))].join('; ');
  return plans.length > 0 && joined === text ? plans : [{ type: 'recorded', text }];
}

const noActionText = 'nothing needs doing';

const convertIncident: Conversion<EarlierIncident> = async (record, context) => {
  const { reason, notified, ...incident } = record.body;
  const place = { tenant: incident.tenant, incident: incident.id };
  const reasons = reason === noActionText ? [{ type: 'no_action' }] : await toReasons(record.body, place, context);
  // An empty reason made the next escalation count as new.
  const topic = notified?.reason ? (notified.reason === noActionText ? 'no_action' : 'recorded') : undefined;
  return [
    {
      ...record,
      body: { ...incident, reasons, ...(notified && { notified: { topic, severity: notified.severity } }) },
    },
  ];
};

const convertRemediation: Conversion<{ tenant: string; incident: string; source: { previous?: Ending } }> = async (
  record,
  context,
) => {
  const { source } = record.body;
  if (source.previous === undefined) return [record];
  const { reason: _, ...ending } = source.previous;
  const previous = { ...ending, reasons: await toReasons(source.previous, record.body, context) };
  return [{ ...record, body: { ...record.body, source: { ...source, previous } } }];
};

/** The search is repeated later, if its note says that it failed. */
const convertReasoning = convertBody((reasoning: { notes: ReasoningNote[] }) => ({
  ...reasoning,
  notes: reasoning.notes.map((note) =>
    note.message.startsWith('The knowledge base could not be searched') ? { ...note, isFailure: true } : note,
  ),
}));

export const migrateStatusReasons: Migration = {
  INC: convertIncident,
  REMEDIATION: convertRemediation,
  REASONING: convertReasoning,
};
