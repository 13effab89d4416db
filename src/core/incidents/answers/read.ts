import type { Incident } from '../../../contracts/incidents/incident.ts';
import type { InvestigationResult } from '../../../contracts/llm/investigation.ts';
import type { Reasoning, ReasoningNote } from '../../../contracts/llm/reasoning.ts';
import { loadClusterState } from '../../diagnosis/collect/load.ts';
import { listNamedObjects, openLazily, readTargets } from '../../llm/fixes/read-targets.ts';
import { type AppliedInvestigation, applyInvestigation, keepRuleResult } from '../../llm/investigation/findings.ts';
import { loadSubject, openClients } from '../../llm/investigation/reads/open.ts';
import { loadInvestigation } from '../../llm/investigation/store.ts';
import { deriveTriage } from '../../llm/triage.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { ConversationInput } from '../llm-state.ts';
import { buildFailureNote, describeWorkflowFailure } from '../workflow-state.ts';

/** The ports with which an answer is validated. They call no model. */
export type AnswerPorts = Parameters<typeof openClients>[0] & Pick<Ports, 'objects'>;

/** A validated answer. Without one, a note says why, unless the model was not asked. */
export type Answer = Pick<Reasoning, 'investigation' | 'triage' | 'notes'> & { applied?: AppliedInvestigation };

const busyNote: ReasoningNote = {
  stage: 'investigation',
  level: 'info',
  message:
    'The LLM was busy with other incidents, and has not reviewed this one. Its review will appear on the incident.',
};

/** Loads the model's answer about the present evidence. It is validated again, because its writer handles model output. */
export async function readAnswer(ports: AnswerPorts, input: ConversationInput, incident: Incident): Promise<Answer> {
  const { conversation, correction } = input.state;
  const read = async (id: string | undefined) => {
    const result = id && (await loadInvestigation(ports.store, incident.tenant, incident.id, id));
    return result ? validateAnswer(ports, input, incident, result) : undefined;
  };
  if (incident.diagnosis === undefined) return { notes: [] };
  const answer = await read(conversation?.result?.answer);
  const notes = answer?.notes ?? explainMissingAnswer(conversation);
  // A correction that fails leaves the earlier answer, with its objections.
  const earlier = answer?.applied?.record ? undefined : await read(correction?.answer);
  if (earlier) return { ...earlier, notes };
  return answer ?? { notes, ...(notes[0] && { applied: keepRuleResult(incident.diagnosis, notes[0].message) }) };
}

function explainMissingAnswer(conversation: ConversationInput['state']['conversation']): ReasoningNote[] {
  if (conversation?.result?.status === 'busy') return [busyNote];
  const reason = describeWorkflowFailure({ failure: conversation });
  return reason === undefined ? [] : [buildFailureNote('investigation', reason)];
}

async function validateAnswer(
  ports: AnswerPorts,
  input: ConversationInput,
  incident: Incident,
  result: InvestigationResult,
): Promise<Answer> {
  const { tenant } = incident;
  const clusterState = await loadClusterState(ports.objects, input.clusterState);
  const { role } = (await ports.settings.read(tenant, 'llm')).value.agent;
  // The targets are read again, because the function that called the model could have made up their history.
  const subject = await readTargets(
    await loadSubject(ports, incident, clusterState),
    listNamedObjects(result.finding),
    openLazily(() => openClients(ports, incident, clusterState)),
  );
  const applied = applyInvestigation(result, subject, role);
  const limits = (await ports.settings.read(tenant, 'triage')).value;
  return {
    applied,
    triage: incident.triage && deriveTriage(result, applied.diagnosis, incident.triage, limits),
    investigation: { status: result.status, steps: result.steps },
    notes: applied.notes.map((message) => ({ stage: 'investigation', level: 'warning', message })),
  };
}
