// Continues a remediation in a new workflow execution. The store has everything that the old execution knew.

import { type Instant, secondsBetween } from '../../contracts/common/time.ts';
import { getExecutionName, type Proposal, type Remediation } from '../../contracts/remediation/remediation.ts';
import { deriveCurrentRequestId } from '../approvals/confirmations.ts';
import { isOpen } from '../approvals/requests.ts';
import { loadProposalOperations } from '../execution/operation-records.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import type { Workflows } from '../platform/ports/workflows.ts';
import { commit } from '../platform/store/commit.ts';
import { deriveId } from '../platform/store/hash.ts';
import { incidentPartition, keys, llmPartition, prefixes } from '../platform/store/keys.ts';
import { queueStart } from '../platform/store/outbox.ts';
import { loadItem, loadItems } from '../platform/store/read.ts';
import { anyRequest, type Stored, schemas, updateItem } from '../platform/store/schemas.ts';
import { buildEntry, type Origin, type Transition } from './transitions.ts';

type ResumePorts = { store: Store; workflows: Pick<Workflows, 'status'> };
type RemediationRef = { tenant: string; incident: string; remediation: string };

/** The part of the remediation workflow at which a new execution begins. */
type Entry = 'decision' | 'execution' | 'rollback' | 'verification';

/** A workflow that fails again and again needs a human. */
const maxLosses = 3;
/** Step Functions may not know an execution that has just started. */
const startSeconds = 60;

/** Continues a remediation if its workflow is lost, and returns whether it did. */
export const resumeIfLost = (ports: ResumePorts, ref: RemediationRef, origin: Origin): Promise<boolean> =>
  commit(ports.store, ref, async () => {
    const { tenant, incident, remediation } = ref;
    const stored = await loadItem(ports.store, schemas.remediation, keys.remediation(tenant, incident, remediation));
    const resumption = stored && (await buildResumptionIfLost(ports, stored, origin));
    return { output: resumption !== undefined, ...resumption };
  });

/**
 * Builds the resumption of a remediation whose execution has vanished. An execution that has failed, or that an operator
 * has stopped, is replaced only if it had yet to read a user's decision, which must not be accepted and then dropped.
 */
export async function buildResumptionIfLost(
  { store, workflows }: ResumePorts,
  stored: Stored<Remediation>,
  origin: Origin,
): Promise<Transition | undefined> {
  const { tenant, status, openedAt, execution } = stored.value;
  if (status === 'ended' || (execution?.losses ?? 0) >= maxLosses) return undefined;
  if (await isStarting(store, stored.value, origin.at)) return undefined;
  const state = await workflows.status('remediation', getExecutionName(stored.value));
  if (state === 'running') return undefined;
  const proposal = await loadProposal(store, stored.value);
  const request = proposal && (await loadRequest(store, proposal));
  const hasUnreadDecision = request !== undefined && !isOpen(request) && !request.acknowledged;
  // After a restore, the store may not know what the execution has done.
  const restoredAt = (await loadItem(store, schemas.restore, keys.restore(tenant)))?.value.at ?? '';
  const hasVanished = state === 'unknown' && openedAt > restoredAt;
  if (!hasUnreadDecision && !hasVanished) return undefined;
  return buildResumption(store, stored, 'lost', origin);
}

/** Whether an execution of the remediation is queued, or has only just been replaced. */
export async function isStarting(store: Store, remediation: Remediation, now: Instant): Promise<boolean> {
  const { tenant, incident, execution } = remediation;
  if (execution !== undefined && secondsBetween(execution.queuedAt, now) < startSeconds) return true;
  const rows = await loadItems(store, schemas.outbox, incidentPartition(tenant, incident), prefixes.outbox);
  return rows.some(({ value }) => value.kind === 'start' && value.name === getExecutionName(remediation));
}

const causes = { lost: 'its workflow was lost', upgrade: 'Mendgate was upgraded' };

/**
 * Builds the start of a new execution for a remediation that has none.
 *
 * @returns Undefined while the next plan is being prepared, which only a new investigation can do again.
 */
export async function buildResumption(
  store: Store,
  stored: Stored<Remediation>,
  cause: keyof typeof causes,
  origin: Origin,
): Promise<Transition | undefined> {
  const entry = await findEntry(store, stored.value);
  if (entry === undefined) return undefined;
  const { tenant, incident, id } = stored.value;
  const llmCalls = await store.query({ pk: llmPartition(tenant, incident), prefix: prefixes.llmCall, limit: 1 });
  const handover = { entry, at: origin.at, hasLlm: llmCalls.items.length > 0, isLoss: cause === 'lost' };
  return {
    writes: buildHandover(stored, handover),
    log: [buildEntry(origin, 'remediation_resumed', id, { reason: causes[cause] })],
  };
}

/** Builds the writes that let a new execution take over a remediation. */
export function buildHandover(
  stored: Stored<Remediation>,
  { entry, at, hasLlm, isLoss }: { entry: Entry; at: Instant; hasLlm?: boolean; isLoss?: boolean },
): Write[] {
  const { tenant, incident, id: remediation } = stored.value;
  const name = deriveId(remediation, 'handover', stored.rev);
  const execution = { name, queuedAt: at, losses: (stored.value.execution?.losses ?? 0) + (isLoss ? 1 : 0) };
  const input = { remediation, entry, ...(hasLlm && { llm: {} }) };
  return [
    updateItem(schemas.remediation, stored, { ...stored.value, execution }),
    queueStart({ id: name, tenant, incident, at, machine: 'remediation', input }),
  ];
}

async function findEntry(store: Store, remediation: Remediation): Promise<Entry | undefined> {
  const { status, outcome } = remediation;
  const proposal = await loadProposal(store, remediation);
  if (proposal === undefined) return undefined;
  // Verification also takes the steps that follow a verdict.
  if (status === 'ended' || outcome !== 'pending')
    return status === 'ended' || status === 'verifying' ? 'verification' : undefined;
  const request = await loadRequest(store, proposal);
  // A plan that waits for its window or a lock is revalidated on the way from its decision.
  if (request !== undefined && (!request.acknowledged || status === 'waiting')) return 'decision';
  const operations = await loadProposalOperations(store, proposal);
  if (operations.some(({ direction }) => direction === 'rollback')) return 'rollback';
  if (status === 'running') return 'execution';
  return status === 'verifying' ? 'verification' : undefined;
}

const loadProposal = async (store: Store, { tenant, incident, proposal }: Remediation) =>
  (await loadItem(store, schemas.proposal, keys.proposal(tenant, incident, proposal)))?.value;

const loadRequest = async (store: Store, proposal: Proposal) => {
  const key = keys.approvalRequest(proposal.tenant, proposal.incident, deriveCurrentRequestId(proposal));
  return (await loadItem(store, anyRequest, key))?.value;
};
