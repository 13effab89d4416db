import AttributeEditor from '@cloudscape-design/components/attribute-editor';
import Autosuggest from '@cloudscape-design/components/autosuggest';
import Button from '@cloudscape-design/components/button';
import { type ReactNode, useState } from 'react';
import { Control, type ControlProps, type Field } from '../components/form-dialog.tsx';
import { type Clause, conditionFields, missingValue, toClauses, toExpression } from '../view-models/conditions.ts';

/** Returns the field for the CEL condition of a rule or a freeze. */
export const conditionField = (initial: string | undefined): Field => ({
  name: 'when',
  label: 'Conditions',
  description: 'A plan must meet all of them. Separate alternative values with commas.',
  initial,
  control: ConditionControl,
  validate: (text) => (text.includes(missingValue) ? 'Give each condition a valid value.' : undefined),
});

const listOperators = (field: string) => Object.keys(conditionFields[field]?.operators ?? {});
const createClause = (field: string): Clause => ({ field, operator: listOperators(field)[0] ?? '', value: '' });

function ConditionControl({ value, onChange }: ControlProps): ReactNode {
  const [clauses, setClauses] = useState(() => toClauses(value));
  if (clauses === undefined)
    return <Control field={{ name: 'cel', label: 'CEL', multiline: true }} value={value} onChange={onChange} />;
  const update = (next: Clause[]) => {
    setClauses(next);
    onChange(toExpression(next));
  };
  const renderSelect = (options: string[], selected: string, onSelect: (option: string) => void) => (
    <Control field={{ name: '', label: '', options }} value={selected} onChange={onSelect} />
  );
  const renderField = ({ field }: Clause, index: number) =>
    renderSelect(Object.keys(conditionFields), field, (next) => update(clauses.with(index, createClause(next))));
  const renderOperator = (clause: Clause, index: number) =>
    renderSelect(listOperators(clause.field), clause.operator, (operator) =>
      update(clauses.with(index, { ...clause, operator })),
    );
  const renderValue = (clause: Clause, index: number) => (
    <Autosuggest
      value={clause.value}
      options={conditionFields[clause.field]?.values?.map((item) => ({ value: item })) ?? []}
      hideEnteredTextOption
      onChange={({ detail }) => update(clauses.with(index, { ...clause, value: detail.value }))}
    />
  );
  return (
    <AttributeEditor
      items={clauses}
      definition={[
        { label: 'Field', control: renderField },
        { label: 'Operator', control: renderOperator },
        { label: 'Value', control: renderValue },
      ]}
      addButtonText="Add condition"
      removeButtonText="Remove"
      additionalActions={
        <Button variant="link" onClick={() => setClauses(undefined)}>
          Edit as CEL
        </Button>
      }
      onAddButtonClick={() => update([...clauses, createClause('Namespace')])}
      onRemoveButtonClick={({ detail }) => update(clauses.toSpliced(detail.itemIndex, 1))}
    />
  );
}
