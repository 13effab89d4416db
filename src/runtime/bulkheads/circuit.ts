import {
  type BulkheadPolicy,
  bulkhead,
  CircuitState,
  ConsecutiveBreaker,
  circuitBreaker,
  handleWhenResult,
  isBulkheadRejectedError,
  isTaskCancelledError,
  TimeoutStrategy,
  timeout,
} from 'cockatiel';
import { NoResponseError, NotSentError } from '../../contracts/common/errors.ts';
import { secondsBetween } from '../../contracts/common/time.ts';
import type { OpenCircuit } from '../../contracts/store/items.ts';
import { isCurrent } from '../../core/incidents/backlog.ts';
import type { Ports } from '../../core/platform/ports/ports.ts';
import type { Key } from '../../core/platform/ports/storage.ts';
import { loadItem } from '../../core/platform/store/read.ts';
import { deleteItem, type Stored, schemas, upsertItem } from '../../core/platform/store/schemas.ts';

/** The limits that are the same for every target. */
export const defaultBulkheadLimits = {
  /** Concurrent reads of one target by one step. Further reads wait. */
  reads: 16,
  /** Concurrent writes and runbook commands. Further ones are refused, because one that waited would miss the kill switch. */
  writes: 256,
  /** Concurrent messages to one channel from all processes. Further ones are queued again. One process needs no such limit. */
  sharedSends: undefined as number | undefined,
  /** A target that does not answer a trivial request in this time is taken to be down. */
  pingSeconds: 10,
  /** Where an adapter does not say why a call failed, one that lasted this long is taken to have timed out. */
  slowFailureSeconds: 4,
};
export type BulkheadLimits = typeof defaultBulkheadLimits;

/** An external system, and when to stop calling it. */
export interface Target {
  /** As users see it, such as `cluster prod`. */
  name: string;
  /** Set if this part of the target can fail by itself. It then has its own circuit. */
  part?: string;
  /** Consecutive calls without a response that open the circuit. The default is 3, or 1 with a ping. */
  threshold?: number;
  /** How long an open circuit refuses calls before it lets one through. The default is 15. */
  pauseSeconds?: number;
  /**
   * Sends a trivial read. With it, a call that gets no response counts only if the ping gets none either, so one slow
   * operation does not open the circuit. It also tests an open circuit in place of the caller's request.
   */
  ping?(): Promise<unknown>;
}

/** One call to a target. */
export interface TargetCall<T> {
  run(): Promise<T>;
  /** The step that makes it. Each has its own limit, so a verification never waits behind evidence collection. */
  lane: string;
  /** Whether it is sent at once or refused. Other calls wait for their turn. */
  mustNotWait?: boolean;
  /** A backstop. Adapters have shorter limits of their own. */
  timeoutSeconds: number;
  /** Recognizes a missing response in a result or error other than `NoResponseError`. */
  isUnanswered?(outcome: PromiseSettledResult<T>, seconds: number): boolean;
}

/** How long a process relies on what it last read of a stored circuit. */
const refreshSeconds = 5;
/** After a longer call, a ping could outlast the Lambda function before the result is recorded. */
const maxSecondsBeforePing = 80;

const settle = async <T>(run: () => Promise<T>): Promise<PromiseSettledResult<T>> =>
  (await Promise.allSettled([Promise.try(run)]))[0];
const hasNoResponse = (outcome: PromiseSettledResult<unknown>): outcome is PromiseRejectedResult =>
  outcome.status === 'rejected' && outcome.reason instanceof NoResponseError;

/** Stops waiting after `seconds`. The result of the call is then unknown. */
const runWithTimeout = <T>({ name }: Target, seconds: number, run: () => Promise<T>): Promise<T> =>
  timeout(seconds * 1000, { strategy: TimeoutStrategy.Aggressive, abortOnReturn: false })
    .execute(run)
    .catch((error: unknown) => {
      if (!isTaskCancelledError(error)) throw error;
      throw new NoResponseError(`no response from ${name} within ${seconds} s`, 'Check that it is running.');
    });

// cockatiel times its pause with the wall clock of one process, so the stored circuit times it instead.
const createBreaker = ({ ping, threshold = ping ? 1 : 3 }: Target) =>
  circuitBreaker(
    handleWhenResult((isUnanswered) => isUnanswered === true),
    { breaker: new ConsecutiveBreaker(threshold), halfOpenAfter: Number.NEGATIVE_INFINITY },
  );

/**
 * The concurrency limits and the circuit breaker of one tenant's target. An open circuit is stored, so that every Lambda
 * instance respects it and users can see it. If the store fails, the circuit works within this process.
 */
export class Circuit {
  private readonly ports: Pick<Ports, 'store' | 'clock'>;
  private readonly key: Key;
  private readonly limits: BulkheadLimits;
  private readonly lanes = new Map<string, BulkheadPolicy>();
  private breaker: ReturnType<typeof createBreaker> | undefined;
  private open: OpenCircuit | undefined;
  private stored: Stored<OpenCircuit> | undefined;
  private refresh: { at: string; done: Promise<void> } | undefined;
  /** Why the last ping failed, if this process sent it. */
  private pingError: NoResponseError | undefined;
  private pinging: Promise<boolean> | undefined;

  constructor(ports: Pick<Ports, 'store' | 'clock'>, key: Key, limits: BulkheadLimits) {
    this.ports = ports;
    this.key = key;
    this.limits = limits;
  }

  /**
   * Makes a call, at most once.
   *
   * @throws NotSentError if the circuit is open or a call that must not wait would have to, and otherwise whatever the call throws.
   */
  async execute<T>(target: Target, call: TargetCall<T>): Promise<T> {
    const isTrial = await this.admit(target);
    const outcome = await this.getLane(call)
      .execute(async () => {
        // The circuit may have opened while this call was waiting.
        if (this.open !== undefined && !isTrial) throw this.refuse(this.open);
        return this.attempt(target, call);
      })
      .catch((error: unknown) => {
        if (!isBulkheadRejectedError(error)) throw error;
        throw new NotSentError(`${target.name} already has ${this.limits.writes} requests in progress`, 'Try again.');
      });
    if (outcome.status === 'rejected') throw outcome.reason;
    return outcome.value;
  }

  /**
   * Checks that the target may be called.
   *
   * @returns Whether the circuit is open, and the caller's request is the one that tests it.
   * @throws NotSentError if it may not.
   */
  async admit(target: Target): Promise<boolean> {
    await this.load();
    const { open } = this;
    if (open === undefined) return false;
    const now = this.ports.clock.now();
    if (!isCurrent(open, now)) {
      await this.close();
      return false;
    }
    const isPaused = Math.abs(secondsBetween(open.triedAt, now)) < (target.pauseSeconds ?? 15);
    if (isPaused || !(await this.save({ ...open, triedAt: now }))) throw this.refuse(open);
    if (target.ping === undefined) return true;
    await this.record(target, await this.isPingUnanswered(target));
    if (this.open !== undefined) throw this.refuse(open);
    return false;
  }

  /** Closes the circuit, because the target is known to respond. */
  async close(): Promise<void> {
    await this.load();
    const { stored } = this;
    this.open = this.stored = this.breaker = undefined;
    if (stored !== undefined) await settle(() => this.ports.store.write([deleteItem(stored)]));
  }

  private getLane({ lane, mustNotWait }: Pick<TargetCall<unknown>, 'lane' | 'mustNotWait'>): BulkheadPolicy {
    const name = mustNotWait ? `${lane} writes` : lane;
    const policy =
      this.lanes.get(name) ??
      (mustNotWait ? bulkhead(this.limits.writes) : bulkhead(this.limits.reads, Number.POSITIVE_INFINITY));
    this.lanes.set(name, policy);
    return policy;
  }

  private async attempt<T>(target: Target, call: TargetCall<T>): Promise<PromiseSettledResult<T>> {
    const startedAt = performance.now();
    const outcome = await settle(() => runWithTimeout(target, call.timeoutSeconds, call.run));
    const seconds = (performance.now() - startedAt) / 1000;
    const isUnanswered = hasNoResponse(outcome) || (call.isUnanswered?.(outcome, seconds) ?? false);
    if (!isUnanswered || target.ping === undefined) await this.record(target, isUnanswered);
    else if (this.open === undefined && seconds < maxSecondsBeforePing)
      await this.record(target, await this.isPingUnanswered(target));
    return outcome;
  }

  /** Calls that fail together share one ping. */
  private isPingUnanswered(target: Target): Promise<boolean> {
    this.pinging ??= settle(() => runWithTimeout(target, this.limits.pingSeconds, async () => target.ping?.()))
      .then((outcome) => {
        this.pingError = hasNoResponse(outcome) ? outcome.reason : undefined;
        return this.pingError !== undefined;
      })
      .finally(() => {
        this.pinging = undefined;
      });
    return this.pinging;
  }

  private async record(target: Target, isUnanswered: boolean): Promise<void> {
    if (this.open !== undefined && !isUnanswered) return this.close();
    const now = this.ports.clock.now();
    this.breaker ??= createBreaker(target);
    const { breaker } = this;
    await breaker.execute(() => isUnanswered);
    if (!isUnanswered || (this.open === undefined && breaker.state === CircuitState.Closed)) return;
    if (this.open?.triedAt !== now)
      await this.save({ target: target.name, since: this.open?.since ?? now, triedAt: now });
  }

  private async load(): Promise<void> {
    const { store, clock } = this.ports;
    const now = clock.now();
    if (this.refresh === undefined || Math.abs(secondsBetween(this.refresh.at, now)) >= refreshSeconds) {
      const before = this.open;
      const done = settle(() => loadItem(store, schemas.circuit, this.key)).then((outcome) => {
        if (outcome.status === 'rejected' || this.open !== before) return;
        const wasClosedElsewhere = this.stored !== undefined && outcome.value === undefined;
        if (wasClosedElsewhere) this.open = this.breaker = undefined;
        this.stored = outcome.value;
        this.open = outcome.value?.value ?? this.open;
      });
      this.refresh = { at: now, done };
    }
    await this.refresh.done;
  }

  /** Returns false if another process changed the stored circuit first. */
  private async save(value: OpenCircuit): Promise<boolean> {
    const { key, stored } = this;
    this.open = value;
    const outcome = await settle(() => this.ports.store.write([upsertItem(schemas.circuit, key, stored, value)]));
    if (outcome.status === 'rejected') return true;
    if (outcome.value.ok) this.stored = { key, rev: (stored?.rev ?? 0) + 1, value };
    // After a conflict, or if it was closed meanwhile, the next call reads what is stored.
    if (!outcome.value.ok || this.open === undefined) this.refresh = undefined;
    return outcome.value.ok;
  }

  private refuse({ target, since }: OpenCircuit): NotSentError {
    const reason = this.pingError === undefined ? '' : ` (${this.pingError.message})`;
    return new NotSentError(
      `${target} has not responded since ${since}, so the request was not sent${reason}`,
      this.pingError?.hint ?? 'Check that it is running and reachable. Requests resume by themselves once it responds.',
    );
  }
}
