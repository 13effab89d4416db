import { toMendgateError } from '../../../../contracts/common/errors.ts';
import type { Repository } from '../../../../contracts/gitops/repository.ts';
import type { FileTree, GitRepository, RenderSession } from '../../../platform/ports/git.ts';
import type { Ports } from '../../../platform/ports/ports.ts';
import { identifyRepository, openRepository } from '../repositories.ts';
import type { ProofContext } from './prove.ts';
import { cannotRender, memoize } from './tree.ts';

const maxRepositories = 8;

/** A commit of a connected repository. */
export interface Revision {
  url: string;
  git: GitRepository;
  branch: string;
  defaultBranch: string;
  commit: string;
}

/**
 * Downloads a commit, and prepares to render it.
 *
 * @param options.seconds - The time for all renderings and dependencies.
 * @throws MendgateError if the commit cannot be downloaded.
 */
export async function openRevision(
  ports: Pick<Ports, 'store' | 'secrets' | 'git' | 'renderer'>,
  { url, git, branch, defaultBranch, commit }: Revision,
  options: { tenant: string; repositories: readonly Repository[]; seconds: number },
): Promise<Omit<ProofContext, 'cluster' | 'clusterName'>> {
  const { tenant, repositories, seconds } = options;
  const session = ports.renderer.open({ seconds, repository: url });
  const isEdited = (other: string, revision = defaultBranch) =>
    identifyRepository(other) === identifyRepository(url) && revision.replace(/^refs\/heads\//, '') === branch;
  let fetched = 0;
  const fetchRepository = async (other: string, revision = 'HEAD'): Promise<FileTree> => {
    if (++fetched > maxRepositories) throw cannotRender('the source has too many remote bases');
    if (!/^\w[\w./+@-]*$/.test(revision) || revision.includes('..'))
      throw cannotRender('a remote source is not pinned to a revision');
    const isConnected = repositories.some((item) => identifyRepository(item.url) === identifyRepository(other));
    if (isConnected) return (await openRepository(ports, tenant, other)).git.readArchive(revision);
    return fetchPublicRepository(session, other, revision);
  };
  return {
    tree: await git.readArchive(commit),
    isEdited,
    mappings: repositories.flatMap((item) => item.mappings.filter((mapping) => isEdited(item.url, mapping.branch))),
    renderer: {
      render: session.render,
      unpack: memoize(session.unpack, (archive) => archive),
      download: memoize(session.download),
      downloadChart: memoize(session.downloadChart),
      fetchRepository: memoize(fetchRepository),
    },
  };
}

async function fetchPublicRepository(session: RenderSession, url: string, revision: string): Promise<FileTree> {
  const name = identifyRepository(url);
  const archive = `https://${name}${name.startsWith('gitlab.') ? `/-/archive/${revision}/source` : `/archive/${revision}`}.tar.gz`;
  try {
    return await session.unpack(await session.download(archive));
  } catch (error) {
    throw cannotRender(`${name} is not connected and cannot be downloaded (${toMendgateError(error).message})`);
  }
}
