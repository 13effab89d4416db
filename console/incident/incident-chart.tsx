import { lazy, type ReactNode, Suspense } from 'react';
import type { IncidentDetails } from '../../src/contracts/api/incidents.ts';
import type { AuditEntry } from '../../src/contracts/incidents/audit-log.ts';
import { LoadingSkeleton, Section } from '../components/section.tsx';
import { useNowInstant } from '../components/time.tsx';
import { buildIncidentChart } from '../view-models/incident-chart.ts';

/** The chart library is large, so it loads with the first chart. */
export const MetricFigure = lazy(() => import('./metric-figure.tsx').then((m) => ({ default: m.MetricFigure })));

/** Shows the symptom over time, with changes and attempts marked. */
export function IncidentChart({ details, log }: { details: IncidentDetails; log: readonly AuditEntry[] }): ReactNode {
  const picture = buildIncidentChart(details, log, useNowInstant());
  if (picture === undefined) return null;
  const { chart, marks } = picture;
  return (
    <Section title="Symptom over time">
      <Suspense fallback={<LoadingSkeleton label="the chart" lines={6} />}>
        <MetricFigure chart={chart} marks={marks} />
      </Suspense>
    </Section>
  );
}
