import { isAwsResource, type Resource } from '../../../../contracts/common/resource.ts';
import type { LlmSettings } from '../../../../contracts/config/llm.ts';
import type { ClusterStateRecord } from '../../../../contracts/diagnosis/cluster-state.ts';
import type { CitedLine } from '../../../../contracts/diagnosis/evidence.ts';
import { getApiGroup, getShortKind, isCustomGroup } from '../../../../contracts/kubernetes/any-kind.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import {
  canAccessProject,
  findOwningProject,
  getProjectLimit,
  listAssignedNamespaces,
  type Principal,
  type Project,
} from '../../../../contracts/tenancy/project.ts';
import { customResources, summarizeCustomResource } from '../../../../shared/kubernetes/custom-resources.ts';
import { truncateText } from '../../../../text/text.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import { omitNodeInventory } from '../../../platform/access/tenancy/project-cluster.ts';

/** What an investigation may read. None of it comes from a model, a log or other free text. */
export interface ReadScope {
  /** The incident's namespace. It is the default of a read, and does not limit one. */
  namespace?: string | undefined;
  workload?: string | undefined;
  /** Whether a namespace or, for undefined, the cluster-scoped objects may be read. Absent if everything may. */
  isPermitted?: (namespace: string | undefined) => boolean;
  /** The namespaces that are known to be readable, for shared evidence sources. Absent if the incident has no project. */
  projectNamespaces?: readonly string[] | undefined;
  /** The readable namespaces to which the cluster's connection is limited. Absent if it covers the whole cluster. */
  connectedNamespaces?: readonly string[] | undefined;
  /** If given, a request for any other namespace is refused, so that a refusal does not show that another project has it. */
  existingNamespaces?: readonly string[] | undefined;
  /** Set if an owner lets every project read cluster-scoped custom resources. */
  readsClusterResources?: boolean | undefined;
}

/** Whether the objects, logs and signals of a namespace may be read. */
export const isInReadScope = ({ isPermitted }: ReadScope, name: string): boolean => isPermitted?.(name) ?? true;

/** Whether a tool may be asked for a namespace by its name. Undefined stands for all that are in scope. */
export const mayRequest = (scope: ReadScope, name: string | undefined): boolean =>
  name === undefined || (isInReadScope(scope, name) && (scope.existingNamespaces?.includes(name) ?? true));

/** Whether a line of evidence, or a gap, may be shown. */
export const isLineInScope = (scope: ReadScope, { ref }: Pick<CitedLine, 'ref'>): boolean =>
  ref === undefined || ref.type === 'file' || ref.namespace === undefined || isInReadScope(scope, ref.namespace);

/** Whether no other project owns the cluster-scoped objects. */
export const ownsCluster = ({ isPermitted }: ReadScope): boolean => isPermitted?.(undefined) ?? true;

/** Who owns what, and on whose behalf an investigation reads. */
export interface Ownership {
  projects: readonly Project[];
  cluster?: string | undefined;
  project?: string | undefined;
  user?: Principal | undefined;
  /** Set for a question outside an incident, which reads in every project of `user`. */
  spansProjects?: boolean | undefined;
  /** The value of the setting `llm.projectsMayRead`. */
  shared?: LlmSettings['projectsMayRead'];
  /** The namespaces to which the cluster's connection is limited. Its other namespaces may be another tenant's. */
  connected?: readonly string[] | undefined;
}

/**
 * Computes the scope of an incident: all that has the same owner as the incident, and what an owner shares with every
 * project. For an incident without a project, that is all that no project owns.
 */
export function resolveReadScope(
  { namespace, workload }: Pick<ReadScope, 'namespace' | 'workload'>,
  { calledNamespaces = [] }: ClusterStateRecord,
  { projects, cluster, project, user, spansProjects, shared, connected }: Ownership = { projects: [] },
): ReadScope {
  const hasOtherOwners =
    !spansProjects && projects.some(({ scopes }) => scopes.some((item) => item.cluster === cluster));
  if (!hasOtherOwners && project === undefined && connected === undefined && !(user && getProjectLimit(user)))
    return { namespace, workload };
  const assigned = listAssignedNamespaces(projects, cluster);
  const isMember = user === undefined || canAccessProject(user, project);
  const common = isMember ? (shared?.namespaces ?? []).filter((name) => !assigned.includes(name)) : [];
  function isPermitted(name: string | undefined): boolean {
    if (name !== undefined && connected?.includes(name) === false) return false;
    if (name !== undefined && common.includes(name)) return true;
    const owner = findOwningProject(projects, { cluster, namespace: name });
    if (user !== undefined && !canAccessProject(user, owner)) return false;
    if (owner === project || (user !== undefined && spansProjects)) return true;
    // A webhook can give its project to an incident in a namespace that no project owns, and a project can be newer than an incident.
    return name !== undefined && name === namespace && (owner === undefined || project === undefined);
  }
  const known = new Set([namespace ?? [], calledNamespaces, assigned, common].flat());
  return {
    namespace,
    workload,
    isPermitted,
    projectNamespaces: project === undefined ? undefined : [...known].filter(isPermitted),
    connectedNamespaces: connected?.filter(isPermitted),
    readsClusterResources: isMember && shared?.clusterResources,
  };
}

/** Says which namespaces can be read, as the object of a sentence. */
export function describeReadScope(scope: ReadScope): string {
  if (scope.isPermitted === undefined) return 'every namespace';
  const names = scope.connectedNamespaces ?? (ownsCluster(scope) ? undefined : scope.projectNamespaces);
  if (names !== undefined)
    return names.length > 0 ? `only namespace ${truncateText(names.join(', '), 500)}` : 'no namespace';
  return `every ${scope.existingNamespaces ? 'existing ' : ''}namespace except those of other projects`;
}

/** Cluster-scoped kinds that the workloads of every project depend on. */
const sharedKinds: ReadonlySet<string> = new Set([
  ...['Node', 'NodeMetrics', 'StorageClass', 'PriorityClass', 'IngressClass', 'RuntimeClass', 'GatewayClass'],
  ...['CSIDriver', 'APIService', 'ValidatingWebhookConfiguration', 'MutatingWebhookConfiguration'],
]);

/** Whether every project may see a kind. A custom kind with the name of a shared one is not shared. */
export const isSharedKind = (kind: string): boolean =>
  sharedKinds.has(getShortKind(kind)) && (!kind.includes('.') || kind.endsWith('.k8s.io'));

/** Whether a rule's finding about a resource may be shown. */
export function isResourceInScope(scope: ReadScope, resource: Pick<Resource, 'kind' | 'name' | 'namespace'>): boolean {
  // The parent of an AWS resource is not a namespace.
  if (isAwsResource(resource)) return true;
  const { kind, name, namespace = kind === 'Namespace' ? name : undefined } = resource;
  if (namespace !== undefined) return isInReadScope(scope, namespace);
  // The diagnosis of a namespace includes only the volumes and other objects that its workloads depend on.
  return isSharedKind(kind) || scope.namespace !== undefined || ownsCluster(scope);
}

/** Returns the part of an object that is in scope, or undefined if there is none. */
export function limitObject(scope: ReadScope, object: KubeObject): KubeObject | undefined {
  const { apiVersion, kind, metadata } = object;
  if (metadata.namespace !== undefined)
    return isInReadScope(scope, metadata.namespace) && !isForeignEvent(scope, object) ? object : undefined;
  const group = getApiGroup(apiVersion);
  if (group === '' && kind === 'Namespace') return isInReadScope(scope, metadata.name) ? object : undefined;
  if (group === '' && kind === 'PersistentVolume') {
    const { namespace } = asRecord(asRecord(object.spec).claimRef);
    return (typeof namespace === 'string' ? isInReadScope(scope, namespace) : ownsCluster(scope)) ? object : undefined;
  }
  if (group === '' && kind === 'Node') return omitNodeInventory(object);
  if (isSharedKind(kind) && group.endsWith('.k8s.io')) return object;
  if (listNamedNamespaces(object).some((name) => scope.isPermitted?.(name) === false)) return undefined;
  if (ownsCluster(scope) || (scope.readsClusterResources && isCustomGroup(group))) return object;
  // Rules show every project the conditions of node pools, issuers and secret stores.
  return Object.hasOwn(customResources, group) ? summarizeCustomResource(object) : undefined;
}

/** The events of cluster-scoped objects are stored in the namespace `default`, and do not say whose the object is. */
function isForeignEvent({ isPermitted }: ReadScope, { metadata, involvedObject, regarding }: KubeObject): boolean {
  const { kind, namespace } = asRecord(involvedObject ?? regarding);
  if (isPermitted === undefined || typeof kind !== 'string') return false;
  if (typeof namespace === 'string' && namespace !== '') return !isPermitted(namespace);
  return metadata.namespace === 'default' && !isSharedKind(kind);
}

const listNamedNamespaces = (object: KubeObject): string[] =>
  [...JSON.stringify(object).matchAll(/(?:[nN]amespace":"|system:serviceaccounts?:)([a-z\d-]{1,63})/g)].map(
    ([, name = '']) => name,
  );
