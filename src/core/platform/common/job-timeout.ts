import { type Instant, secondsBetween } from '../../../contracts/common/time.ts';

/** Allows for one attempt that times out and a second one. */
const maxPendingSeconds = 900;

/** Whether a background job that was requested at this time and has not finished is considered lost. */
export const isJobOverdue = (requestedAt: Instant, now: Instant): boolean =>
  secondsBetween(requestedAt, now) > maxPendingSeconds;
