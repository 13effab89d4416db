// Mendgate may replace the plans that wait for approval, unless a user has worked on them.

import type { Json } from '../../contracts/common/json.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { isHealthyAgain, type Proposal } from '../../contracts/remediation/remediation.ts';
import { isReadPlan } from '../../contracts/remediation/step.ts';
import type { AnyRequest } from '../../shared/remediation/request.ts';
import { getDryRunRefusal } from '../learning/spent-fixes.ts';
import type { Store } from '../platform/ports/storage.ts';
import { incidentPartition, prefixes } from '../platform/store/keys.ts';
import { loadItems } from '../platform/store/read.ts';
import { anyRequest, type Stored, schemas } from '../platform/store/schemas.ts';
import type { FollowUp } from './llm-state.ts';
import { buildReinvestigation, loadRemediations, type Origin, type Transition } from './transitions.ts';

/** The plans that wait for approval, and the change that replaces them with another investigation. */
export interface Replacement {
  pending: Proposal[];
  /** Undefined if a user has requested, edited or voted for one of the plans. */
  restart: Transition | undefined;
}

/**
 * Prepares another investigation of an incident that Mendgate starts by itself. If a user votes before the change is
 * committed, its transaction fails.
 *
 * @throws MendgateError `Conflict` if a plan is being executed or verified.
 */
export async function prepareReplacement(
  store: Store,
  incident: Stored<Incident>,
  { reason, input }: { reason: string; input?: Record<string, Json> },
  origin: Origin,
): Promise<Replacement> {
  const attempt = getNextAttempt(await loadAttempts(store, incident.value));
  const followUp = { attempt, reason: `${reason} since the earlier plans` } satisfies FollowUp;
  // The remediations of two investigations are told apart by their start time.
  const options = { reason, waitSeconds: 1, input: { ...input, ...(attempt > 1 && { followUp }) } };
  // Build this before reading the plans: a concurrent decision is then either seen below or fails the transaction.
  const restart = await buildReinvestigation(store, incident, options, origin);

  const remediations = (await loadRemediations(store, incident.value)).filter(({ value }) => value.status !== 'ended');
  const ids = remediations.map(({ value }) => value.proposal);
  const pending = (await loadProposals(store, incident.value)).filter(({ id }) => ids.includes(id));
  const partition = incidentPartition(incident.value.tenant, incident.value.id);
  const requests = await loadItems(store, anyRequest, partition, prefixes.approvalRequest);
  const hasUserWork =
    remediations.some(({ value }) => value.source.type !== 'finding') ||
    requests.some(({ value }) => ids.includes(value.proposal) && hasResponse(value)) ||
    pending.some(isFromUser);
  return { pending, restart: hasUserWork ? undefined : restart };
}

const loadProposals = async (store: Store, { tenant, id }: Incident): Promise<Proposal[]> =>
  (await loadItems(store, schemas.proposal, incidentPartition(tenant, id), prefixes.proposal)).map(
    ({ value }) => value,
  );

/** Loads the plans for the present failure: those since a user restarted the incident, and since a fix last ended one. */
async function loadAttempts(store: Store, incident: Incident): Promise<Proposal[]> {
  const recoveries = (await loadRemediations(store, incident)).flatMap(({ value: { outcome, endedAt } }) =>
    isHealthyAgain(outcome) ? (endedAt ?? []) : [],
  );
  const since = [incident.restartedAt ?? '', ...recoveries].sort().at(-1) ?? '';
  return (await loadProposals(store, incident)).filter(({ createdAt }) => createdAt >= since);
}

/** A read, and a plan that was withdrawn or has expired, does not use up its attempt. */
function getNextAttempt(proposals: readonly Proposal[]): number {
  const isSpent = (proposal: Proposal) =>
    proposal.status === 'rejected' ||
    (['approved', 'executed'].includes(proposal.status) && !isReadPlan(proposal.plan)) ||
    getDryRunRefusal(proposal) !== undefined;
  return Math.max(1, ...proposals.map((proposal) => proposal.attempt + Number(isSpent(proposal))));
}

const hasResponse = (request: AnyRequest): boolean =>
  request.status !== 'pending' ||
  (request.kind === 'user_steps' ? [...request.takenBy, ...request.seen] : request.approvals).length > 0;

const isFromUser = ({ alternative, hasSuppliedInputs, askedBy = [] }: Proposal): boolean =>
  alternative > 0 || hasSuppliedInputs === true || askedBy.length > 0;
