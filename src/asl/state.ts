import type { Catcher, Retrier } from './definition.ts';
import type { Json } from './json.ts';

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

/** A compiled state. Its methods are pure and throw only StateError. */
export interface State {
  /** Set only for Task states. */
  readonly task?: { readonly functionName: string; readonly waitsForToken: boolean };
  readonly retry?: readonly Retrier[];
  readonly catch?: readonly Catcher[];
  enter(frame: StateFrame): StateCommand;
  /** Called when a `sleep` command ends. Without this method, the sleep was a retry delay. */
  wake?(frame: StateFrame): StateCommand;
  /** Called with the result of a `call` command. */
  finish?(frame: StateFrame, result: Json): StateCommand;
}
