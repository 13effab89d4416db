import * as z from 'zod';
import { Instant } from '../common/time.ts';

/** The length at which an approver's copy of a comment is cut. */
export const maxCommentLength = 500;
const maxComments = 5;

/** The comments that approvers are shown. The audit log has all of them in full. Their text is untrusted. */
export const Comments = z.strictObject({
  /** How many comments were ever made. An approval repeats this number as `seenComments`. */
  count: z.int(),
  /** Oldest first. */
  latest: z.array(z.strictObject({ by: z.string(), at: Instant, text: z.string() })),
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
