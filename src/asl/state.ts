import type { Catcher, Retrier } from './error-handling.ts';
import type { DefinitionLocation } from './errors.ts';
import type { Json, JsonObject } from './json.ts';

/** The data available while a state is evaluated. */
export interface StateFrame {
  /** The raw input. */
  readonly input: Json;
  /** The context object, `$$`. */
  readonly context: Json;
  /** Epoch milliseconds. */
  readonly enteredAt: number;
}

/** The action that the engine takes after evaluating a state. */
export type StateCommand =
  | { kind: 'transition'; next: string; output: Json }
  | { kind: 'succeed'; output: Json }
  | { kind: 'fail'; error: string; cause: string }
  | { kind: 'sleep'; until: number }
  | { kind: 'call'; payload: Json; timeoutSeconds?: number };

/** A state that another state can transition to. */
export interface TransitionTarget {
  readonly state: string;
  /** Where the reference appears in the definition. */
  readonly location: DefinitionLocation;
}

/** A compiled state. Its methods are pure and throw only StateError. */
export interface State {
  readonly targets: readonly TransitionTarget[];
  /** Whether the execution can end in this state. */
  readonly isTerminal: boolean;
  readonly retry: readonly Retrier[];
  readonly catch: readonly Catcher[];
  /** Set only for Task states. */
  readonly task?: { readonly functionName: string; readonly waitsForToken: boolean };
  enter(frame: StateFrame): StateCommand;
  /** Called when a `sleep` command ends. Without this method, the sleep was a retry delay. */
  wake?(frame: StateFrame): StateCommand;
  /** Called with the result of a `call` command. */
  finish?(frame: StateFrame, result: Json): StateCommand;
}

/** Compiles a state and reports problems to `location`. The result is valid only if there were none. */
export type StateLoader = (raw: JsonObject, location: DefinitionLocation) => State;
