import * as z from 'zod';
import { Instant } from '../common/time.ts';

/** The length at which an approver's copy of a comment is cut. */
export const maxCommentLength = 500;
const maxComments = 5;

const Comment = z.strictObject({
  by: z.string(),
  at: Instant,
  text: z.string(),
  /** Set if the text was cut. */
  isTruncated: z.boolean().optional(),
  /** The incident on which the comment was made, if a merge or a split has copied it from there. */
  incident: z.string().optional(),
});
type Comment = z.infer<typeof Comment>;

/** The comments that approvers are shown. The audit log has all of them in full. Their text is untrusted. */
export const Comments = z.strictObject({
  /** How many comments were made, which is an estimate after a merge. An approval repeats this number as `seenComments`. */
  count: z.int(),
  /** Oldest first. */
  latest: z.array(Comment),
});
export type Comments = z.infer<typeof Comments>;

/**
 * Adds comments to those of an incident. If there are too many, the author with the most loses their oldest one, so
 * that one user or script cannot push a teammate's objection out of view.
 */
export function addComments(existing: Comments | undefined, added: Comments): Comments {
  const latest = [...(existing?.latest ?? []), ...added.latest].sort((a, b) => Date.parse(a.at) - Date.parse(b.at));
  while (latest.length > maxComments) {
    const counts = latest.map(({ by }) => latest.filter((other) => other.by === by).length);
    latest.splice(counts.indexOf(Math.max(...counts)), 1);
  }
  return { count: (existing?.count ?? 0) + added.count, latest };
}

/**
 * Copies the comments of the incident `source` for a merge or a split. Incidents that were split share comments, which
 * a merge does not repeat.
 */
export function copyComments(
  source: { id: string; comments?: Comments | undefined },
  existing?: Comments,
): Comments | undefined {
  if (source.comments === undefined) return existing;
  const missing = source.comments.latest
    .filter((comment) => !existing?.latest.some((other) => isSameComment(comment, other)))
    .map((comment) => ({ ...comment, incident: comment.incident ?? source.id }));
  const { count, latest } = addComments(existing, { count: missing.length, latest: missing });
  // The older comments may be shared too, so the two counts cannot be added.
  return { count: Math.max(count, source.comments.count), latest };
}

const isSameComment = (a: Comment, b: Comment): boolean => a.by === b.by && a.at === b.at && a.text === b.text;
