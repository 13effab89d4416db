import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import Header from '@cloudscape-design/components/header';
import SpaceBetween from '@cloudscape-design/components/space-between';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import { useMutation } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { type ClusterInfo, getIdentityName } from '../../src/contracts/deployment/clusters.ts';
import { ReportTable } from '../analytics/report-table.tsx';
import { api } from '../api/client.ts';
import { useClusters } from '../api/tenancy.ts';
import { useNotifications } from '../app/notifications.tsx';
import { canApprove, isOwner, useCurrentUser, useSiteConfig } from '../app/session.ts';
import { QueryContent, Section } from '../components/section.tsx';
import { InlineText } from '../components/untrusted-text.tsx';

function describeAccess({ identities }: ClusterInfo): string {
  if (identities === undefined) return 'Set by the stack';
  return identities.includes('executor') ? 'Read and execute approved plans' : 'Read-only';
}

/** Lists the connected clusters and tests their credentials. */
export function ClustersPage(): ReactNode {
  const me = useCurrentUser();
  return (
    <SpaceBetween size="l">
      <Header variant="h1">Clusters</Header>
      <QueryContent query={useClusters()} label="Clusters">
        {(items) => (
          <ReportTable
            title="Connected clusters"
            description="An alert selects a cluster with its cluster label. Without one, it uses the default of its webhook."
            empty="No clusters are connected"
            items={items}
            columns={{
              Name: ({ id }) => id,
              Access: describeAccess,
              Namespaces: ({ namespaces }) => namespaces?.join(', ') ?? 'All that RBAC allows',
              Projects: ({ projects }) => projects.join(', ') || '-',
              ...(canApprove(me) && { Connection: ({ id }: ClusterInfo) => <ConnectionTest key={id} cluster={id} /> }),
            }}
          />
        )}
      </QueryContent>
      {isOwner(me) && <ConnectHelp />}
    </SpaceBetween>
  );
}

function ConnectionTest({ cluster }: { cluster: string }): ReactNode {
  const { notifyError } = useNotifications();
  const test = useMutation({
    mutationFn: () => api.call('test-cluster', { params: { cluster }, body: {} }),
    onError: (error) => notifyError('Failed to test the connection', error),
  });
  return (
    <div aria-live="polite">
      <Button
        variant="inline-link"
        ariaLabel={`Test ${cluster}`}
        loading={test.isPending}
        onClick={() => test.mutate()}
      >
        Test
      </Button>
      {test.data?.checks.map(({ identity, ok, message }) => (
        <div key={`${identity} ${message}`}>
          <StatusIndicator type={ok ? 'success' : 'error'}>{getIdentityName(identity)}:</StatusIndicator>{' '}
          <InlineText text={message} />
        </div>
      ))}
    </div>
  );
}

function ConnectHelp(): ReactNode {
  if (useSiteConfig().mode === 'aws')
    return (
      <Section title="Connect a cluster">Add it to the clusters in the stack configuration, and deploy again.</Section>
    );
  return (
    <Section
      title="Connect a cluster"
      description="Run this on the server's host, then restart the server. It creates three ServiceAccounts and their RBAC."
    >
      <Box variant="code">mendgate clusters connect prod --context ADMIN --namespace shop --allow workloads</Box>
    </Section>
  );
}
