import type { DefinitionLocation } from '../errors.ts';
import { checkMutuallyExclusive, readString } from '../fields.ts';
import type { Json, JsonObject } from '../json.ts';
import type { StateCommand, TransitionTarget } from '../state.ts';

/** The compiled `Next` or `End` field of a state. */
export interface Transition {
  readonly targets: readonly TransitionTarget[];
  readonly isTerminal: boolean;
  /** Moves to the next state or ends the execution. */
  leave(output: Json): StateCommand;
}

/** Parses `Next` and `End`. Every state except Choice, Succeed and Fail must have exactly one of them. */
export function loadTransition(raw: JsonObject, location: DefinitionLocation): Transition {
  const next = readString(raw, 'Next', location);
  checkMutuallyExclusive(raw, 'Next', 'End', location);
  if (raw.End !== undefined && raw.End !== true) location.child('End').report('End must be true if present');
  if (raw.Next === undefined && raw.End === undefined) location.report('either Next or "End": true is required');
  return {
    targets: next === undefined ? [] : [{ state: next, location: location.child('Next') }],
    isTerminal: next === undefined,
    leave: (output) => (next === undefined ? { kind: 'succeed', output } : { kind: 'transition', next, output }),
  };
}
