import { getApiGroup, getShortKind, isKnownKind } from '../../contracts/kubernetes/any-kind.ts';
import { type AnyKind, formatGroup, type KubeObject, kinds } from '../../contracts/kubernetes/core.ts';

/** Returns the name of a kind in an API group, such as `Deployment` or `Certificate.cert-manager.io`. */
export const nameKind = ({ kind, group }: { kind: string; group: string }): AnyKind =>
  isKnownKind(kind) && kinds[kind].group === group ? kind : `${kind}.${formatGroup(group)}`;

/** Returns the name of the kind of a manifest or an owner reference. */
export const nameKindOf = ({ apiVersion, kind }: { apiVersion: string; kind: string }): AnyKind =>
  nameKind({ kind: getShortKind(kind), group: getApiGroup(apiVersion) });

/** Returns an object of the API server with the name of its kind. */
export const fromApiObject = (object: KubeObject): KubeObject => ({ ...object, kind: nameKindOf(object) });
