// Gives a user the change of a Helm release in place of patches that its next upgrade would undo.
import type { Json } from '../../../contracts/common/json.ts';
import type { SourceChange } from '../../../contracts/gitops/source.ts';
import { toApiObject } from '../../../contracts/kubernetes/any-kind.ts';
import type { Overwrite, UndeclaredStep } from '../../../contracts/remediation/deployer.ts';
import type { Plan } from '../../../contracts/remediation/plan.ts';
import { type GitStep, isUserStep, type PlanStep } from '../../../contracts/remediation/step.ts';
import { nameDeployer } from '../../../views/remediation/deployer.ts';
import { describeHelmChange } from '../../../views/remediation/helm.ts';
import { readExcerpt } from '../../actions/patch-excerpt.ts';
import { renderDiff } from '../diff.ts';
import { toGitStep } from '../managed-objects.ts';
import { readField } from '../source-changes.ts';

/** Whether a source can make the change of a step. It cannot delete an object for certain, or replace one. */
export const hasSourceEquivalent = (step: PlanStep | undefined): step is GitStep['equivalent'] =>
  step?.type === 'kubernetes.create' || (step?.type === 'kubernetes.patch' && !step.isReplacement);

/** Returns the values that a step gives some fields, or its whole object if it creates one. */
export function readChanges(step: GitStep['equivalent'], fields: UndeclaredStep['fields']): SourceChange[] {
  if (step.type === 'kubernetes.create') return [{ path: [], after: toApiObject(step.manifest) as Json }];
  const excerpt = readExcerpt(step);
  return fields.map((path) => {
    const [before, after] = [readField(excerpt.before, path), readField(excerpt.after, path)];
    return { path, ...(before !== undefined && { before }), ...(after !== undefined && { after }) };
  });
}

/** Replaces the steps on a Helm release with its `helm` command, if a user would run all of them. The fix then lasts. */
export function preferHelmCommands({ overwrittenBy = [], ...plan }: Plan): Plan {
  const isByUser = ({ helm, steps }: Overwrite) =>
    helm !== undefined && steps.every(({ position }) => isUserStep(plan.steps[position]));
  const { replaced = [], kept } = Object.groupBy(overwrittenBy, (item) => (isByUser(item) ? 'replaced' : 'kept'));
  const steps = replaced.reduce(replaceSteps, plan.steps);
  return {
    ...plan,
    ...(kept && { overwrittenBy: kept }),
    ...(replaced.length > 0 && { steps, diff: renderDiff(steps) }),
  };
}

function replaceSteps(planned: PlanStep[], { deployer, steps, helm }: Overwrite): PlanStep[] {
  const first = steps[0]?.position;
  return planned.map((step, position) => {
    const fields = steps.find((item) => item.position === position)?.fields;
    if (!helm || !hasSourceEquivalent(step) || (!fields && !helm.implied.includes(position))) return step;
    const changes = fields ? readChanges(step, fields) : [];
    const synced = { ...toGitStep(step, nameDeployer(deployer), changes), ...(step.byUser && { byUser: step.byUser }) };
    if (position !== first) return { ...synced, ...(fields && { committedBy: first }) };
    // A second rollback would return to the faulty revision.
    const idempotent = helm.change.upgrade !== undefined;
    return { ...synced, title: describeHelmChange(helm.change), helm: helm.change, idempotent };
  });
}
