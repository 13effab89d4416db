import { resolvePath } from './data-flow.ts';
import type { DefinitionLocation } from './errors.ts';
import { checkFields, loadSourcePath } from './fields.ts';
import { isObject, type Json, type JsonObject } from './json.ts';
import { readPath } from './reference-path.ts';
import type { StateFrame } from './state.ts';

/** Evaluates a choice rule against the state's effective input. */
export type Condition = (frame: StateFrame, input: Json) => boolean;

/** The operators that the state machines use. */
const operators = ['And', 'StringEquals', 'IsNull', 'IsPresent'];

/**
 * Parses a choice rule: And, or exactly one comparison.
 *
 * @see AWS, "Choice rules (JSONPath)".
 */
export function loadCondition(raw: Json | undefined, location: DefinitionLocation, isTopLevel: boolean): Condition {
  if (!isObject(raw)) {
    location.report('a choice rule must be an object with Variable and one comparison, or with And');
    return () => false;
  }
  if (!isTopLevel && raw.Next !== undefined) location.child('Next').report('Next is allowed only in a top-level rule');
  const found = Object.keys(raw).filter((key) => !['Comment', 'Variable', 'Next'].includes(key));
  const [operator = ''] = found;
  if (found.length !== 1 || !operators.includes(operator)) {
    const supported = `the supported operators ${operators.join(', ')}`;
    location.report(`a rule must have exactly one of ${supported}; found ${found.join(' and ') || 'none'}`);
    return () => false;
  }
  checkFields(raw, ['Comment', 'Next', operator, ...(operator === 'And' ? [] : ['Variable'])], location);
  return operator === 'And' ? loadAnd(raw.And, location.child('And')) : loadComparison(operator, raw, location);
}

function loadAnd(raw: Json | undefined, location: DefinitionLocation): Condition {
  if (!Array.isArray(raw) || raw.length === 0) {
    location.report('And requires an array with at least one rule');
    return () => false;
  }
  const inner = raw.map((rule, i) => loadCondition(rule, location.child(i), false));
  return (frame, input) => inner.every((matches) => matches(frame, input));
}

function loadComparison(operator: string, raw: JsonObject, location: DefinitionLocation): Condition {
  const operand = raw[operator];
  const variable = loadSourcePath(raw.Variable, location.child('Variable'));
  if (raw.Variable === undefined)
    location.child('Variable').report('a comparison requires Variable, a path such as $.name');
  const isString = operator === 'StringEquals';
  if (typeof operand !== (isString ? 'string' : 'boolean'))
    location.child(operator).report(isString ? 'StringEquals requires a string' : 'must be true or false');
  if (variable === undefined) return () => false;
  if (operator === 'IsPresent')
    return (frame, input) => (readPath(variable, variable.context ? frame.context : input) !== undefined) === operand;
  return (frame, input) => {
    const value = resolvePath(variable, input, frame, 'Variable');
    return (isString ? value : value === null) === operand;
  };
}
