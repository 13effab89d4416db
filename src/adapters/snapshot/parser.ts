import { formatIssues } from '../../contracts/common/errors.ts';
import { isRecord } from '../../contracts/common/json.ts';
import { getApiVersion, type Kind, KubeObject } from '../../contracts/kubernetes/core.ts';
import { isCustomResourceType, summarizeCustomResource } from '../../shared/kubernetes/custom-resources.ts';
import { decodeLeniently } from '../../text/decode.ts';
import { convertToCurrentVersion } from './api-versions.ts';
import { parseDocuments } from './documents.ts';
import { findKind, findKindByFileName, findKindWithUnsupportedVersion } from './kinds.ts';
import { createTimestampTracker, findNewestTimestamp, type TimestampTracker } from './timestamps.ts';

const maxProblems = 10;

/** The objects of one kind in a file. If `list` is true, they came from a List and the set is complete. */
export interface ObjectGroup {
  kind: Kind;
  list: boolean;
  objects: KubeObject[];
}
/** The objects and parse errors of one file. */
export interface ParsedFile {
  groups: ObjectGroup[];
  customResources: KubeObject[];
  /** The complete objects of the kinds that `Kind` lacks, except Secrets. */
  otherObjects: KubeObject[];
  /** Names of Namespace objects. */
  namespaces: string[];
  timestamps: TimestampTracker;
  problems: string[];
}

/**
 * Parses the Kubernetes objects in a JSON or YAML file. For empty Lists and the plain arrays of old support bundles,
 * the kind is inferred from the path. Never throws.
 */
export function parseSnapshotFile(
  path: string,
  bytes: Uint8Array,
  timestamps: TimestampTracker = createTimestampTracker(),
): ParsedFile {
  const parsed: ParsedFile = {
    groups: [],
    customResources: [],
    otherObjects: [],
    namespaces: [],
    timestamps,
    problems: [],
  };
  let problems = 0;
  const report = (problem: string): void => {
    problems++;
    if (problems <= maxProblems) parsed.problems.push(problem);
  };
  const [name = '', folder = ''] = path.split('/').reverse();
  const kindFromPath = findKindByFileName(name.replace(/\.[^.]*$/, '')) ?? findKindByFileName(folder);
  const documents = parseDocuments(name, bytes, report);
  const isDamaged = problems > 0;
  for (const document of documents) read(document);
  // The lost part may have held the Lists of other namespaces.
  if (isDamaged) for (const group of parsed.groups) group.list = false;
  // Collectors store notes and command output beside the objects. Those are not evidence gaps.
  const isCommandOutput = folder !== '' && !/\.(json|ya?ml)$/i.test(name);
  const isSideFile =
    kindFromPath === undefined && (folder !== '' || !isDamaged) && (isCommandOutput || !mentionsObjects(bytes));
  if (isSideFile && parsed.groups.length === 0) return { ...parsed, problems: [] };
  if (problems > maxProblems) parsed.problems.push(`and ${problems - maxProblems} more problems`);
  return parsed;

  function read(value: unknown): void {
    if (Array.isArray(value)) addAll(value, undefined);
    else if (!isRecord(value)) return;
    else if (Array.isArray(value.items) || isListKind(value.kind)) readList(value);
    else add(value, false);
  }

  function readList({ apiVersion, kind: listKind, items }: Record<string, unknown>): void {
    const itemKind = typeof listKind === 'string' ? listKind.replace(/List$/, '') : '';
    const kind = findKind(apiVersion, itemKind);
    if (isCustomResourceType(apiVersion, itemKind) && Array.isArray(items))
      for (const item of items.filter(isRecord)) add({ apiVersion, kind: itemKind, ...item }, true);
    else if (itemKind !== '' && kind === undefined) reportUnsupportedVersion(apiVersion, itemKind);
    // Go serializes a nil slice as null.
    else if (Array.isArray(items) || items === null) addAll(items ?? [], kind && { kind, apiVersion });
    else report(`${listKind}: items is not an array`);
  }

  // Items in a typed List inherit its kind, items in `kind: List` have their own, and plain arrays use the file path.
  function addAll(items: unknown[], declaredType: { kind: Kind; apiVersion: unknown } | undefined): void {
    const typeless = items.every((item) => isRecord(item) && item.kind === undefined && isRecord(item.metadata));
    const inferredType =
      kindFromPath !== undefined && typeless
        ? { kind: kindFromPath, apiVersion: getApiVersion(kindFromPath) }
        : undefined;
    const itemType = declaredType ?? inferredType;
    if (itemType !== undefined) getGroup(itemType.kind, true);
    for (const [index, item] of items.entries()) {
      if (isRecord(item)) add(itemType === undefined ? item : { ...item, ...itemType }, true, index);
      else report(`item ${index}: not an object`);
    }
  }

  function add(value: Record<string, unknown>, list: boolean, index?: number): void {
    const kind = findKind(value.apiVersion, value.kind);
    if (kind === undefined) {
      const custom = summarizeCustomResource(value);
      if (custom !== undefined) parsed.customResources.push(custom);
      const other = value.kind === 'Secret' ? undefined : KubeObject.safeParse(value).data;
      if (other !== undefined) parsed.otherObjects.push(other);
      if (value.kind === 'Status' && value.status === 'Failure')
        report(
          `contains an API error: ${typeof value.message === 'string' ? value.message.slice(0, 200) : 'no message'}`,
        );
      reportUnsupportedVersion(value.apiVersion, value.kind);
      return;
    }
    const prefix = `${index === undefined ? '' : `item ${index}: `}${kind}: `;
    const times = findNewestTimestamp(value);
    if (typeof times === 'string') {
      report(`${prefix}${times}`);
      return;
    }
    const converted = { ...convertToCurrentVersion(kind, value.apiVersion, value), apiVersion: getApiVersion(kind) };
    const object = KubeObject.safeParse(converted);
    if (!object.success) {
      report(`${prefix}${formatIssues(object.error)}`);
      return;
    }
    getGroup(kind, list).objects.push(object.data);
    if (kind === 'Namespace') parsed.namespaces.push(object.data.metadata.name);
    timestamps.add(object.data, times.newest);
  }

  function reportUnsupportedVersion(apiVersion: unknown, kind: unknown): void {
    const known = findKindWithUnsupportedVersion(apiVersion, kind);
    if (known !== undefined) report(`${known}: unsupported API version ${apiVersion}`);
  }

  function getGroup(kind: Kind, list: boolean): ObjectGroup {
    const known = parsed.groups.find((group) => group.kind === kind && group.list === list);
    if (known) return known;
    const group: ObjectGroup = { kind, list, objects: [] };
    parsed.groups.push(group);
    return group;
  }
}

const mentionsObjects = (bytes: Uint8Array): boolean =>
  /\b(?:apiVersion|kind|metadata)"?:/.test(decodeLeniently(bytes.subarray(0, 4096)));
const isListKind = (kind: unknown): boolean => typeof kind === 'string' && kind.endsWith('List');
