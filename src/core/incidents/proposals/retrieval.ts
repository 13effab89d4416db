// What the two steps that search the knowledge base for an incident have in common.

import type { Instant } from '../../../contracts/common/time.ts';
import type { AuditEntryDraft } from '../../../contracts/incidents/audit-log.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import type { Reasoning } from '../../../contracts/llm/reasoning.ts';
import { formatCount } from '../../../text/text.ts';
import { buildSystemEntry } from '../../platform/store/commit.ts';
import { incidentPartition, prefixes } from '../../platform/store/keys.ts';
import { loadItems } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import { listCitations, retrieveCitations } from './citations.ts';

/** Runs {@link retrieveCitations} with the incident's stored alerts. */
export async function retrieveForIncident(ports: Parameters<typeof retrieveCitations>[0], incident: Incident) {
  const partition = incidentPartition(incident.tenant, incident.id);
  const records = await loadItems(ports.store, schemas.alert, partition, prefixes.alert);
  return retrieveCitations(
    ports,
    incident,
    records.map(({ value }) => value.alert),
  );
}

/** Builds the audit entry that lists the retrieved passages, if there are any. */
export function buildRetrievalLog(
  step: 'retrieve-knowledge' | 'complete-knowledge',
  { incident, now }: { incident: string; now: Instant },
  reasoning: Reasoning,
): AuditEntryDraft[] {
  const chunks = listCitations(reasoning).map(({ chunk }) => chunk);
  const detail = { chunks, message: `found ${formatCount(chunks.length, 'related passage')}` };
  return chunks.length > 0 ? [buildSystemEntry(step, now, 'knowledge_retrieved', incident, detail)] : [];
}
