import { MendgateError } from '../../contracts/common/errors.ts';
import type { Proposal, Remediation } from '../../contracts/remediation/remediation.ts';
import { isReadPlan } from '../../contracts/remediation/step.ts';
import { type Continuation, type ExecutionEnd, executeNextStep } from '../execution/run-steps.ts';
import { buildInterruption, findStepLapse } from '../incidents/interruptions.ts';
import {
  buildConfirmationWrites,
  buildRemediationUpdate,
  loadRemediationContext,
  RemediationInput,
} from '../incidents/remediation.ts';
import { buildSuspension } from '../learning/suspensions.ts';
import type { Store } from '../platform/ports/storage.ts';
import { buildSystemEntry, type ChangeSet, commit, readReceipt } from '../platform/store/commit.ts';
import { checkUnchanged, schemas, updateItem } from '../platform/store/schemas.ts';
import { getProposalFacts } from '../policy/facts.ts';
import { findBlockingFreeze } from '../policy/freezes.ts';
import { defineStep } from './step.ts';

/** `read` means that the plan has only read something, so that there is nothing to verify. */
type Output = Continuation | { verdict: ExecutionEnd['verdict'] | 'confirm' | 'read' };

/** Advances the plan by one step. The workflow repeats this until the execution ends or needs a human. */
export const executePlan = defineStep({
  id: 'execute-plan',
  name: 'Execute plan',
  input: RemediationInput,
  async run(ports, input): Promise<Output> {
    const { tenant, incident, now } = input;
    const { store } = ports;
    const context = await loadRemediationContext(store, input);
    const proposal = context.proposal.value;
    const endScope = { tenant, incident, receipt: `execution-ended#${proposal.id}` };
    const ended = await readReceipt<Output>(store, endScope);
    if (ended !== undefined) return ended;
    if (context.remediation.value.status !== 'running')
      throw new MendgateError('Conflict', 'this remediation is no longer running', 'No further step was executed.');

    const detail = { steps: proposal.plan.steps.length, planHash: proposal.planHash };
    await commit(store, { tenant, incident, receipt: `execution-started#${proposal.id}` }, async () => ({
      output: null,
      writes: [checkUnchanged(context.remediation)],
      log: [buildSystemEntry('execute-plan', now, 'execution_started', proposal.id, detail)],
    }));
    // A checkpoint or a restart can delay the first change until a freeze has begun.
    const policy = (await ports.settings.read(tenant, 'policy')).value;
    const freeze = findBlockingFreeze(policy, getProposalFacts(context), ports.clock.now());
    const lapse = await findStepLapse(ports, context, now);
    const result = await executeNextStep(ports, proposal, now, { freeze, lapse });
    if (result.verdict === 'continue') return result;
    if ('done' in result) return commit(store, endScope, () => buildEnding(store, input, result));
    return commit<Output>(store, { tenant, incident }, async () => {
      const latest = await loadRemediationContext(store, input);
      const writes = await (result.verdict === 'confirm'
        ? buildConfirmationWrites(store, latest, now, result.confirmation)
        : buildInterruption(store, latest, now, result.question));
      return { output: { verdict: 'confirm' }, writes };
    });
  },
});

async function buildEnding(store: Store, input: RemediationInput, end: ExecutionEnd): Promise<ChangeSet<Output>> {
  const { message } = end;
  const context = await loadRemediationContext(store, input);
  const proposal = context.proposal.value;
  const verdict = end.verdict === 'done' && isReadPlan(proposal.plan) ? 'read' : end.verdict;
  const updates: Record<typeof verdict, [Proposal['status'], Partial<Remediation>]> = {
    done: ['executed', { status: 'verifying', reason: 'executed; verifying recovery' }],
    read: ['executed', { outcome: 'read', reason: 'the read that the LLM asked for was run' }],
    partial: ['executed', { reason: `partially executed: ${message}` }],
    refused: [proposal.status, { outcome: 'refused', reason: `${message}; nothing was changed` }],
    // The workflow proposes the plan again.
    stopped: ['invalidated', { status: 'planning', reason: message }],
  };
  const [status, next] = updates[verdict];
  const event = verdict === 'stopped' ? 'execution_stopped' : 'execution_finished';
  return {
    output: { verdict },
    writes: [
      ...(await buildRemediationUpdate(store, context, input.now, next)),
      updateItem(schemas.proposal, context.proposal, {
        ...proposal,
        status,
        ...(verdict === 'stopped' && { lapse: message }),
      }),
      ...(verdict === 'partial' ? await buildSuspension(store, proposal) : []),
    ],
    log: [buildSystemEntry('execute-plan', input.now, event, proposal.id, end)],
  };
}
