// Decides when the node is disturbed. Concurrent trials share the node and Prometheus, so they share each disturbance.
import * as z from 'zod';
import { createRandom } from '../random.ts';

/** A period in which the pods lacked CPU, or Prometheus was stopped. Times are milliseconds since the epoch. */
export const Disturbance = z.strictObject({ kind: z.enum(['cpu', 'prometheus']), start: z.number(), end: z.number() });
export type Disturbance = z.infer<typeof Disturbance>;

/** Containers that their liveness probes restarted need this long after a disturbance to serve again. */
export const settleMs = 60_000;

/** The least time between two disturbances, in which fixes can be verified. */
export const calmMs = 240_000;

/** A plan is approved this long before a disturbance. All are shorter than the shortest verification. */
const leadSeconds = [15, 20, 30, 40];

const durationSeconds = { cpu: [45, 60, 90, 120], prometheus: [90, 120, 150] };

/** The disturbances of a run. It has no clock and disturbs nothing itself. */
export class DisturbanceSchedule {
  /** Oldest first. The last one may not have begun. */
  readonly disturbances: Disturbance[] = [];
  readonly #seed: string;
  readonly #kinds: readonly Disturbance['kind'][];
  #calmHolders = 0;

  /** @param kinds - They take turns, in an order that is drawn from the seed. */
  constructor(seed: string, kinds: readonly Disturbance['kind'][]) {
    this.#seed = seed;
    this.#kinds = createRandom(`${seed} disturbances`).shuffle(kinds);
  }

  /** When the last disturbance ended or will end. */
  get lastEnd(): number {
    return this.disturbances.at(-1)?.end ?? -Infinity;
  }

  /** Schedules no further disturbance until the result is disposed. One that is already scheduled still happens. */
  holdCalm(): Disposable {
    this.#calmHolders++;
    const hold = new DisposableStack();
    hold.defer(() => void this.#calmHolders--);
    return hold;
  }

  /** Schedules a disturbance if one is allowed, and returns whether the plan of this case should be approved now. */
  requestApproval(caseId: string, now: number): boolean {
    const earliestStart = now + Math.max(...leadSeconds) * 1000;
    if (this.#calmHolders === 0 && earliestStart >= this.lastEnd + calmMs) this.#add(earliestStart);
    const remainingMs = (this.disturbances.at(-1)?.start ?? -Infinity) - now;
    const leadMs = createRandom(`${this.#seed} ${caseId} lead`).pick(leadSeconds) * 1000;
    return remainingMs > 0 && remainingMs <= leadMs;
  }

  #add(start: number): void {
    const round = this.disturbances.length;
    const kind = this.#kinds[round % this.#kinds.length] ?? 'cpu';
    const seconds = createRandom(`${this.#seed} disturbance ${round}`).pick(durationSeconds[kind]);
    this.disturbances.push({ kind, start, end: start + seconds * 1000 });
  }
}
