import type { DefinitionProblem } from './errors.ts';
import type { Json, JsonObject } from './json.ts';

const maxDepth = 64;
const maxBytes = 1_000_000;
const placeholderPattern = /\$\{([^}]*)\}/g;

/** Aborts the traversal when the definition is too large or is not JSON. */
class FatalDefinitionError extends Error {}

interface Traversal {
  readonly substitutions: Record<string, string>;
  readonly used: Set<string>;
  readonly problems: DefinitionProblem[];
  size: number;
}

/**
 * Deep-copies a definition and replaces its `${Name}` placeholders, like CDK's `definitionSubstitutions`.
 *
 * @returns Undefined if it is not JSON, is over 64 levels deep or exceeds 1 MB. The reason is added to `problems`.
 */
export function normalizeDefinition(
  definition: unknown,
  substitutions: Record<string, string>,
  problems: DefinitionProblem[],
): Json | undefined {
  const traversal: Traversal = { substitutions, used: new Set(), problems, size: 0 };
  try {
    const copy = copyValue(definition, '', 1, traversal);
    for (const name of Object.keys(substitutions)) {
      if (!traversal.used.has(name))
        problems.push({ path: '/', message: `unused substitution ${name}: reference it as \${${name}} or remove it` });
    }
    return copy;
  } catch (error) {
    // Other errors come from a getter or Proxy in the definition.
    problems.push({
      path: '/',
      message: error instanceof FatalDefinitionError ? error.message : 'the definition could not be read as JSON',
    });
    return undefined;
  }
}

function copyValue(value: unknown, path: string, depth: number, traversal: Traversal): Json {
  if (depth > maxDepth) throw new FatalDefinitionError(`${path.slice(0, 100)}…: deeper than ${maxDepth} levels`);
  addSize(traversal, 1);
  if (value === null || typeof value === 'boolean') return value;
  if (typeof value === 'number' && Number.isFinite(value)) return value;
  if (typeof value === 'string') return substitute(value, path, traversal);
  if (Array.isArray(value))
    return Array.from(value, (item, i) => copyValue(item, `${path}/${i}`, depth + 1, traversal));
  if (typeof value === 'object') {
    return Object.fromEntries(
      Object.keys(value).map((key) => {
        const name = substitute(key, `${path}/${key}`, traversal);
        return [name, copyValue((value as Record<string, unknown>)[key], `${path}/${name}`, depth + 1, traversal)];
      }),
    ) as JsonObject;
  }
  throw new FatalDefinitionError(`${path === '' ? '/' : path}: a ${typeof value} is not JSON`);
}

function addSize(traversal: Traversal, bytes: number): void {
  traversal.size += bytes;
  if (traversal.size > maxBytes) throw new FatalDefinitionError(`larger than ${maxBytes} bytes`);
}

function substitute(text: string, path: string, traversal: Traversal): string {
  addSize(traversal, text.length);
  if (!text.includes('${')) return text;
  const result = text.replace(placeholderPattern, (placeholder, name: string) => {
    const value = Object.hasOwn(traversal.substitutions, name) ? traversal.substitutions[name] : undefined;
    if (value === undefined) {
      traversal.problems.push({
        path: path === '' ? '/' : path,
        message: `${placeholder} has no substitution: provide a value for ${name}`,
      });
      return placeholder;
    }
    traversal.used.add(name);
    return value;
  });
  addSize(traversal, Math.max(0, result.length - text.length));
  return result;
}
