import type { V1PersistentVolumeClaim, V1Pod } from '@kubernetes/client-node';
import { getApiPath } from '../../../src/adapters/kubernetes/api-paths.ts';
import type { Kind, KubeObject } from '../../../src/contracts/kubernetes/core.ts';
import { requestOrThrow } from '../../k8s/api.ts';
import type { KubeClient } from '../../k8s/kube.ts';
import { simulatedAnnotation } from '../kubelet/simulate.ts';
import { createObject } from './changes.ts';
import type { RecordingEnvironment } from './environment.ts';
import type { AppInstance } from './instance.ts';

const workloadKinds: readonly Kind[] = ['Deployment', 'StatefulSet', 'DaemonSet', 'Job'];
const quietPeriodMs = 1200;
const timeoutMs = 240_000;

/**
 * Waits until an instance's objects stop changing. Meanwhile, provisions volumes and calls `onPod` for each pod that
 * needs a simulated status. With `requireReady`, also waits for all workloads to be ready.
 *
 * @throws Error after four minutes.
 */
export async function waitUntilSettled(
  { admin, activity }: Pick<RecordingEnvironment, 'admin' | 'activity'>,
  { suffix, namespaces }: AppInstance,
  onPod: (pod: V1Pod) => Promise<void>,
  options: { requireReady?: true } = {},
): Promise<void> {
  const startedAt = performance.now();
  const areWorkloadsReady = async (): Promise<boolean> =>
    (await Promise.all(workloadKinds.map((kind) => listObjects(admin, kind, namespaces))))
      .flat()
      .every(isWorkloadReady);
  for (let lastHandled = -1; performance.now() < startedAt + timeoutMs; ) {
    const last = Math.max(startedAt, activity.lastChangeAt(suffix));
    if (last !== lastHandled) {
      lastHandled = last;
      for (const pvc of await listObjects(admin, 'PersistentVolumeClaim', namespaces))
        await provisionVolume(admin, pvc as unknown as V1PersistentVolumeClaim);
      for (const pod of (await listObjects(admin, 'Pod', namespaces)) as unknown as V1Pod[])
        if (isAwaitingSimulation(pod)) await onPod(pod);
    } else if (performance.now() - last > quietPeriodMs && (!options.requireReady || (await areWorkloadsReady())))
      return;
    await new Promise((resolve) => setTimeout(resolve, 250));
  }
  throw new Error(`Instance ${suffix} did not settle within ${timeoutMs / 1000} s`);
}

/** Lists objects in the given namespaces. An undefined entry means all namespaces. */
export async function listObjects(
  admin: KubeClient,
  kind: Kind,
  namespaces: readonly (string | undefined)[],
): Promise<KubeObject[]> {
  const lists = await Promise.all(namespaces.map((item) => requestOrThrow(admin, 'GET', getApiPath(kind, item))));
  return lists.flatMap(({ text }) =>
    (JSON.parse(text) as { items: KubeObject[] }).items.map((item) => ({ ...item, kind })),
  );
}

function isWorkloadReady(object: KubeObject): boolean {
  const { spec, status } = object as { spec?: { replicas?: number }; status?: Record<string, number> };
  if (object.kind === 'DaemonSet') return (status?.desiredNumberScheduled ?? 0) <= (status?.numberReady ?? -1);
  if (object.kind === 'Job') return status?.completionTime !== undefined;
  if (object.kind !== 'Deployment' && object.kind !== 'StatefulSet') return true;
  return (status?.readyReplicas ?? 0) === spec?.replicas;
}

const isAwaitingSimulation = (pod: V1Pod): boolean =>
  pod.metadata?.annotations?.[simulatedAnnotation] !== undefined &&
  pod.metadata.deletionTimestamp === undefined &&
  pod.spec?.nodeName !== undefined &&
  pod.status?.containerStatuses === undefined;

const provisionedUids = new Set<string>();
/** Provisions a volume for a pending PVC, as a CSI driver would. PVCs annotated as simulated stay pending. */
async function provisionVolume(admin: KubeClient, { metadata, spec, status }: V1PersistentVolumeClaim): Promise<void> {
  const { uid = '', name = '', namespace = '', annotations = {} } = metadata ?? {};
  const provisioner = annotations['volume.kubernetes.io/storage-provisioner'];
  const node = annotations['volume.kubernetes.io/selected-node'];
  if (
    status?.phase !== 'Pending' ||
    !provisioner ||
    !node ||
    annotations[simulatedAnnotation] ||
    provisionedUids.has(uid)
  )
    return;
  provisionedUids.add(uid);
  await createObject(admin, {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: `pvc-${uid}` },
    spec: {
      capacity: { storage: spec?.resources?.requests?.storage },
      accessModes: spec?.accessModes,
      claimRef: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', name, namespace, uid },
      csi: { driver: provisioner, volumeHandle: `vol-${uid.slice(0, 8)}` },
      persistentVolumeReclaimPolicy: 'Delete',
      storageClassName: spec?.storageClassName,
    },
  });
}
