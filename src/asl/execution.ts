import { formatTimestamp } from './timestamp.ts';

/** The persisted state of an execution. Timestamps use the `toISOString` format, so they sort chronologically. */
export interface Execution {
  /** `${machine}:${name}` */
  id: string;
  machine: string;
  name: string;
  /** Starts at 1 and increases with every save. */
  revision: number;
  /** `timed-out` is reserved for state machine timeouts. An uncaught state timeout results in `failed`, as on AWS. */
  status: 'running' | 'succeeded' | 'failed' | 'timed-out' | 'aborted';
  startedAt: string;
  /** Current state. */
  state: string;
  /** When the current state was entered. Retries do not change it. */
  enteredAt: string;
  /** JSON text of the raw input of the current state. */
  input: string;
  /** JSON text. */
  executionInput: string;
  /**
   * - `ready`: can run now.
   * - `calling`: has a task token, but the handler may not have been called yet.
   * - `waiting`: is waiting for a callback.
   * - `sleeping`: is in a Wait state or a retry delay.
   * - `ended`: has finished.
   */
  phase: 'ready' | 'calling' | 'waiting' | 'sleeping' | 'ended';
  /** When to resume if sleeping. Otherwise, the deadline of the running task. */
  wakeAt?: string;
  token?: string;
  /** Retry counts of the current state, by retrier index. A missing count is 0. */
  retries: number[];
  /** JSON text. */
  output?: string;
  error?: string;
  cause?: string;
  endedAt?: string;
}

/**
 * Persists executions. Every method must be atomic and synchronous.
 *
 * @see test/support/port-contracts/execution-store-contract.ts
 */
export interface ExecutionStore {
  /** Returns false if the ID already exists. */
  create(row: Execution): boolean;
  get(id: string): Execution | undefined;
  /** Compare-and-swap. Returns false unless the stored revision is `row.revision - 1`. */
  save(row: Execution): boolean;
  /** Finds an execution by its current task token. */
  byToken(token: string): Execution | undefined;
  /** Lists running executions that are ready, calling or past `wakeAt`, ordered by `startedAt` and then ID. */
  due(now: string, limit: number): string[];
  /** Returns the earliest `wakeAt` of all running executions. */
  nextWake(): string | undefined;
}

/** Returns the next revision of a row, without the token and deadline of the current attempt. */
function nextRevision(row: Execution): Execution {
  return {
    id: row.id,
    machine: row.machine,
    name: row.name,
    revision: row.revision + 1,
    status: 'running',
    startedAt: row.startedAt,
    state: row.state,
    enteredAt: row.enteredAt,
    input: row.input,
    executionInput: row.executionInput,
    phase: 'ready',
    retries: row.retries,
  };
}

/** The deadline of a task attempt, if it has one. */
export type Deadline = Pick<Execution, 'wakeAt'>;

/** Moves an execution to another state and resets its retry counts. */
export const enterState = (row: Execution, state: string, input: string, now: string): Execution => ({
  ...nextRevision(row),
  state,
  input,
  enteredAt: now,
  retries: [],
});

/** Makes the current state runnable again after a retry delay. */
export const markReady = (row: Execution): Execution => nextRevision(row);

/** Records the deadline of a request-response task before it is called. */
export const setDeadline = (row: Execution, deadline: Deadline): Execution => ({
  ...nextRevision(row),
  ...deadline,
});

/** Records the token and deadline of a callback task before it is called. */
export const markCalling = (row: Execution, token: string, deadline: Deadline): Execution => ({
  ...nextRevision(row),
  phase: 'calling',
  token,
  ...deadline,
});

/** Starts waiting for a callback, keeping the token and deadline. */
export const markWaiting = (row: Execution): Execution => ({ ...row, revision: row.revision + 1, phase: 'waiting' });

/** Suspends an execution until a time in epoch milliseconds. */
export const markSleeping = (row: Execution, until: number, retries = row.retries): Execution => ({
  ...nextRevision(row),
  phase: 'sleeping',
  wakeAt: formatTimestamp(until),
  retries,
});

/** Ends an execution with the given JSON output. */
export const markSucceeded = (row: Execution, output: string, now: string): Execution => ({
  ...nextRevision(row),
  status: 'succeeded',
  phase: 'ended',
  output,
  endedAt: now,
});

/** Ends an execution with an error. */
export const markFailed = (
  row: Execution,
  error: string,
  cause: string,
  now: string,
  status: 'failed' | 'aborted' = 'failed',
): Execution => ({ ...nextRevision(row), status, phase: 'ended', error, cause, endedAt: now });
