import { invertChange } from '../../contracts/aws/changes.ts';
import type { Plan } from '../../contracts/remediation/plan.ts';
import type { AwsStep, DockerStep } from '../../contracts/remediation/step.ts';
import { hasRollback, listRollbackOrder, type PlanStep, unwrapGitStep } from '../../contracts/remediation/step.ts';

/**
 * Describes the rollback of a plan as a plan of its own, so that it can be measured like one. The executors run a
 * rollback from the approved steps, and never from this description.
 */
export const invertPlan = (plan: Plan): Plan => ({
  ...plan,
  steps: listRollbackOrder(plan.steps).flatMap(([, step]) => (hasRollback(step) ? invertStep(step) : [])),
});

function invertStep(planned: PlanStep): PlanStep {
  const step = unwrapGitStep(planned);
  switch (step.type) {
    case 'kubernetes.patch': {
      const changes = step.changes.map(swapValues).reverse();
      return { ...step, changes, patch: step.inverse, inverse: step.patch };
    }
    case 'kubernetes.create':
      return { ...step, type: 'kubernetes.delete', uid: '', dependents: [] };
    case 'kubernetes.delete':
      return { ...step, type: 'kubernetes.create', manifest: step.manifest ?? {} };
    default:
      return swapStep(step) ?? step;
  }
}

/** Swaps the values of an AWS or Docker step. Its executor refuses it if the current value is another. */
export function swapStep(step: PlanStep): AwsStep | DockerStep | undefined {
  if (step.type === 'aws.change') {
    const change = invertChange(step.change);
    return change && { ...step, change, details: step.details?.map(swapValues) };
  }
  return step.type === 'docker.change' && 'after' in step.change
    ? { ...step, change: swapValues(step.change) }
    : undefined;
}

const swapValues = <T extends { before?: unknown; after?: unknown }>(change: T): T => ({
  ...change,
  before: change.after,
  after: change.before,
});
