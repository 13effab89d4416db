import { useQuery } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { formatAccess, formatAddress, type NamedConnection } from '../../src/contracts/connectors/connection.ts';
import type { Credential } from '../../src/contracts/connectors/credential.ts';
import { api } from '../api/client.ts';
import { queryKeys } from '../api/queries.ts';
import { canApprove, isOwner, useCurrentUser } from '../app/session.ts';
import { confirm } from '../components/form-dialog.tsx';
import { ResourceTable } from '../components/resource-table.tsx';
import { ConnectionDialog, CredentialDialog } from './dialogs.tsx';

/** Manages and tests connections. Only owners see the credentials. */
export function ConnectionsPage(): ReactNode {
  const me = useCurrentUser();
  const canEdit = isOwner(me);
  const connections = useQuery({
    queryKey: queryKeys.connections,
    queryFn: async ({ signal }) => (await api.call('list-connections', { signal })).items,
  });
  const credentials = useQuery({
    queryKey: queryKeys.credentials,
    queryFn: async ({ signal }) => (await api.call('list-credentials', { signal })).items,
    enabled: canEdit,
  });
  const editConnection = (current?: NamedConnection) => (onClose: () => void) => (
    <ConnectionDialog
      current={current}
      existing={connections.data ?? []}
      credentials={credentials.data ?? []}
      onClose={onClose}
    />
  );
  const editCredential = (current?: Credential) => (onClose: () => void) => (
    <CredentialDialog current={current} existing={credentials.data ?? []} onClose={onClose} />
  );
  const warn = ({ name }: { name: string }) => `Runbooks will no longer be able to use ${name}.`;
  return (
    <div className="mg-stack">
      <ResourceTable
        variant="h1"
        title="Connections"
        description="The hosts, databases and APIs that runbooks use."
        empty="No connections"
        hint="Add one to run runbook steps outside Kubernetes."
        query={connections}
        getName={({ name }) => name}
        columns={{
          Name: ({ name }) => name,
          Type: ({ spec }) => spec.type,
          Address: ({ spec }) => formatAddress(spec),
          Access: ({ spec }) => formatAccess(spec),
          Credential: ({ spec }) => spec.credential ?? '-',
        }}
        create={{ 'Add connection': canEdit && editConnection() }}
        test={canApprove(me) && (async (connection) => [await api.call('test-connection', { params: { connection } })])}
        edit={(item) => ({
          Edit: canEdit && editConnection(item),
          Remove:
            canEdit &&
            confirm('Remove connection', warn(item), () =>
              api.call('delete-connection', { params: { connection: item.name } }),
            ),
        })}
      />
      {canEdit && (
        <ResourceTable
          title="Credentials"
          empty="No credentials"
          hint="Add the password, key or token that a connection needs."
          query={credentials}
          getName={({ name }) => `credential ${name}`}
          columns={{
            Name: ({ name }) => name,
            Type: ({ type }) => type,
            'Stored in': ({ store, path }) => [store, path].filter(Boolean).join(' · '),
            For: ({ environment, service }) => [environment, service].filter(Boolean).join(' · ') || '-',
          }}
          create={{ 'Add credential': editCredential() }}
          edit={(item) => ({
            Edit: editCredential(item),
            Remove: confirm('Remove credential', warn(item), () =>
              api.call('delete-credential', { params: { credential: item.name } }),
            ),
          })}
        />
      )}
    </div>
  );
}
