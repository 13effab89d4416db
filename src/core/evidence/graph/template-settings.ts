// Prepares settings for the search for addresses: variables are expanded, and scripts and inline mappings are split.

import type { Container, KubeObject, PodTemplate } from '../../../contracts/kubernetes/core.ts';
import { listEnvSources } from '../cluster/configuration/environment.ts';
import { type ConfigMapLookup, getDataEntries, listMountedConfigMaps, listVariables } from '../settings/sources.ts';
import { type Entry, parseConfigFile } from '../settings/syntax.ts';
import { memoizeByObject } from '../state/list-cache.ts';

/** A setting together with where it is defined. */
export interface LocatedSetting extends Entry {
  /** The ConfigMap that defines the setting. Undefined if it is in the pod template. */
  configMap: KubeObject | undefined;
  /** For example `env CART_ADDR`, `args` or `key nginx.conf`. */
  location: string;
  container: string | undefined;
}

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
    listEnvSources(container).length > 0 || container.env?.some(({ valueFrom }) => valueFrom !== undefined);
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
  for (const { name, value, from, isNamespace } of listVariables(container, getConfigMap)) {
    if (isNamespace) values.set(name, namespace ?? '');
    if (value === undefined) continue;
    const text = expandVariables(value, values);
    values.set(name, text);
    const location = from ? `key ${from.key}` : `env ${name}`;
    variables.push({ name, value: text, configMap: from?.configMap, location, container: container.name });
  }
  const words = [...(container.command ?? []), ...(container.args ?? [])].map((item) => expandVariables(item, values));
  const toArgument = (setting: Entry): LocatedSetting => ({
    ...setting,
    configMap: undefined,
    location: 'args',
    container: container.name,
  });
  return [variables, parseArguments(words).map(toArgument)];
}

/** Parses `--db-host=cart`, `--db-host cart` and inline scripts. */
function parseArguments(words: readonly string[]): Entry[] {
  return words.flatMap((word, index): Entry[] => {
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
function parseWaitCommand(line: string): Entry[] {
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

/** The values of one line form one group, as variables do. Each longer value is a file. */
const getFileSettings = memoizeByObject((configMap: KubeObject): LocatedSetting[][] => {
  const locate = (key: string, entry: Entry) => ({ ...entry, configMap, location: `key ${key}`, container: undefined });
  const { files = [], values = [] } = Object.groupBy(getDataEntries(configMap), ([, text]) =>
    text.includes('\n') ? 'files' : 'values',
  );
  return [
    values.map(([name, value]) => locate(name, { name, value })),
    ...files.map(([key, text]) => parseConfigFile(text).map((entry) => locate(key, entry))),
  ];
});
