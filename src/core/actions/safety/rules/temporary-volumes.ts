// Volumes that end with their pod or task. Only a team knows whether their files are needed.

import { awsKinds } from '../../../../contracts/aws/resources.ts';
import type { Resource } from '../../../../contracts/common/resource.ts';
import type { Container, Pod } from '../../../../contracts/kubernetes/core.ts';
import { listPatches, unwrapGitStep } from '../../../../contracts/remediation/step.ts';
import { nameResource } from '../../../../views/common/resource.ts';
import { findAwsView, isViewOf } from '../../../evidence/aws/view.ts';
import { getPodOwner } from '../../../evidence/cluster/nodes/node-pods.ts';
import { hasLostReadiness } from '../../../evidence/cluster/pods/health.ts';
import { isActivePod, isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import { toTarget } from '../../../evidence/finding.ts';
import { toTargetKey } from '../../../evidence/format.ts';
import { getStoreType } from '../../../evidence/graph/data-stores.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { listAllContainers, listItems, listWorkloadPods } from '../../workloads/workload.ts';
import { listAutoscaledWorkloads } from '../autoscaled.ts';
import { findObject, formatPod, type PlanEffect, type WorkloadChange } from '../effect.ts';
import type { Effect } from '../effects/effects.ts';
import { hasRun } from '../images.ts';
import { getProvenSeconds, listCurrentPods } from '../revisions.ts';
import { adviseAgainst, confirmDanger, type Objection, type SafetyRule, warn } from '../rule.ts';
import { hasDataStorePort, isPersistent, listMounts } from './data.ts';

/** A pod that a plan ends, and the workload whose declaration covers it. */
interface DiscardedPod {
  pod: Pod;
  owner: Resource;
}

/** Lists the pods that a change of their workload may end. The controller chooses which ones go in a scale-down. */
function listEndedPods({ plan }: PlanEffect, { workload, before, after, pods, replaced }: WorkloadChange): Pod[] {
  const replicas = after.spec.replicas ?? 1;
  const shrinks = replicas < (before.spec.replicas ?? 1) && replicas < pods.length;
  const isSuspendedJob = workload.object.kind === 'Job' && asRecord(after.spec).suspend === true;
  const key = toTargetKey(toTarget(workload.object));
  const isRecreated = listPatches(plan).some(({ ref, isReplacement }) => isReplacement && toTargetKey(ref) === key);
  return shrinks || isSuspendedJob || isRecreated ? pods : replaced;
}

function listDiscardedPods(effect: PlanEffect): DiscardedPod[] {
  const { plan, cluster, workloads, removed } = effect;
  const autoscaled = (['minReplicas', 'maxReplicas'] as const).flatMap((bound) =>
    listAutoscaledWorkloads(effect, bound),
  );
  const ofWorkloads = [...workloads, ...autoscaled].flatMap((change) =>
    listEndedPods(effect, change).map((pod) => ({ pod, owner: toTarget(change.workload.object) })),
  );
  const ofDeleted = plan.steps
    .map(unwrapGitStep)
    .filter(({ type, ref }) => type === 'kubernetes.delete' && ref.kind !== 'Pod')
    .flatMap(({ ref }) => findObject(cluster, ref))
    .flatMap((object) => listWorkloadPods(cluster, object).map((pod) => ({ pod, owner: toTarget(object) })));
  const others = removed
    .filter((pod) => !ofWorkloads.some((item) => item.pod === pod))
    .map((pod) => ({ pod, owner: getPodOwner(pod) }));
  return [...others, ...ofWorkloads, ...ofDeleted].filter(({ pod }) => isActivePod(pod));
}

const isTemporary = (volume: Record<string, unknown>): boolean =>
  'emptyDir' in volume || 'ephemeral' in volume || ('csi' in volume && asRecord(volume.csi).readOnly !== true);

/** Lists the temporary volumes that a container can write to, as a file system or as a block device. */
function listTemporaryVolumes(pod: Pod, container: Container): string[] {
  const deviceNames = listItems(container.volumeDevices).map(({ name }) => name);
  const devices = listItems(pod.spec.volumes).filter(({ name }) => deviceNames.includes(name));
  const mounted = listMounts(pod, container).map(({ volume }) => volume);
  return [...mounted, ...devices].filter(isTemporary).map(({ name }) => String(name));
}

const omitDisposable = (cluster: ClusterState, owner: Resource, volumes: readonly string[]): string[] =>
  [...new Set(volumes)].filter((name) => !cluster.findDeclaration?.(owner)?.disposableVolumes?.includes(name));

function warnOfLostFiles(cluster: ClusterState, owner: Resource, volumes: readonly string[]): Objection[] {
  const names = omitDisposable(cluster, owner, volumes);
  if (names.length === 0) return [];
  const subject = names.length === 1 ? `volume ${names[0]}` : `volumes ${names.join(', ')}`;
  return warn(
    `this deletes the files in the temporary ${subject} of ${nameResource(owner)}, which ${names.length === 1 ? 'is' : 'are'} not declared disposable`,
  );
}

/** Whoever started a rollout has already given up the data of the older pods. Undoing it soon after loses little more. */
const isExpendable = ({ cluster, workloads, isFromOwnHistory }: PlanEffect, pod: Pod): boolean =>
  workloads.some((change) => {
    const isFresh =
      (change.restored !== undefined || isFromOwnHistory) && (getProvenSeconds(cluster, change) ?? 0) < 3600;
    return change.pods.includes(pod) && (isFresh || !listCurrentPods(change).includes(pod));
  });

const isIntact = (pod: Pod): boolean => isReady(pod) || hasLostReadiness(pod);

/** Raises the level for the image of a well-known data store, which can also keep its data in the container's own files. */
function checkDataStore(effect: PlanEffect, { pod, owner }: DiscardedPod, container: Container): Objection[] {
  const type = getStoreType(container);
  if (type === undefined || !hasRun([pod], container.image)) return [];
  if (listMounts(pod, container).some(({ volume }) => isPersistent(volume))) return [];
  const volumes = listTemporaryVolumes(pod, container);
  // A temporary volume outlasts a crash, but the container's own files do not.
  if (volumes.length === 0 && !isIntact(pod)) return [];
  const isDisposable = volumes.length > 0 && omitDisposable(effect.cluster, owner, volumes).length === 0;
  if (type === 'cache' && isDisposable) return [];
  const isServing = type === 'database' && isIntact(pod) && !isExpendable(effect, pod);
  return (isServing ? adviseAgainst : confirmDanger)(
    `${getPodOwner(pod).name} has no persistent volume, so replacing ${formatPod(pod)} deletes its data`,
    getPodOwner(pod),
  );
}

function checkPod(effect: PlanEffect, discarded: DiscardedPod): Objection[] {
  const { pod, owner } = discarded;
  const dangers = pod.spec.containers.flatMap((container) => checkDataStore(effect, discarded, container));
  if (dangers.length > 0) return dangers;
  // Only a container that has started can have written anything.
  const writers = listAllContainers(pod).filter(({ image }) => pod.status?.phase !== 'Pending' || hasRun([pod], image));
  const volumes = writers.flatMap((container) => listTemporaryVolumes(pod, container));
  if (volumes.length > 0) return warnOfLostFiles(effect.cluster, owner, volumes);
  const isMounted = writers.some((container) => listMounts(pod, container).some(({ volume }) => isPersistent(volume)));
  return !isMounted && isIntact(pod) && hasDataStorePort(effect.cluster, owner.namespace, pod)
    ? warn(`${nameResource(owner)} has the port of a data store and no volume, so replacing a pod may delete its data`)
    : [];
}

function checkTasks({ cluster }: PlanEffect, { type, resource, field }: Effect): Objection[] {
  const shrinks = field?.schema === 'spec.desiredCount' && Number(field.after) < Number(field.before);
  const endsTasks = type === 'restart' || field?.schema === 'spec.taskDefinition' || shrinks;
  const view = endsTasks && resource.kind === awsKinds.service ? findAwsView(cluster, resource) : undefined;
  return view && isViewOf(view, 'service') ? warnOfLostFiles(cluster, resource, view.state.temporaryVolumes ?? []) : [];
}

/** Warns of each writable volume that a plan discards, unless the team has declared it disposable. */
export const ephemeralData: SafetyRule = {
  id: 'ephemeral-data',
  check: (effect) => [
    ...listDiscardedPods(effect).flatMap((discarded) => checkPod(effect, discarded)),
    ...effect.effects.flatMap((item) => checkTasks(effect, item)),
  ],
};
