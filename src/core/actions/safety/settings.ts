// What a container is told at start, wherever that is written: variables, flags and mounted ConfigMaps.
import type { Container, KubeObject, PodTemplate } from '../../../contracts/kubernetes/core.ts';
import { memoizeByObject } from '../../evidence/state/list-cache.ts';
import { asRecord } from '../../evidence/state/parse.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { listItems } from '../workloads/workload.ts';

/** A variable, a flag without its dashes, or an entry of a file, named with its parents as in `auth.enabled`. */
export interface Setting {
  name: string;
  value: string;
  source: 'template' | 'ConfigMap variable' | 'ConfigMap file';
}

/** A setting that differs. A name that occurs several times has one value on each line. */
export interface SettingChange {
  name: string;
  before: string | undefined;
  after: string | undefined;
}

/** The settings of a container, and the ConfigMaps and keys that it refers to but that could not be read. */
export interface ContainerSettings {
  settings: Setting[];
  unread: string[];
}

/** Reads the settings of a container. Secrets are never read, so their values are left out. */
export function readSettings(
  get: ClusterState['get'],
  namespace: string | undefined,
  template: PodTemplate,
  container: Container,
): ContainerSettings {
  const unread: string[] = [];
  const read = (reference: unknown): [key: string, value: string][] => {
    const { name, key, items } = asRecord(reference);
    if (typeof name !== 'string') return [];
    const found = get({ kind: 'ConfigMap', namespace, name });
    const data = found.is === 'found' ? listData(found.object) : [];
    const keys = key === undefined ? listItems(items).map((item) => item.key) : [key];
    const entries = data.filter(([item]) => keys.length === 0 || keys.includes(item));
    if (found.is !== 'found' || entries.length < keys.length) unread.push(`${name}/${keys.join()}`);
    return entries;
  };
  // A later definition of a variable replaces an earlier one.
  const variables = new Map<string, Setting>();
  const define = (name: string, value: string, source: Setting['source']) =>
    variables.set(name, { name, value, source });
  for (const { prefix = '', configMapRef } of listItems(container.envFrom))
    for (const [key, value] of read(configMapRef)) define(`${prefix}${key}`, value, 'ConfigMap variable');
  for (const { name, value, valueFrom } of container.env ?? []) {
    variables.delete(name);
    if (valueFrom === undefined) define(name, value ?? '', 'template');
    for (const [, text] of read(valueFrom?.configMapKeyRef)) define(name, text, 'ConfigMap variable');
  }
  const files = listItems(template.spec.volumes)
    .filter(({ name }) => listItems(container.volumeMounts).some((mount) => mount.name === name))
    .flatMap((volume) => [volume, ...listItems(asRecord(volume.projected).sources)])
    .flatMap(({ configMap }) => read(configMap))
    .flatMap(([key, text]) => parseFile(key, text));
  return { settings: [...variables.values(), ...parseCommandLine(container), ...files], unread };
}

/**
 * Lists the settings that differ. If the sides differ in what could be read, as when a missing ConfigMap is restored,
 * only the values in the template can be compared.
 */
export function diffSettings(before: ContainerSettings, after: ContainerSettings): SettingChange[] {
  const isComparable = isJsonEqual(before.unread, after.unread);
  const toValues = ({ settings }: ContainerSettings) => {
    const compared = settings.filter(({ source }) => isComparable || source === 'template');
    const groups = [...Map.groupBy(compared, ({ name }) => name)];
    return new Map(groups.map(([name, group]) => [name, group.map(({ value }) => value).join('\n')]));
  };
  const [old, updated] = [toValues(before), toValues(after)];
  return [...new Set([...old.keys(), ...updated.keys()])]
    .map((name) => ({ name, before: old.get(name), after: updated.get(name) }))
    .filter((change) => change.before !== change.after);
}

/** Reads a whole ConfigMap as files, for a consumer that gets it from the API. */
export const readConfigMapSettings = (configMap: KubeObject): ContainerSettings => ({
  settings: listData(configMap).flatMap(([key, text]) => parseFile(key, text)),
  unread: [],
});

const listData = memoizeByObject(({ data }: KubeObject): [string, string][] =>
  Object.entries(asRecord(data)).map(([key, value]) => [key, String(value)]),
);

const flag = /(?<=^|\s)--(\w[\w.-]{0,100})(?:(?:=| (?!-))(\S{1,500}))?/g;

/** A flag without a value is `true`. All other words form the setting `command line`. */
function parseCommandLine({ command, args }: Container): Setting[] {
  const text = [...(command ?? []), ...(args ?? [])].join(' ');
  const flags = [...text.matchAll(flag)].map(([, name = '', value = 'true']) => ({ name, value }));
  return [...flags, { name: 'command line', value: text.replace(flag, '').trim() }]
    .filter(({ value }) => value !== '')
    .map((setting) => ({ ...setting, source: 'template' }));
}

const maxLines = 5000;
const maxLineLength = 500;
const entry = /^(?:- |export )?["']?([a-z_][\w.-]{0,100})["']?(?:\s{0,40}(?:=|:(?!\/\/|\d))|\s)(.*)$/i;

/**
 * Reads `name: value`, `name = value` and `name value`, which covers most lines of YAML, JSON, INI, properties and
 * nginx files. Indentation and `[section]` lines give the parents. Any other line is a value of its parent or its file.
 */
function parseFile(key: string, text: string): Setting[] {
  const settings: Setting[] = [];
  let parents: { name: string; indent: number }[] = [];
  for (const whole of text.split('\n', maxLines)) {
    const line = whole.slice(0, maxLineLength).trim();
    if (/^(?:$|#|;|\/\/|[{}\]],?$)/.test(line)) continue;
    const section = /^\[([\w.-]{1,100})\]$/.exec(line)?.[1];
    if (section !== undefined) {
      parents = [{ name: section, indent: -1 }];
      continue;
    }
    // The items of a YAML list may be as far left as their parent.
    const indent = whole.search(/\S/) + (line.startsWith('- ') ? 2 : 0);
    parents = parents.filter((parent) => parent.indent < indent);
    const [, own, rest = line.replace(/^- /, '')] = entry.exec(line) ?? [];
    if (own !== undefined) parents.push({ name: own, indent });
    const value = rest.replace(/\s#.*/, '').replace(/^[\s"'[{]{1,40}|[\s"',;\]{]{1,40}$/g, '');
    const name = parents.map((parent) => parent.name).join('.') || key;
    if (value !== '') settings.push({ name, value, source: 'ConfigMap file' });
  }
  return settings;
}
