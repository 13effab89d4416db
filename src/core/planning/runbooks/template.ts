import { MendgateError } from '../../../contracts/common/errors.ts';
import type { Json } from '../../../contracts/common/json.ts';
import { compileExpression } from '../../platform/common/cel.ts';
import { hasPlaceholder } from '../../platform/common/redaction.ts';

/** The values that expressions can read, by name. */
export type Variables = Readonly<Record<string, unknown>>;
/** Returns the value of one `${{ expression }}`. */
export type Resolver = (expression: string) => Json;
/** A value that can be part of a command. */
export type Scalar = string | number | boolean;

const incidentScope = ['alert', 'resource', 'causes'];
/** The variables that exist at each stage. */
export const scopes = {
  incident: incidentScope,
  plan: [...incidentScope, 'params'],
  step: [...incidentScope, 'params', 'steps'],
  result: [...incidentScope, 'params', 'steps', 'result'],
} as const;

/** Creates the error for a runbook or value that cannot be used. */
export const createRunbookError = (message: string): MendgateError =>
  new MendgateError('Unprocessable', message, 'Correct the runbook or its parameters.');

/** Splits text into its expressions and the literal text around them. There is one more literal than expressions. */
export function parseTemplate(text: string): { literals: string[]; expressions: string[] } {
  const [first = '', ...rest] = text.split('${{');
  const template = { literals: [first], expressions: [] as string[] };
  for (const part of rest) {
    const end = part.indexOf('}}');
    if (end < 0) throw createRunbookError('an expression has no closing }}');
    template.expressions.push(part.slice(0, end).trim());
    template.literals.push(part.slice(end + 2));
  }
  return template;
}

/** Replaces each expression. `preceding` is the result so far. What is inserted is never read as a template. */
export function fillTemplate(
  text: string,
  fill: (expression: string, index: number, preceding: string) => string,
): string {
  const { literals, expressions } = parseTemplate(text);
  let result = literals[0] ?? '';
  for (const [index, expression] of expressions.entries())
    result += fill(expression, index, result) + literals[index + 1];
  return result;
}

/** Fills in text without escaping. Lists and maps are written as JSON. */
export const renderText = (text: string, resolve: Resolver): string =>
  fillTemplate(text, (expression) => {
    const value = resolve(expression);
    return typeof value === 'string' ? value : JSON.stringify(value);
  });

/** Fills in each string of a JSON value. A string that is only an expression takes that expression's type. */
export function renderJson(value: Json, resolve: Resolver): Json {
  if (Array.isArray(value)) return value.map((item) => renderJson(item, resolve));
  if (typeof value === 'object' && value !== null) return renderObject(value, resolve);
  if (typeof value !== 'string') return value;
  const { literals, expressions } = parseTemplate(value);
  const isOnlyExpression = expressions.length === 1 && literals.join('') === '';
  return isOnlyExpression ? resolve(expressions.join('')) : renderText(value, resolve);
}

/** Applies `renderJson` to the values of an object. Keys are not templates. */
export const renderObject = (object: Readonly<Record<string, Json>>, resolve: Resolver): Record<string, Json> =>
  Object.fromEntries(Object.entries(object).map(([key, value]) => [key, renderJson(value, resolve)]));

/** Resolves an expression that must yield a string, number or boolean. */
export function resolveScalar(expression: string, resolve: Resolver): Scalar {
  const value = resolve(expression);
  if (typeof value === 'object') throw createRunbookError(`${expression} must be a string, number or boolean`);
  return value;
}

/** Wraps a resolver so that a redaction placeholder is never sent in place of the real value. */
export const rejectRedacted =
  (resolve: Resolver): Resolver =>
  (expression) => {
    const value = resolve(expression);
    if (hasPlaceholder(value)) throw createRunbookError(`${expression} was redacted because it looks like a secret`);
    return value;
  };

/** Removes the optional `${{ }}` around a field that is always an expression. */
export function unwrapExpression(text: string): string {
  const trimmed = text.trim();
  return trimmed.startsWith('${{') && trimmed.endsWith('}}') ? trimmed.slice(3, -2) : trimmed;
}

/** Creates a resolver that evaluates CEL. */
export function createResolver(variables: Variables): Resolver {
  const values = toCelValue(variables) as Variables;
  return (expression) => compileExpression(unwrapExpression(expression), scopes.result)(values);
}

/** Whole numbers become CEL integers, so that `params.count + 1` has the meaning that authors expect. */
function toCelValue(value: unknown): unknown {
  if (typeof value === 'number') return Number.isSafeInteger(value) ? BigInt(value) : value;
  if (Array.isArray(value)) return value.map(toCelValue);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, toCelValue(item)]));
}

/** Evaluates a condition. Throws unless the result is a boolean. */
export function isTrue(condition: string, resolve: Resolver): boolean {
  const value = resolve(condition);
  if (typeof value !== 'boolean') throw createRunbookError(`the condition ${condition} must be true or false`);
  return value;
}

/** Whether an expression reads the outputs of steps, so that its value is unknown until the runbook runs. */
export const readsSteps = (expression: string): boolean =>
  /\bsteps\b/.test(expression) &&
  'error' in attempt(() => compileExpression(unwrapExpression(expression), scopes.plan));

/** Returns a function's value, or the message of the `MendgateError` that it throws. */
export function attempt<T>(run: () => T): { value: T } | { error: string } {
  try {
    return { value: run() };
  } catch (error) {
    if (error instanceof MendgateError) return { error: error.message };
    throw error;
  }
}
