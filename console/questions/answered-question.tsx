import Box from '@cloudscape-design/components/box';
import SpaceBetween from '@cloudscape-design/components/space-between';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import type { ReactNode } from 'react';
import type { QuestionOverview } from '../../src/contracts/llm/overview.ts';
import type { PrivateQuestion } from '../../src/contracts/llm/private-thread.ts';
import { describeStep } from '../../src/views/llm/investigation.ts';
import { describeOverview, describeTopic, type OverviewPart } from '../../src/views/questions/overview.ts';
import { ChangeList } from '../changes/change-list.tsx';
import { EvidenceLines } from '../components/evidence-lines.tsx';
import { LlmLabel } from '../components/labels.tsx';
import { RouterLink } from '../components/router-link.tsx';
import { LazyDetails } from '../components/section.tsx';
import { Time } from '../components/time.tsx';
import { InlineText, Message, Paragraph, Sentence } from '../components/untrusted-text.tsx';

/** Shows a question outside an incident: the model's answer with the lines that it cites, and the overview of its topic. */
export function AnsweredQuestion({ question }: { question: PrivateQuestion }): ReactNode {
  const { text, at, status, steps = [], answer, overview, failure, notes = [] } = question;
  const lastStep = steps.at(-1);
  return (
    <div>
      <Box variant="h2" fontSize="heading-s" padding="n">
        <InlineText text={text} maxLength={2000} />
      </Box>
      <Box variant="small">
        <Time at={at} />
        {overview && <InlineText text={` · ${describeTopic(overview).join(' ')}`} maxLength={1000} />}
      </Box>
      <div className="mg-quote">
        <SpaceBetween size="s">
          {status === 'pending' && (
            <StatusIndicator type="loading">
              <InlineText text={lastStep ? describeStep(lastStep) : 'Waiting for the answer'} />
            </StatusIndicator>
          )}
          {failure && (
            <StatusIndicator type="error">
              <Message text={failure} maxLength={1000} />
            </StatusIndicator>
          )}
          {answer && <LlmLabel />}
          {answer && <Paragraph text={answer.text} maxLength={3000} format="message" />}
          {answer && <EvidenceLines evidence={answer.sources} isCited />}
          {notes.map((note) => (
            <Box key={note} color="text-body-secondary">
              <Message text={note} maxLength={1000} />
            </Box>
          ))}
          {overview && !answer && <Overview overview={overview} />}
          {overview && answer && (
            <LazyDetails title="Health and recent changes">{() => <Overview overview={overview} />}</LazyDetails>
          )}
        </SpaceBetween>
      </div>
    </div>
  );
}

const Overview = ({ overview }: { overview: QuestionOverview }): ReactNode => (
  <SpaceBetween size="s">
    {describeOverview(overview).map((part) => (
      <div key={part.label + part.lines[0]}>
        <Box variant="awsui-key-label">
          <InlineText text={part.label} />
        </Box>
        {renderPart(part, overview)}
      </div>
    ))}
  </SpaceBetween>
);

function renderPart({ shows, lines, hasQuotes }: OverviewPart, { changes, incidents }: QuestionOverview): ReactNode {
  if (shows === 'changes') return <ChangeList report={changes} initialCount={5} />;
  if (shows === 'incidents')
    return incidents.map(({ id, title }) => (
      <div key={id}>
        <RouterLink href={`/incidents/${encodeURIComponent(id)}`}>
          <InlineText text={title} />
        </RouterLink>
      </div>
    ));
  return [...new Set(lines)].map((line) =>
    hasQuotes && line.startsWith('> ') ? (
      <Box key={line} color="text-body-secondary" padding={{ left: 'm' }}>
        <InlineText text={line.slice(2)} maxLength={600} />
      </Box>
    ) : (
      <div key={line}>
        <Sentence text={line} maxLength={1000} />
      </div>
    ),
  );
}
