import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseAst } from 'vite';

/** An `import()` in a bundle, and the names that the code around it reads from the result. */
export interface LazyImport {
  specifier: string;
  names: string[];
}

/** Any ESTree node. */
type Node = {
  type: string;
  name?: string;
  value?: unknown;
  properties?: Node[];
  params?: Node[];
  arguments?: Node[];
} & {
  [child in 'source' | 'id' | 'left' | 'key' | 'property']?: Node;
};

/** Lists the `import()` calls with a fixed specifier in a directory's bundled files. Paths become file URLs. */
export function listLazyImports(directory: string): LazyImport[] {
  const found: LazyImport[] = [];
  // aws.js only checks the version of Node.js, and what it imports would run the program.
  for (const file of globSync(['*.{js,mjs}', 'chunks/*.{js,mjs}'], { cwd: directory, exclude: ['aws.js'] })) {
    const code = readFileSync(join(directory, file), 'utf8');
    if (!code.includes('import(')) continue;
    walk(parseAst(code), [], (node, ancestors) => {
      const path = node.source?.value;
      if (node.type !== 'ImportExpression' || typeof path !== 'string') return;
      const specifier = path.startsWith('.') ? new URL(path, pathToFileURL(join(directory, file))).href : path;
      found.push({ specifier, names: listUsedNames(ancestors.at(-1), ancestors.at(-2)) });
    });
  }
  return found;
}

/** Reads `{ a } = await import()`, `(await import()).a` and `import().then(({ a }) => ...)`. */
function listUsedNames(parent: Node | undefined, user: Node | undefined): string[] {
  const isAwaited = parent?.type === 'AwaitExpression';
  if (isAwaited && user?.property?.name !== undefined) return [user.property.name];
  const pattern = isAwaited ? (user?.id ?? user?.left) : user?.arguments?.[0]?.params?.[0];
  return pattern?.properties?.flatMap(({ key }) => key?.name ?? []) ?? [];
}

function walk(value: unknown, ancestors: Node[], visit: (node: Node, ancestors: readonly Node[]) => void): void {
  if (typeof value !== 'object' || value === null) return;
  const isNode = 'type' in value;
  if (isNode) {
    visit(value as Node, ancestors);
    ancestors.push(value as Node);
  }
  for (const child of Object.values(value)) walk(child, ancestors, visit);
  if (isNode) ancestors.pop();
}
