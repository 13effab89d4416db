import Alert from '@cloudscape-design/components/alert';
import Badge from '@cloudscape-design/components/badge';
import Button from '@cloudscape-design/components/button';
import Header from '@cloudscape-design/components/header';
import SpaceBetween from '@cloudscape-design/components/space-between';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import { useMutation, useQuery } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import {
  type ChannelHealth,
  type ChannelStatus,
  formatDestination,
  formatRouting,
} from '../../src/contracts/channels/channel.ts';
import { api } from '../api/client.ts';
import { canApprove, isOwner, useCurrentUser } from '../app/session.ts';
import { FormDialog } from '../components/form-dialog.tsx';
import { RouterLink } from '../components/router-link.tsx';
import { EmptyState, ErrorAlert, QueryContent, Section } from '../components/section.tsx';
import { Time } from '../components/time.tsx';
import { InlineText } from '../components/untrusted-text.tsx';
import { ChannelDialog } from './channel-dialog.tsx';

/** Lets owners manage and test channels, and approvers link their Slack account. */
export function ChannelsPage(): ReactNode {
  const canEdit = isOwner(useCurrentUser());
  const [isAdding, setAdding] = useState(false);
  const channels = useQuery({
    queryKey: ['channels'],
    queryFn: async ({ signal }) => (await api.call('list-channels', { signal })).items,
    enabled: canEdit,
    refetchInterval: 15_000,
  });
  const refresh = () => void channels.refetch();
  const close = () => {
    setAdding(false);
    refresh();
  };
  const add = (
    <Button variant="primary" onClick={() => setAdding(true)}>
      Add channel
    </Button>
  );
  return (
    <SpaceBetween size="l">
      <Header
        variant="h1"
        description="Notifications to Slack, Teams, PagerDuty and webhooks."
        actions={canEdit && add}
      >
        Channels
      </Header>
      {canEdit && (
        <Section title="Destinations">
          <QueryContent query={channels} label="Channels">
            {(items) =>
              items.length === 0 ? (
                <EmptyState title="No channels">
                  Add one so that your team sees approval requests without opening the console.
                </EmptyState>
              ) : (
                <ul className="mg-evidence">
                  {items.map((item) => (
                    <ChannelItem key={item.name} channel={item} refresh={refresh} />
                  ))}
                </ul>
              )
            }
          </QueryContent>
        </Section>
      )}
      <SlackAccountSection />
      {isAdding && <ChannelDialog existing={channels.data ?? []} onClose={close} />}
    </SpaceBetween>
  );
}

function ChannelItem({ channel, refresh }: { channel: ChannelStatus; refresh(): void }): ReactNode {
  const { name, spec } = channel;
  const [dialog, open] = useState<'edit' | 'remove'>();
  const test = useMutation({
    mutationFn: () => api.call('test-channel', { params: { channel: name } }),
    onSuccess: refresh,
  });
  const close = () => {
    open(undefined);
    refresh();
  };
  const actions = (
    <SpaceBetween direction="horizontal" size="xs">
      <Button ariaLabel={`Send test to ${name}`} loading={test.isPending} onClick={() => test.mutate()}>
        Send test
      </Button>
      <Button ariaLabel={`Edit ${name}`} onClick={() => open('edit')}>
        Edit
      </Button>
      <Button ariaLabel={`Remove ${name}`} onClick={() => open('remove')}>
        Remove
      </Button>
    </SpaceBetween>
  );
  return (
    <li>
      <Header variant="h3" actions={actions}>
        {name}
      </Header>
      <span>
        <Badge>{spec.type}</Badge> <InlineText text={`${formatDestination(spec)} · ${formatRouting(spec)}`} />
      </span>
      <div role="status">
        <Health {...channel.health} />
      </div>
      <Undelivered {...channel} />
      {test.error && <ErrorAlert header="The test could not run" error={test.error} />}
      {dialog === 'edit' && <ChannelDialog current={channel} existing={[]} onClose={close} />}
      {dialog === 'remove' && (
        <FormDialog
          title="Remove channel"
          fields={[]}
          submit={() => api.call('delete-channel', { params: { channel: name } })}
          onClose={close}
        >
          <span>
            Nothing more is sent to {name}. The credential {spec.credential} is kept.
          </span>
        </FormDialog>
      )}
    </li>
  );
}

function Health({ error, socketError, lastSuccessAt }: ChannelHealth): ReactNode {
  const problem = error ?? socketError;
  if (problem)
    return (
      <StatusIndicator type="error">
        <InlineText text={problem} />
      </StatusIndicator>
    );
  if (lastSuccessAt === undefined) return <StatusIndicator type="pending">Nothing sent yet</StatusIndicator>;
  return (
    <StatusIndicator>
      Last delivered <Time at={lastSuccessAt} />
    </StatusIndicator>
  );
}

function Undelivered({ retrying, health: { dropped } }: ChannelStatus): ReactNode {
  const link = (incident: string) => <RouterLink href={`/incidents/${incident}`}>{incident}</RouterLink>;
  return (
    <>
      {retrying.map(({ incident, attempts, nextAttemptAt }) => (
        <div key={incident}>
          Incident {link(incident)}: attempt {attempts + 1} <Time at={nextAttemptAt} />
        </div>
      ))}
      {dropped && (
        <div>
          {dropped.total} undelivered, last for incident {link(dropped.incident)} <Time at={dropped.at} />
        </div>
      )}
    </>
  );
}

function SlackAccountSection(): ReactNode {
  const isApprover = canApprove(useCurrentUser());
  const [isOpen, setOpen] = useState(false);
  const link = useQuery({
    queryKey: ['slack-link'],
    queryFn: ({ signal }) => api.call('get-slack-link', { signal }),
  });
  const close = () => {
    setOpen(false);
    void link.refetch();
  };
  return (
    <Section title="Your Slack account">
      <QueryContent query={link} label="Slack account">
        {({ account }) => (
          <SpaceBetween size="s">
            <span>
              {account
                ? `${account} can decide as you.`
                : 'Not linked. Approvers get a code when they first click a button in Slack.'}
            </span>
            {isApprover && <Button onClick={() => setOpen(true)}>{account ? 'Unlink' : 'Link'} Slack account</Button>}
            {isOpen && <LinkDialog isLinked={account !== null} onClose={close} />}
          </SpaceBetween>
        )}
      </QueryContent>
    </Section>
  );
}

function LinkDialog({ isLinked, onClose }: { isLinked: boolean; onClose(): void }): ReactNode {
  if (isLinked)
    return (
      <FormDialog title="Unlink account" fields={[]} submit={() => api.call('unlink-slack')} onClose={onClose}>
        <span>You will no longer be able to decide from Slack.</span>
      </FormDialog>
    );
  return (
    <FormDialog
      title="Link account"
      fields={[{ name: 'code', label: 'Code', required: true }]}
      submit={({ code = '' }) => api.call('link-slack', { body: { code } })}
      onClose={onClose}
    >
      <Alert type="warning">
        Enter only a code that appeared right after you clicked a button in Slack. A code from another person lets them
        approve plans as you.
      </Alert>
    </FormDialog>
  );
}
