import * as z from 'zod';
import { Resource } from '../common/resource.ts';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { ActionCall } from '../remediation/plan.ts';

/** Histories that never mix: real targets and the demo cluster. */
export const Dataset = z.enum(['live', 'demo']);
export type Dataset = z.infer<typeof Dataset>;

/** A cause on one resource. */
export const Problem = z.strictObject({
  tenant: z.string(),
  dataset: Dataset,
  cause: z.string(),
  /** The cluster ID, or the account and Region of an AWS resource. Empty for anything else. */
  cluster: z.string(),
  resource: Resource,
});
export type Problem = z.infer<typeof Problem>;

/** The value to which a fix raised or lowered a field, such as a memory limit. */
export const Amount = z.strictObject({ path: z.string(), value: z.string(), isRaised: z.boolean() });
export type Amount = z.infer<typeof Amount>;

/** A concrete use of a strategy. `hash` identifies the change that it makes, including the values that it replaces. */
export const AppliedFix = z.strictObject({
  title: z.string(),
  hash: z.string(),
  call: ActionCall,
  /** Set if the fix changes nothing else. */
  amounts: z.array(Amount).optional(),
});
export type AppliedFix = z.infer<typeof AppliedFix>;

/** How an attempt failed. */
export const FailureMode = z.enum(['cause_persisted', 'new_problem', 'step_failed', 'unhealthy']);
export type FailureMode = z.infer<typeof FailureMode>;

/** The highest usage among the containers of a workload's ready pods. `memoryShare` is a fraction of the limit. */
export const Usage = z.strictObject({
  cpuCores: z.number(),
  memoryBytes: z.number(),
  memoryShare: z.number().nullable(),
});
export type Usage = z.infer<typeof Usage>;

/** The target's usage just before a fix and once it was healthy. Null means unknown. */
export const UsageChange = z.strictObject({ before: Usage.nullable(), after: Usage.nullable() });
export type UsageChange = z.infer<typeof UsageChange>;

/** What was seen after an attempt. Null means unknown. */
export const Observation = z.strictObject({
  message: z.string(),
  failureMode: FailureMode.optional(),
  /** `total` runs from the opening of the incident to the end of this attempt. */
  seconds: z.record(z.enum(['diagnosis', 'approval', 'execution', 'verification', 'total']), z.number().nullable()),
  resources: z.strictObject({ workloads: z.int(), replicas: z.int(), usage: UsageChange.nullish() }).nullable(),
  anomalies: z.array(z.string()),
});
export type Observation = z.infer<typeof Observation>;

/** Conclusions from an attempt. They can reorder the next candidates, and have no other effect. */
export const Reflection = z.strictObject({
  origin: z.enum(['rules', 'llm']),
  insights: z.array(z.string().max(600)).max(20),
  suggestions: z
    .array(z.strictObject({ kind: z.enum(['prefer', 'avoid']), strategy: z.string(), reason: z.string().max(600) }))
    .max(10),
  quality: z.number().min(0).max(1),
  /** The quality after each cycle. More than one entry means that a meta-reflection ran. */
  cycles: z.array(z.number()).max(5),
  /** Why the LLM added nothing. */
  note: z.string().optional(),
});
export type Reflection = z.infer<typeof Reflection>;
nameSchema({ Reflection }, 'Conclusions from an attempt.');

/** One attempt at a problem: the plan, the human decision and the outcome. */
export const Episode = Problem.extend({
  /** The proposal's ID. */
  id: z.string(),
  incident: z.string(),
  remediation: z.string().optional(),
  thread: z.string().optional(),
  attempt: z.int().min(1),
  /** When the incident opened. */
  openedAt: Instant,
  /** When the attempt ended. */
  at: Instant,
  /** The strategy's name. */
  strategy: z.string(),
  fix: AppliedFix,
  /** The connections that the plan uses. */
  connections: z.array(z.string()).optional(),
  /** The probability of success that the plan stated. Null if a user fixed the problem another way. */
  confidence: z.number().min(0).max(1).nullable(),
  /** Whether the plan is of a kind that can earn auto-approval. */
  canEarnAutonomy: z.boolean(),
  /** Set if the plan came from the demo's recording of a model. The episode then counts in no strategy or report. */
  isReplayed: z.literal(true).optional(),
  /**
   * An approver has `edited` a plan by changing its values, and `replaced` it by selecting an alternative. Nobody approves
   * a suggested plan, which is `run_by_user`, or a problem that a user has `fixed_another_way`.
   */
  decision: z.enum([
    'approved',
    'auto_approved',
    'rejected',
    'edited',
    'replaced',
    'expired',
    'run_by_user',
    'fixed_another_way',
  ]),
  /** Set if a user ran any of its steps. */
  isByUser: z.literal(true).optional(),
  /** The user who reported that, if one did. */
  ranBy: z.string().optional(),
  comment: z.string().optional(),
  /**
   * `success` is a confirmed recovery, and `looks_healthy` is one that nothing confirms. `mitigated` means that the symptom
   * ended and its cause remained. `recurred` replaces any of these if the problem returns while the fix is in place, and
   * counts as a failure.
   */
  outcome: z.enum(['success', 'looks_healthy', 'mitigated', 'failure', 'recurred', 'unknown', 'not_run']),
  /** Set if the symptom ended, but no recovery of this fix's own was confirmed. It then counts only for ranking. */
  isUnconfirmed: z.literal(true).optional(),
  /** Set if the problem returned within the recurrence window. */
  recurrence: z.strictObject({ at: Instant, incident: z.string(), wasFixUndone: z.boolean() }).optional(),
  observation: Observation,
  reflection: Reflection.optional(),
  /** Set once the episode is counted. `isNewStrategy` marks the first success of a strategy for its cause. */
  learned: z.strictObject({ isNewStrategy: z.boolean() }).optional(),
});
export type Episode = z.infer<typeof Episode>;

/** Whether the fix ran and did not solve the problem. */
export const hasFailed = ({ outcome }: Pick<Episode, 'outcome'>): boolean =>
  outcome === 'failure' || outcome === 'recurred';

/** Whether the fix removed the cause, so that the service has recovered or looks healthy. */
export const hasWorked = ({ outcome }: Pick<Episode, 'outcome'>): boolean =>
  outcome === 'success' || outcome === 'looks_healthy';

/** Whether the symptom ended and stayed away, whether or not its cause was removed. */
export const hasEndedSymptom = ({ outcome }: Pick<Episode, 'outcome'>): boolean =>
  hasWorked({ outcome }) || outcome === 'mitigated';

/** Sums over the episodes of one UTC day, so that reports never scan episodes. */
export const DailyTotals = z.strictObject({
  day: z.string(),
  sums: z.record(z.string(), z.number()),
  causes: z.array(z.strictObject({ cause: z.string(), episodes: z.int(), recurrences: z.int() })),
});
export type DailyTotals = z.infer<typeof DailyTotals>;
