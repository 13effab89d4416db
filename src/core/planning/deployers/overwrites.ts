// Decides which live changes of a plan their source does not have.
import { listChangedValues } from '../../../contracts/aws/changes.ts';
import { undoActionId } from '../../../contracts/changes/revert.ts';
import type { SourceChange } from '../../../contracts/gitops/source.ts';
import { KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { Deployer, Overwrite } from '../../../contracts/remediation/deployer.ts';
import type { Plan } from '../../../contracts/remediation/plan.ts';
import { hasLastingEffect, type PatchStep, type PlanStep } from '../../../contracts/remediation/step.ts';
import { isRestored } from '../../../contracts/remediation/value-source.ts';
import { redactConfigMap } from '../../actions/credentials.ts';
import { applyChanges } from '../../actions/patch.ts';
import { findDeployer, isDeployerManager, readLastApplied } from '../../evidence/cluster/deployer.ts';
import { isGenerated, isMendgateAnnotation } from '../generated-fields.ts';
import { survivesReconciliation } from '../managed-objects.ts';
import { diffObjectSource, isSourceOf, readField } from '../source-changes.ts';

/** What was read about the target of a step: a live Kubernetes object, or the deployer of an AWS resource. */
export type StepTarget = { object: KubeObject } | { deployer: Deployer } | undefined;

/** Whether a step may change something that a source declares. Restarts and other one-time operations do not. */
export function mayBeDeclared(step: PlanStep, { action }: Plan): boolean {
  // An undo returns to what the source has.
  if (!hasLastingEffect(step) || step.undoes !== undefined || action.id === undoActionId) return false;
  if (survivesReconciliation(action.id) || ['Node', 'Pod', 'Job'].includes(step.ref.kind)) return false;
  if (step.type === 'aws.change') return step.change.action !== 'sqs.redrive';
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
 * @param targets - One for each step.
 */
export function listOverwrites(plan: Plan, targets: readonly StepTarget[]): Overwrite[] {
  const undeclared = plan.steps.flatMap((step, position) => {
    const found = mayBeDeclared(step, plan) ? findUndeclared(step, targets[position], plan) : undefined;
    return found === undefined ? [] : { ...found, position };
  });
  return [...Map.groupBy(undeclared, ({ deployer }) => JSON.stringify(deployer)).values()].flatMap((items) =>
    items[0] ? { deployer: items[0].deployer, steps: items.map(({ position, fields }) => ({ position, fields })) } : [],
  );
}

function findUndeclared(step: PlanStep, target: StepTarget, plan: Plan) {
  if (target !== undefined && 'deployer' in target) {
    if (step.type !== 'aws.change') return undefined;
    // Every update of a stack is recorded with the stack's name, so any other change was made by hand.
    const isDrift = target.deployer.tool === 'cloudformation' && plan.reverses && !plan.reverses.stack;
    if (isDrift && isRestored(step.source)) return undefined;
    return { deployer: target.deployer, fields: listChangedValues(step.change).map(({ path }) => path.map(toName)) };
  }
  const object = step.type === 'kubernetes.create' ? KubeObject.safeParse(step.manifest).data : target?.object;
  const deployer = object && findDeployer(object);
  if (object === undefined || deployer === undefined || undoesEditByHand(step, plan)) return undefined;
  if (step.type !== 'kubernetes.patch') return { deployer, fields: [] };
  const applied = deployer.tool === 'kubectl' ? readLastApplied(object) : undefined;
  const fields = listSourceChanges(object, step)
    .filter((change) => applied === undefined || !isDeclared(applied, change))
    .map(({ path }) => path);
  return fields.length > 0 ? { deployer, fields } : undefined;
}

const toName = (segment: string | { value: string | number }): string =>
  typeof segment === 'string' ? segment : String(segment.value);

/** The source never got such an edit, so it still has the restored values. */
const undoesEditByHand = ({ source }: PlanStep, { reverses }: Plan): boolean =>
  isRestored(source) && reverses?.by !== undefined && !reverses.revision && !isDeployerManager(reverses.by);

function isDeclared(manifest: unknown, { path, after }: SourceChange): boolean {
  const declared = readField(manifest, path);
  return after === undefined || declared === undefined ? after === declared : isSourceOf(declared, after);
}
