// Pods that would be replaced by pods that cannot start.
import type { Kind, Pod, PodTemplate } from '../../../../contracts/kubernetes/core.ts';
import { listConfigReferences, parseMissingObject } from '../../../evidence/cluster/configuration/references.ts';
import { isReady, listContainers } from '../../../evidence/cluster/pods/pod-state.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import { isJsonEqual } from '../../../platform/common/json.ts';
import { listAllContainers, listItems } from '../../workloads/workload.ts';
import { formatPod, listSiblings, type PlanEffect, type WorkloadChange } from '../effect.ts';
import { adviseAgainst, type Objection, refuse, type SafetyRule } from '../rule.ts';
import { countStoppedFirst } from './capacity.ts';

/** Lists what a template needs and the cluster lacks. Secrets are never read, so they are not checked. */
export function listMissing(
  get: PlanEffect['getAfter'],
  namespace: string | undefined,
  template: PodTemplate,
): string[] {
  const keys = listConfigReferences(template).flatMap(({ kind, name, key, container }) => {
    const found = kind === 'ConfigMap' ? get({ kind, namespace, name }) : undefined;
    if (found?.is === 'absent') return [`ConfigMap ${name}`];
    // Check keys only for environment variables. Volumes can use `binaryData`, which is not collected.
    if (found?.is !== 'found' || key === undefined || container === undefined) return [];
    return Object.hasOwn(found.object.data ?? {}, key) ? [] : [`key ${key} of ConfigMap ${name}`];
  });
  const { serviceAccountName, priorityClassName, volumes } = template.spec;
  const describe = (kind: Kind, name: unknown, label: string = kind) =>
    typeof name === 'string' &&
    name !== '' &&
    get({ kind, name, ...(kind !== 'PriorityClass' && { namespace }) }).is === 'absent'
      ? [`${label} ${name}`]
      : [];
  return [
    ...keys,
    ...(serviceAccountName === 'default' ? [] : describe('ServiceAccount', serviceAccountName)),
    ...(String(priorityClassName).startsWith('system-') ? [] : describe('PriorityClass', priorityClassName)),
    ...listItems(volumes).flatMap(({ persistentVolumeClaim }) =>
      describe('PersistentVolumeClaim', asRecord(persistentVolumeClaim).claimName, 'PVC'),
    ),
  ];
}

/** Finds what keeps one of the pods from starting, and would keep a new pod of the template from starting too. */
function findStartFailure(pods: readonly Pod[], template: PodTemplate): string | undefined {
  for (const { pod, spec, status } of pods.flatMap(listContainers)) {
    const { reason = '', message = '' } = status.state?.waiting ?? {};
    const next = listAllContainers(template).find(({ name }) => name === spec.name);
    const hasNewSecret = listItems(template.spec.imagePullSecrets).some(
      ({ name }) => !listItems(pod.spec.imagePullSecrets).some((used) => used.name === name),
    );
    const isSamePull = next?.image === spec.image && isJsonEqual(next?.imagePullPolicy, spec.imagePullPolicy);
    if (/ImagePull|InvalidImageName|ErrImageNeverPull/.test(reason) && isSamePull && !hasNewSecret)
      return `image ${spec.image}, which cannot be pulled`;
    const { kind, name, key } = parseMissingObject(message) ?? {};
    const isNeeded = listConfigReferences(template).some(
      (item) => item.kind === kind && item.name === name && (key === undefined || item.key === key),
    );
    if (kind === 'Secret' && isNeeded) return `${key ? `key ${key} of ` : ''}Secret ${name}, which does not exist`;
  }
  return undefined;
}

function findObstacle({ getAfter }: PlanEffect, namespace: string | undefined, template: PodTemplate, pods: Pod[]) {
  const [missing] = listMissing(getAfter, namespace, template);
  return missing === undefined ? findStartFailure(pods, template) : `${missing}, which does not exist`;
}

function checkRollout(effect: PlanEffect, change: WorkloadChange): Objection[] {
  const { name, before, after, restored, pods } = change;
  const { namespace } = before.metadata;
  const missing = listMissing(effect.getAfter, namespace, after.spec.template);
  if (restored !== undefined && missing[0] !== undefined)
    return refuse(`revision ${restored.number} needs ${missing[0]}, which no longer exists`);
  const known = listMissing(effect.cluster.get, namespace, before.spec.template);
  const added = missing.find((item) => !known.includes(item));
  if (added !== undefined) return refuse(`the new pods of ${name} would need ${added}, which does not exist`);
  const obstacle = countStoppedFirst(change) > 0 && findObstacle(effect, namespace, after.spec.template, pods);
  return obstacle
    ? adviseAgainst(`the rollout would stop a ready pod of ${name}, and its replacement needs ${obstacle}`)
    : [];
}

/** Refuses a template that refers to something missing, and keeps a ready pod that could not be started again. */
export const replacement: SafetyRule = {
  id: 'replacement',
  check: (effect) => [
    ...effect.workloads.flatMap((change) => checkRollout(effect, change)),
    ...effect.removed.filter(isReady).flatMap((pod) => {
      const obstacle = findObstacle(effect, pod.metadata.namespace, pod, listSiblings(effect.cluster, pod));
      return obstacle ? adviseAgainst(`${formatPod(pod)} is ready, and its replacement needs ${obstacle}`) : [];
    }),
  ],
};
