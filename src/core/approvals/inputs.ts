import * as z from 'zod';
import { MendgateError } from '../../contracts/common/errors.ts';
import { Json, tryParseJson } from '../../contracts/common/json.ts';
import type { PlanInput } from '../../contracts/remediation/plan.ts';
import { redactJson } from '../platform/common/redaction.ts';

/** No parameter needs more, and deep nesting would exceed the limits of the store. */
const maxJsonContainers = 20;

/**
 * Converts the text that an approver entered to action parameters. Only the values that the plan asks for can be set.
 * The action validates them again when the plan is rebuilt.
 *
 * @throws MendgateError `InvalidInput` if a value is missing, unexpected, of the wrong type or looks like a secret.
 */
export function parseInputs(inputs: readonly PlanInput[], texts: Record<string, string>): Record<string, Json> {
  const names = inputs.map(({ name }) => name);
  const unexpected = Object.keys(texts).find((name) => !names.includes(name));
  if (unexpected !== undefined)
    throw new MendgateError(
      'InvalidInput',
      `this plan does not ask for ${unexpected}`,
      `It asks for: ${names.join(', ') || 'nothing'}.`,
    );
  const values = Object.fromEntries(inputs.map((input) => [input.name, parseInput(input, texts[input.name]?.trim())]));
  if (JSON.stringify(redactJson(values)) !== JSON.stringify(values))
    throw new MendgateError(
      'InvalidInput',
      'a value looks like a secret, and plans are stored and shown to other users',
      'Put it in a Secret and make the change manually.',
    );
  return values;
}

function parseInput({ name, description, type = 'string' }: PlanInput, text: string | undefined): Json {
  if (!text) throw new MendgateError('InvalidInput', `no value was given for ${name}`, description);
  if (type === 'string') return text;
  const parsed = (type === 'integer' ? z.int() : Json).safeParse(parseSmallJson(text));
  if (parsed.success) return parsed.data;
  const expected = type === 'integer' ? 'an integer' : `JSON with at most ${maxJsonContainers} objects and lists`;
  throw new MendgateError('InvalidInput', `${name} must be ${expected}`, description);
}

function parseSmallJson(text: string): unknown {
  return (text.match(/[[{]/g) ?? []).length > maxJsonContainers ? undefined : tryParseJson(text);
}
