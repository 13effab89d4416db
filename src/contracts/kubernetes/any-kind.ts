// Converts between the one name that Mendgate has for each kind, and the kind and group that the API server has.

import { type AnyKind, formatGroup, Kind, type KubeObject, kinds, parseGroup } from './core.ts';

/** Whether a kind is in the table of {@link kinds}, so that Mendgate knows its schema. */
export const isKnownKind = (kind: string): kind is Kind => Object.hasOwn(kinds, kind);

/** Whether the Kubernetes project does not define an API group. It does define that of the Gateway API. */
export const isCustomGroup = (group: string): boolean => group.includes('.') && !group.endsWith('.k8s.io');

/** Whether a kind is known and is not in a custom group. An Argo Rollout is known, but is analyzed from its pods. */
export const isKnownBuiltInKind = (kind: string): kind is Exclude<Kind, 'Rollout'> =>
  isKnownKind(kind) && !isCustomGroup(kinds[kind].group);

/** The known kinds with their API paths. */
export const knownTypes = Kind.options.map((kind) => ({ kind, ...kinds[kind] }));

/** Returns the API group of an `apiVersion`. That of the core group is empty. */
export const getApiGroup = (apiVersion: string): string => apiVersion.slice(0, Math.max(0, apiVersion.indexOf('/')));

/** Returns a kind without its group, as manifests, events and owner references have it. */
export const getShortKind = (kind: string): string => kind.split('.', 1)[0] ?? kind;

/** Returns the API group of a kind. That of the core group is empty. */
export function getKindGroup(kind: AnyKind): string {
  if (isKnownKind(kind)) return kinds[kind].group;
  return parseGroup(kind.slice(kind.indexOf('.') + 1));
}

/** Returns the namespace in which to look for a kind. Only the cluster knows whether an `OtherKind` has one. */
export const selectNamespace = (kind: AnyKind, namespace: string | undefined): string | undefined =>
  isKnownKind(kind) && !kinds[kind].namespaced ? undefined : namespace;

/** Returns an object as the API server and `kubectl` expect it. */
export const toApiObject = <T extends { kind?: unknown }>(object: T): T => ({
  ...object,
  kind: getShortKind(String(object.kind)),
});

/** Returns the name of a kind in an API group, such as `Deployment` or `Certificate.cert-manager.io`. */
export const nameKind = ({ kind, group }: { kind: string; group: string }): AnyKind =>
  isKnownKind(kind) && kinds[kind].group === group ? kind : `${kind}.${formatGroup(group)}`;

/** Returns the name of the kind of a manifest or an owner reference. */
export const nameKindOf = ({ apiVersion, kind }: { apiVersion: string; kind: string }): AnyKind =>
  nameKind({ kind: getShortKind(kind), group: getApiGroup(apiVersion) });

/** Returns an object of the API server with the name of its kind. */
export const fromApiObject = (object: KubeObject): KubeObject => ({ ...object, kind: nameKindOf(object) });
