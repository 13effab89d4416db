import * as z from 'zod';
import { Instant } from '../common/time.ts';

/** What the rules concluded, without the confidences, counts and times that differ from one read to the next. */
export const Answer = z.strictObject({
  /** A hash of the cause, object and first fix of each decisive finding, sorted. One marker if all are weak. */
  findings: z.array(z.string()),
  /** There is no finding yet, and pods are still starting. */
  isTooEarly: z.boolean(),
  /** The kinds of evidence that could not be read. */
  unread: z.array(z.string()),
});
export type Answer = z.infer<typeof Answer>;

/** When an incident's diagnosis was last checked. `nextAt` is absent once the checks have stopped. */
export const CheckTimes = z.strictObject({ lastAt: Instant, nextAt: Instant.optional() });

/** The state of the repeated checks of one incident's diagnosis. */
export const Rediagnosis = z.strictObject({
  ...CheckTimes.shape,
  tenant: z.string(),
  incident: z.string(),
  cluster: z.string().optional(),
  namespace: z.string().optional(),
  /** From the latest investigation. */
  answer: Answer,
  /** The findings of recent investigations, as in `answer`. */
  knownFindings: z.array(z.string()),
  /** Since when every check has had another answer. */
  differsSince: Instant.optional(),
  /** A change that is dated after this time causes a check. */
  changesUntil: Instant,
  /** The checks since the latest investigation or change. The interval grows with it. */
  round: z.int(),
  /** All checks, those that a change caused, and those that started an investigation. */
  checks: z.int(),
  changeChecks: z.int(),
  restarts: z.int(),
  /** How many checks the returns of a flapping alert have caused, and when the latest was. */
  returnChecks: z.strictObject({ count: z.int(), at: Instant }).optional(),
  /** The hashes of the evidence that checks have stored, for retention. */
  evidence: z.array(z.string()),
});
export type Rediagnosis = z.infer<typeof Rediagnosis>;
