// Whether the action, the target and the risk of a plan, and the effect of each step, say what the steps do.

import { invertChange } from '../../../contracts/aws/changes.ts';
import { isRevertAction, undoActionId } from '../../../contracts/changes/revert.ts';
import { getRiskRank, type Plan, type Risk } from '../../../contracts/remediation/plan.ts';
import { listCalls, sequenceActionId } from '../../../contracts/remediation/sequence.ts';
import {
  hasRollback,
  listOwnSteps,
  type PlanStep,
  targetsCluster,
  unwrapGitStep,
} from '../../../contracts/remediation/step.ts';
import { formatResource } from '../../../views/common/resource.ts';
import { containerActions } from '../../actions/containers.ts';
import { readExcerpt } from '../../actions/patch-excerpt.ts';
import { findAction } from '../../actions/registry.ts';
import { isOnlyRestart } from '../../actions/restart.ts';
import { assessRisk, assessUndoRisk } from '../../actions/risk.ts';
import { listEffects } from '../../actions/safety/effects/effects.ts';
import { listEquivalentActions } from '../../actions/safety/effects/equivalent-actions.ts';
import { toTargetKey } from '../../evidence/format.ts';
import { findScopeViolation } from './scope.ts';
import { toViolation, type Violation } from './violation.ts';

/** Checks a plan without a runbook against its action, and against every other action that it claims to be. */
export function findActionViolation(plan: Plan): Violation | undefined {
  const { action, target, steps, finalSteps, verification, sameAs = [] } = plan;
  const hasFinalCommand = finalSteps?.some(({ type }) => type !== 'git.keep');
  if (hasFinalCommand || (verification.type === 'runbook' && verification.checks.length > 0))
    return toViolation('runbook', 'missing', 'final steps and checks only with one');
  const own = action.id === undoActionId ? [] : listOwnSteps(plan);
  const undone = steps.filter((step) => !own.includes(step));
  // Only the plan's own action has the parameters that list the calls of a sequence.
  const ids = [action.id, ...sameAs.filter((id) => id !== sequenceActionId && !isRevertAction(id))];
  const [violation] = ids.flatMap((id) =>
    own.flatMap((step) =>
      findAction(id)
        ? (findScopeViolation(step, { id, params: action.params, target }) ?? [])
        : (findOtherContainerChange(step, id, plan) ?? []),
    ),
  );
  return violation ?? findUndoViolation(undone, plan) ?? findMilderRisk(plan, assessOwnRisk(action.id, own));
}

function findOtherContainerChange(step: PlanStep, id: string, { target }: Plan): Violation | undefined {
  if (step.type !== 'docker.change' || findContainerRisk(id) === undefined)
    return toViolation('action.id', id, 'only actions in the catalog');
  // A container that has stopped is started with its new limit.
  const changes = id === 'container.set-memory' ? [id, 'container.start'] : [id];
  if (!changes.includes(`container.${step.change.action}`))
    return toViolation('change.action', step.change.action, `only the changes of ${id}`);
  return toTargetKey(step.ref) === toTargetKey(target)
    ? undefined
    : toViolation('ref', formatResource(step.ref), 'the target of the plan');
}

const findContainerRisk = (id: string): Risk | undefined =>
  Object.entries(containerActions).find(([name]) => name === id)?.[1].risk;

function assessOwnRisk(id: string, steps: readonly PlanStep[]): Risk {
  const action = findAction(id);
  return action ? assessRisk(action, steps) : (findContainerRisk(id) ?? 'low');
}

/** An undo can write whatever its fix has written, and therefore always needs an approver. It runs no command. */
function findUndoViolation(steps: readonly PlanStep[], plan: Plan): Violation | undefined {
  const command = steps.find(({ type }) => type === 'command' || type === 'runbook.step' || type === 'git.keep');
  if (command !== undefined) return toViolation('type', command.type, 'no command in an undo');
  const fix = plan.action.id === undoActionId ? String(plan.action.params.action) : '';
  return findMilderRisk(plan, assessUndoRisk(assessOwnRisk(fix, []), steps));
}

const findMilderRisk = ({ action: { risk } }: Plan, mildest: Risk): Violation | undefined =>
  getRiskRank(risk) < getRiskRank(mildest) ? toViolation('action.risk', risk, `no less than ${mildest}`) : undefined;

/** Checks that a step is not called harmless, reversible or safe to repeat unless it is. */
export function findEffectViolation(step: PlanStep, plan: Plan): Violation | undefined {
  // Compiling the runbook shows these.
  if (step.type === 'runbook.step') return undefined;
  const effects = listPossibleEffects(step, plan);
  if (!effects.includes(step.effect)) return toViolation('effect', step.effect, `only ${effects.join(' or ')}`);
  if (hasRollback(step) && plan.rollback === undefined)
    return toViolation('rollback', 'missing', 'a reversible step only with one');
  // Only Kubernetes has the preconditions with which an operation can be repeated.
  const isOperation = listEffects({ steps: [step] }).some(({ field }) => field === undefined);
  const isStart = step.type === 'docker.change' && step.change.action === 'start';
  return step.idempotent && isOperation && !targetsCluster(step) && !isStart
    ? toViolation('idempotent', true, 'no repetition of this step')
    : undefined;
}

const lastingEffects = ['reversible', 'lossy', 'irreversible'] as const;

function listPossibleEffects(planned: PlanStep, { action }: Plan): readonly PlanStep['effect'][] {
  const step = unwrapGitStep(planned);
  const equivalents = listEffects({ steps: [step] }).flatMap(listEquivalentActions);
  if (listCalls(action).some(({ id }) => findAction(id)?.irreversible && equivalents.includes(id)))
    return ['irreversible'];
  switch (step.type) {
    case 'kubernetes.patch':
      return isOnlyRestart(readExcerpt(step).before, step.changes) ? ['restart', ...lastingEffects] : lastingEffects;
    case 'kubernetes.create':
      return lastingEffects;
    case 'kubernetes.delete':
      return step.manifest ? lastingEffects : ['irreversible'];
    case 'kubernetes.evict':
      return ['irreversible'];
    case 'aws.change':
      if (step.change.action === 'ecs.redeploy') return ['restart', 'irreversible'];
      return invertChange(step.change) ? lastingEffects : ['irreversible'];
    case 'docker.change':
      return step.change.action === 'restart' ? ['restart'] : lastingEffects;
    case 'git.keep':
      return ['reversible'];
    case 'runbook.step':
    case 'command':
      // The database itself keeps a statement read-only.
      return ['read_only', ...lastingEffects];
  }
}
