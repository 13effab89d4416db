import { Deployment, type KubeObject, type PodTemplate, Service } from '../../contracts/kubernetes/core.ts';
import type { BlastRadius, FieldChange } from '../../contracts/remediation/plan.ts';
import { asRecord } from '../diagnosis/model/cluster-state/parse.ts';
import { isJsonEqual } from './actions/json.ts';

/** Counts the replicas that a rollout replaces and lists the Services that select them before or after the change. */
export function computeBlastRadius(
  workload: KubeObject & { spec: { replicas?: number | undefined } },
  templates: readonly PodTemplate[],
  objects: readonly KubeObject[],
): BlastRadius {
  const services = objects.flatMap((object) => {
    if (object.kind !== 'Service' || object.metadata.namespace !== workload.metadata.namespace) return [];
    const service = Service.safeParse(object);
    // Assume that an unparsable Service is affected.
    if (!service.success) return [object.metadata.name];
    const selector = Object.entries(service.data.spec.selector ?? {});
    const selectsPods = templates.some(({ metadata }) =>
      selector.every(([key, value]) => metadata?.labels?.[key] === value),
    );
    return selector.length > 0 && selectsPods ? [object.metadata.name] : [];
  });
  // `replicas` defaults to 1.
  return { workloads: 1, replicas: workload.spec.replicas ?? 1, services: [...new Set(services)].sort() };
}

/** Converts `maxUnavailable` to a pod count. Kubernetes rounds percentages down. */
function resolveMaxUnavailable(maxUnavailable: unknown, replicas: number): number {
  const percent = /^(\d{1,3})%$/.exec(String(maxUnavailable))?.[1];
  return percent === undefined ? Number(maxUnavailable ?? 0) : Math.floor((Number(percent) * replicas) / 100);
}

/** Returns a warning if the Deployment's strategy terminates all pods before starting a new one. */
export function getDowntimeWarning({ metadata, spec }: Deployment): string | undefined {
  const strategy = asRecord(spec.strategy);
  const replicas = spec.replicas ?? 1;
  const stopsAllPods =
    strategy.type === 'Recreate' ||
    resolveMaxUnavailable(asRecord(strategy.rollingUpdate).maxUnavailable, replicas) >= replicas;
  if (!stopsAllPods || replicas === 0) return undefined;
  const pods =
    replicas === 1
      ? 'The only pod terminates before its replacement starts'
      : `All ${replicas} pods terminate before the first replacement starts`;
  return `${pods}, so ${metadata.name} is unavailable during the rollout.`;
}

/**
 * Whether a rollout can proceed under a full quota because a pod with the same resources is removed first. That is the
 * case if a stuck rollout left a surge pod or the strategy allows unavailable pods.
 */
export function canRollOutWithinQuota(before: KubeObject, after: KubeObject): boolean {
  const [old, updated] = [Deployment.safeParse(before).data, Deployment.safeParse(after).data];
  if (old === undefined || updated === undefined) return false;
  if (!isJsonEqual(listContainerResources(old.spec.template), listContainerResources(updated.spec.template)))
    return false;
  const desired = old.spec.replicas ?? 1;
  const existing = old.status?.replicas ?? 0;
  const strategy = asRecord(old.spec.strategy);
  const removesOldPodFirst =
    strategy.type === 'Recreate' || resolveMaxUnavailable(asRecord(strategy.rollingUpdate).maxUnavailable, desired) > 0;
  return existing > desired || (existing > 0 && removesOldPodFirst);
}

const listContainerResources = ({ spec }: PodTemplate) =>
  [...spec.containers, ...(spec.initContainers ?? [])].map(({ name, resources }) => ({ name, resources }));

/**
 * Returns a warning if the image of a workload with a PVC changes. An older version may reject or corrupt newer data,
 * which a dry run cannot detect.
 */
export function getDowngradeWarning(
  { spec }: Deployment,
  changes: readonly FieldChange[],
  cause: string,
): string | undefined {
  // An image that was never pulled cannot have written data.
  if (/^pod\.(?:image|registry)-/.test(cause)) return undefined;
  const { volumes } = spec.template.spec;
  const hasPvc =
    Array.isArray(volumes) && volumes.some((volume) => asRecord(volume).persistentVolumeClaim !== undefined);
  const changesImage = changes.some(({ path }) => /\/(?:image|containers)$/.test(path));
  return hasPvc && changesImage
    ? 'The workload stores data on a volume. Make sure that the earlier image can read data written by the current one.'
    : undefined;
}
