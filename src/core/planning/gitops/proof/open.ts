import { toMendgateError } from '../../../../contracts/common/errors.ts';
import type { Repository } from '../../../../contracts/gitops/repository.ts';
import { identifyRepository } from '../../../../contracts/gitops/repository.ts';
import type { FileTree, GitRepository, RenderSession } from '../../../platform/ports/git.ts';
import { downloadChart, requireBody } from './charts.ts';
import type { ProofContext } from './prove.ts';
import { cannotRender, memoize, type RenderContext } from './tree.ts';
import { maxUnpackedBytes, unpackArchive } from './unpack.ts';

const maxRepositories = 8;

/** A commit of a connected repository. */
export interface Revision {
  url: string;
  branch: string;
  defaultBranch: string;
  commit: string;
}

/** The I/O for rendering a commit. */
export type RenderHost = Pick<RenderSession, 'render' | 'download'> &
  Pick<GitRepository, 'readArchive'> & {
    /** Like `readArchive`, for any connected repository. */
    readConnectedArchive(url: string, revision: string): Promise<Uint8Array>;
  };

/**
 * Downloads a commit, and prepares to render it.
 *
 * @throws MendgateError if the commit cannot be downloaded.
 */
export async function openRevision(
  host: RenderHost,
  { url, branch, defaultBranch, commit }: Revision,
  repositories: readonly Repository[],
): Promise<Omit<ProofContext, 'cluster' | 'clusterName'>> {
  const dependencies = openDependencies(host);
  const isEdited = (other: string, revision = defaultBranch) =>
    identifyRepository(other) === identifyRepository(url) && revision.replace(/^refs\/heads\//, '') === branch;
  let fetched = 0;
  const fetchRepository = async (other: string, revision = 'HEAD'): Promise<FileTree> => {
    if (++fetched > maxRepositories) throw cannotRender('the source has too many remote bases');
    if (!/^\w[\w./+@-]*$/.test(revision) || revision.includes('..'))
      throw cannotRender('a remote source is not pinned to a revision');
    const isConnected = repositories.some((item) => identifyRepository(item.url) === identifyRepository(other));
    if (isConnected) return dependencies.unpack(await host.readConnectedArchive(other, revision));
    return fetchPublicRepository(dependencies, other, revision);
  };
  return {
    tree: await unpackArchive(await host.readArchive(commit)),
    isEdited,
    mappings: repositories.flatMap((item) => item.mappings.filter((mapping) => isEdited(item.url, mapping.branch))),
    renderer: { ...dependencies, fetchRepository: memoize(fetchRepository) },
  };
}

type Dependencies = Omit<RenderContext, 'fetchRepository'>;

/** Fetches each dependency of a session once. Their archives share a limit on the unpacked size. */
export function openDependencies({ render, download }: RenderSession): Dependencies {
  const budget = { bytes: maxUnpackedBytes };
  return {
    render,
    unpack: memoize(
      (archive) => unpackArchive(archive, budget),
      (archive: Uint8Array) => archive,
    ),
    download: memoize(async (url) => requireBody(await download(url), url)),
    downloadChart: memoize((chart) => downloadChart(download, chart)),
  };
}

async function fetchPublicRepository(session: Dependencies, url: string, revision: string): Promise<FileTree> {
  const name = identifyRepository(url);
  const archive = `https://${name}${name.startsWith('gitlab.') ? `/-/archive/${revision}/source` : `/archive/${revision}`}.tar.gz`;
  try {
    return await session.unpack(await session.download(archive));
  } catch (error) {
    throw cannotRender(`${name} is not connected and cannot be downloaded (${toMendgateError(error).message})`);
  }
}
