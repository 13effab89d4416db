import Modal from '@cloudscape-design/components/modal';
import type { ReactNode } from 'react';
import type { SetupStep } from '../../src/contracts/api/setup.ts';
import { Name } from '../../src/contracts/connectors/credential.ts';
import { Copyable } from '../components/command.tsx';
import { type DialogForm, EditDialog, type Field, FormDialog, type FormValues } from '../components/form-dialog.tsx';
import type { Dialog } from '../components/resource-table.tsx';
import type { Form, Item, ItemValues, Precondition } from './integration.ts';

interface SaveOptions {
  title: string;
  testsOnSave: boolean | undefined;
}

/** Returns the function with which one dialog saves. After a partial save, it replaces the version that it has stored. */
function createSave(form: Form, opened: Precondition): (values: ItemValues) => Promise<unknown> {
  let precondition = opened;
  return (values) =>
    form.save(values, precondition, (etag) => {
      precondition = { ifMatch: etag };
    });
}

/** Returns the dialog that adds an item. It asks for the name and the type, which cannot be changed later. */
export function addItem(form: Form, items: readonly Item[], { title, testsOnSave }: SaveOptions): Dialog {
  const { types } = form;
  const identify = (values: FormValues): ItemValues => ({ name: '', type: String(types[0]), ...values });
  function validate(text: string): string | undefined {
    if (items.some((item) => item.name === text.trim())) return 'This name is in use.';
    return Name.safeParse(text.trim()).success ? undefined : 'Use lowercase letters, digits and hyphens.';
  }
  function listFields(edits: FormValues): Field[] {
    const values = identify(edits);
    return [
      { name: 'name', path: 'id', label: 'Name', required: true, validate },
      { name: 'type', label: 'Type', description: form.describeType?.(values.type), initial: types[0], options: types },
      ...form.listFields(values),
    ];
  }
  return (onClose, test) => {
    const saves = new Map<string, ReturnType<typeof createSave>>();
    async function submit(values: FormValues): Promise<void> {
      const { name } = identify(values);
      const save = saves.get(name) ?? createSave(form, { mustBeNew: true });
      saves.set(name, save);
      await save(identify(values));
      if (testsOnSave) test(name);
    }
    return <FormDialog title={title} fields={listFields} submit={submit} onClose={onClose} />;
  };
}

/** Returns the dialog that edits an item. */
export const editItem =
  (name: string, read: NonNullable<Item['edit']>, { title, testsOnSave }: SaveOptions): Dialog =>
  (onClose, test) => {
    async function load(): Promise<DialogForm> {
      const { body: form, etag } = await read();
      const { saved = {} } = form;
      const identify = (values: FormValues): ItemValues => ({ name, type: String(saved.type), ...values });
      const fill = (field: Field) => ({ ...field, initial: saved[field.name]?.toString() ?? field.initial });
      const save = createSave(form, { ifMatch: etag });
      return {
        version: etag,
        fields: (edits) => form.listFields(identify(edits)).map(fill),
        async submit(values) {
          await save(identify(values));
          if (testsOnSave) test(name);
        },
      };
    }
    return <EditDialog title={title} load={load} onClose={onClose} />;
  };

/** Shows instructions, with their commands and values ready to copy. */
export const SetupSteps = ({ steps }: { steps: readonly SetupStep[] }): ReactNode => (
  <div className="mg-stack">
    {steps.map(({ text, code }, index) => (
      // biome-ignore lint/suspicious/noArrayIndexKey: a step can occur twice, and the list never changes
      <div key={index}>
        {text}
        {code && <Copyable text={code} />}
      </div>
    ))}
    <div className="mg-secondary">Replace the uppercase placeholders with your own values.</div>
  </div>
);

/** Returns the dialog for what only the server's host or its deployment can change. */
export const explainSetup = (title: string, steps: readonly SetupStep[]) => (onClose: () => void) => (
  <Modal visible size="large" header={title} closeAriaLabel="Close" onDismiss={onClose}>
    <SetupSteps steps={steps} />
  </Modal>
);
