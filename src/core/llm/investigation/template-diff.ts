import type { Json } from '../../../contracts/common/json.ts';
import type { PodTemplate } from '../../../contracts/kubernetes/core.ts';
import type { FieldChange } from '../../../contracts/remediation/step.ts';
import { formatPointer, isJsonEqual } from '../../common/json.ts';

type Fields = Record<string, unknown>;
const root = ['spec', 'template'];

/**
 * Computes the field changes that turn one pod template into another.
 *
 * Labels and annotations are compared by key, because other tools also write them. Containers are compared by field if
 * their names and order match, and are otherwise replaced as a list. The rest of the spec is compared by top-level
 * field.
 */
export function diffPodTemplates(from: PodTemplate, to: PodTemplate): FieldChange[] {
  const metadata = (['labels', 'annotations'] as const).flatMap((field) =>
    diffMap([...root, 'metadata'], field, from.metadata ?? {}, to.metadata ?? {}),
  );
  const spec = unionKeys(from.spec, to.spec).flatMap((field) =>
    (field === 'containers' || field === 'initContainers') && haveSameNames(from.spec[field], to.spec[field])
      ? (from.spec[field] ?? []).flatMap((container, index) => {
          const right: Fields = to.spec[field]?.[index] ?? {};
          return unionKeys(container, right).flatMap((key) =>
            diffValue([...root, 'spec', field, index, key], container[key], right[key]),
          );
        })
      : diffValue([...root, 'spec', field], from.spec[field], to.spec[field]),
  );
  return [...metadata, ...spec];
}

function diffMap(path: string[], field: string, from: Fields, to: Fields): FieldChange[] {
  const left = from[field];
  const right = to[field];
  // The API server drops empty maps, which would fail the rollback's tests. Remove the whole map instead of each key.
  if (isFields(left) && isEmpty(right)) return isEmpty(left) ? [] : diffValue([...path, field], left, undefined);
  if (!isFields(left) || !isFields(right)) return diffValue([...path, field], left, isEmpty(right) ? undefined : right);
  return unionKeys(left, right).flatMap((key) => diffValue([...path, field, key], left[key], right[key]));
}

function diffValue(keys: (string | number)[], before: unknown, after: unknown): FieldChange[] {
  if (before === undefined && after === undefined) return [];
  if (before !== undefined && after !== undefined && isJsonEqual(before, after)) return [];
  const path = formatPointer(keys);
  if (before === undefined) return [{ path, after: after as Json }];
  if (after === undefined) return [{ path, before: before as Json }];
  return [{ path, before: before as Json, after: after as Json }];
}

const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
const isEmpty = (value: unknown): boolean =>
  value === undefined || value === null || (isFields(value) && Object.keys(value).length === 0);
const unionKeys = (left: Fields, right: Fields): string[] => [
  ...new Set([...Object.keys(left), ...Object.keys(right)]),
];
const haveSameNames = (left: readonly { name: string }[] = [], right: readonly { name: string }[] = []): boolean =>
  left.length > 0 &&
  left.length === right.length &&
  left.every((container, index) => container.name === right[index]?.name);
