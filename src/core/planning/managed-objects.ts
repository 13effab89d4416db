import { stringify } from 'yaml';
import type { Json } from '../../contracts/common/json.ts';
import { hasPlaceholder } from '../../contracts/common/placeholders.ts';
import type { SourceChange } from '../../contracts/gitops/source.ts';
import { toApiObject } from '../../contracts/kubernetes/any-kind.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import type { Plan } from '../../contracts/remediation/plan.ts';
import {
  type GitStep,
  hasRollback,
  isImpliedStep,
  type PlanStep,
  targetsCluster,
} from '../../contracts/remediation/step.ts';
import { capitalize } from '../../text/text.ts';
import { formatKind } from '../../views/common/resource.ts';
import type { Write } from '../actions/action.ts';
import { buildPatchStep } from '../actions/kubernetes-steps.ts';
import { applyChanges } from '../actions/patch.ts';
import { findResourceManager, type ResourceManager } from '../evidence/cluster/resource-manager.ts';
import { maskJson } from '../platform/common/masking.ts';
import { renderDiff } from './diff.ts';
import { hasSourceChecksum, isGenerated, isMendgateAnnotation } from './generated-fields.ts';
import { buildMergePatch, diffObjectSource } from './source-changes.ts';

/** Longer than the executor's own limits, which end with a more specific outcome. */
const gitTimeoutSeconds = 7 * 86_400;

interface ManagedChange {
  object: KubeObject;
  manager: ResourceManager;
  /** What a user can set in the source. */
  changes: SourceChange[];
  generated: SourceChange[];
  write: Write;
}

/** One-time operations, and changes to fields that manifests do not set, are not reverted by GitOps tools. */
export const survivesReconciliation = (id: string): boolean =>
  /^(?:pod|node|rollout)\.|^(?:workload\.restart|job\.suspend)$/.test(id);

/**
 * Replaces the writes to GitOps-managed objects with one change to their source.
 * Call it after the guardrails have checked the patches.
 *
 * @param writes - The writes that the plan's Kubernetes steps were built from.
 */
export function adaptToManagers(plan: Plan, writes: readonly Write[]): Plan {
  const written = plan.steps.filter(targetsCluster);
  const writeOfStep = plan.steps.map((step) => writes[written.indexOf(step)]);
  const all = writeOfStep.map((write) => write && toManagedChange(write));
  const hasEdits = all.some((item) => item !== undefined && item.changes.length > 0);
  // Generated fields follow from the other changes. Without any, they are the change.
  const byStep = hasEdits ? all : all.map((item) => item && { ...item, changes: item.generated });
  const managed = byStep.filter((item) => item !== undefined).filter(({ changes }) => changes.length > 0);
  const inGit = managed.filter(({ manager }) => manager.isGitOps);
  const adapted = plan.steps.map((planned, index) => {
    const item = byStep[index];
    const step = adaptStep(planned, item, inGit);
    return step.type === 'git.change' && item?.changes.length ? { ...step, patch: renderPatch(item) } : step;
  });
  // Until an edit is rendered, a checksum is assumed to cover the configuration.
  const steps = assignRestarts(adapted, (step, index) => {
    const item = byStep[index];
    if (step.type !== 'git.change' || item === undefined) return undefined;
    const committed = [...item.changes, ...(plan.reverses?.commit ? item.generated : [])];
    return hasSourceChecksum(item.object) || committed.some(isInPodTemplate) ? step.manager : undefined;
  });
  return {
    ...plan,
    steps: assignCommitters(joinSteps({ ...plan, steps }, listCommittedSteps(steps))),
    diff: renderDiff(steps),
    ...(inGit.length > 0 &&
      plan.rollback !== undefined && {
        rollback: 'If the change makes things worse, you are asked whether to revert it in Git.',
      }),
  };
}

function toManagedChange(write: Write): ManagedChange | undefined {
  const { object } = write;
  const manager = findResourceManager(object);
  if (write.isRecreation && manager?.isGitOps)
    return { object, manager, write, changes: [{ path: [], after: toApiObject(object) as Json }], generated: [] };
  if (write.verb !== 'patch' || manager === undefined) return undefined;
  const all = diffObjectSource(object, applyChanges(object, write.changes)).filter(
    (change) => !isMendgateAnnotation(change),
  );
  const { changes = [], generated = [] } = Object.groupBy(all, (change) =>
    isGenerated(object, change) ? 'generated' : 'changes',
  );
  return { object, manager, write, changes, generated };
}

function adaptStep(step: PlanStep, managed: ManagedChange | undefined, inGit: readonly ManagedChange[]): PlanStep {
  if (!managed?.manager.isGitOps) return step;
  const { object, manager, changes, generated, write } = managed;
  if (step.type === 'kubernetes.create') return toGitStep(step, manager.name, changes);
  if (step.type !== 'kubernetes.patch') return step;
  const hasCommit = inGit.some((other) => other.manager.name === manager.name);
  // GitOps tools leave the annotation of a restart alone, so it can go directly to the cluster.
  if (changes.length + generated.length === 0)
    return hasCommit ? { ...toGitStep(step, manager.name, []), restart: step } : step;
  const identified = { ...object, metadata: { ...object.metadata, uid: step.uid } };
  return {
    ...toGitStep(step, manager.name, changes.length > 0 || hasCommit ? changes : generated),
    ...(write.restart?.verb === 'patch' && {
      restart: buildPatchStep(identified, write.restart.changes, {
        ...write.restart,
        source: step.source,
        byUser: step.byUser,
      }),
    }),
  };
}

/** Whether a change replaces the pods of a workload. */
export const isInPodTemplate = ({ path }: SourceChange): boolean => path[0] === 'spec' && path[1] === 'template';

/**
 * Leaves each restart to the sync that replaces the pods anyway, or else to Mendgate. Steps keep their positions.
 *
 * @param findRestarter - Names the manager whose sync restarts the workload of a step, if any.
 */
export function assignRestarts(
  steps: readonly PlanStep[],
  findRestarter: (step: PlanStep, index: number) => string | undefined,
): PlanStep[] {
  const added: PlanStep[] = [];
  const assigned = steps.map((step, index) => {
    const manager = findRestarter(step, index);
    if (manager !== undefined)
      return step.type === 'kubernetes.patch' && step.rollBackLast ? toGitStep(step, manager, []) : step;
    if (step.type !== 'git.change' || step.restart === undefined) return step;
    const { restart, ...rest } = step;
    if (step.changes.length === 0) return restart;
    added.push(restart);
    return rest;
  });
  return [...assigned, ...added];
}

/** A Git step and its position in the plan. */
export interface PlacedStep {
  index: number;
  step: GitStep;
}

/** Lists the steps whose changes must be made in Git. */
export const listCommittedSteps = (steps: readonly PlanStep[]): PlacedStep[] =>
  steps.flatMap((step, index) => (step.type === 'git.change' && step.changes.length > 0 ? { index, step } : []));

/** Names the objects of some steps. */
export const formatObjects = (...steps: Pick<PlanStep, 'ref'>[]): string =>
  steps.map(({ ref }) => `${formatKind(ref.kind)} ${ref.name}`).join(', ');

/** Says what a user must commit for some steps, as an instruction. */
function describeCommit({ reverses }: Plan, steps: readonly GitStep[]): string {
  const masked = steps.some(({ patch = '' }) => hasPlaceholder(patch))
    ? ', with the present value in place of each masked one'
    : '';
  const patch = `commit the patch of ${formatObjects(...steps)}${steps.length > 1 ? ' in one commit' : ''}${masked}`;
  return reverses?.commit ? `run "${reverses.command}" and push, or ${patch}` : patch;
}

/** Returns the steps of a plan with one commit for a group, on its first step, because part of a release has never run. */
export function joinSteps(plan: Plan, group: readonly PlacedStep[]): PlanStep[] {
  const steps = [...plan.steps];
  const first = group[0]?.index;
  const title = capitalize(
    describeCommit(
      plan,
      group.map(({ step }) => step),
    ),
  );
  for (const { index, step } of group) {
    const { committedBy: _, ...own } = step;
    steps[index] =
      index === first ? { ...own, title } : { ...own, title: describeSync(step, step.manager), committedBy: first };
  }
  return steps;
}

/** Leaves each commit that has no pull request to a user, together with the steps that only its sync makes. */
export function assignCommitters(steps: readonly PlanStep[]): PlanStep[] {
  const commits = steps.filter((step) => step.type === 'git.change').filter((step) => !isImpliedStep(step));
  const lacksPullRequest = (step: PlanStep | undefined) => step?.type === 'git.change' && !step.pullRequest;
  return steps.map((step) => {
    if (step.type !== 'git.change') return step;
    const { byUser: _assigned, ...rest } = step;
    const commit = steps[step.committedBy ?? -1] ?? step;
    const isLeft = step.changes.length === 0 ? commits.every(lacksPullRequest) : lacksPullRequest(commit);
    const reason = `${step.manager} deploys it from Git, and Mendgate has no pull request for the change`;
    const byUser = step.equivalent.byUser ?? (isLeft ? { reason } : undefined);
    return { ...rest, ...(byUser && { byUser }) };
  });
}

const describeSync = (step: PlanStep, manager: string): string =>
  `Let ${manager} update ${formatObjects(step)} in the same sync`;

/** Builds the step that has the effect of a write through the source of its object. */
export function toGitStep(step: GitStep['equivalent'], manager: string, changes: SourceChange[]): GitStep {
  return {
    type: 'git.change',
    title: describeSync(step, manager),
    ref: step.ref,
    effect: step.effect,
    source: step.source,
    idempotent: true,
    timeoutSeconds: gitTimeoutSeconds,
    confirmRollback: hasRollback(step),
    ...(step.rollBackLast && { rollBackLast: true }),
    manager,
    equivalent: step,
    changes,
  };
}

function renderPatch({ object, changes }: ManagedChange): string {
  const patch = buildMergePatch({ ...object, name: object.metadata.name }, changes);
  return stringify(maskJson(patch), { version: '1.1', lineWidth: 0, aliasDuplicateObjects: false });
}
