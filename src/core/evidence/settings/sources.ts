// Where the settings of a container are written: in its pod template, or in the ConfigMaps that the template refers to.

import type { Container, KubeObject, PodTemplate } from '../../../contracts/kubernetes/core.ts';
import { memoizeByObject } from '../state/list-cache.ts';
import { asRecord } from '../state/parse.ts';

/** Returns a ConfigMap of the pod's namespace, if it exists and was read. */
export type ConfigMapLookup = (name: string) => KubeObject | undefined;

/** A ConfigMap with the keys that are used. Without any keys, all are used. */
interface Reference {
  name: string;
  keys: unknown[];
}

/** A variable or a file. */
export interface Definition {
  name: string;
  /** Undefined if it is from a Secret, a field of the pod or a ConfigMap that could not be read. */
  value: string | undefined;
  /** The ConfigMap that has the value, and its key there. */
  from?: { configMap: KubeObject; key: string };
  /** Set if the value is the namespace of the pod. */
  isNamespace?: boolean;
}

const listRecords = (value: unknown) => (Array.isArray(value) ? value.map(asRecord) : []);

/** Returns the keys and text values of a ConfigMap. */
export const getDataEntries = (object: KubeObject | undefined): [string, string][] => (object ? listData(object) : []);

const listData = memoizeByObject(({ data }: KubeObject) =>
  Object.entries(asRecord(data)).filter((entry): entry is [string, string] => typeof entry[1] === 'string'),
);

function parseReference(value: unknown): Reference[] {
  const { name, key, items } = asRecord(value);
  const keys = key === undefined ? listRecords(items).map((item) => item.key) : [key];
  return typeof name === 'string' ? [{ name, keys }] : [];
}

function resolveReference({ name, keys }: Reference, lookUp: ConfigMapLookup): Definition[] {
  const configMap = lookUp(name);
  if (configMap === undefined) return [];
  return listData(configMap)
    .filter(([key]) => keys.length === 0 || keys.includes(key))
    .map(([key, value]) => ({ name: key, value, from: { configMap, key } }));
}

/** Lists the variables of a container in the order of their definition. A later one replaces an earlier one of its name. */
export function listVariables(container: Container, lookUp: ConfigMapLookup): Definition[] {
  const resolve = (value: unknown) => parseReference(value).flatMap((reference) => resolveReference(reference, lookUp));
  const imported = listRecords(container.envFrom).flatMap(({ prefix, configMapRef }) =>
    resolve(configMapRef).map((variable) => ({ ...variable, name: `${prefix ?? ''}${variable.name}` })),
  );
  const named = (container.env ?? []).map(({ name, value, valueFrom }): Definition => {
    if (valueFrom === undefined) return { name, value: value ?? '' };
    const { configMapKeyRef, fieldRef } = asRecord(valueFrom);
    const [referenced] = resolve(configMapKeyRef);
    const isNamespace = asRecord(fieldRef).fieldPath === 'metadata.namespace';
    return { value: undefined, ...referenced, name, isNamespace };
  });
  return [...imported, ...named];
}

/** Lists the ConfigMaps in the volumes of a template, or only in those that one container mounts. */
const listVolumeReferences = ({ spec }: PodTemplate, container?: Container): Reference[] =>
  listRecords(spec.volumes)
    .filter(({ name }) => !container || listRecords(container.volumeMounts).some((mount) => mount.name === name))
    .flatMap((volume) => [volume, ...listRecords(asRecord(volume.projected).sources)])
    .flatMap(({ configMap }) => parseReference(configMap));

/** Lists the names of the ConfigMaps in a template's volumes. */
export const listMountedConfigMaps = (template: PodTemplate): string[] => [
  ...new Set(listVolumeReferences(template).map(({ name }) => name)),
];

/** Lists the files that a container mounts from ConfigMaps. */
export const listFiles = (template: PodTemplate, container: Container, lookUp: ConfigMapLookup): Definition[] =>
  listVolumeReferences(template, container).flatMap((reference) => resolveReference(reference, lookUp));

/** Names the ConfigMaps and keys that a container refers to, but that could not be read. */
export function listUnread(template: PodTemplate, container: Container, lookUp: ConfigMapLookup): string[] {
  const references = [
    ...listRecords(container.envFrom).flatMap(({ configMapRef }) => parseReference(configMapRef)),
    ...(container.env ?? []).flatMap(({ valueFrom }) => parseReference(valueFrom?.configMapKeyRef)),
    ...listVolumeReferences(template, container),
  ];
  return references
    .filter((item) => lookUp(item.name) === undefined || resolveReference(item, lookUp).length < item.keys.length)
    .map(({ name, keys }) => `${name}/${keys.join()}`);
}

/** Returns the literal value of a variable: undefined if no container sets it, empty if another object may set it. */
export function readVariable({ spec: { containers } }: PodTemplate, name: string): string | undefined {
  const variable = containers.flatMap(({ env }) => env ?? []).find((item) => item.name === name);
  const mayBeImported = containers.some(({ envFrom }) => listRecords(envFrom).length > 0);
  return variable?.value ?? (variable || mayBeImported ? '' : undefined);
}
