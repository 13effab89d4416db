// Follows the steps that a user runs. Mendgate only looks at their targets, and records what it sees or is told.

import { toMendgateError } from '../../contracts/common/errors.ts';
import { addSeconds, type Instant, secondsBetween } from '../../contracts/common/time.ts';
import type { Plan } from '../../contracts/remediation/plan.ts';
import type { Remediation } from '../../contracts/remediation/remediation.ts';
import type { PlanStep } from '../../contracts/remediation/step.ts';
import { isReadPlan } from '../../contracts/remediation/step.ts';
import { isReportedAsDone, type UserReport, type UserSteps } from '../../contracts/remediation/user-steps.ts';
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
const listRequestedSteps = ({ steps }: Plan, { positions }: UserSteps): PlanStep[] =>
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
  plan: Plan;
  userSteps: UserSteps;
  /** One for each requested step. */
  states: readonly StepState[];
  report: UserReport | undefined;
  now: Instant;
}

/** The end of the wait for a user. A step that did not run has the outcome `refused`. */
export interface UserStepResults {
  results: StepResult[];
  /** Whether a user has started on the steps, so that the plan cannot simply be withdrawn. */
  hasStarted: boolean;
  /** Why a step did not run, as a clause. A command that has failed did run. */
  problem: string | undefined;
}

/** `awaited`: the step may still run, or its change may still show. `left_out`: the user stopped before it. */
type Progress = 'done' | 'failed' | 'awaited' | 'left_out';

/**
 * Decides whether the wait for a user is over. What Mendgate can see counts over what it is told, and a report stands in
 * only for a step that it cannot see.
 *
 * @returns Undefined while it goes on.
 */
export function concludeUserSteps(sighting: Sighting): UserStepResults | undefined {
  const { states } = sighting;
  const progress = states.map((_, order) => getProgress(sighting, order));
  const isAwaited = progress.includes('awaited');
  const problem = isAwaited ? findProblem(sighting, progress) : undefined;
  if (isAwaited && problem === undefined) return undefined;
  // A later step can seem applied by chance, as when a pod is replaced.
  const hasStarted = progress.some(
    (is, order) => is === 'failed' || (is === 'done' && (order === 0 || states[order]?.is !== 'applied')),
  );
  const results = progress.map((is, order): StepResult => {
    if (is === 'done' || is === 'failed') return describeRun(sighting, progress, order);
    return { outcome: 'refused', message: (is === 'awaited' && problem) || 'an earlier command has failed' };
  });
  return { results, hasStarted, problem };
}

const findStepReport = ({ userSteps, report }: Sighting, order: number) =>
  report?.steps?.find(({ number }) => number - 1 === userSteps.positions[order]);

function getProgress(sighting: Sighting, order: number): Progress {
  const { userSteps, states, report, now } = sighting;
  const state = states[order]?.is;
  if (state === 'applied') return 'done';
  // A command fails on purpose if its target has been edited, and the plan is then stale.
  if (report === undefined || state === 'stale') return 'awaited';
  if (!isReportedAsDone(userSteps, report, userSteps.positions[order] ?? 0))
    return findStepReport(sighting, order)?.exitStatus === undefined ? 'left_out' : 'failed';
  const isOverdue = secondsBetween(report.at, now) >= arrivalSeconds.direct;
  return state === 'unknown' || (state === 'unreadable' && isOverdue) ? 'done' : 'awaited';
}

function describeRun(sighting: Sighting, progress: readonly Progress[], order: number): StepResult {
  const { states, report } = sighting;
  const state = states[order];
  const observed = state?.is === 'applied' ? state.output : undefined;
  if (report === undefined) return { outcome: 'done', message: 'Mendgate saw the change', output: { ...observed } };
  const { exitStatus, output: own } = findStepReport(sighting, order) ?? {};
  // Output without status lines cannot be split, so the last step that ran keeps it for all.
  const isLast = order === progress.findLastIndex((is) => is === 'done' || is === 'failed');
  const isUnsplit = isLast && report.output !== undefined && !report.steps?.some((step) => step.output);
  const log = isUnsplit ? report.output : own;
  const output = {
    ...observed,
    ranBy: report.by,
    ...(exitStatus !== undefined && { exitStatus }),
    ...(log !== undefined && { log }),
    ...(isUnsplit && order > 0 && { logSteps: sighting.userSteps.positions.slice(0, order + 1) }),
  };
  return progress[order] === 'failed'
    ? { outcome: 'failed', message: `run by ${report.by}, and exited with status ${exitStatus}`, output }
    : { outcome: 'done', message: `run by ${report.by}`, output };
}

function findProblem({ plan, userSteps, states, report, now }: Sighting, progress: readonly Progress[]) {
  const stale = states.find((state) => state.is === 'stale');
  if (stale !== undefined || report === undefined) return stale?.message;
  const missing = listRequestedSteps(plan, userSteps).find(
    (_, order) => progress[order] === 'awaited' && states[order]?.is === 'waiting',
  );
  const patience = missing?.type === 'git.change' ? arrivalSeconds.git : arrivalSeconds.direct;
  if (missing === undefined || secondsBetween(report.at, now) < patience) return undefined;
  return `the change that ${report.by} reported did not reach ${missing.ref.kind} ${missing.ref.name}`;
}
