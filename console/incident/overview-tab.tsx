import Box from '@cloudscape-design/components/box';
import KeyValuePairs from '@cloudscape-design/components/key-value-pairs';
import type { ReactNode } from 'react';
import type { IncidentDetails } from '../../src/contracts/api/incidents.ts';
import type { Incident } from '../../src/contracts/incidents/incident.ts';
import { useIncident, useIncidentLog } from '../api/queries.ts';
import { usePollIntervalMs } from '../app/event-stream-provider.tsx';
import { LlmLabel } from '../components/labels.tsx';
import { RouterLink } from '../components/router-link.tsx';
import { Section } from '../components/section.tsx';
import { InlineText, Message } from '../components/untrusted-text.tsx';
import { Questions } from '../llm/questions.tsx';
import { CitedTextView, LlmSetupHint } from '../llm/reasoning.tsx';
import { RunningInvestigation } from '../llm/steps.tsx';
import { ChangeTable } from '../temporary-changes/change-table.tsx';
import { toDisplayLine } from '../view-models/text.ts';
import { FixesSection } from './fixes-section.tsx';
import { IncidentChart } from './incident-chart.tsx';
import { MeasurementsSection } from './measurements-section.tsx';

/** Shows what helps a user to act and is not in the incident's header. The records behind it are under Evidence. */
export function OverviewTab({ details }: { details: IncidentDetails }): ReactNode {
  const { incident, overview, summary } = details;
  const log = useIncidentLog(incident.id, usePollIntervalMs());
  return (
    <div className="mg-stack">
      {details.temporaryChanges?.[0] && <TemporaryChanges incident={incident.id} />}
      <Questions key={incident.id} details={details} />
      {summary && (
        <Section title="Summary" info={<LlmLabel />}>
          <CitedTextView {...summary} />
        </Section>
      )}
      {incident.status === 'open' && <RunningInvestigation incident={incident.id} />}
      {incident.diagnosis === undefined && <TriageSection incident={incident} />}
      <MeasurementsSection details={details} />
      {log.data && <IncidentChart details={details} log={log.data} />}
      <FixesSection details={details} />
      <Checks details={details} />
      {overview.state === 'unexplained' && incident.notExamined === undefined && <LlmSetupHint />}
    </div>
  );
}

function TemporaryChanges({ incident }: { incident: string }): ReactNode {
  const query = useIncident(incident, usePollIntervalMs());
  return (
    <ChangeTable
      title="Temporary changes"
      description={<RouterLink href="/temporary-changes">See those of all incidents</RouterLink>}
      query={{ ...query, data: query.data?.temporaryChanges }}
    />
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
