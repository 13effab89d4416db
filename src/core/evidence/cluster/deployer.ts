// Identifies the tool that deploys a Kubernetes object, from its metadata.
import { tryParseJson } from '../../../contracts/common/json.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { Deployer } from '../../../contracts/remediation/deployer.ts';
import { findApplier, listFieldManagers } from '../../../shared/kubernetes/field-managers.ts';
import { findResourceManager } from './resource-manager.ts';

const lastApplied = 'kubectl.kubernetes.io/last-applied-configuration';
/** The field managers of the providers `hashicorp/kubernetes` and `alekc/kubectl`. */
const terraform = /^(?:Terraform|HashiCorp|terraform-provider-.*)$/;
/** Source: the rules of Helm for a release's name, which also keep it from being read as an option. */
const dnsName = /^[a-z\d](?:[a-z\d.-]{0,61}[a-z\d])?$/;

/** Whether a field manager belongs to a deployment tool, unlike `kubectl-edit`. */
export const isDeployerManager = (name: string): boolean =>
  terraform.test(name) || /helm|^argocd-|^kustomize-controller$|^kubectl(?:-client-side-apply)?$/.test(name);

/** Returns the manifest of the last `kubectl apply`, if the object records it. */
export const readLastApplied = ({ metadata }: KubeObject): unknown =>
  tryParseJson(metadata.annotations?.[lastApplied] ?? '');

/** Returns undefined for an object that a controller makes, and for one that was only created or edited by hand. */
export function findDeployer(object: KubeObject): Deployer | undefined {
  const manager = findResourceManager(object);
  if (manager?.isGitOps) return { tool: 'gitops', name: manager.name };
  if (manager?.reverts) return undefined;
  const annotations = object.metadata.annotations ?? {};
  const managers = listFieldManagers(object).map((entry) => entry.manager);
  if (managers.some((name) => terraform.test(name))) return { tool: 'terraform' };
  const release = annotations['meta.helm.sh/release-name'] ?? '';
  const namespace = annotations['meta.helm.sh/release-namespace'] ?? object.metadata.namespace ?? 'default';
  if (dnsName.test(release) && dnsName.test(namespace)) return { tool: 'helm', release, namespace };
  if (manager !== undefined) return { tool: 'helm' };
  const isApplied = managers.includes('kubectl-client-side-apply') || findApplier(object) !== undefined;
  return isApplied || lastApplied in annotations ? { tool: 'kubectl' } : undefined;
}
