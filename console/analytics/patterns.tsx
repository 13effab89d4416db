import Box from '@cloudscape-design/components/box';
import SpaceBetween from '@cloudscape-design/components/space-between';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import type { ReactNode } from 'react';
import type { Pattern, PatternReport, StrategyResult } from '../../src/contracts/api/analytics.ts';
import type { Dataset } from '../../src/contracts/learning/episode.ts';
import {
  formatFix,
  formatPValue,
  formatRate,
  formatRecord,
  formatSeconds,
} from '../../src/contracts/learning/format.ts';
import { useReport } from '../api/analytics.ts';
import { DataTable } from '../components/data-table.tsx';
import { RouterLink } from '../components/router-link.tsx';
import { QueryContent } from '../components/section.tsx';
import { InlineText } from '../components/untrusted-text.tsx';
import { pluralize } from '../view-models/format.ts';

/** Lists the causes with the most incidents, and the fix that has worked best for each. */
export function RecurringCauses({ dataset, days }: { dataset: Dataset; days: string }): ReactNode {
  const query = useReport('get-patterns', { query: { dataset, days } });
  return (
    <QueryContent query={query} label="Recurring causes">
      {({ library, patterns, isTruncated, episodes }) => (
        <DataTable
          title="Recurring causes"
          description={`Most incidents first${isTruncated ? `, from the latest ${pluralize(episodes, 'attempt')}` : ''}.`}
          empty="No causes in this period"
          items={library}
          pageSize={10}
          details={({ cause }) => {
            const found = patterns.find((item) => item.cause === cause && item.kind !== 'strategy');
            return (
              found && (
                <span className="mg-secondary">
                  <InlineText text={found.message} />
                </span>
              )
            );
          }}
          columns={{
            Cause: ({ causeTitle }) => causeTitle,
            Incidents: ({ incidents }) => incidents,
            'Best fix': ({ bestFix }) => (bestFix ? renderResult(bestFix) : 'None yet'),
            'Latest incidents': ({ latestIncidents }) =>
              latestIncidents.map((id) => (
                <div key={id}>
                  <RouterLink href={`/incidents/${encodeURIComponent(id)}`}>{id}</RouterLink>
                </div>
              )),
          }}
        />
      )}
    </QueryContent>
  );
}

/** Shows significant patterns and strategy comparisons, with their tests. */
export function Patterns({ dataset, days }: { dataset: Dataset; days: string }): ReactNode {
  const query = useReport('get-patterns', { query: { dataset, days } });
  return (
    <QueryContent query={query} label="Patterns" lines={8}>
      {(report) => (
        <SpaceBetween size="l">
          <DataTable
            title="Significant patterns"
            description={describeMethod(report)}
            empty="No significant patterns"
            items={report.patterns}
            columns={{ Cause: ({ cause }) => cause, Pattern: ({ message }) => message, Test: renderTest }}
          />
          <DataTable
            title="Strategy comparisons"
            description="Fixes are not assigned at random: a fix that is tried second gets the harder cases."
            empty="No cause has results for two strategies"
            items={report.comparisons}
            columns={{
              Cause: ({ cause }) => cause,
              Strategy: ({ first }) => renderResult(first),
              'Compared with': ({ second }) => renderResult(second),
              'Difference in recovery rate': renderTest,
            }}
          />
        </SpaceBetween>
      )}
    </QueryContent>
  );
}

const describeMethod = ({ isTruncated, episodes, tests, significanceLevel }: PatternReport): string =>
  `From ${isTruncated ? 'the latest ' : ''}${pluralize(episodes, 'attempt')}, corrected for ${pluralize(tests, 'test')}. ` +
  `Random history shows a pattern at most ${formatRate(significanceLevel)} of the time.`;

const renderTest = ({ isSignificant, adjustedPValue }: Pattern): ReactNode => (
  <StatusIndicator type={isSignificant ? 'info' : 'stopped'} wrapText={false}>
    {isSignificant ? 'Significant' : 'Could be chance'}, {formatPValue(adjustedPValue)}
  </StatusIndicator>
);

const renderResult = (result: StrategyResult): ReactNode => (
  <>
    <InlineText text={formatFix(result.name)} />
    <Box variant="small" display="block">
      Recovered {formatRecord(result)}
      {result.medianSeconds !== null && `, median ${formatSeconds(result.medianSeconds)}`}
    </Box>
  </>
);
