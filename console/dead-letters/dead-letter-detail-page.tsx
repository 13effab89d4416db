import Alert from '@cloudscape-design/components/alert';
import BreadcrumbGroup from '@cloudscape-design/components/breadcrumb-group';
import Button from '@cloudscape-design/components/button';
import FormField from '@cloudscape-design/components/form-field';
import KeyValuePairs from '@cloudscape-design/components/key-value-pairs';
import SpaceBetween from '@cloudscape-design/components/space-between';
import Textarea from '@cloudscape-design/components/textarea';
import { useMutation, useQueryClient } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import { useParams } from 'wouter';
import type * as z from 'zod';
import type { DeadLetterDetails } from '../../src/contracts/api/webhooks.ts';
import { api } from '../api/client.ts';
import { queryKeys, useDeadLetter } from '../api/queries.ts';
import { useNotifications } from '../app/notifications.tsx';
import { isOwner, useCurrentUser } from '../app/session.ts';
import { followLink } from '../components/router-link.tsx';
import { ErrorAlert, QueryContent, Section } from '../components/section.tsx';
import { Time } from '../components/time.tsx';
import { InlineText, Message, TextBlock } from '../components/untrusted-text.tsx';
import { pluralize } from '../view-models/format.ts';
import { toDisplayLine } from '../view-models/text.ts';

type DeadLetterData = z.infer<typeof DeadLetterDetails>;

/** Shows a dead letter and lets owners edit and replay it. */
export function DeadLetterDetailPage(): ReactNode {
  const { id = '' } = useParams();
  const deadLetter = useDeadLetter(id);
  return (
    <SpaceBetween size="m">
      <BreadcrumbGroup
        items={[
          { text: 'Dead letters', href: '/settings/dead-letters' },
          { text: toDisplayLine(id, 40), href: `/settings/dead-letters/${id}` },
        ]}
        onFollow={followLink}
        ariaLabel="Breadcrumbs"
      />
      <Section title="Dead letter">
        <QueryContent query={deadLetter} label="The dead letter" lines={8}>
          {(data) => <DeadLetterContent key={data.id} deadLetter={data} />}
        </QueryContent>
      </Section>
    </SpaceBetween>
  );
}

function DeadLetterContent({ deadLetter }: { deadLetter: DeadLetterData }): ReactNode {
  return (
    <SpaceBetween size="m">
      <KeyValuePairs
        columns={3}
        items={[
          { label: 'Received', value: <Time at={deadLetter.at} /> },
          { label: 'Webhook', value: <InlineText text={`${deadLetter.source}/${deadLetter.webhook}`} /> },
          { label: 'Content type', value: <InlineText text={deadLetter.contentType || 'not specified'} /> },
          { label: 'Parse error', value: <Message text={deadLetter.reason} maxLength={1000} /> },
          {
            label: 'Replayed',
            value: deadLetter.replayedAt === undefined ? 'not yet' : <Time at={deadLetter.replayedAt} />,
          },
        ]}
      />
      {deadLetter.text === null ? (
        <Alert type="warning">The payload is no longer available.</Alert>
      ) : (
        <TextBlock text={deadLetter.text} label="Payload" />
      )}
      {deadLetter.truncated && (
        <Alert type="info">Only the start of this payload is shown. A replay uses all of it.</Alert>
      )}
      {deadLetter.text !== null && <ReplayForm deadLetter={deadLetter} text={deadLetter.text} />}
    </SpaceBetween>
  );
}

function ReplayForm({ deadLetter, text }: { deadLetter: DeadLetterData; text: string }): ReactNode {
  const me = useCurrentUser();
  const client = useQueryClient();
  const { notify } = useNotifications();
  const [draft, setDraft] = useState<string>();
  const replay = useMutation({
    mutationFn: (body: string | undefined) =>
      api.call('replay-dead-letter', {
        params: { deadLetter: deadLetter.id },
        idempotencyKey: crypto.randomUUID(),
        body: body === undefined ? undefined : new Blob([body]),
      }),
    onSuccess: ({ alerts }) => {
      notify({ type: 'success', header: `Replayed ${pluralize(alerts, 'alert')}` });
      setDraft(undefined);
      void client.invalidateQueries({ queryKey: queryKeys.deadLetters });
      void client.invalidateQueries({ queryKey: queryKeys.deadLetter(deadLetter.id) });
    },
  });
  if (!isOwner(me)) return <Alert type="info">Only owners can edit and replay dead letters.</Alert>;
  return (
    <SpaceBetween size="s">
      {replay.error !== null && <ErrorAlert header="Replay failed" type="warning" error={replay.error} />}
      {draft === undefined ? (
        <SpaceBetween direction="horizontal" size="xs">
          <Button variant="primary" loading={replay.isPending} onClick={() => replay.mutate(undefined)}>
            Replay original
          </Button>
          <Button disabled={deadLetter.truncated === true} onClick={() => setDraft(text)}>
            Edit and replay
          </Button>
        </SpaceBetween>
      ) : (
        <SpaceBetween size="s">
          <FormField label="Edited payload" description="The original payload is not modified." stretch>
            <Textarea value={draft} rows={16} spellcheck={false} onChange={({ detail }) => setDraft(detail.value)} />
          </FormField>
          <SpaceBetween direction="horizontal" size="xs">
            <Button variant="primary" loading={replay.isPending} onClick={() => replay.mutate(draft)}>
              Replay edited payload
            </Button>
            <Button variant="link" onClick={() => setDraft(undefined)}>
              Cancel
            </Button>
          </SpaceBetween>
        </SpaceBetween>
      )}
    </SpaceBetween>
  );
}
