import { MendgateError } from '../../contracts/common/errors.ts';
import { type KubeObject, type ObjectRef, Service } from '../../contracts/kubernetes/core.ts';
import type { WriteOptions } from '../../core/platform/ports/cluster.ts';
import { admitPod, admitService, throwNotSimulated } from './admission.ts';
import { type ControllerContext, createPod } from './controllers/replica-sets.ts';
import { formatTimestamp, generateClusterIp, generateUid } from './identifiers.ts';
import type { DemoState } from './state.ts';

/**
 * Creates a Service, or validates a Pod without storing it.
 *
 * @throws MendgateError `NotFound` for an unknown namespace, `Unprocessable` if the object is invalid or exists.
 */
export function createObject(
  clusterState: DemoState,
  object: KubeObject,
  now: number,
  { dryRun }: WriteOptions,
): { object: KubeObject; warnings: string[] } {
  const { kind, apiVersion } = object;
  if ((kind !== 'Pod' && kind !== 'Service') || apiVersion !== 'v1')
    return throwNotSimulated(`create ${apiVersion} ${kind}`, 'only Services and, as a dry run, Pods can be created');
  const { namespace = '', name } = object.metadata;
  const prefix = `create ${kind.toLowerCase()}/${namespace}/${name}`;
  if (!clusterState.hasNamespace(namespace))
    throw new MendgateError('NotFound', `${prefix}: namespaces "${namespace}" not found`, 'Check the namespace.');
  const key = `${kind}/${namespace}/${name}`;
  if (clusterState.pods.has(key) || clusterState.services.has(key))
    throw new MendgateError(
      'Unprocessable',
      `${prefix}: ${kind.toLowerCase()}s "${name}" already exists`,
      'Try another name.',
    );
  if (kind === 'Pod') return { object, warnings: admitPod(object) };

  const draft = Service.safeParse(object).data;
  if (draft === undefined) throw new MendgateError('Unprocessable', `${prefix}: invalid spec`, 'Correct the manifest.');
  draft.metadata.uid = generateUid(kind, namespace, name, clusterState.objectCounter + 1);
  draft.metadata.creationTimestamp = formatTimestamp(now);
  draft.spec.clusterIP ??= generateClusterIp(namespace, name);
  const service = admitService(draft, draft);
  if (!dryRun) {
    clusterState.objectCounter += 1;
    clusterState.add({ is: 'Service', object: structuredClone(service), changedAt: now, writes: 0 });
  }
  return { object: service, warnings: [] };
}

/** Deletes a Service, or a Pod, which its ReplicaSet then replaces. */
export function deleteObject(
  controller: ControllerContext,
  { ref, uid }: { ref: ObjectRef; uid: string },
  now: number,
  { dryRun }: WriteOptions,
): 'deleted' | 'absent' {
  const { clusterState } = controller;
  const key = `${ref.kind}/${ref.namespace}/${ref.name}`;
  const service = clusterState.services.get(key);
  if (service?.object.metadata.uid === uid) {
    if (!dryRun) clusterState.remove(service);
    return 'deleted';
  }
  const pod = clusterState.pods.get(key);
  if (pod?.uid !== uid) return 'absent';
  if (pod.deletedAt !== undefined) return now < pod.deletedAt + controller.timings.podStop ? 'deleted' : 'absent';
  if (dryRun) return 'deleted';
  pod.deletedAt = now;
  const replicaSet = clusterState.replicaSets.get(`ReplicaSet/${pod.namespace}/${pod.replicaSet}`);
  if (replicaSet !== undefined) createPod(controller, replicaSet, now);
  const deployment = clusterState.deployments.get(`Deployment/${pod.namespace}/${pod.deployment}`);
  if (deployment !== undefined) deployment.syncAt ??= now;
  return 'deleted';
}
