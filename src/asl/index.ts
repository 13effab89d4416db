/** An Amazon States Language interpreter. Each execution is stored as one row and can resume after any transition. */
export { createEngine, type Engine } from './engine.ts';
export { InvalidDefinitionError } from './errors.ts';
export type { Execution, ExecutionStore } from './execution.ts';
export { loadMachine, type StateMachine } from './load-machine.ts';
export type { EngineOptions } from './options.ts';
