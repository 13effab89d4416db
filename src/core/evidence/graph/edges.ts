import type { KubeObject, Service } from '../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import type { Address } from '../cluster/network/address.ts';
import { type Destination, resolveAddress } from '../cluster/network/resolve.ts';
import { selectsWorkload } from '../cluster/network/services.ts';
import { filterTopLevel, workloadKinds } from '../cluster/workloads/kinds.ts';
import { normalizeWorkload } from '../cluster/workloads/normalize.ts';
import { getWorkloadView } from '../cluster/workloads/workload-view.ts';
import { toTarget } from '../finding.ts';
import { memoizeByLists, memoizeByObject } from '../state/list-cache.ts';
import type { ClusterState } from '../types.ts';
import { collectedNamespaces } from '../types.ts';
import { findSettingAddresses } from './setting-addresses.ts';
import { type LocatedSetting, listTemplateSettings } from './template-settings.ts';

/** An address that a workload depends on, and what it resolves to. */
export interface DependencyEdge {
  address: Address;
  destination: Destination;
  /** The object to edit to change the address: the workload or a ConfigMap. */
  definedIn: KubeObject;
  /** The location in that object, such as `env CART_ADDR`, `args` or `key nginx.conf`. */
  location: string;
  /** The name of the variable, flag or key. Empty if there is none. */
  name: string;
  container: string | undefined;
}
/** A workload and one of its dependency edges. */
export interface Caller {
  workload: KubeObject;
  edge: DependencyEdge;
}

/** Returns the distinct workloads of the callers, for a finding's list of affected workloads. */
export const toCallerTargets = (callers: readonly Caller[]): Target[] =>
  [...new Set(callers.map((caller) => caller.workload))].map(toTarget);

/** Returns a workload's configured dependencies in template order, including references to its own Service. */
export const getDependencyEdges: (cluster: ClusterState, workload: KubeObject) => readonly DependencyEdge[] =
  memoizeByLists(buildEdges);

function buildEdges(cluster: ClusterState, workload: KubeObject): DependencyEdge[] {
  const parsed = normalizeWorkload(workload);
  if ('reason' in parsed) return [];
  const { namespace } = workload.metadata;
  const configMaps = indexConfigMaps(cluster, namespace);
  const edges = new Map<string, DependencyEdge>();
  for (const settings of listTemplateSettings(parsed.value.spec.template, namespace, (name) => configMaps?.get(name))) {
    for (const { setting, address } of getCachedAddresses(settings)) {
      const { configMap, location, name, container } = setting;
      const definedIn = configMap ?? workload;
      const key = `${definedIn.kind}/${definedIn.metadata.name}/${location}/${container ?? ''}/${address.text}`;
      if (!edges.has(key))
        edges.set(key, {
          address,
          destination: resolveAddress(cluster, address, namespace),
          definedIn,
          location,
          name,
          container,
        });
    }
  }
  return [...edges.values()];
}

/** Cached by settings, because each collection round builds a new cluster state from the same objects. */
const getCachedAddresses = memoizeByObject((settings: readonly LocatedSetting[]) => findSettingAddresses(settings));

const configMapCache = new WeakMap<readonly KubeObject[], Map<string, KubeObject>>();
function indexConfigMaps(
  cluster: ClusterState,
  namespace: string | undefined,
): ReadonlyMap<string, KubeObject> | undefined {
  const listResult = cluster.list('ConfigMap', namespace);
  if (listResult.is === 'unknown') return undefined;
  let index = configMapCache.get(listResult.objects);
  if (index === undefined) {
    index = new Map(listResult.objects.map((object) => [object.metadata.name, object]));
    configMapCache.set(listResult.objects, index);
  }
  return index;
}

interface CallerIndex {
  byService: Map<string, Caller[]>;
  byConfigMap: Map<KubeObject, Caller[]>;
  /** Keyed by `namespace/name`. */
  byMissingService: Map<string, Caller[]>;
}
const noCallers: readonly Caller[] = [];

/** Lists the running workloads that are configured to call a Service, excluding its own backends. */
export const listConfiguredCallers = (
  cluster: ClusterState,
  { metadata }: Pick<Service, 'metadata'>,
): readonly Caller[] =>
  getCallerIndex(cluster).byService.get(`${metadata.namespace ?? ''}/${metadata.name}`) ?? noCallers;

/** Lists the running workloads that are configured to call the given nonexistent Service. */
export const listCallersOfMissingService = (
  cluster: ClusterState,
  namespace: string | undefined,
  name: string,
): readonly Caller[] => getCallerIndex(cluster).byMissingService.get(`${namespace ?? ''}/${name}`) ?? noCallers;

/** Returns one group of callers for each nonexistent Service that appears in configuration. */
export const groupCallersByMissingService = (cluster: ClusterState): readonly Caller[][] => [
  ...getCallerIndex(cluster).byMissingService.values(),
];

/** Lists the running workloads that read addresses from a ConfigMap, with one entry per address. */
export const listConfigMapCallers = (cluster: ClusterState, configMap: KubeObject): readonly Caller[] =>
  getCallerIndex(cluster).byConfigMap.get(configMap) ?? noCallers;

const getCallerIndex = memoizeByLists(buildCallerIndex);

function buildCallerIndex(cluster: ClusterState): CallerIndex {
  const index: CallerIndex = { byService: new Map(), byConfigMap: new Map(), byMissingService: new Map() };
  const add = <K>(map: Map<K, Caller[]>, key: K, caller: Caller) => {
    const existing = map.get(key);
    if (existing === undefined) map.set(key, [caller]);
    else existing.push(caller);
  };
  for (const kind of workloadKinds) {
    const listResult = cluster.list(kind, collectedNamespaces);
    if (listResult.is === 'unknown') continue;
    for (const workload of filterTopLevel(listResult.objects)) {
      const viewResult = getWorkloadView(cluster, workload);
      if (viewResult.is !== 'found') continue;
      for (const edge of [
        ...getDependencyEdges(cluster, workload),
        ...findMissingGoverningService(cluster, workload),
      ]) {
        const caller = { workload, edge };
        if (edge.definedIn !== workload) add(index.byConfigMap, edge.definedIn, caller);
        const { destination } = edge;
        if (destination.to === 'missing')
          add(index.byMissingService, `${destination.namespace}/${destination.name}`, caller);
        if (destination.to === 'service' && !selectsWorkload(destination.service, viewResult.view))
          add(
            index.byService,
            `${destination.service.metadata.namespace ?? ''}/${destination.service.metadata.name}`,
            caller,
          );
      }
    }
  }
  return index;
}

/** The `location` of the edge from a StatefulSet to its governing Service, which many StatefulSets never use. */
export const governingServiceLocation = 'spec.serviceName';
/** Returns an edge if the Service that provides a StatefulSet's pod DNS names does not exist. */
function findMissingGoverningService(cluster: ClusterState, workload: KubeObject): DependencyEdge[] {
  const { serviceName } = (workload.spec ?? {}) as { serviceName?: unknown };
  if (workload.kind !== 'StatefulSet' || typeof serviceName !== 'string' || serviceName === '') return [];
  const address = { text: serviceName, host: serviceName };
  const destination = resolveAddress(cluster, address, workload.metadata.namespace);
  if (destination.to !== 'missing') return [];
  return [
    { address, destination, definedIn: workload, location: governingServiceLocation, name: '', container: undefined },
  ];
}
