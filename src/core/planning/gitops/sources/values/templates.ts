// What the text of a chart's templates says about its values. The templates are never run.
import type { FieldPath, SourceChange } from '../../../../../contracts/gitops/source.ts';
import { isSourceOf } from '../../../source-changes.ts';
import { type Checkout, resolvePath } from '../checkout.ts';

interface ChartText {
  file: string;
  text: string;
}

const maxIncludedFiles = 20;

/** Reads all templates in a directory. */
export async function readTemplates(checkout: Checkout, directory: string): Promise<ChartText[]> {
  const templates = (await checkout.list(directory)).map(async ({ name, isDirectory }) => {
    const file = resolvePath(directory, name);
    return isDirectory ? readTemplates(checkout, file) : [{ file, text: (await checkout.read(file)) ?? '' }];
  });
  return (await Promise.all(templates)).flat();
}

/** Reads the files of a chart that its templates name with `.Files.Get`, or with `.Files.Glob` in one directory. */
export async function readIncludedFiles(
  checkout: Checkout,
  directory: string,
  templates: readonly ChartText[],
): Promise<ChartText[]> {
  const calls = templates.flatMap(({ text }) => [...text.matchAll(/\.Files\.(?:Get|Glob) +"(\w[\w./*-]{0,200})"/g)]);
  const names = new Set(calls.map(([, name = '']) => name).filter((name) => !name.includes('..')));
  const files: string[] = [];
  for (const name of [...names].slice(0, maxIncludedFiles)) {
    const path = resolvePath(directory, name);
    const parent = resolvePath(path, '..');
    const entries = name.includes('*') ? await checkout.list(parent).catch(() => []) : undefined;
    files.push(...(entries?.flatMap((item) => (item.isDirectory ? [] : resolvePath(parent, item.name))) ?? [path]));
  }
  // A file that is not text has nothing to edit.
  const read = async (file: string) => ({ file, text: (await checkout.read(file).catch(() => '')) ?? '' });
  return Promise.all([...new Set(files)].slice(0, maxIncludedFiles).map(read));
}

/** Returns the kind that a template renders. */
export const getKind = (template: string): string | undefined => /^kind: *["']?(\w+)/m.exec(template)?.[1];

/** Returns the part of a path before its first list element. */
export function getMergedPath(path: FieldPath): FieldPath {
  const index = path.findIndex((segment) => typeof segment !== 'string');
  return index === -1 ? path : path.slice(0, index);
}

/** Follows the indentation of a template to the lines that print a field. `start` is the position of the value. */
function findPrintedValues(template: string, { path }: SourceChange): { value: string; start: number }[] {
  const wanted = path.filter((segment) => typeof segment === 'string').join('.');
  let parents: { indent: number; key: string }[] = [];
  return [...template.matchAll(/^( *(?:- +)?)(\w[\w./-]*):(.*)$/gm)].flatMap(
    ({ 0: line, 1: prefix = '', 2: key = '', 3: rest = '', index }) => {
      parents = [...parents.filter(({ indent }) => indent < prefix.length), { indent: prefix.length, key }];
      if (parents.map((parent) => parent.key).join('.') !== wanted) return [];
      const value = rest
        .replace(/ #.*/, '')
        .trim()
        .replace(/^["']|["']$/g, '');
      return { value, start: index + line.length - rest.length + rest.indexOf(value) };
    },
  );
}

/** Finds the values that a template prints at a field, such as `memory: {{ .Values.limit }}`. */
export function traceField(template: string, change: SourceChange): SourceChange[][] {
  const printed = findPrintedValues(template, change).map(({ value }) => value);
  // Another list element may have the same value written into the template.
  if (change.before === undefined || printed.some((value) => isSourceOf(value, change.before))) return [];
  return printed.flatMap((value) => {
    const name = /^\{\{-? *\$?\.Values\.([\w.]+)(?: *\| *(?:quote|int|toString))* *-?\}\}$/.exec(value)?.[1];
    return name === undefined ? [] : [[{ ...change, path: name.split('.') }]];
  });
}

/** Replaces a live value that is written into a template. Returns undefined unless exactly one line has it. */
export function replaceLiteral(template: string, change: SourceChange): string | undefined {
  const { before, after } = change;
  const [found, other] = findPrintedValues(template, change).filter(
    ({ value }) => value !== '' && isSourceOf(value, before),
  );
  // Anything else could need quotes, or be run as a template.
  if (
    found === undefined ||
    other !== undefined ||
    typeof after === 'object' ||
    !/^[\w/][\w./:@-]*$/.test(String(after ?? ''))
  )
    return undefined;
  return template.slice(0, found.start) + after + template.slice(found.start + found.value.length);
}
