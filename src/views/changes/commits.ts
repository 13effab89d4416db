import type { CommitRange } from '../../contracts/changes/commits.ts';
import { formatResource } from '../common/resource.ts';

/** Shortens a commit hash, and leaves a tag as it is. */
export const shortenRevision = (revision: string): string =>
  /^[0-9a-f]{13,}$/.test(revision) ? revision.slice(0, 7) : revision;

/** Says in one sentence which commits a range has. */
export function describeCommitRange({ workload, repository, basis, from, to, wasHealthy }: CommitRange): string {
  const name = formatResource(workload);
  const span =
    from === undefined
      ? `up to the current revision of ${name}`
      : `from the ${wasHealthy ? 'last healthy' : 'previous'} revision of ${name} (${shortenRevision(from)}) to the current one`;
  return `Commits in ${repository} ${span} (${shortenRevision(to)}), according to ${basis}`;
}

/** Formats a range as lines of text. */
export const formatCommitRange = (range: CommitRange): string[] => [
  `${describeCommitRange(range)}:`,
  ...range.commits.map(({ sha, subject, author }) => `  ${shortenRevision(sha)} ${subject} (${author})`),
  ...(range.gap === undefined ? [] : [`  ${range.gap}`]),
];
