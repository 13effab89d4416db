import Spinner from '@cloudscape-design/components/spinner';
import { lazy, type ReactNode, Suspense } from 'react';
import type { IncidentDetails } from '../../src/contracts/api/incidents.ts';
import type { AnalysisResult, Finding } from '../../src/contracts/diagnosis/diagnosis.ts';
import { formatTarget } from '../view-models/format.ts';
import { MetricFigure } from './incident-chart.tsx';

const GraphFigure = lazy(() => import('./graph-figure.tsx').then((module) => ({ default: module.GraphFigure })));

const toKey = ({ cause, object, evidence }: Pick<AnalysisResult, 'cause' | 'object' | 'evidence'>): string =>
  [cause.id, formatTarget(object), ...evidence.map(({ message }) => message)].join('\n');

/** Shows the dependency graph and the metrics of a finding, except for the one in the incident's own chart. */
export function FindingFigures({ finding, details }: { finding: Finding; details: IncidentDetails }): ReactNode {
  const keys = (finding.mergedFrom ?? [finding]).map(toKey);
  // Records of earlier diagnoses are kept too, so the rank does not identify one.
  const record = details.findings.find(
    ({ analysis, graph, chart }) => (graph ?? chart) && keys.includes(toKey(analysis)),
  );
  const { graph, chart, relatedCharts = [] } = record ?? {};
  const shown = details.reading?.query ? undefined : details.reading?.chart;
  return (
    <Suspense fallback={<Spinner />}>
      {graph && <GraphFigure graph={graph} />}
      {[chart, ...relatedCharts].map(
        (item) => item && item.title !== shown?.title && <MetricFigure key={item.title} chart={item} />,
      )}
    </Suspense>
  );
}
