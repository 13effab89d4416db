import { errorCodes, MendgateError, toMendgateError } from '../../../contracts/common/errors.ts';
import { sanitizeLine, truncateText } from '../../../contracts/common/text.ts';
import { formatEffect, type PlannedPullRequest, type RenderedEffect } from '../../../contracts/gitops/source.ts';
import type { Proposal } from '../../../contracts/remediation/remediation.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { redactText } from '../../platform/common/redaction.ts';
import type { GitRepository, PullRequest } from '../../platform/ports/git.ts';
import { readField } from '../source-changes.ts';
import { requireHead } from './plan-pull-requests.ts';
import { memoize } from './proof/tree.ts';
import { cannotEdit, createCheckout, type FileEdit } from './sources/checkout.ts';
import { digestEdits, listCandidates, listEditedFields } from './sources/edit.ts';
import { mergeEdits, readInverse } from './sources/revert.ts';
import { parseYaml } from './sources/yaml.ts';
import { applyAssignments } from './suggestions.ts';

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
  job.git.findPullRequest(getBranch(job), job.planned.branch);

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
  const body = describePullRequest(job, parent, (await git.describe()).isPublic);
  const files = edits.map(({ path, after, operation }) => ({ path, content: after, operation }));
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
  return repeatEdit(git, planned, head).catch((thrown) => {
    const error = toMendgateError(thrown);
    throw error.code === 'Unprocessable' ? moved(error.message) : error;
  });
}

/** Makes the approved edit on a commit. Nothing is rendered here: it must change the same lines as the one that was. */
async function repeatEdit(host: GitRepository, planned: PlannedPullRequest, commit: string): Promise<FileEdit[]> {
  const git = { ...host, readArchive: memoize(host.readArchive) };
  const open = () => createCheckout(git, commit);
  const listEdits = async ({ suggested, undoes, edit, others }: PlannedPullRequest) => {
    if (suggested) return [await applyAssignments(open(), suggested)];
    if (undoes) return [await mergeEdits(open(), await readInverse(open(), undoes))];
    return (await listCandidates(open, edit, others)).map(({ files }) => files);
  };
  const approved = (await listEdits(planned)).find((files) => digestEdits(files) === planned.digest);
  if (approved === undefined) throw cannotEdit('the diff would differ from the approved one');
  return approved;
}

/** Restores the files if only the fix has changed them. Otherwise it sets the fields back and keeps the other edits. */
async function buildRevert({ git, planned }: PullRequestJob, head: string): Promise<FileEdit[]> {
  const { commit, edit, suggested } = planned;
  const fix = await repeatEdit(git, planned, commit);
  const open = () => createCheckout(git, head);
  if (planned.undoes || planned.others) return mergeEdits(open(), fix.map(invertFile));
  const current = await Promise.all(fix.map(({ path }) => open().read(path)));
  if (fix.every(({ after }, index) => after === current[index])) return fix.map(invert);
  if (suggested) {
    const restored = suggested.map((assignment) => {
      const { file, document, path, value } = assignment;
      const index = fix.findIndex((item) => item.path === file);
      const read = (text = '') => readField(parseYaml(text, file)[document], path);
      if (index !== -1 && !isJsonEqual(read(current[index]), value)) throw cannotEdit(`${file} has another value now`);
      return index === -1 ? [] : [{ ...assignment, value: read(fix[index]?.before) }];
    });
    return applyAssignments(open(), restored.flat());
  }
  const candidates = await listCandidates(open, { ...edit, changes: edit.changes.map(invert) });
  const inverse = digestEdits(fix.map(invert));
  // Nothing is rendered here, so the revert may only change fields that the fix changed.
  const fixed = fix.flatMap(listEditedFields);
  const isFixed = (field: string) =>
    fixed.some((own) => [`${own}.`, `${own}[`].some((start) => `${field}.`.startsWith(start)));
  const found =
    candidates.find(({ files }) => digestEdits(files) === inverse) ??
    candidates.find(({ files }) => files.flatMap(listEditedFields).every(isFixed));
  if (found === undefined) throw cannotEdit('the lines of the fix have changed since');
  return found.files;
}

const invert = <T extends { before?: unknown; after?: unknown }>(change: T): T => ({
  ...change,
  before: change.after,
  after: change.before,
});

const invertFile = (file: FileEdit): FileEdit => ({
  ...invert(file),
  ...(file.operation && { operation: file.operation === 'create' ? 'delete' : 'create' }),
});

const toSafeLine = (text: string): string => truncateText(redactText(sanitizeLine(text)), 1000);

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
  const step = plan.steps[index];
  const effects = (step?.type === 'git.change' && step.effects) || [];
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
