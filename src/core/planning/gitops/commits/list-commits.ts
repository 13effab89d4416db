import type { CommitRange } from '../../../../contracts/changes/commits.ts';
import { toMendgateError } from '../../../../contracts/common/errors.ts';
import { normalizeLine } from '../../../../contracts/common/text.ts';
import { parseGitUrl, type Repository } from '../../../../contracts/gitops/repository.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { getWorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { toTarget } from '../../../evidence/finding.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { redactText } from '../../../platform/common/redaction.ts';
import type { Cluster } from '../../../platform/ports/cluster.ts';
import type { Ports } from '../../../platform/ports/ports.ts';
import { identifyRepository, openRepository } from '../repositories.ts';
import { findDeployedRevisions, findSourceRevisions, isCommitHash, type RevisionPair } from './revisions.ts';

/** Where commits are looked up, and for whom. */
export interface CommitContext {
  ports: Pick<Ports, 'store' | 'secrets' | 'git'>;
  repositories: readonly Repository[];
  reader: Pick<Cluster, 'findGitOpsObjects'>;
  state: ClusterState;
  cluster: string;
  /** Set if the incident's viewers may be limited to a project. */
  project: string | undefined;
}

/** For one workload. `guesses` is how many repositories are asked for a commit of an image that names none. */
const limits = { ranges: 3, commits: 20, guesses: 3 };
/** A revision becomes part of a URL and of a range in Git's syntax. */
const isSafeRevision = (text: string): boolean => /^\w[\w.+-]{0,127}$/.test(text) && !/\.\.|\.$/.test(text);

/** Lists the commits between a workload's last healthy revision and its current one. A failed request is a range's `gap`. */
export async function listCommitRanges(context: CommitContext, workload: KubeObject): Promise<CommitRange[]> {
  const { state, reader } = context;
  const result = getWorkloadView(state, workload);
  if (result.is !== 'found') return [];
  // Without permission to read Argo CD or Flux, the image tags are still useful.
  const deployed = await findDeployedRevisions(reader, workload, result.view, state.at).catch(() => []);
  const pairs = [...findSourceRevisions(state, result.view), ...deployed]
    .filter(({ from, to }) => isSafeRevision(from) && isSafeRevision(to))
    .map((pair) => ({ pair, ...selectRepositories(context, workload, pair) }))
    .filter(({ candidates }) => candidates.length > 0);
  const ranges = await Promise.all(
    pairs.slice(0, limits.ranges).map(async ({ pair, candidates, isGuess }) => {
      const attempts = candidates.flatMap((repository) =>
        listSpellings(pair).map((spelling) => compare(context, workload, repository, spelling)),
      );
      const results = await Promise.all(attempts);
      return results.find(({ commits }) => commits.length > 0) ?? (isGuess ? [] : results.slice(0, 1));
    }),
  );
  return ranges.flat();
}

function selectRepositories(
  { repositories, cluster, project }: CommitContext,
  workload: KubeObject,
  pair: RevisionPair,
) {
  const isMapped = ({ mappings }: Repository) =>
    mappings.some((mapping) => mapping.cluster === cluster && mapping.namespace === workload.metadata.namespace);
  // Whoever edits a workload chooses its annotations, and must not be able to read other projects' commits with them.
  const allowed = project === undefined || pair.isDeployed ? repositories : repositories.filter(isMapped);
  const { url, image = '' } = pair;
  const getName = (path = '') => path.toLowerCase().split('/').at(-1);
  const named = allowed.filter((repository) =>
    url === undefined
      ? getName(parseGitUrl(repository.url)?.project) === getName(image)
      : identifyRepository(repository.url) === identifyRepository(url),
  );
  // Any repository can have a tag such as v1.2.0, but only the right one has a commit.
  const isGuess = named.length === 0 && url === undefined && isCommitHash(pair.from) && isCommitHash(pair.to);
  const candidates = isGuess ? allowed.toSorted((a, b) => Number(isMapped(b)) - Number(isMapped(a))) : named;
  return { candidates: candidates.slice(0, limits.guesses), isGuess };
}

/** The image `1.2.0` is usually built from the Git tag `v1.2.0`. */
const listSpellings = (pair: RevisionPair): RevisionPair[] =>
  [pair.from, pair.to].every((tag) => /^\d+\.\d/.test(tag))
    ? [pair, { ...pair, from: `v${pair.from}`, to: `v${pair.to}` }]
    : [pair];

async function compare(
  { ports }: CommitContext,
  workload: KubeObject,
  { tenant, url: repository }: Repository,
  { basis, from, to, wasHealthy }: RevisionPair,
): Promise<CommitRange> {
  const range = { workload: toTarget(workload), repository, basis: clean(basis, 100), from, to, wasHealthy };
  try {
    const { git } = await openRepository(ports, tenant, repository);
    const { commits, url } = await git.listCommits(from, to, limits.commits + 1);
    if (commits.length === 0)
      return { ...range, commits, gap: 'None were found. The repository lacks a revision, or this was a rollback.' };
    return {
      ...range,
      url,
      commits: commits.slice(0, limits.commits).map(({ author, subject, ...commit }) => ({
        ...commit,
        author: clean(author, 60),
        subject: clean(subject, 200),
      })),
      ...(commits.length > limits.commits && { gap: `Only the newest ${limits.commits} are listed.` }),
    };
  } catch (error) {
    return { ...range, commits: [], gap: clean(`They could not be read: ${toMendgateError(error).message}`, 400) };
  }
}

const clean = (text: string, maxLength: number): string => normalizeLine(redactText(text.slice(0, 2000)), maxLength);
