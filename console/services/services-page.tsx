import Alert from '@cloudscape-design/components/alert';
import Header from '@cloudscape-design/components/header';
import SpaceBetween from '@cloudscape-design/components/space-between';
import type { ReactNode } from 'react';
import type { ManifestStatus } from '../../src/contracts/api/services.ts';
import { formatSchedule } from '../../src/views/probes/runs.ts';
import { useManifests, useRuns } from '../api/services.ts';
import { RouterLink } from '../components/router-link.tsx';
import { EmptyState, QueryContent, Section } from '../components/section.tsx';
import { Time, useNow } from '../components/time.tsx';
import { EditButton, RunButton } from './actions.tsx';
import { RequestQuerySection } from './request-queries.tsx';
import { getRunPath, ServiceTable } from './service-table.tsx';

const maxDelayMinutes = 5;

/** The status of all probed services. */
export function ServicesPage(): ReactNode {
  const query = useManifests();
  return (
    <SpaceBetween size="l">
      <Header
        variant="h1"
        description="A failing probe opens an incident, and recovery closes it."
        actions={<EditButton />}
      >
        Services
      </Header>
      <QueryContent query={query} label="Services">
        {(manifests) => (
          <SpaceBetween size="l">
            {manifests.length === 0 && (
              <EmptyState title="No services are probed">An owner can add a manifest here.</EmptyState>
            )}
            {manifests.map((manifest) => (
              <ManifestSection
                key={manifest.name}
                title={manifest.name}
                manifest={manifest}
                info={<RouterLink href={`/services/${manifest.name}`}>History and settings</RouterLink>}
              />
            ))}
          </SpaceBetween>
        )}
      </QueryContent>
      <RequestQuerySection />
    </SpaceBetween>
  );
}

/** The services of one manifest. */
export function ManifestSection({
  title,
  manifest,
  info,
}: {
  title: string;
  manifest: ManifestStatus;
  info?: ReactNode;
}): ReactNode {
  const { name, latest, intervalMinutes } = manifest;
  const runs = useRuns(name).data ?? [];
  const description = (
    <>
      Runs {formatSchedule(intervalMinutes)}.{' '}
      {latest && (
        <>
          <RouterLink href={getRunPath(latest)} variant="primary">
            Latest report
          </RouterLink>
          : <Time at={latest.at} />
        </>
      )}
    </>
  );
  return (
    <Section title={title} info={info} description={description} actions={<RunButton manifest={name} />}>
      <OverdueWarning manifest={manifest} />
      <ServiceTable manifest={manifest} runs={runs} />
    </Section>
  );
}

function OverdueWarning({ manifest: { latest, updatedAt, intervalMinutes } }: { manifest: ManifestStatus }): ReactNode {
  const ageMinutes = (useNow() - Date.parse(latest?.at ?? updatedAt)) / 60_000;
  if (intervalMinutes === null || ageMinutes < intervalMinutes + maxDelayMinutes) return null;
  return (
    <Alert type="warning">
      A scheduled run is overdue, so these results may be out of date. Check the server's log.
    </Alert>
  );
}
