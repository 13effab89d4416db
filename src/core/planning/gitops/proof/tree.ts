import { MendgateError } from '../../../../contracts/common/errors.ts';
import type { ChartRef, FileTree, RenderSession } from '../../../platform/ports/git.ts';
import type { FileEdit } from '../sources/checkout.ts';

/** What a source is rendered with. Each dependency is fetched once. */
export interface RenderContext extends Pick<RenderSession, 'render'> {
  download(url: string): Promise<Uint8Array>;
  downloadChart(chart: ChartRef): Promise<Uint8Array>;
  /** Unpacks a gzipped tar archive without its top directory. */
  unpack(archive: Uint8Array): Promise<FileTree>;
  /** Returns the files of another Git repository. */
  fetchRepository(url: string, revision: string | undefined): Promise<FileTree>;
}

/** Creates the error for a source that cannot be rendered. An edit to it is neither proven nor disproved. */
export const cannotRender = (reason: string): MendgateError =>
  new MendgateError('Unprocessable', reason, 'Review the edit yourself.');

/** Encodes text as UTF-8. */
export const toBytes = (text: string): Uint8Array => new TextEncoder().encode(text);

/** Returns the directory of a path. That of the root is empty. */
export const getDirectory = (path: string): string => path.slice(0, Math.max(path.lastIndexOf('/'), 0));

/** Whether a path is a directory itself, or below it. */
export const isWithin = (path: string, directory: string): boolean =>
  directory === '' || path === directory || path.startsWith(`${directory}/`);

/** Resolves a relative path. Returns undefined if it is absolute or leaves the tree. */
export function findPath(directory: string, path: string): string | undefined {
  if (path.startsWith('/')) return undefined;
  const segments: string[] = [];
  for (const segment of `${directory}/${path}`.split('/')) {
    if (segment === '..' && segments.pop() === undefined) return undefined;
    if (!['', '.', '..'].includes(segment)) segments.push(segment);
  }
  return segments.join('/');
}

/** Resolves a relative path that must stay in the tree. */
export function requirePath(directory: string, path: string): string {
  const found = findPath(directory, path);
  if (found === undefined) throw cannotRender(`${path} is outside the repository`);
  return found;
}

/** Returns the content of a regular file. */
export function requireFile({ files, links }: FileTree, path: string): Uint8Array {
  const content = files.get(path);
  if (content !== undefined) return content;
  const link = links.keys().find((other) => isWithin(path, other));
  throw cannotRender(link === undefined ? `${path} does not exist` : `${link} is a symbolic link`);
}

/** Returns the text of a regular file. */
export const readText = (tree: FileTree, path: string): string => new TextDecoder().decode(requireFile(tree, path));

/** Lists the regular files below a directory. */
export const listFiles = ({ files }: FileTree, directory: string): string[] =>
  [...files.keys()].filter((path) => isWithin(path, directory));

/** Rejects a directory whose content depends on a link. */
export function rejectLinks({ links }: FileTree, directory: string): void {
  const link = links.keys().find((path) => isWithin(directory, path) || isWithin(path, directory));
  if (link !== undefined && !/\.md$|LICENSE$/.test(link)) throw cannotRender(`${link} is a symbolic link`);
}

/** Returns a copy of a tree with other content in some files. */
export function withFiles(tree: FileTree, edits: readonly Omit<FileEdit, 'before'>[]): FileTree {
  const files = new Map(tree.files);
  for (const { path, after, operation } of edits)
    if (operation === 'delete') files.delete(path);
    else files.set(path, toBytes(after));
  return { links: tree.links, files };
}

/** Calls `load` once for each key, so that every rendering gets the same dependencies. */
export function memoize<Args extends unknown[], T>(
  load: (...args: Args) => Promise<T>,
  getKey: (...args: Args) => unknown = (...args) => JSON.stringify(args),
): (...args: Args) => Promise<T> {
  const results = new Map<unknown, Promise<T>>();
  return (...args) => {
    const key = getKey(...args);
    const result = results.get(key) ?? load(...args);
    results.set(key, result);
    return result;
  };
}
