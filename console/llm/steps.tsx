import Box from '@cloudscape-design/components/box';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import type { ReactNode } from 'react';
import type { Conversation } from '../../src/contracts/api/llm.ts';
import type { AgentStep } from '../../src/contracts/llm/investigation.ts';
import { describeStep } from '../../src/views/llm/investigation.ts';
import { useConversations } from '../api/llm.ts';
import { usePollIntervalMs } from '../app/event-stream-provider.tsx';
import { useSiteConfig } from '../app/session.ts';
import { LlmLabel } from '../components/labels.tsx';
import { ObservationLink } from '../components/observation-link.tsx';
import { EmptyState, LazyDetails, Section } from '../components/section.tsx';
import { InlineText, Paragraph, TextBlock } from '../components/untrusted-text.tsx';

const outcomes = {
  running: ['loading', 'working'],
  waiting: ['pending', 'waiting for a model to become available'],
  answered: ['success', 'finished'],
  step_limit: ['warning', 'stopped at the step limit'],
  time_limit: ['warning', 'stopped at the time limit'],
  size_limit: ['warning', 'stopped at the evidence size limit'],
  budget_limit: ['warning', 'stopped at the budget limit'],
  no_progress: ['warning', 'stopped after repeated or invalid calls'],
  interrupted: ['warning', 'interrupted'],
  unavailable: ['warning', 'no model was available'],
  failed: ['error', 'failed'],
} as const;

/** Lists what the model has read, and the reasons that it gave. */
export const AgentSteps = ({ incident, steps }: { incident: string; steps: readonly AgentStep[] }): ReactNode => (
  <ol className="mg-evidence">
    {steps.map((step) => (
      <li key={step.number}>
        <span className="mg-metadata">
          <Box variant="strong">
            <InlineText text={describeStep(step)} />
          </Box>
          {step.observation !== undefined && (
            <ObservationLink
              incident={incident}
              observation={step.observation}
              label={`Show the result of step ${step.number}`}
            >
              Show the result
            </ObservationLink>
          )}
        </span>
        {step.reason !== '' && <Paragraph text={step.reason} />}
        {step.observation === undefined && step.output !== '' && (
          <LazyDetails title={step.tool === 'answer' ? 'Requested corrections' : 'Start of the result'}>
            {() => <TextBlock text={step.output} label={`Result of step ${step.number}`} />}
          </LazyDetails>
        )}
      </li>
    ))}
  </ol>
);

/** Shows the steps of one investigation. */
export const ConversationSection = ({
  incident,
  title,
  status,
  steps,
}: { incident: string; title: string } & Pick<Conversation, 'status' | 'steps'>): ReactNode => (
  <Section
    title={title}
    info={<LlmLabel />}
    description="What the model read, and the reasons it gave. Its tools change nothing."
    actions={<StatusIndicator type={outcomes[status][0]}>{outcomes[status][1]}</StatusIndicator>}
  >
    {steps.length > 0 ? (
      <AgentSteps incident={incident} steps={steps} />
    ) : (
      <EmptyState title={status === 'running' ? 'Reading the first evidence' : 'No step was completed'} />
    )}
  </Section>
);

/** Shows the steps of an incident's investigation for as long as the model is at work. */
export function RunningInvestigation({ incident }: { incident: string }): ReactNode {
  const { llm } = useSiteConfig();
  const { data } = useConversations(incident, Boolean(llm), usePollIntervalMs());
  const latest = data?.findLast(({ kind }) => kind === 'investigation');
  const isAtWork = latest?.status === 'running' || latest?.status === 'waiting';
  return isAtWork && <ConversationSection incident={incident} title="Agent steps" {...latest} />;
}
