import * as z from 'zod';
import { isRecord, Json } from '../../contracts/common/json.ts';
import { truncateText } from '../../contracts/common/text.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import { parseQuantity } from '../../contracts/kubernetes/quantity.ts';
import { patchActionId } from '../../contracts/remediation/sequence.ts';
import { asRecord } from '../evidence/state/parse.ts';
import type { Action, ActionContext, ActionRefusal } from './action.ts';
import { recreationRules } from './changes/recreate.ts';
import { applyDefaults, draftConfigMap, draftPatch, revertRules } from './changes/revert.ts';
import { consumerKinds, explainManualKind, restartConsumers } from './changes/support.ts';
import { listConsumers } from './consumers.ts';
import { describeTarget, findTarget } from './edit.ts';
import { containsCredential, toDraft } from './objects/define.ts';
import { formatAmount } from './quantities.ts';
import { getTemplatePath, templateKinds } from './workloads/workload.ts';

/** One edit of a field. Without `value` and `input`, it removes the field. */
export const FieldPatch = z.strictObject({
  /** Such as `spec.ports[http].targetPort`, `data[nginx.conf]` or, in a workload, `containers[app].env[MODE].value`. */
  path: z
    .string()
    .max(500)
    .regex(/^[a-zA-Z]+(?:\.[\w/-]+|\[[\w./-]+\])*$/, 'must be a path, such as containers[app].env[MODE].value'),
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
  reads: (kind) => (kind === 'ConfigMap' ? consumerKinds : []),
  changesRelatedObjects: true,
  params: Patch,
  build({ edits, ...entered }, context) {
    const { target, cluster } = context;
    const { kind, namespace, name } = target;
    if (!revertRules.some((rule) => rule.target === kind)) return { refused: explainManualKind(kind, 'change') };
    const isNew = kind === 'ConfigMap' && cluster.get({ kind, namespace, name }).is === 'absent';
    const found = isNew ? { object: { apiVersion: 'v1', kind, metadata: { namespace, name } } } : findTarget(context);
    if ('refused' in found) return found;
    const { object } = found;
    let after: KubeObject = object;
    const clauses: string[] = [];
    for (const edit of edits) {
      const value = edit.input === undefined ? (edit.value ?? undefined) : (entered[edit.input] ?? pendingValue);
      const result = applyEdit(after, { ...edit, value });
      if ('refused' in result) return { refused: `${edit.path} of ${describeTarget(target)} ${result.refused}` };
      after = result.value as KubeObject;
      clauses.push(describeEdit(parsePath(kind, edit.path), edit.replace, value));
    }
    const title = `${isNew ? 'Create' : 'Edit'} ${kind} ${name}: ${truncateText(clauses.join(', '), 160)}`;
    const summary = { title, solution: `In ${kind} ${name}, ${clauses.join(', ')}.` };
    if (isNew) return draftNewConfigMap(context, summary, after);
    if (kind !== 'ConfigMap') return draftPatch(context, summary, object, applyDefaults(object, after));
    if (object.immutable === true) return { refused: `${describeTarget(target)} is immutable` };
    return draftConfigMap(context, summary, { object, after });
  },
};

function draftNewConfigMap(context: ActionContext, summary: Parameters<typeof toDraft>[0], object: KubeObject) {
  const restarts = restartConsumers(context, listConsumers(context), JSON.stringify(object.data ?? {}));
  if ('refused' in restarts) return restarts;
  const solution = `${summary.solution} ${restarts.solution}`;
  return toDraft({ ...summary, solution }, [{ verb: 'create', object }, ...restarts.writes]);
}

/** Splits a path into its keys from the root of the object. The key of a list element or of a map keeps its brackets. */
export function parsePath(kind: string, path: string): string[] {
  // The keys of these maps can contain dots.
  const bracketed = path.replace(/(^data|\b(?:annotations|labels|nodeSelector))\.([^[\]]+)$/, '$1[$2]');
  const keys = bracketed.match(/\[.*?\]|[\w/-]+/g) ?? [];
  const isInPod = templateKinds.some((item) => item === kind) && keys[0] !== 'spec' && keys[0] !== 'metadata';
  return isInPod ? [...getTemplatePath(kind), 'spec', ...keys] : keys;
}

const toId = (key: string): string => key.replace(/^\[|\]$/g, '');

/** Names a field in a few words, such as `DB_HOST` or `readinessProbe.httpGet.path`. */
export function nameField(keys: readonly string[]): string {
  const last = keys.findLastIndex((key) => /^\[(?!\d+\]|-\])/.test(key));
  const [element = '', ...rest] = keys.slice(Math.max(0, last));
  const names = rest.filter((key) => !/^(?:spec|template|jobTemplate|value)$/.test(key));
  const isContainer = /ontainers$/.test(keys[last - 1] ?? '') && names.length > 0;
  return [...(last < 0 || isContainer ? [] : [toId(element)]), ...names].join('.').replaceAll('.[', '[');
}

function describeEdit(keys: readonly string[], replace: string | undefined, value: Json | undefined): string {
  const format = (item: Json) => truncateText(typeof item === 'string' ? item.trim() : JSON.stringify(item), 80);
  const field = nameField(keys);
  if (replace === undefined) return value === undefined ? `remove ${field}` : `set ${field} to ${format(value)}`;
  if (!value) return `remove "${format(replace)}" from ${field}`;
  return `replace "${format(replace)}" with "${format(value)}" in ${field}`.replace(/\s+/g, ' ');
}

type Update = { value: unknown } | ActionRefusal;

function applyEdit(object: KubeObject, { path, replace, value }: FieldPatch): Update {
  const keys = parsePath(object.kind, path);
  if (keys.some((key) => /^\[?(?:__proto__|constructor|prototype)\]?$/.test(key))) return { refused: 'is no field' };
  if (value !== undefined && containsCredential({ [nameField(keys)]: value }))
    return { refused: 'would get a value that looks like a credential, which a plan must not store' };
  return update(object, keys, (current) => {
    if (replace === undefined) return { value: value === undefined ? undefined : toStoredForm(keys, value) };
    const parts = typeof current === 'string' ? current.split(replace) : [''];
    if (parts.length === 2) return { value: parts.join(String(value ?? '')) };
    if (parts.length === 1) return { refused: 'does not have the text to replace: copy it exactly' };
    return { refused: `has the text to replace ${parts.length - 1} times: include more of its line` };
  });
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
    const fields = Object.entries(value).map(([name, inner]) => [name, toStoredForm([...keys, name], inner as Json)]);
    return { ...defaults, ...Object.fromEntries(fields) };
  }
  if (Array.isArray(value)) return value.map((item) => toStoredForm([...keys, '[-]'], item));
  const quantity = parent === 'limits' || parent === 'requests' ? parseQuantity(value) : undefined;
  if (quantity !== undefined) return /^(?:cpu|memory)$/.test(key) ? formatAmount(key, quantity, 'up') : String(value);
  return textField.test(keys.join('.')) ? String(value) : value;
}

/** The fields that identify an element of a list. */
const elementKeys = ['name', 'mountPath', 'containerPort', 'port'];
const mapField = /^(?:data|annotations|labels|nodeSelector|selector|matchLabels|limits|requests|hard)$/;

/** Returns a copy with the value at the keys changed. As in the API server, a list or map that becomes empty is left out. */
function update(node: unknown, [key, ...rest]: string[], change: (value: unknown) => Update, parent = ''): Update {
  if (key === undefined) return change(node);
  const id = toId(key);
  if (Array.isArray(node) || (node === undefined && key !== id && !mapField.test(parent))) {
    const list: unknown[] = node ?? [];
    const named = [...list.keys()].filter((index) =>
      elementKeys.some((field) => String(asRecord(list[index])[field]) === id),
    );
    if (named.length > 1) return { refused: `is ambiguous: ${named.length} elements are named ${id}, so use an index` };
    const index = named[0] ?? (/^\d+$/.test(id) && Number(id) < list.length ? Number(id) : list.length);
    const isNamedNew = index === list.length && rest.length > 0;
    if (isNamedNew && parent !== 'env') return { refused: `does not exist: ${parent} has no element ${id}` };
    const inner = update(isNamedNew ? { name: id } : list[index], rest, change, id);
    if ('refused' in inner) return inner;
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
