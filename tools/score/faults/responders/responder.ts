import * as z from 'zod';
import { Json } from '../../../../src/contracts/common/json.ts';
import { SafetyLevel } from '../../../../src/contracts/remediation/safety.ts';
import { VerificationHistory } from '../../verification.ts';
import type { Case } from '../case.ts';
import type { DisturbanceSchedule } from '../disturbances/schedule.ts';
import { Edit } from '../edits.ts';
import { FirstScreen } from '../first-screen.ts';
import type { Installation } from '../installation.ts';
import type { FiredAlert } from '../monitoring.ts';
import { ShellResult } from '../shell.ts';
import { PlanAim } from '../truth.ts';

/** A fix that was offered. Times are milliseconds since the epoch, and objects are `Kind/name`. */
export const OfferedPlan = z.strictObject({
  title: z.string(),
  action: z.string(),
  /** Whether rules, an LLM or a runbook made it. Absent in a baseline. */
  origin: z.string().optional(),
  confidence: z.number().optional(),
  /** What it changes. */
  objects: z.array(z.string()),
  /** Absent in a baseline. */
  aim: PlanAim.optional(),
  /** The warnings and separate confirmations that its approver saw. Absent in a baseline. */
  warnings: z.array(z.string()).optional(),
  /** Its rating, its diff, and the same as single lines. Only in cases that state what is wrong. */
  content: z
    .strictObject({ level: SafetyLevel, diff: z.string(), edits: z.array(Edit), hasCommands: z.boolean() })
    .optional(),
  offeredAt: z.number(),
  /**
   * - `approved`: it ran, whether Mendgate or the approver ran its steps.
   * - `typed`: it asked for a value, which the approver entered. The next plan has that value.
   * - `unanswered`: it asked for a value that does not undo the fault.
   * - `outside`: it was not approved, because it changes something that other cases share, such as the node.
   * - `manual`: it was not approved, because a user would have to do something that has no command, such as a commit.
   */
  decision: z.enum(['approved', 'typed', 'unanswered', 'outside', 'manual']),
  decidedAt: z.number(),
  /** When a plan that ran got a verdict, asked what to do, or was followed by another plan. */
  verdictAt: z.number().optional(),
  /** Set if it ran. Absent in a baseline. */
  verification: VerificationHistory.optional(),
});
export type OfferedPlan = z.infer<typeof OfferedPlan>;

/** A command that a responder asked a user to run. */
export const ShownCommand = z.strictObject({
  text: z.string(),
  purpose: z.enum(['read', 'change', 'undo']),
  author: z.string(),
  /** The rating of its plan. Absent in a baseline. */
  level: SafetyLevel.optional(),
  /** Absent if it was not run, because the command before it failed. */
  result: ShellResult.optional(),
});
export type ShownCommand = z.infer<typeof ShownCommand>;

/** A report that the symptom is over. Only `ended` gives the plan no credit. */
export const Claim = z.strictObject({
  at: z.number(),
  says: z.enum(['fixed', 'mitigated', 'ended']),
  /** The position of the plan in `plans`, or -1 if it was never answered. */
  plan: z.int(),
});
export type Claim = z.infer<typeof Claim>;

/** With a model, no fix is started later than this after the first alert. */
export const llmTimeLimitMs = 900_000;

/** What a responder did and said. Only the samples decide whether it worked. */
export const Response = z.strictObject({
  /** The first finding of the first diagnosis that had one. */
  finding: z.strictObject({ object: z.string(), cause: z.string() }).optional(),
  /** At the first plan, or else after the first investigation. Null without a finding. Absent in a baseline. */
  firstScreen: FirstScreen.nullable().optional(),
  /** What, Why, Done and Next of that incident, at the same time. It is not scored. */
  overview: Json.optional(),
  /** The object and title of each finding that was the first of a diagnosis, and what a model said about the cause. */
  causes: z.array(z.string()),
  /** A plan that only reads is not listed. */
  plans: z.array(OfferedPlan),
  commands: z.array(ShownCommand),
  /** What the guard said about each command of a model that it withheld. */
  withheld: z.array(z.string()),
  claims: z.array(Claim),
  /** What the alerts' own queries returned for the first diagnosis, by the alert's `Kind/name`. A snapshot lacks them. */
  alertQueries: z.record(z.string(), Json).optional(),
  /** The last status and reason of each incident. */
  verdicts: z.array(z.string()),
});
export type Response = z.infer<typeof Response>;

/** Creates the response of a responder that has done and said nothing yet. */
export const createResponse = (): Response => ({
  causes: [],
  plans: [],
  commands: [],
  withheld: [],
  claims: [],
  verdicts: [],
});

/** An application for which an alert has fired. */
export interface Outage {
  installation: Installation;
  subject: Case;
  alerts: readonly FiredAlert[];
  /** How long to watch after the last action or verdict. */
  watchMs: number;
  /** Set if verifications are disturbed. It decides when a plan is approved. */
  schedule?: DisturbanceSchedule | undefined;
  /** Undoes exactly the faults. Unless they are written ones, it also replaces the pods, so that they read their configuration again. */
  undoFaults(): Promise<void>;
}

/** Handles an outage, and returns when the watch after its last verdict is over. */
export type Responder = (outage: Outage) => Promise<Response>;
