import type { RE2JS } from 're2js';
import type { Json } from '../../../contracts/common/json.ts';
import type { PlanInput } from '../../../contracts/remediation/plan.ts';
import type { RunbookDefinition, RunbookParameter } from '../../../contracts/runbooks/definition.ts';
import { normalizeLine } from '../../../text/text.ts';
import { compilePattern as compileBoundedPattern } from '../../platform/common/patterns.ts';
import { redactText } from '../../platform/common/redaction.ts';
import { attempt, createResolver, createRunbookError, type Resolver, type Scalar, type Variables } from './template.ts';

const maxValueLength = 1000;

/**
 * Takes each parameter from the given values, the incident or its default.
 *
 * @returns The values, and the parameters that have none.
 * @throws MendgateError `Unprocessable` for an unknown parameter or an invalid value.
 */
export function resolveParameters(
  parameters: RunbookDefinition['parameters'],
  given: Readonly<Record<string, Json>>,
  incident: Variables,
): { params: Record<string, Scalar>; missing: PlanInput[] } {
  const names = Object.keys(parameters);
  const unknown = Object.keys(given).find((name) => !names.includes(name));
  if (unknown !== undefined)
    throw createRunbookError(
      `unknown parameter ${normalizeLine(unknown, 80)}; the runbook has: ${names.join(', ') || 'none'}`,
    );
  const resolve = createResolver(incident);
  const params: Record<string, Scalar> = {};
  const missing: PlanInput[] = [];
  for (const [name, parameter] of Object.entries(parameters)) {
    const value = Object.hasOwn(given, name)
      ? given[name]
      : (readFromIncident(parameter, resolve) ?? parameter.default);
    if (value !== undefined) params[name] = parseParameter(name, parameter, value);
    else missing.push({ name, description: parameter.description ?? name, suggestions: parameter.enum?.map(String) });
  }
  return { params, missing };
}

/** An alert that lacks the label has no value, which is not an error. */
function readFromIncident({ from }: RunbookParameter, resolve: Resolver): Json {
  const result = attempt(() => (from === undefined ? null : resolve(from)));
  return 'value' in result && result.value !== '' ? result.value : null;
}

/** Converts a value to the parameter's type. Throws with the value and the limit that it breaks. */
export function parseParameter(name: string, parameter: RunbookParameter, given: Json): Scalar {
  const text = typeof given === 'string' ? given : JSON.stringify(given);
  if (redactText(text) !== text)
    throw createRunbookError(`parameter ${name} looks like a secret: keep it in the credential of a connection`);
  const value = typeof given === 'object' ? undefined : convert(text, parameter.type);
  const limit = value === undefined ? `expected type ${parameter.type}` : findBrokenLimit(value, parameter);
  if (value !== undefined && limit === undefined) return value;
  throw createRunbookError(`parameter ${name}: found "${normalizeLine(text, 80)}", ${limit}`);
}

function convert(text: string, type: RunbookParameter['type']): Scalar | undefined {
  if (type === 'string') return text.toWellFormed();
  if (type === 'boolean') return /^(true|false)$/.test(text) ? text === 'true' : undefined;
  const format = type === 'integer' ? /^-?\d{1,15}$/ : /^-?\d{1,15}(\.\d+)?$/;
  return format.test(text) ? Number(text) : undefined;
}

function findBrokenLimit(
  value: Scalar,
  { enum: allowed, pattern, minimum, maximum }: RunbookParameter,
): string | undefined {
  const text = String(value);
  if (text.length > maxValueLength) return `max ${maxValueLength} characters`;
  if (allowed && !allowed.map(String).includes(text)) return `allowed: ${allowed.join(', ')}`;
  if (pattern !== undefined && !compilePattern(pattern).matches(text)) return `must match ${pattern}`;
  if (minimum !== undefined && !(Number(value) >= minimum)) return `min ${minimum}`;
  if (maximum !== undefined && !(Number(value) <= maximum)) return `max ${maximum}`;
  return undefined;
}

/** Compiles a parameter's pattern. Throws `Unprocessable` if it is not valid RE2. */
export function compilePattern(pattern: string): RE2JS {
  try {
    return compileBoundedPattern(pattern, 2000);
  } catch {
    throw createRunbookError(`${pattern} is not an RE2 regular expression, or is too complex`);
  }
}
