import Box from '@cloudscape-design/components/box';
import SpaceBetween from '@cloudscape-design/components/space-between';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import type { ReactNode } from 'react';
import type { IncidentDetails } from '../../src/contracts/api/incidents.ts';
import type { AgentStep } from '../../src/contracts/llm/investigation.ts';
import { LlmLabel } from '../components/labels.tsx';
import { EmptyState, LazyDetails, Section } from '../components/section.tsx';
import { InlineText, Paragraph, TextBlock } from '../components/untrusted-text.tsx';
import { LlmCalls } from '../llm/calls.tsx';
import { Questions } from '../llm/questions.tsx';
import { LlmSetupHint } from '../llm/reasoning.tsx';

const outcomes = {
  answered: ['success', 'finished'],
  step_limit: ['warning', 'stopped at the step limit'],
  time_limit: ['warning', 'stopped at the time limit'],
  size_limit: ['warning', 'stopped at the evidence size limit'],
  failed: ['error', 'failed'],
} as const;

/** Shows follow-up questions, the agent's steps and every LLM call of an incident. */
export function LlmTab({ details: { incident, reasoning } }: { details: IncidentDetails }): ReactNode {
  const investigation = reasoning?.investigation;
  return (
    <SpaceBetween size="l">
      <LlmSetupHint />
      <Questions key={incident.id} incident={incident.id} />
      {investigation && (
        <Section
          title="Agent steps"
          info={<LlmLabel />}
          description="What the model read, and the reasons it gave. Its tools are read-only."
          actions={
            <StatusIndicator type={outcomes[investigation.status][0]}>
              {outcomes[investigation.status][1]}
            </StatusIndicator>
          }
        >
          <AgentSteps steps={investigation.steps} />
        </Section>
      )}
      <LlmCalls incident={incident.id} isInvestigating={incident.status === 'open'} />
    </SpaceBetween>
  );
}

function AgentSteps({ steps }: { steps: readonly AgentStep[] }): ReactNode {
  if (steps.length === 0) return <EmptyState title="No step was completed" />;
  return (
    <ol className="mg-evidence mg-spaced">
      {steps.map(({ number, tool, reason, input, output }) => (
        <li key={number}>
          <Box variant="strong">
            {number}. {tool === 'answer' ? 'Answer' : <InlineText text={`Read ${input || tool}`} />}
          </Box>
          <Paragraph text={reason} />
          {output !== '' && (
            <LazyDetails title={tool === 'answer' ? 'Requested corrections' : 'Start of the result'}>
              {() => <TextBlock text={output} label={`Result of step ${number}`} />}
            </LazyDetails>
          )}
        </li>
      ))}
    </ol>
  );
}
