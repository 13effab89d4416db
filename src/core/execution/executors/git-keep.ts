import type { KeepStep } from '../../../contracts/remediation/step.ts';
import { findPullRequest, openPullRequest, withdrawPullRequest } from '../../planning/gitops/pull-requests.ts';
import type { PullRequest } from '../../platform/ports/git.ts';
import type { ExecutionContext, Executor } from './executor.ts';
import { openJob } from './git.ts';

const toOutput = ({ url, state }: PullRequest) => ({ pullRequest: url, pullRequestState: state });

function openKeepingJob(step: KeepStep, context: ExecutionContext) {
  const { steps, overwrittenBy = [] } = context.proposal.plan;
  const changed = overwrittenBy.flatMap((item) => item.steps).map(({ position }) => steps[position]);
  return openJob(
    step,
    changed.filter((item) => item?.type === 'kubernetes.patch'),
    context,
  );
}

/** Opens the pull request that keeps a live fix. The fix is in effect already, so nothing waits for the merge. */
export const keepExecutor: Executor<KeepStep> = {
  // Planning has rendered the edit, and has checked that the token may write.
  dryRun: async () => ({
    forward: { ok: true, message: 'the edit is proven by rendering' },
    rollback: { ok: true, message: 'The rollback closes the pull request.' },
  }),
  async execute(step, context) {
    const job = await openKeepingJob(step, context);
    const found = (await findPullRequest(job)) ?? (await openPullRequest(job));
    const message = `review and merge ${found.url}, so that the next deployment keeps the fix`;
    return { outcome: 'done', message, notice: 'review', output: toOutput(found) };
  },
  async rollBack(step, context) {
    const found = await withdrawPullRequest(await openKeepingJob(step, context));
    if (found === undefined) return { outcome: 'already_done', message: 'no pull request was opened' };
    if (found.state !== 'merged') return { outcome: 'done', message: `closed ${found.url}`, output: toOutput(found) };
    const message = `${found.url} is merged already: revert it, or the next deployment brings the fix back`;
    return { outcome: 'refused', message, notice: 'merged', output: toOutput(found) };
  },
};
