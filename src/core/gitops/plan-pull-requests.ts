import { toMendgateError } from '../../contracts/common/errors.ts';
import { sanitizeLine, truncateText } from '../../contracts/common/text.ts';
import type { Proposal } from '../../contracts/remediation/remediation.ts';
import type { GitStep } from '../../contracts/remediation/step.ts';
import { requireCluster } from '../access/tenancy/clusters.ts';
import { redactText } from '../common/redaction.ts';
import { computePlanHash } from '../planning/plan-hash.ts';
import { setsSecret } from '../planning/source-changes.ts';
import type { GitRepository, Ports } from '../ports.ts';
import { locateSource } from './locate.ts';
import { listRepositories, openRepository } from './repositories.ts';
import { cannotEdit, createCheckout } from './sources/checkout.ts';
import { digestEdits, editSource, renderFileDiff } from './sources/edit.ts';

type PlanningPorts = Pick<Ports, 'store' | 'clusters' | 'secrets' | 'git'>;

const maxDiffLength = 30_000;

/**
 * Prepares a pull request for each Git step of a proposal, and puts its diff first in the plan. Where that fails, even
 * because the host is down, the plan says why and keeps the patch for a human to commit.
 */
export async function attachPullRequests(ports: PlanningPorts, proposal: Proposal): Promise<Proposal> {
  if (!proposal.plan.steps.some(({ type }) => type === 'git.change')) return proposal;
  const plan = structuredClone(proposal.plan);
  for (const [index, step] of plan.steps.entries()) {
    if (step.type !== 'git.change') continue;
    try {
      const planned = await planPullRequest(ports, proposal, step);
      plan.steps[index] = planned.step;
      plan.diff = planned.diff + plan.diff;
    } catch (error) {
      const reason = truncateText(redactText(sanitizeLine(toMendgateError(error).message)), 400);
      plan.solution += ` No pull request can be opened, because ${reason}. Approve, then commit the patch yourself: Mendgate watches for recovery.`;
    }
  }
  return { ...proposal, plan, planHash: computePlanHash(plan) };
}

async function planPullRequest(
  ports: PlanningPorts,
  proposal: Proposal,
  step: GitStep,
): Promise<{ step: GitStep; diff: string }> {
  const repositories = await listRepositories(ports.store, proposal.tenant);
  if (repositories.length === 0) throw cannotEdit('no repository is connected');
  if (step.changes.some(setsSecret)) throw cannotEdit('a new value looks like a secret');
  const cluster = await ports.clusters.open(requireCluster(proposal), 'reader', { session: proposal.id });
  const live = await cluster.get(step.ref);
  if (live === undefined) throw cannotEdit('the object no longer exists');
  const location = await locateSource(
    { cluster, clusterName: requireCluster(proposal), repositories },
    live,
    step.changes,
  );
  const { url, git } = await openRepository(ports, proposal.tenant, location.url);
  const { defaultBranch, isReadOnly } = await git.describe();
  if (isReadOnly) throw cannotEdit(`the token cannot write to ${url}`);
  const branch = location.branch?.replace(/^refs\/heads\//, '') ?? defaultBranch;
  const commit = await requireHead(git, branch);
  const files = await editSource(createCheckout(git, commit), location.edit);
  const diff = files.map(renderFileDiff).join('');
  if (diff.length > maxDiffLength) throw cannotEdit('the diff is too large to review');
  const title = `Open a pull request for ${files.map(({ path }) => path).join(', ')} on ${branch} of ${url}, then wait for the merge and sync`;
  const pullRequest = { repository: url, branch, commit, edit: location.edit, digest: digestEdits(files) };
  return { step: { ...step, title, pullRequest }, diff };
}

/** Returns the latest commit of a branch. The name may come from the cluster. */
export async function requireHead(git: GitRepository, branch: string): Promise<string> {
  const commit = /^\w[\w./+@-]*$/.test(branch) && !branch.includes('..') ? await git.getHead(branch) : undefined;
  if (commit === undefined) throw cannotEdit(`${branch} is not a branch of the repository`);
  return commit;
}
