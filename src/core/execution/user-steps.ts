// Follows the steps that a user runs. Mendgate only looks at their targets, and records what it sees or is told.

import { toMendgateError } from '../../contracts/common/errors.ts';
import { addSeconds, type Instant, secondsBetween } from '../../contracts/common/time.ts';
import type { Plan } from '../../contracts/remediation/plan.ts';
import type { Remediation } from '../../contracts/remediation/remediation.ts';
import type { PlanStep } from '../../contracts/remediation/step.ts';
import { isReadPlan } from '../../contracts/remediation/step.ts';
import type { UserReport, UserSteps } from '../../contracts/remediation/user-steps.ts';
import type { ObserveContext, StepResult, StepState } from './executors/executor.ts';
import { isSameObject } from './executors/kubernetes/client.ts';
import { getExecutor } from './executors/registry.ts';

const minWatchSeconds = 5;
const looksPerBaseline = 12;
/** A GitOps controller applies a commit only at its next sync. Any other change shows at once. */
const arrivalSeconds = { git: 3600, direct: 60 };
/** How long a user has to say "I ran it" after the alerts have resolved, if Mendgate cannot see what they ran. */
const reportSeconds = 900;

/**
 * Returns the seconds until Mendgate looks at the targets again: one second for each minute since the remediation was
 * opened. That keeps all its waits together within the Step Functions limit of 25,000 history events.
 */
export const getWatchDelay = (since: Instant, now: Instant): number =>
  Math.max(minWatchSeconds, Math.ceil(secondsBetween(since, now) / 60));

/** Whether to measure the baseline of a suggestion again. Measuring costs more than a look, so it is done less often. */
export const isBaselineOld = (measuredAt: Instant, openedAt: Instant, now: Instant): boolean =>
  secondsBetween(measuredAt, now) >= looksPerBaseline * getWatchDelay(openedAt, now);

/**
 * Returns for how many seconds a suggestion stays open after its alerts have resolved. A user's fix may be what resolved
 * them, and closing the incident before Mendgate knows of it would leave the fix without a verdict.
 */
export function getSecondsToNotice({ steps }: Plan, { openedAt }: Remediation, now: Instant): number {
  if (isReadPlan({ steps })) return 0;
  const isVisible = steps.every((step) => getExecutor(step).observe !== undefined);
  return isVisible ? 2 * getWatchDelay(openedAt, now) : reportSeconds;
}

/**
 * Returns the time from which the steps count as run, so that what failed while they waited does not count against them.
 * A change that Mendgate can see was made after its previous look. Any other counts from its report.
 */
export function estimateStart(
  states: readonly StepState[],
  { openedAt }: Remediation,
  report: UserReport | undefined,
  now: Instant,
): Instant {
  const isSeen = states.some(({ is }) => is === 'applied');
  return isSeen ? addSeconds(now, -2 * getWatchDelay(openedAt, now)) : (report?.at ?? now);
}

/** Lists the steps that a request asks for, in the order in which a user runs them. */
export const listRequestedSteps = ({ steps }: Plan, { positions }: UserSteps): PlanStep[] =>
  positions.flatMap((position) => steps[position] ?? []);

/** Reads the state of each requested step. A read that fails is a state too, so this does not throw. */
export async function observeSteps(userSteps: UserSteps, context: Omit<ObserveContext, 'index' | 'direction'>) {
  const { direction, positions } = userSteps;
  const steps = listRequestedSteps(context.proposal.plan, userSteps);
  const states: StepState[] = [];
  for (const [order, step] of steps.entries()) {
    const state = await observeStep(step, { ...context, direction, index: positions[order] ?? 0 });
    // A step expects its target as the earlier steps leave it.
    const awaitsEarlier = states.some(
      ({ is }, at) => is !== 'applied' && isSameObject(steps[at]?.ref ?? step.ref, step.ref),
    );
    states.push(state.is === 'stale' && awaitsEarlier ? { is: 'waiting' } : state);
  }
  return states;
}

async function observeStep(step: PlanStep, context: ObserveContext): Promise<StepState> {
  try {
    return (await getExecutor(step).observe?.(step, context)) ?? { is: 'unknown' };
  } catch (error) {
    const { code } = toMendgateError(error);
    if (code === 'Internal') throw error;
    return { is: code === 'Forbidden' ? 'unknown' : 'unreadable' };
  }
}

/** What is known about the steps that a request asks for. */
interface Sighting {
  steps: readonly PlanStep[];
  /** One for each step. */
  states: readonly StepState[];
  report: UserReport | undefined;
  now: Instant;
}

/** The end of the wait for a user. A step that did not run has the outcome `refused`. */
export interface UserStepResults {
  results: StepResult[];
  /** Whether a user has started on the steps, so that the target is no longer as it was. */
  hasStarted: boolean;
  /** Why a step did not run, as a clause. */
  problem: string | undefined;
}

/**
 * Decides whether the wait for a user is over. What Mendgate can see counts over what it is told, and a report stands in
 * only for a step that it cannot see.
 *
 * @returns Undefined while it goes on.
 */
export function concludeUserSteps(sighting: Sighting): UserStepResults | undefined {
  const { steps, states, report, now } = sighting;
  const isOverdue = report !== undefined && secondsBetween(report.at, now) >= arrivalSeconds.direct;
  const hasRun = ({ is }: StepState) =>
    is === 'applied' || (is === 'unknown' && report !== undefined) || (is === 'unreadable' && isOverdue);
  // A later step can seem applied by chance, as when a pod is replaced.
  const hasStarted = states[0]?.is === 'applied' || states.some((state) => state.is !== 'applied' && hasRun(state));
  const problem = states.every(hasRun) ? undefined : findProblem(sighting);
  if (problem === undefined && !states.every(hasRun)) return undefined;

  const lastRun = states.findLastIndex(hasRun);
  const results = steps.map((_, index): StepResult => {
    const state = states[index] ?? { is: 'unknown' };
    if (!hasRun(state)) return { outcome: 'refused', message: problem ?? '' };
    const output = {
      ...(state.is === 'applied' && state.output),
      ...(report && { ranBy: report.by }),
      // One output is pasted for all steps.
      ...(report?.output !== undefined && index === lastRun && { log: report.output }),
    };
    return { outcome: 'done', message: report ? `run by ${report.by}` : 'Mendgate saw the change', output };
  });
  return { results, hasStarted, problem };
}

function findProblem({ steps, states, report, now }: Sighting): string | undefined {
  const stale = states.find((state) => state.is === 'stale');
  if (stale !== undefined || report === undefined) return stale?.message;
  const missing = steps.find((_, index) => states[index]?.is === 'waiting');
  const patience = missing?.type === 'git.change' ? arrivalSeconds.git : arrivalSeconds.direct;
  if (missing === undefined || secondsBetween(report.at, now) < patience) return undefined;
  return `the change that ${report.by} reported did not reach ${missing.ref.kind} ${missing.ref.name}`;
}
