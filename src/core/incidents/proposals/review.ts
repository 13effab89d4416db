import { compareByTime } from '../../../contracts/common/time.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import { deriveApprovalId, isOpen } from '../../approvals/requests.ts';
import { loadClusterState } from '../../diagnosis/collect/load.ts';
import type { LlmPorts } from '../../llm/client.ts';
import { openReadContext } from '../../llm/investigation/reads/open.ts';
import { reviewPlan } from '../../llm/second-opinion.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { incidentPartition, keys, opinionOutboxPrefix, prefixes } from '../../platform/store/keys.ts';
import { loadItem, loadItems } from '../../platform/store/read.ts';
import { createItem, schemas } from '../../platform/store/schemas.ts';
import { requireIncident } from '../transitions.ts';
import { loadBackground } from './background.ts';

type ReviewPorts = LlmPorts & Parameters<typeof openReadContext>[0] & Pick<Ports, 'objects'>;

/**
 * Gets a second opinion on a proposal that is still waiting for approval, once. It writes only to the LLM partition,
 * from which `applySecondOpinion` takes the result.
 */
export async function reviewProposal(
  ports: ReviewPorts,
  { tenant, incident, proposal: id }: { tenant: string; incident: string; proposal: string },
): Promise<void> {
  const { store } = ports;
  const { tasks } = (await ports.settings.read(tenant, 'llm')).value;
  const key = keys.secondOpinion(tenant, incident, id);
  if (ports.llm.models === undefined || !tasks.investigation.enabled || (await store.get(key))) return;
  const request = await loadItem(
    store,
    schemas.approvalRequest,
    keys.approvalRequest(tenant, incident, deriveApprovalId(id)),
  );
  const proposal = await loadItem(store, schemas.proposal, keys.proposal(tenant, incident, id));
  if (request === undefined || proposal === undefined || !isOpen(request.value)) return;

  const { value } = await requireIncident(store, { tenant, incident });
  const opinion = await reviewPlan(
    ports,
    proposal.value,
    await openEvidence(ports, value),
    await loadBackground(store, value),
  );
  const row = { kind: 'opinion', id: `${opinionOutboxPrefix}${id}`, tenant, incident, at: ports.clock.now() } as const;
  // Ignore a conflict: another delivery of the job has stored its result.
  await store.write([
    createItem(schemas.secondOpinion, key, opinion),
    createItem(schemas.outbox, keys.secondOpinionOutbox(tenant, incident, id), row),
  ]);
}

/** Returns undefined if the incident was never diagnosed, as when a plan was submitted. */
async function openEvidence(ports: ReviewPorts, incident: Incident) {
  const pk = incidentPartition(incident.tenant, incident.id);
  const records = await loadItems(ports.store, schemas.evidence, pk, prefixes.evidence);
  const latest = records
    .map(({ value }) => value)
    .sort(compareByTime)
    .at(-1);
  if (latest === undefined || incident.diagnosis === undefined) return undefined;
  return openReadContext(ports, incident, await loadClusterState(ports.objects, latest.sha256));
}
