import type { Analyzer } from '../../model/types.ts';
import { runHangs, runsPileUp, runsReplaced } from './cron-concurrency.ts';
import { cronMissed } from './cron-missed.ts';
import { cronSuspended } from './cron-suspended.ts';
import { jobDeadlineExceeded, jobFailed } from './job-failed.ts';
import { sidecarBlocksCompletion } from './sidecar-blocks-completion.ts';

/** Analyzers for Jobs and CronJobs. */
export const batchAnalyzers: readonly Analyzer[] = [
  runsPileUp,
  sidecarBlocksCompletion,
  jobFailed,
  jobDeadlineExceeded,
  cronMissed,
  cronSuspended,
  runHangs,
  runsReplaced,
];
