import Box from '@cloudscape-design/components/box';
import type { ReactNode } from 'react';
import { type ClusterInfo, getIdentityName } from '../../src/contracts/deployment/clusters.ts';
import { api } from '../api/client.ts';
import { useClusters } from '../api/tenancy.ts';
import { canApprove, isOwner, useCurrentUser, useSiteConfig } from '../app/session.ts';
import { ResourceTable } from '../components/resource-table.tsx';
import { Section } from '../components/section.tsx';

function describeAccess({ identities }: ClusterInfo): string {
  if (identities === undefined) return 'Set by the stack';
  return identities.includes('executor') ? 'Read and execute approved plans' : 'Read-only';
}

async function testCluster(cluster: string) {
  const { checks } = await api.call('test-cluster', { params: { cluster }, body: {} });
  return checks.map(({ identity, ok, message }) => ({ ok, message: `${getIdentityName(identity)}: ${message}` }));
}

/** Lists the connected clusters and tests their credentials. */
export function ClustersPage(): ReactNode {
  const me = useCurrentUser();
  return (
    <div className="mg-stack">
      <ResourceTable
        variant="h1"
        title="Clusters"
        description="An alert selects a cluster with its cluster label. Without one, it uses the default of its webhook."
        empty="No clusters are connected"
        query={useClusters()}
        getName={({ id }) => id}
        columns={{
          Name: ({ id }) => id,
          Access: describeAccess,
          Namespaces: ({ namespaces }) => namespaces?.join(', ') ?? 'All that RBAC allows',
          Projects: ({ projects }) => projects.join(', ') || '-',
        }}
        test={canApprove(me) && testCluster}
      />
      {isOwner(me) && <ConnectHelp />}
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
