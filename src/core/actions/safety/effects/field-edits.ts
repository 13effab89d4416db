// Compares two versions of an object by field, and of a field by line.

import { diffArrays } from 'diff';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import {
  type ChangedField,
  type Field,
  listChangedFields,
  listFields,
  toFieldId,
} from '../../../evidence/changes/fields.ts';
import { diffSettings, readConfigMapSettings } from '../../../evidence/settings/settings.ts';
import { restartAnnotations } from '../../restart.ts';

/** A changed field, with the settings that it holds. */
export interface FieldEdit extends ChangedField {
  /** The names of the changed settings, if the field holds configuration: a variable, an annotation or a file. */
  settings: string[];
  /** The objects that were compared. Whether a value is a secret depends on what is next to it. */
  versions?: ObjectVersions;
}

/** An object, or a part of one, before and after a step. */
export interface ObjectVersions {
  before: KubeObject | undefined;
  after: KubeObject;
}

/** A digest or a time. */
const restartValue = /^(?:[\da-f]*|[\d-]{10}T[\d:.]+Z)$/;
/** Comparing takes quadratic time. A larger edit counts as a replacement of everything. */
const maxEditLength = 200;

/** Lists the fields in which two versions of an object differ, apart from those of a restart. */
export function listFieldEdits(object: KubeObject | undefined, result: KubeObject): FieldEdit[] {
  const changed = listChangedFields(object, result);
  // An empty map is no field of its own if it gains or has lost one.
  const parents = new Set(changed.flatMap(({ path }) => path.map((_, end) => JSON.stringify(path.slice(0, end)))));
  const isEmptyMap = ({ path, schema, before, after }: ChangedField) =>
    !before && !after && (parents.has(JSON.stringify(path)) || /\.(?:annotations|resources)$/.test(schema));
  const versions = { before: object, after: result };
  return [...changed, ...listReorderings(versions)]
    .filter((edit) => !isEmptyMap(edit) && !isRestartAnnotation(edit))
    .map((edit) => ({ ...edit, settings: listSettings(edit), versions }));
}

/** Source: the lists of Kubernetes and ECS whose named elements mean the same in any order. */
const unorderedList = /\.(?:containers|volumes|volumeMounts|ports|imagePullSecrets|secrets)\.\*\.name$/;

const namesOrderedElement = ({ schema, path }: Field): boolean =>
  schema.endsWith('.*.name') && typeof path.at(-2) !== 'string' && !unorderedList.test(schema);

/** Named elements are compared by name, but their order can decide which step runs first, or which route matches. */
function listReorderings({ before, after }: ObjectVersions): ChangedField[] {
  const groupNames = (object: KubeObject | undefined) =>
    Map.groupBy([...listFields(object).values()].filter(namesOrderedElement), ({ path }) =>
      toFieldId(path.slice(0, -2)),
    );
  const listShared = (fields: Field[], others: Field[]) =>
    fields.map(({ text }) => text).filter((name) => others.some(({ text }) => text === name));
  const old = groupNames(before);
  return [...groupNames(after)].flatMap(([list, fields]) => {
    const [first] = fields;
    const earlier = old.get(list) ?? [];
    const order = { before: listShared(earlier, fields).join(', '), after: listShared(fields, earlier).join(', ') };
    if (first === undefined || order.before === order.after) return [];
    const schema = first.schema.replace(/\.\*\.name$/, '');
    return { ...order, id: `${list} (order)`, path: first.path.slice(0, -2), schema, name: 'order' };
  });
}

const isRestartAnnotation = ({ schema, name, after }: ChangedField): boolean =>
  schema === 'spec.template.metadata.annotations.*' &&
  restartAnnotations.includes(name) &&
  restartValue.test(after ?? '');

function listSettings({ path, schema, name, before, after }: ChangedField): string[] {
  if (schema.endsWith('.env.*.name')) return [after ?? before ?? ''];
  if (/\.(?:env\.\*\.value|annotations\.\*)$/.test(schema)) return [name];
  if (path[0] !== 'data') return [];
  if (!`${before}${after}`.includes('\n')) return [name];
  const read = (text = '') =>
    readConfigMapSettings({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { [name]: text } });
  return [name, ...diffSettings(read(before), read(after)).map((setting) => setting.name)];
}

/** Some lines that are removed, and those that take their place. */
interface Replacement {
  removed: string[];
  added: string[];
}

/** Compares the lines of a field. */
export function compareLines(edit: Pick<FieldEdit, 'before' | 'after'>): Replacement[] {
  const [before = [], after = []] = [edit.before?.split('\n'), edit.after?.split('\n')];
  const parts = diffArrays(before, after, { maxEditLength });
  if (parts === undefined) return [{ removed: before, added: after }];
  const groups: Replacement[] = [{ removed: [], added: [] }];
  for (const { added, removed, value } of parts) {
    if (added || removed) groups.at(-1)?.[added ? 'added' : 'removed'].push(...value);
    else groups.push({ removed: [], added: [] });
  }
  return groups.filter(({ added, removed }) => added.length + removed.length > 0);
}

/** The places in Kubernetes and AWS whose content only an application or a controller interprets. */
const settingField =
  /^(?:data|binaryData)\.|(?:^|\.)(?:env|envFrom|annotations|configMap|command|args|entryPoint|handler)(?:\.|$)/;

/** Whether a field holds or selects an application's settings. Only its place decides that, and never its name. */
export const isApplicationSetting = ({ schema }: FieldEdit): boolean => settingField.test(schema);
