/** The parts of an OpenAPI document that make it large. */
interface Document {
  paths: Record<string, unknown>;
  components: { schemas: Record<string, unknown> };
}

/** The keys that lead to a part of the document, such as `['paths', '/api/v1/me', 'get']`. */
type Path = readonly string[];

type ResolveSubtree = (document: Document, path: Path, options: unknown) => unknown;

/**
 * Gives Swagger UI's resolver only what an expanded route or schema refers to. For OpenAPI 3.1, it would convert the whole
 * document at each click, which blocks the page for seconds.
 */
export function resolverPlugin({ fn: { resolveSubtree } }: { fn: { resolveSubtree: ResolveSubtree } }) {
  const resolve: ResolveSubtree = (document, path, options) => resolveSubtree(prune(document, path), path, options);
  return { fn: { resolveSubtree: resolve } };
}

function prune(document: Document, [section, name, schema]: Path): Document {
  if (name === undefined) return document;
  const paths = section === 'paths' ? { [name]: document.paths[name] } : {};
  const { schemas, ...otherComponents } = document.components;
  const expanded = name === 'schemas' ? (schema ?? Object.keys(schemas)) : [];
  const used = new Set([expanded, listReferences([paths, otherComponents])].flat());
  // The loop also visits the names that it adds.
  for (const user of used) for (const reference of listReferences(schemas[user])) used.add(reference);
  const usedSchemas = Object.fromEntries(Object.entries(schemas).filter(([key]) => used.has(key)));
  return { ...document, paths, components: { ...otherComponents, schemas: usedSchemas } };
}

const listReferences = (value: unknown = null): string[] =>
  JSON.stringify(value).match(/(?<="#\/components\/schemas\/)[^"/]+/g) ?? [];
