// What a plan really writes, whatever its action and parameters are.

import { diffArrays } from 'diff';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { diffSettings, readConfigMapSettings } from '../../actions/safety/settings.ts';
import { type Field, listFields } from '../../evidence/changes/fields.ts';
import { splitTokens, type Token } from './tokens.ts';

/** A field that is changed, added or removed. */
export interface FieldEdit extends Pick<Field, 'path' | 'schema' | 'name'> {
  /** The path joined with dots. It identifies the field, and `schema` says what kind of field it is. */
  id: string;
  before: string | undefined;
  after: string | undefined;
  /** The names of the changed settings, if the field holds configuration: a variable, an annotation or a file. */
  settings: string[];
}

/** Mendgate writes these to restart pods. */
const restartAnnotations = ['mendgate/config-checksum', 'kubectl.kubernetes.io/restartedAt'];
/** Comparing takes quadratic time. A larger edit counts as a replacement of everything. */
const maxEditLength = 200;

/** Lists the fields in which two versions of an object differ. */
export function listFieldEdits(object: KubeObject | undefined, result: KubeObject): FieldEdit[] {
  const [old, updated] = [listFields(object), listFields(result)];
  return [...new Map([...old, ...updated])].flatMap(([id, { path, schema, name }]) => {
    const [before, after] = [old.get(id)?.text, updated.get(id)?.text];
    const isRestart =
      schema === 'spec.template.metadata.annotations.*' &&
      restartAnnotations.includes(name) &&
      /^[\w:.-]*$/.test(after ?? '');
    const isEmptyMap = !before && !after && /\.(?:annotations|resources)$/.test(schema);
    if (before === after || isEmptyMap || isRestart) return [];
    const edit = { id, path, schema, name, before, after };
    return { ...edit, settings: listSettings(edit) };
  });
}

function listSettings({ path, schema, name, before, after }: Omit<FieldEdit, 'settings'>): string[] {
  if (/\.env\.\*\.\w+$/.test(schema)) return [path.at(-2) ?? ''];
  if (schema.endsWith('.annotations.*')) return [name];
  if (path[0] !== 'data') return [];
  if (!`${before}${after}`.includes('\n')) return [name];
  const read = (text = '') =>
    readConfigMapSettings({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { [name]: text } });
  return [name, ...diffSettings(read(before), read(after)).map((setting) => setting.name)];
}

/** Some items that are removed, and those that take their place. */
export interface Replacement<T> {
  removed: T[];
  added: T[];
}

function listReplacements<T>(before: T[], after: T[], comparator: (a: T, b: T) => boolean): Replacement<T>[] {
  const parts = diffArrays(before, after, { comparator, maxEditLength });
  if (parts === undefined) return [{ removed: before, added: after }];
  const groups: Replacement<T>[] = [{ removed: [], added: [] }];
  for (const { added, removed, value } of parts) {
    if (added || removed) groups.at(-1)?.[added ? 'added' : 'removed'].push(...value);
    else groups.push({ removed: [], added: [] });
  }
  return groups.filter(({ added, removed }) => added.length + removed.length > 0);
}

/** Compares the lines of a field. */
export const compareLines = ({ before, after }: FieldEdit): Replacement<string>[] =>
  listReplacements(before?.split('\n') ?? [], after?.split('\n') ?? [], Object.is);

/** Compares the tokens of a field. A comment in a file has none, so removing its sign adds them all. */
export function compareTokens(edit: FieldEdit): Replacement<Token>[] {
  const isFile = `${edit.before}${edit.after}`.includes('\n');
  const split = (lines: string[]) =>
    lines.flatMap((line) =>
      isFile && /^\s*(?:#|;|\/\/)/.test(line) ? [] : splitTokens(line, isFile ? '' : edit.name),
    );
  const isSame = (a: Token, b: Token) => a.text === b.text && a.type === b.type;
  return compareLines(edit).flatMap(({ removed, added }) => listReplacements(split(removed), split(added), isSame));
}
