import Alert from '@cloudscape-design/components/alert';
import Header from '@cloudscape-design/components/header';
import Link from '@cloudscape-design/components/link';
import SpaceBetween from '@cloudscape-design/components/space-between';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import { useIsFetching, useQuery } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import type { PolicyOutcome } from '../../src/contracts/api/policy.ts';
import type { SettingName } from '../../src/contracts/config/settings.ts';
import { verdictLabels } from '../../src/views/policy/labels.ts';
import { describeReplay, type ReplayReport, runReplay } from '../../src/views/policy/replay.ts';
import { api, toApiError } from '../api/client.ts';
import { useIsShown } from '../app/features.ts';
import { type Columns, Rows } from '../components/data-table.tsx';
import { ErrorAlert } from '../components/section.tsx';
import { InlineText } from '../components/untrusted-text.tsx';

/** The replay repeats after each edit. The CLI covers longer histories. */
const maxIncidents = 1000;

const typingPauseMs = 400;
const replayKey = 'policy-replay';

/** Whether a replay is running. Saving waits for it, so that the user sees its warnings first. */
export const useIsReplaying = (): boolean => useIsFetching({ queryKey: [replayKey] }) > 0;

/** Shows what a draft would have decided, if its setting has such an effect. Changing the draft cancels the replay. */
export function PolicyReplay({ name, draft }: { name: SettingName; draft: object }): ReactNode {
  const [done, setDone] = useState(0);
  const enabled = name === 'policy' || name === 'autonomy';
  const {
    data: report,
    error,
    isLoading,
  } = useQuery({
    queryKey: [replayKey, draft],
    enabled,
    gcTime: 0,
    staleTime: Number.POSITIVE_INFINITY,
    retry: false,
    queryFn: async ({ signal }) => {
      // The next keystroke cancels this replay before it has reached the server.
      await new Promise((resolve) => setTimeout(resolve, typingPauseMs));
      return runReplay(
        { [name]: draft },
        {
          maxIncidents,
          fetchPage: (body) => api.call('replay-policy', { body, signal }),
          onProgress: setDone,
        },
      ).finally(() => setDone(0));
    },
  });
  if (!enabled) return null;
  const failure = error && toApiError(error).status === 400 ? 'These rules cannot be saved' : 'The replay failed';
  return (
    <SpaceBetween size="s">
      <Header variant="h3" description="Each plan is decided again, with today's track record of its fix.">
        Effect on past incidents
      </Header>
      <div role="status">
        {isLoading && <StatusIndicator type="loading">Replaying: {done} incidents so far</StatusIndicator>}
        {error && <ErrorAlert type="warning" header={failure} error={error} />}
        {report && (
          <Alert type={report.newlyAutoApproved > 0 || report.warnings.length > 0 ? 'warning' : 'info'}>
            {describeReplay(report).map((line) => (
              <div key={line}>{line}</div>
            ))}
          </Alert>
        )}
      </div>
      {report !== undefined && report.changes.length > 0 && (
        <Rows title="Changed decisions" empty="No changes" items={report.changes} columns={columns} pageSize={5} />
      )}
    </SpaceBetween>
  );
}

/** Names the band if the team uses bands, or if the verdict alone would not show what has changed. */
function Outcome({ outcome: { verdict, band }, other }: Record<'outcome' | 'other', PolicyOutcome>): ReactNode {
  const isShown = useIsShown();
  return isShown('bands') || (verdict === other.verdict && band !== other.band)
    ? `${verdictLabels[verdict]} (${band})`
    : verdictLabels[verdict];
}

const columns: Columns<ReplayReport['changes'][number]> = {
  // A new tab keeps the draft.
  Plan: ({ incident, title }) => (
    <Link href={`/incidents/${incident}`} target="_blank">
      <InlineText text={title} maxLength={200} />
    </Link>
  ),
  Saved: ({ before, after }) => <Outcome outcome={before} other={after} />,
  Draft: ({ before, after }) => <Outcome outcome={after} other={before} />,
  Reason: ({ after }) => after.reason,
};
