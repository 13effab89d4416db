import { type Commit, type CommitRange, isReportOf } from '../../../contracts/changes/commits.ts';
import { listParts, type Suspect } from '../../../contracts/changes/suspect.ts';
import { listDifferences } from '../../diagnosis/changes/differences.ts';
import { toTargetKey } from '../../evidence/format.ts';
import type { ClusterState } from '../../evidence/types.ts';

/** The incident lists the older commits. */
const maxCommits = 5;

/** Selects the newest commits of a release: those that Argo CD or Flux applied, and those of the versions that it deployed. */
export function selectReleaseCommits(cluster: ClusterState, suspect: Suspect): Commit[] {
  const { object, at } = suspect;
  const { commits: ranges = [] } = cluster;
  if (ranges.length === 0) return [];
  // A change that a model names comes without its commit, which the history has.
  const recorded = listDifferences(cluster, object.namespace).find(
    (change) => change.at === at && toTargetKey(change.target) === toTargetKey(object),
  );
  const { commit, laterCommits = [] } = { ...recorded, ...suspect };
  const hashes = commit ? [commit, ...laterCommits] : [];
  // Another namespace can belong to another project.
  const own = ranges.filter(({ workload }) => workload.namespace === object.namespace);
  const applied = own
    .flatMap(({ commits }) => commits)
    .filter(({ sha }) => hashes.some((hash) => sha.startsWith(hash)));
  const deployed = own.filter((range) => isDeployedBy(suspect, range)).flatMap(({ commits }) => commits);
  const bySha = new Map([...applied, ...deployed].map((item) => [item.sha, item]));
  return [...bySha.values()].slice(0, maxCommits);
}

/**
 * Whether a release changed a field of a range's workload, such as its image, from one end of the range to the other, or
 * changed its image when the range was reported.
 */
const isDeployedBy = (suspect: Suspect, { workload, from, to, reportedAt }: CommitRange): boolean =>
  listParts(suspect)
    .filter(({ object }) => toTargetKey(object) === toTargetKey(workload))
    .flatMap(({ fields = [] }) => fields)
    .some(({ path, before, after }) =>
      reportedAt === undefined
        ? from !== undefined && hasRevision(before, from) && hasRevision(after, to)
        : path.at(-1) === 'image' && isReportOf(reportedAt, suspect.at),
    );

/** The image `1.2.0` is usually built from the Git tag `v1.2.0`. */
const hasRevision = (value: unknown, revision: string): boolean =>
  typeof value === 'string' && value.includes(revision.replace(/^v(?=\d)/, ''));
