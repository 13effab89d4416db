import { stringify } from 'yaml';
import type { SourceChange } from '../../contracts/gitops/source.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import type { Plan } from '../../contracts/remediation/plan.ts';
import { type GitStep, isImpliedStep, type PatchStep, type PlanStep } from '../../contracts/remediation/step.ts';
import type { Write } from '../actions/action.ts';
import { applyChanges } from '../actions/edit.ts';
import { findResourceManager, type ResourceManager } from '../evidence/cluster/resource-manager.ts';
import { maskJson } from '../platform/common/masking.ts';
import { renderDiff } from './diff.ts';
import { hasSourceChecksum, isGenerated, isMendgateAnnotation } from './generated-fields.ts';
import { describeValueChanges } from './helm-conventions.ts';
import { buildMergePatch, diffSource } from './source-changes.ts';

/** Longer than the executor's own limits, which end with a more specific outcome. */
const gitTimeoutSeconds = 7 * 86_400;

interface ManagedChange {
  object: KubeObject;
  manager: ResourceManager;
  /** What a user can set in the source. */
  changes: SourceChange[];
  generated: SourceChange[];
}

/**
 * Replaces the patches of GitOps-managed objects with changes to their source, and says how to keep a fix to a Helm
 * release. Call it after the guardrails have checked the patches.
 *
 * @param writes - The writes that the plan's first steps were built from.
 */
export function adaptToManagers(plan: Plan, writes: readonly Write[]): Plan {
  const all = writes.map(toManagedChange);
  const hasEdits = all.some((item) => item !== undefined && item.changes.length > 0);
  // Generated fields follow from the other changes. Without any, they are the change.
  const byStep = hasEdits ? all : all.map((item) => item && { ...item, changes: item.generated });
  const managed = byStep.filter((item) => item !== undefined).filter(({ changes }) => changes.length > 0);
  const inGit = managed.filter(({ manager }) => manager.isGitOps);
  const steps = plan.steps.map((step, index) => adaptStep(step, byStep[index], inGit));
  return {
    ...plan,
    solution: [plan.solution, ...new Set(managed.map(describeManagedChange))].join(' '),
    steps,
    ...(steps.some(isImpliedStep) && {
      diff: writes
        .filter((_, index) => !isImpliedStep(steps[index]))
        .map(renderDiff)
        .join(''),
    }),
    ...(inGit.length > 0 && { preview: inGit.map(renderPatch).join('---\n') }),
    ...(inGit.length > 0 &&
      plan.rollback !== undefined && {
        rollback: 'If the change does not help, you are asked whether to revert it in Git.',
      }),
  };
}

function toManagedChange(write: Write): ManagedChange | undefined {
  const { object } = write;
  const manager = findResourceManager(object);
  if (write.verb !== 'patch' || manager === undefined) return undefined;
  const all = diffSource(object, applyChanges(object, write.changes)).filter((change) => !isMendgateAnnotation(change));
  const { changes = [], generated = [] } = Object.groupBy(all, (change) =>
    isGenerated(object, change) ? 'generated' : 'changes',
  );
  return { object, manager, changes, generated };
}

function adaptStep(step: PlanStep, managed: ManagedChange | undefined, inGit: readonly ManagedChange[]): PlanStep {
  if (step.type !== 'kubernetes.patch' || !managed?.manager.isGitOps) return step;
  const { object, manager, changes, generated } = managed;
  if (changes.length > 0) return toGitStep(step, manager.name, changes);
  const hasCommit = inGit.some((other) => other.manager.name === manager.name);
  if (generated.length > 0) return toGitStep(step, manager.name, hasCommit ? [] : generated);
  // What remains is a restart. GitOps tools leave its annotation alone, so it can go directly to the cluster.
  return hasCommit && hasSourceChecksum(object) ? toGitStep(step, manager.name, []) : step;
}

/** Builds the step that has the effect of a patch through Git. Without `changes`, another step's commit has that effect. */
export function toGitStep(step: PatchStep, manager: string, changes: SourceChange[]): GitStep {
  const name = `${step.ref.kind} ${step.ref.name}`;
  return {
    type: 'git.change',
    title:
      changes.length > 0
        ? `Wait for you to commit the patch of ${name}`
        : `Let ${manager} update ${name} in the same sync`,
    ref: step.ref,
    effect: step.effect,
    idempotent: true,
    timeoutSeconds: gitTimeoutSeconds,
    confirmRollback: step.effect === 'reversible',
    ...(step.rollBackLast && { rollBackLast: true }),
    manager,
    equivalent: step,
    changes,
  };
}

function describeManagedChange({ object, manager, changes }: ManagedChange): string {
  const subject = `${object.kind} ${object.metadata.name} is managed by ${manager.name}`;
  if (manager.isGitOps) return `${subject}, so the change is made in Git.`;
  if (changes.every((change) => isGenerated(object, change)))
    return `${subject}. Its chart computes the changed fields, so the next release will set them again.`;
  const advice = describeValueChanges(object.kind, changes).join(' ');
  return `${subject}. Put the change in its values too, or the next release will revert it. ${advice}`;
}

function renderPatch({ object, changes }: ManagedChange): string {
  const patch = buildMergePatch({ ...object, name: object.metadata.name }, changes);
  return stringify(maskJson(patch), { version: '1.1', lineWidth: 0, aliasDuplicateObjects: false });
}
