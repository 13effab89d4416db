import Alert from '@cloudscape-design/components/alert';
import Button from '@cloudscape-design/components/button';
import Header from '@cloudscape-design/components/header';
import SegmentedControl from '@cloudscape-design/components/segmented-control';
import SpaceBetween from '@cloudscape-design/components/space-between';
import Tabs from '@cloudscape-design/components/tabs';
import { useMutation } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { useLocation, useParams, useSearchParams } from 'wouter';
import { Dataset } from '../../src/contracts/learning/episode.ts';
import { datasetNotices } from '../../src/contracts/learning/format.ts';
import { useRefreshReports } from '../api/analytics.ts';
import { api } from '../api/client.ts';
import { useNotifications } from '../app/notifications.tsx';
import { canApprove, useCurrentUser, useSiteConfig } from '../app/session.ts';
import { AutonomyTab } from './autonomy-tab.tsx';
import { EpisodesTab } from './episodes-tab.tsx';
import { OverviewTab } from './overview-tab.tsx';
import { PatternsTab } from './patterns-tab.tsx';
import { StrategiesTab } from './strategies-tab.tsx';

const periods = ['7', '30', '90'].map((id) => ({ id, text: `${id} days` }));
const datasets = [
  { id: 'live', text: 'Live' },
  { id: 'demo', text: 'Demo' },
  { id: 'sample', text: 'Sample' },
];

/** Reports on outcomes and learning. The tab, dataset and period are part of the URL. */
export function AnalyticsPage(): ReactNode {
  const { demo } = useSiteConfig();
  const me = useCurrentUser();
  const { tab } = useParams();
  const [, navigate] = useLocation();
  const [search] = useSearchParams();
  const dataset = Dataset.safeParse(search.get('dataset')).data ?? (demo ? 'demo' : 'live');
  const days = periods.find(({ id }) => id === search.get('days'))?.id ?? '30';
  const tabs = [
    { id: 'overview', label: 'Overview', content: <OverviewTab dataset={dataset} days={days} /> },
    { id: 'patterns', label: 'Patterns', content: <PatternsTab dataset={dataset} days={days} /> },
    { id: 'strategies', label: 'Strategies', content: <StrategiesTab dataset={dataset} /> },
    { id: 'episodes', label: 'Episodes', content: <EpisodesTab dataset={dataset} /> },
    { id: 'autonomy', label: 'Autonomy', content: <AutonomyTab dataset={dataset} /> },
  ];
  const activeTab = tabs.find(({ id }) => id === tab)?.id ?? 'overview';
  const show = (changes: Record<string, string>, nextTab = activeTab) =>
    navigate(`/analytics/${nextTab}?${new URLSearchParams({ dataset, days, ...changes })}`);
  const actions = (
    <SpaceBetween direction="horizontal" size="s">
      {['overview', 'patterns'].includes(activeTab) && (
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
      {demo && canApprove(me) && <LoadSampleButton onLoaded={() => show({ dataset: 'sample' })} />}
    </SpaceBetween>
  );
  return (
    <SpaceBetween size="m">
      <Header variant="h1" actions={actions}>
        Analytics
      </Header>
      {datasetNotices[dataset] && (
        <Alert type={dataset === 'sample' ? 'warning' : 'info'}>{datasetNotices[dataset]}</Alert>
      )}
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

function LoadSampleButton({ onLoaded }: { onLoaded(): void }): ReactNode {
  const refresh = useRefreshReports();
  const { notifyError } = useNotifications();
  const load = useMutation({
    mutationFn: () => api.call('load-sample-history'),
    onSuccess: () => refresh().then(onLoaded),
    onError: (error) => notifyError('Failed to load the sample history', error),
  });
  return (
    <Button loading={load.isPending} onClick={() => load.mutate()}>
      Load sample history
    </Button>
  );
}
