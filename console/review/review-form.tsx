import Alert from '@cloudscape-design/components/alert';
import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import ColumnLayout from '@cloudscape-design/components/column-layout';
import FormField from '@cloudscape-design/components/form-field';
import Modal from '@cloudscape-design/components/modal';
import SpaceBetween from '@cloudscape-design/components/space-between';
import { type KeyboardEvent, type ReactNode, useState } from 'react';
import type { EditIssue } from '../../src/contracts/api/reviews.ts';
import { Control, type Field, type FormValues } from '../components/form-dialog.tsx';
import { FormProblem } from '../forms/form-problem.tsx';
import type { FormState } from '../forms/use-form.ts';
import { type EditHistory, recordEdit, redo, startHistory, undo } from '../view-models/edit-history.ts';
import type { ReviewValues } from '../view-models/review.ts';
import { toDisplayLine } from '../view-models/text.ts';
import { EditDiff } from './edit-diff.tsx';

/** A field of a review form. `maxLength` adds a character counter. */
export type ReviewField = Field & { maxLength?: number | null };

/** The last field of every review form. A parameter's name cannot start with an underscore. */
const notesField: Field = { name: '_notes', path: 'notes', label: 'Notes (optional)' };

/** Returns a field for each of the stored values, followed by the notes. */
export const listReviewFields = (fields: readonly ReviewField[], stored: ReviewValues): ReviewField[] => [
  ...fields.map((field) => ({ ...field, initial: stored[field.name] })),
  notesField,
];

interface ReviewFormProps {
  label: string;
  /** Shows the form in a dialog with this heading. */
  dialogTitle?: string | undefined;
  description: string;
  form: FormState;
  issues: readonly EditIssue[];
  submitLabel: string;
  disabled?: boolean;
}

const belongsTo = ({ field }: EditIssue, { name }: Field): boolean => field.split('.')[0] === name;
const formatIssues = (issues: readonly EditIssue[]): string =>
  toDisplayLine(issues.map(({ message }) => message).join(' '), 600);

/** A form with errors as the user types, a diff of the changes, and undo and redo. */
export function ReviewForm(props: ReviewFormProps): ReactNode {
  const { form, issues, dialogTitle } = props;
  const fields: ReviewField[] = form.fields.filter((field) => field !== notesField);
  const values = form.typed;
  const [history, setHistory] = useState(() => startHistory<FormValues>({}));
  function show(next: EditHistory<FormValues>): void {
    setHistory(next);
    form.edit(Object.fromEntries(form.fields.map(({ name }) => [name, next.present[name]])));
  }
  const edit = ({ name }: Field, value: string) => show(recordEdit(history, { ...form.edits, [name]: value }));
  const onKeyDown = (event: KeyboardEvent) => {
    const key = event.key.toLowerCase();
    if (!(event.ctrlKey || event.metaKey) || event.altKey || (key !== 'z' && key !== 'y')) return;
    event.preventDefault();
    show(key === 'y' || event.shiftKey ? redo(history) : undo(history));
  };
  const general = issues.filter((issue) => !fields.some((field) => belongsTo(issue, field)));
  const content = (
    <form aria-label={props.label} onKeyDown={onKeyDown} onSubmit={(event) => event.preventDefault()}>
      <SpaceBetween size="m">
        <Box color="text-body-secondary">{props.description}</Box>
        <ColumnLayout columns={2}>
          {fields.map((field) => (
            <FormField
              key={field.name}
              label={field.label}
              stretch
              constraintText={
                field.maxLength ? `${values[field.name]?.length} of ${field.maxLength} characters` : field.description
              }
              errorText={formatIssues(issues.filter((issue) => belongsTo(issue, field))) || form.getError(field)}
            >
              <Control field={field} value={values[field.name] ?? ''} onChange={(value) => edit(field, value)} />
            </FormField>
          ))}
        </ColumnLayout>
        <FormField label={notesField.label} errorText={form.getError(notesField)} stretch>
          <Control
            field={notesField}
            value={values[notesField.name] ?? ''}
            onChange={(value) => edit(notesField, value)}
          />
        </FormField>
        <EditDiff
          before={Object.fromEntries(fields.map(({ name, initial = '' }) => [name, initial]))}
          after={Object.fromEntries(fields.map(({ name }) => [name, values[name] ?? '']))}
          labels={Object.fromEntries(fields.map(({ name, label }) => [name, label]))}
        />
        {general.length > 0 && <Alert type="error">{formatIssues(general)}</Alert>}
        <FormProblem form={form} header="The changes were not saved" />
        <SpaceBetween direction="horizontal" size="xs" alignItems="center">
          <Button
            formAction="none"
            variant="primary"
            disabled={props.disabled || issues.length > 0}
            loading={form.isSaving}
            onClick={form.submit}
          >
            {props.submitLabel}
          </Button>
          <Button
            formAction="none"
            iconName="undo"
            disabled={history.past.length === 0}
            disabledReason="Nothing to undo"
            onClick={() => show(undo(history))}
          >
            Undo
          </Button>
          <Button
            formAction="none"
            iconName="redo"
            disabled={history.future.length === 0}
            disabledReason="Nothing to redo"
            onClick={() => show(redo(history))}
          >
            Redo
          </Button>
          {dialogTitle && (
            <Button formAction="none" variant="link" onClick={form.close}>
              Cancel
            </Button>
          )}
          <Box variant="small">Ctrl+Z to undo, Ctrl+Shift+Z to redo (Cmd on macOS)</Box>
        </SpaceBetween>
      </SpaceBetween>
    </form>
  );
  if (dialogTitle === undefined) return content;
  return (
    <Modal visible size="large" header={dialogTitle} closeAriaLabel="Close" onDismiss={form.close}>
      {content}
    </Modal>
  );
}
