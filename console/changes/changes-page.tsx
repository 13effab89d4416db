import Container from '@cloudscape-design/components/container';
import Header from '@cloudscape-design/components/header';
import SpaceBetween from '@cloudscape-design/components/space-between';
import TextFilter from '@cloudscape-design/components/text-filter';
import { useQuery } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import { useSearchParams } from 'wouter';
import { getProjectLimit } from '../../src/contracts/tenancy/project.ts';
import { toChangeReport } from '../../src/views/changes/list.ts';
import { api } from '../api/client.ts';
import { clusterQuery } from '../api/tenancy.ts';
import { refreshIntervalMs } from '../app/event-stream-provider.tsx';
import { useCurrentUser } from '../app/session.ts';
import { FilterSelect } from '../components/filter-select.tsx';
import { EmptyState, QueryContent } from '../components/section.tsx';
import { toDisplayLine } from '../view-models/text.ts';
import { ChangeList } from './change-list.tsx';

const periods = [
  { value: '1', label: 'Last hour' },
  { value: '6', label: 'Last 6 hours' },
  { value: '24', label: 'Last 24 hours' },
  { value: '168', label: 'Last 7 days' },
];

/** Lists the recent changes of a cluster or an AWS Region. The filter is stored in the URL. */
export function ChangesPage(): ReactNode {
  const [params, setParams] = useSearchParams();
  const clusters = useQuery(clusterQuery);
  const { items = [], awsHistories = [] } = clusters.data ?? {};
  const ids = [...new Set([params.get('cluster') || [], items.map(({ id }) => id), awsHistories].flat())];
  const [cluster] = ids;
  const isRegion = awsHistories.some((id) => id === cluster);
  // A project that has only some namespaces cannot list the changes of the whole cluster.
  const ownNamespace = getProjectLimit(useCurrentUser()) && items.find(({ id }) => id === cluster)?.namespaces?.[0];
  const namespace = isRegion ? undefined : params.get('namespace') || ownNamespace;
  const hours = periods.find(({ value }) => value === params.get('hours'))?.value ?? '24';
  const [typed, setTyped] = useState(params.get('namespace') ?? '');
  const set = (name: string) => (value: string) =>
    setParams({ ...Object.fromEntries(params), [name]: value.trim() }, { replace: true });
  const changes = useQuery({
    queryKey: ['changes', cluster, namespace, hours],
    async queryFn({ signal }) {
      const from = new Date(Date.now() - Number(hours) * 3_600_000).toISOString();
      const query = { cluster, from, namespace };
      return toChangeReport(await api.call('list-changes', { query, signal }));
    },
    enabled: cluster !== undefined && !clusters.isPending,
    refetchInterval: refreshIntervalMs,
  });
  return (
    <Container
      header={
        <Header variant="h1" description="Newest first. The history leaves out Secrets and some other kinds.">
          Changes
        </Header>
      }
    >
      {cluster === undefined ? (
        <QueryContent query={clusters} label="Clusters">
          {() => <EmptyState title="No clusters are connected" />}
        </QueryContent>
      ) : (
        <SpaceBetween size="m">
          <div className="mg-filter mg-filter-flush">
            <FilterSelect
              label={awsHistories.length > 0 ? 'Cluster or Region' : 'Cluster'}
              options={ids.toSorted().map((value) => ({ value, label: toDisplayLine(value, 80) }))}
              value={cluster}
              onSelect={set('cluster')}
            />
            <FilterSelect label="Period" options={periods} value={hours} onSelect={set('hours')} />
            <div className="mg-filter-text">
              <TextFilter
                disabled={isRegion}
                filteringText={isRegion ? '' : typed}
                filteringAriaLabel="Namespace"
                filteringPlaceholder={ownNamespace ?? 'Any namespace'}
                onChange={({ detail }) => setTyped(detail.filteringText)}
                onDelayedChange={({ detail }) => set('namespace')(detail.filteringText)}
              />
            </div>
          </div>
          <QueryContent query={changes} label="Changes">
            {(report) => <ChangeList report={report} initialCount={20} />}
          </QueryContent>
        </SpaceBetween>
      )}
    </Container>
  );
}
