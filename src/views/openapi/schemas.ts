import * as z from 'zod';
import { namedSchemas } from '../../contracts/common/schema-names.ts';

/** A JSON Schema (draft 2020-12). */
export type JsonSchema = { [key: string]: unknown };

const toSchemaRef = (name: string): string => `#/components/schemas/${name}`;
/** Returns the component name of a schema, or undefined if it is inlined. */
export const getSchemaName = (schema: z.ZodType): string | undefined => namedSchemas.get(schema)?.name;

/** Returns a `$ref` for a named schema and an inline JSON Schema otherwise. */
export function toJsonSchema(schema: z.ZodType): JsonSchema {
  const name = getSchemaName(schema);
  return name === undefined
    ? stripRedundantKeywords(z.toJSONSchema(schema, { io: 'input' }))
    : { $ref: toSchemaRef(name) };
}

/**
 * Builds `components.schemas`. Response schemas allow additional properties, because responses may gain fields.
 *
 * @param bodies - The request body schemas. These and the schemas they reference stay strict.
 */
export function buildComponentSchemas(bodies: readonly z.ZodType[]): Record<string, JsonSchema> {
  const responses = generateSchemas('output');
  const requests = generateSchemas('input');
  const requestNames = findReachable(
    requests,
    bodies.map(getSchemaName).filter((name) => name !== undefined),
  );
  return Object.fromEntries(
    [...namedSchemas.values()]
      .sort((a, b) => (a.name < b.name ? -1 : 1))
      .map(({ name, description }) => {
        const schema = requestNames.has(name) ? requests[name] : allowAdditionalProperties(responses[name]);
        return [name, { description, ...(schema as JsonSchema) }];
      }),
  );
}

function generateSchemas(io: 'input' | 'output'): Record<string, JsonSchema> {
  const registry = z.registry<{ id: string }>();
  for (const [schema, { name }] of namedSchemas) registry.add(schema, { id: name });
  const { schemas } = z.toJSONSchema(registry, { io, uri: toSchemaRef });
  return Object.fromEntries(Object.entries(schemas).map(([name, schema]) => [name, stripRedundantKeywords(schema)]));
}

/** Removes `$schema`, `$id` and the safe-integer bounds that zod adds to every integer. */
function stripRedundantKeywords(schema: unknown): JsonSchema {
  return mapSchema(schema, ({ $schema: _schema, $id: _id, ...rest }) => {
    if (rest.minimum === Number.MIN_SAFE_INTEGER) delete rest.minimum;
    if (rest.maximum === Number.MAX_SAFE_INTEGER) delete rest.maximum;
    return rest;
  });
}

const allowAdditionalProperties = (schema: unknown): JsonSchema =>
  mapSchema(schema, ({ additionalProperties, ...rest }) => ({
    ...rest,
    ...(additionalProperties !== undefined && additionalProperties !== false && { additionalProperties }),
  }));

function mapSchema(value: unknown, transform: (schema: JsonSchema) => JsonSchema): JsonSchema {
  const visit = (part: unknown): unknown => {
    if (Array.isArray(part)) return part.map(visit);
    if (typeof part !== 'object' || part === null) return part;
    return Object.fromEntries(
      Object.entries(transform(part as JsonSchema)).map(([name, child]) => [name, visit(child)]),
    );
  };
  return visit(value) as JsonSchema;
}

function findReachable(schemas: Record<string, JsonSchema>, roots: readonly string[]): Set<string> {
  const seen = new Set<string>();
  const visit = (name: string): void => {
    if (seen.has(name)) return;
    seen.add(name);
    for (const [, next] of JSON.stringify(schemas[name]).matchAll(/"#\/components\/schemas\/(\w+)"/g))
      visit(next ?? '');
  };
  for (const name of roots) visit(name);
  return seen;
}
