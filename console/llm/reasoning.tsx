import Alert from '@cloudscape-design/components/alert';
import Box from '@cloudscape-design/components/box';
import ColumnLayout from '@cloudscape-design/components/column-layout';
import KeyValuePairs from '@cloudscape-design/components/key-value-pairs';
import SpaceBetween from '@cloudscape-design/components/space-between';
import type { ReactNode } from 'react';
import type { CitedText, LlmTriage, ReasoningNote } from '../../src/contracts/llm/reasoning.ts';
import { useSiteConfig } from '../app/session.ts';
import { EvidenceLines, QuotationLink } from '../components/evidence-lines.tsx';
import { LlmLabel, SeverityLabel } from '../components/labels.tsx';
import { RouterLink } from '../components/router-link.tsx';
import { LazyDetails, Section } from '../components/section.tsx';
import { Message, Paragraph } from '../components/untrusted-text.tsx';
import { pluralize } from '../view-models/format.ts';
import { toDisplayLine } from '../view-models/text.ts';

/** Explains what an LLM would add. Renders nothing if one is configured. */
export function LlmSetupHint(): ReactNode {
  const { llm } = useSiteConfig();
  if (llm) return null;
  return (
    <Alert header="No LLM is configured">
      An LLM can investigate incidents that no rule explains, with read-only access, and answer your questions. An owner
      can set one up under{' '}
      <RouterLink href="/settings/integrations" variant="primary">
        Integrations
      </RouterLink>
      .
    </Alert>
  );
}

/** Explains why retrieval or an LLM stage was skipped or is incomplete. */
export const ReasoningNotes = ({ notes }: { notes: readonly ReasoningNote[] }): ReactNode => (
  <Alert type={notes.some(({ level }) => level === 'warning') ? 'warning' : 'info'}>
    <Paragraph
      text={notes.map(({ message }) => toDisplayLine(message, 1000)).join('\n')}
      maxLength={800}
      format="message"
    />
  </Alert>
);

/** An answer has one line of text for each source. */
const Claims = ({ text, sources }: Omit<CitedText, 'model'>): ReactNode => {
  const claims = text.split('\n');
  return sources.map((line, index) => (
    <div key={line.id}>
      <Message text={claims[index] ?? ''} maxLength={1000} /> <QuotationLink line={line} />
    </div>
  ));
};

/** Shows text that a model wrote, with the sources that it cited. */
export const CitedTextView = ({ text, sources, model }: CitedText): ReactNode => (
  <SpaceBetween size="xxs">
    {sources.some(({ quotation }) => quotation) ? (
      <Claims text={text} sources={sources} />
    ) : (
      <Paragraph text={text} format="message" />
    )}
    {sources.length === 0 ? (
      <Box variant="small">{toDisplayLine(model, 80)} cited no sources</Box>
    ) : (
      <LazyDetails title={`${pluralize(sources.length, 'source')} cited by ${toDisplayLine(model, 80)}`}>
        {() => <EvidenceLines evidence={sources} isCited />}
      </LazyDetails>
    )}
  </SpaceBetween>
);

/** Shows a model's triage. */
export const LlmTriageSection = ({ triage }: { triage: LlmTriage }): ReactNode => (
  <Section title="LLM triage" info={<LlmLabel />} description="No decision depends on it.">
    <SpaceBetween size="m">
      <KeyValuePairs
        columns={4}
        items={[
          { label: 'Severity', value: <SeverityLabel severity={triage.severity} /> },
          { label: 'Category', value: toDisplayLine(triage.category) },
          { label: 'Likely false positive', value: triage.likelyFalsePositive ? 'yes' : 'no' },
          { label: 'Affected', value: toDisplayLine(triage.affectedServices.join(', ') || 'none', 300) },
        ]}
      />
      <ColumnLayout columns={2}>
        <div>
          <Box variant="h4">Summary</Box>
          <CitedTextView text={triage.summary} sources={triage.sources} model={triage.model} />
        </div>
        <div>
          <Box variant="h4">Likely cause</Box>
          <Paragraph text={triage.likelyCause} format="message" />
        </div>
      </ColumnLayout>
      <StepList title="Recommended checks" steps={triage.recommendedActions} />
    </SpaceBetween>
  </Section>
);

const StepList = ({ title, steps }: { title: string; steps: readonly string[] }): ReactNode =>
  steps.length > 0 && (
    <div>
      <Box variant="h4">{title}</Box>
      <ol>
        {[...steps.entries()].map(([position, step]) => (
          <li key={position}>
            <Message text={step} maxLength={1000} />
          </li>
        ))}
      </ol>
    </div>
  );
