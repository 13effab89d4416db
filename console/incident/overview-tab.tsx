import Box from '@cloudscape-design/components/box';
import KeyValuePairs from '@cloudscape-design/components/key-value-pairs';
import type { ReactNode } from 'react';
import type { IncidentDetails } from '../../src/contracts/api/incidents.ts';
import type { Incident } from '../../src/contracts/incidents/incident.ts';
import { useIncidentLog } from '../api/queries.ts';
import { usePollIntervalMs } from '../app/event-stream-provider.tsx';
import { ChangesSection } from '../changes/change-list.tsx';
import { LlmLabel } from '../components/labels.tsx';
import { RouterLink } from '../components/router-link.tsx';
import { Section } from '../components/section.tsx';
import { InlineText, Message } from '../components/untrusted-text.tsx';
import { PassageList } from '../knowledge/citations.tsx';
import { Questions } from '../llm/questions.tsx';
import { CitedTextView, LlmSetupHint, LlmTriageSection } from '../llm/reasoning.tsx';
import { RunningInvestigation } from '../llm/steps.tsx';
import { toDisplayLine } from '../view-models/text.ts';
import { AlertQuerySection } from './alert-query-section.tsx';
import { FindingsSection } from './findings-section.tsx';
import { FixesSection } from './fixes-section.tsx';
import { IncidentChart } from './incident-chart.tsx';
import { MeasurementsSection } from './measurements-section.tsx';

/** Shows what the investigation found. If a user has to take over, what helps them most comes first. */
export function OverviewTab({ details }: { details: IncidentDetails }): ReactNode {
  const { incident, overview, summary, reasoning } = details;
  const log = useIncidentLog(incident.id, usePollIntervalMs());
  const passages = [reasoning?.page, ...(reasoning?.citations ?? [])];
  const page = overview.page && passages.find((passage) => passage?.document.id === overview.page?.id);
  const isEscalated = incident.status === 'escalated';
  const { items = [], commits = [], gaps = [] } = details.changes ?? {};
  // For an escalated incident, the gaps are listed with everything else that was not checked.
  const hasOnlyGaps = items.length + commits.length === 0 && gaps.length > 0;
  const changes = details.changes && <ChangesSection report={details.changes} incident={incident} />;
  return (
    <div className="mg-stack">
      <Questions key={incident.id} details={details} />
      <MeasurementsSection details={details} />
      <FixesSection details={details} page={page} />
      {log.data && <IncidentChart details={details} log={log.data} />}
      {summary && (
        <Section title="Summary" info={<LlmLabel />}>
          <CitedTextView {...summary} />
        </Section>
      )}
      {incident.status === 'open' && <RunningInvestigation incident={incident.id} />}
      {incident.diagnosis === undefined && <TriageSection incident={incident} />}
      {(incident.diagnosis === undefined || overview.state === 'unexplained') && reasoning?.triage && (
        <LlmTriageSection triage={reasoning.triage} />
      )}
      {isEscalated && !hasOnlyGaps && changes}
      <Checks details={details} />
      <FindingsSection details={details} />
      <AlertQuerySection details={details} />
      {!isEscalated && changes}
      <RelatedKnowledge details={details} shown={page?.chunk} />
      {overview.state === 'unexplained' && incident.notExamined === undefined && <LlmSetupHint />}
    </div>
  );
}

const TextList = ({ items }: { items: readonly string[] }): ReactNode => (
  <ul className="mg-list-plain">
    {[...new Set(items)].map((text) => (
      <li key={text}>
        <Message text={text} maxLength={1000} />
      </li>
    ))}
  </ul>
);

function Checks({ details: { incident, overview } }: { details: IncidentDetails }): ReactNode {
  const { ruledOut, notChecked } = overview;
  if (ruledOut.length + notChecked.length === 0) return null;
  return (
    <Section
      title={ruledOut.length > 0 ? 'Ruled out' : 'Not checked'}
      actions={<RouterLink href={`/incidents/${incident.id}/evidence`}>See the evidence</RouterLink>}
    >
      {ruledOut.length > 0 && <TextList items={ruledOut} />}
      {ruledOut.length > 0 && notChecked.length > 0 && (
        <Box variant="h3" fontSize="heading-s" padding={{ top: 's' }}>
          Not checked
        </Box>
      )}
      {notChecked.length > 0 && <TextList items={notChecked} />}
    </Section>
  );
}

function TriageSection({ incident: { triage, correction } }: { incident: Incident }): ReactNode {
  if (triage === undefined) return null;
  return (
    <Section title="Triage" description="From the alerts alone, before any diagnosis.">
      <KeyValuePairs
        columns={3}
        items={[
          { label: 'Result', value: triage.actionable ? 'actionable' : 'false positive' },
          { label: 'Category', value: triage.category },
          { label: 'Affected', value: toDisplayLine(triage.affectedServices.join(', ') || 'none') },
          {
            label: correction?.likelyCause ? 'Likely cause, corrected by a user' : 'Likely cause',
            value: <InlineText text={triage.likelyCause} maxLength={1000} />,
          },
          { label: 'Reasons', value: <TextList items={triage.reasons} /> },
          { label: 'Recommended checks', value: <TextList items={triage.recommendedActions} /> },
        ]}
      />
    </Section>
  );
}

/** `shown` is the chunk of the matching page, which is listed with the fixes. */
function RelatedKnowledge({ details, shown }: { details: IncidentDetails; shown: string | undefined }): ReactNode {
  const { similarFixes = [], citations = [] } = details.reasoning ?? {};
  const byChunk = new Map([...citations, ...similarFixes].map((passage) => [passage.chunk, passage]));
  const passages = [...byChunk.values()].filter(({ chunk }) => chunk !== shown);
  if (passages.length === 0) return null;
  return (
    <Section title="Related documents and past incidents">
      <PassageList passages={passages} />
    </Section>
  );
}
