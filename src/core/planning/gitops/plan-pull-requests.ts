import { shortenRevision } from '../../../contracts/changes/commits.ts';
import { toMendgateError } from '../../../contracts/common/errors.ts';
import { sanitizeLine, truncateText } from '../../../contracts/common/text.ts';
import { type Assignment, formatEffect, type PlannedPullRequest } from '../../../contracts/gitops/source.ts';
import type { EditQuestion } from '../../../contracts/gitops/suggestion.ts';
import type { Plan } from '../../../contracts/remediation/plan.ts';
import type { Proposal } from '../../../contracts/remediation/remediation.ts';
import { type GitStep, isImpliedStep, type PlanStep } from '../../../contracts/remediation/step.ts';
import { changesPodTemplate } from '../../actions/patch.ts';
import { requireCluster } from '../../platform/access/tenancy/clusters.ts';
import { redactText } from '../../platform/common/redaction.ts';
import type { GitRepository } from '../../platform/ports/git.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { toGitStep } from '../managed-objects.ts';
import { computePlanHash } from '../plan-hash.ts';
import { setsSecret } from '../source-changes.ts';
import { locateSource } from './locate.ts';
import { type Choice, chooseEdit } from './proof/choose.ts';
import { openRevision } from './proof/open.ts';
import { openProver } from './proof/prove.ts';
import { memoize } from './proof/tree.ts';
import { listRepositories, openRepository } from './repositories.ts';
import { cannotEdit, createCheckout } from './sources/checkout.ts';
import { digestEdits, listCandidates, renderFileDiff } from './sources/edit.ts';
import { addRevert } from './sources/revert.ts';
import { applyAssignments, buildEditQuestion, isPermitted } from './suggestions.ts';

type PlanningPorts = Pick<Ports, 'store' | 'clusters' | 'secrets' | 'git' | 'renderer'>;

/** In characters, for the diff and the other effects together. */
const maxReviewLength = 30_000;
/** The time for rendering one plan. A submitted or requested plan is drafted while its API request waits. */
const proofSeconds = { workflow: 60, request: 12 };

const toReason = (error: unknown): string => toLine(toMendgateError(error).message);
const toLine = (text: string): string => truncateText(redactText(sanitizeLine(text)), 400);
const needsEdit = (step: PlanStep): boolean => step.type === 'git.change' && !isImpliedStep(step);
const formatObject = ({ ref }: PlanStep): string => `${ref.kind} ${ref.name}`;
const describeRefusal = (step: GitStep, reason: string): string =>
  ` No pull request can be opened for ${formatObject(step)}, because ${reason}. Approve, then commit its patch yourself: Mendgate watches for recovery.`;

/**
 * Prepares a pull request for each Git step of a proposal, and puts its diff first in the plan. Where that fails, even
 * because the host is down, the plan says why and keeps the patch for a human to commit. An edit that cannot be rendered
 * is only suggested. If an edit could have been proven but none was found, the proposal gets a question for the LLM.
 */
export async function attachPullRequests(
  ports: PlanningPorts,
  proposal: Proposal,
  caller?: keyof typeof proofSeconds,
): Promise<Proposal> {
  if (!proposal.plan.steps.some(({ type }) => type === 'git.change')) return proposal;
  const plan = structuredClone(proposal.plan);
  let editQuestion: EditQuestion | undefined;
  for (const [index, step] of plan.steps.entries()) {
    if (step.type !== 'git.change' || isImpliedStep(step)) continue;
    let source: Source | undefined;
    try {
      source = await openSource(ports, proposal, step, caller);
      const candidates = await listCandidates(source.checkOut, source.planned.edit);
      const choice = await chooseEdit(candidates, source.prove);
      if (choice.is === 'suggestion') addSuggestion(plan, index, step, choice);
      else addPullRequest(plan, index, step, source, choice);
    } catch (error) {
      const problem = toReason(error);
      plan.solution += describeRefusal(step, problem);
      if (source !== undefined && toMendgateError(error).code === 'Unprocessable')
        editQuestion ??= await askForEdit(source, step, { step: index, problem }).catch(() => undefined);
    }
  }
  assignRestarts(plan);
  return { ...proposal, plan, planHash: computePlanHash(plan), editQuestion };
}

/** If every edit is proven, their rendering shows which workloads the sync restarts. Mendgate restarts the others. */
function assignRestarts(plan: Plan): void {
  const edits = plan.steps.filter((step) => step.type === 'git.change').filter(needsEdit);
  if (edits.some(({ pullRequest }) => pullRequest === undefined || pullRequest.unprovenReason !== undefined)) return;
  plan.steps = plan.steps.map((step) => {
    const patch = step.type === 'git.change' && isImpliedStep(step) ? step.equivalent : step;
    if (patch.type !== 'kubernetes.patch' || !patch.rollBackLast) return step;
    const name = formatObject(step);
    const restarting = edits.find(
      (edit) =>
        (formatObject(edit) === name && changesPodTemplate(edit.equivalent)) ||
        edit.effects?.some(({ object, field }) => object === name && field?.startsWith('spec.template.')),
    );
    return restarting ? toGitStep(patch, restarting.manager, []) : patch;
  });
}

/** @throws MendgateError if the source cannot be rendered, so that no answer could be proven. */
async function askForEdit(source: Source, step: GitStep, about: Pick<EditQuestion, 'step' | 'problem'>) {
  const prover = await source.getProver();
  const inputs = await prover.listInputs();
  return inputs.length > 0 ? buildEditQuestion(prover.tree, inputs, step, about) : undefined;
}

/** Adds the best of an LLM's edits that is proven to the plan, and removes the question. It does not throw. */
export async function attachSuggestedEdit(
  ports: PlanningPorts,
  { editQuestion: question, ...proposal }: Proposal,
  edits: readonly Assignment[][],
): Promise<Proposal> {
  const step = question && proposal.plan.steps[question.step];
  if (question === undefined || step?.type !== 'git.change' || edits.length === 0) return proposal;
  const plan = structuredClone(proposal.plan);
  try {
    const source = await openSource(ports, proposal, step);
    const candidates = [];
    for (const suggested of edits.filter((edit) => isPermitted(edit, question, step.changes))) {
      const files = await applyAssignments(source.checkOut(), suggested).catch(() => undefined);
      if (files) candidates.push({ files, suggested });
    }
    const choice = await chooseEdit(candidates, source.prove);
    if (choice.is !== 'proven') throw cannotEdit(choice.reason);
    addPullRequest(plan, question.step, step, source, choice, choice.candidate.suggested);
    plan.solution = plan.solution.replace(describeRefusal(step, question.problem), '');
    assignRestarts(plan);
  } catch {
    plan.solution += ' An LLM suggested an edit, which could not be proven and is not used.';
  }
  return { ...proposal, plan, planHash: computePlanHash(plan) };
}

type Source = Awaited<ReturnType<typeof openSource>>;

/** Opens the latest commit of the branch that defines a step's object. */
async function openSource(
  ports: PlanningPorts,
  proposal: Proposal,
  step: GitStep,
  caller: keyof typeof proofSeconds = proposal.submission ? 'request' : 'workflow',
) {
  const { tenant, plan } = proposal;
  const repositories = await listRepositories(ports.store, tenant);
  if (repositories.length === 0) throw cannotEdit('no repository is connected');
  if (step.changes.some(setsSecret)) throw cannotEdit('a new value looks like a secret');
  const clusterName = requireCluster(proposal);
  const cluster = await ports.clusters.open(clusterName, 'reader', { session: proposal.id });
  const live = await cluster.get(step.ref);
  if (live === undefined) throw cannotEdit('the object no longer exists');
  const location = await locateSource({ cluster, clusterName, repositories }, live, step.changes);
  const { url, git } = await openRepository(ports, tenant, location.url);
  const { defaultBranch, isReadOnly } = await git.describe();
  if (isReadOnly) throw cannotEdit(`the token cannot write to ${url}`);
  const branch = location.branch?.replace(/^refs\/heads\//, '') ?? defaultBranch;
  const commit = await requireHead(git, branch);
  const steps = plan.steps.filter(needsEdit).length;
  const seconds = Math.ceil(proofSeconds[caller] / steps);
  const getProver = memoize(async () => {
    const revision = { url, git, branch, defaultBranch, commit };
    const context = await openRevision(ports, revision, { tenant, repositories, seconds });
    return openProver({ ...context, cluster, clusterName }, live, step.changes);
  });
  // Without the history the value is still traced.
  const edit = await addRevert(git, commit, location.edit).catch(() => location.edit);
  return {
    planned: { repository: url, branch, commit, edit },
    checkOut: () => createCheckout(git, commit),
    getProver,
    prove: (async (files) => (await getProver()).prove(files)) satisfies Parameters<typeof chooseEdit>[1],
  };
}

const formatPaths = ({ candidate }: Choice): string => candidate.files.map(({ path }) => path).join(', ');

/**
 * Replaces a step of the plan, and adds the diff and the effects of its edit. The safety check and the policy only see
 * the planned change, so other or unknown effects get a warning, which requires approval.
 */
function addEdit(plan: Plan, index: number, step: GitStep, choice: Choice): void {
  const { candidate, effects } = choice;
  const diff = candidate.files.map(renderFileDiff).join('');
  if (diff.length + effects.map(formatEffect).join('').length > maxReviewLength)
    throw cannotEdit('the diff and its rendered effects are too large to review');
  plan.steps[index] = { ...step, ...(effects.length > 0 && { effects }) };
  plan.diff = diff + plan.diff;
  const addWarning = (text: string) => {
    const message = toLine(`The edit to ${formatPaths(choice)} ${text}.`);
    plan.warnings = [...(plan.warnings ?? []), { rule: 'rendered-effects', message }];
  };
  const objects = new Set(effects.filter(({ isMetadata }) => !isMetadata).map(({ object }) => object));
  if (objects.size > 0) addWarning(`has other effects, on ${[...objects].join(', ')}`);
  if (choice.is !== 'proven') addWarning(`may have effects that are not shown, because ${choice.reason}`);
}

function addSuggestion(plan: Plan, index: number, step: GitStep, choice: Choice & { reason: string }): void {
  const paths = formatPaths(choice);
  const title = `${step.title}. The diff of ${paths} is a suggestion that is NOT PROVEN`;
  addEdit(plan, index, { ...step, title }, choice);
  plan.solution += describeRefusal(step, `rendering cannot prove the edit: ${toLine(choice.reason)}`);
  plan.solution += ` The diff of ${paths} is a suggestion: check that it makes this change, and none in another environment.`;
}

function addPullRequest(
  plan: Plan,
  index: number,
  step: GitStep,
  { planned }: Source,
  choice: Choice,
  suggested?: Assignment[],
): void {
  const { files, reverts } = choice.candidate;
  const paths = formatPaths(choice);
  const unprovenReason = choice.is === 'proven' ? undefined : toLine(choice.reason);
  const pullRequest: PlannedPullRequest = {
    ...planned,
    digest: digestEdits(files),
    ...(unprovenReason !== undefined && { unprovenReason }),
    ...(suggested && { suggested }),
  };
  // One value can set the fields of several objects, and it can be edited only once.
  const isSameEdit = (other: PlanStep) =>
    other.type === 'git.change' &&
    (['repository', 'branch', 'digest'] as const).every((key) => other.pullRequest?.[key] === pullRequest[key]);
  if (plan.steps.some(isSameEdit)) {
    plan.steps[index] = toGitStep(step.equivalent, step.manager, []);
    return;
  }
  const status = unprovenReason
    ? `The revert is NOT PROVEN, because ${unprovenReason}`
    : 'The edit is proven by rendering';
  const title = `Open a pull request for ${paths} on ${planned.branch} of ${planned.repository}, then wait for the merge and sync. ${status}`;
  addEdit(plan, index, { ...step, title, pullRequest }, choice);
  if (reverts)
    plan.solution += ` The pull request for ${formatObject(step)} reverts the relevant lines of commit ${shortenRevision(reverts.commit)}.`;
  if (suggested) plan.solution += ` An LLM found the place in ${paths}.`;
  plan.solution += unprovenReason
    ? ` The edit to ${paths} is not proven: check that it makes this change and no other.`
    : ` Rendering ${paths} shows this change, and none in another environment of the repository.`;
}

/** Returns the latest commit of a branch. The name may come from the cluster. */
export async function requireHead(git: GitRepository, branch: string): Promise<string> {
  const commit = /^\w[\w./+@-]*$/.test(branch) && !branch.includes('..') ? await git.getHead(branch) : undefined;
  if (commit === undefined) throw cannotEdit(`${branch} is not a branch of the repository`);
  return commit;
}
