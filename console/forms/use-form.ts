import { useState } from 'react';
import { toApiError } from '../api/client.ts';
import type { Field, FormValues } from './field.ts';
import { placeIssues } from './field-errors.ts';
import { incompleteTime } from './incomplete-time.ts';
import { mergeChoices, mergeLines } from './merge.ts';
import { useSubmit } from './use-submit.ts';
import { useUnsavedInput } from './use-unsaved-input.tsx';

/** The fields of a form and the request that saves them. For a stored record, both belong to one version of it. */
export interface FormDefinition {
  /** A function lets the fields depend on what has been entered. */
  fields: readonly Field[] | ((edits: FormValues) => readonly Field[]);
  /** `values` are trimmed and omit blank fields. `typed` has the text of every field as it is. */
  submit(values: FormValues, typed: Readonly<Record<string, string>>): Promise<unknown>;
  /** Identifies the version that `submit` replaces. */
  version?: string | undefined;
  /** Who saved that version, if the server's refusal does not say so. */
  changedBy?: string | undefined;
}

interface FormOptions<Definition> {
  /** Returns the form for the record's latest version, or undefined if the record was removed. */
  reload?: (() => Promise<Definition | undefined>) | undefined;
  /** What the form starts with in place of the stored values. */
  initialEdits?: FormValues;
  /** Called after saving, and after the user has discarded the input. */
  onClose?: (() => void) | undefined;
}

/** A field that another user has changed. */
export interface FieldChange {
  field: Field;
  before: string;
  after: string;
  /** Set if the user's own input replaces some or all of that change. */
  isOverridden: boolean;
}

/** What happened to a record between reading and saving it. */
export type Conflict = { type: 'removed' | 'changed'; by: string | undefined; changes: FieldChange[] };

/** A save can fail with these statuses because the record has changed. Only reading it again tells. */
const conflictStatuses = [404, 409, 412];

const listFields = ({ fields }: FormDefinition, edits: FormValues) =>
  typeof fields === 'function' ? fields(edits) : fields;

/**
 * The state of a form. It submits once, asks before input is discarded and puts the server's errors at their fields.
 * After a conflict it continues with the latest version, in which only what the user has edited is replaced.
 */
export function useForm<Definition extends FormDefinition>(opened: Definition, options: FormOptions<Definition> = {}) {
  const { reload, initialEdits = {}, onClose } = options;
  const [reloaded, setReloaded] = useState<Definition>();
  const [edits, setEdits] = useState(initialEdits);
  const [conflict, setConflict] = useState<Conflict>();
  const definition = reloaded ?? opened;
  const fields = listFields(definition, edits);
  const typed = Object.fromEntries(fields.map(({ name, initial }) => [name, edits[name] ?? initial ?? '']));
  const values: FormValues = Object.fromEntries(
    Object.entries(typed).flatMap(([name, text]) => (text.trim() ? [[name, text.trim()]] : [])),
  );
  const changed = fields.filter(({ name, initial }) => typed[name] !== (initialEdits[name] ?? initial ?? ''));
  const lines = changed.flatMap(({ name, label, secret }) => (secret ? [] : `${label}: ${typed[name]}`));
  const unsaved = useUnsavedInput(changed.length > 0 ? lines.join('\n') : undefined);

  async function findConflict(error: Error): Promise<Conflict | undefined> {
    const { status, extra } = toApiError(error);
    if (reload === undefined || !conflictStatuses.includes(status)) return undefined;
    const by = typeof extra.changedBy === 'string' ? extra.changedBy : undefined;
    const latest = await loadUnlessRemoved(reload);
    if (latest === undefined) return { type: 'removed', by, changes: [] };
    if (latest.version === definition.version) return undefined;
    const after = listFields(latest, edits);
    setReloaded(latest);
    setEdits((current) => rebaseEdits(current, fields, after));
    return { type: 'changed', by: by ?? latest.changedBy, changes: listChanges(edits, fields, after) };
  }
  const request = useSubmit({
    mutationFn() {
      setConflict(undefined);
      unsaved.setReleased(true);
      return definition.submit(values, typed);
    },
    onSuccess() {
      setEdits(initialEdits);
      onClose?.();
    },
    async onError(error) {
      unsaved.setReleased(false);
      // If the record cannot be read, the form shows the error of the save.
      setConflict(await findConflict(error).catch(() => undefined));
    },
  });
  const refusal = placeIssues(conflict ? null : request.error, fields);
  function validate({ name, type, validate }: Field): string | undefined {
    if (type === 'datetime-local' && typed[name] === incompleteTime) return 'Enter both the date and the time.';
    return name in values ? validate?.(typed[name] ?? '') : undefined;
  }
  return {
    definition,
    fields,
    edits,
    typed,
    values,
    conflict,
    /** The part of the last error that belongs to no field. */
    error: refusal.error,
    /** Whether the server has refused the value of a field. */
    hasFieldErrors: refusal.messages.size > 0,
    isInvalid: fields.some((field) => (field.name in values ? validate(field) : field.required)),
    isSaving: request.isPending,
    getError: (field: Field) => validate(field) ?? refusal.messages.get(field.name),
    /** Replaces the given fields' input, or with `undefined` restores their stored values. */
    edit(changes: FormValues): void {
      unsaved.setReleased(false);
      if (Object.keys(changes).some((name) => refusal.messages.has(name))) request.reset();
      setEdits((current) => omitUnset({ ...current, ...changes }));
    },
    submit: () => request.mutate(),
    clearError: request.reset,
    /** Closes the form, after a question if it has unsaved input. It waits for a request that is being sent. */
    close(): void {
      if (!request.isPending && unsaved.confirmDiscard()) onClose?.();
    },
  };
}

/** The result of `useForm`. */
export type FormState<Definition extends FormDefinition = FormDefinition> = ReturnType<typeof useForm<Definition>>;

/** Returns undefined in place of a 404 error. */
export const loadUnlessRemoved = <T>(load: () => Promise<T>): Promise<T | undefined> =>
  load().catch((error) => (toApiError(error).status === 404 ? undefined : Promise.reject(error)));

const omitUnset = (edits: FormValues): FormValues =>
  Object.fromEntries(Object.entries(edits).filter(([, text]) => text !== undefined));

const findInitial = (fields: readonly Field[], name: string): string =>
  fields.find((field) => field.name === name)?.initial ?? '';

function mergeField(field: Field, base: string, mine: string, theirs: string): string {
  const standard = field.multiple ? mergeChoices : mergeLines;
  return base === theirs ? mine : (field.merge ?? standard)({ base, mine, theirs });
}

/** Applies the user's edits to the latest values. A field that they have not changed follows the record. */
function rebaseEdits(edits: FormValues, before: readonly Field[], after: readonly Field[]): FormValues {
  const rebased = after.map((field) => {
    const [base, mine] = [findInitial(before, field.name), edits[field.name]];
    const isEdited = mine !== undefined && mine !== base;
    return [field.name, isEdited ? mergeField(field, base, mine, field.initial ?? '') : undefined];
  });
  return omitUnset({ ...edits, ...Object.fromEntries(rebased) });
}

/** Returns the checked values or the lines of a field. A line of JSON gains a comma when another is added after it. */
const splitParts = ({ multiple }: Field, text: string): string[] => text.split(multiple ? ',' : /,?\n/);

function listChanges(edits: FormValues, earlier: readonly Field[], latest: readonly Field[]): FieldChange[] {
  return latest.flatMap((field) => {
    const [before, after] = [findInitial(earlier, field.name), field.initial ?? ''];
    if (before === after) return [];
    const mine = edits[field.name] ?? before;
    const merged = mine === before ? after : mergeField(field, before, mine, after);
    const kept = new Set(splitParts(field, merged));
    const earlierParts = new Set(splitParts(field, before));
    const added = splitParts(field, after).filter((part) => !earlierParts.has(part));
    const isOverridden = added.some((part) => !kept.has(part));
    return { field, before, after, isOverridden };
  });
}
