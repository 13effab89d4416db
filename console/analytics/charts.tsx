import BarChart from '@cloudscape-design/components/bar-chart';
import Box from '@cloudscape-design/components/box';
import Container from '@cloudscape-design/components/container';
import KeyValuePairs from '@cloudscape-design/components/key-value-pairs';
import LineChart from '@cloudscape-design/components/line-chart';
import type { ReactNode } from 'react';
import { type MetricsReport, type PeriodMetrics, Phase } from '../../src/contracts/api/analytics.ts';
import { attemptLabels } from '../../src/views/incidents/lifecycle.ts';
import { formatRate, formatSeconds, type KeyMetric } from '../../src/views/learning/format.ts';
import { formatCost, formatUsd } from '../../src/views/llm/cost.ts';
import { useReport } from '../api/analytics.ts';
import { EmptyState, QueryContent, Section } from '../components/section.tsx';
import { pluralize } from '../view-models/format.ts';

interface ChartProps {
  report: MetricsReport;
}

const dayFormat = new Intl.DateTimeFormat('en', { month: 'short', day: 'numeric', timeZone: 'UTC' });
/** The space does not break, so that crowded axes skip labels and do not wrap them. */
const formatDay = (day: string): string => dayFormat.format(new Date(day)).replace(' ', '\u00a0');
const formatWholeNumber = (value: number): string => (Number.isInteger(value) ? String(value) : '');
const getInterval = ({ intervalDays }: MetricsReport): string => (intervalDays === 1 ? 'UTC day' : 'week');
const chartDefaults = {
  height: 220,
  hideFilter: true,
  xScaleType: 'categorical',
  empty: <EmptyState title="No data in this period" />,
  i18nStrings: { legendAriaLabel: 'Legend', detailPopoverDismissAriaLabel: 'Close' },
} as const;

/** Shows headline numbers, each with a note. */
export function KeyMetrics({ metrics }: { metrics: readonly KeyMetric[] }): ReactNode {
  const items = metrics.map(([label, value, note]) => ({
    label,
    value: (
      <>
        <Box fontSize="heading-xl">{value}</Box>
        <Box variant="small">{note}</Box>
      </>
    ),
  }));
  return (
    <Container>
      <KeyValuePairs columns={3} minColumnWidth={140} items={items} />
    </Container>
  );
}

const outcomes = [
  { key: 'recovered', title: attemptLabels.success.name, color: '#2ea597' },
  { key: 'looksHealthy', title: attemptLabels.looks_healthy.name, color: '#67a353' },
  { key: 'mitigations', title: attemptLabels.mitigated.name, color: '#8456ce' },
  { key: 'failures', title: attemptLabels.failure.name, color: '#d63f38' },
  { key: 'unknown', title: attemptLabels.unknown.name, color: '#b2911c' },
  { key: 'notRun', title: attemptLabels.not_run.name, color: '#8c8c94' },
  { key: 'fixedAnotherWay', title: 'fixed another way', color: '#688ae8' },
] as const;

const countOutcome = (metrics: PeriodMetrics, key: (typeof outcomes)[number]['key']): number =>
  key === 'recovered' ? metrics.successes - metrics.looksHealthy : metrics[key];

/** Charts how the attempted fixes ended. */
export const OutcomeChart = ({ report }: ChartProps): ReactNode => (
  <Section title="Outcomes" description={`Attempted fixes per ${getInterval(report)}.`}>
    <BarChart
      {...chartDefaults}
      ariaLabel="Outcomes"
      stackedBars
      xTickFormatter={formatDay}
      yTickFormatter={formatWholeNumber}
      series={outcomes
        .filter(({ key }) => countOutcome(report, key) > 0)
        .map(({ key, title, color }) => ({
          type: 'bar',
          title,
          color,
          data: report.series.map((point) => ({ x: point.day, y: countOutcome(point, key) })),
        }))}
    />
  </Section>
);

/** Charts the time to recovery by phase. */
export const RecoveryChart = ({ report }: ChartProps): ReactNode => (
  <Section
    title="Time to recovery by phase"
    description="Mean minutes until a fix has ended the symptoms. Other includes earlier attempts."
  >
    <BarChart
      {...chartDefaults}
      ariaLabel="Time to recovery by phase"
      stackedBars
      xTickFormatter={formatDay}
      series={Phase.options
        .filter((phase) => report.phaseSeconds[phase] !== null)
        .map((phase) => ({
          type: 'bar',
          title: `${phase} (${formatSeconds(report.phaseSeconds[phase])})`,
          data: report.series.map(({ day, phaseSeconds }) => ({ x: day, y: (phaseSeconds[phase] ?? 0) / 60 })),
          valueFormatter: (minutes: number) => formatSeconds(minutes * 60),
        }))}
    />
  </Section>
);

const trends = [
  { key: 'successRate', title: 'Success rate' },
  { key: 'meanConfidence', title: 'Confidence' },
  { key: 'reflectionQuality', title: 'Review quality' },
] as const;

/** Charts the success rate, confidence and review quality over time. */
export function TrendChart({ report }: ChartProps): ReactNode {
  const series = trends.map(({ key, title }) => ({
    type: 'line' as const,
    title,
    valueFormatter: formatRate,
    data: report.series.flatMap(({ day: x, [key]: y }) => (y === null ? [] : [{ x, y }])),
  }));
  return (
    <Section title="Learning trends" description={`Means per ${getInterval(report)}.`}>
      <LineChart
        {...chartDefaults}
        ariaLabel="Learning trends"
        series={series.filter(({ data }) => data.length > 1)}
        empty={<EmptyState title="Not enough history for a trend" />}
        xDomain={report.series.map(({ day }) => day)}
        yDomain={[0, 1]}
        xTickFormatter={formatDay}
        yTickFormatter={formatRate}
      />
    </Section>
  );
}

/** Compares the confidence of plans with how often they worked. */
export function CalibrationChart({ report: { calibration } }: ChartProps): ReactNode {
  const toSeries = (title: string, key: 'meanConfidence' | 'successRate') => ({
    type: 'bar' as const,
    title,
    valueFormatter: formatRate,
    data: calibration.map((bucket) => ({
      x: `${formatRate(bucket.from)}+\n${pluralize(bucket.attempts, 'plan')}`,
      y: bucket[key],
    })),
  });
  const series = [
    toSeries('Stated confidence', 'meanConfidence'),
    { ...toSeries('Ended the symptom', 'successRate'), color: outcomes[0].color },
  ];
  return (
    <Section
      title="Confidence and results"
      description="Plans by stated confidence. Equal bars mean that it was accurate."
    >
      <BarChart
        {...chartDefaults}
        ariaLabel="Confidence and results"
        series={calibration.length > 0 ? series : []}
        yDomain={[0, 1]}
        yTickFormatter={formatRate}
      />
    </Section>
  );
}

/** Charts the daily cost of each model tier. */
export function CostChart({ days }: { days: string }): ReactNode {
  const query = useReport('get-llm-usage', { query: { days } });
  return (
    <Section title="LLM cost" description="Actual calls per UTC day, whichever history is selected.">
      <QueryContent query={query} label="LLM cost">
        {(report) => (
          <BarChart
            {...chartDefaults}
            ariaLabel="LLM cost"
            stackedBars
            xTickFormatter={formatDay}
            yTickFormatter={formatUsd}
            empty={<EmptyState title="No priced LLM calls in this period" />}
            series={(['cheap', 'strong'] as const)
              .filter((tier) => report.usage[tier].costUsd > 0)
              .map((tier) => ({
                type: 'bar',
                title: `${tier} model (${formatCost(report.usage[tier])})`,
                data: report.days.map(({ day, usage }) => ({ x: day, y: usage[tier].costUsd })).reverse(),
                valueFormatter: formatUsd,
              }))}
          />
        )}
      </QueryContent>
    </Section>
  );
}
