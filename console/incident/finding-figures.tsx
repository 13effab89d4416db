import Spinner from '@cloudscape-design/components/spinner';
import { lazy, type ReactNode, Suspense } from 'react';
import type { IncidentDetails } from '../../src/contracts/api/incidents.ts';
import type { AnalysisResult, Finding } from '../../src/contracts/diagnosis/diagnosis.ts';
import { formatTarget } from '../view-models/format.ts';

const GraphFigure = lazy(() => import('./graph-figure.tsx').then((module) => ({ default: module.GraphFigure })));
const MetricFigure = lazy(() => import('./metric-figure.tsx').then((module) => ({ default: module.MetricFigure })));

const toKey = ({ cause, object, evidence }: Pick<AnalysisResult, 'cause' | 'object' | 'evidence'>): string =>
  [cause.id, formatTarget(object), ...evidence.map(({ message }) => message)].join('\n');

/** Shows the dependency graph and the metrics of a finding, if it has them. */
export function FindingFigures({
  finding,
  records,
}: {
  finding: Finding;
  records: IncidentDetails['findings'];
}): ReactNode {
  const key = toKey(finding);
  // Records of earlier diagnoses are kept too, so the rank does not identify one.
  const record = records.find(({ analysis, graph, chart }) => (graph ?? chart) && toKey(analysis) === key);
  return (
    <Suspense fallback={<Spinner />}>
      {record?.graph && <GraphFigure graph={record.graph} />}
      {record?.chart && <MetricFigure chart={record.chart} />}
      {record?.relatedCharts?.map((chart) => (
        <MetricFigure key={chart.title} chart={chart} />
      ))}
    </Suspense>
  );
}
