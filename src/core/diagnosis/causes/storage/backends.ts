import type { KubeObject, Pod } from '../../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { resolveAddress } from '../../../evidence/cluster/network/resolve.ts';
import { listBackendWorkloads } from '../../../evidence/cluster/network/services.ts';
import { getPodConstraints } from '../../../evidence/cluster/scheduling/constraints.ts';
import { listPvcReferences } from '../../../evidence/cluster/storage/pvcs.ts';
import { getVolumeIndex } from '../../../evidence/cluster/storage/volumes.ts';
import { longRunningKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { toTarget } from '../../../evidence/finding.ts';
import type { ClusterState } from '../../../evidence/types.ts';

/** The recommended label that is shared by all components of an application. */
const appNameLabel = 'app.kubernetes.io/name';

/**
 * Finds the workloads whose spec mentions a provisioner. Some drivers are named only in their DaemonSet, so workloads
 * with the same application label or CSI name prefix are included.
 */
export function findProvisionerWorkloads(cluster: ClusterState, provisioner: string): Target[] {
  if (provisioner === '') return [];
  const workloads = longRunningKinds.flatMap((kind) => {
    const listed = cluster.list(kind, undefined);
    return listed.is === 'found' ? listed.objects : [];
  });
  const referencing = workloads.filter((workload) => JSON.stringify(workload.spec ?? {}).includes(provisioner));
  const applications = new Set(referencing.flatMap((workload) => getApplicationKey(workload) ?? []));
  const prefixes = referencing.flatMap((workload) => getCsiNamePrefix(workload) ?? []);
  return workloads
    .filter(
      (workload) =>
        referencing.includes(workload) ||
        applications.has(getApplicationKey(workload) ?? '') ||
        prefixes.some((prefix) => getQualifiedName(workload).startsWith(prefix)),
    )
    .map(toTarget);
}

const getQualifiedName = ({ metadata }: KubeObject): string => `${metadata.namespace ?? ''}/${metadata.name}`;
/** Links `csi-azuredisk-node`, which names the driver, to `csi-azuredisk-controller`, which does not. */
const getCsiNamePrefix = (workload: KubeObject): string | undefined =>
  workload.kind === 'DaemonSet'
    ? /^.{1,300}csi.{0,60}-(?=node$|nodeplugin$|plugin$)/.exec(getQualifiedName(workload))?.[0]
    : undefined;

function getApplicationKey({ metadata }: KubeObject): string | undefined {
  const name = metadata.labels?.[appNameLabel];
  return name === undefined ? undefined : `${metadata.namespace ?? ''}/${name}`;
}

/** The storage system that provides a pod's volumes. */
export interface StorageBackend {
  /** The server or CSI driver name, used to group pods that have the same failure. */
  name: string | undefined;
  /** The in-cluster objects that run the server or driver. */
  targets: readonly Target[];
}

/** Volume spec fields that contain a storage server address. */
const serverFields =
  /^(?:server|servers|host|endpoint|endpoints|monitors|targetPortal|volumeServer|source|addr|address)$/i;

/**
 * Finds the storage servers and CSI drivers behind a pod's volumes, so that mount failures can be attributed to them.
 */
export function findStorageBackend(cluster: ClusterState, pod: Pod): StorageBackend {
  const { namespace } = pod.metadata;
  const listed = getVolumeIndex(cluster);
  const boundSpecs =
    listed.is === 'found'
      ? listPvcReferences(pod).flatMap(
          ({ claim }) => listed.volumes.byClaim.get(`${namespace ?? ''}/${claim}`)?.spec ?? [],
        )
      : [];
  const specs: unknown[] = [...boundSpecs, ...(getPodConstraints(pod)?.volumes ?? [])];
  const hosts = specs
    .flatMap((spec) => findFieldValues(spec, serverFields))
    .map((text) => text.split(/[:/]/)[0]?.toLowerCase() ?? '');
  const servers = hosts.flatMap((host) => {
    const destination = resolveAddress(cluster, { text: host, host }, namespace);
    return destination.to === 'service'
      ? [toTarget(destination.service), ...listBackendWorkloads(cluster, destination.service).map(toTarget)]
      : [];
  });
  const drivers = specs.flatMap((spec) => findFieldValues(spec, /^driver$/));
  return {
    name: hosts[0] ?? drivers[0],
    targets: [...servers, ...[...new Set(drivers)].flatMap((driver) => findProvisionerWorkloads(cluster, driver))],
  };
}

/** Recursively collects the string values of fields whose key matches `name`. */
function findFieldValues(value: unknown, name: RegExp, depth = 4): string[] {
  if (typeof value !== 'object' || value === null || depth === 0) return [];
  return Object.entries(value).flatMap(([key, inner]): string[] => {
    const texts = (Array.isArray(inner) ? inner : [inner]).filter((item): item is string => typeof item === 'string');
    return name.test(key) && texts.length > 0 ? texts : findFieldValues(inner, name, depth - 1);
  });
}
