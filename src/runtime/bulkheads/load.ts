// How much load Mendgate puts on a user's services and evidence sources, in all incidents and processes together.
import { MendgateError, PostponedError } from '../../contracts/common/errors.ts';
import { addSeconds, type Instant } from '../../contracts/common/time.ts';
import type { EvidenceClient } from '../../core/platform/ports/evidence-sources.ts';
import type { ServiceTurn } from '../../core/platform/ports/probes.ts';
import { deriveId } from '../../core/platform/store/hash.ts';
import { keys } from '../../core/platform/store/keys.ts';
import type { QueuedCall, TurnQueue } from './turn-queue.ts';

/** Where a caller waits for its turns. */
export interface Turnstile {
  tenant: string;
  queue: TurnQueue;
  now(): Instant;
}

/** Slow requests take at most this share of the time of one of a service's workers. */
const workerShare = 0.2;
/** A service does not rest after an answer that was faster. */
const slowAnswerSeconds = 0.5;
/** A longer rest would delay the news that a service works again. */
const maxRestSeconds = 45;
/** A request that was given up is assumed to keep its worker for twice as long as it was open, and at least this long. */
const minAbandonedSeconds = 2;
/** A lease outlasts its call's own time limit by this much. */
const spareSeconds = 30;
/** Routine work lets other work go first for this long, and not for longer, so that it gets its turn too. */
const deferenceSeconds = 60;

/** Implements `takeTurn` of the ports that send requests to services. */
export async function takeServiceTurn<T>(
  { tenant, queue, now }: Turnstile,
  turn: ServiceTurn<T>,
  run: () => Promise<T>,
): Promise<T> {
  const { names, purpose, maxWaitSeconds, timeoutSeconds } = turn;
  const order = { fix: '', incident: now(), routine: addSeconds(now(), deferenceSeconds) }[purpose];
  const call: QueuedCall<T> = {
    keys: [...new Set(names)].map((name) => keys.serviceTurns(tenant, deriveId(name))),
    limit: 1,
    leaseSeconds: timeoutSeconds + spareSeconds,
    order: maxWaitSeconds > 0 ? order : undefined,
    skipsRest: purpose === 'fix',
    maxWaitSeconds,
    run,
    getRestSeconds: (outcome, seconds) => (purpose === 'fix' ? 0 : getServiceRest(turn, outcome, seconds)),
  };
  // A request that hangs must not keep an approved fix from running.
  const lastCall = { ...call, limit: Number.POSITIVE_INFINITY, maxWaitSeconds: 0 };
  const sent = (await queue.execute(call)) ?? (purpose === 'fix' ? await queue.execute(lastCall) : undefined);
  if (sent !== undefined) return sent.result;
  throw new PostponedError(
    'not sent, because the service is slow or Mendgate has other requests to it',
    'Mendgate sends one request at a time to a service, and pauses after a slow one. Try again later.',
  );
}

function getServiceRest<T>(turn: ServiceTurn<T>, outcome: PromiseSettledResult<T>, seconds: number): number {
  const durations = (outcome.status === 'fulfilled' && turn.listDurations?.(outcome.value)) || [seconds];
  const toWork = (duration: number) =>
    duration >= 0.9 * turn.timeoutSeconds ? Math.max(2 * duration, minAbandonedSeconds) : duration;
  const workSeconds = durations.reduce((sum, duration) => sum + toWork(duration), 0);
  return workSeconds < slowAnswerSeconds ? 0 : Math.min(workSeconds / workerShare - seconds, maxRestSeconds);
}

/** The reads that one source gets at once. A diagnosis cannot take them all, so that no verification waits for a storm. */
const maxReads = { database: { diagnosis: 1, other: 2 }, other: { diagnosis: 3, other: 4 } };
/** These vendors limit the rate themselves, and their load does not reach the user's systems. */
const hostedTypes: ReadonlySet<string> = new Set(['cloudwatch', 'datadog']);
const sourceSeconds = { maxWait: 60, lease: 60, slow: 5, restAfterFailure: 2 };

/**
 * Reads an evidence source in a turn. After a slow read, the turn stays taken for as long again.
 *
 * @param read - `name` is the source as users see it.
 * @throws PostponedError if the source had no free turn for a minute.
 */
export async function takeSourceTurn<T>(
  { tenant, queue }: Turnstile,
  { type, address, database }: EvidenceClient,
  { name, isDiagnosis }: { name: string; isDiagnosis: boolean },
  run: () => Promise<T>,
): Promise<T> {
  if (hostedTypes.has(type)) return run();
  const read = await queue.execute({
    keys: [keys.sourceTurns(tenant, deriveId(address ?? name))],
    limit: maxReads[database ? 'database' : 'other'][isDiagnosis ? 'diagnosis' : 'other'],
    leaseSeconds: sourceSeconds.lease,
    maxWaitSeconds: sourceSeconds.maxWait,
    run,
    getRestSeconds(outcome, seconds) {
      if (seconds >= sourceSeconds.slow) return Math.min(seconds, maxRestSeconds);
      return outcome.status === 'rejected' && isOverloaded(outcome.reason) ? sourceSeconds.restAfterFailure : 0;
    },
  });
  if (read !== undefined) return read.result;
  throw new PostponedError(`${name} is busy with Mendgate's other reads`, 'Try again later.');
}

/** A source that does not respond at all has its circuit opened instead. */
const isOverloaded = (error: unknown): boolean =>
  error instanceof MendgateError && [429, 502, 503, 504].includes(Number(error.extra.httpStatus));
