import pLimit from 'p-limit';
import { MendgateError } from '../../../../contracts/common/errors.ts';
import type { GitRepository } from '../../../platform/ports/git.ts';

const maxRequests = 400;
const concurrency = 8;

/** The old and new content of a file. */
export interface FileEdit {
  path: string;
  before: string;
  after: string;
  /** Set if the file exists on one side only. The other is then empty. */
  operation?: 'create' | 'delete';
}

/** The files of one commit, read on demand and edited in memory. */
export interface Checkout {
  list(directory: string): ReturnType<GitRepository['listDirectory']>;
  /** Returns undefined if the path is not a file. */
  read(path: string): Promise<string | undefined>;
  /** Reads a file of another commit. */
  readAt(commit: string, path: string): Promise<string | undefined>;
  /** Returns a checkout without edits that shares this one's requests. */
  fork(): Checkout;
  update(path: string, edit: (text: string) => string): Promise<void>;
  listEdits(): FileEdit[];
}

/** One way to make changes in a checkout. It may throw `Unprocessable`. */
export type Attempt = (checkout: Checkout) => Promise<void>;

/** Creates the error for a source that cannot be edited. */
export const cannotEdit = (reason: string): MendgateError =>
  new MendgateError('Unprocessable', reason, 'Commit the patch manually.');

/** Whether an entry of a kustomization is a URL. */
export const isRemote = (path: string): boolean => /:|^github\.com\//.test(path);

/** Resolves a path against a directory. A leading slash means the repository root, whose own path is empty. */
export function resolvePath(directory: string, path: string): string {
  if (isRemote(path)) throw cannotEdit('the source refers to files outside the repository');
  const segments: string[] = [];
  for (const segment of (path.startsWith('/') ? path : `${directory}/${path}`).split('/')) {
    if (segment === '..' && segments.pop() === undefined) throw cannotEdit(`${path} is outside the repository`);
    if (!['', '.', '..'].includes(segment)) segments.push(segment);
  }
  return segments.join('/');
}

/** Opens a commit. The number of requests is bounded, and none is repeated. */
export function createCheckout(git: Pick<GitRepository, 'readFile' | 'listDirectory'>, commit: string): Checkout {
  const limit = pLimit(concurrency);
  let requests = 0;
  const memoize = <T>(load: (path: string) => Promise<T>) => {
    const cache = new Map<string, Promise<T>>();
    return async (path: string): Promise<T> => {
      if (!cache.has(path) && ++requests > maxRequests)
        throw cannotEdit(`the source has more than ${maxRequests} files: map the object to its own directory`);
      const result = cache.get(path) ?? limit(load, path);
      cache.set(path, result);
      return result;
    };
  };
  const readKey = memoize((key) => git.readFile(key.slice(0, key.indexOf(':')), key.slice(key.indexOf(':') + 1)));
  const readAt = (revision: string, path: string) => readKey(`${revision}:${path}`);
  const list = memoize((path) => git.listDirectory(commit, path));
  const fork = (): Checkout => {
    const edits = new Map<string, FileEdit>();
    return {
      list,
      readAt,
      fork,
      read: async (path) => edits.get(path)?.after ?? readAt(commit, path),
      async update(path, edit) {
        const before = await readAt(commit, path);
        if (before === undefined) throw cannotEdit(`${path} does not exist`);
        edits.set(path, { path, before, after: edit(edits.get(path)?.after ?? before) });
      },
      listEdits: () => [...edits.values()].filter(({ before, after }) => before !== after),
    };
  };
  return fork();
}
