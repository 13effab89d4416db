// Waits within a step for a turn on a target. The turns are in the store, so they hold for all processes together.
import { randomUUID } from 'node:crypto';
import { addSeconds, secondsBetween } from '../../contracts/common/time.ts';
import type { Ports } from '../../core/platform/ports/ports.ts';
import type { Key } from '../../core/platform/ports/storage.ts';
import { endTurn, requestTurn, type TurnRequest } from '../../core/platform/store/turns.ts';

/** A call that needs a turn. */
export interface QueuedCall<T> extends Omit<TurnRequest, 'id'> {
  keys: readonly Key[];
  /** With zero, the call is made at once or not at all. */
  maxWaitSeconds: number;
  run(): Promise<T>;
  /** Returns for how long the turn stays taken after a call that took `seconds`. */
  getRestSeconds(outcome: PromiseSettledResult<T>, seconds: number): number;
}

interface Sleeper {
  keys: readonly Key[];
  order: string;
  wake(sleptSeconds: number): void;
}

/** A turn that another process ends is seen only by asking again. */
const maxSleepSeconds = 5;

/** The calls of one process that wait for turns. */
export class TurnQueue {
  private readonly ports: Pick<Ports, 'store' | 'clock' | 'timer'>;
  private readonly sleepers = new Set<Sleeper>();

  constructor(ports: Pick<Ports, 'store' | 'clock' | 'timer'>) {
    this.ports = ports;
  }

  /** Makes a call in its turn. Returns undefined, without having made it, if the turn did not come in time. */
  async execute<T>(call: QueuedCall<T>): Promise<{ result: T } | undefined> {
    const { clock } = this.ports;
    const id = randomUUID();
    if (!(await this.waitForTurn(id, call))) {
      if (call.order !== undefined) await this.end(id, call.keys);
      return undefined;
    }
    const startedAt = clock.now();
    const [outcome] = await Promise.allSettled([Promise.try(call.run)]);
    await this.end(id, call.keys, call.getRestSeconds(outcome, secondsBetween(startedAt, clock.now())));
    if (outcome.status === 'rejected') throw outcome.reason;
    return { result: outcome.value };
  }

  private async waitForTurn<T>(id: string, call: QueuedCall<T>): Promise<boolean> {
    const { store, clock, timer } = this.ports;
    const startedAt = clock.now();
    let sleptSeconds = 0;
    // Time that was slept has passed, also if the clock stands still or was set back.
    const getWaitedSeconds = () => Math.max(sleptSeconds, secondsBetween(startedAt, clock.now()));
    const ports = { store, clock: { now: () => addSeconds(startedAt, getWaitedSeconds()) } };
    for (;;) {
      // The call is listed before it asks, so that it cannot miss a turn that ends meanwhile.
      const { promise: woken, resolve: wake } = Promise.withResolvers<number>();
      const sleeper = { keys: call.keys, order: call.order ?? startedAt, wake };
      this.sleepers.add(sleeper);
      try {
        const wait = await requestTurn(ports, call.keys, { ...call, id });
        const seconds = Math.min(wait, maxSleepSeconds, call.maxWaitSeconds - getWaitedSeconds());
        if (seconds <= 0) return wait === 0;
        sleptSeconds += await Promise.race([woken, timer.sleep(seconds).then(() => seconds)]);
      } finally {
        this.sleepers.delete(sleeper);
      }
    }
  }

  /** Also wakes the call of this process that is next for each key. */
  private async end(id: string, keys: readonly Key[], restSeconds = 0): Promise<void> {
    await endTurn(this.ports, keys, id, restSeconds);
    for (const { pk, sk } of keys) {
      const [next] = [...this.sleepers]
        .filter((other) => other.keys.some((key) => key.pk === pk && key.sk === sk))
        .sort((a, b) => a.order.localeCompare(b.order));
      if (next && this.sleepers.delete(next)) next.wake(0);
    }
  }
}
