import { errorCodes, MendgateError, toMendgateError } from '../../contracts/common/errors.ts';
import { sanitizeLine, truncateText } from '../../contracts/common/text.ts';
import type { PlannedPullRequest } from '../../contracts/gitops/source.ts';
import type { Proposal } from '../../contracts/remediation/remediation.ts';
import { redactText } from '../common/redaction.ts';
import type { GitRepository, PullRequest } from '../ports.ts';
import { requireHead } from './plan-pull-requests.ts';
import { createCheckout, type FileEdit } from './sources/checkout.ts';
import { digestEdits, editSource } from './sources/edit.ts';

/** The pull request for a fix, or for its revert. */
export interface PullRequestJob {
  git: GitRepository;
  planned: PlannedPullRequest;
  proposal: Proposal;
  /** The position of the step in the plan. */
  index: number;
  isRevert: boolean;
}

/** The name is the same for every attempt, so a retry finds the pull request of a lost response. */
const getBranch = ({ proposal, index, isRevert }: PullRequestJob): string =>
  `mendgate/${isRevert ? 'revert' : 'fix'}-${proposal.id}-${index + 1}`;

/** Returns the pull request in any state, if it has been opened. */
export const findPullRequest = (job: PullRequestJob): Promise<PullRequest | undefined> =>
  job.git.findPullRequest(getBranch(job));

/**
 * Commits the edit on top of the base branch and opens the pull request.
 *
 * @throws MendgateError `Conflict` if the branch has moved in a way that affects the approved lines.
 */
export async function openPullRequest(job: PullRequestJob): Promise<PullRequest> {
  const { git, planned, proposal, isRevert } = job;
  const branch = getBranch(job);
  const parent = await requireHead(git, planned.branch);
  const edits = await (isRevert ? buildRevert : buildFix)(job, parent);
  const title = truncateText(toSafeLine(`${isRevert ? 'Revert: ' : ''}${proposal.plan.title}`), 200);
  const body = describePullRequest(job, (await git.describe()).isPublic);
  const files = edits.map(({ path, after }) => ({ path, content: after }));
  await git.pushBranch({ branch, parent, files, message: `${title}\n\nMendgate-Incident: ${proposal.incident}` });
  try {
    return await git.openPullRequest({ branch, base: planned.branch, title, body });
  } catch (error) {
    if (errorCodes[toMendgateError(error).code].retryable) throw error;
    // An earlier request may have arrived late.
    const existing = await findPullRequest(job);
    if (existing !== undefined) return existing;
    await git.deleteBranch(branch);
    throw error;
  }
}

/** Closes the pull request if it is open, and removes a branch that has none. The result may be a merged one. */
export async function withdrawPullRequest(job: PullRequestJob): Promise<PullRequest | undefined> {
  const found = await findPullRequest(job);
  if (found === undefined) await job.git.deleteBranch(getBranch(job));
  return found?.state === 'open' ? job.git.closePullRequest(found.number) : found;
}

async function buildFix({ git, planned }: PullRequestJob, head: string): Promise<FileEdit[]> {
  const moved = (reason: string) =>
    new MendgateError(
      'Conflict',
      `the branch ${planned.branch} has moved since the plan was made (${reason}): investigate again`,
      'A new plan needs a new approval.',
    );
  const edits = await editSource(createCheckout(git, head), planned.edit).catch((thrown) => {
    const error = toMendgateError(thrown);
    throw error.code === 'Unprocessable' ? moved(error.message) : error;
  });
  if (digestEdits(edits) !== planned.digest) throw moved('the diff would differ from the approved one');
  return edits;
}

/** Restores the files if only the fix has changed them. Otherwise it sets the fields back and keeps the other edits. */
async function buildRevert({ git, planned: { commit, edit } }: PullRequestJob, head: string): Promise<FileEdit[]> {
  const fix = await editSource(createCheckout(git, commit), edit);
  const checkout = createCheckout(git, head);
  const current = await Promise.all(fix.map(({ path }) => checkout.read(path)));
  if (fix.every(({ after }, index) => after === current[index])) return fix.map(invert);
  return editSource(checkout, { ...edit, changes: edit.changes.map(invert) });
}

const invert = <T extends { before?: unknown; after?: unknown }>(change: T): T => ({
  ...change,
  before: change.after,
  after: change.before,
});

const toSafeLine = (text: string): string => truncateText(redactText(sanitizeLine(text)), 1000);

/** Cluster text goes in a code block, so that it cannot mention users or run commands such as `/merge`. */
const quote = (lines: readonly string[]): string =>
  ['```text', ...lines.map((line) => `- ${toSafeLine(line).replaceAll('`', "'")}`), '```'].join('\n');

function describePullRequest(
  { proposal: { plan, incident, cluster }, isRevert }: PullRequestJob,
  isPublic: boolean,
): string {
  if (isRevert)
    return `Reverts the fix for Mendgate incident \`${incident}\`, which did not end in a verified recovery. Close this to keep the fix.`;
  const details = [
    '## Cause and fix',
    quote([
      `Cluster: ${cluster}`,
      plan.rootCause,
      plan.solution,
      ...(plan.warnings ?? []).map(({ message }) => message),
    ]),
    '## Evidence',
    quote(plan.evidence.slice(0, 20).map(({ from, message }) => `${from}: ${message}`)),
  ];
  return [
    `The approved fix for Mendgate incident \`${incident}\`. After the merge, Mendgate waits for the sync and verifies recovery. Close this to cancel the fix.`,
    ...(isPublic ? ['This repository is public, so the evidence is only shown in Mendgate.'] : details),
  ].join('\n\n');
}
