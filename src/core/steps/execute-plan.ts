import { MendgateError } from '../../contracts/common/errors.ts';
import type { Proposal, Remediation } from '../../contracts/remediation/remediation.ts';
import { isReadPlan } from '../../contracts/remediation/step.ts';
import { acceptAuthorizations } from '../execution/acceptance.ts';
import { type Continuation, type ExecutionEnd, executeNextStep } from '../execution/run-steps.ts';
import { buildInterruption, findStepLapse } from '../incidents/interruptions.ts';
import { buildWaitForKey } from '../incidents/key-outage.ts';
import {
  buildConfirmationWrites,
  buildRemediationUpdate,
  loadRemediationContext,
  RemediationInput,
} from '../incidents/remediation.ts';
import { assertOwnProposal, refuseUnauthorized } from '../incidents/unauthorized.ts';
import { buildSuspension } from '../learning/suspensions.ts';
import type { Store } from '../platform/ports/storage.ts';
import { buildSystemEntry, type ChangeSet, commit, readReceipt } from '../platform/store/commit.ts';
import { checkUnchanged, schemas, updateItem } from '../platform/store/schemas.ts';
import { getProposalFacts } from '../policy/facts.ts';
import { findBlockingFreeze } from '../policy/freezes.ts';
import { defineStep, type StepPorts } from './step.ts';

/**
 * - `read`: the plan has only read something, so that there is nothing to verify.
 * - `revalidate`: the plan has waited for the key before its first step, so its preconditions are checked again.
 */
type Output = Continuation | { branch: ExecutionEnd['branch'] | 'confirm' | 'read' | 'revalidate' };

/** Advances the plan by one step. The workflow repeats this until the execution ends or needs a human. */
export const executePlan = defineStep({
  id: 'execute-plan',
  name: 'Execute plan',
  input: RemediationInput,
  run: (ports, input): Promise<Output> =>
    advance(ports, input).catch(async (error) => {
      await refuseUnauthorized(ports.store, 'execute-plan', input, error);
      return { branch: 'refused' };
    }),
});

async function advance(ports: StepPorts<'execute-plan'>, input: RemediationInput): Promise<Output> {
  const { tenant, incident, now } = input;
  const { store } = ports;
  const context = await loadRemediationContext(store, input);
  const proposal = context.proposal.value;
  const endScope = { tenant, incident, receipt: `execution-ended#${proposal.id}` };
  const ended = await readReceipt<Output>(store, endScope);
  if (ended !== undefined) return ended;
  if (context.remediation.value.status !== 'running')
    throw new MendgateError('Conflict', 'this remediation is no longer running', 'No further step was executed.');
  assertOwnProposal(proposal, input);
  const wait = await acceptAuthorizations(ports, proposal);
  if (wait)
    return commit(store, { tenant, incident }, () => buildWaitForKey(store, 'execute-plan', input, wait.unavailable));
  if (context.remediation.value.keyMissingSince)
    return commit(store, { tenant, incident }, () => buildResumption(store, input));

  const detail = { steps: proposal.plan.steps.length, planHash: proposal.planHash };
  await commit(store, { tenant, incident, receipt: `execution-started#${proposal.id}` }, async () => ({
    output: null,
    writes: [checkUnchanged(context.remediation)],
    log: [buildSystemEntry('execute-plan', now, 'execution_started', proposal.id, detail)],
  }));
  // A checkpoint or a restart can delay the first change until a freeze has begun.
  const policy = (await ports.settings.read(tenant, 'policy')).value;
  const freeze = findBlockingFreeze(policy, getProposalFacts(context), ports.clock.now());
  const rejection = proposal.rejectedOn && `the same fix was rejected on the merged incident ${proposal.rejectedOn}`;
  const lapse = await findStepLapse(ports, context, ports.clock.now());
  const result = await executeNextStep(ports, proposal, now, { objection: rejection ?? freeze, lapse });
  if (result.branch === 'continue') return result;
  if ('done' in result) return commit(store, endScope, () => buildEnding(store, input, result));
  return commit<Output>(store, { tenant, incident }, async () => {
    const latest = await loadRemediationContext(store, input);
    const writes = await (result.branch === 'confirm'
      ? buildConfirmationWrites(store, latest, now, result.confirmation)
      : buildInterruption(store, latest, now, result.question));
    return { output: { branch: 'confirm' }, writes };
  });
}

async function buildResumption(store: Store, input: RemediationInput): Promise<ChangeSet<Output>> {
  const context = await loadRemediationContext(store, input);
  return {
    // Only a plan that has started asks a question.
    output: context.proposal.value.confirmation ? { branch: 'continue', waitSeconds: 0 } : { branch: 'revalidate' },
    writes: await buildRemediationUpdate(store, context, input.now, { keyMissingSince: undefined }),
  };
}

async function buildEnding(store: Store, input: RemediationInput, end: ExecutionEnd): Promise<ChangeSet<Output>> {
  const { message } = end;
  const context = await loadRemediationContext(store, input);
  const proposal = context.proposal.value;
  // The error that a read has printed is an answer too.
  const branch = ['done', 'failed'].includes(end.branch) && isReadPlan(proposal.plan) ? 'read' : end.branch;
  const updates: Record<typeof branch, [Proposal['status'], Partial<Remediation>]> = {
    done: ['executed', { status: 'verifying', reason: 'executed; verifying recovery' }],
    read: ['executed', { outcome: 'read', reason: 'the read that the LLM asked for was run' }],
    partial: ['executed', { reason: `partially executed: ${message}` }],
    failed: ['executed', { outcome: 'failed', reason: message }],
    refused: [proposal.status, { outcome: 'refused', reason: `${message}; nothing was changed` }],
    // The workflow proposes the plan again.
    stopped: ['invalidated', { status: 'planning', reason: message }],
  };
  const [status, next] = updates[branch];
  const event = branch === 'stopped' ? 'execution_stopped' : 'execution_finished';
  return {
    output: { branch },
    writes: [
      ...(await buildRemediationUpdate(store, context, input.now, next)),
      updateItem(schemas.proposal, context.proposal, {
        ...proposal,
        status,
        ...(branch === 'stopped' && { lapse: message }),
      }),
      ...(branch === 'partial' ? await buildSuspension(store, proposal, input.now) : []),
    ],
    log: [
      buildSystemEntry('execute-plan', input.now, event, proposal.id, { verdict: end.branch, message, done: end.done }),
    ],
  };
}
