import type { SelectProps } from '@cloudscape-design/components/select';
import TextFilter from '@cloudscape-design/components/text-filter';
import { type ReactNode, useMemo } from 'react';
import { Alert, Severity } from '../../src/contracts/alerts/alert.ts';
import { incidentLabels } from '../../src/views/incidents/lifecycle.ts';
import { FilterSelect } from '../components/filter-select.tsx';
import { type Filter, filterFields, type LoadedIncidents, type SortOrder } from '../view-models/incident-rows.ts';
import { toDisplayLine } from '../view-models/text.ts';

const statusOptions: SelectProps.Option[] = [
  { value: 'all', label: 'Any status' },
  { value: 'active', label: 'Active', description: 'Incidents that have not ended' },
  ...Object.entries(incidentLabels).map(([value, { name, meaning }]) => ({ value, label: name, description: meaning })),
];
const severityOptions: SelectProps.Option[] = [
  { value: 'all', label: 'Any severity' },
  ...Severity.options.toReversed().map((value) => ({ value, label: value })),
];
const sourceOptions: SelectProps.Option[] = [
  { value: 'all', label: 'Any source' },
  ...Alert.shape.source.options.map((value) => ({ value, label: value })),
];
const sortingOptions: (SelectProps.Option & { value: SortOrder })[] = [
  { value: 'priority', label: 'Most urgent first' },
  { value: 'newest', label: 'Newest first' },
  { value: 'oldest', label: 'Oldest first' },
  { value: 'severity', label: 'Most severe first' },
  { value: 'updated', label: 'Recently updated first' },
];

const fieldLabels = { cluster: 'Cluster', namespace: 'Namespace', assignee: 'Assignee' };

/** Search, filter and sort controls for the incident list. The loaded `rows` supply the values to choose from. */
export function IncidentFilter({
  rows,
  filter,
  sorting,
  onChange,
}: {
  rows: LoadedIncidents['rows'];
  filter: Filter;
  sorting: SortOrder;
  onChange(filter: Filter, sorting: SortOrder): void;
}): ReactNode {
  const renderSelect = (
    label: string,
    options: SelectProps.Option[],
    value: string,
    onSelect: (value: string) => void,
  ): ReactNode => <FilterSelect {...{ label, options, value, onSelect }} />;
  const choices = useMemo(
    () => filterFields.map((name) => ({ name, values: new Set([...rows.values()].map(({ fields }) => fields[name])) })),
    [rows],
  );
  return (
    <div className="mg-filter">
      <search className="mg-filter-text">
        <TextFilter
          filteringText={filter.text}
          filteringPlaceholder="Find by title, workload, cause or ID ( / )"
          filteringAriaLabel="Find incidents"
          onChange={({ detail }) => onChange({ ...filter, text: detail.filteringText }, sorting)}
        />
      </search>
      {renderSelect('Status', statusOptions, filter.status, (value) =>
        onChange({ ...filter, status: value as Filter['status'] }, sorting),
      )}
      {renderSelect('Severity', severityOptions, filter.severity, (value) =>
        onChange({ ...filter, severity: value as Filter['severity'] }, sorting),
      )}
      {renderSelect('Source', sourceOptions, filter.source ?? 'all', (value) =>
        onChange({ ...filter, source: Alert.shape.source.safeParse(value).data }, sorting),
      )}
      {choices.map(({ name, values }) => {
        const selected = filter[name];
        // A field that is the same in all incidents would select nothing.
        if (values.size < 2 && selected === undefined) return null;
        const options = [...new Set([...values, selected])]
          .filter((value) => value !== undefined)
          .sort()
          .map((value) => ({ value, label: toDisplayLine(value, 80) }));
        return (
          <FilterSelect
            key={name}
            label={fieldLabels[name]}
            options={[{ value: '', label: `Any ${name}` }, ...options]}
            value={selected ?? ''}
            onSelect={(value) => onChange({ ...filter, [name]: value || undefined }, sorting)}
          />
        );
      })}
      {renderSelect('Sort order', sortingOptions, sorting, (value) => onChange(filter, value as SortOrder))}
    </div>
  );
}
