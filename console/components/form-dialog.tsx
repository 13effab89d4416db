import Alert from '@cloudscape-design/components/alert';
import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import Checkbox from '@cloudscape-design/components/checkbox';
import FormField from '@cloudscape-design/components/form-field';
import Input from '@cloudscape-design/components/input';
import Modal from '@cloudscape-design/components/modal';
import RadioGroup from '@cloudscape-design/components/radio-group';
import Select from '@cloudscape-design/components/select';
import SpaceBetween from '@cloudscape-design/components/space-between';
import Textarea from '@cloudscape-design/components/textarea';
import { useQuery } from '@tanstack/react-query';
import { type ReactNode, useId } from 'react';
import { useIsShown } from '../app/features.ts';
import type { ControlProps, Field, FormValues } from '../forms/field.ts';
import { FormProblem } from '../forms/form-problem.tsx';
import { incompleteTime, toPickerAttributes } from '../forms/incomplete-time.ts';
import { type FormDefinition, loadUnlessRemoved, useForm } from '../forms/use-form.ts';
import { LoadError, LoadingSkeleton } from './section.tsx';
import { InlineText } from './untrusted-text.tsx';

export type { ControlProps, Field, FormValues };

/** A form with what its dialog shows besides the fields. */
export interface DialogForm extends FormDefinition {
  children?: ReactNode;
  /** Shows the effect of valid input below the fields. */
  preview?: ((values: FormValues) => ReactNode) | undefined;
}

interface DialogProps {
  /** The heading and, by default, the label of the submit button. */
  title: string;
  submitLabel?: string;
  /** Disables the submit button, for input among the children. */
  disabled?: boolean;
  onClose(): void;
}

type LoadForm = () => Promise<DialogForm | undefined>;

/** A modal form, to be opened with `useDialog`. If the request fails, it stays open and shows why. */
export function FormDialog(props: DialogProps & DialogForm & { reload?: LoadForm }): ReactNode {
  const { title, submitLabel = title, disabled } = props;
  const form = useForm<DialogForm>(props, props);
  const { children, preview } = form.definition;
  const isShown = useIsShown();
  return (
    <Modal
      visible
      onDismiss={form.close}
      closeAriaLabel="Close"
      header={title}
      size={form.fields.some(({ control }) => control) ? 'large' : 'medium'}
      footer={
        <Box float="right">
          <SpaceBetween direction="horizontal" size="xs">
            <Button variant="link" onClick={form.close}>
              Cancel
            </Button>
            <Button
              variant="primary"
              disabled={disabled || form.isInvalid}
              loading={form.isSaving}
              onClick={form.submit}
            >
              {submitLabel}
            </Button>
          </SpaceBetween>
        </Box>
      }
    >
      <div className="mg-stack">
        <SpaceBetween size="m">
          {children}
          {form.fields
            .filter(({ feature }) => isShown(feature))
            .map((field) => (
              <FormField
                key={field.name}
                label={field.label}
                description={field.description}
                stretch={field.control !== undefined}
                constraintText={field.required && !field.choices && 'Required'}
                errorText={form.getError(field)}
              >
                <Control
                  field={field}
                  value={form.typed[field.name] ?? ''}
                  onChange={(value) =>
                    form.edit({ [field.name]: value, ...(field.fills && { [field.fills]: undefined }) })
                  }
                />
                {field.below}
              </FormField>
            ))}
          {!form.isInvalid && preview?.(form.values)}
        </SpaceBetween>
        <FormProblem form={form} />
      </div>
    </Modal>
  );
}

/**
 * A modal form for a stored record. `load` reads the record and returns the form for that version, whose `submit` must
 * send the version. It is called when the dialog opens and after a conflict.
 */
export function EditDialog({ load, ...props }: DialogProps & { load: LoadForm }): ReactNode {
  const { data, error, refetch } = useQuery({
    queryKey: ['edit', useId()],
    queryFn: async () => (await loadUnlessRemoved(load)) ?? null,
    gcTime: 0,
    staleTime: 'static',
    structuralSharing: false,
  });
  if (data) return <FormDialog {...props} {...data} reload={load} />;
  return (
    <FormDialog {...props} disabled fields={[]} submit={load}>
      {data === null && <Alert type="error" header="This was removed in the meantime" />}
      {error && <LoadError label="The current version" error={error} retry={() => void refetch()} />}
      {data === undefined && !error && <LoadingSkeleton label="the current version" />}
    </FormDialog>
  );
}

/** Returns the checked values of a field with `multiple`. */
export const splitChoices = (value = ''): string[] => value.split(',').filter(Boolean);

/** Parses a field whose items are separated by commas or white space. */
export const splitList = (text: string | undefined): string[] | undefined => text?.split(/[\s,]+/).filter(Boolean);

/** Returns a function that renders a confirmation, which can ask for further values. */
export const confirm =
  (title: string, text: string, submit: FormDefinition['submit'], fields: FormDefinition['fields'] = []) =>
  (onClose: () => void) => (
    <FormDialog title={title} fields={fields} submit={submit} onClose={onClose}>
      <InlineText text={text} maxLength={1000} />
    </FormDialog>
  );

/** What the removal of one version of a record does, and the request that removes that version. */
export interface Removal extends Pick<FormDefinition, 'version' | 'submit'> {
  lines: string[];
}

/** Like `confirm`, for a removal. `load` reads the record, when the dialog opens and after a conflict. */
export const confirmRemoval = (title: string, load: () => Promise<Removal | undefined>) => (onClose: () => void) => {
  async function loadForm(): Promise<DialogForm | undefined> {
    const removal = await load();
    const children = removal?.lines.map((line) => <InlineText key={line} text={line} maxLength={1000} />);
    return removal && { ...removal, fields: [], children };
  }
  return <EditDialog title={title} load={loadForm} onClose={onClose} />;
};

/** The input that suits a field. */
export function Control({ field, value, onChange }: ControlProps): ReactNode {
  if (field.control) return <field.control field={field} value={value} onChange={onChange} />;
  const blank = field.blankOption === undefined ? undefined : { value: '', label: field.blankOption };
  const { choices } = field;
  if (choices && !field.multiple)
    return <RadioGroup items={choices} value={value} onChange={({ detail }) => onChange(detail.value)} />;
  if (choices) {
    const checked = splitChoices(value);
    const toggle = (toggled: string) =>
      choices.map((choice) => choice.value).filter((other) => checked.includes(other) !== (other === toggled));
    return choices.map(({ value: id, label, ...rest }) => (
      <Checkbox
        key={id}
        {...rest}
        controlId={`${field.name}-${id}`}
        checked={checked.includes(id)}
        onChange={() => onChange(toggle(id).join())}
      >
        {label}
      </Checkbox>
    ));
  }
  if (field.options)
    return (
      <Select
        options={[...(blank ? [blank] : []), ...field.options.map((option) => ({ value: option }))]}
        selectedOption={(value === '' && blank) || { value }}
        onChange={({ detail }) => onChange(detail.selectedOption.value ?? '')}
      />
    );
  if (field.type === 'datetime-local')
    return (
      <Input
        nativeInputAttributes={toPickerAttributes(onChange)}
        value={value === incompleteTime ? '' : value}
        onChange={({ detail }) => onChange(detail.value)}
      />
    );
  const privacy = field.secret && { autoComplete: 'new-password', spellcheck: false };
  if (field.code)
    return (
      <div className="mg-code-field">
        <Textarea rows={14} spellcheck={false} value={value} onChange={({ detail }) => onChange(detail.value)} />
      </div>
    );
  const rows = Math.min(Math.max(3, value.split('\n').length), 8);
  if (field.multiline)
    return <Textarea {...privacy} rows={rows} value={value} onChange={({ detail }) => onChange(detail.value)} />;
  return (
    <Input
      {...privacy}
      type={field.secret ? 'password' : 'text'}
      nativeInputAttributes={field.type ? { type: field.type } : {}}
      value={value}
      onChange={({ detail }) => onChange(detail.value)}
    />
  );
}
