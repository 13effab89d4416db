import SpaceBetween from '@cloudscape-design/components/space-between';
import StatusIndicator, { type StatusIndicatorProps } from '@cloudscape-design/components/status-indicator';
import { useQuery } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import type { ChangeVerdict, ReleaseVerdict } from '../../src/contracts/releases/verdict.ts';
import { capitalize } from '../../src/text/text.ts';
import { describeVerdict, listChangeVerdicts } from '../../src/views/releases/verdict.ts';
import { listMeasurementRows } from '../../src/views/remediation/measurement-rows.ts';
import { api } from '../api/client.ts';
import { refreshIntervalMs } from '../app/event-stream-provider.tsx';
import { RouterLink } from '../components/router-link.tsx';
import { LazyDetails, QueryContent } from '../components/section.tsx';
import { InlineText, Sentence } from '../components/untrusted-text.tsx';
import { MeasurementTable } from '../incident/measurements-section.tsx';

const tones: Record<ReleaseVerdict, StatusIndicatorProps.Type> = {
  pending: 'in-progress',
  healthy: 'success',
  worse: 'error',
  not_measured: 'stopped',
};

/** Shows the verdict on each release that a change is part of, and its measurements on request. */
export function ReleaseVerdicts({ verdicts }: { verdicts: readonly ChangeVerdict[] }): ReactNode {
  const labels = listChangeVerdicts(verdicts);
  return verdicts.map(({ release, verdict }, index) => (
    <div key={release}>
      <StatusIndicator type={tones[verdict]}>
        <InlineText text={capitalize(labels[index] ?? '')} />
      </StatusIndicator>
      <LazyDetails title="What was measured">{() => <ReleaseDetails id={release} verdict={verdict} />}</LazyDetails>
    </div>
  ));
}

function ReleaseDetails({ id, verdict }: { id: string; verdict: ReleaseVerdict }): ReactNode {
  const query = useQuery({
    queryKey: ['release', id, verdict],
    queryFn: ({ signal }) => api.call('get-release', { params: { release: id }, signal }),
    refetchInterval: ({ state }) => state.data?.verdict === 'pending' && refreshIntervalMs,
  });
  return (
    <QueryContent query={query} label="The release" lines={2}>
      {(release) => {
        const rows = release.verification ? listMeasurementRows(release.verification) : [];
        return (
          <SpaceBetween size="xs">
            <Sentence text={describeVerdict(release)} maxLength={800} />
            {release.incident && (
              <RouterLink href={`/incidents/${encodeURIComponent(release.incident)}`}>Open its incident</RouterLink>
            )}
            {rows.length > 0 && <MeasurementTable title={release.resource.name} change="release" rows={rows} />}
          </SpaceBetween>
        );
      }}
    </QueryContent>
  );
}
