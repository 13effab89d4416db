import StatusIndicator from '@cloudscape-design/components/status-indicator';
import type { ReactNode } from 'react';
import { useReport } from '../api/analytics.ts';
import { api } from '../api/client.ts';
import { useDeadLetters } from '../api/queries.ts';
import { usePollIntervalMs } from '../app/event-stream-provider.tsx';
import { useNotifications } from '../app/notifications.tsx';
import { isOwner, useCurrentUser } from '../app/session.ts';
import { FormDialog, type FormValues } from '../components/form-dialog.tsx';
import { ResourceTable } from '../components/resource-table.tsx';
import { QueryContent } from '../components/section.tsx';
import { Time } from '../components/time.tsx';
import { Message, TextBlock } from '../components/untrusted-text.tsx';
import { pluralize } from '../view-models/format.ts';

/** Lists authenticated webhook payloads that could not be parsed. */
export function DeadLettersPage(): ReactNode {
  const { data, error, refetch } = useDeadLetters(usePollIntervalMs());
  return (
    <ResourceTable
      variant="h1"
      title="Dead letters"
      description={`Authenticated webhook payloads that could not be parsed. They are stored unchanged for replay.${data?.cursor ? ` Only ${data.items.length} are listed.` : ''}`}
      empty="No dead letters"
      hint="Payloads that fail to parse appear here."
      query={{ data: data?.items, error, refetch }}
      getName={({ id }) => id}
      columns={{
        Reason: ({ reason }) => <Message text={reason} maxLength={1000} />,
        Webhook: ({ source, webhook }) => `${source}/${webhook}`,
        Status: ({ replayedAt }) => (
          <StatusIndicator type={replayedAt ? 'success' : 'warning'}>
            {replayedAt ? 'replayed' : 'not replayed'}
          </StatusIndicator>
        ),
        Received: ({ at }) => <Time at={at} />,
      }}
      edit={({ id }) => ({ Open: (onClose) => <ReplayDialog id={id} onClose={onClose} /> })}
    />
  );
}

/** Shows a payload. An owner can replay it, as it is or with corrections. */
function ReplayDialog({ id, onClose }: { id: string; onClose(): void }): ReactNode {
  const params = { deadLetter: id };
  const query = useReport('get-dead-letter', { params });
  const { text, truncated } = query.data ?? {};
  const canReplay = isOwner(useCurrentUser()) && typeof text === 'string';
  const isEditable = canReplay && !truncated;
  const { notify } = useNotifications();
  async function replay({ payload }: FormValues): Promise<void> {
    // The text is redacted, so an unchanged payload is replayed from the stored original.
    const body = payload === undefined || payload === text?.trim() ? undefined : new Blob([payload]);
    const { alerts } = await api.call('replay-dead-letter', { params, body });
    notify({ type: 'success', header: `Replayed ${pluralize(alerts, 'alert')}` });
  }
  const fields = isEditable ? [{ name: 'payload', label: 'Payload', initial: text, code: true }] : [];
  return (
    <FormDialog title="Replay" fields={fields} disabled={!canReplay} submit={replay} onClose={onClose}>
      <QueryContent query={query} label="The dead letter">
        {({ contentType }) => (
          <>
            <Message text={`Content type: ${contentType || 'not specified'}. `} />
            {text === null ? 'The payload is no longer available.' : 'Owners can replay it. The original is kept.'}
            {truncated && ' Only its start is shown, but a replay uses all of it.'}
            {text && !isEditable && <TextBlock text={text} label="Payload" />}
          </>
        )}
      </QueryContent>
    </FormDialog>
  );
}
