import { loadCondition } from '../choice-rule.ts';
import { loadDataFlow } from '../data-flow.ts';
import { stateError } from '../errors.ts';
import { checkFields, readString } from '../fields.ts';
import { isObject, type Json } from '../json.ts';
import type { StateLoader, TransitionTarget } from '../state.ts';

/**
 * Compiles a Choice state. It follows the first matching rule or Default, and otherwise throws States.NoChoiceMatched.
 */
export const loadChoice: StateLoader = (raw, location) => {
  checkFields(raw, ['Type', 'Comment', 'InputPath', 'OutputPath', 'Choices', 'Default'], location);
  const flow = loadDataFlow(raw, location);
  const childLocation = location.child('Choices');
  const choices: Json[] = Array.isArray(raw.Choices) ? raw.Choices : [];
  if (choices.length === 0) childLocation.report('Choices must be an array with at least one rule');
  const rules = choices.map((rule, i) => {
    const next = isObject(rule) ? readString(rule, 'Next', childLocation.child(i)) : undefined;
    if (next === undefined) childLocation.child(i).report('a rule requires a state name in Next');
    return {
      matches: loadCondition(rule, childLocation.child(i), true),
      next: next ?? '',
      place: childLocation.child(i).child('Next'),
    };
  });
  const fallback = readString(raw, 'Default', location);
  const targets: TransitionTarget[] = rules.map((rule) => ({ state: rule.next, location: rule.place }));
  if (fallback !== undefined) targets.push({ state: fallback, location: location.child('Default') });
  return {
    targets,
    isTerminal: false,
    retry: [],
    catch: [],
    enter: (frame) => {
      const input = flow.effectiveInput(frame);
      const next = rules.find((rule) => rule.matches(frame, input))?.next ?? fallback;
      if (next === undefined) throw stateError('States.NoChoiceMatched', 'No rule matched and there is no Default');
      return { kind: 'transition', next, output: flow.passThrough(frame) };
    },
  };
};
