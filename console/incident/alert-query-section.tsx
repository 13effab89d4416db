import Box from '@cloudscape-design/components/box';
import Link from '@cloudscape-design/components/link';
import SpaceBetween from '@cloudscape-design/components/space-between';
import Spinner from '@cloudscape-design/components/spinner';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import { type ReactNode, Suspense } from 'react';
import type { AlertQueryResult } from '../../src/contracts/alerts/query.ts';
import type { IncidentDetails } from '../../src/contracts/api/incidents.ts';
import type { MetricChart } from '../../src/contracts/diagnosis/impact.ts';
import { describeOnset } from '../../src/views/alerts/query.ts';
import { Section } from '../components/section.tsx';
import { Message, TextBlock } from '../components/untrusted-text.tsx';
import { listAlertQueries, toQueryChart } from '../view-models/incident-chart.ts';
import { toDisplayLine } from '../view-models/text.ts';
import { MetricFigure } from './incident-chart.tsx';

/** Shows the alerts' own queries, and charts those that the incident's chart does not show. */
export function AlertQuerySection({ details }: { details: IncidentDetails }): ReactNode {
  const queries = listAlertQueries(details);
  if (queries.length === 0) return null;
  const shown = details.reading?.query?.alert;
  return (
    <Section title={queries.length === 1 ? 'Alert query' : 'Alert queries'} description="At the time of the diagnosis.">
      <SpaceBetween size="l">
        {queries.map((query) => {
          const { alert, title, result, gap } = query;
          return (
            <SpaceBetween key={alert} size="xs">
              {result && (
                <QueryResult title={title} result={result} chart={alert === shown ? undefined : toQueryChart(query)} />
              )}
              {gap !== undefined && (
                <StatusIndicator type="warning">
                  <Message text={result ? gap : `The query of ${title} could not be run. ${gap}`} maxLength={1000} />
                </StatusIndicator>
              )}
            </SpaceBetween>
          );
        })}
      </SpaceBetween>
    </Section>
  );
}

function QueryResult({
  title,
  result: { source, rule, omitted, violation, link },
  chart,
}: {
  title: string;
  result: AlertQueryResult;
  chart: MetricChart | undefined;
}): ReactNode {
  const query = rule.measures[0]?.query ?? '';
  return (
    <SpaceBetween size="xs">
      {chart && (
        <Suspense fallback={<Spinner />}>
          <MetricFigure chart={chart} />
        </Suspense>
      )}
      <TextBlock text={query} label={`Query of ${toDisplayLine(title)}`} />
      <Box color="text-body-secondary">
        {violation && <Message text={`${describeOnset(violation)} `} />}
        {omitted !== undefined && `${omitted} more series are not shown. `}
        {rule.origin === 'alert' && 'The query is taken from the alert, because the source does not list its rule. '}
        {link !== undefined && /^https?:\/\//.test(link) && (
          <Link external href={link} variant="primary">
            Open in {source}
          </Link>
        )}
      </Box>
    </SpaceBetween>
  );
}
