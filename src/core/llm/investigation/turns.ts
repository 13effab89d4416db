// Limits a tenant's concurrent investigations, so that a storm does not spread the provider's quota over all of them.
// Nothing waits for a turn: an incident that gets none goes on without the model, and joins a queue for a later review.

import { Severity } from '../../../contracts/alerts/alert.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { addSeconds, type Instant } from '../../../contracts/common/time.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import type { LlmTurn, QueuedReview } from '../../../contracts/llm/turns.ts';
import { hasLlmFinding } from '../../planning/opinions.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Store, Write } from '../../platform/ports/storage.ts';
import { deriveId } from '../../platform/store/hash.ts';
import { keys, prefixes } from '../../platform/store/keys.ts';
import { queueStart } from '../../platform/store/outbox.ts';
import { loadItem, parseList, skipUnreadable } from '../../platform/store/read.ts';
import { deleteItem, schemas, upsertItem } from '../../platform/store/schemas.ts';

type TurnPorts = Pick<Ports, 'store' | 'settings'>;
interface TurnRequest {
  tenant: string;
  incident: string;
  now: Instant;
}

/** Exceeds the timeout of the step that calls the model. After this time, the turn of a lost workflow is free again. */
const leaseSeconds = 660;
/** The wait before a review that follows an outage of the models. It doubles while the outage lasts. */
const reviewDelaySeconds = { first: 60, max: 900 };
const maxConflicts = 20;
/** Bounds the work of one call when many queued incidents have ended. The sweep continues it. */
const maxQueueReads = 200;

/**
 * Gives an incident a turn if one is free, or renews the one that it has. It keeps the turn until {@link passTurn}.
 *
 * @param isEntitled - Set if the incident was given a turn before, and continues that work. It then gets a turn even above the limit,
 * and the next turn that ends is not given to another incident.
 */
export async function takeTurn(ports: TurnPorts, request: TurnRequest, isEntitled = false): Promise<boolean> {
  for (let conflicts = 0; conflicts < maxConflicts; conflicts++) {
    const { running, limit, buildWrite } = await loadTurns(ports, request);
    const others = running.filter(({ incident }) => incident !== request.incident);
    if (!isEntitled && others.length === running.length && running.length >= limit) return false;
    if (await tryWrite(ports.store, [buildWrite([...others, createTurn(request)])])) return true;
  }
  return false;
}

/** Builds the write that queues a review: by severity, then incidents without a plan, and then the oldest. */
export async function queueReview(
  store: Store,
  { tenant, id, triage, openedAt }: Incident,
  review: Omit<QueuedReview, 'incident'>,
  hasPlan: boolean,
): Promise<Write> {
  const rank = Severity.options.length - 1 - Severity.options.indexOf(triage?.severity ?? 'low');
  const key = keys.llmQueuedReview(tenant, [rank, Number(hasPlan), openedAt, id].join('#'));
  const stored = await loadItem(store, schemas.llmQueuedReview, key);
  return upsertItem(schemas.llmQueuedReview, key, stored, { ...review, incident: id });
}

/**
 * Builds the write that starts a review after a delay, because no model was available. It needs no turn until a model answers.
 *
 * @param failed - The workflow execution that found no model, and how many did so before it.
 */
export async function deferReview(
  store: Store,
  review: QueuedReview,
  { tenant, now }: Omit<TurnRequest, 'incident'>,
  failed: { execution: string; retries: number },
): Promise<Write[]> {
  // An execution asks the model again after an alert has joined. The same ID makes it start only one review.
  const id = nameReview(review, failed.execution);
  if ((await store.get(keys.outbox(tenant, review.incident, id))) !== undefined) return [];
  const groupWaitSeconds = Math.min(reviewDelaySeconds.first * 2 ** failed.retries, reviewDelaySeconds.max);
  return [buildStart(review, { tenant, now, id }, { groupWaitSeconds, retries: failed.retries + 1 })];
}

/**
 * Ends the turn of `incident`, if it has one, and gives each free turn to the first queued review, which it starts.
 * Whoever queues a review calls this afterwards, so that a turn that ended in the meantime does not stay idle.
 */
export async function passTurn(
  ports: TurnPorts,
  request: Omit<TurnRequest, 'incident'> & { incident?: string },
): Promise<void> {
  const { store } = ports;
  const { tenant, now } = request;
  let ending = request.incident;
  for (let reads = 0; reads < maxQueueReads; reads++) {
    const { running, limit, buildWrite } = await loadTurns(ports, request);
    const others = running.filter(({ incident }) => incident !== ending);
    const next = others.length < limit ? await findNextReview(store, tenant) : undefined;
    if (next === undefined) {
      if (others.length === running.length || (await tryWrite(store, [buildWrite(others)]))) return;
      continue;
    }
    const turn = createTurn({ incident: next.value.incident, now });
    const id = nameReview(next.value, now);
    const writes = (await isWanted(store, tenant, next.value))
      ? [buildWrite([...others, turn]), buildStart(next.value, { tenant, now, id })]
      : [buildWrite(others)];
    // The old turn is now gone. If the same incident gets a new one for its review, that must stay.
    if (await tryWrite(store, [deleteItem(next), ...writes])) ending = undefined;
  }
}

const createTurn = ({ incident, now }: Omit<TurnRequest, 'tenant'>): LlmTurn => ({
  incident,
  until: addSeconds(now, leaseSeconds),
});

/** Loads the turns that have not expired. `buildWrite` replaces them, unless they have changed since. */
async function loadTurns({ store, settings }: TurnPorts, { tenant, now }: Omit<TurnRequest, 'incident'>) {
  const key = keys.llmTurns(tenant);
  const stored = await loadItem(store, schemas.llmTurns, key);
  return {
    running: (stored?.value.running ?? []).filter(({ until }) => until > now),
    limit: (await settings.read(tenant, 'llm')).value.agent.maxConcurrent,
    buildWrite: (running: LlmTurn[]) => upsertItem(schemas.llmTurns, key, stored, { running }),
  };
}

async function findNextReview(store: Store, tenant: string) {
  // An entry that cannot be read must not block the others.
  const { items } = await store.query({ pk: keys.llmTurns(tenant).pk, prefix: prefixes.llmQueuedReview, limit: 10 });
  return parseList(schemas.llmQueuedReview, items)[0];
}

async function isWanted(store: Store, tenant: string, review: QueuedReview): Promise<boolean> {
  const stored = await loadItem(store, schemas.incident, keys.incident(tenant, review.incident)).catch(skipUnreadable);
  return stored !== undefined && needsReview(stored.value, review);
}

/** A review is of no use once a plan runs, the incident has ended or has the model's answer, or a newer investigation has started. */
export function needsReview(incident: Incident, { execution }: Pick<QueuedReview, 'execution'>): boolean {
  const { status, erasedAt, investigation, diagnosis } = incident;
  const isCurrent = erasedAt === undefined && (investigation?.execution ?? execution) === execution;
  return isCurrent && !hasLlmFinding(diagnosis) && ['open', 'waiting', 'escalated'].includes(status);
}

const nameReview = ({ incident, execution, clusterState }: QueuedReview, occasion: string): string =>
  `${incident}-review-${deriveId(execution, clusterState, occasion)}`;

function buildStart(
  { incident, execution, clusterState, refusals }: QueuedReview,
  { tenant, now, id }: Omit<TurnRequest, 'incident'> & { id: string },
  { groupWaitSeconds, retries } = { groupWaitSeconds: 0, retries: 0 },
): Write {
  const input = {
    groupWaitSeconds,
    review: { execution, retries },
    evidence: { result: { clusterState } },
    conversation: { result: { status: 'needed', refusals } },
  };
  return queueStart({ id, tenant, incident, at: now, machine: 'investigation', input });
}

/** Returns false if another writer was faster. */
async function tryWrite(store: Store, writes: readonly Write[]): Promise<boolean> {
  try {
    return (await store.write(writes)).ok;
  } catch (error) {
    if (error instanceof MendgateError && error.code === 'Contended') return false;
    throw error;
  }
}
