import { getApiGroup } from '../../contracts/kubernetes/any-kind.ts';
import { getApiVersion, type Kind, kinds } from '../../contracts/kubernetes/core.ts';
import { alternateVersions } from './api-versions.ts';

const allKinds = Object.keys(kinds) as Kind[];

/** Keyed by `<apiVersion> <kind>`. */
const versions = new Map<string, Kind>(
  allKinds.flatMap((kind) =>
    [getApiVersion(kind), ...(alternateVersions[kind] ?? [])].map((version) => [`${version} ${kind}`, kind]),
  ),
);

/** Returns the kind if it and its API version are supported. For example, a Knative `Service` does not match. */
export const findKind = (apiVersion: unknown, kind: unknown): Kind | undefined =>
  // Untrusted values may not be convertible to strings.
  typeof apiVersion === 'string' && typeof kind === 'string' ? versions.get(`${apiVersion} ${kind}`) : undefined;

/** Returns the kind if it is supported but its version is not, such as a Deployment in `apps/v3`. */
export const findKindWithUnsupportedVersion = (apiVersion: unknown, kind: unknown): Kind | undefined =>
  findKind(apiVersion, kind) === undefined && typeof apiVersion === 'string'
    ? allKinds.find((candidate) => candidate === kind && kinds[candidate].group === getApiGroup(apiVersion))
    : undefined;

/** The metrics API also uses `pods` and `nodes`, so its kinds need different file names. */
const getPlural = (kind: Kind): string =>
  kinds[kind].group === 'metrics.k8s.io' ? kind.toLowerCase() : kinds[kind].plural;

const stems = new Map<string, Kind>(
  allKinds.flatMap((kind) => {
    return [[getPlural(kind), kind] as const, [kind.toLowerCase(), kind] as const];
  }),
);
for (const [short, kind] of [
  ['po', 'Pod'],
  ['svc', 'Service'],
  ['ev', 'Event'],
  ['no', 'Node'],
  ['deploy', 'Deployment'],
  ['rs', 'ReplicaSet'],
  ['sts', 'StatefulSet'],
  ['ds', 'DaemonSet'],
  ['hpa', 'HorizontalPodAutoscaler'],
  ['ns', 'Namespace'],
  ['sa', 'ServiceAccount'],
  ['cm', 'ConfigMap'],
  ['pvc', 'PersistentVolumeClaim'],
  ['pvcs', 'PersistentVolumeClaim'],
  ['pv', 'PersistentVolume'],
  ['pvs', 'PersistentVolume'],
  ['quota', 'ResourceQuota'],
  ['limits', 'LimitRange'],
  ['pdb', 'PodDisruptionBudget'],
  ['ing', 'Ingress'],
  ['ingress', 'Ingress'],
  ['netpol', 'NetworkPolicy'],
  ['sc', 'StorageClass'],
  ['pc', 'PriorityClass'],
] as const)
  stems.set(short, kind);

/** Returns the kind for a file or folder name, such as `pods`, `pod`, `po` or `pod-metrics`. */
export const findKindByFileName = (stem: string): Kind | undefined => stems.get(stem.toLowerCase().replaceAll('-', ''));

/** Returns the name of the file that stores the List of a kind. */
export const getListFileName = (kind: Kind): string => `${getPlural(kind)}.json`;
