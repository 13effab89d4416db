import { MendgateError } from '../../contracts/common/errors.ts';
import { addSeconds, type Instant } from '../../contracts/common/time.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { InvestigationResult } from '../../contracts/llm/investigation.ts';
import { hasModelFor } from '../../shared/llm/recording.ts';
import { loadClusterState } from '../diagnosis/collect/load.ts';
import { ConversationInput, type ConversationState, canInvestigate } from '../incidents/llm-state.ts';
import { loadBackground } from '../incidents/proposals/background.ts';
import { hasStaleEvidence } from '../incidents/status.ts';
import { findStormWaitSeconds } from '../incidents/storm.ts';
import { isInvestigatedBy, requireIncident } from '../incidents/transitions.ts';
import { findBudgetFailure, type LlmPorts, loadContext } from '../llm/client.ts';
import { investigate } from '../llm/investigation/agent.ts';
import { maxWaits } from '../llm/investigation/backoff.ts';
import { loadSubject, openReadContext } from '../llm/investigation/reads/open.ts';
import { describeSituation, hashSituation, isAnsweredBy } from '../llm/investigation/situation.ts';
import { listInvestigations } from '../llm/investigation/store.ts';
import { needsReview, takeTurn } from '../llm/investigation/turns.ts';
import { findOutage } from '../llm/ping.ts';
import { deriveId } from '../platform/store/hash.ts';
import { keys } from '../platform/store/keys.ts';
import { createItem, schemas } from '../platform/store/schemas.ts';
import { defineStep, type StepPorts } from './step.ts';

type ConversePorts = StepPorts<'converse'>;

/** Leaves time to store the last turn before the function's timeout of 590 seconds. */
const workSeconds = 540;
/** The last 60 are enough to outwait the claim of an attempt that crashed, which is polled every few seconds. */
const maxCalls = maxWaits + 60;

/**
 * Sends the incident's next message to the model, unless an earlier answer still fits. It writes only to the LLM
 * partitions. After `paused`, the workflow calls it again.
 */
export const converse = defineStep({
  id: 'converse',
  name: 'Converse',
  input: ConversationInput,
  async run(ports, input): Promise<ConversationState> {
    const pauseAt = addSeconds(ports.clock.now(), workSeconds);
    const incident = (await requireIncident(ports.store, input)).value;
    const { refusals = [], situation, calls = 0 } = input.state.conversation?.result ?? {};
    const obstacle = situation === undefined ? await findObstacle(ports, input, incident) : undefined;
    const next = obstacle ?? (await requestAnswer(ports, input, incident, pauseAt));
    if (next.status !== 'paused') return { ...next, refusals };
    if (calls + 1 < maxCalls) return { ...next, refusals, calls: calls + 1 };
    throw new MendgateError('TooLarge', `the investigation did not finish in ${maxCalls} calls`, 'Investigate again.');
  },
});

/** Returns why the model is not asked now, if there is a reason. */
async function findObstacle(
  ports: ConversePorts,
  input: ConversationInput,
  incident: Incident,
): Promise<ConversationState | undefined> {
  const { review } = input.state;
  const settings = (await ports.settings.read(input.tenant, 'llm')).value;
  if (!hasModelFor(ports.llm, incident)) return { status: 'off' };
  if (!incident.diagnosis || !canInvestigate(incident, settings)) return { status: 'unneeded' };
  if (review) {
    if (review.retries === 0) return undefined;
    if (!needsReview(incident, review)) return { status: 'obsolete' };
    return (await isStillUnavailable(ports, input)) ? { status: 'unavailable' } : undefined;
  }
  if (!isInvestigatedBy(incident, input.execution)) return { status: 'obsolete' };
  const now = ports.clock.now();
  const waitSeconds = await findStormWaitSeconds(ports, incident, input.clusterState, now);
  if (waitSeconds > 0) return { status: 'paused', waitSeconds };
  return hasStaleEvidence(incident, now) ? { status: 'stale' } : undefined;
}

async function requestAnswer(
  ports: ConversePorts,
  input: ConversationInput,
  stored: Incident,
  pauseAt: Instant,
): Promise<ConversationState> {
  const { tenant, incident, execution, state } = input;
  const { store } = ports;
  const { refusals = [], situation: paused } = state.conversation?.result ?? {};
  const evidence = await loadClusterState(ports.objects, input.clusterState);
  const background = await loadBackground(store, stored);
  const isCorrection = state.correction !== undefined;
  const teamWords = [...(background.comments ?? []), ...(background.notes ?? [])].map(({ text }) => text);
  const more = [stored.restartedAt ?? '', ...teamWords, ...(isCorrection ? refusals : [])];
  const present = describeSituation(await loadSubject(ports, stored, evidence), background, more);
  // An alert that joins during a pause must not start the conversation again.
  const situation = paused ?? hashSituation(present);
  // A failure is the result of this execution only, so that the next one asks again.
  const message = deriveId(situation, execution);
  const results = await listInvestigations(store, tenant, incident);
  const earlier =
    results.find(({ answer }) => answer === situation || answer === message) ??
    results.find(({ result }) => isAnsweredBy(present, result));
  if (earlier !== undefined) return { status: earlier.result.status, answer: earlier.answer };
  const answerInTurn = async () => {
    const context = await openReadContext(ports, stored, evidence);
    return investigate(ports, {
      ...context,
      ...background,
      // The reason for refusing a fix can quote a log.
      refusals: context.sendLogs ? refusals : undefined,
      tenant,
      incident,
      message,
      isCorrection,
      pauseAt,
    });
  };
  const isEntitled = isCorrection || state.review?.retries === 0 || Boolean(state.isReviewed ?? paused);
  const hasTurn = await takeTurn(ports, { tenant, incident, now: ports.clock.now() }, isEntitled);
  const result = hasTurn ? await answerInTurn() : await checkInvestigationBudget(ports, input);
  if (result === undefined) return { status: 'busy' };
  if (result.status === 'paused')
    return { status: 'paused', situation, waitSeconds: Math.max(1, result.retryAfterSeconds) };
  const answer = result.failure === undefined ? situation : message;
  // The model has not seen an alert that joined during a pause.
  const record = answer === hashSituation(present) ? { ...result, situation: present } : result;
  // If a concurrent attempt finished first, its result stays.
  await store.write([createItem(schemas.llmInvestigation, keys.llmInvestigation(tenant, incident, answer), record)]);
  return { status: result.status, answer };
}

async function isStillUnavailable(ports: LlmPorts, { tenant, incident }: ConversationInput): Promise<boolean> {
  const context = await loadContext(ports, { tenant, incident, task: 'investigation' });
  return context.ok && (await findOutage(ports, context.value)) !== undefined;
}

/** Returns the result of an investigation that the budget rules out, so that it is not queued in vain. */
async function checkInvestigationBudget(
  ports: LlmPorts,
  { tenant, incident }: ConversationInput,
): Promise<InvestigationResult | undefined> {
  const spent = await findBudgetFailure(ports, { tenant, incident, task: 'investigation' });
  return (
    spent && {
      status: 'failed',
      failure: `${spent.message}. ${spent.hint}`,
      steps: [],
      observations: [],
      finding: null,
    }
  );
}
