import { createTwoFilesPatch, FILE_HEADERS_ONLY } from 'diff';
import { stringify } from 'yaml';
import { isRecord, mapChildren } from '../../contracts/common/json.ts';
import { formatCount } from '../../contracts/common/text.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import type { Write } from '../actions/action.ts';
import { applyChanges } from '../actions/patch.ts';
import { formatObjectRef } from '../evidence/finding.ts';
import { createPseudonymizer } from '../platform/common/evidence-redactor.ts';
import { getValueAt, parsePointer } from '../platform/common/json.ts';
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
    const changed = write.changes.map((change) => parsePointer(change.path) ?? []);
    const versions = [object, applyChanges(object, write.changes)].map((version) => structuredClone(version));
    const paths = [...changed, ...addContext(versions, changed)];
    // Whole lists are masked, because a secret in a container's `args` can follow its flag in `command`.
    const lists = paths.map(cutAtList);
    const [before, after] = versions.map((version) => pickPaths(mask(pickPaths(version, lists)), paths));
    return renderFields(object, before, after);
  }
  if (write.verb === 'create') return renderFields(object, undefined, mask(object));
  if (write.verb === 'delete' && write.dependents) {
    const { manifest = { kind: object.kind, metadata: { name: object.metadata.name } }, dependents } = write;
    const others = dependents.length > 0 && {
      'deleted with it': dependents.map(({ kind, ...metadata }) => formatObjectRef({ kind, metadata })),
    };
    return renderFields(object, mask({ ...manifest, ...others }), undefined);
  }
  const removed = (write.verb === 'evict' && write.pods) || [object];
  return renderFields(object, mask(removed.map(formatObjectRef)), undefined);
}

type Path = readonly string[];

/** A few values that are as short as a label are shown. Any others are counted. */
const contextLimits = { count: 5, value: /^[\w.-]{0,63}$/ };
const omissionKey = '...';

/**
 * Adds context to each map that an excerpt would show as empty, although fields stay in it.
 *
 * @param versions - The object before and after the change. A count of the fields that are left out is written to both.
 * @returns The further paths to show.
 */
function addContext(versions: readonly KubeObject[], paths: readonly Path[]): Path[] {
  const maps = versions.flatMap((version) => listHiddenMaps(version, paths));
  return maps.flatMap(({ path, fields }) => {
    const values = Object.values(fields);
    const isShort = (value: unknown) => typeof value === 'string' && contextLimits.value.test(value);
    // The other keys of a ConfigMap have nothing to do with the change, and could be secret.
    if (path[0] !== 'data' && values.length <= contextLimits.count && values.every(isShort))
      return Object.keys(fields).map((key) => [...path, key]);
    for (const version of versions) {
      const map = getValueAt(version, path);
      if (map.found && isRecord(map.value)) map.value[omissionKey] = formatCount(values.length, 'unchanged field');
    }
    return [[...path, omissionKey]];
  });
}

/** Lists the maps that have fields, but none on the given paths. An element of a list is recognized by its name. */
function listHiddenMaps(value: unknown, paths: readonly Path[], path: Path = []): HiddenMap[] {
  if (typeof value !== 'object' || value === null || paths.some(({ length }) => length === 0)) return [];
  const fields = { ...value } as Record<string, unknown>;
  const present = [...Map.groupBy(paths, ([head = '']) => head)].filter(([head]) => Object.hasOwn(fields, head));
  if (present.length > 0)
    return present.flatMap(([head, own]) =>
      listHiddenMaps(
        fields[head],
        own.map((item) => item.slice(1)),
        [...path, head],
      ),
    );
  const isNamedElement = /^\d+$/.test(path.at(-1) ?? '') && hasName(value);
  return Array.isArray(value) || isNamedElement || Object.keys(fields).length === 0 ? [] : [{ path, fields }];
}

interface HiddenMap {
  path: Path;
  fields: Record<string, unknown>;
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
