import FormField from '@cloudscape-design/components/form-field';
import Select, { type SelectProps } from '@cloudscape-design/components/select';
import { useInfiniteQuery } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import type { IncidentCommand } from '../../src/contracts/api/lifecycle.ts';
import type { Incident } from '../../src/contracts/incidents/incident.ts';
import { getStatusName, incidentLabels } from '../../src/views/incidents/lifecycle.ts';
import { formatIncidentTitle } from '../../src/views/incidents/overview.ts';
import { buildPagedQuery, listItems, queryKeys } from '../api/queries.ts';
import { FormDialog } from '../components/form-dialog.tsx';
import { toDisplayLine } from '../view-models/text.ts';

interface MergeDialogProps {
  incident: Incident;
  send(command: IncidentCommand): Promise<void>;
  onClose(): void;
}

/** Merges an incident into one that the user picks from the active incidents of its cluster. */
export function MergeDialog({ incident, send, onClose }: MergeDialogProps): ReactNode {
  const [selected, setSelected] = useState<SelectProps.Option | null>(null);
  const [search, setSearch] = useState('');
  const filters = {
    status: 'active' as const,
    ...(incident.cluster && { cluster: incident.cluster }),
    ...(search && { q: search }),
  };
  const query = useInfiniteQuery({
    queryKey: queryKeys.incidentSearch(filters),
    ...buildPagedQuery('list-incidents', { query: filters }),
  });
  const options = listItems(query.data)
    .filter(({ id }) => id !== incident.id)
    .map((other) => ({
      value: other.id,
      label: toDisplayLine(formatIncidentTitle(other), 120),
      description: toDisplayLine([other.namespace, other.workload].filter(Boolean).join('/'), 120),
      tags: [incidentLabels[getStatusName(other)].name, other.id],
    }));
  const loadedStatus = query.hasNextPage ? 'pending' : 'finished';
  return (
    <FormDialog
      title="Merge"
      fields={[]}
      disabled={selected === null}
      submit={() => send({ command: 'merge', into: selected?.value ?? '' })}
      onClose={onClose}
    >
      <FormField
        label="Merge into"
        description="The alerts move to that incident. This one is closed and its plans are withdrawn."
        errorText={query.error?.message}
      >
        <Select
          filteringType="manual"
          filteringAriaLabel="Find an incident"
          placeholder="Choose an incident"
          empty="No other active incidents"
          noMatch="No matching incidents"
          loadingText="Loading incidents"
          statusType={query.isFetching ? 'loading' : loadedStatus}
          options={options}
          selectedOption={selected}
          onChange={({ detail }) => setSelected(detail.selectedOption)}
          onLoadItems={({ detail }) =>
            detail.firstPage ? setSearch(detail.filteringText.trim()) : void query.fetchNextPage()
          }
        />
      </FormField>
    </FormDialog>
  );
}
