import { shortenRevision } from '../../../contracts/changes/commits.ts';
import { toMendgateError } from '../../../contracts/common/errors.ts';
import { sanitizeLine, truncateText } from '../../../contracts/common/text.ts';
import { type Assignment, formatEffect, type PlannedPullRequest } from '../../../contracts/gitops/source.ts';
import type { EditQuestion } from '../../../contracts/gitops/suggestion.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { Plan } from '../../../contracts/remediation/plan.ts';
import type { Proposal } from '../../../contracts/remediation/remediation.ts';
import { createsObject, type GitStep, isImpliedStep, type PlanStep } from '../../../contracts/remediation/step.ts';
import { listConfigMapNames } from '../../evidence/history/health.ts';
import { requireCluster } from '../../platform/access/tenancy/clusters.ts';
import { redactText } from '../../platform/common/redaction.ts';
import type { GitRepository } from '../../platform/ports/git.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import {
  assignRestarts,
  formatObjects,
  isInPodTemplate,
  joinSteps,
  listCommittedSteps,
  type PlacedStep,
} from '../managed-objects.ts';
import { computePlanHash } from '../plan-hash.ts';
import { setsSecret, withField } from '../source-changes.ts';
import { locateSource } from './locate.ts';
import { type Choice, chooseEdit } from './proof/choose.ts';
import { openRevision } from './proof/open.ts';
import { openProver } from './proof/prove.ts';
import { memoize } from './proof/tree.ts';
import { listRepositories, openRepository } from './repositories.ts';
import { cannotEdit, createCheckout } from './sources/checkout.ts';
import { type CandidateEdit, digestEdits, listCandidates, omitRepeats, renderFileDiff } from './sources/edit.ts';
import { addRevert, listReleaseCommits, mergeEdits, readCommits, readInverse } from './sources/revert.ts';
import { applyAssignments, buildEditQuestion, isPermitted } from './suggestions.ts';

type PlanningPorts = Pick<Ports, 'store' | 'clusters' | 'secrets' | 'git' | 'renderer'>;

/** In characters, for the diff and the other effects together. */
const maxReviewLength = 30_000;
/** The time for rendering one plan. A submitted or requested plan is drafted while its API request waits. */
const proofSeconds = { workflow: 60, request: 12 };

const toReason = (error: unknown): string => toLine(toMendgateError(error).message);
const toLine = (text: string): string => truncateText(redactText(sanitizeLine(text)), 400);
const needsEdit = (step: PlanStep): boolean => step.type === 'git.change' && !isImpliedStep(step);
const describeRefusal = (group: readonly PlacedStep[], reason: string): string =>
  ` No pull request can be opened for ${formatGroup(group)}, because ${reason}. Approve, then commit the change yourself: Mendgate watches for recovery.`;
const formatGroup = (group: readonly PlacedStep[]): string => formatObjects(...group.map(({ step }) => step));

/**
 * Prepares one pull request for each repository and branch, and puts its diff first in the plan. Where that fails, even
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
  const committed = listCommittedSteps(plan.steps);
  // A pull request for only the objects whose source is known would undo part of a release.
  const sources = await openSources(ports, proposal, committed, caller).catch((error) => {
    plan.solution += describeRefusal(committed, toReason(error));
    return [];
  });
  for (const source of sources) {
    const { group, index, step } = source;
    plan.steps = joinSteps(plan, group);
    try {
      const choice = await chooseEdit(await listEdits(source, plan), source.prove);
      if (choice.is === 'suggestion') addSuggestion(plan, source, choice);
      else addPullRequest(plan, source, choice);
    } catch (error) {
      const problem = toReason(error);
      plan.solution += describeRefusal(group, problem);
      if (group.length === 1 && !createsObject(step) && toMendgateError(error).code === 'Unprocessable')
        editQuestion ??= await askForEdit(source, step, { step: index, problem }).catch(() => undefined);
    }
  }
  assignRenderedRestarts(plan);
  return { ...proposal, plan, planHash: computePlanHash(plan), editQuestion };
}

/** Lists the edits of the planned fields and, for a release, the reverts of whole commits. Only those restore an object. */
async function listEdits(source: Source, { reverses }: Plan): Promise<CandidateEdit[]> {
  const { group, checkOut, planned } = source;
  if (group.some(({ step }) => createsObject(step)))
    return listCommitReverts(source, reverses?.commit ?? planned.commit, reverses?.laterCommits);
  const reverts = reverses?.commit
    ? await listCommitReverts(source, reverses.commit, reverses.laterCommits).catch(() => [])
    : [];
  const traced = await listCandidates(checkOut, planned.edit, planned.others).catch((error) => {
    if (reverts.length === 0) throw error;
    return [];
  });
  return omitRepeats([...traced.slice(0, 1), ...reverts.slice(0, 2), ...traced.slice(1)]);
}

/**
 * Reverts each recent commit in the files that the objects are rendered from, so other environments keep it.
 *
 * @param later - The commits that built on the release, as by renaming its generated ConfigMap. They are reverted with it.
 *
 * @throws MendgateError with the reason if no commit can be reverted.
 */
async function listCommitReverts(
  { git, group, planned, checkOut, getProver }: Source,
  synced: string,
  later: readonly string[] = [],
): Promise<CandidateEdit[]> {
  const prover = await getProver();
  const checkout = checkOut();
  const candidates: CandidateEdit[] = [];
  let refusal: unknown;
  const joined = later.length > 0 ? [await readCommits(git, [synced, ...later])] : [];
  const single = (await listReleaseCommits(git, synced, planned.edit)).map((commit) => [commit]);
  for (const commits of [...joined, ...single]) {
    try {
      // A commit with a file that is not text cannot be reverted.
      const inverse = await readInverse(checkout, commits).catch(() => []);
      const inputs = await prover.listInputs(inverse);
      const isOwn = (path: string) => inputs.includes(path);
      const files = await mergeEdits(
        checkout,
        inverse.filter(({ path }) => isOwn(path)),
      );
      const undoes = commits.map((commit) => ({ ...commit, files: commit.files.filter(isOwn) }));
      // A later commit may have other work in it, which must stay.
      if (files.length > 0)
        candidates.push({ files, undoes, ...(commits.length > 1 && { mayOnlyRemove: listReplaced(group) }) });
    } catch (error) {
      // To revert an earlier commit instead would hide the reason.
      if (commits[0]?.commit === synced && candidates.length === 0) throw error;
      refusal ??= error;
    }
  }
  if (candidates.length === 0) throw refusal ?? cannotEdit('no recent commit changed the source');
  return candidates;
}

/** Names the ConfigMaps to which the planned fields refer now. A generator removes them with those references. */
const listReplaced = (group: readonly PlacedStep[]): string[] =>
  group
    .flatMap(({ step }) => step.changes)
    .flatMap(({ path, before }) => listConfigMapNames(withField({}, path, before)))
    .map((name) => formatObjects({ ref: { kind: 'ConfigMap', name } }));

/** If every edit is proven, their rendering shows which workloads the sync restarts. Mendgate restarts the others. */
function assignRenderedRestarts(plan: Plan): void {
  const edits = plan.steps.filter((step) => step.type === 'git.change');
  if (edits.filter(needsEdit).some(({ pullRequest }) => !pullRequest || pullRequest.unprovenReason !== undefined))
    return;
  plan.steps = assignRestarts(plan.steps, (step) => {
    const name = formatObjects(step);
    return edits.find(
      (edit) =>
        (formatObjects(edit) === name && edit.changes.some(isInPodTemplate)) ||
        edit.effects?.some(({ object, field }) => object === name && field?.startsWith('spec.template.')),
    )?.manager;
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
    const [source] = await openSources(ports, proposal, [{ index: question.step, step }]);
    if (source === undefined) return proposal;
    const candidates = [];
    for (const suggested of edits.filter((edit) => isPermitted(edit, question, step.changes))) {
      const files = await applyAssignments(source.checkOut(), suggested).catch(() => undefined);
      if (files) candidates.push({ files, suggested });
    }
    const choice = await chooseEdit(candidates, source.prove);
    if (choice.is !== 'proven') throw cannotEdit(choice.reason);
    addPullRequest(plan, source, choice, choice.candidate.suggested);
    plan.solution = plan.solution.replace(describeRefusal(source.group, question.problem), '');
    assignRenderedRestarts(plan);
  } catch {
    plan.solution += ' An LLM suggested an edit, which could not be proven and is not used.';
  }
  return { ...proposal, plan, planHash: computePlanHash(plan) };
}

type Source = Awaited<ReturnType<typeof openSources>>[number];

/** Opens the latest commit of each branch that defines the objects of some steps. `step` is the first of its `group`. */
async function openSources(
  ports: PlanningPorts,
  proposal: Proposal,
  steps: readonly PlacedStep[],
  caller: keyof typeof proofSeconds = proposal.submission ? 'request' : 'workflow',
) {
  const { tenant } = proposal;
  const repositories = await listRepositories(ports.store, tenant);
  if (repositories.length === 0) throw cannotEdit('no repository is connected');
  const clusterName = requireCluster(proposal);
  const cluster = await ports.clusters.open(clusterName, 'reader', { session: proposal.id });
  const openBranch = memoize(async (address: string, name: string | undefined) => {
    const { url, git } = await openRepository(ports, tenant, address);
    const { defaultBranch, isReadOnly } = await git.describe();
    if (isReadOnly) throw cannotEdit(`the token cannot write to ${url}`);
    const branch = name?.replace(/^refs\/heads\//, '') ?? defaultBranch;
    const cached = {
      ...git,
      listHistory: memoize(git.listHistory),
      listChangedFiles: memoize(git.listChangedFiles),
      readFile: memoize(git.readFile),
    };
    return { url, git: cached, branch, defaultBranch, commit: await requireHead(git, branch) };
  });
  const locate = memoize(async (step: GitStep) => {
    const changes = createsObject(step) ? [] : step.changes;
    if (changes.some(setsSecret)) throw cannotEdit('a new value looks like a secret');
    const live = getManifest(step) ?? (await cluster.get(step.ref));
    if (live === undefined) throw cannotEdit(`${formatObjects(step)} no longer exists`);
    const { url, branch, edit } = await locateSource({ cluster, clusterName, repositories }, live, changes);
    const revision = await openBranch(url, branch);
    // Without the history the value is still traced.
    return { live, revision, edit: await addRevert(revision.git, revision.commit, edit).catch(() => edit) };
  });
  const located = [];
  for (const { index, step } of steps) {
    // A deleted object has no value to trace, so it is looked for where its manager's other objects are changed.
    const peer = steps.find((other) => other.step.manager === step.manager && !createsObject(other.step));
    const found = await locate(createsObject(step) && peer ? peer.step : step);
    located.push({ ...found, index, step, live: getManifest(step) ?? found.live, planned: step.changes });
  }
  const groups = Map.groupBy(located, ({ revision }) => `${revision.url} ${revision.branch}`);
  const seconds = Math.ceil(proofSeconds[caller] / groups.size);
  return [...groups.values()].flatMap((group) => {
    if (group[0] === undefined) return [];
    const { index, step, revision, edit } = group[0];
    const { url, git, branch, commit } = revision;
    const others = group.slice(1).map((item) => item.edit);
    const getProver = memoize(async () => {
      const context = await openRevision(ports, revision, { tenant, repositories, seconds });
      return openProver({ ...context, cluster, clusterName }, group);
    });
    return {
      group,
      index,
      step,
      git,
      planned: { repository: url, branch, commit, edit, ...(others.length > 0 && { others }) },
      checkOut: () => createCheckout(git, commit),
      getProver,
      prove: (async (files) => (await getProver()).prove(files)) satisfies Parameters<typeof chooseEdit>[1],
    };
  });
}

const getManifest = ({ equivalent }: GitStep): KubeObject | undefined =>
  equivalent.type === 'kubernetes.create' ? (equivalent.manifest as KubeObject) : undefined;

const formatPaths = ({ candidate }: Choice): string => candidate.files.map(({ path }) => path).join(', ');

/**
 * Updates a step of the plan, and adds the diff and the effects of its edit. The safety check and the policy only see
 * the planned change, so other or unknown effects get a warning, which requires approval.
 */
function addEdit(plan: Plan, index: number, update: Pick<GitStep, 'title' | 'pullRequest'>, choice: Choice): void {
  const { candidate, effects } = choice;
  const diff = candidate.files.map(renderFileDiff).join('');
  if (diff.length + effects.map(formatEffect).join('').length > maxReviewLength)
    throw cannotEdit('the diff and its rendered effects are too large to review');
  plan.steps[index] = { ...(plan.steps[index] as GitStep), ...update, ...(effects.length > 0 && { effects }) };
  plan.diff = diff + plan.diff;
  const addWarning = (text: string) => {
    const message = toLine(`The edit to ${formatPaths(choice)} ${text}.`);
    plan.warnings = [...(plan.warnings ?? []), { rule: 'rendered-effects', message }];
  };
  const objects = new Set(effects.filter(({ isMetadata }) => !isMetadata).map(({ object }) => object));
  if (objects.size > 0) addWarning(`has other effects, on ${[...objects].join(', ')}`);
  if (choice.is !== 'proven') addWarning(`may have effects that are not shown, because ${choice.reason}`);
}

function addSuggestion(plan: Plan, { index, group }: Source, choice: Choice & { reason: string }): void {
  const paths = formatPaths(choice);
  const title = `${plan.steps[index]?.title}. The diff of ${paths} is a suggestion that is NOT PROVEN`;
  addEdit(plan, index, { title }, choice);
  plan.solution += describeRefusal(group, `rendering cannot prove the edit: ${toLine(choice.reason)}`);
  plan.solution += ` The diff of ${paths} is a suggestion: check that it makes this change, and none in another environment.`;
}

function addPullRequest(
  plan: Plan,
  { index, group, planned: { others, ...planned } }: Source,
  choice: Choice,
  suggested?: Assignment[],
): void {
  const { files, reverts, undoes } = choice.candidate;
  const paths = formatPaths(choice);
  const unprovenReason = choice.is === 'proven' ? undefined : toLine(choice.reason);
  const pullRequest: PlannedPullRequest = {
    ...planned,
    ...(undoes ? { undoes } : others && { others }),
    digest: digestEdits(files),
    ...(unprovenReason !== undefined && { unprovenReason }),
    ...(suggested && { suggested }),
  };
  const status = unprovenReason
    ? `The revert is NOT PROVEN, because ${unprovenReason}`
    : 'The edit is proven by rendering';
  const title = `Open a pull request for ${paths} on ${planned.branch} of ${planned.repository}, then wait for the merge and sync. ${status}`;
  addEdit(plan, index, { title, pullRequest }, choice);
  if (reverts)
    plan.solution += ` The pull request for ${formatGroup(group)} reverts the relevant lines of commit ${shortenRevision(reverts.commit)}.`;
  if (undoes) {
    const commits = undoes.map(({ commit }) => shortenRevision(commit)).join(' and ');
    plan.solution += ` The pull request reverts ${undoes.length > 1 ? 'commits' : 'commit'} ${commits} in ${paths}.`;
  }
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
