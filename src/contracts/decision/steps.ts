// A plan's steps as the API shows them, whoever runs them.

import * as z from 'zod';
import { CommandStep, UserSteps } from '../remediation/step.ts';

/** A step as one reader sees it. All of its text is untrusted. */
export const StepView = z.strictObject({
  /** The position in the plan, from 1. The checks of a runbook come last. */
  number: z.int().min(1),
  title: z.string(),
  runBy: z.enum(['mendgate', 'user']),
  /** Why a user runs it. It completes "Mendgate does not run it, because". */
  reason: z.string().optional(),
  /** Who wrote the command, or chose the values. */
  author: z.enum(['mendgate', 'model', 'runbook', 'submitter', 'user']),
  effect: CommandStep.shape.effect,
  /** Whether it is safe to repeat if its result is unknown. */
  isRepeatable: z.boolean(),
  /** Set if the open request asks a user to run the step (`forward`) or its undo (`rollback`) now. */
  asked: UserSteps.shape.direction.optional(),
  /** Whether it has run, and has not been undone. */
  hasRun: z.boolean(),
  /** Set if Mendgate makes a typed change. Its `command` and `undo` are then only for reference, and belong in the details. */
  isReference: z.boolean(),
  /** Ready to be pasted. It can have several lines. While it is asked for, it also prints its exit status. */
  command: z.string().optional(),
  /** The YAML to commit, for a change in Git without a pull request. It is shown when a command would be. */
  patch: z.string().optional(),
  /** What a runbook's step or check sends or instructs, if it has no `command`. It is for reading, and cannot be pasted. */
  template: z.string().optional(),
  /** Whether the step has an undo, even if that is not shown. */
  hasUndo: z.boolean(),
  undo: z.string().optional(),
  /**
   * Why the command or the undo is left out: the reader has not acknowledged the policy's `objections`, nobody is asked
   * to run it (`not_asked`), or the reader is `not_signed_in`, which is also true of every email and chat message.
   */
  withheld: z.enum(['objections', 'not_asked', 'not_signed_in']).optional(),
});
export type StepView = z.infer<typeof StepView>;
