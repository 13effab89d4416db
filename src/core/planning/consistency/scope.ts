// Whether a step is one that its action can draft. Policy and approvers rely on the action's name and target.

import { awsSetActionId } from '../../../contracts/aws/changes.ts';
import { isRevertAction } from '../../../contracts/changes/revert.ts';
import { commandActionId } from '../../../contracts/remediation/command.ts';
import type { ActionCall, Target } from '../../../contracts/remediation/plan.ts';
import { type KubernetesStep, type PlanStep, unwrapGitStep } from '../../../contracts/remediation/step.ts';
import { formatResource } from '../../../views/common/resource.ts';
import { type Action, listRules } from '../../actions/action.ts';
import { findAction, listCallParts } from '../../actions/registry.ts';
import { isFieldEdit, listEffects } from '../../actions/safety/effects/effects.ts';
import { canMakeEdit } from '../../actions/safety/effects/equivalent-actions.ts';
import { toTargetKey } from '../../evidence/format.ts';
import { toViolation, type Violation } from './violation.ts';

/** An action of the catalog, and what it is called on. */
export type TargetedCall = Pick<ActionCall, 'id' | 'params'> & { target: Target };

interface CallPart {
  action: Action;
  target: Target;
}

/** Checks that a step makes only writes that a call declares, to fields that it edits, on its target. */
export function findScopeViolation(planned: PlanStep, call: TargetedCall): Violation | undefined {
  const step = unwrapGitStep(planned);
  const parts = listCallParts(call, call.target);
  const undeclared = toViolation('type', step.type, `only the steps of ${call.id}`);
  const hasAction = (test: (id: string) => boolean) => parts.some(({ action }) => test(action.id));
  switch (step.type) {
    case 'git.keep':
    case 'runbook.step':
    case 'docker.change':
      return undeclared;
    case 'command':
      return hasAction((id) => id === commandActionId) ? undefined : undeclared;
    case 'aws.change':
      return hasAction((id) => id === step.change.action || id === awsSetActionId || isRevertAction(id))
        ? findOtherObject(step, call)
        : toViolation('change.action', step.change.action, `only the changes of ${call.id}`);
    default:
      return findOtherVerb(step, call, parts) ?? findOtherObject(step, call) ?? findOtherEdit(step, call, parts);
  }
}

/** The declared writes are those that Mendgate can be granted. */
function findOtherVerb({ type, ref, byUser }: KubernetesStep, { id }: TargetedCall, parts: readonly CallPart[]) {
  const kind = type === 'kubernetes.evict' ? 'Pod' : ref.kind;
  const verbs = parts.flatMap(({ action, target }) => [
    ...listRules(action, target.kind).flatMap((rule) => (rule.kind === kind ? rule.verbs : [])),
    ...(target.kind === kind && action.verbForAnyKind ? [action.verbForAnyKind] : []),
  ]);
  return byUser !== undefined || verbs.some((verb) => type === `kubernetes.${verb}`)
    ? undefined
    : toViolation('ref.kind', ref.kind, `only the writes that ${id} declares`);
}

function findOtherObject(step: PlanStep, { id, target }: TargetedCall): Violation | undefined {
  if (findAction(id)?.changesRelatedObjects) return undefined;
  const isRun = (ref: Target) => step.type === 'kubernetes.delete' && ref.kind === 'Job' && target.kind === 'CronJob';
  const isChild = (ref: Target) =>
    (ref.kind === 'Pod' || isRun(ref)) && (ref.namespace === target.namespace || target.kind === 'Node');
  const written = [step.ref, ...listEffects({ steps: [step] }).map(({ resource }) => resource)];
  const other = written.find((ref) => !isChild(ref) && toTargetKey(ref) !== toTargetKey(target));
  return other && toViolation('ref', formatResource(other), 'the target of the plan');
}

function findOtherEdit(step: KubernetesStep, { id }: TargetedCall, parts: readonly CallPart[]) {
  if (step.type !== 'kubernetes.patch') return undefined;
  const edit = listEffects({ steps: [step] })
    .filter(isFieldEdit)
    .find((item) => !parts.some(({ action }) => canMakeEdit(action.id, item)));
  return edit && toViolation('changes', edit.field.id, `only the fields that ${id} edits`);
}
