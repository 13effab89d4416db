// Reads an edit of something that only an application or a controller interprets: a command line, a file or a variable.

import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { listFields, listKeys, toFieldId } from '../../../evidence/changes/fields.ts';
import { toObjectKey, toTargetKey } from '../../../evidence/format.ts';
import { type Entry, parseLines } from '../../../evidence/settings/syntax.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import type { PlanEffect } from '../effect.ts';
import { hideNumbers } from './amounts.ts';
import { isSwitch, listAssignments } from './assignments.ts';
import type { Edit } from './effects.ts';
import { compareLines, type FieldEdit, isApplicationSetting } from './field-edits.ts';
import { listLabeledValues } from './labeled-values.ts';
import { isCommandWord, listCommandWords } from './quoting.ts';
import { isOpaqueKind } from './reserved.ts';

/** A text before and after an edit. */
export interface TextEdit {
  /** `arguments` has one on each line. A `value` has no lines. */
  form: 'arguments' | 'file' | 'value';
  /** What a value is called. */
  name: string;
  before: string | undefined;
  after: string | undefined;
}

/** The fields of Kubernetes and AWS that select what runs. */
const codeField = /\.(?:command|args|entryPoint|exec|lifecycle|workingDir)(?:\.|$)|^spec\.handler$/;

/** Whether a field is a command or a script. Its name and its first line can only add to the caution about it. */
export const isCode = ({ schema, name, before, after }: Pick<FieldEdit, 'schema' | 'name' | 'before' | 'after'>) =>
  codeField.test(schema) ||
  /\.(?:sh|bash|py|js|rb|pl|php|lua|sql)$/.test(name) ||
  [before, after].some((text) => text?.startsWith('#!'));

/** Returns the text that an edit changes. A field that the platform itself interprets has none. */
export function readTextEdit(
  { objects }: Pick<PlanEffect, 'objects'>,
  { field, resource }: Edit,
): TextEdit | undefined {
  const { path, schema, before, after } = field;
  const versions = objects.find((item) => toObjectKey(item.before) === toTargetKey(resource)) ?? field.versions;
  if (isCommandWord(field) && versions) {
    const read = (object: KubeObject | undefined) => {
      const { words, usesEntrypoint } = listCommandWords(listFields(object), path.slice(0, -2));
      // A flag and its value are removed together.
      const lines = words.join('\n').replace(/^(--?[\w.-]+)\n(?!-)/gm, '$1 ');
      return `${usesEntrypoint ? '<entrypoint>' : '<command>'}\n${lines}`;
    };
    return { form: 'arguments', name: '', before: read(versions.before), after: read(versions.after) };
  }
  const isText = isApplicationSetting(field) || codeField.test(schema) || schema === 'spec.externalName';
  if (!isText && !isOpaqueKind(resource.kind)) return undefined;
  if (`${before}${after}`.includes('\n')) return { form: 'file', name: '', before, after };
  // A variable without a value is empty.
  if (schema.endsWith('.env.*.name'))
    return { form: 'value', name: after ?? before ?? '', before: before && '', after: after && '' };
  const [parent = ''] = listKeys(path)
    .filter((key) => !key.startsWith('#'))
    .slice(-2);
  const name = isApplicationSetting(field) ? field.name : qualify(parent, field.name, after ?? before ?? '');
  return { form: 'value', name, before, after };
}

/** Matches the fields with which a pod names a ConfigMap, or one of its keys. */
export const configMapReference = /\.configMap(?:(?:Key)?Ref)?\.(?:name|key)$/;

/**
 * Lists the texts that a pod gets in place of others, because an edit makes it read another ConfigMap or key.
 *
 * @returns Undefined if that ConfigMap was not read.
 */
export function listReferencedTexts(
  { objects, cluster, getAfter }: PlanEffect,
  { field, resource }: Edit,
): TextEdit[] | undefined {
  if (field.after === undefined) return [];
  const versions = objects.find((item) => toObjectKey(item.before) === toTargetKey(resource)) ?? field.versions;
  function readData(object: KubeObject | undefined, get: PlanEffect['getAfter']): Record<string, unknown> | undefined {
    const read = (key: string) => listFields(object).get(toFieldId(field.path.with(-1, key)))?.text;
    const found = get({ kind: 'ConfigMap', namespace: resource.namespace, name: read('name') ?? '' });
    if (found.is !== 'found' && found.is !== 'absent') return undefined;
    const [data, key] = [asRecord(found.is === 'found' && found.object.data), read('key')];
    // A variable gives the value of a key its own name.
    return key === undefined ? data : { [listKeys(field.path).at(-4) ?? key]: data[key] ?? '' };
  }
  const old = readData(versions?.before, (ref) => cluster.get(ref)) ?? {};
  const updated = readData(versions?.after, getAfter);
  if (updated === undefined) return undefined;
  return Object.entries(updated).map(([name, value]) => {
    const [before, after] = [Object.hasOwn(old, name) ? String(old[name]) : undefined, String(value)];
    return { form: after.includes('\n') ? 'file' : 'value', name, before, after };
  });
}

/** A key such as `enabled` has a meaning only with its parent. Any other says by itself what it sets. */
const qualify = (parent: string, key: string, value: string): string =>
  isSwitch(value) || /^(?:name|mode|type|policy|)$/.test(key) ? `${parent}.${key}` : key;

/** Says whether an edit writes anything but numbers. Turning a line into a comment removes it. */
export function classifyEdit({ form, before, after }: TextEdit): 'removal' | 'numbers' | 'new text' {
  const replacements = compareLines({ before, after }).map(({ removed, added }) => {
    const isRemains = (line: string) =>
      form === 'file' && (line.trim() === '' || removed.some((old) => line.trim() === `# ${old.trim()}`));
    return { removed: removed.map(hideNumbers), added: added.filter((line) => !isRemains(line)).map(hideNumbers) };
  });
  if (replacements.every(({ added }) => added.length === 0)) return replacements.length > 0 ? 'removal' : 'new text';
  const keepsLines = replacements.every(
    ({ removed, added }) => added.length <= removed.length && added.every((line) => removed.includes(line)),
  );
  return keepsLines ? 'numbers' : 'new text';
}

/** A setting in a text. It has no `after` if the edit removes it. */
export interface SettingEdit {
  name: string;
  before: string | undefined;
  after: string | undefined;
}

/** Lists the settings that an edit writes or removes. The name of a file, and its other lines, play no part. */
export function listSettingEdits(edit: TextEdit): SettingEdit[] {
  const [old = [], updated = []] = [edit.before, edit.after].map((text) => [
    ...listEntries(edit, text),
    ...listLabeledValues(text ?? ''),
  ]);
  const subtract = (entries: Entry[], others: Entry[]) => {
    const keys = new Set(others.map(({ name, value }) => `${name}\n${value}`));
    return entries.filter(({ name, value }) => !keys.has(`${name}\n${value}`));
  };
  const [removed, written] = [subtract(old, updated), subtract(updated, old)];
  const findIn = (entries: Entry[], name: string) => entries.find((entry) => entry.name === name)?.value;
  return [
    ...written.map(({ name, value }) => ({ name, before: findIn(removed, name), after: value })),
    ...removed
      .filter(({ name }) => findIn(written, name) === undefined)
      .map(({ name, value }) => ({ name, before: value, after: undefined })),
  ];
}

function listEntries({ form, name }: TextEdit, text: string | undefined): Entry[] {
  if (text === undefined) return [];
  if (form === 'arguments') return listAssignments(text);
  if (form === 'value') return [{ name, value: text }, ...listAssignments(text)];
  return parseLines(text).flatMap(({ name: path, value, text: line }) => {
    const [, first = ''] = /^[\s"'-]*(?:export )?([\w.-]+)/.exec(line) ?? [];
    const key = path.endsWith(first) ? first : '';
    const parent = path.slice(0, path.length - key.length).replace(/\.$/, '');
    return [{ name: qualify(parent.split('.').at(-1) ?? '', key, value), value }, ...listAssignments(line)];
  });
}
