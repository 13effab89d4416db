import type { Incident } from '../../contracts/incidents/incident.ts';
import type { StatusReason } from '../../contracts/incidents/status-reason.ts';
import { emptyReasoning, type Reasoning } from '../../contracts/llm/reasoning.ts';
import { addPeriod } from '../../text/text.ts';
import { type AnswerPorts, readAnswer } from '../incidents/answers/read.ts';
import { applyReview, buildReviewRequest } from '../incidents/answers/review.ts';
import { ConversationInput } from '../incidents/llm-state.ts';
import { selectPlanCitations } from '../incidents/proposals/citations.ts';
import { requireInvestigatedIncident, type Transition } from '../incidents/transitions.ts';
import { buildFailureNote, describeWorkflowFailure } from '../incidents/workflow-state.ts';
import type { AppliedInvestigation } from '../llm/investigation/findings.ts';
import { passTurn } from '../llm/investigation/turns.ts';
import type { Write } from '../platform/ports/storage.ts';
import { buildSystemEntry, commit } from '../platform/store/commit.ts';
import { deriveId } from '../platform/store/hash.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { createItem, type Stored, schemas, updateItem, upsertItem } from '../platform/store/schemas.ts';
import { defineStep, getStepIdempotencyKey } from './step.ts';

/**
 * Adds the model's finding and triage to the incident, and turns failed states into notes. It passes the incident's turn
 * on, and arranges a later review if the model was busy or unavailable.
 */
export const applyAnswer = defineStep({
  id: 'apply-answer',
  name: 'Apply answer',
  input: ConversationInput,
  async run(ports, input) {
    const { tenant, incident, state } = input;
    const { status, answer = '' } = state.conversation?.result ?? {};
    // Two visits can share a start time.
    const receipt = `${getStepIdempotencyKey('apply-answer', input)}#${answer}`;
    try {
      return await commit(ports.store, { tenant, incident, receipt }, async () => ({
        output: null,
        ...(await (state.review ? applyReview(ports, input, state.review) : applyToDiagnosis(ports, input, receipt))),
      }));
    } finally {
      if (state.review || (status !== 'off' && status !== 'unneeded')) await passTurn(ports, input);
    }
  },
});

async function applyToDiagnosis(
  ports: AnswerPorts,
  input: ConversationInput,
  receipt: string,
): Promise<Partial<Transition>> {
  const { tenant, incident, now, state } = input;
  const { store } = ports;
  const storedIncident = await requireInvestigatedIncident(store, input);
  const { applied, triage, investigation, notes: answerNotes } = await readAnswer(ports, input, storedIncident.value);
  const searchFailure = describeWorkflowFailure({ failure: state.knowledge });
  const notes = [...(searchFailure ? [buildFailureNote('knowledge', searchFailure)] : []), ...answerNotes];
  if (!investigation && notes.length === 0) return {};

  const key = keys.reasoning(tenant, incident);
  const stored = await loadItem(store, schemas.reasoning, key);
  // After a failed search, a stored record belongs to an earlier diagnosis.
  const retrieved = stored && !searchFailure ? stored.value : emptyReasoning;
  const cause = applied?.record?.analysis.cause;
  const related = selectPlanCitations(retrieved.similarFixes, retrieved.citations);
  const reasoning: Reasoning = {
    ...retrieved,
    planCitations: { ...(cause && { [cause.id]: related }), ...retrieved.planCitations },
    triage,
    investigation,
    notes: [...retrieved.notes.filter(({ message }) => !notes.some((note) => note.message === message)), ...notes],
  };
  const message = [
    ...(triage ? [`LLM triage: ${triage.severity}, ${triage.category}.`] : []),
    ...(cause ? [`LLM finding: ${addPeriod(cause.title)}`] : []),
    ...notes.map((note) => note.message),
  ].join(' ');
  return {
    writes: [
      upsertItem(schemas.reasoning, key, stored, reasoning),
      ...(applied ? buildFindingWrites(input, receipt, storedIncident, applied) : []),
      ...(await buildReviewRequest(store, input, storedIncident.value)),
    ],
    log: [buildSystemEntry('apply-answer', now, 'reasoning_applied', incident, { message })],
  };
}

function buildFindingWrites(
  { tenant, incident, now }: ConversationInput,
  receipt: string,
  stored: Stored<Incident>,
  { diagnosis, record }: AppliedInvestigation,
): Write[] {
  const [first] = diagnosis.findings;
  if (first === undefined) return [];
  if (record === undefined)
    return [updateItem(schemas.incident, stored, { ...stored.value, diagnosis, updatedAt: now })];
  const reasons: StatusReason[] = [
    { type: 'cause_found', cause: first.cause.title, isFromLlm: first.origin === 'llm' || undefined },
  ];
  const id = deriveId(incident, receipt, 'llm-finding');
  return [
    updateItem(schemas.incident, stored, { ...stored.value, health: 'unhealthy', diagnosis, reasons, updatedAt: now }),
    createItem(schemas.finding, keys.finding(tenant, incident, id), { ...record, id }),
  ];
}
