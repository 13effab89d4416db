// Providers enforce different subsets of JSON Schema. A keyword that is dropped here is still stated in the prompt and
// checked when the reply is validated.
import { varyingEnum } from '../../core/platform/ports/llm.ts';

type Schema = Record<string, unknown>;
type KeywordFilter = (keyword: string, value: unknown, schema: Schema) => boolean;

const structuralKeywords = new Set(['type', 'required', 'const', 'description', '$ref']);
/** llama.cpp expands a bound into grammar rules, and ignores the whole schema if there are too many. */
const maxGrammarRepetitions = 1500;

/**
 * Converts a schema for Bedrock and Anthropic, which reject bounds, `oneOf` and open objects. They compile each new
 * schema, which can take minutes, so the result is the same for every incident.
 *
 * @see Amazon Bedrock User Guide, "Get validated JSON results".
 */
export const toStructuralSchema = (schema: Schema): Schema =>
  convertSchema(schema, (keyword, _, { $comment }) => keyword === 'enum' && $comment !== varyingEnum);

/**
 * Converts a schema for OpenAI-compatible servers, and a tool's schema for any provider.
 * Bounds are kept because they stop a small model from repeating
 * itself. Patterns are dropped because llama.cpp ignores the whole schema if one contains an escape such as `\d`.
 */
export const toGrammarSchema = (schema: Schema): Schema =>
  convertSchema(
    schema,
    (keyword, value) => keyword === 'enum' || (isBound(keyword) && Math.abs(Number(value)) <= maxGrammarRepetitions),
    describeBounds,
  );

/** Whether OpenAI can enforce a converted schema: every value has a type, and every object is closed and has no optional field. */
export function isStrictSchema(schema: Schema): boolean {
  const { type, $ref, anyOf, items, properties = {}, required = [], additionalProperties, $defs = {} } = schema;
  const fields = Object.keys(properties as Schema);
  if ((type ?? $ref ?? anyOf) === undefined || additionalProperties) return false;
  if (fields.some((name) => !(required as string[]).includes(name))) return false;
  const children = [Object.values(properties as Schema), Object.values($defs as Schema), anyOf ?? [], items ?? []];
  return children.flat().every((child) => isStrictSchema(child as Schema));
}

const isBound = (keyword: string): boolean => /^(min|max)(imum|Length|Items)$/.test(keyword);

/** No prompt repeats a tool's schema, so the model would only learn of a dropped bound from a failed call. */
const describeBounds = (dropped: [string, unknown][]): string[] =>
  dropped
    .filter(([keyword, value]) => isBound(keyword) && Math.abs(Number(value)) < Number.MAX_SAFE_INTEGER)
    .map(([keyword, value]) => `(${keyword}: ${value})`);

function convertSchema(schema: Schema, isSupported: KeywordFilter, describe?: typeof describeBounds): Schema {
  const convert = (child: unknown) => convertSchema(child as Schema, isSupported, describe);
  const result: Schema = {};
  for (const [keyword, value] of Object.entries(schema)) {
    if (keyword === 'properties' || keyword === '$defs')
      result[keyword] = Object.fromEntries(
        Object.entries(value as Schema).map(([name, child]) => [name, convert(child)]),
      );
    else if (keyword === 'anyOf' || keyword === 'oneOf') result.anyOf = (value as unknown[]).map(convert);
    else if (keyword === 'items' || (keyword === 'additionalProperties' && typeof value === 'object'))
      result[keyword] = convert(value);
    else if (structuralKeywords.has(keyword) || isSupported(keyword, value, schema)) result[keyword] = value;
  }
  const notes = describe?.(Object.entries(schema).filter(([keyword]) => !(keyword in result))) ?? [];
  if (notes.length > 0) result.description = [result.description ?? [], notes].flat().join(' ');
  return result.type === 'object' ? { ...result, additionalProperties: result.additionalProperties ?? false } : result;
}
