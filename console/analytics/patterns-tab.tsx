import Box from '@cloudscape-design/components/box';
import SpaceBetween from '@cloudscape-design/components/space-between';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import type { ReactNode } from 'react';
import type { Pattern, PatternReport, StrategyResult } from '../../src/contracts/api/analytics.ts';
import type { Dataset } from '../../src/contracts/learning/episode.ts';
import { formatPValue, formatRate, formatRecord, formatSeconds } from '../../src/contracts/learning/format.ts';
import { useReport } from '../api/analytics.ts';
import { QueryContent } from '../components/section.tsx';
import { InlineText } from '../components/untrusted-text.tsx';
import { pluralize } from '../view-models/format.ts';
import { IncidentLink, ReportTable } from './report-table.tsx';

/** Shows significant patterns, strategy comparisons and the best fix for each cause. */
export function PatternsTab({ dataset, days }: { dataset: Dataset; days: string }): ReactNode {
  const query = useReport('get-patterns', { query: { dataset, days } });
  return (
    <QueryContent query={query} label="Patterns" lines={8}>
      {(report) => (
        <SpaceBetween size="l">
          <ReportTable
            title="Significant patterns"
            description={describeMethod(report)}
            empty="No significant patterns"
            items={report.patterns}
            columns={{ Cause: ({ cause }) => cause, Pattern: ({ message }) => message, Test: renderTest }}
          />
          <ReportTable
            title="Strategy comparisons"
            description="Fixes are not assigned at random: a fix that is tried second gets the harder cases."
            empty="No cause has results for two strategies"
            items={report.comparisons}
            columns={{
              Cause: ({ cause }) => cause,
              Strategy: ({ first }) => renderResult(first),
              'Compared with': ({ second }) => renderResult(second),
              'Difference in success rate': renderTest,
            }}
          />
          <ReportTable
            title="Failure library"
            description="Each cause, with the fix that has worked best."
            empty="No episodes in this period"
            items={report.library}
            columns={{
              Cause: ({ cause }) => cause,
              Incidents: ({ incidents }) => incidents,
              'Best fix': ({ bestFix }) => (bestFix ? renderResult(bestFix) : 'None yet'),
              'Latest incidents': ({ latestIncidents }) =>
                latestIncidents.map((id) => (
                  <div key={id}>
                    <IncidentLink dataset={dataset} id={id}>
                      {id}
                    </IncidentLink>
                  </div>
                )),
            }}
          />
        </SpaceBetween>
      )}
    </QueryContent>
  );
}

const describeMethod = ({ isTruncated, episodes, tests, significanceLevel }: PatternReport): string =>
  `From ${isTruncated ? 'the latest ' : ''}${pluralize(episodes, 'episode')}, corrected for ${pluralize(tests, 'test')}. ` +
  `Random history shows a pattern at most ${formatRate(significanceLevel)} of the time.`;

const renderTest = ({ isSignificant, adjustedPValue }: Pattern): ReactNode => (
  <StatusIndicator type={isSignificant ? 'info' : 'stopped'} wrapText={false}>
    {isSignificant ? 'Significant' : 'Could be chance'}, {formatPValue(adjustedPValue)}
  </StatusIndicator>
);

const renderResult = (result: StrategyResult): ReactNode => (
  <>
    <InlineText text={result.name} />
    <Box variant="small" display="block">
      Worked {formatRecord(result)}
      {result.medianSeconds !== null && `, median ${formatSeconds(result.medianSeconds)}`}
    </Box>
  </>
);
