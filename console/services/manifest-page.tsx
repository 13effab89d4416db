import Header from '@cloudscape-design/components/header';
import LineChart from '@cloudscape-design/components/line-chart';
import Select from '@cloudscape-design/components/select';
import SpaceBetween from '@cloudscape-design/components/space-between';
import Table from '@cloudscape-design/components/table';
import { type ReactNode, useState } from 'react';
import { useParams } from 'wouter';
import type { ManifestStatus } from '../../src/contracts/api/services.ts';
import type { ProbeRunRecord } from '../../src/contracts/probes/schedule.ts';
import { formatSummary } from '../../src/views/probes/report.ts';
import { formatRunKind } from '../../src/views/probes/runs.ts';
import { useManifests, useRuns } from '../api/services.ts';
import { RouterLink } from '../components/router-link.tsx';
import { EmptyState, LoadMore, QueryContent, Section } from '../components/section.tsx';
import { formatTimestamp } from '../view-models/format.ts';
import { DeleteButton, EditButton } from './actions.tsx';
import { getRunPath, listSamples } from './service-table.tsx';
import { ManifestSection } from './services-page.tsx';

/** The status, latency and runs of one manifest. */
export function ManifestPage(): ReactNode {
  const { manifest: name = '' } = useParams();
  const manifest = useManifests().data?.find((item) => item.name === name);
  const query = useRuns(name);
  const actions = (
    <SpaceBetween direction="horizontal" size="xs">
      <EditButton manifest={name} />
      <DeleteButton manifest={name} />
    </SpaceBetween>
  );
  return (
    <SpaceBetween size="l">
      <Header variant="h1" actions={manifest && actions}>
        {name}
      </Header>
      {manifest && <ManifestSection title="Services" manifest={manifest} />}
      {manifest && <LatencyChart manifest={manifest} runs={query.data ?? []} />}
      <Section title="Runs" description="Scheduled runs that find nothing new keep their report only briefly.">
        <QueryContent query={query} label="Runs">
          {(runs) => <RunTable runs={runs} />}
        </QueryContent>
        <LoadMore query={query} />
      </Section>
    </SpaceBetween>
  );
}

function LatencyChart({ manifest, runs }: { manifest: ManifestStatus; runs: readonly ProbeRunRecord[] }): ReactNode {
  const options = (manifest.latest?.services ?? []).map(({ name }) => ({ value: name }));
  const [selected = options[0]?.value ?? '', select] = useState<string>();
  const data = listSamples(runs, selected).flatMap(({ at, latencyMs }) =>
    latencyMs === undefined ? [] : { x: new Date(at), y: latencyMs },
  );
  const formatLatency = (ms: number) => `${ms} ms`;
  return (
    <Section
      title="Latency"
      description="The slowest successful network probe of each run."
      actions={
        <Select
          ariaLabel="Service"
          filteringType="auto"
          filteringAriaLabel="Find a service"
          options={options}
          selectedOption={{ value: selected }}
          onChange={({ detail }) => select(detail.selectedOption.value)}
        />
      }
    >
      <LineChart<Date>
        ariaLabel={`Latency of ${selected}`}
        height={200}
        hideFilter
        hideLegend
        xScaleType="time"
        xTickFormatter={(at) => formatTimestamp(at.toISOString()).replace(' ', '\n')}
        yTickFormatter={formatLatency}
        series={data.length > 1 ? [{ type: 'line', title: selected, data, valueFormatter: formatLatency }] : []}
        empty={<EmptyState title="Fewer than two successful probes" />}
      />
    </Section>
  );
}

const RunTable = ({ runs }: { runs: readonly ProbeRunRecord[] }): ReactNode => (
  <Table
    variant="embedded"
    trackBy="id"
    ariaLabels={{ tableLabel: 'Runs' }}
    items={runs}
    empty={<EmptyState title="No runs yet">Scheduled and manual probes appear here.</EmptyState>}
    columnDefinitions={[
      {
        header: 'Time',
        isRowHeader: true,
        cell: (run) =>
          run.summary && run.files.length === 0 ? (
            formatTimestamp(run.at)
          ) : (
            <RouterLink href={getRunPath(run)}>{formatTimestamp(run.at)}</RouterLink>
          ),
      },
      { header: 'Kind', cell: formatRunKind },
      { header: 'Result', cell: ({ summary, status }) => (summary ? formatSummary({ summary }) : `run ${status}`) },
      { header: 'Issues', cell: ({ summary }) => summary?.issues ?? '-' },
    ]}
  />
);
