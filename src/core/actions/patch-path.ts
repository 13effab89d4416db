// The paths of `object.patch`, such as `containers[app].env[MODE].value`.

import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import { elementKeys } from '../evidence/changes/diff.ts';
import { asRecord } from '../evidence/state/parse.ts';
import type { ActionRefusal } from './action.ts';
import { getTemplatePath, templateKinds } from './workloads/workload.ts';

/** A new value, which is undefined to remove the field. */
export type Update = { value: unknown } | ActionRefusal;

/** In brackets, a key is the name or position of a list element, or the key of a map. In quotes too, it is always the latter. */
const bracketedKey = String.raw`\["(?:[^"\\\n]|\\["\\])*"\]|\[[^\]"\n]+\]`;
/** Matches a whole path. */
export const pathPattern = new RegExp(String.raw`^[a-zA-Z][\w-]*(?:\.[\w/-]+|${bracketedKey})*$`);
const keyPattern = new RegExp(String.raw`${bracketedKey}|[\w/-]+`, 'g');

/** Splits a path into its keys from the root of the object. The key of a list element or of a map keeps its brackets. */
export function parsePath(kind: string, path: string): string[] {
  // The keys of these maps can contain dots.
  const dottedMap =
    kind === 'ConfigMap'
      ? /(^data|\b(?:annotations|labels))\.([^[\]]+)$/
      : /\b(annotations|labels|nodeSelector)\.([^[\]]+)$/;
  const keys = path.replace(dottedMap, '$1[$2]').match(keyPattern) ?? [];
  const isInPod = templateKinds.some((item) => item === kind) && keys[0] !== 'spec' && keys[0] !== 'metadata';
  return isInPod ? [...getTemplatePath(kind), 'spec', ...keys] : keys;
}

const isQuoted = (key: string): boolean => key.startsWith('["');

/** Removes the brackets and quotes of a key. */
export const toId = (key: string): string =>
  isQuoted(key) ? key.slice(2, -2).replace(/\\(.)/g, '$1') : key.replace(/^\[|\]$/g, '');

/** Names a field in a few words, such as `DB_HOST` or `readinessProbe.httpGet.path`. */
export function nameField(keys: readonly string[]): string {
  const last = keys.findLastIndex((key) => /^\[(?!\d+\]|-\])/.test(key));
  const [element = '', ...rest] = keys.slice(Math.max(0, last));
  const names = rest.filter((key) => !/^(?:spec|template|jobTemplate|value)$/.test(key));
  const isContainer = /ontainers$/.test(keys[last - 1] ?? '') && names.length > 0;
  return [...(last < 0 || isContainer ? [] : [toId(element)]), ...names].join('.').replaceAll('.[', '[');
}

/** Returns the value of the field at a path, if it has one. */
export function readField(object: KubeObject, path: string): unknown {
  let found: unknown;
  update(object, parsePath(object.kind, path), (value) => {
    found = value;
    return { value };
  });
  return found;
}

const hasId = (element: unknown, id: string, fields = elementKeys): boolean =>
  fields.some((field) => String(asRecord(element)[field]) === id);

/** Lists the positions of the elements that have an ID in the most specific field in which any has it. */
const findElements = (list: readonly unknown[], id: string): number[] =>
  elementKeys
    .map((field) => [...list.keys()].filter((index) => hasId(list[index], id, [field])))
    .find(({ length }) => length > 0) ?? [];

const mapField = /^(?:data|annotations|labels|nodeSelector|selector|matchLabels|limits|requests|hard)$/;

/** Returns a copy with the value at the keys changed. As in the API server, a list or map that becomes empty is left out. */
export function update(
  node: unknown,
  [key, ...rest]: string[],
  change: (value: unknown) => Update,
  parent = '',
): Update {
  if (key === undefined) return change(node);
  const id = toId(key);
  if (Array.isArray(node) || (node === undefined && key !== id && !isQuoted(key) && !mapField.test(parent))) {
    const list: unknown[] = node ?? [];
    const named = findElements(list, id);
    if (named.length > 1) return { refused: `is ambiguous: ${named.length} elements are named ${id}, so use an index` };
    const index = named[0] ?? (/^\d+$/.test(id) && Number(id) < list.length ? Number(id) : list.length);
    const isNamedNew = index === list.length && rest.length > 0;
    if (isNamedNew && parent !== 'env') return { refused: `does not exist: ${parent} has no element ${id}` };
    const inner = update(isNamedNew ? { name: id } : list[index], rest, change, id);
    if ('refused' in inner) return inner;
    const isMisnamed = !/^(?:-|\d+)$/.test(id) && !hasId(inner.value, id);
    if (index === list.length && inner.value !== undefined && isMisnamed)
      return { refused: `does not exist: to add an element to ${parent}, use [-]` };
    const edited = list.toSpliced(index, 1, ...(inner.value === undefined ? [] : [inner.value]));
    return { value: edited.length === 0 ? undefined : edited };
  }
  const { [id]: current, ...others } = asRecord(node);
  const inner = update(current, rest, change, id);
  if ('refused' in inner) return inner;
  if (inner.value !== undefined) return { value: { ...asRecord(node), [id]: inner.value } };
  const isEmpty = mapField.test(parent) && Object.keys(others).length === 0;
  return { value: node === undefined || isEmpty ? undefined : others };
}
