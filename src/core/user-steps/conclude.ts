// Decides what became of the steps that a user was asked to run, from what Mendgate sees and is told.

import { type Instant, secondsBetween } from '../../contracts/common/time.ts';
import type { Plan } from '../../contracts/remediation/plan.ts';
import type { UserSteps } from '../../contracts/remediation/step.ts';
import { isReportedAsDone, type UserReport } from '../../contracts/user-steps/report.ts';
import type { StepResult, StepState } from '../execution/executors/executor.ts';
import { listRequestedSteps } from './observe.ts';

/** A GitOps controller applies a commit only at its next sync. Any other change shows at once. */
const arrivalSeconds = { git: 3600, direct: 60 };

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
  const patience = missing?.type === 'git.change' && !missing.helm ? arrivalSeconds.git : arrivalSeconds.direct;
  if (missing === undefined || secondsBetween(report.at, now) < patience) return undefined;
  return `the change that ${report.by} reported did not reach ${missing.ref.kind} ${missing.ref.name}`;
}
