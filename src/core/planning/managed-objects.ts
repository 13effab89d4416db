import { stringify } from 'yaml';
import type { SourceChange } from '../../contracts/gitops/source.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import type { Plan } from '../../contracts/remediation/plan.ts';
import type { GitStep, PlanStep } from '../../contracts/remediation/step.ts';
import type { Write } from '../actions/action.ts';
import { applyChanges } from '../actions/edit.ts';
import { findResourceManager, type ResourceManager } from '../evidence/cluster/resource-manager.ts';
import { maskJson } from '../platform/common/masking.ts';
import { describeValueChanges } from './helm-conventions.ts';
import { buildMergePatch, diffSource } from './source-changes.ts';

/** Longer than the executor's own limits, which end with a more specific outcome. */
const gitTimeoutSeconds = 7 * 86_400;

interface ManagedChange {
  object: KubeObject;
  manager: ResourceManager;
  changes: SourceChange[];
}

/**
 * Replaces the patches of GitOps-managed objects with changes to their source, and says how to keep a fix to a Helm
 * release. Call it after the guardrails have checked the patches.
 *
 * @param writes - The writes that the plan's first steps were built from.
 */
export function adaptToManagers(plan: Plan, writes: readonly Write[]): Plan {
  const byStep = writes.map(toManagedChange);
  const managed = byStep.filter((item) => item !== undefined);
  const inGit = managed.filter(({ manager }) => manager.isGitOps);
  return {
    ...plan,
    solution: [plan.solution, ...new Set(managed.map(describeManagedChange))].join(' '),
    steps: plan.steps.map((step, index) => toGitStep(step, byStep[index]) ?? step),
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
  const changes = diffSource(object, applyChanges(object, write.changes));
  return changes.length === 0 ? undefined : { object, manager, changes };
}

function toGitStep(step: PlanStep, managed: ManagedChange | undefined): GitStep | undefined {
  if (step.type !== 'kubernetes.patch' || !managed?.manager.isGitOps) return undefined;
  return {
    type: 'git.change',
    title: `Wait for you to commit the patch of ${step.ref.kind} ${step.ref.name}`,
    ref: step.ref,
    effect: step.effect,
    idempotent: true,
    timeoutSeconds: gitTimeoutSeconds,
    confirmRollback: step.effect === 'reversible',
    ...(step.rollBackLast && { rollBackLast: true }),
    manager: managed.manager.name,
    equivalent: step,
    changes: managed.changes,
  };
}

function describeManagedChange({ object, manager, changes }: ManagedChange): string {
  const subject = `${object.kind} ${object.metadata.name} is managed by ${manager.name}`;
  if (manager.isGitOps) return `${subject}, so the change is made in Git.`;
  const values = describeValueChanges(object.kind, changes).join(', ');
  return `${subject}. Put the change in its values too, or the next release will revert it. In a chart with the usual value names, set ${values}.`;
}

function renderPatch({ object, changes }: ManagedChange): string {
  const patch = buildMergePatch({ ...object, name: object.metadata.name }, changes);
  return stringify(maskJson(patch), { version: '1.1', lineWidth: 0, aliasDuplicateObjects: false });
}
