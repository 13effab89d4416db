import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import ExpandableSection from '@cloudscape-design/components/expandable-section';
import KeyValuePairs from '@cloudscape-design/components/key-value-pairs';
import SpaceBetween from '@cloudscape-design/components/space-between';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import { type ReactNode, useState } from 'react';
import type { Alert } from '../../src/contracts/alerts/alert.ts';
import type { IncidentDetails } from '../../src/contracts/api/incidents.ts';
import { describeAlert } from '../../src/views/incidents/alert-description.ts';
import { api, saveAs } from '../api/client.ts';
import { useNotifications } from '../app/notifications.tsx';
import { Section } from '../components/section.tsx';
import { Time } from '../components/time.tsx';
import { InlineText, TextBlock } from '../components/untrusted-text.tsx';
import { formatTimestamp, pluralize } from '../view-models/format.ts';
import { toDisplayLine } from '../view-models/text.ts';

const alertsPerPage = 50;

/** Lists an incident's alerts with their labels and payloads. */
export function AlertsSection({ details: { incident, alerts } }: { details: IncidentDetails }): ReactNode {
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
  if (alerts.length === 0) return null;
  return (
    <Section title={`Alerts (${incident.alerts})`}>
      <SpaceBetween size="xs">
        {shown.map(({ id, alert, receivedAt, resolvedAt, noData, count }) => (
          <ExpandableSection
            key={id}
            headerText={toDisplayLine(alert.title, 160)}
            headerDescription={`${alert.source} · seen ${pluralize(count, 'time')} · first ${formatTimestamp(receivedAt)}`}
          >
            <SpaceBetween size="s">
              {resolvedAt !== undefined && (
                <StatusIndicator type="success">
                  resolved at the source <Time at={resolvedAt} />
                </StatusIndicator>
              )}
              {noData !== undefined && (
                <StatusIndicator type="stopped">
                  stopped firing for lack of data <Time at={noData.since} />
                </StatusIndicator>
              )}
              <Description alert={alert} />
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
    </Section>
  );
}

function Description({ alert }: { alert: Alert }) {
  const text = describeAlert(alert);
  return text === undefined ? null : <TextBlock text={text} label="Alert description" />;
}
