import { isRecord, type Json } from '../../contracts/common/json.ts';
import type { FieldPath, SourceChange } from '../../contracts/gitops/source.ts';
import { getShortKind, isKnownKind } from '../../contracts/kubernetes/any-kind.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import { parseQuantity } from '../../shared/kubernetes/quantity.ts';
import { listCredentials } from '../actions/credentials.ts';
import { listPlaceholders, maskObject } from '../actions/masked-text.ts';
import { diffValues, diffWhole } from '../platform/common/diff.ts';
import { isJsonEqual } from '../platform/common/json.ts';
import { createRedactor, hasPlaceholder, hide, redactJson } from '../platform/common/redaction.ts';

/** Source: the `patchMergeKey` of each list in the Kubernetes API. */
const mergeKeys = new Map([
  ['containers', ['name']],
  ['initContainers', ['name']],
  ['env', ['name']],
  ['volumes', ['name']],
  ['imagePullSecrets', ['name']],
  ['volumeMounts', ['mountPath']],
  ['ports', ['containerPort', 'port']],
]);

/** Manifests do not set this annotation, so GitOps tools leave it alone. */
const restartAnnotation = 'kubectl.kubernetes.io/restartedAt';

/** Lists the changes that the source of an object needs to get from one version to another. */
export const diffSource = (before: unknown, after: unknown, path: FieldPath = []): SourceChange[] =>
  diffValues(before, after, path, diffByMergeKey);

/** Like {@link diffSource}, for a whole object. A custom resource has no merge keys, so a patch replaces each list as a whole. */
export const diffObjectSource = (before: KubeObject, after: KubeObject): SourceChange[] =>
  diffValues(before, after, [], (old, edited, path: FieldPath) =>
    isKnownKind(before.kind) || !Array.isArray(old ?? edited) ? diffByMergeKey(old, edited, path) : undefined,
  );

function diffByMergeKey(before: unknown, after: unknown, path: FieldPath): SourceChange[] | undefined {
  const field = path.at(-1);
  if (field === restartAnnotation) return [];
  if (field === 'annotations' && !(before && after)) return diffSource(before || {}, after || {}, path);
  const lists = [before ?? [], after ?? []];
  if (typeof field !== 'string' || !lists.every(Array.isArray)) return undefined;
  const key = mergeKeys.get(field)?.find((name) => lists.every((list) => hasUniqueKey(list, name)));
  if (key === undefined) return undefined;
  const values = new Set(lists.flat().map((item) => item[key]));
  return [...values].flatMap((value, index) => {
    const element = { key, value, index };
    return diffSource(readField(before, [element]), readField(after, [element]), [...path, element]);
  });
}

/**
 * Lists the changes of order that affect a pod, which {@link diffSource} leaves out. The values are the names of the
 * elements that both versions have.
 */
export const diffOrder = (before: unknown, after: unknown, path: FieldPath = []): SourceChange[] =>
  diffValues(before, after, path, diffNameOrder);

function diffNameOrder(before: unknown, after: unknown, path: FieldPath): SourceChange[] | undefined {
  if (isRecord(before) && isRecord(after)) return undefined;
  const field = path.at(-1);
  // Containers start in order, and a variable can only refer to earlier ones.
  const isOrdered =
    field === 'containers' || field === 'initContainers' || (field === 'env' && JSON.stringify([after]).includes('$('));
  if (!isOrdered) return [];
  const listNames = (list: unknown) =>
    new Set<string>(Array.isArray(list) && hasUniqueKey(list, 'name') ? list.map(({ name }) => name) : []);
  const [old, edited] = [listNames(before), listNames(after)];
  const kept = [...old].filter((name) => edited.has(name));
  return [
    ...diffWhole(
      kept,
      [...edited].filter((name) => old.has(name)),
      path,
    ),
    ...kept.flatMap((value, index) => {
      const element = { key: 'name', value, index };
      return diffOrder(readField(before, [element]), readField(after, [element]), [...path, element]);
    }),
  ];
}

function hasUniqueKey(list: unknown[], key: string): boolean {
  const values = new Set(list.map((item) => readField(item, [key])));
  return values.size === list.length && !values.has(undefined);
}

/** Returns the position of the list element that a path segment selects, or -1. */
export function findElement(list: readonly unknown[], segment: FieldPath[number]): number {
  if (typeof segment !== 'string')
    return list.findIndex((item) => isRecord(item) && item[segment.key] === segment.value);
  return Number(segment) < list.length ? Number(segment) : -1;
}

/** Returns the value at a path, or undefined. */
export function readField(root: unknown, path: FieldPath): Json | undefined {
  let value = root;
  for (const segment of path) {
    if (Array.isArray(value)) value = value[findElement(value, segment)];
    else if (isRecord(value) && typeof segment === 'string' && Object.hasOwn(value, segment)) value = value[segment];
    else return undefined;
  }
  return value as Json | undefined;
}

/** Returns a copy with a value set, or removed if it is undefined. Missing parents are added. */
export function withField(root: unknown, [segment, ...rest]: FieldPath, value: Json | undefined): Json | undefined {
  if (segment === undefined) return value;
  const child = withField(readField(root, [segment]), rest, value);
  if (typeof segment === 'string' && !Array.isArray(root)) {
    const entries = Object.entries({ ...(isRecord(root) && root), [segment]: child });
    return Object.fromEntries(entries.filter(([, item]) => item !== undefined)) as Json;
  }
  const list: Json[] = Array.isArray(root) ? root : [];
  const index = findElement(list, segment);
  if (child === undefined) return list.filter((_, position) => position !== index);
  const element = typeof segment === 'string' ? child : { [segment.key]: segment.value, ...(child as object) };
  return index === -1 ? [...list, element] : list.with(index, element);
}

/** Whether the API server could have stored `source` as `live`. It adds defaults and normalizes quantities. */
export function isSourceOf(source: unknown, live: unknown): boolean {
  if (isRecord(source))
    return isRecord(live ?? {}) && Object.keys(source).every((key) => isSourceOf(source[key], readField(live, [key])));
  if (Array.isArray(source)) {
    const list = live ?? [];
    return (
      Array.isArray(list) &&
      list.length === source.length &&
      source.every((item, index) => isSourceOf(item, list[index]))
    );
  }
  if (live === undefined) return !source;
  const quantity = parseQuantity(source);
  return String(source) === String(live) || (quantity !== undefined && quantity === parseQuantity(live));
}

/** Returns the value that makes a change in a strategic merge patch. */
export const toPatchValue = ({ path, after }: SourceChange): Json =>
  after ?? (typeof path.at(-1) === 'string' ? null : { $patch: 'delete' });

/** Builds the strategic merge patch that makes the changes. */
export function buildMergePatch(
  object: { apiVersion: string; kind: string; name: string },
  changes: readonly SourceChange[],
): Json {
  let patch: Json = { apiVersion: object.apiVersion, kind: getShortKind(object.kind), metadata: { name: object.name } };
  for (const change of changes) patch = withField(patch, change.path, toPatchValue(change)) ?? null;
  return patch;
}

/** Whether the new value has a secret that the old one lacks. */
export function setsSecret({ path, before, after }: SourceChange): boolean {
  const fields = withField({}, path, after);
  const old = listCredentials(withField({}, path, before));
  // What remains after the known credentials are hidden can still be a personal identifier.
  const rest = createRedactor(hide).json(fields, '');
  return listCredentials(fields).some((secret) => !old.includes(secret)) || !isJsonEqual(rest, redactJson(rest));
}

/** Whether the value that a change replaces has a credential, or a placeholder for one. */
export const holdsSecret = ({ path, before }: SourceChange): boolean =>
  hasPlaceholder(redactJson(withField({}, path, before)));

/** Lists the masked values that a change leaves in its field. Do not store or log them. */
export function listKeptSecrets({ path, before, after }: SourceChange): string[] {
  const [old = [], updated = []] = [before, after].map((value) => {
    const { masked, reveal } = maskObject(withField({}, path, value) as KubeObject);
    return listPlaceholders(masked).map(reveal);
  });
  return old.filter((secret) => updated.includes(secret));
}
