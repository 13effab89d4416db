import * as fc from 'fast-check';

/** The keywords of JSON Schema that Zod writes. */
export interface JsonSchema {
  $ref?: string;
  $defs?: Record<string, JsonSchema>;
  anyOf?: JsonSchema[];
  oneOf?: JsonSchema[];
  const?: unknown;
  enum?: unknown[];
  type?: string | string[];
  properties?: Record<string, JsonSchema>;
  required?: string[];
  propertyNames?: JsonSchema;
  additionalProperties?: JsonSchema | boolean;
  items?: JsonSchema;
  prefixItems?: JsonSchema[];
  minItems?: number;
  maxItems?: number;
  pattern?: string;
  /** Further patterns of a string. */
  allOf?: JsonSchema[];
  minLength?: number;
  maxLength?: number;
  minimum?: number;
  exclusiveMinimum?: number;
  maximum?: number;
}

/** Ends the recursion of a schema such as that of any JSON. */
const maxReferenceRepeats = 2;
const matches = new Map<string, string[]>();

/** Finds texts that match each pattern of a schema. */
async function prepareMatches(schema: JsonSchema): Promise<void> {
  const patterns = new Set<string>();
  JSON.stringify(schema, (name, part) => {
    if (name === 'pattern' && typeof part === 'string' && !matches.has(part)) patterns.add(part);
    return part;
  });
  for (const pattern of patterns) {
    // The generator has no lookahead, so its results must be tested against the whole pattern.
    const simpler = new RegExp(pattern.replace(/\(\?[!=](?:[^()]|\([^()]*\))*\)/g, ''));
    const texts = await fc.sample(fc.stringMatching(simpler), { seed: 1, numRuns: 40 });
    // Few random texts also match another pattern, but a fixed prefix with a plain word does.
    matches.set(pattern, [...texts, pattern.replace(/^\^|\\/g, '').replace('.*', 'a')]);
  }
}

/**
 * Generates valid values that together have each alternative of a schema, with and without each optional field, and at
 * both ends of each range.
 */
export async function generateSamples(root: JsonSchema, count: number): Promise<unknown[]> {
  await prepareMatches(root);
  const turns = new Map<JsonSchema, number>();
  /** Takes the alternatives of each part of the schema in turn. */
  function pick<T>(schema: JsonSchema, options: readonly T[]): T {
    const turn = turns.get(schema) ?? 0;
    turns.set(schema, turn + 1);
    // The offset keeps neighboring parts with as many alternatives from always moving together.
    return options[(turn + Math.floor(turn / options.length)) % options.length] as T;
  }
  function generate(schema: JsonSchema, isFull: boolean, references: string[]): unknown {
    const next = (part: JsonSchema) => generate(part, isFull, references);
    const { $ref, properties = {}, required = [], additionalProperties: values, minLength = 0, minItems = 0 } = schema;
    if ($ref !== undefined) {
      const isDeep = references.filter((other) => other === $ref).length >= maxReferenceRepeats;
      const target = root.$defs?.[$ref.split('/').at(-1) ?? ''] ?? root;
      return generate(target, isFull && !isDeep, [...references, $ref]);
    }
    const alternatives = schema.anyOf ?? schema.oneOf;
    if (alternatives) return next(pick(schema, alternatives));
    if ('const' in schema) return schema.const;
    if (schema.enum) return pick(schema, schema.enum);
    switch (Array.isArray(schema.type) ? pick(schema, schema.type) : schema.type) {
      case 'object': {
        const fields = Object.entries(properties).filter(([name]) => isFull || required.includes(name));
        const own =
          isFull && typeof values === 'object' ? [String(next(schema.propertyNames ?? { const: 'key' }))] : [];
        const others = [...required, ...own].filter((name) => !(name in properties));
        const all = [...fields, ...others.map((name) => [name, values as JsonSchema] as const)];
        return Object.fromEntries(all.map(([name, part]) => [name, next(part)]));
      }
      case 'array': {
        const length = isFull ? Math.max(minItems, Math.min(2, schema.maxItems ?? 2)) : minItems;
        return schema.prefixItems?.map(next) ?? Array.from({ length }, () => next(schema.items ?? {}));
      }
      case 'string': {
        const { allOf = [], maxLength = Number.POSITIVE_INFINITY } = schema;
        const patterns = [schema, ...allOf].flatMap(({ pattern }) => pattern ?? []);
        if (patterns.length === 0)
          return 'x'.repeat(pick(schema, [minLength, Number.isFinite(maxLength) ? maxLength : minLength + 20]));
        const fitting = patterns
          .flatMap((pattern) => matches.get(pattern) ?? [])
          .filter((text) => patterns.every((pattern) => new RegExp(pattern).test(text)))
          .filter(({ length }) => length >= minLength && length <= maxLength);
        return pick(schema, fitting);
      }
      case 'integer':
      case 'number': {
        const minimum = schema.minimum ?? (schema.exclusiveMinimum ?? -2) + 1;
        return pick(schema, [minimum, schema.maximum ?? minimum + 1e6]);
      }
      case 'boolean':
        return pick(schema, [true, false]);
      default:
        return null;
    }
  }
  return Array.from({ length: count }, (_, index) => generate(root, index % 4 > 0, []));
}
