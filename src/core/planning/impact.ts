import { Deployment, type KubeObject, type PodTemplate } from '../../contracts/kubernetes/core.ts';
import type { FieldChange } from '../../contracts/remediation/step.ts';
import type { Write } from '../actions/action.ts';
import { applyChanges } from '../actions/edit.ts';
import { listItems } from '../actions/workloads/workload.ts';
import { isJsonEqual } from '../common/json.ts';
import { asRecord } from '../model/cluster-state/parse.ts';
import { normalizeWorkload } from '../model/workloads/normalize.ts';

/** Lists the workloads that the writes patch, before and after the change. */
function listChangedWorkloads(
  writes: readonly Write[],
): { before: Deployment; after: Deployment; changes: FieldChange[] }[] {
  return writes.flatMap((write) => {
    if (write.verb !== 'patch') return [];
    const before = normalizeWorkload(write.object);
    const after = normalizeWorkload(applyChanges(write.object, write.changes));
    return 'value' in before && 'value' in after
      ? [{ before: before.value, after: after.value, changes: write.changes }]
      : [];
  });
}

/** Warns about downtime and downgrades in the rollouts that the writes start. */
export const listRolloutWarnings = (writes: readonly Write[], cause: string): string[] =>
  listChangedWorkloads(writes)
    .filter(({ changes }) => changes.some(({ path }) => /^\/spec\/(?:template|strategy)/.test(path)))
    .flatMap(({ after, changes }) => [getDowntimeWarning(after), getDowngradeWarning(after, changes, cause)])
    .filter((warning) => warning !== undefined);

/** Converts `maxUnavailable` to a pod count. Kubernetes rounds percentages down. */
function resolveMaxUnavailable(maxUnavailable: unknown, replicas: number): number {
  const percent = /^(\d{1,3})%$/.exec(String(maxUnavailable))?.[1];
  return percent === undefined ? Number(maxUnavailable ?? 0) : Math.floor((Number(percent) * replicas) / 100);
}

/** Returns a warning if the workload's strategy terminates all pods before starting a new one. */
function getDowntimeWarning({ kind, metadata, spec }: Deployment): string | undefined {
  const strategy = asRecord(spec.strategy);
  const replicas = spec.replicas ?? 1;
  const stopsAllPods =
    (kind === 'StatefulSet' && replicas === 1) ||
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
function getDowngradeWarning({ spec }: Deployment, changes: readonly FieldChange[], cause: string): string | undefined {
  // An image that was never pulled cannot have written data.
  if (/^pod\.(?:image|registry)-/.test(cause)) return undefined;
  const { volumes } = spec.template.spec;
  const hasPvc =
    spec.volumeClaimTemplates !== undefined ||
    listItems(volumes).some((volume) => volume.persistentVolumeClaim !== undefined);
  const changesImage = changes.some(({ path }) => /\/(?:image|containers)$/.test(path));
  return hasPvc && changesImage
    ? 'The workload stores data on a volume. Make sure that the earlier image can read data written by the current one.'
    : undefined;
}
