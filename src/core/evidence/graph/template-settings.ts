import type { Container, KubeObject, PodTemplate } from '../../../contracts/kubernetes/core.ts';
import { parseConfigFile } from './config-files.ts';
import type { Setting } from './setting-addresses.ts';

/** A setting together with where it is defined. */
export interface LocatedSetting extends Setting {
  /** The ConfigMap that defines the setting. Undefined if it is in the pod template. */
  configMap: KubeObject | undefined;
  /** For example `env CART_ADDR`, `args` or `key nginx.conf`. */
  location: string;
  container: string | undefined;
}
type ConfigMapLookup = (name: string) => KubeObject | undefined;

/** Lists a pod template's settings, grouped by source: environment, arguments and mounted ConfigMap files. */
export function listTemplateSettings(
  template: PodTemplate,
  namespace: string | undefined,
  getConfigMap: ConfigMapLookup,
): LocatedSetting[][] {
  const containers = [...template.spec.containers, ...(template.spec.initContainers ?? [])];
  const files = listMountedConfigMaps(template).flatMap((name) => {
    const object = getConfigMap(name);
    return object === undefined ? [] : getFileSettings(object);
  });
  return [...containers.flatMap((container) => getContainerSettings(container, namespace, getConfigMap)), ...files];
}

const containerCache = new WeakMap<Container, LocatedSetting[][]>();
/** Caches the result only if it does not depend on other objects. */
function getContainerSettings(
  container: Container,
  namespace: string | undefined,
  getConfigMap: ConfigMapLookup,
): LocatedSetting[][] {
  const cached = containerCache.get(container);
  if (cached !== undefined) return cached;
  const settings = readContainerSettings(container, namespace, getConfigMap);
  const hasReferences =
    getArray(container, 'envFrom').length > 0 || container.env?.some(({ valueFrom }) => valueFrom !== undefined);
  if (!hasReferences) containerCache.set(container, settings);
  return settings;
}

function readContainerSettings(
  container: Container,
  namespace: string | undefined,
  getConfigMap: ConfigMapLookup,
): LocatedSetting[][] {
  const values = new Map<string, string>();
  const variables: LocatedSetting[] = [];
  const add = (name: string, value: string, configMap?: KubeObject, key = name) => {
    const text = expandVariables(value, values);
    values.set(name, text);
    const location = configMap === undefined ? `env ${name}` : `key ${key}`;
    variables.push({ name, value: text, configMap, location, container: container.name });
  };
  for (const from of getArray(container, 'envFrom')) {
    const object = getConfigMap(getString(from, 'configMapRef', 'name') ?? '');
    for (const [key, value] of getDataEntries(object))
      add(`${getString(from, 'prefix') ?? ''}${key}`, value, object, key);
  }
  for (const { name, value, valueFrom } of container.env ?? []) {
    const key = getString(valueFrom, 'configMapKeyRef', 'key');
    const object = getConfigMap(getString(valueFrom, 'configMapKeyRef', 'name') ?? '');
    const referencedValue = key === undefined ? undefined : getDataEntries(object).find(([item]) => item === key)?.[1];
    if (value !== undefined) add(name, value);
    else if (referencedValue !== undefined) add(name, referencedValue, object, key);
    else if (getString(valueFrom, 'fieldRef', 'fieldPath') === 'metadata.namespace') values.set(name, namespace ?? '');
  }
  const words = [...(container.command ?? []), ...(container.args ?? [])].map((item) => expandVariables(item, values));
  const toArgument = (setting: Setting): LocatedSetting => ({
    ...setting,
    configMap: undefined,
    location: 'args',
    container: container.name,
  });
  return [variables, parseArguments(words).map(toArgument)];
}

/** Parses `--db-host=cart`, `--db-host cart` and inline scripts. */
function parseArguments(words: readonly string[]): Setting[] {
  return words.flatMap((word, index): Setting[] => {
    const [, name = '', value] = /^--?([\w.-]{1,80})(?:=(.{0,2000}))?$/s.exec(word) ?? [];
    const next = words[index + 1] ?? '-';
    if (name !== '')
      return value !== undefined || next.startsWith('-') ? [{ name, value: value ?? '' }] : [{ name, value: next }];
    return word
      .slice(0, 20_000)
      .split('\n')
      .flatMap((line) => [{ name: '', value: line }, ...parseWaitCommand(line)]);
  });
}

/** Extracts the address from commands such as `nc -z db 5432`, `pg_isready -h db` and `nslookup db`. */
function parseWaitCommand(line: string): Setting[] {
  const portCheck =
    /\b(?:nc|ncat|telnet)[ \t]{1,9}(?:-[\w]{1,9}[ \t]{1,9}(?:\d{1,4}[ \t]{1,9})?){0,6}([\w.-]{1,253})[ \t]{1,9}(\d{2,5})\b/.exec(
      line,
    );
  if (portCheck !== null) return [{ name: '', value: `${portCheck[1]}:${portCheck[2]}` }];
  const hostCheck =
    /\b(?:nslookup|getent[ \t]{1,9}hosts|(?:pg_isready|mysqladmin|redis-cli|psql|mysql)\b[^\n|;&]{0,200}?[ \t]-h)[ \t]{0,9}([\w.-]{1,253})/.exec(
      line,
    );
  return hostCheck === null ? [] : [{ name: 'host', value: hostCheck[1] ?? '' }];
}

/** Expands `$(NAME)` as the kubelet does: references to undefined variables are left unchanged. */
const expandVariables = (value: string, values: ReadonlyMap<string, string>): string =>
  value.includes('$(')
    ? value.replaceAll(/\$\(([\w.-]{1,200})\)/g, (all, name: string) => values.get(name) ?? all)
    : value;

/** Returns the literal value of a variable: undefined if no container sets it, empty if another object may set it. */
export function readVariable({ spec: { containers } }: PodTemplate, name: string): string | undefined {
  const variable = containers.flatMap(({ env }) => env ?? []).find((item) => item.name === name);
  return (
    variable?.value ?? (variable || containers.some((item) => getArray(item, 'envFrom').length > 0) ? '' : undefined)
  );
}

/** Lists the names of the ConfigMaps in a template's volumes. */
export function listMountedConfigMaps(template: PodTemplate): string[] {
  const volumes = getArray(template.spec, 'volumes');
  const sources = volumes.flatMap((volume) => [
    volume,
    ...getArray((volume as { projected?: unknown } | null)?.projected, 'sources'),
  ]);
  return [...new Set(sources.flatMap((source) => getString(source, 'configMap', 'name') ?? []))];
}

const fileCache = new WeakMap<KubeObject, LocatedSetting[][]>();
function getFileSettings(object: KubeObject): LocatedSetting[][] {
  let settings = fileCache.get(object);
  if (settings === undefined) {
    const withLocation =
      (key: string) =>
      (setting: Setting): LocatedSetting => ({
        ...setting,
        configMap: object,
        location: `key ${key}`,
        container: undefined,
      });
    const data = getDataEntries(object);
    const singleLine = data.filter(([, value]) => !value.includes('\n'));
    const multiline = data.filter(([, value]) => value.includes('\n'));
    settings = [
      singleLine.flatMap(([name, value]) => [{ name, value }].map(withLocation(name))),
      ...multiline.map(([key, value]) => parseConfigFile(value).map(withLocation(key))),
    ];
    fileCache.set(object, settings);
  }
  return settings;
}

/** Returns the keys and text values of a ConfigMap. */
export const getDataEntries = (object: KubeObject | undefined): [string, string][] =>
  typeof object?.data === 'object' && object.data !== null
    ? Object.entries(object.data).filter((item): item is [string, string] => typeof item[1] === 'string')
    : [];

function getString(value: unknown, ...path: readonly string[]): string | undefined {
  let current: unknown = value;
  for (const step of path)
    current = typeof current === 'object' && current !== null ? (current as Record<string, unknown>)[step] : undefined;
  return typeof current === 'string' ? current : undefined;
}
function getArray(value: unknown, name: string): readonly unknown[] {
  const list = typeof value === 'object' && value !== null ? (value as Record<string, unknown>)[name] : undefined;
  return Array.isArray(list) ? list : [];
}
