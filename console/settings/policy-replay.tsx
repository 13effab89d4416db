import Alert from '@cloudscape-design/components/alert';
import Box from '@cloudscape-design/components/box';
import Header from '@cloudscape-design/components/header';
import Link from '@cloudscape-design/components/link';
import SpaceBetween from '@cloudscape-design/components/space-between';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import { useQuery } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import { type PolicyOutcome, verdictLabels } from '../../src/contracts/api/policy.ts';
import { describeReplay, type ReplayReport, runReplay } from '../../src/contracts/api/policy-replay.ts';
import { Policy } from '../../src/contracts/remediation/policy.ts';
import { api, toApiError } from '../api/client.ts';
import { type Columns, Rows } from '../components/data-table.tsx';
import { ErrorAlert } from '../components/section.tsx';
import { InlineText } from '../components/untrusted-text.tsx';

/** The replay repeats after each edit. The CLI covers longer histories. */
const maxIncidents = 1000;

/** Returns why the server would refuse a policy. Other failures are left for the replay to show. */
export async function findPolicyError(text: string): Promise<string | undefined> {
  try {
    await api.call('replay-policy', { body: { policy: JSON.parse(text), limit: 1 } });
    return undefined;
  } catch (thrown) {
    const error = toApiError(thrown);
    return error.status === 400 ? `${error.message}. ${error.hint}` : undefined;
  }
}

/** Replays a valid draft. Changing the text cancels the replay. */
export function usePolicyReplay(text: string, enabled: boolean) {
  const [done, setDone] = useState(0);
  const { data, error, isLoading } = useQuery({
    queryKey: ['policy-replay', text],
    enabled,
    gcTime: 0,
    staleTime: Number.POSITIVE_INFINITY,
    retry: false,
    queryFn: ({ signal }) =>
      runReplay(Policy.parse(JSON.parse(text)), {
        maxIncidents,
        fetchPage: (body) => api.call('replay-policy', { body, signal }),
        onProgress: setDone,
      }).finally(() => setDone(0)),
  });
  return { report: data, error, done, isRunning: isLoading };
}

/** Shows the progress and result of a replay. */
export function PolicyReplay({ report, error, done, isRunning }: ReturnType<typeof usePolicyReplay>): ReactNode {
  return (
    <SpaceBetween size="s">
      <Header
        variant="h3"
        description="Compares the draft with the saved policy. Earned autonomy and band overrides are not included."
      >
        Effect on past incidents
      </Header>
      <div role="status">
        {isRunning && <StatusIndicator type="loading">Replaying: {done} incidents so far</StatusIndicator>}
        {error && <ErrorAlert type="warning" header="The replay failed" error={error} />}
        {report && (
          <Alert type={report.newlyAutoApproved > 0 ? 'warning' : 'info'}>
            {describeReplay(report).map((line) => (
              <div key={line}>{line}</div>
            ))}
          </Alert>
        )}
        {!isRunning && !error && !report && (
          <Box color="text-body-secondary">Make a valid change to see its effect.</Box>
        )}
      </div>
      {report !== undefined && report.changes.length > 0 && (
        <Rows title="Changed decisions" empty="No changes" items={report.changes} columns={columns} pageSize={5} />
      )}
    </SpaceBetween>
  );
}

const formatOutcome = ({ verdict, band }: PolicyOutcome) => `${verdictLabels[verdict]} (${band})`;

const columns: Columns<ReplayReport['changes'][number]> = {
  // A new tab keeps the draft.
  Plan: ({ incident, title }) => (
    <Link href={`/incidents/${incident}`} target="_blank">
      <InlineText text={title} maxLength={200} />
    </Link>
  ),
  'Saved policy': ({ before }) => formatOutcome(before),
  Draft: ({ after }) => formatOutcome(after),
  Reason: ({ after }) => after.reason,
};
