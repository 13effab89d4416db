import { type Commit, type CommitRange, isSafeRevision } from '../../../../contracts/changes/commits.ts';
import { toMendgateError } from '../../../../contracts/common/errors.ts';
import {
  findCommitAccess,
  identifyRepository,
  isMappedTo,
  isNamedBy,
  parseGitUrl,
  type Repository,
} from '../../../../contracts/gitops/repository.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { joinSentences, normalizeLine } from '../../../../text/text.ts';
import { getWorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { toTarget } from '../../../evidence/finding.ts';
import { listReleases } from '../../../evidence/history/deployments.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { waitAtMost } from '../../../platform/common/deadline.ts';
import { redactText } from '../../../platform/common/redaction.ts';
import type { Cluster } from '../../../platform/ports/cluster.ts';
import type { GitRepository } from '../../../platform/ports/git.ts';
import type { Ports } from '../../../platform/ports/ports.ts';
import { openForUse, type RepositoryUse } from '../repositories.ts';
import {
  findDeployedRevisions,
  findReportedRevisions,
  findSourceRevisions,
  isCommitHash,
  type RevisionPair,
} from './revisions.ts';

/** Where commits are looked up, and for whom. */
export interface CommitContext {
  ports: Pick<Ports, 'store' | 'secrets' | 'git'>;
  tenant: string;
  repositories: readonly Repository[];
  reader: Pick<Cluster, 'findGitOpsObjects'>;
  state: ClusterState;
  cluster: string;
  /** Set if the incident's viewers may be limited to a project. */
  project: string | undefined;
}

/** A repository, and the token with which an incident may list its commits. */
interface Source {
  repository: Repository;
  use: RepositoryUse;
}

/**
 * For one workload. `guesses` is how many repositories are asked for a commit of an image that names none, and `searched`
 * is how many commits are searched for those in the opened paths. Gitea returns no more at once.
 */
const limits = { ranges: 3, commits: 20, guesses: 3, searched: 50 };

/** Lists the commits between a workload's last healthy revision and its current one. A failed request is a range's `gap`. */
export async function listCommitRanges(context: CommitContext, workload: KubeObject): Promise<CommitRange[]> {
  const { state, reader } = context;
  const result = getWorkloadView(state, workload);
  if (result.is !== 'found') return [];
  // Without permission to read Argo CD or Flux, the image tags are still useful.
  const deployed = await findDeployedRevisions(reader, workload, result.view, state.at).catch(() => []);
  const releases = await listReleases(context.ports.store, context, result.view);
  const pairs = [
    ...findReportedRevisions(releases, result.view, state.at),
    ...findSourceRevisions(state, result.view),
    ...deployed,
  ]
    .filter(({ to, from = to }) => isSafeRevision(from) && isSafeRevision(to))
    .map((pair) => ({ pair, ...selectSources(context, workload, pair) }))
    .filter(({ pair, sources }) => sources.length > 0 || pair.reported !== undefined);
  const ranges = await Promise.all(
    pairs.slice(0, limits.ranges).map(async ({ pair, sources, isGuess }) => {
      // The answer is the same for an unknown repository as for that of another project.
      if (sources.length === 0) return toRange(workload, pair.reported ?? '', pair, { commits: [], gap: notOpened });
      const attempts = sources.flatMap((source) =>
        listSpellings(pair).map(async (spelling) =>
          toRange(
            workload,
            source.repository.url,
            spelling,
            (await waitAtMost(waitSeconds, compare(context, source, spelling))) ?? tooSlow,
          ),
        ),
      );
      const results = await Promise.all(attempts);
      return results.find(({ commits }) => commits.length > 0) ?? (isGuess ? [] : results.slice(0, 1));
    }),
  );
  return removeRepeats(ranges.flat());
}

/** The whole investigation waits for the commits. */
const waitSeconds = 5;
const tooSlow: Comparison = { commits: [], gap: `They could not be read within ${waitSeconds} seconds.` };
const notOpened = 'They cannot be listed until an owner opens this repository to the incident for reading.';

/** A report and the cluster can describe the same release. The range with more commits is kept, or else the later one. */
const removeRepeats = (ranges: readonly CommitRange[]): CommitRange[] =>
  ranges.filter(
    ({ repository, commits }, index) =>
      !ranges.some(
        (other, otherIndex) =>
          other.repository === repository &&
          (commits.length === 0 || other.commits[0]?.sha === commits[0]?.sha) &&
          (other.commits.length - commits.length || otherIndex - index) > 0,
      ),
  );

function selectSources({ repositories, cluster, project }: CommitContext, workload: KubeObject, pair: RevisionPair) {
  const location = { cluster, namespace: workload.metadata.namespace, project };
  const allowed = repositories.flatMap((repository): Source[] => {
    const use = findCommitAccess(repository, location, pair.isDeployed);
    return use ? [{ repository, use }] : [];
  });
  const { url, reported, image = '', to, from = to } = pair;
  const wanted = url === undefined ? reported : identifyRepository(url);
  const getName = (path = '') => path.toLowerCase().split('/').at(-1);
  const named = allowed.filter(({ repository }) =>
    wanted === undefined
      ? getName(parseGitUrl(repository.url)?.project) === getName(image)
      : isNamedBy(repository, wanted),
  );
  // Any repository can have a tag such as v1.2.0, but only the right one has a commit.
  const isGuess = named.length === 0 && wanted === undefined && isCommitHash(from) && isCommitHash(to);
  const rank = ({ repository }: Source) => Number(isMappedTo(repository, location));
  const byMapping = (a: Source, b: Source) => rank(b) - rank(a);
  return { sources: (isGuess ? allowed.toSorted(byMapping) : named).slice(0, limits.guesses), isGuess };
}

/** The image `1.2.0` is usually built from the Git tag `v1.2.0`. */
const listSpellings = (pair: RevisionPair): RevisionPair[] =>
  [pair.from ?? pair.to, pair.to].every((tag) => /^\d+\.\d/.test(tag))
    ? [pair, { ...pair, from: pair.from && `v${pair.from}`, to: `v${pair.to}` }]
    : [pair];

type Comparison = Pick<CommitRange, 'commits' | 'url' | 'gap'>;

const toRange = (
  workload: KubeObject,
  repository: string,
  { basis, from, to, wasHealthy, reportedAt }: RevisionPair,
  comparison: Comparison,
): CommitRange => ({
  workload: toTarget(workload),
  repository: clean(repository, 500),
  basis: clean(basis, 100),
  ...(from !== undefined && { from }),
  to,
  wasHealthy,
  ...(reportedAt && { reportedAt }),
  ...comparison,
});

async function compare({ ports }: CommitContext, { repository, use }: Source, pair: RevisionPair): Promise<Comparison> {
  const paths = (use === 'reading' && repository.reading?.paths) || [];
  const limit = paths.length === 0 ? limits.commits + 1 : limits.searched;
  try {
    const git = await openForUse(ports, repository, use);
    const from = pair.from ?? (await git.listHistory(pair.to, '', 1))[0]?.parent;
    const { commits: all, url } = await git.listCommits(from ?? pair.to, pair.to, limit);
    if (all.length === 0)
      return { commits: [], gap: 'None were found. The repository lacks a revision, or this was a rollback.' };
    const opened = paths.length === 0 ? all : await selectInPaths(git, all, paths);
    const commits = opened.slice(0, limits.commits).map(({ author, subject, ...commit }) => ({
      ...commit,
      author: clean(author, 60),
      subject: clean(subject, 200),
    }));
    const gap = joinSentences(
      commits.length === 0 && 'None were found in the opened paths.',
      pair.from === undefined && 'No earlier deployment was reported, so the release may have more commits.',
      opened.length > limits.commits
        ? `Only the newest ${limits.commits} are listed.`
        : all.length === limit && `Only the newest ${limit} were searched.`,
    );
    return { url, commits, ...(gap && { gap }) };
  } catch (error) {
    return { commits: [], gap: clean(`They could not be read: ${toMendgateError(error).message}`, 400) };
  }
}

/** Even the subject of a commit to another path can be another project's. */
async function selectInPaths(git: GitRepository, commits: Commit[], paths: readonly string[]): Promise<Commit[]> {
  const head = commits[0]?.sha ?? '';
  const histories = await Promise.all(paths.map((path) => git.listHistory(head, path, commits.length)));
  const opened = new Set(histories.flat().map(({ commit }) => commit));
  return commits.filter(({ sha }) => opened.has(sha));
}

const clean = (text: string, maxLength: number): string => normalizeLine(redactText(text.slice(0, 2000)), maxLength);
