import type * as z from 'zod';

const names = new Map<z.ZodType, { readonly name: string; readonly description: string }>();
/** The schemas that are components of the OpenAPI document. All others are inlined. */
export const namedSchemas: ReadonlyMap<z.ZodType, { readonly name: string; readonly description: string }> = names;

/**
 * Makes a schema a component of the OpenAPI document: `nameSchema({ User }, 'A user.')`. Unlike zod's `.meta()`, this
 * does not change the other JSON Schemas that contain it, such as those of runbooks and LLM replies.
 */
export function nameSchema(byName: Record<string, z.ZodType>, description: string): void {
  for (const [name, schema] of Object.entries(byName)) names.set(schema, { name, description });
}
