// Matches the names that a model writes for a kind. The target of a step is exact, a tool call can also use the plural,
// and a kubectl command can abbreviate.

import { getKindGroup, getShortKind, isKnownKind } from '../../contracts/kubernetes/any-kind.ts';
import { type AnyKind, formatGroup, kinds } from '../../contracts/kubernetes/core.ts';
import type { ResourceType } from '../platform/ports/cluster.ts';

/** Whether a text is exactly the name of a kind, with or without its API group, as the target of a step has it. */
export const isExactNameOf = (text: string, kind: AnyKind): boolean =>
  [kind, getShortKind(kind), `${getShortKind(kind)}.${getKindGroup(kind)}`].includes(text);

/** Finds the type that a tool call names by its kind or its real plural, in any case and optionally with its whole group. */
export function findNamedType(types: readonly ResourceType[], text: string): ResourceType | undefined {
  const [, name, wantedGroup] = /^([^.]*)(?:\.(.*))?$/.exec(text.toLowerCase()) ?? [];
  return types.find(
    ({ kind, plural, group }) =>
      (kind.toLowerCase() === name || plural === name) && [undefined, formatGroup(group)].includes(wantedGroup),
  );
}

/** The built-in kinds that are not collected as evidence. */
const uncollectedKinds = {
  Secret: { group: '', plural: 'secrets', namespaced: true },
  Endpoints: { group: '', plural: 'endpoints', namespaced: true },
  CustomResourceDefinition: { group: 'apiextensions.k8s.io', plural: 'customresourcedefinitions', namespaced: false },
};

/** Source: `kubectl api-resources`. */
const shortNames = new Map(
  Object.entries({
    po: 'pod',
    svc: 'service',
    ev: 'event',
    no: 'node',
    ns: 'namespace',
    sa: 'serviceaccount',
    cm: 'configmap',
    ep: 'endpoints',
    pv: 'persistentvolume',
    pvc: 'persistentvolumeclaim',
    quota: 'resourcequota',
    limits: 'limitrange',
    deploy: 'deployment',
    rs: 'replicaset',
    sts: 'statefulset',
    ds: 'daemonset',
    hpa: 'horizontalpodautoscaler',
    cj: 'cronjob',
    pdb: 'poddisruptionbudget',
    ing: 'ingress',
    netpol: 'networkpolicy',
    sc: 'storageclass',
    pc: 'priorityclass',
    crd: 'customresourcedefinition',
    crds: 'customresourcedefinition',
  }),
);

/** Splits a type as kubectl writes it, and finds its kind if that is built in. */
export function parseKubectlType(type: string) {
  const [resource = '', ...qualifiers] = type.toLowerCase().split('.');
  const singular = shortNames.get(resource) ?? resource;
  const group = qualifiers.filter((part, index) => index > 0 || !/^v\d/.test(part)).join('.');
  // kubectl also accepts the beginning of a group's name.
  const [kind, { namespaced } = { namespaced: undefined }] =
    Object.entries({ ...kinds, ...uncollectedKinds }).find(
      ([kind, known]) => [kind.toLowerCase(), known.plural].includes(singular) && known.group.startsWith(group),
    ) ?? [];
  return { resource: singular, group, kind, namespaced };
}

/** Whether a type as kubectl writes it can stand for a kind. Only the cluster knows the plural of a custom kind. */
export function isKubectlNameOf(type: string, kind: AnyKind): boolean {
  const { resource, group, kind: builtIn } = parseKubectlType(type);
  const singular = getShortKind(kind).toLowerCase();
  const names = [singular, `${singular}s`, `${singular}es`, singular.replace(/y$/, 'ies')];
  if (builtIn !== undefined && isKnownKind(builtIn)) return builtIn === kind;
  return names.includes(resource) && getKindGroup(kind).startsWith(group);
}
