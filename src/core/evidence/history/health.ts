import type { WorkloadHealth } from '../../../contracts/changes/history.ts';
import { addSeconds, type Instant, parseInstant } from '../../../contracts/common/time.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { asRecord } from '../state/parse.ts';

/** The kinds whose status is kept between reads. */
export const kindsWithHealth = ['Deployment', 'StatefulSet', 'DaemonSet', 'Rollout', 'Job'] as const;

/** Summarizes a workload's status. Returns undefined if it has no replicas, and for a Job that has not failed. */
export function getHealth(object: KubeObject): WorkloadHealth | undefined {
  const [spec, status] = [asRecord(object.spec), asRecord(object.status)];
  const hasCondition = (type: string, value: string) =>
    [status.conditions].flat().some((item) => asRecord(item).type === type && asRecord(item).status === value);
  if (object.kind === 'Job') return hasCondition('Failed', 'True') ? 'unhealthy' : undefined;
  const [desired = 0, ready = 0, updated = 0, total = 0] = (
    object.kind === 'DaemonSet'
      ? [status.desiredNumberScheduled, status.numberReady, status.updatedNumberScheduled]
      : [spec.replicas ?? 1, status.readyReplicas, status.updatedReplicas, status.replicas]
  ).map((count) => Number(count ?? 0));
  if (desired === 0) return undefined;
  if (ready < desired || hasCondition('Progressing', 'False')) return 'unhealthy';
  const strategy = asRecord(spec.updateStrategy);
  const isHeldBack = strategy.type === 'OnDelete' || Number(asRecord(strategy.rollingUpdate).partition) > 0;
  return total > desired || (updated < desired && !isHeldBack) ? 'updating' : 'healthy';
}

/** The kubelet resets the backoff of a container that has run for this long. Until then, it may be between two crashes. */
const steadySeconds = 600;

/** Returns from when a workload that has become available again counts as healthy. A new one counts at once. */
export function findSteadyTime({ metadata, status }: KubeObject): Instant | undefined {
  const available = [asRecord(status).conditions].flat().find((item) => asRecord(item).type === 'Available');
  const since = parseInstant(String(asRecord(available).lastTransitionTime));
  const createdAt = parseInstant(metadata.creationTimestamp);
  if (since === undefined || createdAt === undefined || since < addSeconds(createdAt, steadySeconds)) return undefined;
  return addSeconds(since, steadySeconds);
}

/** Whether a workload depends on an object. Returns undefined for a kind that can affect any workload. */
export function isUsedBy(object: KubeObject, workload: KubeObject): boolean | undefined {
  const template = asRecord(asRecord(workload.spec).template);
  const { name } = object.metadata;
  switch (object.kind) {
    case 'ConfigMap':
      return listConfigMapNames(template.spec).includes(name);
    case 'ServiceAccount':
      return (asRecord(template.spec).serviceAccountName ?? 'default') === name;
    case 'Service': {
      const selector = Object.entries(asRecord(asRecord(object.spec).selector));
      const labels = asRecord(asRecord(template.metadata).labels);
      return selector.length > 0 && selector.every(([key, value]) => labels[key] === value);
    }
    default:
      return undefined;
  }
}

/** Lists the ConfigMaps that any part of a value refers to. */
export const listConfigMapNames = (value: unknown): string[] =>
  typeof value === 'object' && value !== null
    ? Object.entries(value).flatMap(([key, child]) =>
        /^configMap(?:Ref|KeyRef)?$/.test(key) ? [String(asRecord(child).name)] : listConfigMapNames(child),
      )
    : [];
