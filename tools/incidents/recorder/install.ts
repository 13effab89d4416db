import { getApiPath } from '../../../src/adapters/kubernetes/api-paths.ts';
import type { KubeObject } from '../../../src/contracts/kubernetes/core.ts';
import { requestOrThrow } from '../../k8s/api.ts';
import { pollUntil } from '../../k8s/kube.ts';
import { runningPod } from '../kubelet/behaviors.ts';
import { simulatePod } from '../kubelet/simulate.ts';
import { getObjectPath } from '../object-ref.ts';
import type { Manifest } from '../scenario.ts';
import { createObject } from './changes.ts';
import type { RecordingEnvironment } from './environment.ts';
import { type AppInstance, createInstance } from './instance.ts';
import { listObjects, waitUntilSettled } from './settle.ts';

/** An installed instance and the time its installation started, in epoch milliseconds. */
export interface InstalledInstance {
  instance: AppInstance;
  installedAt: number;
}

let instanceCount = 0;

/**
 * Installs a new instance and waits until it is healthy. With `exclusive`, first waits for other instances to
 * terminate.
 */
export async function installInstance(
  environment: RecordingEnvironment,
  { exclusive }: { exclusive?: true },
): Promise<InstalledInstance> {
  const { admin, application } = environment;
  const namespaces = application.objects
    .filter((manifest) => manifest.kind === 'Namespace')
    .map((manifest) => manifest.metadata.name);
  if (exclusive) await waitForEmptyCluster(environment);
  instanceCount += 1;
  const instance = createInstance(namespaces, instanceCount);
  const installedAt = startOfCurrentSecond();
  for (const object of application.objects.map((manifest) => instance.addSuffix(manifest)))
    if (object.kind === 'Namespace') await createNamespace(environment, object, instance);
  for (const object of application.objects.map((manifest) => instance.addSuffix(manifest)))
    if (object.metadata.namespace !== undefined) await createObject(admin, await resolveOwnerUids(environment, object));
  await waitUntilSettled(environment, instance, (pod) => simulatePod(admin, pod, runningPod()), { requireReady: true });
  return { instance, installedAt };
}

/** Deletes an instance's namespaces without waiting for them to terminate. */
export async function uninstallInstance(
  { admin }: RecordingEnvironment,
  { instance }: InstalledInstance,
): Promise<void> {
  for (const namespace of instance.namespaces) await admin('DELETE', getApiPath('Namespace', undefined, namespace));
}

/** Waits for deleted instances to free their nodes. Pods with finalizers never terminate and are ignored. */
async function waitForEmptyCluster({ admin }: RecordingEnvironment): Promise<void> {
  const isEmpty = async () =>
    (await listObjects(admin, 'Pod', [undefined])).every(
      ({ metadata }) => (metadata as { finalizers?: string[] }).finalizers,
    );
  await pollUntil('other instances to terminate', isEmpty, { timeoutMs: 90_000, intervalMs: 300 });
}

/** Returns the current time in epoch milliseconds, rounded down to the second. */
export const startOfCurrentSecond = (): number => Math.floor(Date.now() / 1000) * 1000;

async function createNamespace(
  { admin }: RecordingEnvironment,
  object: Manifest,
  instance: AppInstance,
): Promise<void> {
  const name = instance.namespace(object.metadata.name);
  await createObject(admin, { ...object, metadata: { ...object.metadata, name } });
  const account = getApiPath('ServiceAccount', name, 'default');
  for (let tries = 0; (await admin('GET', account)).code !== 200; tries += 1) {
    if (tries > 300) throw new Error(`Timed out waiting for the default service account in ${name}`);
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

/** Adds the UIDs that the API server requires to a manifest's owner references. */
async function resolveOwnerUids({ admin }: RecordingEnvironment, object: Manifest): Promise<Manifest> {
  const owners = (object.metadata as Partial<KubeObject['metadata']>).ownerReferences;
  if (owners == null) return object;
  const resolved = [];
  for (const owner of owners) {
    const path = getObjectPath(`${owner.kind} ${object.metadata.namespace}/${owner.name}`);
    const { metadata } = JSON.parse((await requestOrThrow(admin, 'GET', path)).text) as KubeObject;
    resolved.push({ ...owner, uid: metadata.uid, controller: true });
  }
  return { ...object, metadata: { ...object.metadata, ownerReferences: resolved } as Manifest['metadata'] };
}
