import * as z from 'zod';
import { isRecord, Json } from '../../contracts/common/json.ts';
import { isKnownKind } from '../../contracts/kubernetes/any-kind.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import { patchActionId } from '../../contracts/remediation/sequence.ts';
import { parseQuantity } from '../../shared/kubernetes/quantity.ts';
import { truncateText } from '../../text/text.ts';
import { formatKind, formatResource } from '../../views/common/resource.ts';
import { listChangedFields, overwritesEdit } from '../evidence/changes/fields.ts';
import { hasPlaceholder, redactJson } from '../platform/common/redaction.ts';
import type { Action, ActionContext, ActionRefusal } from './action.ts';
import { recreationRules } from './changes/recreate.ts';
import { draftConfigMap, draftPatch, revertRules } from './changes/revert.ts';
import { applyDefaults } from './changes/revisions.ts';
import { consumerKinds, restartConsumers } from './changes/support.ts';
import { listConsumers } from './consumers.ts';
import { findTarget } from './edit.ts';
import { dropPseudonyms, editValue, maskObject, replacePlaceholders } from './masked-text.ts';
import type { ChangeSummary } from './objects/define.ts';
import { toDraft } from './objects/define.ts';
import { nameField, parsePath, pathPattern, readField, toId, type Update, update } from './patch-path.ts';
import { formatAmount } from './quantities.ts';
import { isEdit } from './sequence.ts';

/** One edit of a field. Without `value` and `input`, it removes the field. */
export const FieldPatch = z.strictObject({
  /** Such as `spec.ports[http].targetPort`, `data[nginx.conf]`, `spec.rules[0]["any key"]` or `containers[app].image`. */
  path: z
    .string()
    .max(500)
    .regex(pathPattern, 'must be a path, such as containers[app].env[MODE].value or spec.rules[0]["any key"]'),
  /** The part of the field's text that the new value replaces. It must occur once. */
  replace: z.string().min(1).max(2000).optional(),
  value: Json.optional(),
  /** The parameter that has the new value, once an approver has entered it. */
  input: z.string().optional(),
});
export type FieldPatch = z.infer<typeof FieldPatch>;

const Patch = z.object({ edits: z.array(FieldPatch).min(1).max(10) }).catchall(Json);

/** Stands in for a value that has yet to be entered. */
const pendingValue = '(entered by an approver)';

/** Edits any fields of one object, and creates a ConfigMap that does not exist. */
export const patchObject: Action<z.infer<typeof Patch>> = {
  id: patchActionId,
  title: 'Edit fields of an object',
  risk: 'medium',
  group: 'by kind',
  rules: [...revertRules, ...recreationRules.filter(({ kind }) => kind === 'ConfigMap')],
  verbForAnyKind: 'patch',
  reads: (kind) => (kind === 'ConfigMap' ? consumerKinds : []),
  changesRelatedObjects: true,
  params: Patch,
  build({ edits, ...entered }, context) {
    const { target, cluster } = context;
    const { kind, namespace, name } = target;
    const isNew = kind === 'ConfigMap' && cluster.get({ kind, namespace, name }).is === 'absent';
    const found = isNew ? { object: { apiVersion: 'v1', kind, metadata: { namespace, name } } } : findTarget(context);
    if ('refused' in found) return found;
    const { object } = found;
    const result = applyEdits(object, edits, entered);
    if ('refused' in result) return { refused: `in ${formatResource(target)}, ${result.refused}` };
    const { after, clauses, enteredFields } = result;
    const title = `${isNew ? 'Create' : 'Edit'} ${formatKind(kind)} ${name}: ${truncateText(clauses.join(', '), 160)}`;
    const summary = { title, solution: '' };
    const draft = isNew ? draftNewConfigMap(context, summary, after) : draftEdit(context, summary, object, after);
    if ('refused' in draft || enteredFields.size === 0) return draft;
    const fieldSources = Object.fromEntries([...enteredFields].map((id) => [id, 'human'] as const));
    return { ...draft, writes: draft.writes.map((write) => (isEdit(write) ? { ...write, fieldSources } : write)) };
  },
};

function draftEdit(context: ActionContext, summary: ChangeSummary, object: KubeObject, after: KubeObject) {
  if (object.kind !== 'ConfigMap') return draftPatch(context, summary, object, applyDefaults(object, after));
  return draftConfigMap(context, summary, { object, after });
}

function draftNewConfigMap(context: ActionContext, summary: ChangeSummary, object: KubeObject) {
  const restarts = restartConsumers(context, listConsumers(context), JSON.stringify(object.data ?? {}));
  if ('refused' in restarts) return restarts;
  return toDraft({ ...summary, solution: restarts.solution }, [{ verb: 'create', object }, ...restarts.writes]);
}

/** No edit may overwrite another, so the clauses that describe them have only text that is in the object. */
function applyEdits(
  object: KubeObject,
  edits: readonly FieldPatch[],
  entered: Record<string, Json>,
): { after: KubeObject; clauses: string[]; enteredFields: Set<string> } | ActionRefusal {
  let after = object;
  const clauses: string[] = [];
  const changed = new Set<string>();
  const enteredFields = new Set<string>();
  for (const edit of edits) {
    const { path, replace, input } = edit;
    const keys = parsePath(object.kind, path);
    const given = input === undefined ? (edit.value ?? undefined) : (entered[input] ?? pendingValue);
    // Only the schema of a custom resource says how its values are stored.
    const store = (item: Json) => (isKnownKind(object.kind) ? toStoredForm(keys, item) : item);
    const value = given === undefined ? undefined : replace === undefined ? store(given) : String(given);
    const result = applyEdit(after, path, replace, value);
    if ('refused' in result) return { refused: `${path} ${result.refused}` };
    const edited = result.value as KubeObject;
    const original = readField(maskObject(object).masked, path);
    const isOtherPart =
      replace !== undefined &&
      typeof original === 'string' &&
      dropPseudonyms(original).includes(dropPseudonyms(replace));
    if (!isOtherPart && overwritesEdit(object, after, edited))
      return { refused: `${path} changes the result of an earlier edit: give each field its final value once` };
    const fields = listChangedFields(after, edited).map(({ id }) => id);
    if (fields.length === 0) continue;
    if (fields.some((id) => changed.has(id) && enteredFields.has(id) !== (input !== undefined)))
      return { refused: `${path} would get its text from two sources: ask for all of its edits, or for none` };
    for (const id of fields) changed.add(id);
    if (input !== undefined) for (const id of fields) enteredFields.add(id);
    after = edited;
    // The title is also that of a commit, whose readers know no pseudonyms.
    const shown = hasPlaceholder([replace, value])
      ? replacePlaceholders({ replace, value }, () => '…')
      : { replace, value };
    clauses.push(describeEdit(keys, shown.replace, shown.value));
  }
  return clauses.length > 0 ? { after, clauses, enteredFields } : { refused: 'the edits change nothing' };
}

function describeEdit(keys: readonly string[], replace: string | undefined, value: Json | undefined): string {
  const format = (item: Json) => truncateText(typeof item === 'string' ? item.trim() : JSON.stringify(item), 80);
  const field = nameField(keys);
  if (replace === undefined) return value === undefined ? `remove ${field}` : `set ${field} to ${format(value)}`;
  if (!value) return `remove "${format(replace)}" from ${field}`;
  return `replace "${format(replace)}" with "${format(value)}" in ${field}`.replace(/\s+/g, ' ');
}

/** These say which object it is, or belong to controllers. */
const fixedField = /^(?:apiVersion|kind|status|metadata(?!\.(?:labels|annotations)(?:\.|$)))(?:\.|$)/;

function applyEdit(object: KubeObject, path: string, replace: string | undefined, value: Json | undefined): Update {
  const keys = parsePath(object.kind, path);
  if (fixedField.test(keys.map(toId).join('.')))
    return { refused: 'cannot be edited: choose a label, an annotation or a field of its content' };
  if (keys.some((key) => /^(?:__proto__|constructor|prototype)$/.test(toId(key)) || key === '["-"]'))
    return { refused: 'is no field' };
  if (hasPlaceholder(path)) return { refused: 'has a masked part: choose an element by its position' };
  const written = { [nameField(keys)]: value };
  if (redactJson(written) !== written)
    return { refused: 'would get a value that looks like a credential: replace only the text beside it' };
  const { masked, reveal } = maskObject(object);
  return update(object, keys, (real) =>
    editValue({ real, masked: readField(masked, path), reveal }, { replace, value }),
  );
}

const probeDefaults = { timeoutSeconds: 1, periodSeconds: 10, successThreshold: 1, failureThreshold: 3 };
const textField = /(?:\.env\.\[[^\]]+\]\.value|(?:^data|\.annotations|\.labels|\.nodeSelector)\.\[[^\]]+\])$/;

/** Writes a value as the API server stores it, because the rollback tests it. */
function toStoredForm(keys: readonly string[], value: Json): Json {
  const [parent, key = ''] = keys.slice(-2).map(toId);
  if (isRecord(value)) {
    const defaults = {
      ...(key.endsWith('Probe') && probeDefaults),
      ...(key === 'httpGet' && { path: '/', scheme: 'HTTP' }),
      ...(parent === 'ports' && { protocol: 'TCP', ...(value.port !== undefined && { targetPort: value.port }) }),
    };
    const fields = Object.entries(value)
      .filter(([, inner]) => inner !== null)
      .map(([name, inner]) => [name, toStoredForm([...keys, name], inner as Json)]);
    return { ...defaults, ...Object.fromEntries(fields) };
  }
  if (Array.isArray(value)) return value.map((item) => toStoredForm([...keys, '[-]'], item));
  const quantity = parent === 'limits' || parent === 'requests' ? parseQuantity(value) : undefined;
  if (quantity !== undefined) return /^(?:cpu|memory)$/.test(key) ? formatAmount(key, quantity) : String(value);
  return textField.test(keys.join('.')) ? String(value) : value;
}
