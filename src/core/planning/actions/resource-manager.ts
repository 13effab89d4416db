import { type KubeObject, kinds } from '../../../contracts/kubernetes/core.ts';

/**
 * A tool or controller that manages an object. `reverts` is true if it undoes drift automatically. Helm does so only on
 * the next upgrade.
 */
export interface ResourceManager {
  name: string;
  reverts: boolean;
}

const argoFieldManager = /^argocd-(?:application-)?controller$/;

/**
 * Identifies the tool or controller that manages an object from its metadata. Argo CD's legacy tracking label
 * `app.kubernetes.io/instance` is also set by other tools, so it is used only if Argo CD appears in `managedFields`.
 */
export function findResourceManager(object: KubeObject): ResourceManager | undefined {
  const labels = object.metadata.labels ?? {};
  const annotations = object.metadata.annotations ?? {};
  const argo =
    annotations['argocd.argoproj.io/tracking-id'] ??
    annotations['argocd.argoproj.io/instance'] ??
    labels['argocd.argoproj.io/instance'] ??
    (hasFieldManager(object, argoFieldManager)
      ? (labels['app.kubernetes.io/instance'] ?? object.metadata.name)
      : undefined);
  if (argo !== undefined) return { name: `Argo CD (${argo.split(':')[0]})`, reverts: true };
  const flux = labels['kustomize.toolkit.fluxcd.io/name'] ?? labels['helm.toolkit.fluxcd.io/name'];
  if (flux !== undefined) return { name: `Flux (${flux})`, reverts: true };
  if (annotations['configmanagement.gke.io/managed'] === 'enabled') return { name: 'Config Sync', reverts: true };
  if (labels['addonmanager.kubernetes.io/mode'] === 'Reconcile')
    return { name: "the cluster's add-on manager", reverts: true };
  const references = object.metadata.ownerReferences ?? [];
  // Some operators reconcile objects without setting `controller: true`. Built-in kinds do not manage workloads.
  const controller =
    references.find((reference) => reference.controller === true) ??
    references.find((reference) => !Object.hasOwn(kinds, reference.kind));
  if (controller !== undefined) return { name: `${controller.kind} ${controller.name}`, reverts: true };
  const helm = annotations['meta.helm.sh/release-name'];
  if (helm !== undefined || labels['app.kubernetes.io/managed-by'] === 'Helm')
    return { name: `Helm${helm === undefined ? '' : ` (release ${helm})`}`, reverts: false };
  return undefined;
}

const hasFieldManager = ({ metadata: { managedFields } }: KubeObject, name: RegExp): boolean =>
  Array.isArray(managedFields) &&
  managedFields.some((entry: { manager?: unknown } | null) => name.test(String(entry?.manager)));
