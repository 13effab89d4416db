import { comparisons } from './comparisons.ts';
import { resolvePath } from './data-flow.ts';
import type { DefinitionLocation } from './errors.ts';
import { checkFields, loadSourcePath } from './fields.ts';
import { isObject, type Json, type JsonObject } from './json.ts';
import { type ReferencePath, readPath } from './reference-path.ts';
import type { StateFrame } from './state.ts';

/** Evaluates a choice rule against the state's effective input. */
export type Condition = (frame: StateFrame, input: Json) => boolean;

const COMBINERS = ['And', 'Or', 'Not'];

/**
 * Parses a choice rule: And, Or, Not or exactly one comparison.
 *
 * @see AWS, "Choice rules (JSONPath)".
 */
export function loadCondition(raw: Json | undefined, location: DefinitionLocation, isTopLevel: boolean): Condition {
  if (!isObject(raw)) {
    location.report('a choice rule must be an object with Variable and one comparison, or with And, Or or Not');
    return () => false;
  }
  if (!isTopLevel && raw.Next !== undefined) location.child('Next').report('Next is allowed only in a top-level rule');
  const operators = Object.keys(raw).filter((key) => COMBINERS.includes(key) || Object.hasOwn(comparisons, key));
  const [operator] = operators;
  if (operator === undefined || operators.length > 1) {
    const found = operators.length === 0 ? 'none' : operators.join(' and ');
    location.report(
      `a rule must have exactly one of ${[...COMBINERS, ...Object.keys(comparisons)].join(', ')}; found ${found}`,
    );
    return () => false;
  }
  const isCombiner = COMBINERS.includes(operator);
  checkFields(
    raw,
    ['Comment', operator, ...(isCombiner ? [] : ['Variable']), ...(isTopLevel ? ['Next'] : [])],
    location,
  );
  return isCombiner
    ? loadCombiner(operator, raw[operator], location.child(operator))
    : loadComparison(operator, raw, location);
}

function loadCombiner(operator: string, raw: Json | undefined, location: DefinitionLocation): Condition {
  if (operator === 'Not') {
    const inner = loadCondition(raw, location, false);
    return (frame, input) => !inner(frame, input);
  }
  if (!Array.isArray(raw) || raw.length === 0) {
    location.report(`${operator} requires an array with at least one rule`);
    return () => false;
  }
  const inner = raw.map((rule, i) => loadCondition(rule, location.child(i), false));
  return operator === 'And'
    ? (frame, input) => inner.every((matches) => matches(frame, input))
    : (frame, input) => inner.some((matches) => matches(frame, input));
}

function loadComparison(operator: string, raw: JsonObject, location: DefinitionLocation): Condition {
  const comparison = comparisons[operator] as (typeof comparisons)[string];
  const operand = raw[operator] as Json;
  const variable = loadSourcePath(raw.Variable, location.child('Variable'));
  if (raw.Variable === undefined)
    location.child('Variable').report('a comparison requires Variable, a path such as $.name');
  let operandPath: ReferencePath | undefined;
  if (comparison.operand === 'path') operandPath = loadSourcePath(operand, location.child(operator));
  else {
    const problem = comparison.validate(operand);
    if (problem !== undefined) location.child(operator).report(problem);
  }
  if (variable === undefined) return () => false;
  if (operator === 'IsPresent') {
    return (frame, input) => (readPath(variable, variable.context ? frame.context : input) !== undefined) === operand;
  }
  return (frame, input) => {
    const left = resolvePath(variable, input, frame, 'Variable');
    return comparison.matches(
      left,
      operandPath === undefined ? operand : resolvePath(operandPath, input, frame, operator),
    );
  };
}
