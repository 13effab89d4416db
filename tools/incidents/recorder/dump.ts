import { getApiPath } from '../../../src/adapters/kubernetes/api-paths.ts';
import { Kind, type KubeObject, kinds } from '../../../src/contracts/kubernetes/core.ts';
import type { KubeClient } from '../../k8s/kube.ts';

/** Lists the objects of one instance and the shared cluster-scoped objects, for all supported kinds. */
export async function dumpInstance(admin: KubeClient, suffix: string): Promise<KubeObject[]> {
  const lists = await Promise.all(Kind.options.map((kind) => listAll(admin, kind)));
  return lists
    .flat()
    .filter((object) => belongsToInstance(object, suffix))
    .map(stripBoilerplate);
}

async function listAll(admin: KubeClient, kind: Kind): Promise<KubeObject[]> {
  const { code, text } = await admin('GET', getApiPath(kind, undefined));
  // The test control plane has no metrics or Gateway API. Scenarios supply those objects themselves.
  if (code === 404) return [];
  if (code !== 200) throw new Error(`list ${kind}: ${code} ${text.slice(0, 300)}`);
  const { items } = JSON.parse(text) as { items: KubeObject[] };
  const { group, version } = kinds[kind];
  return items.map((item) => ({ ...item, apiVersion: group === '' ? version : `${group}/${version}`, kind }));
}

/** Annotation that assigns a cluster-scoped object to an instance. */
export const instanceAnnotation = 'fault.sim/copy';
const suffixPattern = /-copy\d+$/;
/** Whether an object belongs in the recording of the instance with this suffix. */
export function belongsToInstance(object: KubeObject, suffix: string): boolean {
  const { kind, metadata } = object;
  const ownerSuffix = metadata.annotations?.[instanceAnnotation];
  if (ownerSuffix !== undefined) return ownerSuffix === suffix;
  if (kind === 'Namespace') return metadata.name.endsWith(suffix);
  if (kind === 'Lease') return metadata.namespace === 'kube-node-lease';
  if (kind === 'PersistentVolume') {
    const pvcNamespace = (object as { spec?: { claimRef?: { namespace?: string } } }).spec?.claimRef?.namespace;
    return pvcNamespace === undefined || pvcNamespace.endsWith(suffix) || !suffixPattern.test(pvcNamespace);
  }
  // Events for cluster-scoped objects are stored in `default`. Keep only Node events.
  if (kind === 'Event' && metadata.namespace === 'default')
    return (object as { involvedObject?: { kind?: string } }).involvedObject?.kind === 'Node';
  if (kind === 'APIService') return (object as { spec?: { service?: unknown } }).spec?.service != null;
  if (metadata.name === 'kube-root-ca.crt') return false;
  // Exclude Mendgate's admission policy and built-in objects.
  if (metadata.name.startsWith('mendgate') || metadata.name.startsWith('system-')) return false;
  return metadata.namespace === undefined ? true : metadata.namespace.endsWith(suffix);
}

/** Removes bookkeeping fields, simulator annotations and defaults to keep recordings small. */
function stripBoilerplate(object: KubeObject): KubeObject {
  return JSON.parse(JSON.stringify(object), (key, original) => {
    const value = Array.isArray(original) ? original.filter((item) => !isTokenVolume(item)) : original;
    if (omittedFields.has(key) || value === null || value === serverDefaults[key]) return undefined;
    if (omittedWhenEmpty.has(key) && isEmpty(value)) return undefined;
    return key === 'annotations' || key === 'labels' ? stripSimulatorKeys(value as Record<string, string>) : value;
  }) as KubeObject;
}

const omittedFields = new Set([
  'managedFields',
  'resourceVersion',
  'terminationMessagePath',
  'terminationMessagePolicy',
  'kubectl.kubernetes.io/last-applied-configuration',
  'containerID',
  'podIPs',
  'hostIPs',
  'clusterIPs',
  'selfLink',
  // Deprecated alias of serviceAccountName.
  'serviceAccount',
  'generateName',
  'blockOwnerDeletion',
  'enableServiceLinks',
  'preemptionPolicy',
  'terminatingReplicas',
  'fullyLabeledReplicas',
]);

/** Default values set by the API server. */
const serverDefaults: Readonly<Record<string, unknown>> = {
  schedulerName: 'default-scheduler',
  imagePullPolicy: 'IfNotPresent',
  terminationGracePeriodSeconds: 30,
  revisionHistoryLimit: 10,
  successThreshold: 1,
  timeoutSeconds: 1,
};

/** Safe to omit when empty. In other fields, such as selectors, an empty object is significant. */
const omittedWhenEmpty = new Set([
  'lastState',
  'resources',
  'securityContext',
  'volumes',
  'volumeMounts',
  'loadBalancer',
]);
const isEmpty = (value: unknown): boolean => typeof value === 'object' && JSON.stringify(value).length === 2;

function stripSimulatorKeys(metadata: Record<string, string> | null): Record<string, string> | undefined {
  const entries = Object.entries(metadata ?? {}).filter(([key]) => !/^(?:fault\.sim|kwok\.x-k8s\.io)\//.test(key));
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}

/** Whether the value is the automatically injected service account token volume or its mount. */
const isTokenVolume = (value: unknown): boolean =>
  typeof value === 'object' &&
  value !== null &&
  String((value as { name?: string }).name).startsWith('kube-api-access-');
