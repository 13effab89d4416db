import { isDeepStrictEqual } from 'node:util';
import { generateSuffix, generateTemplateHash, generateUid } from '../identifiers.ts';
import { getPodTimeline, isPodReady } from '../pods/timeline.ts';
import type { DemoState, DeploymentRecord, PodRecord, ReplicaSetRecord } from '../state.ts';
import type { Timings } from '../timings.ts';

/** The state and timings that the simulated controllers use. */
export interface ControllerContext {
  clusterState: DemoState;
  timings: Timings;
}

/** Returns the ReplicaSet of the most recently reconciled template. */
export const findCurrentReplicaSet = (
  { clusterState }: ControllerContext,
  deployment: DeploymentRecord,
): ReplicaSetRecord | undefined =>
  clusterState.listReplicaSets(deployment).find((set) => set.name === deployment.current);

/** Lists the pods of a ReplicaSet, excluding deleted ones. */
export const listReplicaSetPods = ({ clusterState }: ControllerContext, set: ReplicaSetRecord): PodRecord[] =>
  [...clusterState.pods.values()].filter(
    (pod) => pod.namespace === set.namespace && pod.replicaSet === set.name && pod.deletedAt === undefined,
  );

/** Counts the ready pods of a ReplicaSet at a given time. */
export const countReadyPods = (controller: ControllerContext, set: ReplicaSetRecord, at: number): number =>
  listReplicaSetPods(controller, set).filter((pod) => isPodReady(getPodTimeline(pod, controller.timings), at)).length;

/**
 * Makes the ReplicaSet for the Deployment's template current, creating it if needed. A rollback reuses the old
 * ReplicaSet with a new revision number.
 *
 * @returns The reason for the Progressing condition, or undefined if nothing changed.
 */
export function syncReplicaSet(controller: ControllerContext, deployment: DeploymentRecord, at: number) {
  const { clusterState } = controller;
  const { metadata, spec } = deployment.object;
  const sets = clusterState.listReplicaSets(deployment);
  const newest = Math.max(0, ...sets.map((set) => set.revision));
  const existing = sets.find((set) => isDeepStrictEqual(set.template, spec.template));
  if (existing !== undefined && existing.name === deployment.current) return undefined;
  if (existing !== undefined) {
    existing.history.push(existing.revision);
    existing.revision = newest + 1;
    touch(existing, at);
    deployment.current = existing.name;
    return 'FoundNewReplicaSet' as const;
  }
  const namespace = metadata.namespace ?? '';
  const hash = generateTemplateHash(metadata.uid ?? '', JSON.stringify(spec.template));
  const name = `${metadata.name}-${hash}`;
  clusterState.objectCounter += 1;
  clusterState.add({
    is: 'ReplicaSet',
    namespace,
    name,
    uid: generateUid('ReplicaSet', namespace, name, clusterState.objectCounter),
    deployment: metadata.name,
    hash,
    template: structuredClone(spec.template),
    labels: { ...spec.template.metadata?.labels },
    replicas: 0,
    revision: newest + 1,
    history: [],
    createdAt: at,
    changedAt: at,
    writes: 0,
  });
  deployment.current = name;
  return 'NewReplicaSetCreated' as const;
}

/** Deletes empty ReplicaSets beyond `revisionHistoryLimit`, oldest first. */
export function pruneReplicaSets(clusterState: DemoState, deployment: DeploymentRecord): void {
  const limit = deployment.object.spec.revisionHistoryLimit;
  const old = clusterState
    .listReplicaSets(deployment)
    .filter((set) => set.name !== deployment.current && set.replicas === 0)
    .sort((a, b) => a.revision - b.revision);
  for (const set of old.slice(0, Math.max(0, old.length - (typeof limit === 'number' ? limit : 10))))
    clusterState.remove(set);
}

/** Scales a ReplicaSet, deleting unready pods first and then the newest. Returns whether the count changed. */
export function setReplicas(
  controller: ControllerContext,
  set: ReplicaSetRecord,
  replicas: number,
  at: number,
): boolean {
  if (set.replicas === replicas) return false;
  set.replicas = replicas;
  touch(set, at);
  const pods = listReplicaSetPods(controller, set);
  for (let missing = replicas - pods.length; missing > 0; missing -= 1) createPod(controller, set, at);
  const ready = (pod: PodRecord): number => (isPodReady(getPodTimeline(pod, controller.timings), at) ? 1 : 0);
  const deletionOrder = pods.toSorted(
    (a, b) => ready(a) - ready(b) || b.createdAt - a.createdAt || (a.name < b.name ? -1 : 1),
  );
  for (const pod of deletionOrder.slice(0, Math.max(0, pods.length - replicas))) pod.deletedAt = at;
  return true;
}

/** Adds a pod to a ReplicaSet. */
export function createPod({ clusterState }: ControllerContext, set: ReplicaSetRecord, at: number): void {
  clusterState.objectCounter += 1;
  const uid = generateUid('Pod', set.namespace, set.name, clusterState.objectCounter);
  const deployment = clusterState.deployments.get(`Deployment/${set.namespace}/${set.deployment}`);
  const behavior = structuredClone(deployment?.behavior ?? {});
  for (const { setting } of Object.values(behavior))
    if (setting)
      setting.value = clusterState.configMaps.get(`ConfigMap/${set.namespace}/${setting.configMap}`)?.object.data[
        setting.key
      ];
  clusterState.add({
    is: 'Pod',
    namespace: set.namespace,
    name: `${set.name}-${generateSuffix(5, uid)}`,
    uid,
    deployment: set.deployment,
    replicaSet: set.name,
    template: set.template,
    behavior,
    createdAt: at,
  });
}

function touch(set: ReplicaSetRecord, at: number): void {
  set.changedAt = at;
  set.writes += 1;
}
