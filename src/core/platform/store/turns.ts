// Limits how many processes work on one target at a time, and lets a target rest after a slow or failed answer.
import { addSeconds, type Instant } from '../../../contracts/common/time.ts';
import type { Turns } from '../../../contracts/store/items.ts';
import type { Ports } from '../ports/ports.ts';
import type { Key } from '../ports/storage.ts';
import { loadItem } from './read.ts';
import { schemas, upsertItem } from './schemas.ts';

type TurnPorts = Pick<Ports, 'store' | 'clock'>;

/** Asks for a turn. */
export interface TurnRequest {
  /** Identifies the work, so that a retry continues its turn. */
  id: string;
  /** The turn is refused while this many others have one. */
  limit: number;
  /** After this time, a holder is taken to have crashed. */
  leaseSeconds: number;
  /** Its place in the queue, lowest first. Without one, it gets a turn only if nobody waits, and does not join the queue. */
  order?: string | undefined;
  /** Set if only work that is in progress can keep it waiting. */
  skipsRest?: boolean | undefined;
}

/** A waiting request asks again after a second for each that is ahead of it, so a long queue causes few requests. */
const waitSeconds = { min: 2, max: 120 };
/** A request that is this late is skipped until it asks again. */
const lateSeconds = 15;
/** Bounds the size of the item. */
const maxWaiting = 500;
const maxConflicts = 8;

/** Runs `work` in a turn. If there is none, it returns the time after which to call it again. */
export async function runInTurn<T>(
  ports: TurnPorts,
  key: Key,
  request: TurnRequest,
  work: () => Promise<T>,
): Promise<{ result: T } | { waitSeconds: number }> {
  const seconds = await requestTurn(ports, [key], request);
  if (seconds !== 0) return { waitSeconds: seconds };
  try {
    return { result: await work() };
  } finally {
    await endTurn(ports, [key], request.id);
  }
}

/**
 * Takes a turn on all of the keys, or on none. A request joins the queue only of the keys that refuse it, so that it
 * holds up nobody on the others.
 *
 * @returns Zero if the request has its turn, and otherwise the seconds after which to ask again.
 */
export async function requestTurn(ports: TurnPorts, keys: readonly Key[], request: TurnRequest): Promise<number> {
  const { id, order, leaseSeconds } = request;
  const output = await update(ports, keys, (stored, now) => {
    const others = stored.map((turns) => selectOthers(turns, id, now));
    const waits = others.map((turns) => getWaitSeconds(turns, request));
    const seconds = Math.max(0, ...waits);
    if (seconds === 0) {
      const holder = { id, until: addSeconds(now, leaseSeconds) };
      return { output: 0, next: others.map((turns) => ({ ...turns, holders: [...turns.holders, holder] })) };
    }
    if (order === undefined) return { output: seconds };
    const entry = { id, order, until: addSeconds(now, seconds + lateSeconds) };
    return { output: seconds, next: others.map((turns, index) => (waits[index] ? join(turns, entry) : turns)) };
  });
  return output ?? waitSeconds.min;
}

/**
 * Ends a turn, or the wait for one. It does not throw, because the work is done and a lease ends by itself.
 *
 * @param restSeconds - For how long the turn stays taken.
 */
export async function endTurn(ports: TurnPorts, keys: readonly Key[], id: string, restSeconds = 0): Promise<void> {
  await update(ports, keys, (stored, now) => {
    const rests = restSeconds > 0 ? [{ id, until: addSeconds(now, restSeconds), isResting: true as const }] : [];
    const others = stored.map((turns) => selectOthers(turns, id, now));
    return { output: null, next: others.map((turns) => ({ ...turns, holders: [...turns.holders, ...rests] })) };
  }).catch(() => undefined);
}

const selectOthers = ({ holders, waiting }: Turns, id: string, now: Instant): Turns => ({
  holders: holders.filter((other) => other.id !== id && other.until > now),
  waiting: waiting.filter((other) => other.id !== id && other.until > now),
  usedOn: now.slice(0, 10),
});

function getWaitSeconds({ holders, waiting }: Turns, { limit, order, skipsRest }: TurnRequest): number {
  const taken = holders.filter(({ isResting }) => !(isResting && skipsRest)).length;
  const ahead = waiting.filter((other) => order === undefined || other.order < order).length;
  if (order === undefined ? ahead === 0 && taken < limit : taken + ahead < limit) return 0;
  return Math.min(Math.max(ahead, waitSeconds.min), waitSeconds.max);
}

const join = (turns: Turns, entry: Turns['waiting'][number]): Turns => ({
  ...turns,
  waiting: [...turns.waiting, entry].sort((a, b) => (a.order < b.order ? -1 : 1)).slice(0, maxWaiting),
});

/** Returns undefined if every attempt conflicts. */
async function update<T>(
  { store, clock }: TurnPorts,
  keys: readonly Key[],
  change: (turns: Turns[], now: Instant) => { output: T; next?: Turns[] },
): Promise<T | undefined> {
  const unused: Turns = { holders: [], waiting: [] };
  for (let conflicts = 0; conflicts < maxConflicts; conflicts++) {
    if (conflicts > 0) await store.backOff?.(conflicts);
    const stored = await Promise.all(keys.map((key) => loadItem(store, schemas.turns, key)));
    const { output, next } = change(
      stored.map((item) => item?.value ?? unused),
      clock.now(),
    );
    if (next === undefined) return output;
    const writes = keys.map((key, index) => upsertItem(schemas.turns, key, stored[index], next[index] ?? unused));
    if ((await store.write(writes)).ok) return output;
  }
  return undefined;
}
