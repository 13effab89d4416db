import FormField from '@cloudscape-design/components/form-field';
import Select from '@cloudscape-design/components/select';
import type { ReactNode } from 'react';
import { DocumentType } from '../../src/contracts/knowledge/document.ts';

interface TypeSelectProps {
  value: DocumentType | undefined;
  /** The label of the option that selects no type. */
  emptyLabel: string;
  onChange(type: DocumentType | undefined): void;
}

/** Selects a document type, or none. */
export function TypeSelect({ value, emptyLabel, onChange }: TypeSelectProps): ReactNode {
  const none = { value: 'none', label: emptyLabel };
  return (
    <FormField label="Type">
      <Select
        options={[none, ...DocumentType.options.map((type) => ({ value: type }))]}
        selectedOption={value === undefined ? none : { value }}
        onChange={({ detail }) => onChange(DocumentType.safeParse(detail.selectedOption.value).data)}
      />
    </FormField>
  );
}
