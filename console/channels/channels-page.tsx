import Alert from '@cloudscape-design/components/alert';
import Button from '@cloudscape-design/components/button';
import Header from '@cloudscape-design/components/header';
import SpaceBetween from '@cloudscape-design/components/space-between';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import { useQuery } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import {
  type ChannelHealth,
  type ChannelStatus,
  formatDestination,
  formatRouting,
} from '../../src/contracts/channels/channel.ts';
import { api } from '../api/client.ts';
import { canApprove, isOwner, useCurrentUser } from '../app/session.ts';
import { confirm, FormDialog } from '../components/form-dialog.tsx';
import { ResourceTable } from '../components/resource-table.tsx';
import { RouterLink } from '../components/router-link.tsx';
import { QueryContent, Section } from '../components/section.tsx';
import { Time } from '../components/time.tsx';
import { InlineText } from '../components/untrusted-text.tsx';
import { ChannelDialog } from './channel-dialog.tsx';

/** Lets owners manage and test channels, and approvers link their Slack account. */
export const ChannelsPage = (): ReactNode => (
  <div className="mg-stack">
    {isOwner(useCurrentUser()) ? <Channels /> : <Header variant="h1">Channels</Header>}
    <SlackAccountSection />
  </div>
);

function Channels(): ReactNode {
  const query = useQuery({
    queryKey: ['channels'],
    queryFn: async ({ signal }) => (await api.call('list-channels', { signal })).items,
    refetchInterval: 15_000,
  });
  return (
    <ResourceTable
      variant="h1"
      title="Channels"
      description="Notifications to Slack, Teams, PagerDuty and webhooks. A test sends a message."
      empty="No channels"
      hint="Add one so that your team sees approval requests without opening the console."
      query={query}
      getName={({ name }) => name}
      columns={{
        Name: ({ name }) => name,
        Type: ({ spec }) => spec.type,
        Destination: ({ spec }) => formatDestination(spec),
        Receives: ({ spec }) => formatRouting(spec),
        Status: (channel) => (
          <div role="status">
            <Health {...channel.health} />
            <Undelivered {...channel} />
          </div>
        ),
      }}
      create={{ 'Add channel': (onClose) => <ChannelDialog existing={query.data ?? []} onClose={onClose} /> }}
      // The Status column shows the result.
      test={(channel) => api.call('test-channel', { params: { channel } }).then(() => [])}
      edit={(item) => ({
        Edit: (onClose) => <ChannelDialog current={item} existing={[]} onClose={onClose} />,
        Remove: confirm(
          'Remove channel',
          `Nothing more is sent to ${item.name}. The credential ${item.spec.credential} is kept.`,
          () => api.call('delete-channel', { params: { channel: item.name } }),
        ),
      })}
    />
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
