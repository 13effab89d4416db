import type { FieldPath } from '../../contracts/changes/change.ts';

/** The parts of a path that only lead to the settings. */
const wrappers = new Set(['spec', 'template', 'jobTemplate', 'metadata']);

/** Names the entries of the maps and lists whose keys users choose. `inner` is the next part of the path. */
const entryLabels: Record<string, (key: string, inner?: string) => string> = {
  env: (key, inner) => `the ${inner === 'valueFrom' ? 'source of the ' : ''}variable ${key}`,
  data: (key) => `the key ${key}`,
  binaryData: (key) => `the key ${key}`,
  labels: (key) => `the label ${key}`,
  annotations: (key) => `the annotation ${key}`,
  selector: (key, inner = key) => `the selector label ${inner}`,
  nodeSelector: (key) => `the node selector label ${key}`,
  limits: (key) => `the ${key} limit`,
  requests: (key) => `the ${key} request`,
  hard: (key) => `the ${key} quota`,
};

/** The names in the APIs that are not words when they are spelled out. */
const spelledOut: Record<string, string> = {
  args: 'arguments',
  enabled: 'enabled flag',
  env: 'variables',
  envFrom: 'variable sources',
  replicas: 'replica count',
};

/** Whether a text is a UUID or a digest, which tells a reader nothing. */
export const isOpaqueId = (text: string): boolean => /[\da-f]{8}-[\da-f]{4}-|[\da-f]{16}/i.test(text);

const lookUp = <T>(table: Record<string, T>, key: unknown): T | undefined =>
  typeof key === 'string' && Object.hasOwn(table, key) ? table[key] : undefined;

const toWords = (name: string): string =>
  lookUp(spelledOut, name) ?? name.replace(/(?<=[a-z\d])[A-Z](?=[a-z])/g, (letter) => ` ${letter.toLowerCase()}`);

const toKey = (part: FieldPath[number]): string => String(typeof part === 'string' ? part : part.value);

/** Names an element of a list, as in `volume data`. */
function nameElement(list: string, key: string): string {
  const noun = toWords(list).replace(/(?<=x|as|ss)es$|s$/, '');
  return isOpaqueId(key) ? `one ${noun}` : `${noun} ${key}`;
}

/**
 * Names a field of any resource in words, for titles and sentences: `the memory limit`, `the variable DATABASE_URL` or
 * `the port of the readiness probe`. Unlike a path, a label does not identify the field, so show a diff next to it.
 */
export function labelField(path: FieldPath): string {
  const start = path.findIndex((part) => typeof part !== 'string' || !wrappers.has(part));
  const all = start === -1 ? path : path.slice(start);
  // A title must be short, so the container is named only if it was added or removed.
  const parts = all[0] === 'containers' && all.length > 2 ? all.slice(2) : all;
  const keys = parts.map(toKey);
  const [owner = '', leaf = ''] = [keys[0], keys.at(-1)];
  const entryIndex = parts.slice(0, -1).findIndex((part) => lookUp(entryLabels, part));
  const labelEntry = lookUp(entryLabels, parts[entryIndex]);
  if (labelEntry) return labelEntry(keys[entryIndex + 1] ?? '', keys[entryIndex + 2]);

  const elementIndex = parts.findLastIndex((part) => typeof part !== 'string');
  const element = elementIndex > 0 && nameElement(keys[elementIndex - 1] ?? '', keys[elementIndex] ?? '');
  if (element && elementIndex === parts.length - 1) return element;
  if (parts.length === 1) return `the ${toWords(leaf)}`;
  // A field that is called `name` or `number` is known by its parent.
  const hasParent = parts.length - 2 > Math.max(elementIndex, 0);
  const words = hasParent && ['name', 'number'].includes(leaf) ? keys.slice(-2) : [leaf];
  return `the ${words.map(toWords).join(' ')} of ${element || `the ${toWords(owner)}`}`;
}

/** Returns the container that a field is in, unless the field's label names it already. */
export function findContainer(path: FieldPath): string | undefined {
  const index = path.findIndex((part) => part === 'containers' || part === 'initContainers');
  const element = index === -1 ? undefined : path[index + 1];
  const name = typeof element === 'object' ? toKey(element) : undefined;
  return labelField(path).endsWith(`container ${name}`) ? undefined : name;
}

const listLabels = (fields: readonly { path: FieldPath }[]): string[] => [
  ...new Set(fields.map(({ path }) => labelField(path))),
];

/** Whether some fields are few enough to be named in a title. */
export const canNameFields = (fields: readonly { path: FieldPath }[]): boolean => listLabels(fields).length <= 2;

/** Names some fields in a title. More than two are only counted. */
export function labelFields(fields: readonly { path: FieldPath }[]): string {
  const labels = listLabels(fields);
  return canNameFields(fields) ? labels.join(' and ') : `${labels.length} settings`;
}
