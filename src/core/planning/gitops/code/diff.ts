import { structuredPatch } from 'diff';
import { type FileContent, isGeneratedPath, isGeneratedText } from './files.ts';
import type { CodeReader } from './reader.ts';

/** Some files in two commits. A repository's first commit has no `before`. */
export interface Comparison {
  before: string | undefined;
  after: string;
  paths: readonly string[];
}

/** Both versions of a file. One is undefined where it is not a regular file. */
interface Versions {
  path: string;
  before: FileContent | undefined;
  after: FileContent | undefined;
}

/** The time that a comparison takes grows with the square of the lines that differ. */
const maxChangedLines = 2000;
const generated: FileContent = { withheld: 'it is generated, and is shown only if its path is given' };

/**
 * Compares the masked versions of some files, which costs two requests for each. A host's own diff could have a part of a
 * secret without its name, and the lines that a renamed file had in a path that is not opened.
 *
 * @param requested - A generated file that is compared although the others are not.
 * @returns The lines of a unified diff, with the shortest files first.
 */
export async function readDiff(reader: CodeReader, { before, after, paths }: Comparison, requested?: string) {
  async function read(commit: string | undefined, path: string): Promise<FileContent | undefined> {
    if (commit === undefined) return undefined;
    if (path === requested) return reader.readFile(commit, path);
    const content = isGeneratedPath(path) ? generated : await reader.readFile(commit, path);
    return isGeneratedText(content?.text ?? '') ? generated : content;
  }
  const files = await Promise.all(
    paths.map(async (path): Promise<Versions> => {
      const [older, newer] = await Promise.all([read(before, path), read(after, path)]);
      return { path, before: older, after: newer };
    }),
  );
  const sections = files.map((file) => {
    if (files.some((other) => isRename(file, other))) return [];
    const source = files.find((other) => isRename(other, file));
    return source ? [`${file.path}: renamed from ${source.path}`] : formatFile(file);
  });
  // A long diff is cut, and one file must not hide the others.
  return sections.toSorted((a, b) => a.length - b.length).flat();
}

const isRename = (from: Versions, to: Versions): boolean =>
  from.after === undefined && to.before === undefined && !!to.after?.text && to.after.text === from.before?.text;

function formatFile({ path, before, after }: Versions): string[] {
  const withheld = after?.withheld ?? before?.withheld;
  if (withheld) return [`${path}: not shown, because ${withheld}`];
  if (before === undefined && after === undefined) return [`${path}: not a regular file`];
  const options = { context: 3, maxEditLength: maxChangedLines };
  const patch = structuredPatch(path, path, before?.text ?? '', after?.text ?? '', undefined, undefined, options);
  if (patch === undefined) return [`${path}: not shown, because over ${maxChangedLines} lines differ`];
  const status = before === undefined ? 'added' : after === undefined ? 'deleted' : 'changed';
  if (patch.hunks.length === 0 && status === 'changed') return [`${path}: the same, apart from any masked values`];
  return [
    `${path}: ${status}`,
    ...patch.hunks.flatMap(({ oldStart, oldLines, newStart, newLines, lines }) => [
      `@@ -${oldStart},${oldLines} +${newStart},${newLines} @@`,
      ...lines,
    ]),
  ];
}
