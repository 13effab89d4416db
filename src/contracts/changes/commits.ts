import * as z from 'zod';
import { Instant, secondsBetween } from '../common/time.ts';

/** A commit. Its author chose every field except `sha` and `url`. */
export const Commit = z.strictObject({
  sha: z.string(),
  at: Instant.optional(),
  author: z.string(),
  subject: z.string(),
  url: z.string(),
});
export type Commit = z.infer<typeof Commit>;

/** The commits that a workload's current revision has and an earlier one lacks. */
export const CommitRange = z.strictObject({
  workload: z.strictObject({ kind: z.string(), namespace: z.string().optional(), name: z.string() }),
  repository: z.string(),
  /** Where the two revisions were read, such as `image tags`. */
  basis: z.string(),
  /** Absent for the first deployment that was reported. */
  from: z.string().optional(),
  to: z.string(),
  /** Whether `from` is known to have been healthy. Otherwise it is the previous revision. */
  wasHealthy: z.boolean(),
  /** When a pipeline reported the deployment of `to`. */
  reportedAt: Instant.optional(),
  /** Newest first. */
  commits: z.array(Commit),
  /** The comparison on the Git host. */
  url: z.string().optional(),
  /** Why commits are missing. */
  gap: z.string().optional(),
});
export type CommitRange = z.infer<typeof CommitRange>;

/** Whether a text can be a commit, tag or branch. A revision becomes part of a URL and of a range in Git's syntax. */
export const isSafeRevision = (text: string): boolean => /^\w[\w.+-]{0,127}$/.test(text) && !/\.\.|\.$/.test(text);

/** Whether a report can be about a rollout. A pipeline reports within half an hour before or after it. */
export const isReportOf = (reportedAt: Instant, rolloutAt: Instant | undefined): boolean =>
  rolloutAt !== undefined && Math.abs(secondsBetween(reportedAt, rolloutAt)) <= 1800;
