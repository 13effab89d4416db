import type { Store } from '../../../src/core/platform/ports/storage.ts';

/** An operation that pauses before each store call. */
export interface SteppedWorker<T> {
  /** Runs the next call and waits for the next pause. Returns false if the operation has already finished. */
  step(): Promise<boolean>;
  /** Runs the remaining calls and returns the outcome. */
  end(): Promise<{ value: T } | { thrown: unknown }>;
}

export function createSteppedWorker<T>(store: Store, work: (store: Store) => Promise<T>): SteppedWorker<T> {
  const pending: (() => Promise<void>)[] = [];
  let finished = false;
  let wake = (): void => {};
  const gated = <A extends unknown[], R>(call: (...args: A) => Promise<R>) => {
    return (...args: A): Promise<R> =>
      new Promise<R>((resolve, reject) => {
        pending.push(() => call(...args).then(resolve, reject));
        wake();
      });
  };
  const gatedStore: Store = {
    get: gated((key) => store.get(key)),
    query: gated((query) => store.query(query)),
    queryIndex: gated((query) => store.queryIndex(query)),
    write: gated((writes) => store.write(writes)),
  };
  const outcome = work(gatedStore)
    .then(
      (value) => ({ value }),
      (error: unknown) => ({ thrown: error }),
    )
    .finally(() => {
      finished = true;
      wake();
    });
  const waitUntilBlocked = async (): Promise<void> => {
    while (pending.length === 0 && !finished)
      await new Promise<void>((resolve) => {
        wake = resolve;
      });
  };
  async function step(): Promise<boolean> {
    await waitUntilBlocked();
    const next = pending.shift();
    if (next === undefined) return false;
    await next();
    await waitUntilBlocked();
    return true;
  }
  return {
    step,
    async end() {
      while (await step());
      return outcome;
    },
  };
}

/** Runs `first` calls of one worker and `second` calls of the other, then finishes both in that order. */
export async function interleave<A, B>(
  [workerA, workerB]: readonly [SteppedWorker<A>, SteppedWorker<B>],
  [first, second]: readonly [number, number],
): Promise<[Awaited<ReturnType<SteppedWorker<A>['end']>>, Awaited<ReturnType<SteppedWorker<B>['end']>>]> {
  for (let call = 0; call < first; call++) await workerA.step();
  for (let call = 0; call < second; call++) await workerB.step();
  const a = await workerA.end();
  return [a, await workerB.end()];
}
