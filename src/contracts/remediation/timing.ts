import * as z from 'zod';
import { Instant } from '../common/time.ts';

/** The period in which an approved plan may start. */
export const Schedule = z.strictObject({ runAt: Instant, runBefore: Instant });
export type Schedule = z.infer<typeof Schedule>;

/** When an approver was told that a plan would start. */
export const ExpectedStart = z
  .enum(['now', 'later'])
  .describe(
    '`later` if the request had a `hold` or a `schedule` when it was reviewed. An approval without `runAt` is refused if that has changed',
  );
export type ExpectedStart = z.infer<typeof ExpectedStart>;

const Names = z.array(z.string().min(1).max(256)).max(20);

/** The user IDs and channel names that one level of the escalation chain notifies. */
export const EscalationTarget = z.strictObject({
  /** The IDs of the users to notify. */
  users: Names.default([]),
  /** The names of the channels to notify. */
  channels: Names.default([]),
});

/** A reminder about an open approval request or, with `escalateTo`, its escalation. */
export const FollowUp = z.strictObject({ at: Instant, escalateTo: EscalationTarget.optional() });
export type FollowUp = z.infer<typeof FollowUp>;
