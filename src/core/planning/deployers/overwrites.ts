// Decides which live changes of a plan their source does not have.
import { listChangedValues } from '../../../contracts/aws/changes.ts';
import { undoActionId } from '../../../contracts/changes/revert.ts';
import { addSeconds } from '../../../contracts/common/time.ts';
import type { SourceChange } from '../../../contracts/gitops/source.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { Deployer, Overwrite } from '../../../contracts/remediation/deployer.ts';
import type { Plan } from '../../../contracts/remediation/plan.ts';
import { hasLastingEffect, type PatchStep, type PlanStep } from '../../../contracts/remediation/step.ts';
import { isRestored } from '../../../contracts/remediation/value-source.ts';
import { findApplier } from '../../../shared/kubernetes/field-managers.ts';
import { redactConfigMap } from '../../actions/credentials.ts';
import { findTarget } from '../../actions/edit.ts';
import { applyChanges } from '../../actions/patch.ts';
import { findDeployer, isDeployerManager, readLastApplied } from '../../evidence/cluster/deployer.ts';
import { findEdits } from '../../evidence/history/authors.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { isGenerated, isMendgateAnnotation } from '../generated-fields.ts';
import { survivesReconciliation } from '../managed-objects.ts';
import { diffObjectSource, isSourceOf, readField } from '../source-changes.ts';

/** What was read about the target of a step: a live Kubernetes object, or the deployer of an AWS resource. */
export type StepTarget = { object: KubeObject } | { deployer: Deployer } | undefined;

/** The model's commands that edit the object that they are about. */
const editingCommand = /^(?:kubectl (?:patch|scale|label|annotate|rollout undo)|aws \S+ (?:update|modify|set|put)-)/;

/** Whether a step may change something that a source declares. Restarts and other one-time operations do not. */
export function mayBeDeclared(step: PlanStep, { action }: Plan, undoesDeclaredFix = false): boolean {
  const returnsToSource = step.undoes !== undefined || (action.id === undoActionId && !undoesDeclaredFix);
  if (!hasLastingEffect(step) || returnsToSource) return false;
  if (survivesReconciliation(action.id) || ['Node', 'Pod', 'Job'].includes(step.ref.kind)) return false;
  if (step.type === 'aws.change') return step.change.action !== 'sqs.redrive';
  if (step.type === 'command' && step.command && 'args' in step.command)
    return editingCommand.test([step.command.program, ...step.command.args].join(' '));
  return step.type === 'kubernetes.patch' || step.type === 'kubernetes.create' || step.type === 'kubernetes.delete';
}

/** Lists the changes that the source of an object needs for a patch. Fields that a tool computes follow from them. */
export function listSourceChanges(live: KubeObject, step: PatchStep): SourceChange[] {
  const object = redactConfigMap(live);
  return diffObjectSource(object, applyChanges(object, step.changes)).filter(
    (change) => !isMendgateAnnotation(change) && !isGenerated(object, change),
  );
}

/**
 * Groups the steps whose change the source does not have by the tool that deploys their targets.
 *
 * @param targets - One for each step that may change something declared.
 */
export function listOverwrites(plan: Plan, targets: readonly StepTarget[]): Overwrite[] {
  const undeclared = plan.steps.flatMap((step, position) => {
    const found = findUndeclared(step, targets[position], plan);
    return found === undefined ? [] : { ...found, position };
  });
  return [...Map.groupBy(undeclared, ({ deployer }) => JSON.stringify(deployer)).values()].flatMap((items) =>
    items[0] ? { deployer: items[0].deployer, steps: items.map(({ position, fields }) => ({ position, fields })) } : [],
  );
}

/** Returns a plan with what would undo it, judged from objects that have been read already. */
export function addOverwrites(plan: Plan, cluster: ClusterState): Plan {
  const targets = plan.steps.map((step) => {
    const found = mayBeDeclared(step, plan) ? findTarget({ cluster, target: step.ref }) : undefined;
    return found && 'object' in found ? found : undefined;
  });
  const overwrittenBy = listOverwrites(plan, targets);
  return overwrittenBy.length > 0 ? { ...plan, overwrittenBy } : plan;
}

function findUndeclared(step: PlanStep, target: StepTarget, plan: Plan) {
  if (target !== undefined && 'deployer' in target) {
    if (step.type !== 'aws.change') return { deployer: target.deployer, fields: [] };
    // Every update of a stack is recorded with the stack's name, so any other change was made by hand.
    const isDrift = target.deployer.tool === 'cloudformation' && plan.reverses && !plan.reverses.stack;
    if (isDrift && isRestored(step.source)) return undefined;
    return { deployer: target.deployer, fields: listChangedValues(step.change).map(({ path }) => path.map(toName)) };
  }
  const object = target?.object;
  const deployer = object && findDeployer(object);
  if (object === undefined || deployer === undefined || undoesEditByHand(object, step, plan)) return undefined;
  if (step.type !== 'kubernetes.patch') return { deployer, fields: [] };
  const applied = deployer.tool === 'kubectl' ? readLastApplied(object) : undefined;
  const fields = listSourceChanges(object, step)
    .filter((change) => applied === undefined || !isDeclared(applied, change))
    .map(({ path }) => path);
  return fields.length > 0 ? { deployer, fields } : undefined;
}

const toName = (segment: string | { value: string | number }): string =>
  typeof segment === 'string' ? segment : String(segment.value);

/** How far the time of a change can be from that of the write which made it. */
export const releaseSeconds = 60;

/** Names the field managers that made the change which a step undoes. A manager that is not known is undefined. */
export function listAuthors(object: KubeObject, step: PlanStep, { reverses }: Plan): (string | undefined)[] {
  if (step.type !== 'kubernetes.patch' || reverses?.at === undefined) return [reverses?.by];
  const fields = listSourceChanges(object, step).map(({ path, before }) => ({ path, after: before }));
  return findEdits(object, fields, addSeconds(reverses.at, -releaseSeconds), reverses.at).map(
    ({ by }) => by ?? reverses.by,
  );
}

/** The source never got such an edit, so it still has the restored values. */
function undoesEditByHand(object: KubeObject, step: PlanStep, plan: Plan): boolean {
  const isByHand = (by: string | undefined) => by !== undefined && !isDeployerManager(by) && by !== findApplier(object);
  return isRestored(step.source) && !plan.reverses?.revision && listAuthors(object, step, plan).every(isByHand);
}

function isDeclared(manifest: unknown, { path, after }: SourceChange): boolean {
  const declared = readField(manifest, path);
  return after === undefined || declared === undefined ? after === declared : isSourceOf(declared, after);
}
