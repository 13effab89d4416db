import type { ExecutionStore } from './execution.ts';
import type { StateMachine } from './load-machine.ts';

/** The definitions, task handlers and dependencies of an engine. */
export interface EngineOptions {
  /** State machines by name. */
  machines: Record<string, StateMachine>;
  executions: ExecutionStore;
  /** Task handlers by FunctionName, after substitution. */
  tasks: Record<string, (payload: unknown) => Promise<unknown>>;
  clock: { now(): string };
  /** Generates a unique task token. */
  tokens: () => string;
  /** Returns a number in [0, 1). Used only for JitterStrategy FULL. */
  random: () => number;
}
