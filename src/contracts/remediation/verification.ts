// What is measured around a fix, and the verdict on it. Times are seconds since the plan started.
// Negative times are before the fix.
import * as z from 'zod';
import { AwsResourceEvidence } from '../aws/evidence.ts';
import { Json } from '../common/json.ts';
import { Resource } from '../common/resource.ts';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { RecoverySettings } from '../config/settings.ts';
import { type FailureMode, UsageChange } from '../learning/episode.ts';

/** What an indicator showed in one period. A time that no measurement covers was not observed. */
export const Measurement = z.strictObject({
  from: z.number(),
  to: z.number(),
  /** `pending` was read and does not tell yet, as with a pod that is starting. `unknown` could not be read. */
  is: z.enum(['good', 'bad', 'pending', 'unknown']),
  /** The size of the problem: the share of requests or pods that fail, errors per second, or a metric's excess. */
  value: z.number().optional(),
  /** The number of requests or log entries that were counted. */
  total: z.number().optional(),
  /** A clause that says what was seen, or why nothing was. Only the latest measurement of each state keeps it. */
  message: z.string().optional(),
  /** Set if the subject of `message` is left out, because it is the indicator's name. */
  omitsName: z.literal(true).optional(),
});
export type Measurement = z.infer<typeof Measurement>;

/** Starts the ID of an indicator whose failures are the requests that a released service rejects. */
export const rejectionsPrefix = 'rejections of ';

/** One thing that is measured before and after a fix. */
export const Indicator = z.strictObject({
  id: z.string(),
  /** The reader that measures it. */
  reader: z.string(),
  /** A noun phrase, such as "the logged requests to Deployment shop/web". */
  name: z.string(),
  resource: Resource.optional(),
  /**
   * - A `trend`, such as the use of memory, has a period of its own, so only its latest measurement must be good.
   * - `traffic` is unknown while routes are silent. That withholds a recovery, and hides no failure. It is bad if a
   *   release answers no request at all.
   */
  kind: z.enum(['availability', 'cause', 'requests', 'errors', 'metric', 'check', 'alert', 'trend', 'traffic']),
  /**
   * - `affected`: the plan or the fault can reach it.
   * - `control`: neither can, so its failure shows a disturbance.
   * - `neighbor`: they might, so it must be good for a recovery, but its failure shows neither a disturbance nor that the fix has failed.
   * - `other_fault`: it fails for a reason that the plan is not for.
   */
  relation: z.enum(['affected', 'control', 'neighbor', 'other_fault']),
  /** Set if it measures the service's work. Only such an indicator can confirm a recovery, and any other can only object. */
  isWork: z.literal(true).optional(),
  /** For how many stability windows it must be good to confirm a recovery. The default is one. */
  windows: z.int().optional(),
  /** The ID of an indicator that tells more. This one is ignored while that one is good or bad. */
  outrankedBy: z.string().optional(),
  /** For how long after a right fix it can still be bad. A failure in that time only delays the verdict. */
  lagSeconds: z.number().optional(),
  /** By how much the resolution of its source can lengthen a failure or shorten a pause. */
  stepSeconds: z.number().optional(),
  /** How late its source publishes. Its measurements end this long before the present. */
  delaySeconds: z.number().optional(),
  /** For a release: how many of the requests per second may be health checks, which its source counts with the others. */
  checksPerSecond: z.number().optional(),
  /** What its reader must remember, such as the usual share of errors. No verdict depends on it. */
  state: Json.optional(),
  /** Oldest first. */
  measurements: z.array(Measurement),
});
export type Indicator = z.infer<typeof Indicator>;

/** The ID of the indicator for the requests that Mendgate itself sends. */
export const ownRequestsId = 'own requests';

/** How far a fix has taken effect. */
export const Rollout = z.strictObject({
  /** `stalled`: its pods or checks fail, and nothing progresses. `failed`: new pods, tasks or Jobs crash. */
  is: z.enum(['running', 'complete', 'stalled', 'failed']),
  /** When the fix took effect. While the rollout runs, this is set only if new pods already serve. In any other state, it is always set. */
  effectAt: z.number().optional(),
  /** The highest progress so far, and when it last rose. */
  progress: z.number().optional(),
  progressAt: z.number().optional(),
  /** The observed time since the last progress. */
  waitedSeconds: z.number(),
  /** How long the target may need between two signs of progress, if it says so. */
  deadlineSeconds: z.number().optional(),
  /** The time of the last check before new pods or tasks first had an error. */
  errorAt: z.number().optional(),
  /** For how long after the last progress new pods went on crashing. */
  crashedSeconds: z.number().optional(),
  /** The sum of the workloads' generations, which rises when one is scaled or changed. */
  generation: z.number().optional(),
  /** When pods of the service were starting after the rollout, for a reason that says nothing about the fix. Oldest first. */
  restarts: z.array(Measurement.pick({ from: true, to: true })).optional(),
});
export type Rollout = z.infer<typeof Rollout>;

/** Everything that a verdict depends on. */
export const RecoveryEvidence = z.strictObject({
  indicators: z.array(Indicator),
  rollout: Rollout,
  /** The time of the latest check. */
  elapsedSeconds: z.number(),
  settings: RecoverySettings,
  /** When the affected workloads were changed in the minutes before the fix, oldest first. */
  releases: z.array(z.number()).optional(),
  /** Set if it measures a release. Before a fix, the service had a fault. Before a release, it is presumed to work. */
  isRelease: z.literal(true).optional(),
  /** Set if the symptoms go on until the plan's objects have worked off a queue. */
  hasBacklog: z.literal(true).optional(),
  /** Set if the incident has another unfinished fix. A `blocked` one waits for this plan's locks. */
  otherFix: z.enum(['pending', 'blocked']).optional(),
  /** The time of the verdict, if the measurements go on after it. */
  watchedFrom: z.number().optional(),
});
export type RecoveryEvidence = z.infer<typeof RecoveryEvidence>;

/** The verdict on a fix. */
export const Assessment = z.strictObject({
  /** `stopped` is not measured: an approver ended the verification. */
  verdict: z.enum(['pending', 'unverified', 'worse', 'still_failing', 'recovered', 'looks_healthy', 'stopped']),
  /**
   * - A `pending` verdict waits for the `rollout`, for the `window` to pass, or only for an `alert` to resolve.
   * - An `unverified` fix is `unreadable`, `disturbed`, `overdue` or `unmeasured`.
   * - A fix is `still_failing` because of the `rollout` if that has not ended by its deadline.
   * - A fix that `looks_healthy` is `confirming` while it can still become `recovered`.
   * - With `other_fault`, the fix has done its part, and another fault goes on.
   * - A fix is `still_failing` after a `relapse` if it had recovered or looked healthy, and has lost that verdict.
   * - A fix keeps its verdict if a later change has `reintroduced` the fault. Without one, it is `unverified`.
   * - A fix is `unverified` if a user, or a recovery after "Still failing", has `overturned` its verdict.
   */
  reason: z
    .enum([
      'rollout',
      'window',
      'alert',
      'unreadable',
      'disturbed',
      'overdue',
      'unmeasured',
      'confirming',
      'other_fault',
      'relapse',
      'reintroduced',
      'overturned',
    ])
    .optional(),
  message: z.string(),
  /** How long after the latest check the next verdict is expected if nothing fails. */
  expectedSeconds: z.number().optional(),
});
export type Assessment = z.infer<typeof Assessment>;

/** A workload whose logs and metrics are measured. */
export const WatchedWorkload = z.strictObject({ object: Resource, relation: Indicator.shape.relation });
export type WatchedWorkload = z.infer<typeof WatchedWorkload>;

/** An AWS resource that checks need not describe again, as it was `at` a time after the rollout. */
export const SettledResource = AwsResourceEvidence.pick({ ref: true, state: true, related: true }).extend({
  at: Instant,
});
export type SettledResource = z.infer<typeof SettledResource>;

/** The measurements of one plan, and the latest verdict on them. */
export const Verification = z.strictObject({
  ...RecoveryEvidence.shape,
  ...Assessment.shape,
  /** It is `verifying` until its first verdict, and `watching` for as long as it is measured after that. */
  phase: z.enum(['verifying', 'watching', 'ended']),
  /** Set if it measures a rollback or an undo. */
  isRollback: z.literal(true).optional(),
  /** The Kubernetes objects just before execution, in their reader's own format. */
  baseline: Json,
  workloads: z.array(WatchedWorkload),
  settled: z.array(SettledResource).optional(),
  /** When execution started. */
  startedAt: Instant,
  firstCheckAt: Instant.optional(),
  checkedAt: Instant,
  nextCheckAt: Instant.optional(),
  /** When a check last repeated the incident's `Reading`. */
  readAt: Instant.optional(),
  /** Until when measuring goes on after the remediation has ended without a recovery. */
  recheckUntil: Instant.optional(),
  checks: z.int(),
  /** From the latest check, if the plan's objects were healthy. */
  usage: UsageChange.optional(),
});
export type Verification = z.infer<typeof Verification>;

/** A verification as users see it. It has all that its verdict depends on, and nothing that only its readers need. */
export const VerificationView = z.strictObject({
  ...RecoveryEvidence.shape,
  ...Assessment.shape,
  ...Verification.pick({ isRollback: true, startedAt: true, checkedAt: true, recheckUntil: true, checks: true }).shape,
  indicators: z.array(Indicator.omit({ state: true })),
});
export type VerificationView = z.infer<typeof VerificationView>;
nameSchema({ VerificationView }, 'What was measured before and after a fix, and the verdict on it.');

/** Returns the ID under which the verification of a proposal's rollback is kept, beside that of the proposal. */
export const getRollbackId = (proposal: string): string => `${proposal}.rollback`;

/** An incident shows and exports this many verifications, which keeps it below Lambda's response limit of 6 MB. */
export const maxVerificationViews = 10;

/** Whether a verification goes on, because it has no verdict yet or may still confirm a recovery. */
export const isStillMeasured = ({ verdict, reason }: Assessment): boolean =>
  verdict === 'pending' || reason === 'confirming';

/** Whether a watch tests a verdict that stands. Any other watch still waits for one, until `recheckUntil`. */
export const isVerdictWatched = ({ phase, recheckUntil }: Verification): boolean =>
  phase === 'watching' && recheckUntil === undefined;

/** Whether the measurements show that the symptoms go on after a fix, or are worse. */
export const hasFixFailed = ({ verdict }: Assessment): boolean => verdict === 'worse' || verdict === 'still_failing';

/**
 * Whether something speaks for a fix although the service still fails: an indicator that was bad has stayed good. Either
 * the fix is useless, or a second fault hides its effect. Only the next fix can tell.
 */
export function mayBeMasked({ verdict, indicators }: Pick<Verification, 'verdict' | 'indicators'>): boolean {
  // An alert or a finding also goes away when its pod is replaced.
  const hasImproved = ({ kind, relation, measurements }: Indicator) =>
    relation === 'affected' &&
    ['availability', 'requests', 'errors', 'check'].includes(kind) &&
    measurements.findLast(({ from }) => from < 0)?.is === 'bad' &&
    hasStayedGood(measurements.filter(({ total }) => total !== 0));
  return verdict === 'still_failing' && indicators.some(hasImproved);
}

/** Lists the indicators of the other faults that went on at the latest check. */
export const listOtherFaults = ({ indicators }: Pick<Verification, 'indicators'>): Indicator[] =>
  indicators.filter(({ relation, measurements }) => relation === 'other_fault' && measurements.at(-1)?.is === 'bad');

/**
 * Whether a fix that is still failing may be one of several that the incident needs. It then counts as no failure, and
 * shares the credit if a later fix ends the incident.
 */
export function mayHaveHelped(
  verification: Pick<Verification, 'verdict' | 'reason' | 'indicators' | 'rollout' | 'otherFix'>,
): boolean {
  const { verdict, reason, indicators, rollout, otherFix } = verification;
  if (verdict !== 'still_failing' || reason === 'relapse') return false;
  const hasOtherFault = listOtherFaults({ indicators }).length > 0;
  const hasTakenEffect = rollout.effectAt !== undefined;
  return mayBeMasked(verification) || hasOtherFault || otherFix !== undefined || !hasTakenEffect;
}

/** Whether a fix is still failing and nothing speaks for it. One that had worked, or restored such a state, is not useless. */
export const isUseless = (
  { isRestore }: { isRestore?: true | undefined },
  verification: Verification | undefined,
): boolean =>
  verification?.verdict === 'still_failing' &&
  verification.reason !== 'relapse' &&
  !verification.isRollback &&
  !isRestore &&
  !mayHaveHelped(verification);

/** A pod that crashes now and then is healthy in between, so the latest measurement alone does not tell. */
function hasStayedGood(measurements: readonly Measurement[]): boolean {
  const start = measurements.findIndex(({ from, is }) => from >= 0 && is === 'good');
  return start >= 0 && measurements.slice(start).every(({ is }) => is === 'good');
}

/** Whether the symptoms that a fix was for have ended. Another fault may remain. */
export const haveSymptomsEnded = ({ verdict, reason }: Assessment): boolean =>
  verdict === 'recovered' || (verdict === 'looks_healthy' && reason !== 'confirming');

/** Says how a fix has failed, if it has. */
export function getFailureMode(verification: Verification): FailureMode | undefined {
  if (!hasFixFailed(verification)) return undefined;
  const finding = verification.indicators.find(({ kind }) => kind === 'cause')?.measurements.at(-1);
  return verification.verdict === 'still_failing' || finding?.is === 'bad' ? 'cause_persisted' : 'new_problem';
}
