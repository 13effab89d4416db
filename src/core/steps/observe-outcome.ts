import { compareByTime } from '../../contracts/common/time.ts';
import { isReadPlan } from '../../contracts/remediation/step.ts';
import { isRecordingOf } from '../../shared/llm/recording.ts';
import { deriveApprovalId } from '../approvals/requests.ts';
import { loadIncidentOperations } from '../execution/operation-records.ts';
import { loadRemediationContext, type RemediationContext, RemediationInput } from '../incidents/remediation.ts';
import { getProblem, getStrategyName, isSimulatedIncident } from '../learning/fixes.ts';
import { loadStrategies } from '../learning/memory.ts';
import { type Attempt, observeAttempt } from '../learning/observe.ts';
import type { Store } from '../platform/ports/storage.ts';
import { buildSystemEntry, commit } from '../platform/store/commit.ts';
import { incidentPartition, keys, llmPartition, prefixes } from '../platform/store/keys.ts';
import { loadItem, loadItems } from '../platform/store/read.ts';
import { anyRequest, createItem, schemas } from '../platform/store/schemas.ts';
import { isFromLlm } from '../policy/facts.ts';
import { defineStep } from './step.ts';

/** Stores the current attempt as an episode. A plan that was withdrawn without a decision has none. */
export const observeOutcome = defineStep({
  id: 'observe-outcome',
  name: 'Observe outcome',
  input: RemediationInput,
  async run({ store }, input) {
    const { tenant, incident, now } = input;
    return commit(store, { tenant, incident }, async () => {
      const context = await loadRemediationContext(store, input);
      // A submitter must not be able to change the record of Mendgate's own strategies.
      if (context.proposal.value.submission) return { output: null };
      if (context.remediation.value.source.type === 'undo') return { output: null };
      if (isReadPlan(context.proposal.value.plan)) return { output: null };
      const key = keys.episode(tenant, incident, context.proposal.value.id);
      if (await store.get(key)) return { output: null };
      const episode = observeAttempt(await loadAttempt(store, context, now));
      if (episode === undefined) return { output: null };
      const { id, outcome, decision, observation } = episode;
      return {
        output: null,
        writes: [createItem(schemas.episode, key, episode)],
        log: [
          buildSystemEntry('observe-outcome', now, 'outcome_observed', id, {
            outcome,
            decision,
            anomalies: observation.anomalies,
          }),
        ],
      };
    });
  },
});

async function loadAttempt(store: Store, context: RemediationContext, now: string): Promise<Attempt> {
  const proposal = context.proposal.value;
  const { tenant, incident, id } = proposal;
  const pk = incidentPartition(tenant, incident);
  const [request, verification, decisions, operations, strategies] = await Promise.all([
    loadItem(store, anyRequest, keys.approvalRequest(tenant, incident, deriveApprovalId(id))),
    loadItem(store, schemas.verification, keys.verification(tenant, incident, id)),
    loadItems(store, schemas.decision, pk, prefixes.decision),
    loadIncidentOperations(store, tenant, incident),
    loadStrategies(store, getProblem(proposal)),
  ]);
  return {
    incident: context.incident.value,
    remediation: context.remediation.value,
    proposal,
    request: request?.value,
    decision: decisions
      .map(({ value }) => value)
      .sort(compareByTime)
      .findLast(
        ({ approvalRequest, verdict }) => approvalRequest === request?.value.id && verdict !== 'need_more_info',
      ),
    operations: operations
      .map(({ value }) => value)
      .filter((item) => item.proposal === id && item.direction === 'forward'),
    verification: verification?.value,
    isStopped: proposal.interruptions !== undefined,
    isReplayed: await isFromRecording(store, context),
    durations: strategies.find(({ name }) => name === getStrategyName(proposal.plan))?.durations ?? [],
    now,
  };
}

/** An incident can be reopened after a model was connected, so only its latest investigation counts. */
async function isFromRecording(store: Store, { incident, proposal }: RemediationContext): Promise<boolean> {
  const { tenant, id } = incident.value;
  if (!isSimulatedIncident(incident.value) || !isFromLlm(proposal.value.plan)) return false;
  const calls = await loadItems(store, schemas.llmCall, llmPartition(tenant, id), prefixes.llmCall);
  return isRecordingOf(calls.findLast(({ value }) => value.task === 'investigation')?.value.model, incident.value);
}
