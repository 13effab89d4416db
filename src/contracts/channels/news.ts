import * as z from 'zod';
import { Instant } from '../common/time.ts';

/** What a notification says besides the state of its incident. It is put into words when the message is sent. */
export const News = z.discriminatedUnion('type', [
  z.strictObject({ type: z.enum(['flapping', 'critical_no_action', 'key_missing', 'review_pending']) }),
  /** `title` is that of the plan or of the step. */
  z.strictObject({ type: z.enum(['auto_approved', 'final_step_failed']), title: z.string() }),
  z.strictObject({ type: z.literal('overdue'), wait: z.string(), since: Instant }),
  /** A step needs a user, as one with a pull request does. */
  z.strictObject({ type: z.literal('operation'), operation: z.string() }),
  /** `owner` is absent if the change has no owner who may act on it. */
  z.strictObject({ type: z.literal('temporary_change'), change: z.string(), owner: z.string().optional() }),
  z.strictObject({
    type: z.literal('policy_overridden'),
    user: z.string(),
    title: z.string(),
    hasRun: z.boolean(),
    /** As the user has acknowledged them. */
    objections: z.array(z.string()),
  }),
  /** A sentence that an earlier version has stored. */
  z.strictObject({ type: z.literal('recorded'), text: z.string() }),
]);
export type News = z.infer<typeof News>;
