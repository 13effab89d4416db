// Why the policy has decided as it has. These facts are stored, and `views/remediation/approval-reasons.ts` words them.

import * as z from 'zod';
import { StrategyScope } from '../learning/strategy.ts';
import { Risk } from './plan.ts';

/** The grounds that have no further facts. */
export const PlainGrounds = z.enum([
  'irreversible',
  'enteredValue',
  'submitted',
  'llm',
  'opinion',
  'undo',
  'revert',
  'statedReason',
  'warning',
  'remembered',
  'llmAdvice',
  'guessedAlert',
  'assumedResource',
  'assumedCluster',
  'userSeverity',
  'missingSeverity',
  'split',
  'failedFix',
  'releaseOnly',
  'note',
  'noMatch',
  'everyPlan',
  'dryRunFailed',
  'novel',
  'known',
  'noWaivingRule',
  'untestedRollback',
  'otherLocation',
  'notPermitted',
  'assistantMode',
  'suspended',
  'earlierFailure',
  'fixFailedHere',
  'strategyFailedHere',
  'unknownResult',
  'requestedRunbook',
  'manifestSeverity',
  'manualAlert',
  'addedAlerts',
]);
export type PlainGrounds = z.infer<typeof PlainGrounds>;

/** What has settled a decision of the policy. */
export const PolicyGrounds = z.discriminatedUnion('type', [
  z.strictObject({ type: PlainGrounds }),
  z.strictObject({ type: z.enum(['rule', 'askingRule']), rule: z.string() }),
  z.strictObject({ type: z.literal('ruleFailed'), rule: z.string(), error: z.string() }),
  z.strictObject({ type: z.literal('override'), by: z.string(), band: z.string(), insteadOf: z.string() }),
  z.strictObject({ type: z.literal('limit'), name: z.string(), unit: z.string(), max: z.int(), count: z.number() }),
  z.strictObject({ type: z.literal('freeze'), name: z.string() }),
  z.strictObject({ type: z.literal('noRollback'), risk: Risk.optional().describe('Set if the risk requires one') }),
  z.strictObject({ type: z.literal('lowConfidence'), confidence: z.number(), minimum: z.number() }),
  z.strictObject({ type: z.literal('granted'), by: z.string().optional(), strategy: z.string(), scope: StrategyScope }),
  z.strictObject({ type: z.literal('revoked'), scope: StrategyScope }),
  z.strictObject({ type: z.literal('frequent'), runs: z.int() }),
  z.strictObject({ type: z.literal('newConnection'), connection: z.string() }),
  z.strictObject({ type: z.literal('unownedTarget'), target: z.string() }),
  z.strictObject({ type: z.literal('lapsed'), message: z.string() }),
  z.strictObject({ type: z.literal('inconsistent'), message: z.string() }),
  z.strictObject({ type: z.literal('recorded'), text: z.string().describe('The sentence of an earlier release') }),
]);
export type PolicyGrounds = z.infer<typeof PolicyGrounds>;

/** Something that an approver must know about how a plan came about. */
export const PolicyDoubt = z.discriminatedUnion('type', [
  z.strictObject({ type: z.literal('assumedResource'), assumption: z.string() }),
  z.strictObject({ type: z.literal('assumedCluster'), cluster: z.string().optional() }),
  z.strictObject({ type: z.literal('unknownCluster'), named: z.string(), cluster: z.string().optional() }),
  z.strictObject({ type: z.literal('guessedAlert') }),
  z.strictObject({ type: z.literal('lapsed'), message: z.string(), isSuggested: z.boolean() }),
  z.strictObject({ type: z.literal('recorded'), text: z.string().describe('The sentences of an earlier release') }),
]);
export type PolicyDoubt = z.infer<typeof PolicyDoubt>;
