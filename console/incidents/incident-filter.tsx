import Select, { type SelectProps } from '@cloudscape-design/components/select';
import TextFilter from '@cloudscape-design/components/text-filter';
import type { ReactNode } from 'react';
import { Alert, Severity } from '../../src/contracts/alerts/alert.ts';
import { IncidentStatus } from '../../src/contracts/incidents/incident.ts';
import { formatStatus } from '../components/labels.tsx';
import type { Filter, SortOrder } from '../view-models/incident-rows.ts';

const statusOptions: SelectProps.Option[] = [
  { value: 'all', label: 'Any status' },
  { value: 'active', label: 'Active' },
  ...IncidentStatus.options.map((value) => ({ value, label: formatStatus(value) })),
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
  { value: 'priority', label: 'Active first' },
  { value: 'newest', label: 'Newest first' },
  { value: 'oldest', label: 'Oldest first' },
  { value: 'severity', label: 'Most severe first' },
  { value: 'updated', label: 'Recently updated first' },
];

/** Search, filter and sort controls for the incident list. */
export function IncidentFilter({
  filter,
  sorting,
  onChange,
}: {
  filter: Filter;
  sorting: SortOrder;
  onChange(filter: Filter, sorting: SortOrder): void;
}): ReactNode {
  const renderSelect = (
    label: string,
    options: SelectProps.Option[],
    value: string,
    onSelect: (value: string) => void,
  ): ReactNode => (
    <Select
      ariaLabel={label}
      options={options}
      selectedOption={options.find((option) => option.value === value) ?? null}
      onChange={({ detail }) => onSelect(detail.selectedOption.value ?? '')}
    />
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
      {renderSelect('Sort order', sortingOptions, sorting, (value) => onChange(filter, value as SortOrder))}
    </div>
  );
}
