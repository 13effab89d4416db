// What Mendgate itself never writes or deletes. No grant and no setting changes this.

import { getKindGroup, getShortKind } from '../../contracts/kubernetes/any-kind.ts';
import type { AnyKind, ObjectRef } from '../../contracts/kubernetes/core.ts';

/** A class of objects that only a user changes. */
export interface Protection {
  /** It completes "Mendgate never changes". */
  name: string;
  /** How a change of such an object can widen access, as a predicate. */
  harm?: string;
}

const opensApi = 'may allow requests to the Kubernetes API that are refused now';

/** The protected kinds. A group includes the groups under it, and `coreKinds` has the plural of each kind. */
export const protectedKinds: readonly (Protection & {
  groups?: readonly string[];
  coreKinds?: Readonly<Record<string, string>>;
})[] = [
  { name: 'Secrets', coreKinds: { Secret: 'secrets' } },
  { name: 'RBAC', harm: opensApi, groups: ['authorization.k8s.io', 'authorization.openshift.io'] },
  {
    name: 'tokens and certificates of the cluster',
    harm: 'may let a client act as another identity',
    groups: ['authentication.k8s.io', 'certificates.k8s.io'],
  },
  {
    name: 'admission webhooks and policies',
    harm: opensApi,
    groups: ['admissionregistration.k8s.io', 'kyverno.io', 'gatekeeper.sh', 'kubewarden.io', 'security.openshift.io'],
  },
  {
    name: 'what the API server serves',
    harm: 'may let another server answer or alter requests to the Kubernetes API',
    groups: ['apiextensions.k8s.io', 'apiregistration.k8s.io', 'apiserver.k8s.io'],
  },
  {
    name: 'Namespaces',
    harm: 'may lift the admission rules and network policies that select it',
    coreKinds: { Namespace: 'namespaces' },
  },
];

/** EKS maps IAM identities to Kubernetes groups in this ConfigMap. */
const eksAccess = { kind: 'ConfigMap', namespace: 'kube-system', name: 'aws-auth' };

/** Returns the protection of an object that decides who has access, if it is one. */
export function findAccessProtection({ kind, namespace, name }: ProtectedRef): Protection | undefined {
  if (getShortKind(kind) === eksAccess.kind && namespace === eksAccess.namespace && name === eksAccess.name)
    return { name: 'who has access to the cluster', harm: opensApi };
  const group = getKindGroup(kind as AnyKind);
  return protectedKinds.find(
    ({ groups = [], coreKinds = {} }) =>
      groups.some((item) => `.${group}`.endsWith(`.${item}`)) ||
      (group === '' && Object.hasOwn(coreKinds, getShortKind(kind))),
  );
}

/** An object of any platform. Only one of Kubernetes can be protected. */
type ProtectedRef = Omit<ObjectRef, 'kind'> & { kind: string };

/**
 * Returns the protection of an object, if it has one.
 *
 * @param ownNamespace - The namespace of Mendgate's ServiceAccounts, if it has any in the cluster.
 */
export const findProtection = (ref: ProtectedRef, ownNamespace: string | undefined): Protection | undefined =>
  findAccessProtection(ref) ??
  (ownNamespace !== undefined && ref.namespace === ownNamespace ? { name: 'its own namespace' } : undefined);
