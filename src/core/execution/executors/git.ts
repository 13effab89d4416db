import { toMendgateError } from '../../../contracts/common/errors.ts';
import { secondsBetween } from '../../../contracts/common/time.ts';
import type { PlannedPullRequest, SourceChange } from '../../../contracts/gitops/source.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { createsObject, type GitStep, isImpliedStep, type PatchStep } from '../../../contracts/remediation/step.ts';
import { redactConfigMap } from '../../actions/credentials.ts';
import { asRecord } from '../../evidence/state/parse.ts';
import { readDeployedObject } from '../../planning/gitops/hashed-names.ts';
import {
  findPullRequest,
  openPullRequest,
  type PullRequestJob,
  withdrawPullRequest,
} from '../../planning/gitops/pull-requests.ts';
import { openRepository } from '../../planning/gitops/repositories.ts';
import { isSourceOf, readField } from '../../planning/source-changes.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { hasPlaceholder } from '../../platform/common/redaction.ts';
import type { Cluster } from '../../platform/ports/cluster.ts';
import type { DryRunContext, ExecutionContext, Executor, StepDryRun, StepResult } from './executor.ts';
import { formatName, openForExecution, openForReading } from './kubernetes/client.ts';
import { createExecutor } from './kubernetes/create-delete.ts';
import { patchExecutor } from './kubernetes/patch.ts';

type Position = Pick<ExecutionContext, 'proposal' | 'index'>;
type ReadObject = Cluster['get'];

const mergeWaitHours = 72;
const syncReminderHours = 0.5;

/** Changes an object through its Git source and waits until the change reaches the cluster. It never merges. */
export const gitExecutor: Executor<GitStep> = {
  dryRun,
  async observe(step, context) {
    if (isImpliedStep(step)) return { is: 'applied' };
    const isRevert = context.direction === 'rollback';
    const { absent, original, planned, edited } = await readLiveState(step, context, isRevert, async (ref) =>
      readDeployedObject(await openForReading(context), ref),
    );
    if (absent) return { is: 'stale', message: `${formatNames(absent)} no longer exists` };
    if (edited) return { is: 'stale', message: `${formatNames(edited)} was edited in another way`, isEdited: true };
    return { is: (isRevert ? planned : original) ? 'waiting' : 'applied' };
  },
  async execute(step, context) {
    if (isImpliedStep(step)) return leaveToSync(step);
    if (step.pullRequest === undefined) return onlyUserCommits;
    return followPullRequest(
      step,
      context,
      await openJob({ ...step, pullRequest: step.pullRequest }, listGroup(step, context), context),
    );
  },
  async rollBack(step, context) {
    if (isImpliedStep(step)) return leaveToSync(step);
    if (step.pullRequest === undefined) return onlyUserCommits;
    const job = await openJob({ ...step, pullRequest: step.pullRequest }, listGroup(step, context), context);
    const fix = await withdrawPullRequest(job);
    if (fix === undefined) return { outcome: 'already_done', message: 'no pull request was opened' };
    if (fix.state !== 'merged') return { outcome: 'done', message: `closed ${fix.url}` };
    return followPullRequest(step, context, { ...job, isRevert: true });
  },
};

const onlyUserCommits: StepResult = { outcome: 'refused', message: 'only a user can commit this change' };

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
    const { equivalent } = step;
    const result = await (equivalent.type === 'kubernetes.patch'
      ? patchExecutor.dryRun(equivalent, context)
      : createExecutor.dryRun(equivalent, context));
    return { ...result, rollback, limitations: [...(result.limitations ?? []), ...rendering] };
  } catch (error) {
    // A cluster that is only changed through Git need not grant any write permission.
    if (toMendgateError(error).code !== 'Forbidden') throw error;
    return {
      method: 'skipped',
      forward: { ok: true, message: `skipped, because the dry-run identity may not change ${formatName(step.ref)}` },
      rollback,
      limitations: ['whether the cluster accepts the change', ...rendering],
    };
  }
}

/**
 * Prepares the work on the pull request of a step.
 *
 * @param changed - The steps whose changes the pull request makes.
 */
export async function openJob(
  { pullRequest: planned, fileDiff = '' }: { pullRequest: PlannedPullRequest; fileDiff?: string | undefined },
  changed: readonly (GitStep | PatchStep)[],
  context: ExecutionContext,
): Promise<PullRequestJob> {
  const { ports, proposal, index } = context;
  const { git } = await openRepository(ports, proposal.tenant, planned.repository);
  const holders = changed.filter(({ changes }) => hasPlaceholder(changes));
  const objects = (await readLive(holders, createReader(context))).filter((live) => live !== undefined);
  return { git, parser: ports.parser, planned, diff: fileDiff, proposal, index, isRevert: false, objects };
}

/** Lists a step and those whose changes are in its commit. */
const listGroup = (step: GitStep, { proposal, index }: Position): GitStep[] => [
  step,
  ...proposal.plan.steps
    .filter((other) => other.type === 'git.change')
    .filter(({ committedBy }) => committedBy === index),
];

const formatNames = (steps: readonly GitStep[]): string => steps.map(({ ref }) => formatName(ref)).join(', ');

/** A pull request needs no write access to the cluster, which may therefore have only a reader. */
const createReader =
  (context: ExecutionContext): ReadObject =>
  async (ref) => {
    const writer = await openForExecution(context).catch((error) => {
      if (toMendgateError(error).code !== 'Forbidden') throw error;
    });
    return readDeployedObject(writer?.cluster ?? (await openForReading(context)), ref);
  };

const readLive = (steps: readonly Pick<GitStep, 'ref'>[], read: ReadObject) =>
  Promise.all(steps.map(({ ref }) => read(ref)));

/** Groups the objects of a commit by their state. One that is `edited` has neither its original nor its planned values. */
async function readLiveState(step: GitStep, context: Position, isRevert: boolean, read: ReadObject) {
  const all = listGroup(step, context);
  // Without pruning, a restored object stays after a revert.
  const steps = isRevert && !all.every(createsObject) ? all.filter((item) => !createsObject(item)) : all;
  const objects = (await readLive(steps, read)).map((live) => live && redactConfigMap(live));
  return Object.groupBy(steps, (item, index) => {
    const live = objects[index];
    // Until a generated ConfigMap has been recreated, its workloads use another generation.
    if (createsObject(item) && live?.metadata.name !== item.ref.name) return 'original';
    if (live === undefined) return 'absent';
    if (item.changes.every(({ path, before }) => isJsonEqual(readField(live, path), before))) return 'original';
    return item.changes.every((change) => hasPlannedValue(live, change)) ? 'planned' : 'edited';
  });
}

/** The deployment tool writes the metadata of an object that it creates. */
function hasPlannedValue(live: KubeObject, { path, after }: SourceChange): boolean {
  const planned = path.length === 0 ? { ...asRecord(after), metadata: {}, status: {} } : after;
  return isSourceOf(planned, readField(live, path));
}

/** Returns how long the step has been in a stage, and the output that records its start. */
function enterStage({ output, now }: ExecutionContext, stage: string) {
  const since = output.stage === stage && typeof output.since === 'string' ? output.since : now;
  return { hours: secondsBetween(since, now) / 3600, output: { stage, since } };
}

async function followPullRequest(step: GitStep, context: ExecutionContext, job: PullRequestJob): Promise<StepResult> {
  const { absent = [] } = await readLiveState(step, context, false, createReader(context));
  const isAbsent = absent.length > 0;
  const gone = `${formatNames(absent)} no longer exists`;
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
  const { absent, original, planned, edited } = await readLiveState(step, context, isRevert, createReader(context));
  // After a merge, any new value counts, because a reviewer may have chosen another one. Verification judges the result.
  const waiting = absent ?? (isRevert ? (planned ?? edited) : original);
  if (waiting === undefined)
    return {
      outcome: 'done',
      message: `${url} was merged, and ${formatName(step.ref)} was updated`,
      output: { pullRequest: url },
    };
  const { hours, output } = enterStage(context, isRevert ? 'revert sync' : 'sync');
  const pending = { outcome: 'pending', output: { ...output, pullRequest: url } } as const;
  if (hours < syncReminderHours)
    return { ...pending, message: `${url} was merged; waiting for ${step.manager} to sync` };
  const message = `${url} was merged, but ${formatNames(waiting)} has not been updated: sync ${step.manager} and check what it renders`;
  return { ...pending, message, notice: output.stage };
}
