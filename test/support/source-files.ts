import { globSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { parseAst } from 'vitest/node';

/** Absolute path of the repository. */
export const root = join(import.meta.dirname, '..', '..');

/** Lists the files that match the patterns, relative to the repository root, without dependencies and build output. */
export function listFiles(...patterns: string[]): string[] {
  return globSync(patterns, {
    cwd: root,
    exclude: ['**/node_modules', 'dist', 'tools/site/dist', 'coverage', 'cdk.out', '*.tgz'],
  })
    .filter((path) => statSync(join(root, path)).isFile())
    .sort();
}

/** Reads a file by its path relative to the repository root. */
export const readText = (path: string): string => readFileSync(join(root, path), 'utf8');

/** An ESTree node. */
export interface Node {
  readonly type: string;
  readonly [field: string]: unknown;
}

/** Whether the value is a syntax tree node. */
export const isNode = (value: unknown): value is Node =>
  typeof value === 'object' && value !== null && typeof (value as Node).type === 'string';

/**
 * Parses a file and visits every node, with its parent and the name of the parent's field that contains it. Uses the
 * parser of Vitest because TypeScript 7 has no stable compiler API.
 *
 * @throws If the file has a syntax error.
 */
export function visitNodes(
  path: string,
  text: string,
  visit: (node: Node, parent?: Node, field?: string) => void,
): void {
  const enter = (node: Node, parent?: Node, field?: string): void => {
    visit(node, parent, field);
    for (const name in node) {
      const value = node[name];
      if (isNode(value)) enter(value, node, name);
      else if (Array.isArray(value)) for (const child of value) if (isNode(child)) enter(child, node, name);
    }
  };
  enter(parseAst(text, { lang: path.endsWith('x') ? 'tsx' : 'ts' }, path) as unknown as Node);
}

/** Lists the specifiers of a file's static, dynamic and type-only imports and its re-exports. */
export function listImports(path: string, text: string): string[] {
  const specifiers: string[] = [];
  visitNodes(path, text, ({ source }) => {
    if (isNode(source) && typeof source.value === 'string') specifiers.push(source.value);
  });
  return specifiers;
}
