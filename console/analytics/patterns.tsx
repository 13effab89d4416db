import Box from '@cloudscape-design/components/box';
import SpaceBetween from '@cloudscape-design/components/space-between';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import type { ReactNode } from 'react';
import type { Comparison, PatternReport, StrategyResult } from '../../src/contracts/api/analytics.ts';
import type { Dataset } from '../../src/contracts/learning/episode.ts';
import { describeChance, formatRecord, formatSeconds } from '../../src/views/learning/format.ts';
import { useReport } from '../api/analytics.ts';
import { DataTable } from '../components/data-table.tsx';
import { RouterLink } from '../components/router-link.tsx';
import { QueryContent } from '../components/section.tsx';
import { Time } from '../components/time.tsx';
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
              latestIncidents.map(({ id, title, openedAt }) => (
                <div key={id}>
                  <RouterLink href={`/incidents/${encodeURIComponent(id)}`}>
                    <InlineText text={title} />
                  </RouterLink>
                  <Box variant="small" display="block">
                    <Time at={openedAt} />
                  </Box>
                </div>
              )),
          }}
        />
      )}
    </QueryContent>
  );
}

/** Shows where and when causes cluster, and compares the fixes of each cause. */
export function Patterns({ dataset, days }: { dataset: Dataset; days: string }): ReactNode {
  const query = useReport('get-patterns', { query: { dataset, days } });
  return (
    <QueryContent query={query} label="Patterns" lines={8}>
      {(report) => (
        <SpaceBetween size="l">
          <DataTable
            title="Patterns"
            description={describeScope(report)}
            empty="Nothing stands out from chance"
            items={report.patterns.filter(({ kind }) => kind !== 'strategy')}
            columns={{ Cause: ({ cause }) => getCauseTitle(report, cause), Pattern: ({ message }) => message }}
          />
          <DataTable
            title="Fixes compared"
            description="A fix that is tried second gets the harder cases, so it can look worse than it is."
            empty="No cause has results for two fixes"
            items={report.comparisons}
            columns={{
              Cause: ({ cause }) => getCauseTitle(report, cause),
              Fix: ({ first }) => renderResult(first),
              'Compared with': ({ second }) => renderResult(second),
              Difference: renderChance,
            }}
          />
        </SpaceBetween>
      )}
    </QueryContent>
  );
}

const describeScope = ({ isTruncated, episodes }: PatternReport): string =>
  `Where and when a cause occurs too often to be chance, from ${isTruncated ? 'the latest ' : ''}${pluralize(episodes, 'attempt')}.`;

const getCauseTitle = ({ library }: PatternReport, cause: string): string =>
  library.find((item) => item.cause === cause)?.causeTitle ?? cause;

const renderChance = ({ isSignificant }: Comparison): ReactNode => (
  <StatusIndicator type={isSignificant ? 'info' : 'stopped'} wrapText={false}>
    {describeChance(isSignificant)}
  </StatusIndicator>
);

const renderResult = (result: StrategyResult): ReactNode => (
  <>
    <InlineText text={result.title} />
    <Box variant="small" display="block">
      Worked {formatRecord(result, result.attempts)}
      {result.medianSeconds !== null && `, median ${formatSeconds(result.medianSeconds)}`}
    </Box>
  </>
);
