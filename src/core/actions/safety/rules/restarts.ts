// A restart is routine only if it changes nothing else: it interrupts no writes, repeats no work and brings no new
// code. The rule `ephemeral-data` checks the files that it deletes.

import type { PodTemplate } from '../../../../contracts/kubernetes/core.ts';
import { isTrusted } from '../../../../contracts/remediation/value-source.ts';
import { parseImage } from '../../../../shared/kubernetes/image.ts';
import { formatResource } from '../../../../views/common/resource.ts';
import { isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import { isSidecar } from '../../../evidence/cluster/scheduling/node-resources.ts';
import { toObjectKey, toTargetKey } from '../../../evidence/format.ts';
import { listAllContainers } from '../../workloads/workload.ts';
import { findWorkloadChange, formatPod, type PlanEffect } from '../effect.ts';
import { type Effect, isFieldEdit } from '../effects/effects.ts';
import { isBoundedIncrease } from '../effects/routine.ts';
import { confirmUnlessTrusted, type Objection, type SafetyRule, showEffect } from '../rule.ts';
import { hasData, isStateful, isStatefulInAws, listEcsContainers, warnOfUnknownData } from './stateful.ts';

const unknownRetries = 'Whether its clients retry their unfinished writes is not known';

/** Kubernetes pulls `latest` for each pod by default, and any other tag if the policy says so. */
function describePulls(containers: readonly Record<string, unknown>[]): string[] {
  return containers.flatMap(({ image, imagePullPolicy }) => {
    const { tag = 'latest', digest } = parseImage(image);
    const isPulled = imagePullPolicy === 'Always' || (tag === 'latest' && imagePullPolicy !== 'Never');
    return image && isPulled && !digest
      ? `image ${image} is pulled again, and its tag may now stand for other code`
      : [];
  });
}

/** Like a Job, an init container does some work and ends. Every new pod repeats that work. */
function describeRepeatedWork({ spec: { initContainers = [] } }: PodTemplate): string[] {
  const names = initContainers.filter((container) => !isSidecar(container)).map(({ name }) => name);
  if (names.length === 0) return [];
  return [
    `init container ${names.join(' and ')} runs again in each new pod, and whether that work is safe to repeat is not known`,
  ];
}

const reportStoredData = ({ resource, source }: Effect): Objection[] =>
  confirmUnlessTrusted(source, `this restarts ${formatResource(resource)}, which stores data. ${unknownRetries}`);

const showAll = ({ source }: Effect, messages: readonly string[]): Objection[] =>
  messages.flatMap((message) => showEffect(source, message));

function checkRestart(plan: PlanEffect, effect: Effect): Objection[] {
  const change = findWorkloadChange(plan, effect.resource);
  if (change === undefined) return effect.step.type === 'aws.change' ? checkRedeployment(plan, effect) : [];
  const { before, after, replaced } = change;
  // Pods that are not ready have no clients, but only a trusted source may restart them without a confirmation.
  const mayInterrupt = replaced.some(isReady) || !isTrusted(effect.source);
  return [
    ...(isStateful(before) && mayInterrupt ? reportStoredData(effect) : []),
    ...showAll(effect, describeRepeatedWork(after.spec.template)),
    ...showAll(effect, describePulls(listAllContainers(after.spec.template))),
  ];
}

function checkRedeployment({ cluster }: PlanEffect, effect: Effect): Objection[] {
  const containers = listEcsContainers(cluster, effect.resource);
  if (containers.length === 0) return warnOfUnknownData(effect.resource);
  return [
    ...(isStatefulInAws(cluster, effect.resource) ? reportStoredData(effect) : []),
    ...showAll(effect, describePulls(containers)),
  ];
}

/** An increase is safe, but it must not be a way to restart a database that serves, or to repeat work. */
function checkIncrease(plan: PlanEffect, effect: Effect): Objection[] {
  const change = findWorkloadChange(plan, effect.resource);
  if (!change?.replaced.some(isReady)) return [];
  return [
    ...(isStateful(change.before) ? reportStoredData(effect) : []),
    ...showAll(effect, describeRepeatedWork(change.after.spec.template)),
  ];
}

function checkRemoval({ removed }: PlanEffect, effect: Effect): Objection[] {
  const pod = removed.find((item) => toObjectKey(item) === toTargetKey(effect.resource));
  if (pod === undefined) return [];
  return showAll(effect, [
    ...(isReady(pod) && hasData(pod) ? [`${formatPod(pod)} stores data. ${unknownRetries}`] : []),
    ...describeRepeatedWork(pod),
    ...describePulls(listAllContainers(pod)),
  ]);
}

/** Says what else happens when a plan restarts a workload or removes a pod. */
export const interruption: SafetyRule = {
  id: 'interruption',
  check: (plan) =>
    plan.effects.flatMap((effect) => {
      if (isFieldEdit(effect)) return isBoundedIncrease(plan, effect) ? checkIncrease(plan, effect) : [];
      return effect.type === 'restart' ? checkRestart(plan, effect) : checkRemoval(plan, effect);
    }),
};
