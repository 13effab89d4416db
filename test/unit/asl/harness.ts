import {
  createEngine,
  type Engine,
  type EngineOptions,
  type Execution,
  type ExecutionStore,
  loadMachine,
} from '../../../src/asl/index.ts';
import { createMemoryExecutionStore } from './memory-execution-store.ts';

const invoke = 'arn:aws:states:::lambda:invoke';
const invokeWithToken = `${invoke}.waitForTaskToken`;
export const start = Date.UTC(2026, 0, 1);
export const atSecond = (second: number): string => new Date(start + second * 1000).toISOString();

export type States = Record<string, Record<string, unknown>>;
export type Tasks = EngineOptions['tasks'];

/** A task state that calls `name` with its input. */
export const task = (name: string, overrides: Record<string, unknown> = {}): Record<string, unknown> => ({
  Type: 'Task',
  Resource: invoke,
  Parameters: { FunctionName: name, 'Payload.$': '$' },
  End: true,
  ...overrides,
});

/** A Task state that waits up to 60 seconds for a callback. */
export const callbackTask = (name: string, overrides: Record<string, unknown> = {}): Record<string, unknown> => ({
  Type: 'Task',
  Resource: invokeWithToken,
  Parameters: { FunctionName: name, Payload: { 'token.$': '$$.Task.Token' } },
  TimeoutSeconds: 60,
  End: true,
  ...overrides,
});

export interface EngineHarness {
  engine: Engine;
  store: ExecutionStore;
  clock: { ms: number; now(): string };
  /** Runs all due transitions, advancing virtual time up to `until` seconds. */
  drain(until?: number): Promise<void>;
  row(): Execution;
}

export interface HarnessOptions {
  tasks?: Tasks;
  store?: ExecutionStore;
  clock?: EngineHarness['clock'];
  tokens?: () => string;
  random?: () => number;
}

export function virtualClock(): EngineHarness['clock'] {
  return {
    ms: start,
    now() {
      return new Date(this.ms).toISOString();
    },
  };
}

/** Creates an engine with a virtual clock and one state machine, `m`, which starts at the first state. */
export function createHarness(states: States, options: HarnessOptions = {}): EngineHarness {
  const machine = loadMachine({ StartAt: Object.keys(states)[0], States: states });
  const store = options.store ?? createMemoryExecutionStore();
  const clock = options.clock ?? virtualClock();
  let tokenCount = 0;
  const engine = createEngine({
    machines: { m: machine },
    executions: store,
    tasks: options.tasks ?? {},
    clock,
    tokens:
      options.tokens ??
      (() => {
        tokenCount += 1;
        return `token-${tokenCount}`;
      }),
    random: options.random ?? (() => 0.5),
  });
  return {
    engine,
    store,
    clock,
    async drain(until = 0) {
      for (;;) {
        for (let ids = engine.due(); ids.length > 0; ids = engine.due()) for (const id of ids) await engine.advance(id);
        const wake = store.nextWake();
        if (wake === undefined || Date.parse(wake) > start + until * 1000) return;
        clock.ms = Math.max(clock.ms, Date.parse(wake));
      }
    },
    row() {
      const row = store.get('m:e');
      if (row === undefined) throw new Error('start the execution e first');
      return row;
    },
  };
}

export interface Outcome {
  status: Execution['status'];
  output?: unknown;
  error?: string;
  cause?: string;
  state: string;
}

/** Runs execution `e` until it ends or `until` virtual seconds have passed. */
export async function run(
  states: States,
  input: unknown,
  options: HarnessOptions & { until?: number } = {},
): Promise<Outcome> {
  const harness = createHarness(states, options);
  harness.engine.start('m', 'e', input);
  await harness.drain(options.until ?? 1_000_000);
  return toOutcome(harness.row());
}

function toOutcome(row: Execution): Outcome {
  const { status, state, output, error, cause } = row;
  return {
    status,
    state,
    ...(output === undefined ? {} : { output: JSON.parse(output) }),
    ...(error === undefined ? {} : { error }),
    ...(cause === undefined ? {} : { cause }),
  };
}
