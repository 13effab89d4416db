// Changes that take away pods or endpoints that still serve.

import type { Deployment, Pod } from '../../../../contracts/kubernetes/core.ts';
import { getRepository } from '../../../../shared/kubernetes/image.ts';
import { getPodOwner } from '../../../evidence/cluster/nodes/node-pods.ts';
import { isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import { isDeletingPvcs } from '../../../evidence/cluster/storage/pvcs.ts';
import { isBarePod } from '../../../evidence/cluster/workloads/ownership.ts';
import { toTarget } from '../../../evidence/finding.ts';
import { toTargetKey } from '../../../evidence/format.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import { resolveMaxUnavailable } from '../../workloads/workload.ts';
import { listAutoscaledWorkloads } from '../autoscaled.ts';
import { findObject, listLastReadyPods, listSiblings, type PlanEffect, type WorkloadChange } from '../effect.ts';
import { adviseAgainst, confirmDanger, type Objection, type SafetyRule, warn } from '../rule.ts';

const getReplicas = ({ spec }: Deployment): number => spec.replicas ?? 1;

/** Returns how many ready pods a rollout stops before any new pod is ready. */
export function countStoppedFirst({ after, replaced, pods }: WorkloadChange): number {
  const ready = replaced.filter(isReady).length;
  const strategy = asRecord(after.spec.strategy);
  if (after.kind === 'StatefulSet' || after.kind === 'DaemonSet') return Math.min(1, ready);
  if (strategy.type === 'Recreate') return ready;
  const replicas = getReplicas(after);
  const minimum = replicas - resolveMaxUnavailable(asRecord(strategy.rollingUpdate).maxUnavailable, replicas);
  return Math.max(0, Math.min(ready, pods.filter(isReady).length - minimum));
}

const listOwners = (pods: readonly Pod[]): string => [...new Set(pods.map((pod) => getPodOwner(pod).name))].join(', ');

const downtime: SafetyRule = {
  id: 'downtime',
  check(effect) {
    const last = listLastReadyPods(effect).filter((pod) => !isBarePod(pod));
    const rollouts = effect.workloads.flatMap((change) => {
      const ready = change.pods.filter(isReady).length;
      if (ready === 0 || countStoppedFirst(change) < ready) return [];
      const pods =
        ready === 1
          ? 'the only ready pod terminates before its replacement starts'
          : `all ${ready} ready pods terminate before the first replacement starts`;
      return warn(`${pods}, so ${change.name} is unavailable during the rollout`);
    });
    return [
      ...(last.length > 0 ? warn(`no pod of ${listOwners(last)} is ready until a new one has started`) : []),
      ...rollouts,
    ];
  },
};

/** Adds the scale-downs that an autoscaler must make after a plan to those that the plan makes itself. */
const withAutoscaling = (effect: PlanEffect): PlanEffect => ({
  ...effect,
  workloads: [...effect.workloads, ...listAutoscaledWorkloads(effect, 'maxReplicas')],
});

const scaleDown: SafetyRule = {
  id: 'scale-down',
  check: (effect) => checkScaleDown(withAutoscaling(effect)),
};

function checkScaleDown({ workloads, effects }: PlanEffect): Objection[] {
  return [
    ...workloads.flatMap(({ name, before, after, pods }) => {
      const [replicas, ready] = [getReplicas(after), pods.filter(isReady).length];
      if (replicas >= getReplicas(before) || replicas >= ready) return [];
      const message = `${name} loses ${ready - replicas} of its ${ready} ready pods`;
      return replicas === 0 ? adviseAgainst(`${message}, and is then unavailable`) : warn(message);
    }),
    ...workloads.flatMap(({ name, before, after }) =>
      getReplicas(after) < getReplicas(before) && isDeletingPvcs(after.spec, 'whenScaled')
        ? confirmDanger(
            `${name} deletes the PVCs of the pods that it removes, so their data is lost for good`,
            toTarget(after),
          )
        : [],
    ),
    ...effects.flatMap(({ resource, field }) =>
      field?.schema.startsWith('spec.persistentVolumeClaimRetentionPolicy.') && field.after === 'Delete'
        ? confirmDanger(
            `${resource.name} would delete its PVCs with its pods, and their data is then lost for good`,
            resource,
          )
        : [],
    ),
    ...effects.flatMap(({ resource, field }) =>
      field?.schema === 'spec.reservedConcurrency' && field.after === '0'
        ? adviseAgainst(`${resource.name} can then not be invoked at all`)
        : [],
    ),
    ...effects.flatMap(({ resource, field }) => {
      const isSize = field?.schema === 'spec.desiredCount' || field?.schema === 'spec.size.desired';
      if (!isSize || !(Number(field.after) < Number(field.before))) return [];
      const message = `${resource.name} shrinks from ${field.before} to ${field.after}`;
      if (field.after === '0') return adviseAgainst(message);
      return field.schema === 'spec.desiredCount'
        ? warn(message)
        : confirmDanger(`${message}, which terminates instances and deletes their disks`, resource);
    }),
  ];
}

const votingServers =
  /(?:^|[/-])(?:etcd|zookeeper|consul|vault|openbao|mongo(?:db)?|cockroach(?:db)?|kafka|redpanda|rabbitmq|nats|galera|xtradb-cluster|sentinel|elasticsearch|opensearch)$/;
const isMember = (pod: Pod): boolean => getPodOwner(pod).kind === 'StatefulSet';
const isKnownVoter = (pod: Pod): boolean =>
  pod.spec.containers.some(({ image }) => votingServers.test(getRepository(image)));

/** Counts the ready members that are down at one time. A StatefulSet shrinks from its highest ordinal. */
function countStoppedMembers({ removed, workloads }: PlanEffect, members: readonly Pod[]): number {
  const change = workloads.find(({ pods }) => pods.some((pod) => members.includes(pod)));
  const isDropped = ({ metadata }: Pod) =>
    change !== undefined &&
    getReplicas(change.after) < getReplicas(change.before) &&
    Number(metadata.name.split('-').at(-1)) >= getReplicas(change.after);
  // A rolling update waits for all members to be ready, so it never takes a second one down.
  return members.filter((pod) => isReady(pod) && (removed.includes(pod) || isDropped(pod))).length;
}

const quorum: SafetyRule = {
  id: 'quorum',
  check(direct) {
    const effect = withAutoscaling(direct);
    const voters = [...effect.removed, ...effect.workloads.flatMap(({ pods }) => pods)].filter(isMember);
    return [...new Map(voters.map((pod) => [toTargetKey(getPodOwner(pod)), pod])).values()].flatMap((pod) => {
      const owner = getPodOwner(pod);
      const members = listSiblings(effect.cluster, pod);
      const size = Number(asRecord(findObject(effect.cluster, owner)[0]?.spec).replicas ?? members.length);
      const stopped = countStoppedMembers(effect, members);
      const left = members.filter(isReady).length - stopped;
      if (size < 2 || stopped === 0 || left > size / 2) return [];
      const message = `${owner.name} would have ${left} of ${size} members ready, which is no quorum`;
      return isKnownVoter(pod) ? adviseAgainst(message) : warn(`${message} if they need one`);
    });
  },
};

/** The rules about the number of pods that serve. */
export const capacityRules = [quorum, downtime, scaleDown];
