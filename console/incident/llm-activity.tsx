import type { ReactNode } from 'react';
import type { IncidentDetails } from '../../src/contracts/api/incidents.ts';
import type { AgentStep } from '../../src/contracts/llm/investigation.ts';
import { useConversations } from '../api/llm.ts';
import { usePollIntervalMs } from '../app/event-stream-provider.tsx';
import { LlmCalls } from '../llm/calls.tsx';
import { LlmTriageSection, ReasoningNotes } from '../llm/reasoning.tsx';
import { ConversationSection } from '../llm/steps.tsx';
import { formatTimestamp } from '../view-models/format.ts';

/** Shows the agent's steps and every LLM call of an incident, and why a stage was skipped. */
export function LlmActivity({ details: { incident, reasoning } }: { details: IncidentDetails }): ReactNode {
  const isInvestigating = incident.status === 'open';
  const { data } = useConversations(incident.id, isInvestigating, usePollIntervalMs());
  const conversations = data?.filter(({ kind }) => kind !== 'question');
  // The incident keeps the steps of its last investigation after the conversations have been deleted.
  const kept = conversations?.length === 0 ? reasoning?.investigation : undefined;
  const notes = reasoning?.notes.filter(({ level }) => level === 'info') ?? [];
  // The reason of an answer is its summary, which the triage has above the steps.
  const omitSummary = (steps: readonly AgentStep[]) =>
    steps.map((step) => (step.reason === reasoning?.triage?.summary ? { ...step, reason: '' } : step));
  return (
    <>
      {notes.length > 0 && <ReasoningNotes notes={notes} />}
      {reasoning?.triage && <LlmTriageSection triage={reasoning.triage} />}
      {conversations?.map((conversation) => (
        <ConversationSection
          key={conversation.id}
          incident={incident.id}
          title={`Agent steps, ${formatTimestamp(conversation.startedAt)}`}
          {...conversation}
          steps={omitSummary(conversation.steps)}
        />
      ))}
      {kept && (
        <ConversationSection
          incident={incident.id}
          title="Agent steps"
          status={kept.status}
          steps={omitSummary(kept.steps).map(({ observation: _deleted, ...step }) => step)}
        />
      )}
      <LlmCalls incident={incident.id} isInvestigating={isInvestigating} />
    </>
  );
}
