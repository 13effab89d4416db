import type { Cause } from '../cause.ts';
import { runHangs, runsPileUp, runsReplaced } from './cron-concurrency.ts';
import { cronMissed } from './cron-missed.ts';
import { cronSuspended } from './cron-suspended.ts';
import { jobDeadlineExceeded, jobFailed } from './job-failed.ts';
import { sidecarBlocksCompletion } from './sidecar-blocks-completion.ts';

/** Causes for Jobs and CronJobs. */
export const batchCauses: readonly Cause[] = [
  runsPileUp,
  sidecarBlocksCompletion,
  jobFailed,
  jobDeadlineExceeded,
  cronMissed,
  cronSuspended,
  runHangs,
  runsReplaced,
];
