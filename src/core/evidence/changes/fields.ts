import { hash } from 'node:crypto';
import type { FieldDiff, FieldPath } from '../../../contracts/changes/change.ts';
import { isContainer, type Json } from '../../../contracts/common/json.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { diffWhole } from '../../platform/common/diff.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { memoizeByObject } from '../state/list-cache.ts';
import { asRecord } from '../state/parse.ts';

/** A string, number, boolean, empty map or empty list in an object. */
export interface Field {
  /** A list element is selected by its `name` if that is its own, or else by its position. */
  path: FieldPath;
  /**
   * The path with `*` for each list element and each key that a user chose, such as `spec.ports.*.name`. A rule about
   * a kind of field matches this, because a name in the path can imitate any field.
   */
  schema: string;
  /** What the value is called: its variable, its flag or its key. */
  name: string;
  value: Json;
  /** The value as text. An empty map or list has none. */
  text: string;
}

/** Matches the schema of a map whose keys are chosen by users. */
const userMap =
  /(?:^|\.)(?:data|binaryData|labels|annotations|selector|matchLabels|nodeSelector|volumeAttributes|options|parameters)$/;

/** Stands for the key of a list element that is selected by its position. */
const positionKey = '#';

/** Whether a part of a path selects a list element that has no name of its own. */
export const isPosition = (part: FieldPath[number]): boolean => typeof part !== 'string' && part.key === positionKey;

/** Whether a path is that of another field, or leads into it. */
export const isWithin = (path: FieldPath, parent: FieldPath): boolean =>
  parent.every((part, index) => isJsonEqual(part, path[index]));

/** Lists the parts of a path as text. A list element is its name, or else `#INDEX`. */
export const listKeys = (path: FieldPath): string[] =>
  path.map((part) => (typeof part === 'string' ? part : `${isPosition(part) ? '#' : ''}${part.value}`));

/** Joins a path with dots, as in `containers.app.args.0`. Unlike an ID, the result can stand for several fields. */
export const joinPath = (path: FieldPath): string =>
  path.map((part) => (typeof part === 'string' ? part : part.value)).join('.');

/** Returns the ID of a field. No two paths have the same ID, so one field cannot hide another. */
export const toFieldId = (path: FieldPath): string =>
  listKeys(path)
    .map((key) => (/[."]/.test(key) ? JSON.stringify(key) : key))
    .join('.');

/** Lists the fields that users set, by their ID. */
export const listFields = (object: KubeObject | undefined): ReadonlyMap<string, Field> =>
  object === undefined ? new Map() : collectFields(object);

/** Each plan for an object, and each check of a plan, compares with the same fields. */
const collectFields = memoizeByObject((object: KubeObject) => {
  const { apiVersion: _version, kind: _kind, status: _status, metadata, ...body } = object;
  return listValues({ ...body, metadata: { labels: metadata.labels, annotations: metadata.annotations } });
});

/** Lists all fields of any part of an object, by their ID. */
export const listValues = (root: unknown): ReadonlyMap<string, Field> =>
  isContainer(root) ? collectValues(root) : new Map();

const collectValues = memoizeByObject((root: object): Map<string, Field> => {
  const fields = new Map<string, Field>();
  function visit(value: unknown, path: FieldPath, schema: string, name: string): void {
    if (value === undefined || value === null) return;
    if (typeof value !== 'object' || Object.keys(value).length === 0) {
      const text = typeof value === 'object' ? '' : String(value);
      fields.set(toFieldId(path), { path, schema, name, value: value as Json, text });
    } else if (Array.isArray(value)) {
      const seen = new Set<unknown>();
      for (const [index, item] of value.entries()) {
        const id = asRecord(item).name;
        const flag = /^-[\w-]+$/.test(value[index - 1]) ? value[index - 1] : name;
        const isOwnName = typeof id === 'string' && !id.startsWith('#') && !seen.has(id);
        const element = isOwnName ? { key: 'name', value: id } : { key: positionKey, value: index };
        visit(item, [...path, element], `${schema}.*`, flag);
        seen.add(id);
      }
    } else {
      for (const [key, inner] of Object.entries(value)) {
        const isChosen = /\W/.test(key) || (typeof inner !== 'object' && userMap.test(schema));
        const own = key === 'value' ? String(asRecord(value).name ?? key) : key;
        visit(inner, [...path, key], `${schema}${schema && '.'}${isChosen ? '*' : key}`, own);
      }
    }
  }
  visit(root, [], '', '');
  return fields;
});

/** Lists the single values that differ, however a patch has grouped them. */
export function listValueChanges(before: unknown, after: unknown): FieldDiff[] {
  const [old, updated] = [listValues(before), listValues(after)];
  return [...new Map([...old, ...updated])].flatMap(([id, { path }]) =>
    diffWhole(old.get(id)?.value, updated.get(id)?.value, path),
  );
}

/** The difference of a single field, with its values as text. */
export interface ChangedField extends FieldDiff, Pick<Field, 'schema' | 'name'> {
  id: string;
  before: string | undefined;
  after: string | undefined;
}

/** Lists the fields in which two versions of an object differ. */
export function listChangedFields(object: KubeObject | undefined, result: KubeObject): ChangedField[] {
  const [old, updated] = [listFields(object), listFields(result)];
  return [...new Map([...old, ...updated])].flatMap(([id, { path, schema, name }]) => {
    const [before, after] = [old.get(id)?.text, updated.get(id)?.text];
    return before === after ? [] : { path, schema, name, id, before, after };
  });
}

/** Lists the keys and values of an object. List positions are left out, because removing an element moves the others. */
function listContent(object: KubeObject | undefined): Set<string> {
  const items = [...listFields(object).values()].flatMap(({ path, text }) => {
    const keys = listKeys(path).map((key) => (/^#\d+$/.test(key) ? '#' : key));
    const parents = keys.map((_, depth) => toFieldId(keys.slice(0, depth + 1)));
    return text === '' ? parents : [...parents, JSON.stringify([keys, text])];
  });
  return new Set(items);
}

/** Whether `result` lacks a key or value that the edits from `original` to `edited` have added. */
export function overwritesEdit(original: KubeObject | undefined, edited: KubeObject, result: KubeObject): boolean {
  const [old, kept] = [listContent(original), listContent(result)];
  return [...listContent(edited)].some((item) => !old.has(item) && !kept.has(item));
}

/** Hashes the values of some fields of an object. */
export function digestFields(object: KubeObject | undefined, ids: readonly string[]): string {
  const fields = listFields(object);
  return hash('sha256', JSON.stringify(ids.map((id) => fields.get(id)?.text ?? null)));
}
