// Adding pods, even during a rollout, is routine only for a workload without persistent data.

import type { Resource } from '../../../../contracts/common/resource.ts';
import type { Deployment, PodTemplate } from '../../../../contracts/kubernetes/core.ts';
import { formatResource } from '../../../../views/common/resource.ts';
import { findAwsView } from '../../../evidence/aws/view.ts';
import { hasLostReadiness } from '../../../evidence/cluster/pods/health.ts';
import { isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import { normalizeWorkload } from '../../../evidence/cluster/workloads/normalize.ts';
import { toTarget } from '../../../evidence/finding.ts';
import { toObjectKey, toTargetKey } from '../../../evidence/format.ts';
import { getStoreType } from '../../../evidence/graph/data-stores.ts';
import { listServices } from '../../../evidence/graph/dependency-path.ts';
import { asRecord, asRecords } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import type { PlanEffect, WorkloadChange } from '../effect.ts';
import type { Effect } from '../effects/effects.ts';
import { findScaled } from '../headroom/kubernetes.ts';
import { hasRun } from '../images.ts';
import {
  adviseAgainst,
  confirmDanger,
  confirmUnlessTrusted,
  type Objection,
  type SafetyRule,
  showEffect,
  warn,
} from '../rule.ts';
import { hasDataStorePort, isPersistent, listMounts } from './data.ts';

/** An inline CSI volume ends with its pod, and usually holds secrets. */
const holdsData = (volume: Record<string, unknown>): boolean => isPersistent(volume) && !('csi' in volume);

/** Whether a pod runs a well-known data store, or has a persistent volume. */
export const hasData = ({ spec }: Pick<PodTemplate, 'spec'>): boolean =>
  spec.containers.some((container) => getStoreType(container)) || asRecords(spec.volumes).some(holdsData);

/** Whether a workload keeps data, or gives each of its pods an identity. */
export const isStateful = ({ kind, spec }: Deployment): boolean => kind === 'StatefulSet' || hasData(spec.template);

/** Lists the containers of an ECS service. There are none if its task definition could not be read. */
export const listEcsContainers = (cluster: ClusterState, resource: Resource) =>
  asRecords(findAwsView(cluster, resource)?.settings?.containers);

/** Says that an ECS service is not known to be stateless. */
export const warnOfUnknownData = (service: Resource): Objection[] =>
  warn(`the task definition of ${formatResource(service)} could not be read, so whether it keeps data is not known`);

const runsStoreInAws = (cluster: ClusterState, resource: Resource): boolean =>
  listEcsContainers(cluster, resource).some(({ image }) => getStoreType({ name: resource.name, image: String(image) }));

/** Whether a resource is an ECS service that has a persistent volume, or runs a well-known data store. */
export const isStatefulInAws = (cluster: ClusterState, resource: Resource): boolean =>
  findAwsView(cluster, resource)?.settings?.volumes !== undefined || runsStoreInAws(cluster, resource);

/** What decides whether a workload can have more replicas. */
interface Scaled {
  resource: Resource;
  /** Whether it has at most one replica now. */
  isSingle: boolean;
  isStateful: boolean;
  /** Whether it is a well-known data store whose replicas would all get requests. */
  isServedStore: boolean;
  /** A volume that all replicas would write to, although it is meant for one. */
  exclusiveVolume: string | undefined;
}

/** Lists the persistent volumes that all pods of a workload write to. `isExclusive` if one is known to be for one writer. */
function listSharedVolumes(cluster: ClusterState, { metadata: { namespace }, spec }: Deployment) {
  return spec.template.spec.containers.flatMap((container) =>
    listMounts(spec.template, container).flatMap(({ mount, volume }) => {
      const { claimName, readOnly } = asRecord(volume.persistentVolumeClaim);
      // A claim template or an expanded path gives each pod its own data.
      if (volume.name === undefined || mount.subPathExpr || readOnly || !holdsData(volume)) return [];
      const isStore = getStoreType(container) !== undefined;
      if (claimName === undefined) return { label: `volume ${volume.name}`, isExclusive: isStore };
      const claim = cluster.get({ kind: 'PersistentVolumeClaim', namespace, name: String(claimName) });
      const isForOne =
        claim.is === 'found' && ![asRecord(claim.object.spec).accessModes].flat().includes('ReadWriteMany');
      return { label: `PVC ${claimName}`, isExclusive: isForOne || isStore };
    }),
  );
}

/** Describes the workload that a resource is or scales, as the plan leaves it. */
function describeWorkload(
  { cluster, objects, workloads, created }: PlanEffect,
  resource: Resource,
): Scaled | undefined {
  const [object] = [...objects.map(({ after }) => after), ...created]
    .filter((item) => toObjectKey(item) === toTargetKey(resource))
    .flatMap((item) => findScaled(cluster, item));
  const parsed = object && normalizeWorkload(object);
  if (!object || !parsed || !('value' in parsed)) return undefined;
  const after = workloads.find(({ workload }) => workload.object === object)?.after ?? parsed.value;
  const [main] = after.spec.template.spec.containers;
  const isSingle = (parsed.value.spec.replicas ?? 1) <= 1;
  return {
    resource: toTarget(object),
    isSingle,
    isStateful: isStateful(after) || hasDataStorePort(cluster, object.metadata.namespace, after.spec.template),
    // A store that is stopped may have had several members, whose volumes still exist.
    isServedStore:
      parsed.value.spec.replicas !== 0 &&
      Boolean(main && getStoreType(main)) &&
      listServices(cluster, object).length > 0,
    exclusiveVolume: isSingle
      ? listSharedVolumes(cluster, after).find(({ isExclusive }) => isExclusive)?.label
      : undefined,
  };
}

function describeEcsService(cluster: ClusterState, resource: Resource, tasks: number): Scaled {
  const [volume] = [findAwsView(cluster, resource)?.settings?.volumes ?? []].flat();
  const isStore = runsStoreInAws(cluster, resource);
  return {
    resource,
    isSingle: tasks <= 1,
    isStateful: isStatefulInAws(cluster, resource),
    isServedStore: isStore && volume === undefined,
    exclusiveVolume: isStore && tasks <= 1 && volume !== undefined ? `volume ${volume}` : undefined,
  };
}

function checkReplicas(plan: PlanEffect, { resource, field, source }: Effect): Objection[] {
  if (!field || !/^spec\.(?:replicas|m(?:in|ax)Replicas|desiredCount)$/.test(field.schema)) return [];
  const [before, after] = [Number(field.before ?? 1), Number(field.after ?? 1)];
  if (!(after > Math.max(1, before))) return [];
  const isEcs = field.name === 'desiredCount';
  if (isEcs && listEcsContainers(plan.cluster, resource).length === 0) return warnOfUnknownData(resource);
  const isAutoscaler = resource.kind === 'HorizontalPodAutoscaler';
  const scaled = isEcs ? describeEcsService(plan.cluster, resource, before) : describeWorkload(plan, resource);
  if (scaled === undefined)
    return isAutoscaler
      ? warn(`whether the workload that ${formatResource(resource)} scales keeps data is not known`)
      : [];

  const growth = `${formatResource(scaled.resource)} ${isAutoscaler ? 'can go' : 'goes'} from ${before} to ${after} replicas`;
  const hasRunSeveral = source === 'history';
  if (scaled.exclusiveVolume !== undefined && (!hasRunSeveral || scaled.isServedStore))
    return adviseAgainst(
      `${growth} that all write to ${scaled.exclusiveVolume}, which can corrupt its data for good`,
      scaled.resource,
    );
  if (scaled.isServedStore && scaled.isSingle && !hasRunSeveral)
    return adviseAgainst(
      `${growth}. The new ones start empty and get requests, so unless they replicate, reads miss data and writes are split for good`,
      scaled.resource,
    );
  if (scaled.isStateful)
    return confirmUnlessTrusted(
      source,
      `${growth}. It keeps data, and whether the new ones can share that is not known`,
    );
  // A scheduler, for example, would do all of its work twice. An autoscaler shows that several may run.
  const maySeveralRun = before > 1 || hasRunSeveral || field.name === 'minReplicas';
  return maySeveralRun ? [] : showEffect(source, `${growth}, and whether several of them may run at once is not known`);
}

const replicas: SafetyRule = {
  id: 'replicas',
  check: (plan) => plan.effects.flatMap((effect) => checkReplicas(plan, effect)),
};

/** Whether a rollout starts a pod before it stops the only one. A pod that already has the new template is reused. */
function startsSecondPod({ after, pods, replaced }: WorkloadChange): boolean {
  const { type, rollingUpdate } = asRecord(after.spec.strategy);
  const surges = type !== 'Recreate' && !/^0%?$/.test(String(asRecord(rollingUpdate).maxSurge));
  return after.kind === 'Deployment' && (after.spec.replicas ?? 1) === 1 && surges && replaced.length === pods.length;
}

function checkSurge(cluster: ClusterState, change: WorkloadChange): Objection[] {
  const { name, before, after, replaced } = change;
  const used = listSharedVolumes(cluster, before).map(({ label }) => label);
  const shared = listSharedVolumes(cluster, after).filter(({ label }) => used.includes(label));
  const volume = shared.find(({ isExclusive }) => isExclusive) ?? shared[0];
  const started = replaced.flatMap((pod) => pod.spec.containers.filter(({ image }) => hasRun([pod], image)));
  // A container that crashes can start again at any time.
  if (volume === undefined || started.length === 0) return [];
  const isRunning = replaced.some((pod) => isReady(pod) || hasLostReadiness(pod));
  const overlap = `the rollout starts a second pod of ${name} on ${volume.label} before the first one stops`;
  return volume.isExclusive && isRunning && started.some((container) => getStoreType(container))
    ? confirmDanger(`${overlap}, which can corrupt its data for good`, toTarget(after))
    : warn(`${overlap}, and whether they can share it is not known`);
}

const surge: SafetyRule = {
  id: 'surge',
  check: ({ cluster, workloads }) => workloads.filter(startsSecondPod).flatMap((change) => checkSurge(cluster, change)),
};

/** The rules about the pods of a workload that keeps data. */
export const statefulRules = [replicas, surge];
