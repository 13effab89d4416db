// What a container is told at start, wherever that is written: variables, flags and mounted ConfigMaps.
import type { Container, KubeObject, PodTemplate } from '../../../contracts/kubernetes/core.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import type { ChangedField } from '../changes/fields.ts';
import type { ClusterState } from '../types.ts';
import { getDataEntries, listFiles, listUnread, listVariables } from './sources.ts';
import { type Entry, parseLines } from './syntax.ts';

/** A variable, a flag without its dashes, or an entry of a file, named with its parents as in `auth.enabled`. */
export interface Setting extends Entry {
  source: 'template' | 'ConfigMap variable' | 'ConfigMap file';
}

/** A setting that differs. A name that occurs several times has one value on each line. */
export type SettingChange = Pick<ChangedField, 'name' | 'before' | 'after'>;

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
  const lookUp = (name: string) => {
    const found = get({ kind: 'ConfigMap', namespace, name });
    return found.is === 'found' ? found.object : undefined;
  };
  const variables = new Map<string, Setting>();
  for (const { name, value, from } of listVariables(container, lookUp)) {
    variables.delete(name);
    if (value !== undefined) variables.set(name, { name, value, source: from ? 'ConfigMap variable' : 'template' });
  }
  const files = listFiles(template, container, lookUp).flatMap(({ name, value }) => parseFile(name, value));
  return {
    settings: [...variables.values(), ...parseCommandLine(container), ...files],
    unread: listUnread(template, container, lookUp),
  };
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
  settings: getDataEntries(configMap).flatMap(([key, text]) => parseFile(key, text)),
  unread: [],
});

const flag = /(?<=^|\s)--(\w[\w.-]{0,100})(?:(?:=| (?!-))(\S{1,500}))?/g;

/** A flag without a value is `true`. All other words form the setting `command line`. */
function parseCommandLine({ command, args }: Container): Setting[] {
  const text = [...(command ?? []), ...(args ?? [])].join(' ');
  const flags = [...text.matchAll(flag)].map(([, name = '', value = 'true']) => ({ name, value }));
  return [...flags, { name: 'command line', value: text.replace(flag, '').trim() }]
    .filter(({ value }) => value !== '')
    .map((setting) => ({ ...setting, source: 'template' }));
}

/** A line that has neither a name nor a parent is a value of its file. */
const parseFile = (key: string, text = ''): Setting[] =>
  parseLines(text)
    .filter(({ value }) => value !== '')
    .map(({ name, value }) => ({ name: name || key, value, source: 'ConfigMap file' }));
