import Badge from '@cloudscape-design/components/badge';
import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import Header from '@cloudscape-design/components/header';
import SpaceBetween from '@cloudscape-design/components/space-between';
import TextFilter from '@cloudscape-design/components/text-filter';
import { useInfiniteQuery, useQuery } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import type { Silence, SuppressedAlert } from '../../src/contracts/alerts/suppression.ts';
import { formatSelection } from '../../src/views/alerts/suppression.ts';
import { formatWeekly } from '../../src/views/common/time.ts';
import { api } from '../api/client.ts';
import { buildPagedQuery, listItems, queryKeys } from '../api/queries.ts';
import { usePollIntervalMs } from '../app/event-stream-provider.tsx';
import { useNotifications } from '../app/notifications.tsx';
import { canApprove, useCurrentUser } from '../app/session.ts';
import { RouterLink } from '../components/router-link.tsx';
import { EmptyState, LoadMore, QueryContent, Section } from '../components/section.tsx';
import { Time } from '../components/time.tsx';
import { InlineText } from '../components/untrusted-text.tsx';
import { useDialog } from '../forms/dialog-host.tsx';
import { useSubmit } from '../forms/use-submit.ts';
import { pluralize } from '../view-models/format.ts';
import { SilenceDialog } from './silence-dialog.tsx';

/** Manages silences and lists the alerts that did not open an incident. */
export function SilencesPage(): ReactNode {
  const canEdit = canApprove(useCurrentUser());
  const openDialog = useDialog();
  const silences = useQuery({
    queryKey: queryKeys.silences,
    queryFn: async ({ signal }) => (await api.call('list-silences', { signal })).items,
    refetchInterval: usePollIntervalMs(),
  });
  return (
    <SpaceBetween size="l">
      <Header
        variant="h1"
        description={
          <>
            Filters and heartbeats are in the{' '}
            <RouterLink href="/settings/advanced/suppression" variant="primary">
              suppression setting
            </RouterLink>
            .
          </>
        }
        actions={
          canEdit && (
            <Button onClick={() => openDialog((onClose) => <SilenceDialog onClose={onClose} />)}>Create silence</Button>
          )
        }
      >
        Silences
      </Header>
      <Section title="Active and scheduled">
        <QueryContent query={silences} label="Silences">
          {(items) =>
            items.length === 0 ? (
              <EmptyState title="No silences">
                Create one for planned or weekly maintenance, so that expected alerts open no incidents.
              </EmptyState>
            ) : (
              <ul className="mg-evidence">
                {items.map((silence) => (
                  <SilenceItem key={silence.id} silence={silence} onExpired={() => silences.refetch()} />
                ))}
              </ul>
            )
          }
        </QueryContent>
      </Section>
      <SuppressedAlerts />
    </SpaceBetween>
  );
}

function SilenceItem({ silence, onExpired }: { silence: Silence; onExpired(): unknown }): ReactNode {
  const canEdit = canApprove(useCurrentUser());
  const { notifyError } = useNotifications();
  const expire = useSubmit({
    mutationFn: () => api.call('expire-silence', { params: { silence: silence.id } }),
    onSuccess: onExpired,
    onError: (error) => notifyError('Failed to expire the silence', error),
  });
  return (
    <li>
      <Header
        variant="h3"
        actions={
          canEdit && (
            <Button loading={expire.isPending} onClick={() => expire.mutate()}>
              Expire
            </Button>
          )
        }
      >
        <InlineText text={formatSelection(silence)} />
      </Header>
      <InlineText text={`${silence.createdBy}: ${silence.comment}`} />
      {silence.weekly && <span>Every {formatWeekly(silence.weekly)}</span>}

      <Box variant="small">
        From <Time exact at={silence.startsAt} /> until <Time exact at={silence.endsAt} />
      </Box>
    </li>
  );
}

function SuppressedAlerts(): ReactNode {
  const [text, setText] = useState('');
  const [search, setSearch] = useState('');
  const query = useInfiniteQuery({
    queryKey: queryKeys.suppressedAlerts(search),
    ...buildPagedQuery('list-suppressed-alerts', { query: { q: search } }),
    refetchInterval: usePollIntervalMs(),
  });
  const items = listItems(query.data).toSorted((a, b) => b.lastSeenAt.localeCompare(a.lastSeenAt));
  return (
    <Section
      title="Suppressed alerts"
      description="An alert that is still firing when its silence or mute window ends opens an incident."
    >
      <SpaceBetween size="m">
        <TextFilter
          filteringText={text}
          filteringAriaLabel="Find suppressed alerts"
          filteringPlaceholder="Find by title, location or reason"
          onChange={({ detail }) => setText(detail.filteringText)}
          onDelayedChange={({ detail }) => setSearch(detail.filteringText)}
        />
        <QueryContent query={query} label="Suppressed alerts">
          {() =>
            items.length === 0 ? (
              <EmptyState title="No suppressed alerts">
                Each alert that is suppressed appears here with the reason.
              </EmptyState>
            ) : (
              <ul className="mg-evidence">
                {items.map((item) => (
                  <SuppressedItem key={item.fingerprint} item={item} />
                ))}
              </ul>
            )
          }
        </QueryContent>
      </SpaceBetween>
      <LoadMore query={query} />
    </Section>
  );
}

function SuppressedItem({ item }: { item: SuppressedAlert }): ReactNode {
  const { alert, count } = item;
  const location = [item.cluster, alert.namespace, alert.resource?.name].filter(Boolean).join('/');
  return (
    <li>
      <Box variant="strong">
        <InlineText text={`${alert.title} in ${location}`} />
      </Box>
      <span>
        <Badge>{item.kind}</Badge> <InlineText text={item.reason} />
      </span>
      <Box variant="small">
        {alert.status} · seen {pluralize(count, 'time')} · last <Time at={item.lastSeenAt} />
      </Box>
      {item.incident && <RouterLink href={`/incidents/${item.incident}`}>Missing: open the incident</RouterLink>}
    </li>
  );
}
