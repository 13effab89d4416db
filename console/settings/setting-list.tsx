import type { ReactNode } from 'react';
import type { SettingName, SettingValue } from '../../src/contracts/config/settings.ts';
import type { Columns } from '../components/data-table.tsx';
import type { Field, FormValues } from '../components/form-dialog.tsx';
import { ResourceTable } from '../components/resource-table.tsx';
import { findLatestItem } from '../view-models/setting-forms.ts';
import type { SettingForm } from './setting-form.tsx';

interface Props<N extends SettingName, T> {
  form: SettingForm<N>;
  title: string;
  description: string;
  /** Shown above the table. */
  notice?: ReactNode;
  /** Shown above the fields. */
  note?: ReactNode;
  /** Collapses the list while it is empty. */
  isOptional?: boolean;
  noun: string;
  listItems(document: SettingValue<N>): readonly T[];
  columns: Columns<T>;
  getName(item: T): string;
  listFields(item: T | undefined, edits: FormValues, document: SettingValue<N>): readonly Field[];
  /** Builds a new item, or the one that replaces `edited`. */
  toItem(values: FormValues, edited: T | undefined, document: SettingValue<N>): T;
  /** Inserts a new or edited item among the others. By default, an edited item stays and a new one is last. */
  place?(others: readonly T[], item: T, values: FormValues, index: number | undefined): T[];
  toChanges(items: readonly T[]): object;
  /** Shown below the rows. */
  children?: ReactNode;
}

/** Shows a list in a setting, with dialogs to add, edit and remove an item. */
export function SettingList<N extends SettingName, T extends object>(props: Props<N, T>): ReactNode {
  const { form, noun, note, listItems, getName, listFields, toItem, toChanges, place = keepPlace } = props;
  const shown = listItems(form.document);
  function locate(document: SettingValue<N>, listed: T | undefined) {
    const items = listItems(document);
    const item = listed && findLatestItem(listed, { shown, latest: items }, getName);
    return { item, index: item && items.indexOf(item), others: items.filter((other) => other !== item) };
  }
  const editItem = (title: string, listed?: T) =>
    form.edit(title, (document) => {
      const { item, index, others } = locate(document, listed);
      if (listed && !item) return undefined;
      return {
        note,
        fields: (edits) => listFields(item, edits, document),
        toChanges: (values) => toChanges(place(others, toItem(values, item, document), values, index)),
      };
    });
  const removeItem = (listed: T) =>
    form.edit(`Remove ${noun}`, (document) => {
      const { item, others } = locate(document, listed);
      return item ? { note: `${getName(item)} will no longer apply.`, toChanges: () => toChanges(others) } : undefined;
    });
  return (
    <ResourceTable
      {...props}
      empty={`No ${noun}s`}
      query={{ data: shown, error: null, refetch: form.refetch }}
      create={{ [`Add ${noun}`]: editItem(`Add ${noun}`) }}
      edit={(item) => ({ Edit: editItem(`Save ${noun}`, item), Remove: removeItem(item) })}
    />
  );
}

const keepPlace = <T,>(others: readonly T[], item: T, _: FormValues, index = others.length) =>
  others.toSpliced(index, 0, item);
