import { toMendgateError } from '../../../contracts/common/errors.ts';
import { secondsBetween } from '../../../contracts/common/time.ts';
import type { PlannedPullRequest } from '../../../contracts/gitops/source.ts';
import { type GitStep, isImpliedStep } from '../../../contracts/remediation/step.ts';
import { hasOutage } from '../../alerts/incoming.ts';
import {
  findPullRequest,
  openPullRequest,
  type PullRequestJob,
  withdrawPullRequest,
} from '../../planning/gitops/pull-requests.ts';
import { openRepository } from '../../planning/gitops/repositories.ts';
import { readField } from '../../planning/source-changes.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { keys } from '../../platform/store/keys.ts';
import { loadItem } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import type { DryRunContext, ExecutionContext, Executor, StepDryRun, StepResult } from './executor.ts';
import { formatName, openForExecution } from './kubernetes/client.ts';
import { patchExecutor } from './kubernetes/patch.ts';

const commitWaitHours = 24;
const mergeWaitHours = 72;
const syncReminderHours = 0.5;

/** Changes an object through its Git source and waits until the change reaches the cluster. It never merges. */
export const gitExecutor: Executor<GitStep> = {
  dryRun,
  async execute(step, context) {
    if (isImpliedStep(step)) return leaveToSync(step);
    if (step.pullRequest === undefined) return waitForCommit(step, context);
    return followPullRequest(step, context, await openJob(step.pullRequest, context));
  },
  async rollBack(step, context) {
    if (isImpliedStep(step)) return leaveToSync(step);
    if (step.pullRequest === undefined) return waitForRevert(step, context);
    const job = await openJob(step.pullRequest, context);
    const fix = await withdrawPullRequest(job);
    if (fix === undefined) return { outcome: 'already_done', message: 'no pull request was opened' };
    if (fix.state !== 'merged') return { outcome: 'done', message: `closed ${fix.url}` };
    return followPullRequest(step, context, { ...job, isRevert: true });
  },
};

const leaveToSync = ({ manager, ref }: GitStep): StepResult => ({
  outcome: 'done',
  message: `${manager} updates ${formatName(ref)} in the same sync`,
});

async function dryRun(step: GitStep, context: DryRunContext): Promise<StepDryRun> {
  const rollback = { ok: true, message: 'The change can be reverted in Git.' };
  const reason = step.pullRequest === undefined ? 'no edit is proven' : step.pullRequest.unprovenReason;
  const rendering =
    reason === undefined || isImpliedStep(step) ? [] : [`what ${step.manager} renders from the source: ${reason}`];
  try {
    const result = await patchExecutor.dryRun(step.equivalent, context);
    return { ...result, rollback, limitations: [...(result.limitations ?? []), ...rendering] };
  } catch (error) {
    // A cluster that is only changed through Git need not grant any write permission.
    if (toMendgateError(error).code !== 'Forbidden') throw error;
    return {
      forward: { ok: true, message: `skipped, because the dry-run identity may not change ${formatName(step.ref)}` },
      rollback,
      limitations: ['whether the cluster accepts the change', ...rendering],
    };
  }
}

async function openJob(
  planned: PlannedPullRequest,
  { ports, proposal, index }: ExecutionContext,
): Promise<PullRequestJob> {
  const { git } = await openRepository(ports, proposal.tenant, planned.repository);
  return { git, planned, proposal, index, isRevert: false };
}

/** Any new value counts as `changed`, because a reviewer may have chosen another one. Verification judges the result. */
async function readLiveState(step: GitStep, context: ExecutionContext): Promise<'absent' | 'original' | 'changed'> {
  const live = await (await openForExecution(context)).cluster.get(step.ref);
  if (live === undefined) return 'absent';
  return step.changes.every(({ path, before }) => isJsonEqual(readField(live, path), before)) ? 'original' : 'changed';
}

/** Returns how long the step has been in a stage, and the output that records its start. */
function enterStage({ output, now }: ExecutionContext, stage: string) {
  const since = output.stage === stage && typeof output.since === 'string' ? output.since : now;
  return { hours: secondsBetween(since, now) / 3600, output: { stage, since } };
}

async function followPullRequest(step: GitStep, context: ExecutionContext, job: PullRequestJob): Promise<StepResult> {
  const isAbsent = (await readLiveState(step, context)) === 'absent';
  const gone = `${formatName(step.ref)} no longer exists`;
  const { hours, output } = enterStage(context, job.isRevert ? 'revert review' : 'review');
  const shouldWithdraw = isAbsent || hours >= mergeWaitHours;
  const found = shouldWithdraw ? await withdrawPullRequest(job) : await findPullRequest(job);
  if (found === undefined && (isAbsent || context.attempt === 'poll'))
    return { outcome: 'refused', message: isAbsent ? gone : 'the pull request was deleted' };
  const { url, state } = found ?? (await openPullRequest(job));
  if (state === 'merged') return waitForSync(step, context, url, job.isRevert);
  if (state === 'open')
    return {
      outcome: 'pending',
      message: `review and merge ${url}`,
      notice: output.stage,
      output: { ...output, pullRequest: url },
    };
  const reason = isAbsent ? gone : `it was not merged within ${mergeWaitHours} hours`;
  return {
    outcome: 'refused',
    message: shouldWithdraw ? `closed ${url} because ${reason}` : `${url} was closed without being merged`,
    output: { pullRequest: url },
  };
}

async function waitForSync(
  step: GitStep,
  context: ExecutionContext,
  url: string,
  isRevert: boolean,
): Promise<StepResult> {
  if ((await readLiveState(step, context)) === (isRevert ? 'original' : 'changed'))
    return {
      outcome: 'done',
      message: `${url} was merged, and ${formatName(step.ref)} was updated`,
      output: { pullRequest: url },
    };
  const { hours, output } = enterStage(context, isRevert ? 'revert sync' : 'sync');
  const pending = { outcome: 'pending', output: { ...output, pullRequest: url } } as const;
  if (hours < syncReminderHours)
    return { ...pending, message: `${url} was merged; waiting for ${step.manager} to sync` };
  const message = `${url} was merged, but ${formatName(step.ref)} has not been updated: sync ${step.manager} and check what it renders`;
  return { ...pending, message, notice: output.stage };
}

async function waitForCommit(step: GitStep, context: ExecutionContext): Promise<StepResult> {
  const { ports, proposal } = context;
  const name = formatName(step.ref);
  const state = await readLiveState(step, context);
  if (state === 'changed') return { outcome: 'done', message: `${name} was updated` };
  if (state === 'absent') return { outcome: 'refused', message: `${name} no longer exists` };
  const incident = await loadItem(ports.store, schemas.incident, keys.incident(proposal.tenant, proposal.incident));
  const isForAlerts = proposal.plan.verification.type !== 'none';
  // Later steps depend on the patch, so only the last one may end without it.
  if (isForAlerts && incident !== undefined && incident.value.alerts > 0 && !hasOutage(incident.value))
    return {
      outcome: context.index === proposal.plan.steps.length - 1 ? 'already_done' : 'refused',
      message: 'the alerts resolved without the patch',
    };
  const { hours, output } = enterStage(context, 'commit');
  if (hours >= commitWaitHours)
    return { outcome: 'refused', message: `the patch did not reach ${name} within ${commitWaitHours} hours` };
  return {
    outcome: 'pending',
    message: `commit the plan's patch of ${name} to the source of ${step.manager}`,
    notice: output.stage,
    output,
  };
}

async function waitForRevert(step: GitStep, context: ExecutionContext): Promise<StepResult> {
  const name = formatName(step.ref);
  if ((await readLiveState(step, context)) !== 'changed')
    return { outcome: 'already_done', message: `${name} does not have the change` };
  const { hours, output } = enterStage(context, 'revert');
  const message = `revert the change to ${name} in the source of ${step.manager}`;
  return hours >= commitWaitHours
    ? { outcome: 'refused', message }
    : { outcome: 'pending', message, notice: output.stage, output };
}
