import { toMendgateError } from '../../../contracts/common/errors.ts';
import type { Assignment, PlannedPullRequest } from '../../../contracts/gitops/source.ts';
import type { EditQuestion } from '../../../contracts/gitops/suggestion.ts';
import { toApiObject } from '../../../contracts/kubernetes/any-kind.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { Plan } from '../../../contracts/remediation/plan.ts';
import type { Proposal } from '../../../contracts/remediation/remediation.ts';
import type { SafetyWarning } from '../../../contracts/remediation/safety.ts';
import {
  createsObject,
  type FinalStep,
  type GitStep,
  isImpliedStep,
  isUserStep,
  type PlanStep,
} from '../../../contracts/remediation/step.ts';
import { isTrusted } from '../../../contracts/remediation/value-source.ts';
import { shortenRevision } from '../../../views/changes/commits.ts';
import { renderedEffects } from '../../actions/safety/rules/rendered-effects.ts';
import { createEmptyState } from '../../evidence/state/cluster-state.ts';
import { requireCluster } from '../../platform/access/tenancy/clusters.ts';
import { runTask } from '../../platform/common/parser-task.ts';
import { hasPlaceholder } from '../../platform/common/redaction.ts';
import type { Cluster } from '../../platform/ports/cluster.ts';
import type { GitRepository, Renderer, RenderSession } from '../../platform/ports/git.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { checkPlan } from '../check-plan.ts';
import { renderDiff } from '../diff.ts';
import {
  assignCommitters,
  assignRestarts,
  formatObjects,
  isInPodTemplate,
  joinSteps,
  listCommittedSteps,
  type PlacedStep,
} from '../managed-objects.ts';
import { computePlanHash } from '../plan-hash.ts';
import { setsSecret } from '../source-changes.ts';
import { restoreSourceCredentials } from '../source-credentials.ts';
import { type EditHost, type EditRefusal, type EditSearch, type FoundEdit, findEditTask, toLine } from './find-edit.ts';
import { locateSource } from './locate.ts';
import { searchOtherClusters } from './other-clusters.ts';
import { memoize } from './proof/tree.ts';
import { listWritableRepositories, openRepository } from './repositories.ts';
import { cannotEdit } from './sources/checkout.ts';
import { isPermitted } from './suggestions.ts';

/** The ports that preparing a pull request uses. */
export type PlanningPorts = Pick<
  Ports,
  'store' | 'settings' | 'inventory' | 'clusters' | 'secrets' | 'git' | 'renderer' | 'parser'
>;

/** The time for rendering one plan. A submitted or requested plan is drafted while its API request waits. */
export const proofSeconds = { workflow: 60, request: 12 };

const toReason = (error: unknown): string => toLine(toMendgateError(error).message);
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
  // A pull request is a write by Mendgate too, so a user commits the whole of a change that has a step of theirs.
  if (committed.some(({ step }) => isUserStep(step.equivalent))) return proposal;
  // A pull request for only the objects whose source is known would undo part of a release.
  const sources = await openSources(ports, proposal, committed, caller).catch((error) => {
    plan.solution += describeRefusal(committed, toReason(error));
    return [];
  });
  for (const source of sources) {
    plan.steps = joinSteps(plan, source.group);
    const found = await addEffects(ports, { ...proposal, plan }, source, await source.findEdit());
    if ('problem' in found) {
      plan.solution += describeRefusal(source.group, found.problem);
      editQuestion ??= found.question;
    } else if (found.is === 'suggestion') addSuggestion(plan, source, found);
    else addPullRequest(plan, source, found);
  }
  finishSteps(plan);
  return { ...proposal, plan, planHash: computePlanHash(plan, proposal.cluster), editQuestion };
}

function finishSteps(plan: Plan): void {
  assignRenderedRestarts(plan);
  plan.steps = assignCommitters(plan.steps);
  plan.diff = renderDiff(plan.steps);
}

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
    const choice = await source.findEdit(edits.filter((edit) => isPermitted(edit, question, step.changes)));
    if ('problem' in choice || choice.is !== 'proven') throw cannotEdit('no suggested edit is proven');
    const found = await addEffects(ports, { ...proposal, plan }, source, choice);
    if ('problem' in found) throw cannotEdit(found.problem);
    addPullRequest(plan, source, found);
    plan.solution = plan.solution.replace(describeRefusal(source.group, question.problem), '');
    finishSteps(plan);
  } catch {
    plan.solution += ' An LLM suggested an edit, which could not be proven and is not used.';
  }
  return { ...proposal, plan, planHash: computePlanHash(plan, proposal.cluster) };
}

/**
 * Adds a final step for each pull request that keeps some live patches. Every edit must be proven.
 *
 * @param patches - Each as the step that would make it through Git.
 * @returns The plan, or why there is no such pull request. It does not throw.
 */
export async function planKeepSteps(
  ports: PlanningPorts,
  proposal: Proposal,
  patches: readonly PlacedStep[],
  caller: keyof typeof proofSeconds,
): Promise<{ plan: Plan } | { problem: string }> {
  const { steps, solution, finalSteps = [] } = proposal.plan;
  const plan = structuredClone(proposal.plan);
  for (const { index, step } of patches) plan.steps[index] = step;
  const added: FinalStep[] = [];
  try {
    for (const source of await openSources(ports, proposal, patches, caller)) {
      const found = await addEffects(ports, { ...proposal, plan }, source, await source.findEdit());
      if ('problem' in found) return { problem: found.problem };
      if (found.is !== 'proven') return { problem: `rendering cannot prove the edit: ${found.reason}` };
      addPullRequest(plan, source, found);
      const { ref, source: valueSource, pullRequest, effects } = plan.steps[source.index] as GitStep;
      const title = `Once the fix has helped, open a pull request for ${found.paths} on ${source.revision.branch}`;
      const step = {
        title,
        ref,
        source: valueSource,
        effect: 'reversible',
        idempotent: true,
        after: 'recovered',
      } as const;
      if (pullRequest)
        added.push({ type: 'git.keep', ...step, pullRequest, fileDiff: found.diff, ...(effects && { effects }) });
    }
  } catch (error) {
    return { problem: toReason(error) };
  }
  return { plan: { ...plan, steps, solution, finalSteps: [...finalSteps, ...added] } };
}

/** Returns a session that starts with its first use, and renders charts with the version and the APIs of a cluster. */
export function openRenderSession(
  { renderer }: Pick<Ports, 'renderer'>,
  cluster: Pick<Cluster, 'readCapabilities'>,
  limits: Parameters<Renderer['open']>[0],
): RenderSession & { start(): Promise<RenderSession> } {
  const start = memoize(async () => renderer.open(limits));
  const readCapabilities = memoize(async () => cluster.readCapabilities?.());
  return {
    start,
    async render({ command, files }) {
      const capabilities = command.program === 'helm' ? await readCapabilities() : undefined;
      return (await start()).render({ command: { ...command, ...(capabilities && { capabilities }) }, files });
    },
    download: async (url, headers) => (await start()).download(url, headers),
  };
}

type Source = Awaited<ReturnType<typeof openSources>>[number];

/** Opens the latest commit of each branch that defines the objects of some steps. `index` is that of the first in `group`. */
async function openSources(
  ports: PlanningPorts,
  proposal: Proposal,
  steps: readonly PlacedStep[],
  caller: keyof typeof proofSeconds = proposal.submission ? 'request' : 'workflow',
) {
  const { tenant } = proposal;
  const repositories = await listWritableRepositories(ports.store, tenant);
  if (repositories.length === 0) throw cannotEdit('no repository is connected');
  const clusterName = requireCluster(proposal);
  const cluster = await ports.clusters.open(clusterName, 'reader', { session: proposal.id });
  const openBranch = memoize(async (address: string, name: string | undefined) => {
    const { url, git } = await openRepository(ports, tenant, address);
    const { defaultBranch, isReadOnly } = await git.describe();
    if (isReadOnly) throw cannotEdit(`the token cannot write to ${url}`);
    const branch = name?.replace(/^refs\/heads\//, '') ?? defaultBranch;
    return { git, revision: { url, branch, defaultBranch, commit: await requireHead(git, branch) } };
  });
  const locate = memoize(async (step: GitStep) => {
    const stored = createsObject(step) ? [] : step.changes;
    if (stored.some(setsSecret)) throw cannotEdit('a new value looks like a secret');
    const object = getManifest(step) ?? (await cluster.get(step.ref));
    if (object === undefined) throw cannotEdit(`${formatObjects(step)} no longer exists`);
    // Sources and their renderings have the kind without its group.
    const live = toApiObject(object);
    const changes = restoreSourceCredentials({ object: step.ref, changes: stored }, [live]);
    if (changes.some(({ after = null }) => hasPlaceholder(after)))
      throw cannotEdit(`a credential in ${formatObjects(step)} cannot be read`);
    const { url, branch, edit } = await locateSource({ cluster, clusterName, repositories }, live, changes);
    return { live, edit, planned: changes, ...(await openBranch(url, branch)) };
  });
  const located = [];
  for (const { index, step } of steps) {
    // A deleted object has no value to trace, so it is looked for where its manager's other objects are changed.
    const peer = steps.find((other) => other.step.manager === step.manager && !createsObject(other.step));
    const found = await locate(createsObject(step) && peer ? peer.step : step);
    const manifest = getManifest(step);
    located.push({ ...found, index, step, ...(manifest && { live: manifest, planned: step.changes }) });
  }
  const groups = Map.groupBy(located, ({ revision }) => `${revision.url} ${revision.branch}`);
  const seconds = Math.ceil(proofSeconds[caller] / groups.size);
  return [...groups.values()].flatMap((members) => {
    const [first, ...others] = members.map(({ git: _git, revision: _revision, ...member }) => member);
    if (members[0] === undefined || first === undefined) return [];
    const { git, revision } = members[0];
    const group: EditSearch['group'] = [first, ...others];
    const search = { revision, group, clusterName, repositories, reverses: proposal.plan.reverses };
    // The time for rendering starts with the download, and not while the task waits for a process.
    const { start, render, download } = openRenderSession(ports, cluster, { seconds, repository: revision.url });
    const unreadClusters = new Set<string>();
    const host: EditHost = {
      readFile: git.readFile,
      listDirectory: git.listDirectory,
      listHistory: git.listHistory,
      listChangedFiles: git.listChangedFiles,
      readArchive: (commit) => start().then(() => git.readArchive(commit)),
      readConnectedArchive: async (url, ref) => (await openRepository(ports, tenant, url)).git.readArchive(ref),
      render,
      download,
      findGitOpsObjects: async (...args) => (await cluster.findGitOpsObjects?.(...args)) ?? [],
      listByType: async (...args) => (await cluster.listByType?.(...args)) ?? [],
      async searchOtherClusters(kinds) {
        const { found, unread } = await searchOtherClusters(ports, proposal, kinds);
        for (const name of unread) unreadClusters.add(name);
        return found;
      },
    };
    const findEdit = (suggestions?: Assignment[][]) =>
      searchWithinLimits(ports, tenant, { ...search, ...(suggestions && { suggestions }) }, host);
    return { group, index: first.index, revision, findEdit, unreadClusters };
  });
}

/** If the search exceeds a limit of its process, it is repeated without rendering, so that an edit is still suggested. */
async function searchWithinLimits(
  { parser }: PlanningPorts,
  tenant: string,
  search: EditSearch,
  host: EditHost,
): Promise<FoundEdit | EditRefusal> {
  const run = (input: EditSearch) =>
    runTask(parser, tenant, findEditTask, input, { target: search.revision.url, host });
  const explain = (error: unknown) => `the source cannot be read (${toReason(error)})`;
  return run(search)
    .catch((error) => run({ ...search, unprovable: explain(error) }))
    .catch((error) => ({ problem: explain(error) }));
}

const getManifest = ({ equivalent }: GitStep): KubeObject | undefined =>
  equivalent.type === 'kubernetes.create' ? toApiObject(equivalent.manifest as KubeObject) : undefined;

/**
 * Adds the other effects of an edit to the plan, with what the check says about them. The planned fields have already
 * passed it. If the check refuses the effects, there is no pull request.
 */
async function addEffects(
  { settings }: PlanningPorts,
  { plan, tenant, createdAt }: Proposal,
  { index }: Source,
  found: FoundEdit | EditRefusal,
): Promise<FoundEdit | EditRefusal> {
  if ('problem' in found || found.effects.length === 0) return found;
  const steps = plan.steps.with(index, { ...(plan.steps[index] as GitStep), effects: found.effects });
  const context = {
    cluster: createEmptyState(createdAt),
    guardrails: (await settings.read(tenant, 'guardrails')).value,
  };
  const checked = checkPlan({ ...plan, steps }, context, [renderedEffects]);
  if ('refused' in checked) {
    const problem = `the other effects of the edit to ${found.paths} are refused: ${checked.refused.replace(/\.$/, '')}`;
    // The user can still commit the change, and must know what else it does.
    addWarning(plan, {
      rule: 'refused-edit',
      message: toLine(`Take care, because ${problem}.`),
      needsConfirmation: true,
    });
    return { problem };
  }
  plan.steps = checked.plan.steps;
  plan.action = checked.plan.action;
  for (const warning of checked.plan.warnings ?? []) addWarning(plan, warning);
  return found;
}

function addWarning(plan: Plan, warning: SafetyWarning): void {
  if (plan.warnings?.some(({ message }) => message === warning.message)) return;
  plan.warnings = [...(plan.warnings ?? []), warning];
  if (warning.needsConfirmation) plan.toConfirm = [...(plan.toConfirm ?? []), warning.message];
}

/**
 * Updates a step of the plan, and adds the diff of its edit. An unproven edit gets a warning, which is confirmed unless
 * the planned values are known to be safe.
 */
function addEdit(plan: Plan, index: number, update: Pick<GitStep, 'title' | 'pullRequest'>, choice: FoundEdit): void {
  const step = plan.steps[index] as GitStep;
  plan.steps[index] = { ...step, ...update, fileDiff: choice.diff };
  if (choice.is === 'proven') return;
  const needsConfirmation = !isTrusted(step.equivalent.source);
  const message = toLine(`The edit to ${choice.paths} may have effects that are not shown, because ${choice.reason}.`);
  addWarning(plan, { rule: 'unproven-edit', message, ...(needsConfirmation && { needsConfirmation }) });
}

function addSuggestion(plan: Plan, { index, group }: Source, choice: FoundEdit & { reason: string }): void {
  const { paths, reason } = choice;
  const title = `${plan.steps[index]?.title}. The diff of ${paths} is a suggestion that is NOT PROVEN`;
  addEdit(plan, index, { title }, choice);
  plan.solution += describeRefusal(group, `rendering cannot prove the edit: ${reason}`);
  plan.solution += ` The diff of ${paths} is a suggestion: check that it makes this change, and none in another environment.`;
}

function addPullRequest(plan: Plan, { index, group, revision, unreadClusters }: Source, choice: FoundEdit): void {
  const { edit, others, paths, digest } = choice;
  const { reverts, undoes, suggested } = choice.candidate;
  const { url: repository, branch, commit } = revision;
  const unprovenReason = choice.is === 'proven' ? undefined : choice.reason;
  const pullRequest: PlannedPullRequest = {
    repository,
    branch,
    commit,
    edit,
    ...(undoes ? { undoes } : others.length > 0 && { others }),
    digest,
    ...(unprovenReason !== undefined && { unprovenReason }),
    ...(suggested && { suggested }),
  };
  const status = unprovenReason
    ? `The revert is NOT PROVEN, because ${unprovenReason}`
    : 'The edit is proven by rendering';
  const title = `Open a pull request for ${paths} on ${branch} of ${repository}, then wait for the merge and sync. ${status}`;
  addEdit(plan, index, { title, pullRequest }, choice);
  if (unreadClusters.size > 0) {
    const clusters = `${unreadClusters.size > 1 ? 'clusters' : 'cluster'} ${[...unreadClusters].join(', ')}`;
    const note = `Mendgate could not read the Argo CD and Flux objects in ${clusters}, which may deploy ${paths} too.`;
    plan.notes = [...(plan.notes ?? []), toLine(note)];
  }
  if (reverts)
    plan.solution += ` The pull request for ${formatGroup(group)} reverts the relevant lines of commit ${shortenRevision(reverts.commit)}.`;
  if (undoes) {
    const commits = undoes.map((item) => shortenRevision(item.commit)).join(' and ');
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
