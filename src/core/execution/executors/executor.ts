import { errorCodes, type MendgateError } from '../../../contracts/common/errors.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import type { executorPorts } from '../../../contracts/deployment/wiring.ts';
import type { DryRunMethod } from '../../../contracts/remediation/dry-run.ts';
import type { Confirmation, OperationRecord, Proposal } from '../../../contracts/remediation/remediation.ts';
import type { PlanStep, StepOutput } from '../../../contracts/remediation/step.ts';
import { findFailedWebhook } from '../../evidence/cluster/admission/refused-writes.ts';
import type { Attribution } from '../../platform/ports/cluster.ts';
import type { Ports } from '../../platform/ports/ports.ts';

/** The ports that executors may use. */
export type ExecutorPorts = Pick<Ports, (typeof executorPorts)[number]>;

/** What an executor knows during a dry run. */
export interface DryRunContext {
  ports: ExecutorPorts;
  proposal: Proposal;
  /** The position of the step in the plan, from 0. */
  index: number;
  now: Instant;
}

/** What an executor knows when it executes or rolls back a step. */
export interface ExecutionContext extends DryRunContext {
  attribution: Attribution;
  /**
   * - `first`: nothing has been sent yet.
   * - `retry`: the result of an earlier call is unknown. Only idempotent steps are retried.
   * - `poll`: an earlier call returned `pending`. A poll must always be safe to repeat.
   */
  attempt: 'first' | 'retry' | 'poll';
  /** What this step has recorded so far. A rollback starts with the output of the execution. */
  output: StepOutput;
  /** Adds to the recorded output while the call is still running. It must not contain secrets. */
  reportProgress(output: StepOutput): Promise<void>;
}

/** What an executor knows when it looks at the target of a step that a user runs. It may only read. */
export interface ObserveContext extends Pick<DryRunContext, 'proposal' | 'index'> {
  ports: Pick<Ports, 'clusters' | 'aws' | 'docker'>;
  direction: OperationRecord['direction'];
}

/**
 * Whether a target shows a step. `waiting` means that the step could still run, and `stale` that it no longer can.
 * `unknown` means that Mendgate cannot see the step, and `unreadable` that a read has failed. `isEdited` tells a target
 * that somebody has written from one that is gone or has stopped.
 */
export type StepState =
  | { is: 'applied'; output?: StepOutput }
  | { is: 'waiting' | 'unknown' | 'unreadable' }
  | { is: 'stale'; message: string; isEdited?: true };

/** The result of one call to an executor. */
export interface StepResult {
  /**
   * - `already_done`: the target was already in the desired state.
   * - `not_needed`: the step's condition is false, so there is nothing to roll back either.
   * - `pending`: call again later, until the step's timeout.
   * - `refused`: the step failed and changed nothing.
   * - `failed`: the step failed after it may have changed something, so it is rolled back too.
   */
  outcome: 'done' | 'already_done' | 'not_needed' | 'pending' | 'refused' | 'failed';
  message: string;
  /** Merged into the recorded output. It must not contain secrets. */
  output?: StepOutput;
  /** Names a wait for a human. Approvers are emailed the message once for each name. */
  notice?: string;
}

/** The result of dry-running one step. */
export interface StepDryRun {
  /** Set if the step was not checked as steps of its type usually are. */
  method?: DryRunMethod;
  forward: { ok: boolean; message: string };
  /** Required for a reversible step. */
  rollback?: { ok: boolean; message: string };
  warnings?: string[];
  /** What could not be checked, such as "whether the nodes have capacity". */
  limitations?: string[];
}

/**
 * Runs one type of step. Each call must return within a minute: return `pending` for anything slower.
 *
 * A thrown `Unavailable`, `Throttled`, `Contended` or `Internal` error means that the result is unknown. Any other
 * `MendgateError` fails the step with its message.
 */
export interface Executor<S extends PlanStep> {
  /** Checks the step without changing anything. */
  dryRun(step: S, context: DryRunContext): Promise<StepDryRun>;
  /** Returns the question that a human must approve before the step starts, if there is one. */
  getCheckpoint?(step: S, context: DryRunContext): Promise<Confirmation | undefined>;
  /** Returns what to tell the user who runs the step, or undefined if its condition is false. The default is its title. */
  getInstruction?(step: S, context: DryRunContext): Promise<string | undefined>;
  /** Looks for the change of a step that a user runs or undoes. Without it, only the user can say that they did. */
  observe?(step: S, context: ObserveContext): Promise<StepState>;
  execute(step: S, context: ExecutionContext): Promise<StepResult>;
  /**
   * Undoes a reversible step, which may also be unfinished or never have arrived (return `already_done` then). It must
   * be safe to repeat, and must refuse to overwrite someone else's change.
   */
  rollBack?(step: S, context: ExecutionContext): Promise<StepResult>;
}

/** Whether an error leaves the result of a call unknown, as opposed to rejecting it. */
export const isResultUnknown = ({ code }: MendgateError): boolean => errorCodes[code].retryable || code === 'Internal';

/** Whether a write has certainly not been made. The API server answers with status 500 if it cannot call a webhook. */
export const isRejection = (error: MendgateError): boolean =>
  !isResultUnknown(error) || findFailedWebhook(error.message) !== undefined;
