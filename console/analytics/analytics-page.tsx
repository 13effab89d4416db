import Alert from '@cloudscape-design/components/alert';
import Header from '@cloudscape-design/components/header';
import SegmentedControl from '@cloudscape-design/components/segmented-control';
import SpaceBetween from '@cloudscape-design/components/space-between';
import Tabs from '@cloudscape-design/components/tabs';
import type { ReactNode } from 'react';
import { useLocation, useParams, useSearchParams } from 'wouter';
import type { MetricsReport } from '../../src/contracts/api/analytics.ts';
import { Dataset } from '../../src/contracts/learning/episode.ts';
import {
  datasetNotices,
  listCostMetrics,
  listHelpMetrics,
  listLearningMetrics,
  listOutcomeMetrics,
} from '../../src/views/learning/format.ts';
import { useReport } from '../api/analytics.ts';
import { useSiteConfig } from '../app/session.ts';
import { EmptyState, QueryContent } from '../components/section.tsx';
import { CalibrationChart, CostChart, KeyMetrics, OutcomeChart, RecoveryChart, TrendChart } from './charts.tsx';
import { Episodes } from './episodes.tsx';
import { Patterns, RecurringCauses } from './patterns.tsx';
import { Strategies } from './strategies.tsx';

const periods = ['7', '30', '90'].map((id) => ({ id, text: `${id} days` }));
const datasets = [
  { id: 'live', text: 'Live' },
  { id: 'demo', text: 'Demo' },
];

/** Reports on outcomes and learning. The tab, dataset and period are part of the URL. */
export function AnalyticsPage(): ReactNode {
  const { demo } = useSiteConfig();
  const { tab } = useParams();
  const [, navigate] = useLocation();
  const [search] = useSearchParams();
  const dataset = Dataset.safeParse(search.get('dataset')).data ?? (demo ? 'demo' : 'live');
  const days = periods.find(({ id }) => id === search.get('days'))?.id ?? '30';
  const period = { dataset, days };
  const tabs = [
    { id: 'overview', label: 'Overview', content: <Overview {...period} /> },
    { id: 'fixes', label: 'Fixes', content: <Strategies dataset={dataset} /> },
    { id: 'details', label: 'Details', content: <Details {...period} /> },
  ];
  const activeTab = tabs.find(({ id }) => id === tab)?.id ?? 'overview';
  const show = (changes: Record<string, string>, nextTab = activeTab) =>
    navigate(`/analytics/${nextTab}?${new URLSearchParams({ dataset, days, ...changes })}`);
  const actions = (
    <SpaceBetween direction="horizontal" size="s">
      {activeTab !== 'fixes' && (
        <SegmentedControl
          label="Period"
          options={periods}
          selectedId={days}
          onChange={({ detail }) => show({ days: detail.selectedId })}
        />
      )}
      {(demo || dataset !== 'live') && (
        <SegmentedControl
          label="History"
          options={datasets}
          selectedId={dataset}
          onChange={({ detail }) => show({ dataset: detail.selectedId })}
        />
      )}
    </SpaceBetween>
  );
  return (
    <SpaceBetween size="m">
      <Header variant="h1" actions={actions}>
        Analytics
      </Header>
      {datasetNotices[dataset] && <Alert type="info">{datasetNotices[dataset]}</Alert>}
      <Tabs
        ariaLabel="Analytics"
        tabs={tabs}
        activeTabId={activeTab}
        onChange={({ detail }) => show({}, detail.activeTabId)}
        i18nStrings={{ scrollLeftAriaLabel: 'Scroll left', scrollRightAriaLabel: 'Scroll right' }}
      />
    </SpaceBetween>
  );
}

interface Period {
  dataset: Dataset;
  days: string;
}

function Metrics({ dataset, days, children }: Period & { children(report: MetricsReport): ReactNode }): ReactNode {
  return (
    <QueryContent query={useReport('get-learning-metrics', { query: { dataset, days } })} label="Metrics" lines={8}>
      {(report) =>
        report.episodes === 0 ? (
          <EmptyState title="No fixes in this period">Results appear after a plan has run or was rejected.</EmptyState>
        ) : (
          <div className="mg-stack">{children(report)}</div>
        )
      }
    </QueryContent>
  );
}

function Help({ dataset, days }: Period): ReactNode {
  const usage = useReport('get-llm-usage', { query: { days } }).data;
  const costs = usage ? listCostMetrics(usage) : [];
  return (
    <QueryContent query={useReport('get-help-report', { query: { dataset, days } })} label="Incidents">
      {(report) =>
        report.incidents + costs.length > 0 && <KeyMetrics metrics={[...listHelpMetrics(report), ...costs]} />
      }
    </QueryContent>
  );
}

const Overview = (period: Period): ReactNode => (
  <div className="mg-stack">
    <Help {...period} />
    <Metrics {...period}>
      {(report) => (
        <>
          <KeyMetrics metrics={listOutcomeMetrics(report)} />
          <RecurringCauses {...period} />
          <div className="mg-charts">
            <OutcomeChart report={report} />
            <RecoveryChart report={report} />
          </div>
        </>
      )}
    </Metrics>
  </div>
);

const Details = (period: Period): ReactNode => (
  <div className="mg-stack">
    <Metrics {...period}>
      {(report) => (
        <>
          <KeyMetrics metrics={listLearningMetrics(report)} />
          <div className="mg-charts">
            <TrendChart report={report} />
            <CalibrationChart report={report} />
            <CostChart days={period.days} />
          </div>
          <Patterns {...period} />
        </>
      )}
    </Metrics>
    <Episodes dataset={period.dataset} />
  </div>
);
