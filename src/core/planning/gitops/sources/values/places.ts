// Finds the values that could be behind a field: those that hold its live value, and those next to where it would be.
import { isRecord, type Json } from '../../../../../contracts/common/json.ts';
import type { FieldPath, SourceChange } from '../../../../../contracts/gitops/source.ts';
import { parseImage } from '../../../../../shared/kubernetes/image.ts';
import { isJsonEqual } from '../../../../platform/common/json.ts';
import { findContainer, listValueConventions } from '../../../helm-conventions.ts';
import { isSourceOf, readField } from '../../../source-changes.ts';
import { isImage, listChangedParts, listImageForms } from '../images.ts';
import { getInnerPath } from '../release.ts';
import { isEmpty, toWords, type ValueNode } from './nodes.ts';

/** A way to make a field change in the values. */
export interface Place {
  /** The keys before those that name the field. */
  section: FieldPath;
  /** The words in the field's keys that are not about the field, such as `worker` in `workerReplicas`. */
  extraWords: string[];
  changes: SourceChange[];
  /**
   * `value`: it holds the live value. `block`: it adds a key to a block that has the form of the Kubernetes field.
   * `guess`: the chart may ignore the key.
   */
  basis: 'value' | 'block' | 'guess';
  /** Set if no other component could have the same value by chance. */
  isDistinctive?: boolean;
}

/** The values of a release, and the field to find in them. */
export interface PlaceSearch {
  values: Json;
  nodes: readonly ValueNode[];
  kind: string;
  change: SourceChange;
}

/** Words of a field that charts leave out of its key, or add to it. */
const optionalWords = new Set(
  toWords('resources probe value env http get tcp socket spec count extra var custom'.split(' ')),
);
const handlers = ['httpGet', 'tcpSocket', 'exec', 'grpc'];

/** Lists the places for a change, in no order. */
export function listPlaces(search: PlaceSearch): Place[] {
  const found = isImage(search.change)
    ? listImagePlaces(search)
    : [...listValuePlaces(search), ...listBlockPlaces(search)];
  return [...found, ...listGuesses(search)];
}

/** Splits a path into a section and the keys that name a field. Returns undefined if it does not end with those. */
function splitPath(path: FieldPath, field: FieldPath): Pick<Place, 'section' | 'extraWords'> | undefined {
  const fieldWords = toWords(field);
  const distinct = fieldWords.filter((word) => !optionalWords.has(word));
  const required = distinct.length > 0 ? distinct : fieldWords;
  const isFieldWord = (word: string) => fieldWords.includes(word) || optionalWords.has(word);
  let start = path.findLastIndex((_, index) => required.every((word) => toWords(path.slice(index)).includes(word)));
  if (start === -1 || !toWords(path.slice(-1)).some(isFieldWord)) return undefined;
  while (start > 0 && toWords(path.slice(start - 1, start)).every(isFieldWord)) start--;
  return { section: path.slice(0, start), extraWords: toWords(path.slice(start)).filter((word) => !isFieldWord(word)) };
}

/** Outside a pod, names such as `port` say too little, so only the usual keys of the kind count. */
function splitForKind({ kind, change }: PlaceSearch, path: FieldPath, depth = 0) {
  const inner = getInnerPath(change.path);
  if (isWorkload(kind)) return splitPath(path, inner.slice(0, inner.length - depth));
  const tails = listValueConventions(kind, change).flatMap(([first]) =>
    first ? [first.path.slice(0, first.path.length - depth)] : [],
  );
  const tail = tails.find(
    (keys) => keys.length > 0 && toWords(path.slice(-keys.length)).join() === toWords(keys).join(),
  );
  return tail && { section: path.slice(0, -tail.length), extraWords: [] };
}

/** Whether objects of a kind have a pod template. */
export const isWorkload = (kind: string): boolean =>
  /^(?:Deployment|StatefulSet|DaemonSet|CronJob|Rollout)$/.test(kind);

function listValuePlaces(search: PlaceSearch): Place[] {
  const { nodes, change } = search;
  if (change.before === undefined) return [];
  return nodes.flatMap(({ path, value }): Place[] => {
    const isVariable = change.after === undefined && typeof change.path.at(-1) === 'object' && !isRecord(value);
    if (isEmpty(value) || !isSourceOf(value, isVariable ? readField(change.before, ['value']) : change.before))
      return [];
    // A text of several lines, such as a configuration file, is recognized under any key.
    const isFile = typeof value === 'string' && value.trim().includes('\n');
    const split = splitForKind(search, path) ?? (isFile && { section: path.slice(0, -1), extraWords: [] });
    return split ? [{ ...split, changes: [{ ...change, path }], basis: 'value' }] : [];
  });
}

/** Finds the blocks that contain the field's parent, such as `resources` for a limit that is not set yet. */
function listBlockPlaces(search: PlaceSearch): Place[] {
  const { nodes, change } = search;
  const inner = getInnerPath(change.path);
  if (change.after === undefined) return [];
  return nodes.flatMap(({ path, value }) =>
    inner.flatMap((_, depth): Place[] => {
      const split = typeof value === 'object' && depth > 0 ? splitForKind(search, path, depth) : undefined;
      if (split === undefined || split.extraWords.length > 0) return [];
      const [next = '', ...rest] = inner.slice(-depth);
      if (typeof next !== 'string' && !Array.isArray(value))
        return listMapEntry(split, { path, value }, next.value, change);
      if (Array.isArray(value) === (typeof next === 'string') || !isEmpty(readField(value, [next, ...rest]))) return [];
      const changes = [{ ...change, path: [...path, next, ...rest], before: undefined }];
      return [{ ...split, changes, basis: hasKubernetesForm(inner.at(-depth - 1), value) ? 'block' : 'guess' }];
    }),
  );
}

/** Charts often take a list of variables as a mapping. */
function listMapEntry(
  split: Pick<Place, 'section' | 'extraWords'>,
  { path, value }: ValueNode,
  name: string | number,
  { after }: SourceChange,
): Place[] {
  const text = readField(after, ['value']);
  if (text === undefined || readField(value, [String(name)]) !== undefined) return [];
  const isVariables = isRecord(value) && Object.keys(value).some((key) => /^[A-Z][A-Z0-9_]+$/.test(key));
  return [
    { ...split, changes: [{ path: [...path, String(name)], after: text }], basis: isVariables ? 'block' : 'guess' },
  ];
}

/** A block in the form of the Kubernetes field is printed as a whole, so it takes any key of that field. */
function hasKubernetesForm(field: FieldPath[number] | undefined, block: Json): boolean {
  const has = (keys: string[]) => keys.some((key) => !isEmpty(readField(block, [key])));
  if (field === 'resources') return has(['limits', 'requests']);
  if (String(field).endsWith('Probe')) return handlers.some((key) => isRecord(readField(block, [key])));
  return !isEmpty(block);
}

/** Finds the mappings that hold the image, whole or in pieces. */
function listImagePlaces({ nodes, change }: PlaceSearch): Place[] {
  const [before, after] = [listImageForms(change.before), listImageForms(change.after)];
  const changed = listChangedParts(change.before, change.after);
  return nodes.flatMap(({ path, value }): Place[] => {
    if (!isRecord(value)) return [];
    const isImageBlock = toWords(path.slice(-2)).includes('image');
    const entries = Object.entries(value).filter(
      ([key, item]) =>
        (typeof item !== 'object' || item === null) && (isImageBlock || /image|tag$|^version$|^repository$/i.test(key)),
    );
    const pieces = entries.flatMap(([key, item]) => {
      const matching = before.flatMap((form, index) =>
        form.text === String(item) && item !== '' ? [{ key, ...form, next: after[index]?.text ?? '' }] : [],
      );
      // Without a digest, a value fits both as a tag and as a tag that could have one.
      const isOpen =
        matching.length > 1 && changed.includes('digest') && !entries.some(([other]) => /^(?:digest|sha)/.test(other));
      return (isOpen && !/repo|name/i.test(key) ? matching.slice(-1) : matching.slice(0, 1)).concat(
        matching.length === 0 && isEmpty(item) ? listUnsetPieces(key, change) : [],
      );
    });
    const hasName = pieces.some(({ parts }) => parts.includes('path'));
    const namesOther = entries.some(
      ([key, item]) =>
        /^(?:repo|repository)$/.test(key) && !isEmpty(item) && !`/${before[0]?.text}`.endsWith(`/${item}`),
    );
    const hasTag = pieces.some(({ parts, text }) => parts.includes('tag') && text !== '');
    const needed = pieces.filter(({ parts }) => parts.some((part) => changed.includes(part)));
    const isCovered = changed.every((part) => needed.filter(({ parts }) => parts.includes(part)).length === 1);
    const isWhole = needed.length === 1 && hasName && needed[0]?.parts.includes('tag');
    if (!isCovered || !(hasName || hasTag) || (namesOther && !isWhole)) return [];
    const changes = needed.map(({ key, next }) => ({ path: [...path, key], before: value[key], after: next }));
    const keys = isImageBlock && !isWhole ? path : (changes[0]?.path ?? []);
    const split = splitPath(keys, ['image']) ?? { section: path, extraWords: [] };
    const extraWords = split.extraWords.filter((word) => !/^(?:tag|version|repository|name)$/.test(word));
    // A chart may also print the tag in a label, where a digest is not allowed.
    const addsDigest = needed.some(
      ({ text, next, parts }) => parts[0] === 'tag' && next.includes('@') && !text.includes('@'),
    );
    const isTagKey = hasName || needed.some(({ key }) => /image|tag$/i.test(key) || isImageBlock);
    const isDistinctive = hasName || /\d\.\d+\.\d|[0-9a-f]{7}/.test(parseImage(change.before).tag ?? '');
    return [
      {
        section: split.section,
        extraWords,
        changes,
        basis: addsDigest || !isTagKey ? 'guess' : 'value',
        isDistinctive,
      },
    ];
  });
}

/** An empty tag stands for the chart's `appVersion`, and an empty digest for none. */
function listUnsetPieces(key: string, change: SourceChange) {
  const { tag, digest } = parseImage(change.after);
  if (key === 'tag' && tag) return [{ key, parts: ['tag' as const], text: '', next: tag }];
  const isUnpinned = parseImage(change.before).digest === undefined;
  return key === 'digest' && digest && isUnpinned ? [{ key, parts: ['digest' as const], text: '', next: digest }] : [];
}

/** Tries the usual names of a field in every section that does not have them yet. */
function listGuesses({ nodes, kind, change }: PlaceSearch): Place[] {
  if (change.after === undefined) return [];
  const inner = getInnerPath(change.path);
  const conventions = listValueConventions(kind, change)
    .map((changes) => changes.filter(({ before, after }) => !isJsonEqual(before, after)))
    .slice(0, isImage(change) ? 1 : undefined);
  const [probe] = /^\w+(?=Probe$)/.exec(String(inner[0])) ?? [];
  const nested =
    probe && findContainer(change.path) ? [[{ ...change, path: ['probes', probe, 'spec', ...inner.slice(1)] }]] : [];
  return nodes.flatMap(({ path: section, value }) =>
    (isRecord(value) ? [...conventions, ...nested] : [])
      .filter((changes) => changes.length > 0 && changes.every(({ path }) => isUnset(value, path)))
      .map(
        (changes): Place => ({
          section,
          extraWords: [],
          changes: changes.map(({ path, after }) => ({ path: [...section, ...path], after })),
          basis: 'guess',
        }),
      ),
  );
}

/** Whether a key can be added without replacing a value on the way to it. */
const isUnset = (root: Json, path: FieldPath): boolean =>
  isEmpty(readField(root, path)) &&
  path.every((segment, depth) => {
    const parent = readField(root, path.slice(0, depth));
    return isEmpty(parent) || (typeof segment === 'string' ? isRecord(parent) : Array.isArray(parent));
  });
