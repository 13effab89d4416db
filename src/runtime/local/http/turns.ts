import { setImmediate, setTimeout } from 'node:timers/promises';

/** A turn of the event loop that lasts longer is followed by a pause. */
const longTurnMs = 20;
const pausePerBusyMs = 0.25;

/**
 * Returns a function that waits until a request may be handled. Each queue starts one request per turn of the event loop.
 * The work of one request is bounded, but requests that arrive together would otherwise run with nothing in between.
 */
export function createRequestTurns(): (queue: string) => Promise<void> {
  const tails = new Map<string, Promise<void>>();
  return (queue) => {
    const turn = tails.get(queue) ?? Promise.resolve();
    const tail = turn.then(yieldToOthers).then(() => {
      if (tails.get(queue) === tail) tails.delete(queue);
    });
    tails.set(queue, tail);
    return turn;
  };
}

async function yieldToOthers(): Promise<void> {
  const startedAt = performance.now();
  await setImmediate();
  const busyMs = performance.now() - startedAt;
  // Node accepts one connection per turn, so a new client needs many turns to get past those that are waiting.
  if (busyMs > longTurnMs) await setTimeout(busyMs * pausePerBusyMs);
}
