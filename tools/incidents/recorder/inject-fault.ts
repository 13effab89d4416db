import type { V1Pod } from '@kubernetes/client-node';
import type { KubeObject } from '../../../src/contracts/kubernetes/core.ts';
import { runningPod } from '../kubelet/behaviors.ts';
import { expandPlaceholders } from '../kubelet/pod-status.ts';
import { createEvent, simulatePod } from '../kubelet/simulate.ts';
import { getObjectPath, parseObjectRef } from '../object-ref.ts';
import type { Change, PodRule, Scenario } from '../scenario.ts';
import { applyChange } from './changes.ts';
import { instanceAnnotation } from './dump.ts';
import type { RecordingEnvironment } from './environment.ts';
import { type InstalledInstance, startOfCurrentSecond } from './install.ts';
import type { AppInstance } from './instance.ts';
import { listObjects, waitUntilSettled } from './settle.ts';

/** An application instance after fault injection. Times are epoch milliseconds. */
export interface FaultedInstance extends InstalledInstance {
  /** Container logs keyed by `namespace/pod/container`, including the instance suffix. */
  logs: Map<string, string>;
  injectedAt: number;
  observedAt: number;
}
/** The executable part of a scenario. */
type Script = Omit<Scenario, 'slug' | 'description' | 'answer'>;

/** Applies a scenario to a healthy instance and waits for the controllers to settle. */
export async function injectFault(
  environment: RecordingEnvironment,
  script: Script,
  installed: InstalledInstance,
): Promise<FaultedInstance> {
  const { admin } = environment;
  const { instance } = installed;
  const logs = new Map<string, string>();
  // Kubernetes timestamps have one-second resolution. Make sure that installation and fault get different ones.
  await new Promise((resolve) => setTimeout(resolve, 1100));
  const injectedAt = startOfCurrentSecond();
  const rules = (script.pods ?? []).map((item) => instance.addSuffix(item));
  const newPodRules = rules.filter((item) => item.select === 'new');
  const existingPodRules = rules.filter((item) => item.select !== 'new');
  const simulatedWorkloads = new Set(newPodRules.map((item) => item.target));
  const matchCounts = new Map<PodRule, number>();
  const applyRules = async (pod: V1Pod, candidates: readonly PodRule[]): Promise<void> => {
    const found = candidates.find(
      (item) => matchesPod(item, pod) && (matchCounts.get(item) ?? 0) < (item.limit ?? Infinity),
    );
    if (found) matchCounts.set(found, (matchCounts.get(found) ?? 0) + 1);
    // Without a matching rule, existing pods are unchanged and new pods start normally.
    else if (candidates === existingPodRules) return;
    const { behavior = runningPod() } = found ?? {};
    await simulatePod(admin, pod, behavior);
    const container = (behavior.init ? pod.spec?.initContainers : pod.spec?.containers)?.find(
      (item) => behavior.container === undefined || item.name === behavior.container,
    );
    if (container === undefined) return;
    const key = `${pod.metadata?.namespace}/${pod.metadata?.name}/${container.name}`;
    const text = (lines: readonly string[]) =>
      lines.map((line) => `${expandPlaceholders(line, pod, container)}\n`).join('');
    if (behavior.log) logs.set(key, text(behavior.log));
    if (behavior.previousLog) logs.set(`${key}.previous`, text(behavior.previousLog));
  };
  for (const item of script.changes ?? [])
    if ('settle' in item) await waitUntilSettled(environment, instance, (pod) => applyRules(pod, newPodRules));
    else await applyChange(admin, tagWithInstance(instance.addSuffix(item), instance), simulatedWorkloads);
  await waitUntilSettled(environment, instance, (pod) => applyRules(pod, newPodRules));
  if (existingPodRules.length > 0) {
    const pods = (await listObjects(admin, 'Pod', instance.namespaces)) as unknown as V1Pod[];
    for (const pod of pods.sort((a, b) => ((a.metadata?.name ?? '') < (b.metadata?.name ?? '') ? -1 : 1)))
      await applyRules(pod, existingPodRules);
  }
  for (const [index, item] of (script.events ?? []).map((template) => instance.addSuffix(template)).entries()) {
    const { target, ...event } = item;
    await createEvent(admin, await resolveInvolvedObject(environment, target), event, index);
  }
  await waitUntilSettled(environment, instance, (pod) => applyRules(pod, newPodRules));
  return { ...installed, logs, injectedAt, observedAt: Date.now() };
}

/** Annotates a new cluster-scoped object so that recordings of other instances exclude it. */
function tagWithInstance(change: Exclude<Change, { settle: true }>, { suffix }: AppInstance): typeof change {
  if (!('create' in change) || change.create.metadata.namespace !== undefined) return change;
  const { metadata } = change.create;
  return { create: { ...change.create, metadata: { ...metadata, annotations: { [instanceAnnotation]: suffix } } } };
}

/**
 * Resolves the subject of an event, which need not exist. A ReplicaSet can be referenced by the name of its Deployment,
 * which selects the newest one.
 */
async function resolveInvolvedObject({ admin }: RecordingEnvironment, target: string) {
  const { kind, name, namespace } = parseObjectRef(target);
  const reply = await admin('GET', getObjectPath(target));
  let found = reply.code === 200 ? (JSON.parse(reply.text) as KubeObject) : undefined;
  if (found === undefined && kind === 'ReplicaSet') {
    const replicaSets = await listObjects(admin, kind, [namespace]);
    const createdAt = (replicaSet: KubeObject) => replicaSet.metadata.creationTimestamp ?? '';
    found = replicaSets
      .filter((replicaSet) => replicaSet.metadata.ownerReferences?.[0]?.name === name)
      .sort((a, b) => (createdAt(a) < createdAt(b) ? 1 : -1))[0];
  }
  const uid = found?.metadata.uid;
  return { kind, name: found?.metadata.name ?? name, ...(namespace && { namespace }), ...(uid && { uid }) };
}

/** Whether a rule selects the pod, either directly or through its owner. */
function matchesPod({ target, node }: PodRule, pod: V1Pod): boolean {
  const { kind, namespace, name } = parseObjectRef(target);
  if (pod.metadata?.namespace !== namespace || (node !== undefined && pod.spec?.nodeName !== node)) return false;
  const podName = pod.metadata?.name ?? '';
  if (kind === 'Pod') return podName === name;
  const owner = pod.metadata?.ownerReferences?.[0];
  if (kind !== 'Deployment') return owner?.kind === kind && owner.name === name;
  return owner?.kind === 'ReplicaSet' && owner.name.replace(/-[^-]+$/, '') === name;
}
