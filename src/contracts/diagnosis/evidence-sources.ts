import * as z from 'zod';
import { tryParseJson } from '../common/json.ts';
import { nameSchema } from '../common/schema-names.ts';
import { Name } from '../connectors/credential.ts';
import { ProjectId, ProjectScope } from '../tenancy/project.ts';

/** On AWS, the prefix of the secrets with the credentials of stored sources. It is apart from that of connections. */
export const sourceCredentialPrefix = 'source-credentials/';

const settings = {
  config: z.looseObject({ type: z.string().max(64) }).describe('The type and its options'),
  project: ProjectId.optional().describe("Limits it to this project's incidents"),
  clusters: z.array(ProjectScope.shape.cluster).min(1).max(50).optional().describe('Limits it to these clusters'),
};

/** An evidence source that an owner has added. */
export const StoredSource = z.strictObject({ name: Name, ...settings, hasCredential: z.boolean() });
export type StoredSource = z.infer<typeof StoredSource>;
nameSchema({ StoredSource }, 'An evidence source, without its credential.');

/** Creates or replaces a stored source. */
export const PutEvidenceSourceRequest = z.strictObject({
  ...settings,
  credential: z
    .string()
    .regex(/^[\x20-\x7e]{1,16384}$/, 'must be one line of ASCII text')
    .nullish()
    .describe('Omit it to keep the stored one, which is refused if the address changes. Null removes it'),
});
export type PutEvidenceSourceRequest = z.infer<typeof PutEvidenceSourceRequest>;
nameSchema({ PutEvidenceSourceRequest }, 'An evidence source with its credential.');

/** One option of a type of source. A `list` has strings, and `json` is any other shape. */
export const SourceOption = z.strictObject({
  name: z.string(),
  kind: z.enum(['text', 'number', 'boolean', 'list', 'json']),
  description: z.string(),
  isRequired: z.boolean(),
  choices: z.array(z.string()).optional(),
  default: z.string().optional(),
});
export type SourceOption = z.infer<typeof SourceOption>;

/** A type of source, as a form needs it. */
export const EvidenceSourceType = z.strictObject({
  type: z.string(),
  title: z.string(),
  description: z.string(),
  options: z.array(SourceOption),
  credential: z.strictObject({ description: z.string(), isRequired: z.boolean() }).optional(),
});
export type EvidenceSourceType = z.infer<typeof EvidenceSourceType>;

/** Formats an option's value as `parseOptionValue` reads it. */
export function formatOptionValue(value: unknown): string {
  if (typeof value === 'string') return value;
  const isList = Array.isArray(value) && value.every((item) => typeof item === 'string' && !item.includes(','));
  return isList ? value.join(',') : JSON.stringify(value);
}

/** Converts what a user typed to an option's value. Text that does not fit stays text, for the server to reject. */
export function parseOptionValue(option: SourceOption | undefined, text: string): unknown {
  if (option === undefined || option.kind === 'text') return text;
  if (option.kind === 'list' && !text.startsWith('[')) return text.split(',').flatMap((item) => item.trim() || []);
  return tryParseJson(text) ?? text;
}
