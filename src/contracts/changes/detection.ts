import * as z from 'zod';
import { Instant } from '../common/time.ts';
import { Kind } from '../kubernetes/core.ts';

/** Whether and when a problem that the scheduled read sees becomes an alert. */
export const DetectionSettings = z.strictObject({
  /** Opens incidents for stuck rollouts, crash loops and failed Jobs, without an alert rule. */
  enabled: z.boolean(),
  /** How long containers must crash or fail to start, like `for` in a Prometheus rule. */
  forSeconds: z.int().min(0).max(3600),
});
export type DetectionSettings = z.infer<typeof DetectionSettings>;

/** A problem of one workload that is pending or firing. `type` is the `alertname` label of its alert. */
export const TrackedProblem = z.strictObject({
  type: z.enum(['CrashLoopBackOff', 'RolloutStuck', 'JobFailed']),
  object: z.strictObject({ kind: Kind, namespace: z.string(), name: z.string() }),
  since: Instant,
  /** When it fires, if it lasts. */
  dueAt: Instant,
  /** A pending problem starts again when this changes. */
  progress: z.string().optional(),
  /** When its alert was last sent. Absent while it is pending. */
  sentAt: Instant.optional(),
  /** Set while it is not seen, although the workload is not ready. */
  missingSince: Instant.optional(),
});
export type TrackedProblem = z.infer<typeof TrackedProblem>;

/** The tracked problems of a cluster. */
export const TrackedProblems = z.strictObject({ items: z.array(TrackedProblem) });
