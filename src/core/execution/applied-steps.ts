import type { OperationRecord, Proposal } from '../../contracts/remediation/remediation.ts';
import { hasLastingEffect, hasRollback, listRollbackOrder, type PlanStep } from '../../contracts/remediation/step.ts';
import { hasSucceeded, mayHaveChanged } from './operations.ts';

/** A step whose change was not rolled back, with the record of its execution. */
export interface AppliedStep {
  step: PlanStep;
  record: OperationRecord;
}

/** Lists the steps of a proposal whose changes may still be in effect, in the order in which they are rolled back. */
export function listAppliedSteps({ id, plan }: Proposal, operations: readonly OperationRecord[]): AppliedStep[] {
  return listRollbackOrder(plan.steps).flatMap(([index, step]) => {
    const own = operations.filter((item) => item.proposal === id && item.step === index);
    const record = own.find(({ direction }) => direction === 'forward');
    const isRolledBack = hasSucceeded(own.find(({ direction }) => direction === 'rollback'));
    if (record === undefined || !hasLastingEffect(step) || isRolledBack) return [];
    return mayHaveChanged(record) && record.output.changedByOthers !== true ? [{ step, record }] : [];
  });
}

/** Whether a step has an inverse that can detect a newer edit. A command or the stop of a container cannot. */
export const canUndo = ({ step }: AppliedStep): boolean =>
  hasRollback(step) &&
  step.type !== 'runbook.step' &&
  step.type !== 'command' &&
  (!('change' in step) || 'after' in step.change);
