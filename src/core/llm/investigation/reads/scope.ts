import { isAwsResource, type Resource } from '../../../../contracts/common/resource.ts';
import type { ClusterStateRecord } from '../../../../contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { customResources, summarizeCustomResource } from '../../../../contracts/kubernetes/custom-resources.ts';
import {
  canAccessProject,
  findOwningProject,
  type Principal,
  type Project,
} from '../../../../contracts/tenancy/project.ts';
import { listConfiguredNamespaces } from '../../../diagnosis/collect/called-namespaces.ts';
import { createClusterState } from '../../../evidence/state/cluster-state.ts';
import { asRecord } from '../../../evidence/state/parse.ts';

/** What an investigation may read. None of it comes from a model, a log or other free text. */
export interface ReadScope {
  /** The incident's namespace. Without it, every permitted namespace is in scope. */
  namespace?: string | undefined;
  workload?: string | undefined;
  /** The other namespaces on the dependency path. */
  related?: readonly string[];
  /** Whether the project and the user may see a namespace or, for undefined, the whole cluster. Absent without projects. */
  isPermitted?: (namespace: string | undefined) => boolean;
  /** The namespaces that may be read from a shared evidence source. Absent if the incident has no project. */
  projectNamespaces?: readonly string[] | undefined;
}

/** Whether the objects, logs and signals of a namespace may be read. */
export const isInReadScope = ({ namespace, related = [], isPermitted }: ReadScope, name: string): boolean =>
  (namespace === undefined || name === namespace || related.includes(name)) && (isPermitted?.(name) ?? true);

/** Whether no other project owns the cluster-scoped objects. */
export const ownsCluster = ({ isPermitted }: ReadScope): boolean => isPermitted?.(undefined) ?? true;

/** Lists the namespaces in scope. An incident without a namespace has one entry, undefined, for all of them. */
export const listScopeNamespaces = (scope: ReadScope): (string | undefined)[] =>
  scope.namespace === undefined
    ? [undefined]
    : [scope.namespace, ...(scope.related ?? [])].filter((name) => isInReadScope(scope, name));

/** Who owns what, and on whose behalf an investigation reads. */
export interface Ownership {
  projects: readonly Project[];
  cluster?: string | undefined;
  project?: string | undefined;
  user?: Principal | undefined;
}

/**
 * Computes the scope of an incident. Another namespace is included only if a workload in scope is configured to call
 * it, and it has the same owner as the incident.
 */
export function resolveReadScope(
  { namespace, workload }: Pick<ReadScope, 'namespace' | 'workload'>,
  record: ClusterStateRecord,
  { projects, cluster, project, user }: Ownership = { projects: [] },
): ReadScope {
  function isPermitted(name: string | undefined): boolean {
    const owner = findOwningProject(projects, { cluster, namespace: name });
    if (user !== undefined && !canAccessProject(user, owner)) return false;
    if (owner === project) return true;
    // Only tenant-wide users see an incident without a project, and one about a node concerns all of its pods.
    if (project === undefined) return namespace === undefined || name === namespace;
    // A webhook can give its project to an incident in a namespace that no project owns.
    return owner === undefined && name !== undefined && name === namespace;
  }
  function listProjectNamespaces(reached: Iterable<string>): string[] | undefined {
    if (project === undefined) return undefined;
    const assigned = projects.flatMap(({ scopes }) => scopes).filter((scope) => scope.cluster === cluster);
    const names = new Set([...reached, ...assigned.flatMap((scope) => scope.namespace ?? [])]);
    return [...names].filter(isPermitted);
  }
  if (namespace === undefined) return { workload, isPermitted, projectNamespaces: listProjectNamespaces([]) };
  const state = createClusterState(record);
  const reached = new Set([namespace]);
  for (const caller of reached)
    for (const called of listConfiguredNamespaces(state, caller))
      if (record.calledNamespaces?.includes(called) && isPermitted(called)) reached.add(called);
  return {
    namespace,
    workload,
    related: [...reached].slice(1),
    isPermitted,
    projectNamespaces: listProjectNamespaces(reached),
  };
}

/** Cluster-scoped kinds that the workloads of every project depend on. */
export const sharedKinds: ReadonlySet<string> = new Set([
  ...['Node', 'NodeMetrics', 'StorageClass', 'PriorityClass', 'IngressClass', 'RuntimeClass', 'GatewayClass'],
  ...['CSIDriver', 'APIService', 'ValidatingWebhookConfiguration', 'MutatingWebhookConfiguration'],
]);

/** Whether a rule's finding about a resource may be shown. */
export function isResourceInScope(scope: ReadScope, resource: Pick<Resource, 'kind' | 'name' | 'namespace'>): boolean {
  // The parent of an AWS resource is not a namespace.
  if (isAwsResource(resource)) return true;
  const { kind, name, namespace = kind === 'Namespace' ? name : undefined } = resource;
  if (namespace !== undefined) return isInReadScope(scope, namespace);
  // The diagnosis of a namespace includes only the volumes and other objects that its workloads depend on.
  return sharedKinds.has(kind) || scope.namespace !== undefined || ownsCluster(scope);
}

/** These fields of a node's status name the images and volumes of every project. */
const nodeInventory = new Set(['images', 'volumesInUse', 'volumesAttached']);

/** Returns the part of an object that is in scope, or undefined if there is none. */
export function limitObject(scope: ReadScope, object: KubeObject): KubeObject | undefined {
  const { apiVersion, kind, metadata } = object;
  if (metadata.namespace !== undefined) return isInReadScope(scope, metadata.namespace) ? object : undefined;
  const group = apiVersion.includes('/') ? (apiVersion.split('/')[0] ?? '') : '';
  if (group === '' && kind === 'Namespace') return isInReadScope(scope, metadata.name) ? object : undefined;
  if (group === '' && kind === 'PersistentVolume') {
    const { namespace } = asRecord(asRecord(object.spec).claimRef);
    return (typeof namespace === 'string' ? isInReadScope(scope, namespace) : ownsCluster(scope)) ? object : undefined;
  }
  if (group === '' && kind === 'Node') {
    const status = Object.entries(asRecord(object.status)).filter(([field]) => !nodeInventory.has(field));
    return { ...object, status: Object.fromEntries(status) };
  }
  if (sharedKinds.has(kind) && group.endsWith('.k8s.io')) return object;
  if (listNamedNamespaces(object).some((name) => scope.isPermitted?.(name) === false)) return undefined;
  if (ownsCluster(scope)) return object;
  // Rules show every project the conditions of node pools, issuers and secret stores.
  return Object.hasOwn(customResources, group) ? summarizeCustomResource(object) : undefined;
}

const listNamedNamespaces = (object: KubeObject): string[] =>
  [...JSON.stringify(object).matchAll(/(?:[nN]amespace":"|system:serviceaccounts?:)([a-z\d-]{1,63})/g)].map(
    ([, name = '']) => name,
  );
