import Alert from '@cloudscape-design/components/alert';
import Box from '@cloudscape-design/components/box';
import Container from '@cloudscape-design/components/container';
import Header from '@cloudscape-design/components/header';
import KeyValuePairs from '@cloudscape-design/components/key-value-pairs';
import SegmentedControl from '@cloudscape-design/components/segmented-control';
import SpaceBetween from '@cloudscape-design/components/space-between';
import { type ReactNode, useState } from 'react';
import type { LlmUsageReport } from '../../src/contracts/api/llm.ts';
import { connectionTestId, type LlmTotals } from '../../src/contracts/llm/call.ts';
import { formatRate } from '../../src/views/learning/format.ts';
import { formatCost, formatUsd } from '../../src/views/llm/cost.ts';
import { useReport } from '../api/analytics.ts';
import { DataTable } from '../components/data-table.tsx';
import { RouterLink } from '../components/router-link.tsx';
import { QueryContent, Section } from '../components/section.tsx';
import { formatCount, pluralize } from '../view-models/format.ts';
import { BudgetBars } from './calls.tsx';

const periods = [
  { id: '1', text: 'Today' },
  { id: '7', text: '7 days' },
  { id: '30', text: '30 days' },
  { id: '90', text: '90 days' },
];

/** Reports tokens and cost by tier, incident and day, compared with using the strong model for every call. */
export function LlmUsage(): ReactNode {
  const [days, setDays] = useState('7');
  const query = useReport('get-llm-usage', { query: { days } });
  const period = (
    <SegmentedControl
      label="Period"
      options={periods}
      selectedId={days}
      onChange={({ detail }) => setDays(detail.selectedId)}
    />
  );
  return (
    <>
      <Header
        description="Costs are estimated from list prices, or from yours in the llm setting. Days are in UTC."
        actions={period}
      >
        Usage
      </Header>
      <QueryContent query={query} label="LLM usage" lines={8}>
        {(report) => (report.usage.total.calls === 0 ? 'No LLM calls in this period.' : <Report report={report} />)}
      </QueryContent>
    </>
  );
}

function Report({ report: { usage, budget, days, questions, incidents } }: { report: LlmUsageReport }): ReactNode {
  const { total } = usage;
  const figures = {
    Cost: formatCost(total),
    'Saved by the cheap model': formatSavings(total),
    ...(questions.total.calls > 0 && { 'Questions without an incident': formatCost(questions.total) }),
    Calls: formatCount(total.calls),
    Tokens: formatCount(total.inputTokens + total.outputTokens),
  };
  return (
    <SpaceBetween size="l">
      {total.unpricedTokens > 0 && (
        <Alert>
          The costs exclude {pluralize(total.unpricedTokens, 'token')} of models that have no price. Only the token
          budget limits those models.
        </Alert>
      )}
      <Container>
        <KeyValuePairs
          columns={Object.keys(figures).length}
          minColumnWidth={150}
          items={Object.entries(figures).map(([label, value]) => ({
            label,
            value: <Box fontSize="heading-xl">{value}</Box>,
          }))}
        />
      </Container>
      {days[0] && (
        <Section title="Today's budget">
          <BudgetBars used={days[0].usage.total} limit={budget.perDay} />
        </Section>
      )}
      <UsageTable
        title="By model tier"
        heading="Tier"
        rows={[
          { name: 'cheap', ...usage.cheap },
          { name: 'strong', ...usage.strong },
        ]}
      />
      <UsageTable
        title="Most expensive incidents"
        heading="Incident"
        rows={incidents.map((item) => ({
          name:
            item.incident === connectionTestId ? (
              'Connection tests'
            ) : (
              <RouterLink href={`/incidents/${encodeURIComponent(item.incident)}/timeline`}>{item.incident}</RouterLink>
            ),
          ...item.usage.total,
        }))}
      />
      <UsageTable
        title="By day"
        heading="Day"
        rows={days.map((item) => ({ name: item.day, ...item.usage.total })).filter(({ calls }) => calls > 0)}
      />
    </SpaceBetween>
  );
}

function formatSavings({ costUsd, baselineCostUsd }: LlmTotals): string {
  const saved = baselineCostUsd - costUsd;
  return baselineCostUsd === 0 ? '–' : `${formatUsd(saved)} (${formatRate(saved / baselineCostUsd)})`;
}

interface UsageTableProps {
  title: string;
  heading: string;
  rows: (LlmTotals & { name: ReactNode })[];
}

const UsageTable = ({ title, heading, rows }: UsageTableProps): ReactNode => (
  <DataTable
    title={title}
    empty="No calls"
    items={rows}
    columns={{
      [heading]: ({ name }) => name,
      Calls: ({ calls }) => formatCount(calls),
      'Input tokens': ({ inputTokens }) => formatCount(inputTokens),
      'Output tokens': ({ outputTokens }) => formatCount(outputTokens),
      Cost: formatCost,
      'With only the strong model': ({ baselineCostUsd }) => (baselineCostUsd === 0 ? '–' : formatUsd(baselineCostUsd)),
      Saved: formatSavings,
    }}
  />
);
