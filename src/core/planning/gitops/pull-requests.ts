import { errorCodes, MendgateError, toMendgateError } from '../../../contracts/common/errors.ts';
import type { PlannedPullRequest, RenderedEffect, SourceEdit } from '../../../contracts/gitops/source.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { listAllSteps } from '../../../contracts/remediation/plan.ts';
import type { Proposal } from '../../../contracts/remediation/remediation.ts';
import { shortenAround } from '../../../text/excerpt.ts';
import { addPeriod, joinSentences, sanitizeLine, truncateText } from '../../../text/text.ts';
import { formatCitedLine } from '../../../views/diagnosis/evidence.ts';
import { formatEffect } from '../../../views/gitops/source.ts';
import { opinionLabel } from '../../../views/llm/opinion.ts';
import { withholdData } from '../../platform/common/disclosure/withhold.ts';
import { runTask } from '../../platform/common/parser-task.ts';
import { redactText } from '../../platform/common/redaction.ts';
import type { GitRepository, PullRequest } from '../../platform/ports/git.ts';
import type { Parser } from '../../platform/ports/parser.ts';
import { restoreSourceCredentials } from '../source-credentials.ts';
import { requireHead } from './plan-pull-requests.ts';
import { repeatEditTask } from './repeat-edit.ts';

/** The pull request for a fix, or for its revert. */
export interface PullRequestJob {
  git: GitRepository;
  parser: Parser;
  planned: PlannedPullRequest;
  /** The diff of its files, as the approver has seen it. */
  diff: string;
  proposal: Proposal;
  /** The position of the step in the plan. */
  index: number;
  isRevert: boolean;
  /** The live objects of the step, which have the credentials that the plan leaves out. */
  objects: readonly KubeObject[];
}

/** The name is the same for every attempt, so a retry finds the pull request of a lost response. */
const getBranch = ({ proposal, index, isRevert }: PullRequestJob): string =>
  `mendgate/${isRevert ? 'revert' : 'fix'}-${proposal.id}-${index + 1}`;

/** Returns the pull request in any state, if it has been opened. */
export const findPullRequest = (job: PullRequestJob): Promise<PullRequest | undefined> =>
  job.git.findPullRequest(getBranch(job), job.planned.branch);

/** Throws an error again if the result of its request is unknown, so that the step is retried. */
function requireRejection(error: unknown): undefined {
  if (errorCodes[toMendgateError(error).code].retryable) throw error;
  return undefined;
}

/** Returns the files that make the approved edit on top of a commit. See {@link repeatEditTask}. */
function buildFiles(
  { git, parser, planned, diff, proposal, isRevert, objects }: PullRequestJob,
  head: string,
  pushed?: string,
) {
  const restore = (edit: SourceEdit) => ({ ...edit, changes: restoreSourceCredentials(edit, objects) });
  const edits = { edit: restore(planned.edit), ...(planned.others && { others: planned.others.map(restore) }) };
  // With its own target, an approved plan does not queue behind the plans that are being made for the repository.
  const options = {
    target: `approved ${planned.repository}`,
    host: { readFile: git.readFile, listDirectory: git.listDirectory },
  };
  const input = { planned: { ...planned, ...edits }, diff, head, isRevert, ...(pushed && { pushed }) };
  return runTask(parser, proposal.tenant, repeatEditTask, input, options);
}

/**
 * Finds out whether an earlier attempt has pushed the branch. It is Mendgate's own only if all that it adds to the base
 * branch is one commit with exactly the approved edit. The base branch may have moved since.
 */
async function inspectBranch(job: PullRequestJob): Promise<'absent' | 'own' | 'foreign'> {
  const { git, planned } = job;
  const head = await git.getHead(getBranch(job));
  if (head === undefined) return 'absent';
  const { commits } = await git.listCommits(await requireHead(git, planned.branch), head, 2);
  const parent = (await git.listHistory(head, '', 1))[0]?.parent;
  if (commits.length !== 1 || parent === undefined) return 'foreign';
  const files = await buildFiles(job, parent, head).catch(requireRejection);
  const changed = await git.listChangedFiles(head);
  return files && changed.every((name) => files.some(({ path }) => path === name)) ? 'own' : 'foreign';
}

async function deleteOwnBranch(job: PullRequestJob): Promise<void> {
  if ((await inspectBranch(job)) !== 'own') return;
  await job.git.deleteBranch(getBranch(job)).catch(async (error) => {
    if ((await job.git.getHead(getBranch(job))) !== undefined) throw error;
  });
}

/**
 * Commits the edit on top of the base branch and opens the pull request. A write of an earlier attempt can arrive at any
 * time, so a rejected write is followed by another look.
 *
 * @throws MendgateError `Conflict` if the base branch has moved in a way that affects the approved lines, or if someone
 * else has made or changed the branch of the pull request.
 */
export async function openPullRequest(job: PullRequestJob): Promise<PullRequest> {
  const { git, planned, proposal, isRevert } = job;
  const [branch, base] = [getBranch(job), planned.branch];
  const parent = await requireHead(git, base);
  const title = truncateText(toSafeLine(`${isRevert ? 'Revert: ' : ''}${proposal.plan.title}`), 200);
  const body = describePullRequest(job, parent, (await git.describe()).isPublic);
  const message = `${title}\n\nMendgate-Incident: ${proposal.incident}`;
  try {
    const files = await buildFiles(job, parent);
    const state = await inspectBranch(job);
    if (state === 'foreign')
      throw new MendgateError(
        'Conflict',
        `someone else has made or changed the branch ${branch}`,
        'Review that branch, and investigate again.',
      );
    if (state === 'absent')
      await git.pushBranch({ branch, base, parent, files, message }).catch(async (error) => {
        requireRejection(error);
        if ((await inspectBranch(job)) !== 'own') throw error;
      });
    return await git.openPullRequest({ branch, base, title, body });
  } catch (error) {
    requireRejection(error);
    const existing = await findPullRequest(job);
    if (existing !== undefined) return existing;
    await deleteOwnBranch(job);
    throw error;
  }
}

/** Closes the pull request if it is open, and removes Mendgate's branch if it has none. The result may be a merged one. */
export async function withdrawPullRequest(job: PullRequestJob): Promise<PullRequest | undefined> {
  const found = await findPullRequest(job);
  if (found === undefined) await deleteOwnBranch(job);
  return found?.state === 'open' ? job.git.closePullRequest(found.number) : found;
}

const toSafeLine = (text: string): string => shortenAround(redactText(sanitizeLine(text)), 1000);
const toEvidenceLine = (text: string): string => withholdData(toSafeLine(text));

/** Cluster text goes in a code block, so that it cannot mention users or run commands such as `/merge`. */
const quote = (lines: readonly string[]): string =>
  ['```text', ...lines.map((line) => `- ${toSafeLine(line).replaceAll('`', "'")}`), '```'].join('\n');

function describePullRequest(
  { proposal: { plan, incident, cluster }, planned, index, isRevert }: PullRequestJob,
  parent: string,
  isPublic: boolean,
): string {
  if (isRevert)
    return `Reverts the fix for Mendgate incident \`${incident}\`, which did not end in a verified recovery. Close this to keep the fix.`;
  const step = listAllSteps(plan)[index];
  const effects = (step && 'effects' in step && step.effects) || [];
  const purpose =
    step?.type === 'git.keep'
      ? 'It is in effect in the cluster. Merge this, or the next deployment can undo it.'
      : 'After the merge, Mendgate waits for the sync and verifies recovery. Close this to cancel the fix.';
  const details = [
    '## Cause and fix',
    quote([
      `Cluster: ${cluster}`,
      toEvidenceLine(plan.origin === 'llm' ? `${plan.rootCause} (${opinionLabel})` : plan.rootCause),
      joinSentences(addPeriod(plan.title), plan.solution, ...(plan.otherFaults ?? [])),
      ...(plan.warnings ?? []).map(({ message }) => message),
    ]),
    '## Evidence',
    quote(plan.evidence.slice(0, 20).map((line) => `${line.from}: ${toEvidenceLine(formatCitedLine(line))}`)),
  ];
  return [
    `The approved fix for Mendgate incident \`${incident}\`. ${purpose}`,
    ...describeProof(planned, effects, parent, isPublic),
    ...(isPublic ? ['This repository is public, so the evidence is only shown in Mendgate.'] : details),
  ].join('\n\n');
}

function describeProof(
  planned: PlannedPullRequest,
  effects: readonly RenderedEffect[],
  parent: string,
  isPublic: boolean,
): string[] {
  const { unprovenReason, suggested, commit } = planned;
  // A rendered value can come from the cluster.
  const shown = effects.map((effect) => (isPublic ? { ...effect, before: undefined, after: undefined } : effect));
  const others = shown.length > 0 ? ['## Other effects', quote(shown.map(formatEffect))] : [];
  if (unprovenReason !== undefined)
    return [
      '**This revert is not proven.** Check that it makes the planned change, and none in another environment.',
      isPublic ? 'The plan in Mendgate says why.' : quote([unprovenReason]),
      ...others,
    ];
  const sentences = [
    `Mendgate rendered this edit on ${commit}. It makes the planned change, and none in another environment of this repository.`,
    ...(parent === commit ? [] : ['**The branch has moved since, and the newer commits were not rendered.**']),
    ...(suggested ? ['An LLM found the place to edit.'] : []),
  ];
  return [sentences.join(' '), ...others];
}
