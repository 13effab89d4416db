import { hash } from 'node:crypto';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { memoizeByObject } from '../state/list-cache.ts';
import { asRecord } from '../state/parse.ts';

/** A string, number or boolean in an object. */
export interface Field {
  /** The keys from the root. A list element is identified by its `name` if that is its own, or else as `#INDEX`. */
  path: string[];
  /**
   * The path with `*` for each list element and each key that a user chose, such as `spec.ports.*.name`. A rule about
   * a kind of field matches this, because a name in the path can imitate any field.
   */
  schema: string;
  /** What the value is called: its variable, its flag or its key. */
  name: string;
  text: string;
}

/** Matches the schema of a map whose keys are chosen by users. */
const userMap =
  /(?:^|\.)(?:data|binaryData|labels|annotations|selector|matchLabels|nodeSelector|volumeAttributes|options|parameters)$/;

/** No two paths have the same ID, so one field cannot hide another. */
const toFieldId = (path: readonly string[]): string =>
  path.map((key) => (/[."]/.test(key) ? JSON.stringify(key) : key)).join('.');

/** Lists the fields that users set, by their ID. An empty map or list is a field without text. */
export const listFields = (object: KubeObject | undefined): ReadonlyMap<string, Field> =>
  object === undefined ? new Map() : collectFields(object);

/** Each plan for an object, and each check of a plan, compares with the same fields. */
const collectFields = memoizeByObject((object: KubeObject): Map<string, Field> => {
  const fields = new Map<string, Field>();
  function visit(value: unknown, path: string[], schema: string, name: string): void {
    if (value === undefined || value === null) return;
    if (typeof value !== 'object' || Object.keys(value).length === 0) {
      fields.set(toFieldId(path), { path, schema, name, text: typeof value === 'object' ? '' : String(value) });
    } else if (Array.isArray(value)) {
      const seen = new Set<unknown>();
      for (const [index, item] of value.entries()) {
        const id = asRecord(item).name;
        const flag = /^-[\w-]+$/.test(value[index - 1]) ? value[index - 1] : name;
        const isOwnName = typeof id === 'string' && !id.startsWith('#') && !seen.has(id);
        visit(item, [...path, isOwnName ? id : `#${index}`], `${schema}.*`, flag);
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
  const { apiVersion: _version, kind: _kind, status: _status, metadata, ...body } = object;
  visit({ ...body, metadata: { labels: metadata.labels, annotations: metadata.annotations } }, [], '', '');
  return fields;
});

/** A field that is changed, added or removed. */
export interface ChangedField extends Omit<Field, 'text'> {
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
    const keys = path.map((key) => (/^#\d+$/.test(key) ? '#' : key));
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
