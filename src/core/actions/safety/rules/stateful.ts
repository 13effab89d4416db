// Adding and replacing pods is routine only for a workload without persistent data.

import { formatResource, type Resource } from '../../../../contracts/common/resource.ts';
import type { Deployment, PodTemplate } from '../../../../contracts/kubernetes/core.ts';
import { isDerived } from '../../../../contracts/remediation/value-source.ts';
import { findAwsView } from '../../../evidence/aws/view.ts';
import { isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import { normalizeWorkload } from '../../../evidence/cluster/workloads/normalize.ts';
import { toTarget } from '../../../evidence/finding.ts';
import { toObjectKey, toTargetKey } from '../../../evidence/format.ts';
import { getStoreType } from '../../../evidence/graph/data-stores.ts';
import { listServices } from '../../../evidence/graph/dependency-path.ts';
import { asRecord, asRecords } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { formatPod, type PlanEffect } from '../effect.ts';
import type { Effect } from '../effects/effects.ts';
import { adviseAgainst, confirm, type Objection, type SafetyRule, warn } from '../rule.ts';
import { isPersistent, listMounts } from './data.ts';
import { findScaled } from './saturation.ts';

/** An inline CSI volume ends with its pod, and usually holds secrets. */
const holdsData = (volume: Record<string, unknown>): boolean => isPersistent(volume) && !('csi' in volume);

const hasData = ({ spec }: Pick<PodTemplate, 'spec'>): boolean =>
  spec.containers.some((container) => getStoreType(container)) || asRecords(spec.volumes).some(holdsData);

/** Whether a workload keeps data, or gives each of its pods an identity. */
const isStateful = ({ kind, spec }: Deployment): boolean => kind === 'StatefulSet' || hasData(spec.template);

const runsStoreInAws = (cluster: ClusterState, resource: Resource): boolean =>
  asRecords(findAwsView(cluster, resource)?.settings?.containers).some(({ image }) =>
    getStoreType({ name: resource.name, image: String(image) }),
  );

/** Whether a resource is an ECS service that has a persistent volume, or runs a well-known data store. */
const isStatefulInAws = (cluster: ClusterState, resource: Resource): boolean =>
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

function findExclusiveVolume(cluster: ClusterState, { metadata, spec }: Deployment, isSingle: boolean) {
  for (const container of spec.template.spec.containers)
    for (const { mount, volume } of listMounts(spec.template, container)) {
      const { claimName, readOnly } = asRecord(volume.persistentVolumeClaim);
      // A claim template or an expanded path gives each pod its own data.
      if (volume.name === undefined || mount.subPathExpr || readOnly || !holdsData(volume)) continue;
      if (claimName === undefined) {
        if (isSingle && getStoreType(container)) return `volume ${volume.name}`;
        continue;
      }
      const claim = cluster.get({
        kind: 'PersistentVolumeClaim',
        namespace: metadata.namespace,
        name: String(claimName),
      });
      const isForOne =
        claim.is === 'found' && ![asRecord(claim.object.spec).accessModes].flat().includes('ReadWriteMany');
      if (isSingle && (isForOne || getStoreType(container))) return `PVC ${claimName}`;
    }
  return undefined;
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
    isStateful: isStateful(after),
    // A store that is stopped may have had several members, whose volumes still exist.
    isServedStore:
      parsed.value.spec.replicas !== 0 &&
      Boolean(main && getStoreType(main)) &&
      listServices(cluster, object).length > 0,
    exclusiveVolume: findExclusiveVolume(cluster, after, isSingle),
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
  const isAutoscaler = resource.kind === 'HorizontalPodAutoscaler';
  const scaled =
    field.name === 'desiredCount'
      ? describeEcsService(plan.cluster, resource, before)
      : describeWorkload(plan, resource);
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
    return (isDerived(source) ? warn : confirm)(
      `${growth}. It keeps data, and whether the new ones can share that is not known`,
    );
  // A scheduler, for example, would do all of its work twice. An autoscaler or a runbook shows that several may run.
  const maySeveralRun = before > 1 || hasRunSeveral || source === 'runbook' || field.name === 'minReplicas';
  return maySeveralRun ? [] : warn(`${growth}, and whether several of them may run at once is not known`);
}

const replicas: SafetyRule = {
  id: 'replicas',
  check: (plan) => plan.effects.flatMap((effect) => checkReplicas(plan, effect)),
};

const unknownRetries = 'Whether its clients retry their unfinished writes is not known';

const findChange = ({ workloads }: PlanEffect, resource: Resource) =>
  workloads.find(({ workload }) => toObjectKey(workload.object) === toTargetKey(resource));

/** Says why the restart of a resource is not routine. It is empty for one without data. */
export function describeRestart(plan: PlanEffect, resource: Resource): string[] {
  const change = findChange(plan, resource);
  const storesData = change ? isStateful(change.before) : isStatefulInAws(plan.cluster, resource);
  return storesData ? [`this restarts ${formatResource(resource)}, which stores data. ${unknownRetries}`] : [];
}

/** The rule for unknown effects confirms a restart that somebody chose. An owner has reviewed that of a runbook. */
const interruption: SafetyRule = {
  id: 'interruption',
  check(plan) {
    const restarts = plan.effects
      .filter(({ type, source }) => type === 'restart' && isDerived(source) && source !== 'runbook')
      .filter(({ resource }) => findChange(plan, resource)?.replaced.some(isReady) ?? true)
      .flatMap(({ resource }) => describeRestart(plan, resource));
    const removals = plan.removed
      .filter((pod) => isReady(pod) && hasData(pod))
      .map((pod) => `${formatPod(pod)} stores data. ${unknownRetries}`);
    return [...restarts, ...removals].flatMap(warn);
  },
};

/** The rules about the pods of a workload that keeps data. */
export const statefulRules = [replicas, interruption];
