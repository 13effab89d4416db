import Box from '@cloudscape-design/components/box';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import type { ReactNode } from 'react';
import type { IncidentDetails } from '../../src/contracts/api/incidents.ts';
import { formatWithResource } from '../../src/views/diagnosis/observation.ts';
import { describeScanUsage } from '../../src/views/incidents/scan-usage.ts';
import { ChangesSection } from '../changes/change-list.tsx';
import { LogStoreNote } from '../components/evidence-lines.tsx';
import { Section } from '../components/section.tsx';
import { InlineText, Message } from '../components/untrusted-text.tsx';
import { formatTarget } from '../view-models/format.ts';
import { AlertQuerySection } from './alert-query-section.tsx';
import { AlertsSection } from './alerts-section.tsx';
import { EvidenceViewer } from './evidence-viewer.tsx';
import { FindingsSection } from './findings-section.tsx';
import { RelatedKnowledge } from './related-knowledge.tsx';

/** Shows the findings and the changes, what was collected and what could not be, the alerts and related documents. */
export function EvidenceTab({ details }: { details: IncidentDetails }): ReactNode {
  const { incident, evidence, scanUsage } = details;
  const { diagnosis } = incident;
  return (
    <div className="mg-stack">
      <FindingsSection details={details} />
      {details.changes && <ChangesSection report={details.changes} incident={incident} />}
      {diagnosis?.observations && (
        <Section title="What was seen" description="Errors, signals, events and changes, the most important first.">
          <ul className="mg-evidence">
            {[...new Set(diagnosis.observations.map(formatWithResource))].map((text) => (
              <li key={text}>
                <InlineText text={text} maxLength={1000} />
              </li>
            ))}
          </ul>
        </Section>
      )}
      <EvidenceViewer key={incident.id} incident={incident.id} collections={evidence} />
      {diagnosis !== undefined && diagnosis.evidenceGaps.length > 0 && (
        <Section title="Evidence gaps" description="Data that could not be read and symptoms with no known cause.">
          <ul className="mg-evidence">
            {diagnosis.evidenceGaps.map(({ source, reason, observations = [] }) => (
              <li key={`${source} ${reason}`}>
                <StatusIndicator type="warning">
                  <InlineText text={source} />
                </StatusIndicator>
                <Message text={reason} />
                {observations.map(({ from, message }) => (
                  <InlineText key={`${from} ${message}`} text={`${from}: ${message}`} />
                ))}
                <LogStoreNote stored={observations.find(({ stored }) => stored)?.stored} />
              </li>
            ))}
          </ul>
        </Section>
      )}
      {incident.unrelated !== undefined && (
        <Section
          title={`Unhealthy elsewhere (${incident.unrelated.count})`}
          description="The highest-ranked problems with no known link to this incident. They are not ruled out."
        >
          <ul className="mg-evidence">
            {incident.unrelated.examples.map(({ object, cause }) => (
              <li key={`${formatTarget(object)} ${cause.id}`}>
                <InlineText text={`${formatTarget(object)}: ${cause.title}`} />
              </li>
            ))}
          </ul>
        </Section>
      )}
      <AlertsSection details={details} />
      <AlertQuerySection details={details} />
      <RelatedKnowledge details={details} />
      {scanUsage && <Box color="text-body-secondary">Read cost: {describeScanUsage(scanUsage)}</Box>}
    </div>
  );
}
