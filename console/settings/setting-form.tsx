import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import Header from '@cloudscape-design/components/header';
import KeyValuePairs from '@cloudscape-design/components/key-value-pairs';
import type { ReactNode } from 'react';
import type { ZodNumber } from 'zod';
import type { SettingName, SettingValue } from '../../src/contracts/config/settings.ts';
import { useSetting } from '../api/queries.ts';
import { useIsShown } from '../app/features.ts';
import { isOwner, useCurrentUser } from '../app/session.ts';
import { type DialogForm, EditDialog, type Field, type FormValues, splitChoices } from '../components/form-dialog.tsx';
import { RouterLink } from '../components/router-link.tsx';
import { QueryContent, Section } from '../components/section.tsx';
import { type CreateDialog, useDialog } from '../forms/dialog-host.tsx';
import { formatCount } from '../view-models/format.ts';
import { validateNumber } from '../view-models/setting-forms.ts';
import { PolicyReplay, useIsReplaying } from './policy-replay.tsx';
import { InvalidSettingAlert, requireValidDocument, useSettingVersions } from './save-setting.tsx';
import { SettingHistory } from './setting-history.tsx';

/** A change to a part of a setting. */
export interface Edit {
  note?: ReactNode;
  fields?: readonly Field[] | ((edits: FormValues) => readonly Field[]);
  /** Returns the top-level properties to replace. All others are kept, and the server validates the result. */
  toChanges(values: FormValues): object;
}

/** The saved version of a setting, for the parts of a page that show and edit it. */
export interface SettingForm<N extends SettingName> {
  document: SettingValue<N>;
  /**
   * Returns the dialog of an edit, or false if the user cannot change settings.
   *
   * @param prepare - Returns the edit for the latest document, or undefined if its subject has been removed.
   */
  edit(title: string, prepare: (document: SettingValue<N>) => Edit | undefined): CreateDialog | false;
  refetch(): unknown;
}

interface PageProps<N extends SettingName> {
  name: N;
  title: string;
  description: string;
  /** The further settings that the page edits. */
  others?: readonly SettingName[];
  children(form: SettingForm<N>): ReactNode;
}

/** A page that edits one setting through forms, and links to its JSON. */
export function SettingFormPage<N extends SettingName>({
  name,
  title,
  description,
  others = [],
  children,
}: PageProps<N>): ReactNode {
  const canEdit = isOwner(useCurrentUser());
  return (
    <div className="mg-stack">
      <Header variant="h1" description={description}>
        {title}
      </Header>
      <SettingContent name={name}>{children}</SettingContent>
      <SettingHistory names={[name, ...others]} />
      <Box color="text-body-secondary">
        {!canEdit && 'Only owners can edit settings. '}
        <RouterLink href={`/settings/advanced/${name}`} variant="primary">
          Open the {name} setting as JSON
        </RouterLink>
      </Box>
    </div>
  );
}

/** Loads a setting for the parts of a page that show and edit it. */
export function SettingContent<N extends SettingName>(props: Pick<PageProps<N>, 'name' | 'children'>): ReactNode {
  const { name, children } = props;
  const query = useSetting(name);
  const canEdit = isOwner(useCurrentUser());
  return (
    <QueryContent query={query} label={`The ${name} setting`} lines={8}>
      {(body) => {
        if ('problem' in body) return <InvalidSettingAlert problem={body.problem} />;
        const edit: SettingForm<N>['edit'] = (title, prepare) =>
          canEdit && ((onClose) => <SettingDialog {...{ name, title, prepare, onClose }} />);
        const form = { document: body.document as SettingValue<N>, edit, refetch: query.refetch };
        return <div className="mg-stack">{children(form)}</div>;
      }}
    </QueryContent>
  );
}

interface DialogProps<N extends SettingName> {
  name: N;
  title: string;
  prepare(document: SettingValue<N>): Edit | undefined;
  onClose(): void;
}

/** The dialog of an edit. It reads the latest version, and shows the effect on past incidents. */
export function SettingDialog<N extends SettingName>({ name, title, prepare, onClose }: DialogProps<N>): ReactNode {
  const versions = useSettingVersions(name);
  async function load(): Promise<DialogForm | undefined> {
    const setting = await versions.load();
    const edit = prepare(requireValidDocument<N>(setting));
    if (edit === undefined) return undefined;
    const toDocument = (values: FormValues) => ({ ...setting.document, ...edit.toChanges(values) });
    return {
      version: setting.version,
      fields: edit.fields ?? [],
      children: edit.note,
      preview: (values) => <PolicyReplay name={name} draft={toDocument(values)} />,
      submit: (values) => setting.save(toDocument(values)),
    };
  }
  return <EditDialog title={title} load={load} disabled={useIsReplaying()} onClose={onClose} />;
}

interface SectionProps<N extends SettingName> {
  form: SettingForm<N>;
  title: string;
  description?: string;
  listFields(document: SettingValue<N>): readonly Field[];
  /** Returns the top-level properties to replace. */
  toChanges(values: FormValues, document: SettingValue<N>): object;
}

/** Shows the saved values of some fields, with a button to edit them. */
export function FieldSection<N extends SettingName>(props: SectionProps<N>): ReactNode {
  const { form, title, description, listFields, toChanges } = props;
  const openDialog = useDialog();
  const dialog = form.edit(`Save ${title.toLowerCase()}`, (document) => ({
    fields: listFields(document),
    toChanges: (values) => toChanges(values, document),
  }));
  const button = dialog && (
    <Button ariaLabel={`Edit ${title.toLowerCase()}`} onClick={() => openDialog(dialog)}>
      Edit
    </Button>
  );
  const isShown = useIsShown();
  const items = listFields(form.document)
    .filter(({ feature }) => isShown(feature))
    .map((field) => ({ label: field.label, value: formatValue(field) }));
  return (
    <Section title={title} description={description} actions={button}>
      <KeyValuePairs columns={Math.min(4, items.length)} minColumnWidth={items.length > 2 ? 140 : 260} items={items} />
    </Section>
  );
}

function formatValue({ initial, type, choices, multiple }: Field): ReactNode {
  const chosen = choices?.filter(({ value }) => splitChoices(initial).includes(value));
  if (chosen === undefined) return type === 'number' ? formatCount(Number(initial)) : initial;
  if (multiple) return chosen.map(({ label }) => label).join(', ') || 'None';
  return (
    <>
      {chosen[0]?.label}
      <Box variant="small" display="block">
        {chosen[0]?.description}
      </Box>
    </>
  );
}

/** Returns a required number field. `schema` checks its value as the server does. */
export const numberField = (name: string, label: string, initial: number, schema: ZodNumber): Field => ({
  name,
  label,
  type: 'number',
  initial: String(initial),
  required: true,
  validate: (text) => validateNumber(text, schema),
});
