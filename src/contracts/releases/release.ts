import * as z from 'zod';
import type { Alert } from '../alerts/alert.ts';
import { Resource } from '../common/resource.ts';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { Verification, VerificationView } from '../remediation/verification.ts';
import { ReleaseVerdict } from './verdict.ts';

const text = z.string();

/**
 * Why a release is `worse`:
 * - `requests`: clearly more requests fail, or are slow, than before it.
 * - `rejections`: it rejects requests that it served before, such as with the status 404.
 * - `silence`: it no longer answers any request. If that may have another cause, it is `not_measured` for this reason.
 * - `rollout`: its pods or tasks crash, or do not become ready.
 *
 * Why it is `not_measured`:
 * - `no_metrics`: no source counts or logs its requests.
 * - `no_traffic`: it gets too few requests.
 * - `no_baseline`: it fails, and nothing shows how it worked before.
 * - `was_failing`: it fails as it did before.
 * - `disturbed`: it fails, and so does a dependency or a control.
 * - `clients_failing`: a caller fails, or more requests are rejected, but nothing shows that the release is why.
 * - `unreadable`: a source cannot be read, or no longer reports its requests.
 * - `inconclusive`: the measurements showed neither by the deadline.
 * - `not_running`: it is deleted, paused or scaled to zero.
 * - `not_loaded`: what serves its requests does not have the change yet.
 * - `superseded`: a later release or a fix replaced it before its verdict.
 * - `too_late`: it was noticed long after it was made.
 * - `disabled`: verdicts were turned off.
 */
export const ReleaseReason = z.enum([
  'requests',
  'rejections',
  'silence',
  'rollout',
  'no_metrics',
  'no_traffic',
  'no_baseline',
  'was_failing',
  'disturbed',
  'clients_failing',
  'unreadable',
  'inconclusive',
  'not_running',
  'not_loaded',
  'superseded',
  'too_late',
  'disabled',
]);
export type ReleaseReason = z.infer<typeof ReleaseReason>;

/** A slow answer counts as a failure. */
const RequestCount = z.strictObject({ total: z.int(), failed: z.int() });

/** A verdict with its grounds. */
export const ReleaseJudgment = z.strictObject({
  verdict: ReleaseVerdict,
  /** Set if the verdict is `worse` or `not_measured`. */
  reason: ReleaseReason.optional(),
  /** The requests that the verdict rests on. */
  requests: z.strictObject({ before: RequestCount, after: RequestCount }).optional(),
  /** A clause that says what failed or could not be read. It can quote a log, and names no other namespace. */
  problem: text.optional(),
});
export type ReleaseJudgment = z.infer<typeof ReleaseJudgment>;

/** Identifies a change in the history of a cluster or Region. */
export const ChangeRef = z.strictObject({ id: text, at: Instant, object: Resource });
export type ChangeRef = z.infer<typeof ChangeRef>;

/** The changes that were applied together to what a workload, Lambda function or ECS service runs, and their verdict. */
export const JudgedRelease = z.strictObject({
  id: text,
  /** The ID of its cluster, or `aws:REGION`. */
  cluster: text,
  resource: Resource,
  /** Oldest first. */
  changes: z.array(ChangeRef),
  /** When its last change was made, or noticed if that is not known. */
  at: Instant,
  ...ReleaseJudgment.shape,
  decidedAt: Instant.optional(),
  /** When the alert about a release that was `worse` resolved. */
  resolvedAt: Instant.optional(),
  /** The incident that has its alert. */
  incident: text.optional(),
  /** Its measurements until the verdict. Lists leave them out. */
  verification: VerificationView.optional(),
});
export type JudgedRelease = z.infer<typeof JudgedRelease>;
nameSchema({ JudgedRelease }, 'A release of a workload, Lambda function or ECS service, and the verdict on it.');

/** A release in the store. */
export const StoredRelease = JudgedRelease.omit({ incident: true }).extend({
  tenant: text,
  /** The earliest time at which its first change can have been made. */
  startedAt: Instant,
  /** It is compared with the time before this. That is the start of an earlier release if the two are close. */
  comparedWith: Instant,
  /** Whether its pods were healthy at that time, if the history knows. */
  wasHealthy: z.boolean().optional(),
  /** Set if it changes a pod template, an alias or a task definition. Other changes may not be loaded at once. */
  rollsOut: z.boolean(),
  /** Set if the alert about an earlier release went on firing. Until this one is loaded, the failures are that one's. */
  followsWorse: z.literal(true).optional(),
  /** The Git commit that Argo CD or Flux applied. */
  commit: text.optional(),
  /** The changes of earlier releases that had no effect or no verdict before this one. They share a verdict of `worse`. */
  earlierChanges: z.array(ChangeRef),
  /** When a fix or a later edit was last noticed that may end its failures. */
  fixedAt: Instant.optional(),
  /** Identifies what its resource was set to run at the latest check. */
  specHash: text.optional(),
  /** The status of its alert that was last sent. */
  sentAlert: z.enum(['firing', 'resolved']).optional(),
  verification: Verification.optional(),
  /** The measurements at the verdict `worse`. Those of `verification` go on while its alert fires. */
  judged: VerificationView.optional(),
});
export type StoredRelease = z.infer<typeof StoredRelease>;

/** The work that waits for the change recorder in one cluster or Region. One query finds all of it. */
export const ReleaseTask = z.discriminatedUnion('type', [
  /** A recorded change has yet to be added to a release. */
  z.strictObject({ type: z.literal('change'), change: ChangeRef }),
  /** A release has no verdict yet, or its alert has not resolved. */
  z.strictObject({ type: z.literal('check'), release: text, resource: Resource, dueAt: Instant }),
  /** A pipeline waits until a resource has been read after `wantedAt`. `failure` is that of the latest attempt. */
  z.strictObject({
    type: z.literal('read'),
    resource: Resource,
    wantedAt: Instant,
    readAt: Instant.optional(),
    /** Set if that read has not found the resource. */
    isMissing: z.boolean().optional(),
    failure: z.strictObject({ at: Instant, reason: text }).optional(),
  }),
  /** A run is working on the other tasks. */
  z.strictObject({ type: z.literal('lease'), until: Instant }),
]);
export type ReleaseTask = z.infer<typeof ReleaseTask>;

/** The `alertname` label of the alert about a release that is `worse`. */
export const releaseAlertName = 'ReleaseWorse';

/** Whether an alert is Mendgate's own about a release. No webhook can send one with that source. */
export const isReleaseAlert = ({ source, labels }: Pick<Alert, 'source' | 'labels'>): boolean =>
  source === 'detection' && labels.alertname === releaseAlertName;
