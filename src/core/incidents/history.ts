import type { IncidentDetails } from '../../contracts/api/incidents.ts';
import { normalizeLine } from '../../contracts/common/text.ts';
import type { OutboxRow } from '../../contracts/store/items.ts';
import { buildGraphWrites, type FixUse } from '../knowledge/graph.ts';
import { enqueueDocument } from '../knowledge/ingestion/jobs.ts';
import { redactText } from '../policy/redaction.ts';
import type { Ports, Store, Write } from '../ports.ts';
import { commit } from '../store/commit.ts';
import { deriveId } from '../store/hash.ts';
import { keys } from '../store/keys.ts';
import { loadItem, requireItem } from '../store/read.ts';
import { createItem, deleteItem, schemas } from '../store/schemas.ts';
import { loadIncidentDetails } from './details.ts';
import type { StepInput } from './workflow-state.ts';

/** Builds the outbox row that indexes or summarizes an incident. Write it in the transaction that ends the incident. */
export function buildFollowUpRow(kind: 'index' | 'summarize', { tenant, incident, execution, now }: StepInput): Write {
  const id = deriveId(incident, kind, execution, now);
  return createItem(schemas.outbox, keys.outbox(tenant, incident, id), { kind, id, tenant, incident, at: now });
}

/**
 * Adds an ended incident to the knowledge base and its fixes to the knowledge graph. Safe to retry: the document has a
 * fixed path, and the graph is updated in the transaction that deletes the outbox row.
 */
export async function indexIncident(
  ports: Pick<Ports, 'clock' | 'store' | 'uploads' | 'knowledgeJobs'>,
  { tenant, incident, id }: OutboxRow,
): Promise<void> {
  const { store } = ports;
  const stored = await requireItem(store, schemas.incident, keys.incident(tenant, incident), `incident ${incident}`);
  const details = await loadIncidentDetails(store, stored.value);
  await enqueueDocument(ports, tenant, toDocument(details));
  const uses = await listFixUses(store, details);
  await commit(store, { tenant, incident }, async () => {
    const row = await loadItem(store, schemas.outbox, keys.outbox(tenant, incident, id));
    return { output: null, writes: row ? [deleteItem(row), ...(await buildGraphWrites(store, tenant, uses))] : [] };
  });
}

/** Lists the plans that ran and were verified. A rejected or expired plan says nothing about whether the fix works. */
async function listFixUses(store: Store, { proposals }: IncidentDetails): Promise<FixUse[]> {
  const uses: FixUse[] = [];
  for (const { id, tenant, incident, cluster, plan } of proposals) {
    const verification = (await loadItem(store, schemas.verification, keys.verification(tenant, incident, id)))?.value;
    if (verification === undefined || verification.verdict === 'verifying') continue;
    const { kind, namespace, name } = plan.target;
    uses.push({
      cause: plan.pattern,
      action: plan.action.id,
      incident,
      cluster,
      resource: { kind, namespace, name },
      outcome: verification.verdict,
      at: verification.executedAt,
    });
  }
  return uses;
}

/** Describes an incident from its records. The LLM summary is left out, so that a model never cites it as a fact. */
function toDocument({ incident, remediations, proposals, decisions }: IncidentDetails) {
  const { id, cluster, namespace, workload, status } = incident;
  const location = [cluster, namespace, workload].filter(Boolean).join('/');
  const fixes = remediations.map(({ proposal: proposalId, outcome, reason }) => {
    const proposal = proposals.find((candidate) => candidate.id === proposalId);
    if (proposal === undefined) return `Not fixed: ${reason}`;
    const { plan, planHash } = proposal;
    return [
      `Cause (${plan.pattern}): ${plan.rootCause}`,
      `Proposed fix (${plan.action.id}): ${plan.title}`,
      `Outcome (${outcome}): ${reason}`,
      ...decisions
        .filter((decision) => decision.planHash === planHash && decision.reason)
        .map((decision) => `Reviewer's comment (${decision.verdict}): ${decision.reason}`),
      ...plan.evidence.slice(0, 3).map(({ message }) => `Evidence: ${message}`),
    ].join('\n');
  });
  const title = `${incident.title} in ${location}, ${incident.openedAt.slice(0, 10)}: ${status}`;
  return {
    path: `mendgate/incidents/${id}.md`,
    title: normalizeLine(redactText(title), 300),
    type: 'incident' as const,
    source: 'mendgate',
    metadata: { incident: id, status, cluster, ...(namespace && { namespace }), ...(workload && { workload }) },
    text: redactText(fixes.join('\n\n')),
  };
}
