import type { IncidentDetails } from '../../contracts/api/incidents.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Plan } from '../../contracts/remediation/plan.ts';
import { hasLostRecovery, isHealthyAgain, listAuthors } from '../../contracts/remediation/remediation.ts';
import { findRunner, isReadPlan } from '../../contracts/remediation/step.ts';
import type { OutboxRow } from '../../contracts/store/items.ts';
import { normalizeLine, truncateText } from '../../text/text.ts';
import { formatCitedLine } from '../../views/diagnosis/evidence.ts';
import { getFixNote } from '../../views/incidents/fix-report.ts';
import { getPlanLabel, getStatusName, incidentLabels } from '../../views/incidents/lifecycle.ts';
import { enqueueDocument } from '../knowledge/ingestion/jobs.ts';
import { redactText } from '../platform/common/redaction.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Write } from '../platform/ports/storage.ts';
import { commit } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { queueFollowUp } from '../platform/store/outbox.ts';
import { loadItem, requireItem } from '../platform/store/read.ts';
import { deleteItem, schemas } from '../platform/store/schemas.ts';
import { loadIncidentDetails } from './details.ts';

/** Builds the outbox row that indexes or summarizes an incident. Write it in the transaction that ends the incident. */
export function buildFollowUpRow(kind: 'index' | 'summarize', ended: Incident, at: string): Write {
  const { tenant, id: incident, investigation } = ended;
  return queueFollowUp(kind, { tenant, incident, at }, investigation?.number ?? 1);
}

/** Returns the path of an incident's document in the knowledge base. */
export const getDocumentPath = (incident: string): string => `mendgate/incidents/${incident}.md`;

/** Adds an ended incident to the knowledge base. Safe to retry, because the document has a fixed path. */
export async function indexIncident(
  ports: Pick<Ports, 'clock' | 'store' | 'uploads' | 'knowledgeJobs'>,
  { tenant, incident, id }: Extract<OutboxRow, { kind: 'index' }>,
): Promise<void> {
  const { store } = ports;
  const stored = await requireItem(store, schemas.incident, keys.incident(tenant, incident), `incident ${incident}`);
  const details = await loadIncidentDetails(store, stored.value);
  const trusted = selectTrusted(details);
  if (trusted && stored.value.erasedAt === undefined) await enqueueDocument(ports, tenant, toDocument(trusted));
  await commit(store, { tenant, incident }, async () => {
    const row = await loadItem(store, schemas.outbox, keys.outbox(tenant, incident, id));
    return { output: null, writes: row ? [deleteItem(row)] : [] };
  });
}

/**
 * Later investigations cite these documents, so an author's text is added only once it was approved and verified. A
 * document with a verdict that has been overturned must be replaced, and then leaves out the text that is not trusted.
 */
function selectTrusted(details: IncidentDetails): IncidentDetails | undefined {
  const authored = details.proposals.filter((proposal) => listAuthors(proposal).length > 0).map(({ id }) => id);
  if (isHealthyAgain(details.incident.status) || authored.length === 0) return details;
  if (!details.remediations.some(hasLostRecovery)) return undefined;
  const remediations = details.remediations.filter((item) => item.recovery || !authored.includes(item.proposal));
  return { ...details, remediations };
}

const maxDiffLength = 1000;

/** A command and its output are left out, because a command is shown only as a step, where the guard has judged it. */
function describeFix(plan: Plan): string[] {
  const note = getFixNote(plan);
  if (note === undefined) return [`Proposed fix (${plan.action.id}): ${plan.title}`];
  const changes = plan.diff === '' ? [] : ['Changes during the incident:', truncateText(plan.diff, maxDiffLength)];
  return [`Fixed another way: ${note}`, ...changes];
}

/** Describes an incident from its records. The LLM summary is left out, so that a model never cites it as a fact. */
function toDocument({ incident, remediations, proposals, decisions, operations }: IncidentDetails) {
  const { id, cluster, namespace, workload, status } = incident;
  const location = [cluster, namespace, workload].filter(Boolean).join('/');
  const fixes = remediations.flatMap((remediation) => {
    const { reason } = remediation;
    const proposal = proposals.find((candidate) => candidate.id === remediation.proposal);
    if (proposal === undefined) return `Not fixed: ${reason}`;
    const { plan, planHash } = proposal;
    if (isReadPlan(plan)) return [];
    const ranBy = findRunner(operations.filter((operation) => operation.proposal === proposal.id));
    return [
      `Cause (${plan.pattern}): ${plan.rootCause}`,
      ...describeFix(plan),
      ...(ranBy === undefined ? [] : [`Run by: ${ranBy}`]),
      `Outcome (${getPlanLabel(remediation, undefined, remediations).name}): ${reason}`,
      ...decisions
        .filter((decision) => decision.planHash === planHash && decision.reason)
        .map((decision) => `Reviewer's comment (${decision.verdict}): ${decision.reason}`),
      ...plan.evidence.slice(0, 3).map((line) => `Evidence: ${formatCitedLine(line)}`),
    ].join('\n');
  });
  // An incident keeps its status if its problem returns in another one.
  const lost = remediations.find((item) => hasLostRecovery(item) && incident.remediations.includes(item.id));
  const result = lost ? getPlanLabel(lost) : incidentLabels[getStatusName(incident)];
  const title = `${incident.title} in ${location}, ${incident.openedAt.slice(0, 10)}: ${result.name}`;
  return {
    path: getDocumentPath(id),
    title: normalizeLine(redactText(title), 300),
    type: 'incident' as const,
    source: 'mendgate',
    ...(incident.project !== undefined && { project: incident.project }),
    metadata: {
      incident: id,
      status: lost?.outcome ?? status,
      ...(cluster && { cluster }),
      ...(namespace && { namespace }),
      ...(workload && { workload }),
    },
    text: redactText(fixes.join('\n\n')),
  };
}
