import { gitOpsKinds } from '../../../contracts/gitops/source.ts';
import { isKnownKind, nameKindOf } from '../../../contracts/kubernetes/any-kind.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';

/**
 * A tool or controller that manages an object. `reverts` is true if it undoes drift automatically. Helm does so only on
 * the next upgrade.
 */
export interface ResourceManager {
  name: string;
  reverts: boolean;
  /** Whether it deploys from Git, so that a fix can be made there. */
  isGitOps?: true;
  /** Set for an operator: the kind and name of the custom resource that it makes the object from. */
  owner?: { kind: string; name: string };
  /** The object that names the source. */
  definedBy?: { kind: 'Application' | 'Kustomization' | 'HelmRelease'; namespace: string | undefined; name: string };
}

const argoFieldManager = /^argocd-(?:application-)?controller$/;

/**
 * Identifies the tool or controller that manages an object from its metadata. Argo CD's legacy tracking label
 * `app.kubernetes.io/instance` is also set by other tools, so it is used only if Argo CD appears in `managedFields`.
 */
export function findResourceManager(object: KubeObject): ResourceManager | undefined {
  const labels = object.metadata.labels ?? {};
  const annotations = object.metadata.annotations ?? {};
  if (labels['addonmanager.kubernetes.io/mode'] === 'Reconcile')
    return { name: "the cluster's add-on manager", reverts: true };
  const references = object.metadata.ownerReferences ?? [];
  // Some operators reconcile objects without setting `controller: true`. Built-in kinds do not manage workloads.
  const controller =
    references.find((reference) => reference.controller === true) ??
    references.find((reference) => !isKnownKind(reference.kind));
  // A StatefulSet can own its PVCs, but never updates them.
  const ownsOnly = object.kind === 'PersistentVolumeClaim' && controller?.kind === 'StatefulSet';
  if (controller !== undefined && !ownsOnly) {
    const { apiVersion, kind, name } = controller;
    const ownerKind = typeof apiVersion === 'string' ? nameKindOf({ apiVersion, kind }) : kind;
    return { name: `${kind} ${name}`, reverts: true, ...(ownerKind !== kind && { owner: { kind: ownerKind, name } }) };
  }
  // Operators copy GitOps labels to the objects that they create, so owners are checked first.
  const gitOps = findGitOpsTool(object);
  if (gitOps !== undefined) return { ...gitOps, reverts: true, isGitOps: true };
  const helm = annotations['meta.helm.sh/release-name'];
  if (helm !== undefined || labels['app.kubernetes.io/managed-by'] === 'Helm')
    return { name: `Helm${helm === undefined ? '' : ` (release ${helm})`}`, reverts: false };
  return undefined;
}

/** Says where to make a change that a manager would revert, as an instruction. */
export const describeSourceOfChange = ({ owner }: ResourceManager): string =>
  owner ? `make it in ${owner.kind} ${owner.name}` : 'make it at the source';

/** The labels and annotations that replicators put on their copies. */
const replicators: [key: string, name: string][] = [
  ['generate.kyverno.io/policy-name', 'Kyverno'],
  ['reflector.v1.k8s.emberstack.com/reflects', 'Reflector'],
  ['replicator.v1.mittwald.de/replicate-from', 'kubernetes-replicator'],
  ['replicator.v1.mittwald.de/replicated-at', 'kubernetes-replicator'],
  ['kubed.appscode.com/origin', 'Config Syncer'],
  ['hnc.x-k8s.io/inherited-from', 'the Hierarchical Namespace Controller'],
];

/**
 * Names the operator or replicator that an object's labels or annotations point to. Unlike an owner reference, they do
 * not show whether it undoes an edit. Tools that only run when a human starts them are left out.
 */
export function findProbableManager({ metadata }: KubeObject): string | undefined {
  const marks = { ...metadata.annotations, ...metadata.labels };
  const name = metadata.labels?.['app.kubernetes.io/managed-by'] ?? metadata.labels?.['managed-by'] ?? '';
  if (/operator|controller|crossplane|kyverno/i.test(name)) return name;
  return replicators.find(([key]) => Object.hasOwn(marks, key))?.[1];
}

function findGitOpsTool(object: KubeObject): Pick<ResourceManager, 'name' | 'definedBy'> | undefined {
  const labels = object.metadata.labels ?? {};
  const annotations = object.metadata.annotations ?? {};
  const argo =
    annotations['argocd.argoproj.io/tracking-id'] ??
    annotations['argocd.argoproj.io/instance'] ??
    labels['argocd.argoproj.io/instance'] ??
    (hasFieldManager(object, argoFieldManager)
      ? (labels['app.kubernetes.io/instance'] ?? object.metadata.name)
      : undefined);
  if (argo !== undefined) {
    const [instance = ''] = argo.split(':');
    // An Application outside Argo CD's own namespace is tracked as `namespace_name`.
    const [name = '', namespace] = instance.split('_').reverse();
    return { name: `Argo CD (${instance})`, definedBy: { kind: 'Application', namespace, name } };
  }
  for (const kind of ['HelmRelease', 'Kustomization'] as const) {
    const { group } = gitOpsKinds[kind];
    const name = labels[`${group}/name`];
    if (name !== undefined)
      return { name: `Flux (${name})`, definedBy: { kind, namespace: labels[`${group}/namespace`], name } };
  }
  return annotations['configmanagement.gke.io/managed'] === 'enabled' ? { name: 'Config Sync' } : undefined;
}

const hasFieldManager = ({ metadata: { managedFields } }: KubeObject, name: RegExp): boolean =>
  Array.isArray(managedFields) &&
  managedFields.some((entry: { manager?: unknown } | null) => name.test(String(entry?.manager)));
