import * as z from 'zod';
import { MendgateError } from '../../contracts/common/errors.ts';
import { addSeconds } from '../../contracts/common/time.ts';
import { hasCluster } from '../../contracts/diagnosis/cluster-state.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { AgentStatus } from '../../contracts/llm/investigation.ts';
import { loadClusterState } from '../diagnosis/collect/load.ts';
import { canInvestigate, getAnswerId, InvestigationState } from '../incidents/llm-state.ts';
import { loadBackground } from '../incidents/proposals/background.ts';
import { requireIncident } from '../incidents/transitions.ts';
import { StepInput } from '../incidents/workflow-state.ts';
import { type InvestigationRequest, investigate } from '../llm/investigation/agent.ts';
import { needsInvestigation } from '../llm/investigation/findings.ts';
import { openReadContext } from '../llm/investigation/reads/open.ts';
import { loadInvestigation } from '../llm/investigation/store.ts';
import { maxWaits } from '../llm/investigation/throttling.ts';
import { maxPolls, runInTurn } from '../llm/investigation/turns.ts';
import { selectRuleFindings } from '../planning/finding-parts.ts';
import { keys } from '../platform/store/keys.ts';
import { createItem, schemas } from '../platform/store/schemas.ts';
import { defineStep, type StepPorts } from './step.ts';

/** `paused` makes the workflow call the step again after `waitSeconds`. `calls` counts the pauses. */
type Output =
  | { status: 'skipped' }
  | { status: AgentStatus; conversation: string }
  | { status: 'paused'; conversation: string; calls: number; waitSeconds: number };

/** Leaves time to store the last turn before the function's timeout of 590 seconds. */
const workSeconds = 540;
/** The last 60 are enough to outwait the claim of an attempt that crashed, which is polled every few seconds. */
const maxCalls = maxPolls + maxWaits + 60;

const Input = z.strictObject({ ...StepInput.shape, clusterState: z.string(), state: InvestigationState.optional() });
type Input = z.infer<typeof Input>;

/**
 * Runs the agent if the rules have no plan or are unsure, or if earlier plans did not work. It writes only to the LLM
 * partitions.
 */
export const investigateWithLlm = defineStep({
  id: 'investigate-with-llm',
  name: 'Investigate with LLM',
  input: Input,
  async run(ports, input): Promise<Output> {
    const { tenant, incident, state = {} } = input;
    const { store } = ports;
    const pauseAt = addSeconds(ports.clock.now(), workSeconds);
    const answerId = getAnswerId(input.clusterState, state);
    const { conversation, followUp } = selectConversation(input.clusterState, state);
    // A retried step must not pay for the investigation again.
    const earlier = await loadInvestigation(store, tenant, incident, answerId);
    if (earlier !== undefined) return { status: earlier.status, conversation };

    const stored = (await requireIncident(store, input)).value;
    const subject = { ...stored, diagnosis: stored.diagnosis && selectRuleFindings(stored.diagnosis) };
    if (!(await isNeeded(ports, subject, state))) return { status: 'skipped' };
    const clusterState = await loadClusterState(ports.objects, input.clusterState);
    // The agent can read only the AWS resources that were collected.
    if (clusterState.aws?.resources.length === 0 && !hasCluster(clusterState)) return { status: 'skipped' };

    const result = await runInTurn(ports, subject, state.llmInvestigation?.result?.calls ?? 0, async () => {
      const context = await openReadContext(ports, subject, clusterState);
      return investigate(ports, {
        ...context,
        ...(await loadBackground(store, subject)),
        // The reason for refusing a rule's fix can quote a log.
        refusals: context.sendLogs ? state.llmFeedback?.refusals : undefined,
        tenant,
        incident,
        conversation,
        followUp,
        pauseAt,
      });
    });
    if (result.status === 'paused')
      return {
        status: 'paused',
        conversation,
        calls: countCall(input),
        waitSeconds: Math.max(1, result.retryAfterSeconds),
      };
    // If a concurrent attempt finished first, its result stays.
    await store.write([
      createItem(schemas.llmInvestigation, keys.llmInvestigation(tenant, incident, answerId), result),
    ]);
    return { status: result.status, conversation };
  },
});

async function isNeeded(
  { llm, settings }: StepPorts<'investigate-with-llm'>,
  incident: Incident,
  { followUp, llmFeedback }: InvestigationState,
): Promise<boolean> {
  const { tenant, diagnosis, workload } = incident;
  const { value } = await settings.read(tenant, 'llm');
  if (llm.models === undefined || diagnosis === undefined || !canInvestigate(incident, value)) return false;
  return Boolean(followUp ?? llmFeedback) || needsInvestigation(diagnosis, workload, value.agent.belowConfidence);
}

/** The refusal of a model's fix continues the conversation that proposed it. Anything else starts from the evidence. */
function selectConversation(
  clusterState: string,
  state: InvestigationState,
): Pick<InvestigationRequest, 'conversation' | 'followUp'> {
  const { followUp, llmFeedback, llmInvestigation, plans } = state;
  const own = followUp ? `${clusterState}-${followUp.attempt}` : clusterState;
  const correction = llmFeedback?.isCorrection
    ? { conversation: llmInvestigation?.result?.conversation ?? own, refusals: llmFeedback.refusals }
    : followUp?.correction;
  // After `stale`, the earlier conversation lacks the alerts that have joined.
  if (correction === undefined || plans?.result?.verdict === 'stale') return { conversation: own };
  const request = 'Your fix was refused. Answer again with another fix, or with none. There is no further attempt.';
  return {
    conversation: correction.conversation,
    followUp: { id: getAnswerId(clusterState, state), input: { request, refusals: correction.refusals } },
  };
}

function countCall({ state }: Input): number {
  // An execution that AWS started with an earlier definition passes no state, and can only retry.
  if (state === undefined)
    throw new MendgateError('Contended', 'the investigation has not finished', 'Wait and retry.');
  const calls = (state.llmInvestigation?.result?.calls ?? 0) + 1;
  if (calls < maxCalls) return calls;
  throw new MendgateError('TooLarge', `the investigation did not finish in ${maxCalls} calls`, 'Investigate again.');
}
