import * as z from 'zod';
import { Instant } from '../common/time.ts';
import { Target } from '../remediation/plan.ts';

/** Holds over a hundred short comments, and keeps a page of 200 incidents below Lambda's limit of 6 MB. */
const maxCommentsBytes = 20_000;

const Comment = z.strictObject({
  by: z.string(),
  at: Instant,
  text: z.string(),
  /** The incident on which the comment was made, if a merge or a split has copied it from there. */
  incident: z.string().optional(),
});
type Comment = z.infer<typeof Comment>;

/** A plan that an approver has rejected. */
export const Rejection = z.strictObject({
  proposal: z.string(),
  /** The title of the plan. */
  title: z.string(),
  /** The ID of its action. */
  action: z.string(),
  target: Target,
  by: z.string(),
  at: Instant,
  reason: z.string().optional(),
  /** The incident on which it was rejected, if a merge or a split has brought alerts from there. */
  incident: z.string().optional(),
});
export type Rejection = z.infer<typeof Rejection>;

/** The comments that approvers are shown. The audit log also has those that did not fit. Their text is untrusted. */
export const Comments = z.strictObject({
  /** How many comments were made, which is an estimate after a merge. It includes `rejections`. */
  count: z.int(),
  /** How many rejections a merge or a split has brought from other incidents. An approver must have seen them too. */
  rejections: z.int().optional(),
  /** Oldest first. */
  latest: z.array(Comment),
});
export type Comments = z.infer<typeof Comments>;

/**
 * Leaves out remarks until their total size is within a limit. The author who takes the most room loses one each time, so
 * that a user or script cannot push out a teammate's objection. An author's first and latest remarks are kept longest.
 *
 * @param remarks - Oldest first.
 */
export function fitRemarks<T extends { by: string }>(
  remarks: readonly T[],
  limit: number,
  getSize: (remarks: T[]) => number,
): T[] {
  let kept = [...remarks];
  while (getSize(kept) > limit) {
    const byAuthor = [...Map.groupBy(kept, ({ by }) => by).values()];
    const [largest = []] = byAuthor.sort((a, b) => getSize(b) - getSize(a));
    const omitted = largest.length > 2 ? largest[1] : largest[0];
    kept = kept.filter((remark) => remark !== omitted);
  }
  return kept;
}

const countBytes = (comments: Comment[]): number => new TextEncoder().encode(JSON.stringify(comments)).length;

/** Adds comments to those of an incident, and keeps as many as fit. */
export function addComments(existing: Comments | undefined, added: Comments): Comments {
  const all = [...(existing?.latest ?? []), ...added.latest].sort((a, b) => Date.parse(a.at) - Date.parse(b.at));
  return {
    ...existing,
    count: (existing?.count ?? 0) + added.count,
    latest: fitRemarks(all, maxCommentsBytes, countBytes),
  };
}

/**
 * Counts the comments, questions and answers that the approver of a request must have seen. An approval repeats this
 * number as `seenComments`.
 */
export const countComments = (request: {
  comments?: Comments | undefined;
  questionsAndAnswers?: number | undefined;
}): number => (request.comments?.count ?? 0) + (request.questionsAndAnswers ?? 0);

/**
 * Copies the comments of the incident `source` for a merge or a split. Incidents that were split share comments, which
 * a merge does not repeat.
 *
 * @param rejections - How many rejections of other incidents stand on the receiving one afterwards.
 */
export function copyComments(
  source: { id: string; comments?: Comments | undefined },
  existing?: Comments,
  rejections = 0,
): Comments | undefined {
  const missing = (source.comments?.latest ?? [])
    .filter((comment) => !existing?.latest.some((other) => isSameComment(comment, other)))
    .map((comment) => ({ ...comment, incident: comment.incident ?? source.id }));
  const merged = addComments(existing, { count: missing.length, latest: missing });
  // The older comments may be shared too, so the two counts cannot be added.
  const count = Math.max(countWritten(merged), countWritten(source.comments)) + rejections;
  return count > 0 ? { count, ...(rejections > 0 && { rejections }), latest: merged.latest } : undefined;
}

const countWritten = (comments: Comments | undefined): number => (comments?.count ?? 0) - (comments?.rejections ?? 0);

const isSameComment = (a: Comment, b: Comment): boolean => a.by === b.by && a.at === b.at && a.text === b.text;
