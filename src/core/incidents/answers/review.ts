// An incident goes on without the model if that is busy or unavailable. The model reviews it later.

import type { Instant } from '../../../contracts/common/time.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import { emptyReasoning, type ReasoningNote } from '../../../contracts/llm/reasoning.ts';
import type { Plan } from '../../../contracts/remediation/plan.ts';
import { addPeriod } from '../../../text/text.ts';
import type { AppliedInvestigation } from '../../llm/investigation/findings.ts';
import { deferReview, queueReview } from '../../llm/investigation/turns.ts';
import { findOpinion, findRecommended, hasLlmFinding } from '../../planning/opinions.ts';
import type { Store, Write } from '../../platform/ports/storage.ts';
import { buildSystemEntry } from '../../platform/store/commit.ts';
import { keys } from '../../platform/store/keys.ts';
import { loadItem } from '../../platform/store/read.ts';
import { type Stored, schemas, upsertItem } from '../../platform/store/schemas.ts';
import type { ConversationInput } from '../llm-state.ts';
import { prepareReplacement } from '../pending-plans.ts';
import { isWaitingForUser } from '../reconcile.ts';
import { hasExecutableFix } from '../relevant-findings.ts';
import { fromStep, loadRemediations, requireIncident, type Transition } from '../transitions.ts';
import { type AnswerPorts, readAnswer } from './read.ts';

/** Builds the write that has the model review an incident later, if it was busy or unavailable in this execution. */
export async function buildReviewRequest(store: Store, input: ConversationInput, incident: Incident): Promise<Write[]> {
  const { clusterState, state } = input;
  const { status, refusals = [] } = state.conversation?.result ?? {};
  const { execution, retries } = state.review ?? { execution: input.execution, retries: 0 };
  const review = { execution, clusterState, refusals };
  if (status === 'busy')
    return [await queueReview(store, incident, review, hasExecutableFix(incident) && refusals.length === 0)];
  if (status !== 'unavailable') return [];
  return deferReview(store, { ...review, incident: incident.id }, input, { execution: input.execution, retries });
}

/**
 * Acts on the answer of a review. If it changes what should be done, the incident is investigated again, which uses that
 * answer. Otherwise, or if a user has worked on a plan, it becomes a note. If the model was busy or unavailable again, the
 * review is repeated later, and users are not told a second time.
 */
export async function applyReview(
  ports: AnswerPorts,
  input: ConversationInput,
  review: { execution: string },
): Promise<Partial<Transition>> {
  const { tenant, incident, now } = input;
  const { store } = ports;
  const stored = await requireIncident(store, input);
  const { erasedAt, diagnosis, investigation: current = review } = stored.value;
  if (erasedAt !== undefined || current.execution !== review.execution || hasLlmFinding(diagnosis)) return {};
  const { applied, investigation, triage, notes } = await readAnswer(ports, input, stored.value);
  const outcome = applied?.record && (await decideReview(ports, now, stored, applied));
  if (outcome?.restart) return outcome.restart;
  const repetition = outcome ? [] : await buildReviewRequest(store, input, stored.value);
  // A review that was skipped has nothing to add either.
  if (repetition.length > 0 || (investigation === undefined && notes.length === 0)) return { writes: repetition };

  const added = [...(outcome?.note ? [outcome.note] : []), ...notes];
  const key = keys.reasoning(tenant, incident);
  const earlier = await loadItem(store, schemas.reasoning, key);
  const reasoning = earlier?.value ?? emptyReasoning;
  const kept = reasoning.notes.filter(({ stage }) => stage !== 'investigation');
  const message = added.map((note) => note.message).join(' ');
  return {
    writes: [
      upsertItem(schemas.reasoning, key, earlier, { ...reasoning, investigation, triage, notes: [...kept, ...added] }),
    ],
    log: message ? [buildSystemEntry('apply-answer', now, 'reasoning_applied', incident, { message })] : [],
  };
}

/** Returns the change that starts another investigation, or else the note that tells users what the model found. */
async function decideReview(
  ports: AnswerPorts,
  now: Instant,
  incident: Stored<Incident>,
  { diagnosis: { findings }, record }: AppliedInvestigation,
): Promise<{ restart?: Transition; note?: ReasoningNote }> {
  const found = `The LLM has since reviewed the incident, and found: ${addPeriod(record?.analysis.cause.title ?? '')}`;
  const toNote = (level: ReasoningNote['level'], ...more: string[]) => ({
    note: { stage: 'investigation', level, message: [found, ...more].join(' ') } as const,
  });
  const plans = await loadCurrentPlans(ports.store, incident.value);
  const opinions = plans.flatMap(({ action, target }) => findOpinion(findings, action, target) ?? []);
  const objection = opinions.find(({ verdict }) => verdict === 'opposed');
  if (objection === undefined && opinions.some(({ verdict }) => verdict === 'recommended'))
    return toNote('info', 'It recommends the same plan.');
  const hasBetterPlan = objection !== undefined || findRecommended(findings) !== undefined;
  if (plans.length > 0 && !hasBetterPlan) return toNote('info');

  // An investigation that is still open has not offered its plan yet.
  const isWaiting = incident.value.status === 'open' || (await isWaitingForUser(ports, incident.value));
  const request = { reason: 'the LLM has reviewed the incident', input: { isReviewed: true } };
  const { restart } = isWaiting
    ? await prepareReplacement(ports.store, incident, request, fromStep('apply-answer', now))
    : {};
  if (restart) return { restart };
  if (plans.length === 0) return toNote('info');
  return toNote(
    'warning',
    objection ? `It objects to the plan: ${addPeriod(objection.reason)}` : 'It recommends another plan.',
    'The plan was not replaced, because a user has already acted on it.',
  );
}

/** Loads the plans that wait for approval or are running. */
async function loadCurrentPlans(store: Store, incident: Incident): Promise<Plan[]> {
  const current = (await loadRemediations(store, incident)).filter(({ value }) => value.status !== 'ended');
  const proposals = await Promise.all(
    current.map(({ value }) =>
      loadItem(store, schemas.proposal, keys.proposal(incident.tenant, incident.id, value.proposal)),
    ),
  );
  return proposals.flatMap((proposal) => proposal?.value.plan ?? []);
}
