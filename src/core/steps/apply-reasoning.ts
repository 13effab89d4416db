import * as z from 'zod';
import { formatIssues } from '../../contracts/common/errors.ts';
import { addPeriod } from '../../contracts/common/text.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Reasoning, ReasoningNote } from '../../contracts/llm/reasoning.ts';
import { loadClusterState } from '../diagnosis/collect/load.ts';
import { InvestigationState } from '../incidents/llm-state.ts';
import { emptyReasoning, selectPlanCitations } from '../incidents/proposals/citations.ts';
import { hasExecutableFix } from '../incidents/relevant-findings.ts';
import { requireInvestigatedIncident } from '../incidents/transitions.ts';
import { buildFailureNote, describeWorkflowFailure, StepInput } from '../incidents/workflow-state.ts';
import { listNamedObjects, openLazily, readTargets } from '../llm/fixes/read-targets.ts';
import { type AppliedInvestigation, applyInvestigation, keepRuleResult } from '../llm/investigation/findings.ts';
import { loadSubject, openClients } from '../llm/investigation/reads/open.ts';
import { loadInvestigation } from '../llm/investigation/store.ts';
import { deferReview, passTurn, queueReview } from '../llm/investigation/turns.ts';
import { buildTriageSchema } from '../llm/triage.ts';
import type { Write } from '../platform/ports/storage.ts';
import { buildSystemEntry, commit } from '../platform/store/commit.ts';
import { deriveId } from '../platform/store/hash.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { createItem, type Stored, schemas, updateItem, upsertItem } from '../platform/store/schemas.ts';
import { defineStep, getStepIdempotencyKey, type StepPorts } from './step.ts';

/** `state` is the workflow state. It has the result or the caught error of each optional state. */
export const ReasoningInput = z.strictObject({
  ...StepInput.shape,
  clusterState: z.string(),
  state: z.record(z.string(), z.unknown()),
});
type Input = z.infer<typeof ReasoningInput>;
type ApplyPorts = StepPorts<'apply-reasoning'>;

const busyNote: ReasoningNote = {
  stage: 'investigation',
  level: 'info',
  message:
    'The LLM was busy with other incidents, and has not reviewed this one. Its review will appear on the incident.',
};

const stateFields = { knowledge: 'knowledge', triage: 'llmTriage', investigation: 'llmInvestigation' } as const;

/**
 * Copies the results of the LLM steps to the incident, and turns failed states into notes. The results are validated
 * again, because the steps that wrote them handle model output. `unhealthy` means that the agent added a finding.
 * It passes the incident's turn on, and arranges a later review if the model was busy or unavailable.
 */
export const applyReasoning = defineStep({
  id: 'apply-reasoning',
  name: 'Apply reasoning',
  input: ReasoningInput,
  async run(ports, input) {
    try {
      return await applyResults(ports, input);
    } finally {
      if (InvestigationState.parse(input.state).llmInvestigation) await passTurn(ports, input);
    }
  },
});

function applyResults(ports: ApplyPorts, input: Input) {
  const { tenant, incident, now } = input;
  const { store } = ports;
  const { llmFeedback } = InvestigationState.parse(input.state);
  // Two visits can share a start time.
  const receipt = `${getStepIdempotencyKey('apply-reasoning', input)}${llmFeedback ? `#${llmFeedback.round}` : ''}`;
  return commit<{ branch: 'unhealthy' | 'unchanged' }>(store, { tenant, incident, receipt }, async () => {
    const storedIncident = await requireInvestigatedIncident(store, input);
    const { triage, notes: triageNotes } = await readTriage(ports, input);
    const agent = await readInvestigation(ports, input, storedIncident.value);
    const searchNotes = describeFailedState(input, 'knowledge');
    // The note about the investigation already reports an outage.
    const notes = [...searchNotes, ...(isModelUnavailable(agent) ? [] : triageNotes), ...agent.notes];
    if (!triage && !agent.investigation && notes.length === 0) return { output: { branch: 'unchanged' } };

    const key = keys.reasoning(tenant, incident);
    const stored = await loadItem(store, schemas.reasoning, key);
    // After a failed search, a stored record belongs to an earlier diagnosis.
    const retrieved = stored && searchNotes.length === 0 ? stored.value : emptyReasoning;
    const cause = agent.applied?.record?.analysis.cause;
    // A correction that fails leaves the earlier answer, with its objections.
    const applied = cause || !llmFeedback?.isCorrection ? agent.applied : undefined;
    const related = selectPlanCitations(retrieved.similarFixes, retrieved.citations);
    const reasoning: Reasoning = {
      ...retrieved,
      planCitations: { ...(cause && { [cause.id]: related }), ...retrieved.planCitations },
      triage,
      investigation: agent.investigation,
      notes: [...retrieved.notes.filter(({ message }) => !notes.some((note) => note.message === message)), ...notes],
    };
    const message = [
      ...describeTriage(triage),
      ...(cause ? [`LLM finding: ${addPeriod(cause.title)}`] : []),
      ...notes.map((note) => note.message),
    ].join(' ');
    return {
      output: { branch: cause ? 'unhealthy' : 'unchanged' },
      writes: [
        upsertItem(schemas.reasoning, key, stored, reasoning),
        ...(applied ? buildFindingWrites(input, receipt, storedIncident, applied) : []),
        ...(await buildReview(ports, input, storedIncident.value)),
      ],
      log: [buildSystemEntry('apply-reasoning', now, 'reasoning_applied', incident, { message })],
    };
  });
}

/** Whether the investigation has ended because no model was available. */
export const isModelUnavailable = ({ investigation }: Pick<Reasoning, 'investigation'>): boolean =>
  investigation?.status === 'unavailable';

/** Builds the write that has the model review an incident later, if it was busy or unavailable in this execution. */
export async function buildReview({ store }: ApplyPorts, input: Input, incident: Incident): Promise<Write[]> {
  const { clusterState } = input;
  const { llmFeedback, llmInvestigation, review: current } = InvestigationState.parse(input.state);
  const { execution, retries } = current ?? { execution: input.execution, retries: 0 };
  const review = { execution, clusterState, refusals: llmFeedback?.refusals ?? [] };
  const status = llmInvestigation?.result?.status;
  if (status === 'busy')
    return [await queueReview(store, incident, review, hasExecutableFix(incident) && review.refusals.length === 0)];
  if (status !== 'unavailable') return [];
  return deferReview(store, { ...review, incident: incident.id }, input, { execution: input.execution, retries });
}

function describeFailedState({ state }: Input, stage: ReasoningNote['stage']): ReasoningNote[] {
  const reason = describeWorkflowFailure({ failure: state[stateFields[stage]] });
  return reason === undefined ? [] : [buildFailureNote(stage, reason)];
}

/** Returns the sentence about the model's assessment for the timeline, if there is one. */
export const describeTriage = (triage: Reasoning['triage']): string[] =>
  triage ? [`LLM triage: ${triage.severity}, ${triage.category}.`] : [];

/** Loads and validates the model's assessment of this evidence. A failure becomes a note. */
export async function readTriage(
  { store, settings }: StepPorts<'apply-advice'>,
  input: Input,
): Promise<Pick<Reasoning, 'triage' | 'notes'>> {
  const result = (await loadItem(store, schemas.llmTriage, keys.llmTriage(input.tenant, input.incident)))?.value;
  if (result?.clusterState !== input.clusterState) return { notes: describeFailedState(input, 'triage') };
  if (result.triage === undefined) return { notes: result.failure ? [buildFailureNote('triage', result.failure)] : [] };
  const parsed = buildTriageSchema((await settings.read(input.tenant, 'triage')).value).safeParse(result.triage);
  return parsed.success
    ? { triage: parsed.data, notes: [] }
    : { notes: [buildFailureNote('triage', formatIssues(parsed.error))] };
}

/** Loads and validates the model's answer about this evidence. Without one, a note says why. */
export async function readInvestigation(
  ports: ApplyPorts,
  input: Input,
  incident: Incident,
): Promise<Pick<Reasoning, 'investigation' | 'notes'> & { applied?: AppliedInvestigation }> {
  const { llmInvestigation } = InvestigationState.parse(input.state);
  if (llmInvestigation === undefined || incident.diagnosis === undefined) return { notes: [] };
  const { answer, status } = llmInvestigation.result ?? {};
  const result = answer && (await loadInvestigation(ports.store, incident.tenant, incident.id, answer));
  if (!result) {
    const notes = status === 'busy' ? [busyNote] : describeFailedState(input, 'investigation');
    return { notes, ...(notes[0] && { applied: keepRuleResult(incident.diagnosis, notes[0].message) }) };
  }
  const clusterState = await loadClusterState(ports.objects, input.clusterState);
  const { role } = (await ports.settings.read(incident.tenant, 'llm')).value.agent;
  // The targets are read again, because the function that called the model could have made up their history.
  const subject = await readTargets(
    await loadSubject(ports, incident, clusterState),
    listNamedObjects(result.finding),
    openLazily(() => openClients(ports, incident, clusterState)),
  );
  const applied = applyInvestigation(result, subject, role);
  return {
    applied,
    investigation: { status: result.status, steps: result.steps },
    notes: applied.notes.map((message) => ({ stage: 'investigation', level: 'warning', message })),
  };
}

function buildFindingWrites(
  { tenant, incident, now }: Input,
  receipt: string,
  stored: Stored<Incident>,
  { diagnosis, record }: AppliedInvestigation,
): Write[] {
  const [first] = diagnosis.findings;
  if (first === undefined) return [];
  if (record === undefined)
    return [updateItem(schemas.incident, stored, { ...stored.value, diagnosis, updatedAt: now })];
  const reason = `${first.origin === 'llm' ? 'LLM finding: ' : ''}${first.cause.title}`;
  const id = deriveId(incident, receipt, 'llm-finding');
  return [
    updateItem(schemas.incident, stored, { ...stored.value, health: 'unhealthy', diagnosis, reason, updatedAt: now }),
    createItem(schemas.finding, keys.finding(tenant, incident, id), { ...record, id }),
  ];
}
