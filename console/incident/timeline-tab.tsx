import Box from '@cloudscape-design/components/box';
import ExpandableSection from '@cloudscape-design/components/expandable-section';
import Steps from '@cloudscape-design/components/steps';
import Toggle from '@cloudscape-design/components/toggle';
import { lazy, type ReactNode, Suspense, useState } from 'react';
import type { IncidentDetails } from '../../src/contracts/api/incidents.ts';
import { useIncidentLog } from '../api/queries.ts';
import { usePollIntervalMs } from '../app/event-stream-provider.tsx';
import { LazyDetails, LoadingSkeleton, QueryContent, Section } from '../components/section.tsx';
import { Time } from '../components/time.tsx';
import { Message, Paragraph, TextBlock } from '../components/untrusted-text.tsx';
import { buildTimeline, listNextSteps, type TimelineEntry } from '../view-models/timeline.ts';
import { LlmActivity } from './llm-activity.tsx';

const PostmortemDraft = lazy(() => import('./postmortem.tsx').then((module) => ({ default: module.PostmortemDraft })));

/** Shows an incident's main events or its whole audit log, the steps to come, the postmortem draft, and what an LLM did. */
export function TimelineTab({ details }: { details: IncidentDetails }): ReactNode {
  const { incident } = details;
  const log = useIncidentLog(incident.id, usePollIntervalMs());
  const [isFull, setFull] = useState(false);
  const [showsPostmortem, setShowsPostmortem] = useState(false);
  const nextSteps = listNextSteps(details).map((step) => ({ ...step, statusIconAriaLabel: step.status }));
  return (
    <div className="mg-stack">
      <Section
        title="Timeline"
        description={
          <>
            Incident <span className="mg-code">{incident.id}</span>
            {incident.project && ` of project ${incident.project}`}, oldest event first.
            {isFull && <Message text=" To check the hashes of its audit log, run `mendgate audit verify`." />}
          </>
        }
        actions={
          <Toggle checked={isFull} onChange={({ detail }) => setFull(detail.checked)}>
            All events
          </Toggle>
        }
      >
        <QueryContent query={log} label="The timeline" lines={10}>
          {(entries) => (
            <Steps
              ariaLabel="Timeline"
              steps={buildTimeline(entries, details, isFull).map((entry) => toStep(entry, isFull))}
            />
          )}
        </QueryContent>
        {nextSteps.length > 0 && (
          <>
            <Box variant="h3" fontSize="heading-s" padding={{ top: 'm', bottom: 'xs' }}>
              Now and next
            </Box>
            <Steps ariaLabel="Now and next" steps={nextSteps} />
          </>
        )}
      </Section>
      <ExpandableSection
        variant="container"
        headerText="Postmortem draft"
        expanded={showsPostmortem}
        onChange={({ detail }) => setShowsPostmortem(detail.expanded)}
      >
        <Suspense fallback={<LoadingSkeleton label="the postmortem" />}>
          {showsPostmortem && <PostmortemDraft key={incident.updatedAt} incident={incident.id} />}
        </Suspense>
      </ExpandableSection>
      <LlmActivity details={details} />
    </div>
  );
}

const toStep = ({ raw, tone, title, details, lessons = [] }: TimelineEntry, isFull: boolean) => ({
  status: tone,
  statusIconAriaLabel: tone,
  header: title,
  details: (
    <>
      <Box variant="small">
        <Time exact at={raw.at} />
        {isFull && ` · entry ${raw.seq}`}
      </Box>
      {details.map((line) => (
        <Box key={line} color="text-body-secondary">
          <Message text={line} maxLength={4000} />
        </Box>
      ))}
      {lessons.length > 0 && (
        <LazyDetails title="What was learned">
          {() => <Paragraph text={lessons.join('\n')} format="message" />}
        </LazyDetails>
      )}
      {isFull && (
        <LazyDetails title="Raw entry">
          {() => <TextBlock text={JSON.stringify(raw, null, 2)} label={`Entry ${raw.seq}`} />}
        </LazyDetails>
      )}
    </>
  ),
});
