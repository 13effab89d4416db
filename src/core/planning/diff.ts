import { createTwoFilesPatch, FILE_HEADERS_ONLY } from 'diff';
import { stringify } from 'yaml';
import { mapChildren } from '../../contracts/common/json.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import type { Write } from '../actions/action.ts';
import { applyChanges } from '../actions/patch.ts';
import { formatObjectRef } from '../evidence/finding.ts';
import { createPseudonymizer } from '../platform/common/evidence-redactor.ts';
import { parsePointer } from '../platform/common/json.ts';
import { createMasker } from '../platform/common/masking.ts';
import { hasPlaceholder, isVariable } from '../platform/common/redaction.ts';

/**
 * Renders a unified YAML diff of the changed fields for approvers. Secret values are hidden, but the diff shows whether
 * they change.
 */
export function renderDiff(write: Write): string {
  const { object } = write;
  const masker = createMasker(createPseudonymizer());
  const mask = (value: unknown) => masker.json(value, '');
  if (write.verb === 'patch') {
    const paths = write.changes.map((change) => parsePointer(change.path) ?? []);
    // Whole lists are masked, because a secret in a container's `args` can follow its flag in `command`.
    const lists = paths.map(cutAtList);
    const pick = (version: KubeObject) => pickPaths(mask(pickPaths(version, lists)), paths);
    return renderFields(object, pick(object), pick(applyChanges(object, write.changes)));
  }
  if (write.verb === 'create') return renderFields(object, undefined, mask(object));
  const removed = (write.verb === 'evict' && write.pods) || [object];
  return renderFields(object, mask(removed.map(formatObjectRef)), undefined);
}

function cutAtList(path: readonly string[]): readonly string[] {
  const end = path.findIndex((key) => /^\d+$/.test(key));
  return end < 0 ? path : path.slice(0, end);
}

function renderFields(object: KubeObject, oldFields: unknown, newFields: unknown): string {
  const previous = new Map<string, string>();
  const [before, after] = [oldFields, newFields].map((fields) => toYaml(hideVariables(fields, previous)));
  const name = formatObjectRef(object);
  // The excerpts are small, so show all context. This makes clear which container a line belongs to.
  return createTwoFilesPatch(name, name, before ?? '', after ?? '', 'current', 'planned', {
    context: 200,
    headerOptions: FILE_HEADERS_ONLY,
  });
}

const toYaml = (value: unknown): string =>
  value === undefined ? '' : stringify(value, { lineWidth: 0, aliasDuplicateObjects: false });

/** Reduces a value to the given paths. List elements keep their `name` for identification. */
function pickPaths(value: unknown, paths: readonly (readonly string[])[]): unknown {
  if (paths.some((path) => path.length === 0)) return value;
  if (typeof value !== 'object' || value === null) return undefined;
  const heads = [...new Set(paths.map((path) => path[0] ?? ''))];
  const getSubpaths = (head: string) => paths.filter((path) => path[0] === head).map((path) => path.slice(1));
  if (Array.isArray(value))
    return heads.flatMap((head) => {
      const element: unknown = value[Number(head)];
      const part = pickPaths(element, getSubpaths(head));
      if (typeof part !== 'object' || part === null) return [];
      return [{ ...(hasName(element) ? { name: element.name } : {}), ...part }];
    });
  const fields = value as Record<string, unknown>;
  return Object.fromEntries(
    heads
      .filter((head) => Object.hasOwn(fields, head))
      .map((head) => [head, pickPaths(fields[head], getSubpaths(head))])
      .filter(([, part]) => part !== undefined),
  );
}

const hasName = (value: unknown): value is { name: string } =>
  typeof value === 'object' && value !== null && 'name' in value && typeof value.name === 'string';

/** Hides the variables that have a masked part, and marks those that differ from the value recorded in `previous`. */
function hideVariables(value: unknown, previous: Map<string, string>, path = ''): unknown {
  if (!isVariable(value))
    return mapChildren(value, (child, key) =>
      hideVariables(child, previous, `${path}/${key === '' && hasName(child) ? child.name : key}`),
    );
  if (!hasPlaceholder(value.value)) return value;
  const isChanged = (previous.get(path) ?? value.value) !== value.value;
  previous.set(path, value.value);
  return { ...value, value: isChanged ? '(hidden, changed)' : '(hidden)' };
}
