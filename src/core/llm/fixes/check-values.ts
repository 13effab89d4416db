// Refuses a typed step whose new text has a name that a command could not have either.

import type { Resource } from '../../../contracts/common/resource.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { formatWords } from '../../../views/commands/shell.ts';
import type { ActionRefusal } from '../../actions/action.ts';
import { listPlaceholders } from '../../actions/masked-text.ts';
import type { PlanEffect } from '../../actions/safety/effect.ts';
import { expansion, isComment, isSwitch } from '../../actions/safety/effects/assignments.ts';
import { formatPlace } from '../../actions/safety/effects/describe-edit.ts';
import { type Edit, isFieldEdit } from '../../actions/safety/effects/effects.ts';
import { endsLikeFile } from '../../actions/safety/effects/file-names.ts';
import { listLabeledNeighbors } from '../../actions/safety/effects/labeled-values.ts';
import { serviceReference } from '../../actions/safety/effects/meaning.ts';
import { listNames, type Name } from '../../actions/safety/effects/names.ts';
import { isCommandWord, listCommandWords } from '../../actions/safety/effects/quoting.ts';
import { listRelatives } from '../../actions/safety/effects/relatives.ts';
import { hostField, isOpaqueKind } from '../../actions/safety/effects/reserved.ts';
import {
  configMapReference,
  isCode,
  listReferencedTexts,
  readTextEdit,
  type TextEdit,
} from '../../actions/safety/effects/text-edits.ts';
import { isWithin, listFields, listKeys, toFieldId } from '../../evidence/changes/fields.ts';
import { toObjectKey, toTargetKey } from '../../evidence/format.ts';
import type { InvestigationSubject } from '../investigation/subject.ts';
import { groupField } from './commands/names.ts';
import { listScriptHosts } from './commands/pod.ts';
import { hideExclusions, listExclusions, toPlace } from './exclusions.ts';
import { formatName, isBinding, type KnownNames, readKnownNames } from './known-names.ts';
import { getSurroundings } from './targets.ts';

type Side = 'before' | 'after';

/** Refuses a plan if a value that the model chose has a host, an image or an identity that its target does not know. */
export function checkValues(plan: PlanEffect, subject: InvestigationSubject): ActionRefusal | undefined {
  const edits = plan.effects.filter(isFieldEdit).filter(({ source }) => source === 'llm');
  for (const group of Map.groupBy(edits, ({ resource }) => toTargetKey(resource)).values()) {
    const [{ resource }] = group as [Edit];
    const beneficiaries = isBinding(resource.kind) ? getSurroundings(subject).alerting : [];
    const known = readKnownNames(subject, [resource, ...beneficiaries]);
    for (const edit of group) {
      const refusal = checkReference(plan, edit);
      if (refusal !== undefined) return refusal;
      const unknown = listNewNames(plan, edit, subject, known).find((name) => !known.has(name));
      if (unknown !== undefined) return { refused: explain(edit, unknown) };
    }
  }
  return undefined;
}

/** Another ConfigMap or key must not bring a masked value to a variable or a file that lacks it. */
function checkReference(plan: PlanEffect, edit: Edit): ActionRefusal | undefined {
  if (!configMapReference.test(edit.field.schema)) return undefined;
  const texts = listReferencedTexts(plan, edit);
  const gainsValue = ({ before = '', after }: TextEdit) =>
    listPlaceholders(after).some((item) => !before.includes(item));
  if (texts !== undefined && !texts.some(gainsValue)) return undefined;
  const problem = texts ? 'brings a masked value to a new place' : 'names a ConfigMap that was not read';
  return {
    refused: `the edit of ${formatPlace(edit, edit.field)} ${problem}: restore its earlier value, or give this edit \`ask: true\` so that the approver chooses the value`,
  };
}

function explain(edit: Edit, { type, text, path = '' }: Name): string {
  const subject = `the edit of ${formatPlace(edit, edit.field)} has ${formatName(text + path)}, which the target's own configuration and history do not have`;
  const service = "use a Service with a selector, in the target's namespace or in one that it already calls, or ";
  const file = type === 'domain' ? 'write a file as a path, ' : '';
  return `${subject}: ${file}${type === 'global' || type === 'user' ? '' : service}give this edit \`ask: true\` so that the approver chooses the value`;
}

/** Lists the names that a text has only after an edit, and those that the edit brings into the texts that expand it. */
function listNewNames(plan: PlanEffect, edit: Edit, subject: InvestigationSubject, known: KnownNames): Name[] {
  const [before = [], after = []] = (['before', 'after'] as const).map((side) =>
    listSideNames(plan, edit, side, subject, known),
  );
  const old = new Set(before.map((name) => JSON.stringify(name)));
  return after.filter((name) => !old.has(JSON.stringify(name)));
}

function listSideNames(
  plan: PlanEffect,
  edit: Edit,
  side: Side,
  subject: InvestigationSubject,
  known: KnownNames,
): Name[] {
  const { field, resource } = edit;
  const object = (plan.objects.find(({ before }) => toObjectKey(before) === toTargetKey(resource)) ?? field.versions)?.[
    side
  ];
  if (serviceReference.test(field.schema)) return listReferencedService(edit, object);
  if (hostField.test(field.schema) && !isOpaqueKind(resource.kind)) return listNames(field[side] ?? '', 'host');
  // Anyone who can create a ConfigMap chooses its content.
  if (configMapReference.test(field.schema))
    return listReferencedTexts(plan, edit)?.flatMap((text) => listNames(text[side] ?? '', text.name)) ?? [];
  if (isBinding(resource.kind) && field.schema.startsWith('subjects.'))
    return /\.name(?:space)?$/.test(field.schema) ? listIdentity(field[side], resource, subject) : [];
  const structural = isOpaqueKind(resource.kind) ? listStructuralNames(edit, side, object, subject) : [];
  const text = readTextEdit(plan, edit);
  if (text === undefined || (text.form === 'value' && isGroupName(edit, side))) return structural;

  const relatives = listRelatives(plan.cluster, resource).map((item) =>
    side === 'after' ? getAfter(plan, item) : item,
  );
  const expand = createExpander(relatives);
  const written = text.form === 'file' ? dropOldComments(text[side], text.before) : (text[side] ?? '');
  // A name may stay in its denylist. Anywhere else it is new, even in the same text.
  const place = text.form === 'arguments' ? '' : toPlace(field);
  const excluded = new Set([...known.exclusions, ...listExclusions(expand(text.before ?? ''), place)]);
  const own = hideExclusions(expand(written), place, (key) => excluded.has(key));
  const words = isCommandWord(field) ? listCommandWords(listFields(object), field.path.slice(0, -2)).words : undefined;
  const script = words ? formatWords(...words.map(expand)) : isCode(field) ? own : undefined;
  const users = relatives
    .flatMap((item) => [...listFields(item).values()])
    .filter((other) => text.form === 'value' && other.text.includes('$') && !other.schema.includes('annotations'));
  // A value that takes the place of a host is one too, whatever its setting is called.
  const replacesHost =
    text.form === 'value' &&
    plan.cluster.get({ kind: 'Service', namespace: resource.namespace, name: text.before ?? '' }).is === 'found';
  const replacesFile = text.form === 'value' && hasSameFileEnding(text);
  const setting = replacesHost ? 'host' : script !== undefined && text.form !== 'value' ? 'command' : text.name;
  return [
    ...structural,
    ...listNames(own, setting).filter(({ type }) => !replacesFile || type !== 'domain'),
    ...(script === undefined ? [] : listScriptHosts(script, subject)),
    ...users.flatMap((other) => listNames(expand(other.text), other.name)),
  ];
}

/** Whether one name of a file takes the place of another of the same type. */
const hasSameFileEnding = ({ before = '', after = '' }: TextEdit): boolean =>
  endsLikeFile(before) && endsLikeFile(after) && before.split('.').at(-1) === after.split('.').at(-1);

/** A custom resource can have an address in the key of a map or in a patch, and reach into any namespace that it names. */
function listStructuralNames(
  { field, resource }: Edit,
  side: Side,
  object: KubeObject | undefined,
  subject: InvestigationSubject,
): Name[] {
  const fields = [...listFields(object).values()];
  const keys = field.path.filter(
    (key, index) =>
      typeof key === 'string' && fields.some(({ path }) => isWithin(path, field.path.slice(0, index + 1))),
  );
  const isNamespace = /namespaces?$/i.test(field.name) && field[side] && !isSwitch(field[side]);
  return [
    ...keys.flatMap((key) => listNames(`${key}=`)).filter(({ type }) => type !== 'word'),
    ...listLabeledNeighbors(object, field.path).flatMap(({ name, value }) => listNames(value, name)),
    ...(isNamespace ? listIdentity(field[side], resource, subject) : []),
  ];
}

const getAfter = ({ objects }: PlanEffect, object: KubeObject): KubeObject =>
  objects.find(({ before }) => toObjectKey(before) === toObjectKey(object))?.after ?? object;

/** The name of an API group, and the key of a label, look like a host. */
const isGroupName = ({ field }: Edit, side: Side): boolean =>
  field.settings.length === 0 &&
  groupField.test(field.schema.replace(/\.\*$/, '')) &&
  /^[\w./-]*$/.test(field[side] ?? '');

/** A comment counts once it is edited, because the format of its file may have no such comments. */
function dropOldComments(text = '', before = ''): string {
  const comments = new Set(before.split('\n').filter(isComment));
  return text
    .split('\n')
    .filter((line) => !comments.has(line))
    .join('\n');
}

function listReferencedService({ field, resource }: Edit, object: KubeObject | undefined): Name[] {
  const read = (key: string) => listFields(object).get(toFieldId([...field.path.slice(0, -1), key]))?.text;
  const [name, namespace = resource.namespace] = [read('name'), read('namespace')];
  return name === undefined ? [] : [{ type: 'host', text: `${name}.${namespace}.svc` }];
}

/** The namespaces of the target and of the incident need not be configured anywhere. */
const listIdentity = (name: string | undefined, { namespace }: Resource, { scope }: InvestigationSubject): Name[] =>
  name === undefined || [namespace, scope.namespace].includes(name)
    ? []
    : [{ type: 'global', text: name.toLowerCase() }];

/** Variables can use each other, and each level can multiply the length of a text. */
const expansionLimits = { depth: 3, length: 500 };

/** Returns a function that replaces the variables of these objects with their values, and leaves the others as they are. */
function createExpander(objects: readonly KubeObject[]): (text: string) => string {
  const values = new Map<string, string>();
  for (const { schema, path, name, text } of objects.flatMap((object) => [...listFields(object).values()])) {
    if (/\.env\.\*\.value$|^data\.\*$/.test(schema) && text.length <= expansionLimits.length) values.set(name, text);
    // This is an address of the pod itself, or of its node.
    if (schema.endsWith('.env.*.valueFrom.fieldRef.fieldPath') && text.startsWith('status.'))
      values.set(listKeys(path).at(-4) ?? '', 'localhost');
  }
  const expand = (text: string, depth: number): string =>
    text.replace(expansion, (match, ...groups: string[]) => {
      const value = values.get(groups.find(Boolean) ?? '');
      return value === undefined || depth === 0 ? match : expand(value, depth - 1).slice(0, expansionLimits.length);
    });
  return (text) => expand(text, expansionLimits.depth);
}
