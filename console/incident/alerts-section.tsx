import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import ColumnLayout from '@cloudscape-design/components/column-layout';
import ExpandableSection from '@cloudscape-design/components/expandable-section';
import KeyValuePairs from '@cloudscape-design/components/key-value-pairs';
import SpaceBetween from '@cloudscape-design/components/space-between';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import { type ReactNode, useState } from 'react';
import type { IncidentDetails } from '../../src/contracts/api/incidents.ts';
import { api, saveAs } from '../api/client.ts';
import { useNotifications } from '../app/notifications.tsx';
import { SeverityLabel } from '../components/labels.tsx';
import { EmptyState, Section } from '../components/section.tsx';
import { Time } from '../components/time.tsx';
import { InlineText, TextBlock } from '../components/untrusted-text.tsx';
import { PassageList } from '../knowledge/citations.tsx';
import { LlmTriageSection, ReasoningNotes } from '../llm/reasoning.tsx';
import { TriageReviewCard } from '../review/incident-cards.tsx';
import { formatPercent, formatTimestamp } from '../view-models/format.ts';
import { toDisplayLine } from '../view-models/text.ts';

/** Shows the triage result and the incident's alerts. */
export function TriageTab({ details }: { details: IncidentDetails }): ReactNode {
  const { reasoning } = details;
  const notes = reasoning?.notes.filter(({ level }) => level === 'info') ?? [];
  return (
    <SpaceBetween size="l">
      <Section title="Triage">
        <TriageSummary details={details} />
      </Section>
      {!details.incident.review && <TriageReviewCard details={details} />}
      {reasoning?.triage && <LlmTriageSection triage={reasoning.triage} />}
      {notes.length > 0 && <ReasoningNotes notes={notes} />}
      {reasoning && reasoning.citations.length > 0 && (
        <Section title="Related knowledge" description="Passages that match the alert and its cause.">
          <PassageList passages={reasoning.citations} />
        </Section>
      )}
      <Section title="Alerts" info={<Box variant="small">{details.alerts.length}</Box>}>
        <AlertList details={details} />
      </Section>
    </SpaceBetween>
  );
}

function TriageSummary({ details: { incident } }: { details: IncidentDetails }): ReactNode {
  const { triage } = incident;
  if (triage === undefined)
    return <EmptyState title="Not triaged yet">Triage starts after a short wait to group related alerts.</EmptyState>;
  return (
    <SpaceBetween size="m">
      <KeyValuePairs
        columns={4}
        items={[
          { label: 'Severity', value: <SeverityLabel severity={triage.severity} /> },
          { label: 'Category', value: triage.category },
          { label: 'Confidence', value: formatPercent(triage.confidence) },
          {
            label: 'Result',
            value: (
              <StatusIndicator type={triage.actionable ? 'warning' : 'stopped'}>
                {triage.actionable ? 'actionable' : 'false positive'}
              </StatusIndicator>
            ),
          },
          { label: 'Affected', value: toDisplayLine(triage.affectedServices.join(', ') || 'none', 300) },
          { label: 'Reasons', value: toDisplayLine(triage.reasons.join('; ') || 'none', 600) },
        ]}
      />
      <ColumnLayout columns={2}>
        <div>
          <Box variant="h4">Summary</Box>
          <InlineText text={triage.summary} maxLength={1000} />
        </div>
        <div>
          <Box variant="h4">
            Likely cause ({incident.correction?.likelyCause ? 'corrected by a user' : 'from the alert text'})
          </Box>
          <InlineText text={triage.likelyCause} maxLength={1000} />
        </div>
      </ColumnLayout>
      {triage.recommendedActions.length > 0 && (
        <div>
          <Box variant="h4">Recommended checks</Box>
          <ul>
            {triage.recommendedActions.map((action) => (
              <li key={action}>
                <InlineText text={action} />
              </li>
            ))}
          </ul>
        </div>
      )}
    </SpaceBetween>
  );
}

const alertsPerPage = 50;

function AlertList({ details: { incident, alerts } }: { details: IncidentDetails }): ReactNode {
  const { notifyError } = useNotifications();
  const [limit, setLimit] = useState(alertsPerPage);
  const shown = alerts.slice(0, limit);
  const download = async (alert: string) => {
    try {
      const bytes = await api.call('get-alert-raw', { params: { incident: incident.id, alert } });
      saveAs(bytes, `${incident.id}-${alert}.bin`);
    } catch (error) {
      notifyError('Failed to download the alert', error);
    }
  };
  if (alerts.length === 0) return <EmptyState title="No alerts" />;
  return (
    <SpaceBetween size="xs">
      {shown.map(({ id, alert, receivedAt, resolvedAt, count }) => (
        <ExpandableSection
          key={id}
          headerText={toDisplayLine(alert.title, 160)}
          headerDescription={`${alert.source} · seen ${count} time${count === 1 ? '' : 's'} · first ${formatTimestamp(receivedAt)}`}
        >
          <SpaceBetween size="s">
            {resolvedAt !== undefined && (
              <StatusIndicator type="success">
                resolved at the source <Time at={resolvedAt} />
              </StatusIndicator>
            )}
            {alert.description !== undefined && <TextBlock text={alert.description} label="Alert description" />}
            <KeyValuePairs
              columns={3}
              items={Object.entries(alert.labels).map(([name, value]) => ({
                label: toDisplayLine(name, 80),
                value: <InlineText text={value} />,
              }))}
            />
            {alert.link !== undefined && (
              <Box color="text-body-secondary">
                Source URL: <span className="mg-code">{toDisplayLine(alert.link, 500)}</span>
              </Box>
            )}
            <Button iconName="download" onClick={() => void download(id)}>
              Download raw payload
            </Button>
          </SpaceBetween>
        </ExpandableSection>
      ))}
      {shown.length < incident.alerts && (
        <Box color="text-body-secondary">
          Showing {shown.length} of {incident.alerts} alerts
        </Box>
      )}
      {shown.length < alerts.length && <Button onClick={() => setLimit(limit + alertsPerPage)}>Show more</Button>}
    </SpaceBetween>
  );
}
