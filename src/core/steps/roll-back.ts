import * as z from 'zod';
import type { RemediationOutcome } from '../../contracts/remediation/remediation.ts';
import { getExecutionAttribution } from '../approvals/approvers.ts';
import { cancelOperation, executeOperation, type OperationResult } from '../execution/operations.ts';
import { buildRemediationUpdate, loadRemediationContext, RemediationInput } from '../incidents/remediation.ts';
import { describeWorkflowFailure } from '../incidents/workflow-state.ts';
import { buildSystemEntry, commit } from '../store/commit.ts';
import { defineStep, getStepIdempotencyKey } from './step.ts';

/**
 * Reverts the plan's operations in reverse order. If another client has changed a patched field, that edit is kept and
 * the remediation fails. The kill switch does not block rollbacks.
 */
export const rollBack = defineStep({
  id: 'roll-back',
  name: 'Roll back',
  input: z.strictObject({ ...RemediationInput.shape, state: z.unknown() }),
  async run(ports, { state, ...input }) {
    const { tenant, incident, now } = input;
    const { store } = ports;
    const context = await loadRemediationContext(store, input);
    const proposal = context.proposal.value;
    const attribution = await getExecutionAttribution(store, proposal);
    const cluster = await ports.clusters.open(proposal.cluster, 'executor', attribution);
    const results: OperationResult[] = [];
    let mayApplyLate = false;
    for (const operation of proposal.plan.operations.toReversed()) {
      const priorState = await cancelOperation(store, proposal, operation, now);
      if (priorState === 'not_attempted') continue;
      const result = await executeOperation(ports, cluster, {
        proposal,
        operation,
        direction: 'rollback',
        by: 'roll-back',
        now,
      });
      // The result is unknown and the object is unchanged, so the original patch may still be in flight.
      mayApplyLate ||= priorState === 'unknown' && result.outcome === 'already_done';
      results.push(result);
    }
    const conflict = results.find((result) => result.outcome === 'conflict' || result.outcome === 'refused');
    const isComplete = conflict === undefined && !mayApplyLate;
    return commit<{ verdict: 'rolled_back' | 'conflict' }>(
      store,
      { tenant, incident, receipt: getStepIdempotencyKey('roll-back', input) },
      async () => {
        const latest = await loadRemediationContext(store, input);
        const cause = describeWorkflowFailure(state) ?? latest.remediation.value.reason;
        const next = describeOutcome({ cause, undone: results.length, conflict: conflict?.message, mayApplyLate });
        return {
          output: { verdict: isComplete ? ('rolled_back' as const) : ('conflict' as const) },
          writes: await buildRemediationUpdate(store, latest, now, next),
          log: [
            buildSystemEntry('roll-back', now, 'rolled_back', proposal.id, {
              operations: results.length,
              message: results.map((result) => result.message),
              complete: isComplete,
            }),
          ],
        };
      },
    );
  },
});

function describeOutcome(options: {
  cause: string;
  undone: number;
  conflict: string | undefined;
  mayApplyLate: boolean;
}): {
  outcome: RemediationOutcome;
  reason: string;
} {
  const { cause, undone, conflict, mayApplyLate } = options;
  if (conflict !== undefined) return { outcome: 'failed', reason: `${cause}; rollback failed: ${conflict}` };
  if (mayApplyLate)
    return {
      outcome: 'failed',
      reason: `${cause}; the change was not observed but may still be applied, so check the resource`,
    };
  if (undone === 0) return { outcome: 'failed', reason: `${cause}; nothing was changed` };
  return { outcome: 'rolled_back', reason: `${cause}; rolled back` };
}
