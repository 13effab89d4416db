import { isSafeRevision } from '../../../../contracts/changes/commits.ts';
import { MendgateError } from '../../../../contracts/common/errors.ts';
import { isOpenTo, type Repository, RepositoryPath } from '../../../../contracts/gitops/repository.ts';
import type { Incident } from '../../../../contracts/incidents/incident.ts';
import { runTask } from '../../../platform/common/parser-task.ts';
import type { GitRepository } from '../../../platform/ports/git.ts';
import type { Ports } from '../../../platform/ports/ports.ts';
import { listRepositories, openForUse } from '../repositories.ts';
import { type FileContent, holdsSecrets, isSecretPath, notText } from './files.ts';
import { maskFileTask } from './mask-file.ts';

/**
 * The only way from an investigation to a repository. It has the read-only token, stays within the opened paths and
 * masks every file.
 *
 * @throws MendgateError `Forbidden` for a path that is not opened, or an error of the host.
 */
export interface CodeReader {
  readonly repository: Pick<Repository, 'id' | 'url'>;
  /** The directories that are mapped to the incident's namespace. They need not be opened. */
  readonly mappedPaths: readonly string[];
  /** Finds a commit and its first parent by a hash, tag or branch. The default is the head of the default branch. */
  resolve(revision?: string): Promise<{ commit: string; parent: string | undefined }>;
  /** Lists the opened files that a commit changes. A renamed file has two names, of which either may be left out. */
  listChangedFiles(commit: string): Promise<string[]>;
  /** Returns undefined if the path is not a regular file. */
  readFile(commit: string, path: string): Promise<FileContent | undefined>;
  /** Lists the entries that are opened or lead to an opened path. The name of a directory ends with a slash. */
  listDirectory(commit: string, path: string): Promise<string[]>;
  isOpened(path: string): boolean;
}

/** What reading code needs. Of the secrets, it reads only the read-only tokens. */
export type CodePorts = Pick<Ports, 'store' | 'secrets' | 'git' | 'parser'>;

type Place = Partial<Pick<Incident, 'cluster' | 'namespace'>>;

/** Whether a path is a directory's own or below it. The root's path is empty. */
export const isWithin = (path: string, directory: string): boolean =>
  directory === '' || path === directory || path.startsWith(`${directory}/`);

/**
 * Creates a reader for each repository that is opened to an incident's project. No request is sent yet.
 *
 * @returns Undefined if the tenant has opened none to anyone.
 */
export async function openCodeReaders(
  ports: CodePorts,
  { tenant, project, ...place }: Pick<Incident, 'tenant' | 'project'> & Place,
): Promise<CodeReader[] | undefined> {
  const opened = (await listRepositories(ports.store, tenant)).filter(({ reading }) => reading !== undefined);
  if (opened.length === 0) return undefined;
  return opened
    .filter((repository) => isOpenTo(repository, project))
    .map((repository) => createReader(ports, repository, place));
}

function createReader(ports: CodePorts, repository: Repository, place: Place): CodeReader {
  const { tenant, id, url, reading, mappings } = repository;
  const roots = reading?.paths.length ? reading.paths : [''];
  let client: Promise<GitRepository> | undefined;
  const getClient = () => {
    client ??= openForUse(ports, repository, 'reading');
    return client;
  };
  const isOpened = (path: string) =>
    RepositoryPath.safeParse(path).success && roots.some((root) => isWithin(path, root));
  const isVisible = (path: string) => isOpened(path) || roots.some((root) => isWithin(root, path));
  const refuse = () =>
    new MendgateError(
      'Forbidden',
      `only ${roots.join(', ') || 'paths from the root'} can be read in ${id}`,
      'An owner can open more paths.',
    );

  return {
    repository: { id, url },
    mappedPaths: mappings
      .filter(({ cluster, namespace }) => cluster === place.cluster && namespace === place.namespace)
      .map(({ path }) => path),
    isOpened,
    async resolve(revision) {
      const git = await getClient();
      const name = revision ?? (await git.describe()).defaultBranch;
      const [found] = revision === undefined || isSafeRevision(revision) ? await git.listHistory(name, '', 1) : [];
      if (found === undefined)
        throw new MendgateError('NotFound', `${id} has no such commit`, 'Use a commit hash or a tag.');
      return found;
    },
    listChangedFiles: async (commit) => (await (await getClient()).listChangedFiles(commit)).filter(isOpened),
    async readFile(commit, path) {
      if (!isOpened(path)) throw refuse();
      if (isSecretPath(path)) return holdsSecrets;
      const git = await getClient();
      try {
        const text = await git.readFile(commit, path);
        if (text === undefined) return undefined;
        return await runTask(ports.parser, tenant, maskFileTask, { path, text }, { target: `code of ${url}` });
      } catch (error) {
        if (error instanceof MendgateError && ['Unprocessable', 'TooLarge'].includes(error.code)) return notText;
        throw error;
      }
    },
    async listDirectory(commit, path) {
      if (!isVisible(path)) throw refuse();
      return (await (await getClient()).listDirectory(commit, path))
        .filter(({ name }) => isVisible(path === '' ? name : `${path}/${name}`))
        .map(({ name, isDirectory }) => (isDirectory ? `${name}/` : name));
    },
  };
}
