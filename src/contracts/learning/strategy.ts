import * as z from 'zod';
import { Resource } from '../common/resource.ts';
import { nameSchema } from '../common/schema-names.ts';
import { Instant } from '../common/time.ts';
import { AppliedFix, Dataset, Problem } from './episode.ts';

/** Where a record applies: everywhere, in one namespace or on one resource. */
export const StrategyScope = z.discriminatedUnion('level', [
  z.strictObject({ level: z.literal('cause') }),
  z.strictObject({ level: z.literal('namespace'), cluster: z.string(), namespace: z.string() }),
  z.strictObject({ level: z.literal('resource'), cluster: z.string(), resource: Resource }),
]);
export type StrategyScope = z.infer<typeof StrategyScope>;

/** Weighted evidence for and against a strategy's ending the symptom, decayed to the time `at`. */
export const Weights = z.strictObject({
  good: z.number(),
  /** The part of `good` that earns no autonomy, because a user ran the fix or nothing confirmed the recovery. */
  unearned: z.number().optional(),
  bad: z.number(),
  at: Instant,
});
export type Weights = z.infer<typeof Weights>;

/** Exact totals of episodes. `attempts` is successes + mitigations + failures + unknown; `failures` includes recurrences. */
export const StrategyCounts = z.strictObject({
  attempts: z.int(),
  successes: z.int(),
  /** The successes that ended as "Looks healthy". The others ended as "Recovered". */
  looksHealthy: z.int(),
  mitigations: z.int(),
  failures: z.int(),
  unknown: z.int(),
  recurrences: z.int(),
  rejections: z.int(),
  edits: z.int(),
});
export type StrategyCounts = z.infer<typeof StrategyCounts>;

/** The record of one fix on one resource. */
export const FixRecord = AppliedFix.extend({
  counts: StrategyCounts,
  weights: Weights,
  /** Its latest known result. A mitigation has `worked` too. */
  last: z
    .strictObject({
      worked: z.boolean(),
      /** Set if the change took effect, and the same failure stayed or returned. */
      wasInsufficient: z.boolean().optional(),
      at: Instant,
      incident: z.string(),
      episode: z.string(),
      thread: z.string().optional(),
    })
    .optional(),
});
export type FixRecord = z.infer<typeof FixRecord>;

/** One run of a strategy. A fix that did not last is `not_recovered`. */
export const StrategyUse = z.strictObject({
  episode: z.string(),
  incident: z.string(),
  cluster: z.string(),
  resource: Resource,
  outcome: z.enum(['recovered', 'looks_healthy', 'mitigated', 'not_recovered', 'unknown']),
  isByUser: z.literal(true).optional(),
  at: Instant,
});
export type StrategyUse = z.infer<typeof StrategyUse>;

export const Strategy = z.strictObject({
  id: z.string(),
  tenant: z.string(),
  dataset: Dataset,
  cause: z.string(),
  /** An action ID or `runbook:NAME@VERSION`. An LLM's plans are counted separately, as `llm:ACTION`. */
  name: z.string(),
  scope: StrategyScope,
  /** Rises with every change to the weights. Versions are stored at the `cause` level. */
  version: z.int(),
  counts: StrategyCounts,
  weights: Weights,
  /** The seconds from execution to the verdict of the latest 50 successes, oldest first. */
  durations: z.array(z.number()),
  /** The latest 50 results that count toward autonomy. A revocation clears them. */
  results: z.array(z.boolean()),
  /** The latest 10 runs, newest first. */
  recent: z.array(StrategyUse),
  /** The latest 50 connections on which a runbook has led to a confirmed recovery. Autonomy covers no others. */
  connections: z.array(z.string()),
  /** The most recently used fixes. Only at the `resource` level. */
  fixes: z.array(FixRecord),
  /** Never set at the `cause` level. */
  autonomy: z
    .strictObject({
      status: z.enum(['suggested', 'granted', 'revoked']),
      at: Instant,
      by: z.string().optional(),
      /** Marks a suggestion that follows a revocation, which stays in force until a user grants again. */
      wasRevoked: z.boolean().optional(),
      reason: z.string(),
    })
    .optional(),
  updatedAt: Instant,
});
export type Strategy = z.infer<typeof Strategy>;
nameSchema({ Strategy }, 'An action or runbook, and its record for one cause in one scope.');

/** A user's latest decision on a strategy's autonomy. A grant counts only while the strategy has not lost it. */
export const AutonomyDecision = z.strictObject({ status: z.enum(['granted', 'revoked']), by: z.string(), at: Instant });
export type AutonomyDecision = z.infer<typeof AutonomyDecision>;

/** Weights that are added to a fix and to each scope of its problem. */
export const WeightChange = z.strictObject({ problem: Problem, fix: z.string(), weights: Weights });
export type WeightChange = z.infer<typeof WeightChange>;

/** One change to a strategy. A rollback applies the opposite of all later changes. */
export const StrategyVersion = z.strictObject({
  version: z.int().min(1),
  at: Instant,
  reason: z.string(),
  confidence: z.number(),
  changes: z.array(WeightChange),
});
export type StrategyVersion = z.infer<typeof StrategyVersion>;
