// Says what a new value can do, from its place and its form. Who chose it plays no part.

import { getShortKind, isKnownKind, nameKindOf } from '../../../../contracts/kubernetes/any-kind.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { findAccessProtection } from '../../../../shared/kubernetes/protection.ts';
import { type Field, listFields, listKeys, toFieldId } from '../../../evidence/changes/fields.ts';
import { toObjectKey, toTargetKey } from '../../../evidence/format.ts';
import { listPlaceholders, maskObject } from '../../masked-text.ts';
import type { PlanEffect } from '../effect.ts';
import { hideNumbers, listResizes } from './amounts.ts';
import { isSwitch, listExpanded, splitName } from './assignments.ts';
import { isImplied } from './describe-edit.ts';
import type { Edit } from './effects.ts';
import { compareLines } from './field-edits.ts';
import { listLabeledNeighbors } from './labeled-values.ts';
import { listNames } from './names.ts';
import { listRelatives } from './relatives.ts';
import {
  findReservedField,
  findReservedPodField,
  findReservedSetting,
  hostField,
  isOpaqueKind,
  placementField,
  type ReservedKind,
} from './reserved.ts';
import {
  classifyEdit,
  configMapReference,
  isCode,
  listReferencedTexts,
  listSettingEdits,
  readTextEdit,
  type SettingEdit,
  type TextEdit,
} from './text-edits.ts';
import { tightensSecurityContext } from './tightening.ts';

/** What an edit is about, and how far it goes. */
export interface Meaning {
  /** `code` is anything that a program can run, and `placement` selects a pod's node, peers, settings or data. */
  kind: ReservedKind | 'code' | 'placement' | 'Service' | 'tightening';
  /** A model cannot write a `reserved` value. Whoever else does, or writes one of the others, has it confirmed. */
  level: 'reserved' | 'danger' | 'review';
}

/** Matches the fields with which a route, a webhook or an APIService names a Service. */
export const serviceReference = /\.(?:service|backendRefs\.\*)\.(?:name|namespace)$/;

/** Lists what an edit means, gravest first. It is empty for a value of which nothing is known. */
export function listMeanings(plan: PlanEffect, edit: Edit): Meaning[] {
  const { field, resource } = edit;
  const present = plan.objects.find(({ before }) => toObjectKey(before) === toTargetKey(resource))?.before;
  // The user of the image is not known, and another one can own other files.
  if (tightensSecurityContext(edit, present))
    return [{ kind: 'tightening', level: /^runAs(?:User|Group)$/.test(field.name) ? 'danger' : 'review' }];
  const kind = findReservedField(resource.kind, field.schema) ?? findReservedByName(plan, edit);
  if (kind !== undefined) {
    // Without a name, nothing new can be reached.
    const isDropped = field.after === undefined && (kind === 'identity' || kind === 'address');
    return isDropped ? [] : [{ kind, level: 'reserved' }];
  }
  if (serviceReference.test(field.schema) || (resource.kind === 'Service' && field.schema.startsWith('spec.selector')))
    return [{ kind: 'Service', level: 'review' }];
  if (!isOpaqueKind(resource.kind) && field.after !== undefined) {
    if (hostField.test(field.schema)) return [{ kind: 'address', level: 'danger' }];
    if (placementField.test(field.schema)) return [{ kind: 'placement', level: 'danger' }];
  }
  const text = readTextEdit(plan, edit);
  // Only a user changes permissions and admission, and the rule `access` rates that.
  if (text === undefined || (isOpaqueKind(resource.kind) && findAccessProtection(resource))) return [];
  if (field.schema.endsWith('.env.*.name') && isImplied(field, plan.effects)) return [];
  const relatives = listRelatives(plan.cluster, resource);
  const fields = relatives.flatMap(listOwnFields);
  const isVariable = text.form === 'value' && !isOpaqueKind(resource.kind);
  const meanings: Meaning[] = [
    ...listSettingEdits(text).flatMap((setting) => judgeSetting(setting, isVariable)),
    ...(isOpaqueKind(resource.kind) ? judgeOpaqueEdit(plan, edit, text) : []),
    ...(usesNewSecret(text, relatives) ? [{ kind: 'identity', level: 'reserved' } as const] : []),
    ...judgeText(text, isCode(field) || isUsedByCode(text, fields)),
  ];
  const levels = ['reserved', 'danger', 'review'];
  return meanings.toSorted((a, b) => levels.indexOf(a.level) - levels.indexOf(b.level));
}

/** Returns the reserved kind of a label, or of a setting whose value comes from another field or object. */
function findReservedByName(plan: PlanEffect, edit: Edit): ReservedKind | undefined {
  const { schema, name, path, after } = edit.field;
  // A label can bind a role, or switch off a policy.
  if (/(?:^|\.)labels\.\*$/.test(schema)) return /identity/i.test(name) ? 'identity' : findReservedSetting(name);
  // A label or an annotation can have any text, which is checked only under its own name.
  if (schema.endsWith('.fieldRef.fieldPath') && after?.includes('[')) return 'identity';
  if (/\.valueFrom\.(?:field|resourceField)Ref\./.test(schema)) return findReservedSetting(listKeys(path).at(-4) ?? '');
  if (!configMapReference.test(schema)) return undefined;
  const settings = listReferencedTexts(plan, edit)?.flatMap(listSettingEdits) ?? [];
  const isReserved = (setting: SettingEdit) => judgeSetting(setting, false)[0]?.level === 'reserved';
  return findReservedSetting(settings.find(isReserved)?.name ?? '');
}

/** Judges an edit of a custom resource by what its controller makes of it: the object of its kind, or one that it holds. */
function judgeOpaqueEdit(plan: PlanEffect, edit: Edit, text: TextEdit): Meaning[] {
  if (isInProtectedManifest(plan, edit)) return [{ kind: 'security setting', level: 'reserved' }];
  // A text, such as the values of a chart, can hold a part of a pod, and a patch can set one.
  const podSettings = [
    ...listSettingEdits(text).filter(({ after }) => after !== undefined),
    ...listLabeledNeighbors(getResult(plan, edit), edit.field.path),
  ];
  return [
    ...podSettings
      .flatMap(({ name }) => findReservedPodField(name) ?? [])
      .map((kind) => ({ kind, level: 'reserved' }) as const),
    // An ExternalSecret or an AuthorizationPolicy is one setting as a whole.
    ...judgeSetting({ ...text, name: getShortKind(edit.resource.kind) }, false),
  ];
}

/** Whether a field belongs to an embedded manifest of a kind that only a user changes. A controller would apply it. */
function isInProtectedManifest(plan: PlanEffect, edit: Edit): boolean {
  const { field } = edit;
  const fields = listFields(getResult(plan, edit));
  return field.path.some((_, end) => {
    const read = (key: string) => fields.get(toFieldId([...field.path.slice(0, end), key]))?.text;
    const [kind, apiVersion] = [read('kind'), read('apiVersion')];
    if (kind === undefined) return false;
    const name =
      apiVersion === undefined && isKnownKind(kind) ? kind : nameKindOf({ apiVersion: apiVersion ?? '', kind });
    return findAccessProtection({ kind: name, name: '' }) !== undefined;
  });
}

/** Returns the object of an edit as the plan leaves it. */
const getResult = ({ objects }: PlanEffect, { resource, field }: Edit): KubeObject | undefined =>
  (objects.find(({ before }) => toObjectKey(before) === toTargetKey(resource)) ?? field.versions)?.after;

const listOwnFields = (object: KubeObject): Field[] => [...listFields(object).values()];

/** One word, number or address. An option, a path and anything with a space or an operator of a shell are not plain. */
const plainValue = /^(?:\w[\w.,:+%-]*|\w[\w+:]*:\/\/[^\s$;|`]*|)$/;

function judgeText(text: TextEdit, isRun: boolean): Meaning[] {
  const { form, before = '', after = '' } = text;
  const isPlain = form === 'value' && !isRun && plainValue.test(before) && plainValue.test(after);
  const change = classifyEdit(text);
  if (change === 'new text' && !isPlain) return [{ kind: 'code', level: 'danger' }];
  // A line can protect something with any of its words, as `http-request deny` does.
  const removed = change === 'removal' && form !== 'value' ? compareLines(text).flatMap((item) => item.removed) : [];
  if (removed.some((line) => findReservedSetting(line) === 'security setting'))
    return [{ kind: 'security setting', level: 'danger' }];
  if (isRun) return [{ kind: 'code', level: 'review' }];
  return form === 'value' && hideHosts(text.name, after) !== after.toLowerCase()
    ? [{ kind: 'Service', level: 'review' }]
    : [];
}

/** Matches the end of a name, after `splitName`, that says that a number is an amount, as in `AUTH_TIMEOUT_MS`. */
const amountSetting = /(?:timeout|ttl|interval|size|packet|connections|retries|\b(?:ms|millis|secs?|seconds|bytes))$/;

/** Judges a setting whose name makes it an image, an identity or a security setting. */
function judgeSetting({ name, before, after }: SettingEdit, isVariable: boolean): Meaning[] {
  const kind = findReservedSetting(name);
  if (kind === undefined || (kind !== 'security setting' && isSwitch(after ?? ''))) return [];
  if (kind === 'image') return [{ kind, level: 'reserved' }];
  // A variable is a setting of its own, which can be restored alone. A line is one of many, and may be the only wrong one.
  const smallEdit = { kind, level: isVariable ? 'reserved' : 'danger' } as const;
  if (after === undefined) return kind === 'identity' ? [] : [smallEdit];
  const isAmount = amountSetting.test(splitName(name)) && /^\d[\d.]*[a-z]{0,3}$/i.test(after);
  if (before === undefined) return [{ kind, level: isAmount ? 'danger' : 'reserved' }];
  // Services are often named after users or authentication.
  const isAddressChange = /port$/i.test(name)
    ? hideNumbers(before) === hideNumbers(after)
    : hideHosts(name, before) === hideHosts(name, after);
  if (isAddressChange) return kind === 'identity' ? [] : [{ kind, level: 'danger' }];
  const resizes = listResizes({ before, after });
  const isResize = resizes.length > 0 && resizes.every(({ factor }) => factor !== undefined);
  if (isResize && resizes.every(({ hasUnit }) => hasUnit)) return [{ kind, level: 'review' }];
  if (isAmount) return [{ kind, level: 'danger' }];
  // A number without a unit can be a user, a level or a version.
  return [isResize ? smallEdit : { kind, level: 'reserved' }];
}

/** Replaces the names of hosts, and their ports, with a mark. */
const hideHosts = (setting: string, value: string): string =>
  listNames(value, setting)
    .filter(({ type, text }) => type === 'host' && /^[a-z]/.test(text))
    .reduce((hidden, { text }) => hidden.replace(text, '\0').replace(/\0:\d+/, '\0'), value.toLowerCase());

/** Whether a command or a script expands a variable, or names a file, also through other variables. */
function isUsedByCode({ form, name }: TextEdit, fields: readonly Field[]): boolean {
  if (form !== 'value') return false;
  const code = fields.filter((field) => isCode({ ...field, before: field.text, after: undefined }));
  const names = new Set(
    code.flatMap(({ text }) => [...listExpanded(text), ...(text.match(/(?<=\/)[\w.-]+(?!\S)/g) ?? [])]),
  );
  for (const used of names)
    for (const { schema, path, text, name: own } of fields) {
      if (schema.endsWith('.env.*.value') && own === used) for (const inner of listExpanded(text)) names.add(inner);
      if (schema.endsWith('.configMapKeyRef.key') && listKeys(path).at(-4) === used) names.add(text);
    }
  return names.has(name);
}

/** Whether an edit expands a variable in one more place, and that variable can hold a secret. */
function usesNewSecret(text: TextEdit, relatives: readonly KubeObject[]): boolean {
  const replacements = compareLines(text);
  const [old, used] = (['removed', 'added'] as const).map((side) =>
    listExpanded(replacements.flatMap((item) => item[side]).join('\n')),
  );
  const count = (names: string[] = [], name: string) => names.filter((item) => item === name).length;
  const names = new Set(used?.filter((name) => count(used, name) > count(old, name)));
  if (names.size === 0) return false;
  const fields = relatives.flatMap((object) => listOwnFields(maskObject(object).masked));
  const hasWholeSecret = fields.some(({ schema }) => schema.endsWith('.envFrom.*.secretRef.name'));
  for (const name of names) {
    const own = fields.filter(({ path, schema }) => /\.env\.|^data\./.test(schema) && listKeys(path).includes(name));
    // The variables of nginx and of scripts are usually in lowercase.
    if (own.length === 0 && hasWholeSecret && /^[A-Z][A-Z\d_]+$/.test(name)) return true;
    for (const { schema, text: value } of own) {
      if (schema.includes('.secretKeyRef.') || listPlaceholders(value).length > 0) return true;
      // A variable can have its value from a key of a ConfigMap, or from other variables.
      for (const source of schema.endsWith('.configMapKeyRef.key') ? [value] : listExpanded(value)) names.add(source);
    }
  }
  return false;
}
