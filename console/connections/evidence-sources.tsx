import { useQuery } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import {
  formatSourceOptions,
  formatSourceScope,
  type StoredSource,
} from '../../src/contracts/diagnosis/evidence-sources.ts';
import { api } from '../api/client.ts';
import { queryKeys } from '../api/queries.ts';
import { confirm } from '../components/form-dialog.tsx';
import { type Dialog, ResourceTable } from '../components/resource-table.tsx';
import { SourceDialog } from './source-dialog.tsx';

/** Lets owners manage and test the stored evidence sources. */
export function EvidenceSourcesPage(): ReactNode {
  const { data, error, refetch } = useQuery({
    queryKey: queryKeys.evidenceSources,
    queryFn: ({ signal }) => api.call('list-evidence-sources', { signal }),
  });
  const edit =
    (current?: StoredSource): Dialog =>
    (onClose, test) =>
      data && (
        <SourceDialog current={current} existing={data.items} types={data.types} onSaved={test} onClose={onClose} />
      );
  return (
    <ResourceTable
      variant="h1"
      title="Evidence sources"
      description="What investigations read in addition to your clusters."
      empty="No evidence sources"
      hint="Add one to let investigations read your metrics and stored logs."
      query={{ data: data?.items, error, refetch }}
      getName={({ name }) => name}
      columns={{
        Name: ({ name }) => name,
        Type: ({ config }) => config.type,
        Options: formatSourceOptions,
        For: formatSourceScope,
        Credential: ({ hasCredential }) => (hasCredential ? 'Stored' : '-'),
      }}
      create={{ 'Add evidence source': edit() }}
      test={async (source) => [await api.call('test-evidence-source', { params: { source } })]}
      edit={(item) => ({
        Edit: edit(item),
        Remove: confirm(
          'Remove evidence source',
          `Investigations will no longer read ${item.name}. Its credential is deleted.`,
          () => api.call('delete-evidence-source', { params: { source: item.name } }),
        ),
      })}
    />
  );
}
