// The parameters that several read tools share.
import * as z from 'zod';
import { isRecord } from '../../../../contracts/common/json.ts';
import { redactJson } from '../../../platform/common/redaction.ts';

/** The name of a Kubernetes object. It cannot name a subresource or another path. */
export const Name = z
  .string()
  .max(253)
  .regex(/^[a-zA-Z0-9][a-zA-Z0-9.:_-]*$/);

export const namespace = Name.optional();

/** Stands for every namespace in scope. */
export const allNamespaces = '*';

/** The namespace of a tool that can also list all of them. */
export const anyNamespace = z
  .string()
  .refine((text) => text === allNamespaces || Name.safeParse(text).success, 'must be a namespace name or *')
  .optional()
  .describe('* for all');

/** Keeps what contains this text. It is not a pattern. */
export const filter = z.string().max(200).optional();

/** Creates a test that ignores case. It is applied after redaction, so that a match cannot confirm a guessed secret. */
export const createMatcher =
  (wanted = '') =>
  (text: string): boolean =>
    text.toLowerCase().includes(wanted.toLowerCase());

/** The parameters that select the records of a log. Literal texts cost little to search for, whoever chose them. */
export const logPattern = {
  filter: filter.describe('Such as error|timed out'),
  exclude: filter,
};
export type LogPattern = z.infer<z.ZodObject<typeof logPattern>>;

/** Splits a parameter of {@link logPattern} into its texts. */
export const listAlternatives = (texts = ''): string[] => texts.split('|').flatMap((text) => text.trim() || []);

/**
 * Redacts the input of a call, except the texts of a {@link logPattern}: `password a|b` would become a placeholder and
 * match nothing. They reveal no secret, because they are compared with redacted text, and are redacted where they are shown.
 */
export function redactInput(input: unknown): unknown {
  if (!isRecord(input)) return redactJson(input);
  const kept = Object.keys(logPattern).filter((key) => typeof input[key] === 'string');
  return { ...redactJson(input), ...Object.fromEntries(kept.map((key) => [key, input[key]])) };
}

/** Creates a test that ignores case. Like {@link createMatcher}, it must be applied after redaction. */
export function createLogMatcher({ filter, exclude }: LogPattern): (record: string) => boolean {
  const wanted = listAlternatives(filter?.toLowerCase());
  const unwanted = listAlternatives(exclude?.toLowerCase());
  return (record) => {
    const lowercase = record.toLowerCase();
    const isPresent = (text: string) => lowercase.includes(text);
    return (wanted.length === 0 || wanted.some(isPresent)) && !unwanted.some(isPresent);
  };
}

/** Appends the options of a call that are set to the source of its result. */
export function withOptions(from: string, options: Record<string, unknown>): string {
  const set = Object.entries(options).filter(([, value]) => value);
  return set.length === 0
    ? from
    : `${from} (${set.map(([name, value]) => `${name}: ${JSON.stringify(value)}`).join(', ')})`;
}
