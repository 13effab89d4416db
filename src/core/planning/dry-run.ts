import { applyPatch, createPatch } from 'rfc6902';
import { MendgateError, toMendgateError } from '../../contracts/common/errors.ts';
import { Deployment, type KubeObject, type PodTemplate } from '../../contracts/kubernetes/core.ts';
import type { PatchStep } from '../../contracts/remediation/step.ts';
import { isPatchApplied, passesPatchTests } from '../actions/patch.ts';
import { resolveMaxUnavailable } from '../actions/workloads/workload.ts';
import { parseAdmissionError } from '../evidence/cluster/admission/rejection-messages.ts';
import { asRecord } from '../evidence/state/parse.ts';
import { getValueAt, isJsonEqual, parsePointer } from '../platform/common/json.ts';
import type { Cluster } from '../platform/ports/cluster.ts';

/**
 * Builds a Pod from a workload's template, to check it against Pod Security, quotas and LimitRanges. Use it only in a
 * dry run: it has no owner and would be orphaned.
 */
export function buildPodFromTemplate(workload: KubeObject, name: string): KubeObject {
  const path = workload.kind === 'CronJob' ? ['spec', 'jobTemplate', 'spec', 'template'] : ['spec', 'template'];
  const template = getValueAt(workload, path);
  const spec = getValueAt(workload, [...path, 'spec']);
  if (!template.found || !spec.found)
    throw new MendgateError(
      'Internal',
      `${workload.kind} has no pod template`,
      'Pass a workload that has spec.template.',
    );
  const metadata: KubeObject['metadata'] = { name };
  if (workload.metadata.namespace !== undefined) metadata.namespace = workload.metadata.namespace;
  for (const field of ['labels', 'annotations'] as const) {
    const map = getValueAt(template.value, ['metadata', field]);
    if (map.found && map.value !== null) metadata[field] = structuredClone(map.value) as Record<string, string>;
  }
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata,
    spec: addClaimVolumes(asRecord(structuredClone(spec.value)), workload),
  };
}

/** Adds the volumes that the StatefulSet controller would, because containers mount them. */
function addClaimVolumes(podSpec: Record<string, unknown>, workload: KubeObject): Record<string, unknown> {
  const { volumeClaimTemplates } = asRecord(workload.spec);
  if (!Array.isArray(volumeClaimTemplates)) return podSpec;
  const names = volumeClaimTemplates.map((pvc) => asRecord(asRecord(pvc).metadata).name);
  const declared = Array.isArray(podSpec.volumes) ? podSpec.volumes : [];
  const volumes = [
    ...names.map((name) => ({ name, persistentVolumeClaim: { claimName: `${name}-${workload.metadata.name}-0` } })),
    ...declared.filter((volume) => !names.includes(asRecord(volume).name)),
  ];
  return { ...podSpec, volumes };
}

/**
 * Dry-runs the creation of a pod from a workload's template. An exceeded quota is only a warning if the rollout would
 * remove an equivalent pod first.
 */
export async function dryRunPod(
  cluster: Cluster,
  pod: { workload: KubeObject; replaces: KubeObject; name: string },
  options: { dryRun: boolean; manager: string },
): Promise<{ warnings: string[] }> {
  try {
    return await cluster.create(buildPodFromTemplate(pod.workload, pod.name), { ...options, dryRun: true });
  } catch (thrown) {
    const { message } = toMendgateError(thrown);
    if (parseAdmissionError(message)?.is !== 'quota-exceeded' || !canRollOutWithinQuota(pod.replaces, pod.workload))
      throw thrown;
    return { warnings: [`a ResourceQuota is full: a new pod can start only after an old one terminates (${message})`] };
  }
}

/**
 * Whether a rollout can proceed under a full quota because a pod with the same resources is removed first. That is the
 * case if a stuck rollout left a surge pod or the strategy allows unavailable pods.
 */
function canRollOutWithinQuota(before: KubeObject, after: KubeObject): boolean {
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
 * Validates a rollback by applying it in memory to the dry-run result and checking that every changed field is
 * restored. Fails if defaulting or a mutating webhook altered the patched values.
 */
export function validateRollback(
  operation: PatchStep,
  original: KubeObject,
  dryRunResult: KubeObject,
): { ok: boolean; message: string } {
  if (original.metadata.uid !== operation.uid || dryRunResult.metadata.uid !== operation.uid)
    return {
      ok: false,
      message: 'The object was recreated after the plan was built. Create a new plan.',
    };
  if (!passesPatchTests(original, operation.patch))
    return { ok: false, message: 'A target field changed after the plan was built. Create a new plan.' };
  const altered = operation.changes.find(({ path, after }) => !hasValueAt(dryRunResult, path, after));
  if (altered !== undefined)
    return {
      ok: false,
      message: `Defaulting or a mutating webhook would change the value at ${altered.path}, so the rollback would fail.`,
    };
  if (!passesPatchTests(dryRunResult, operation.inverse))
    return {
      ok: false,
      message:
        'The API server would modify the parent of a changed field, so the rollback would fail its conflict check.',
    };
  const restored = structuredClone(dryRunResult);
  const failed = applyPatch(restored, operation.inverse).find((error) => error !== null);
  if (failed) return { ok: false, message: `The rollback cannot be applied to the dry-run result: ${failed.name}.` };
  const mismatch = operation.changes.find(({ path, before }) => !hasValueAt(restored, path, before));
  if (
    mismatch !== undefined ||
    !isPatchApplied(restored, operation, 'rollback') ||
    !passesPatchTests(restored, operation.patch)
  )
    return { ok: false, message: `The rollback would not restore ${mismatch?.path ?? 'a changed field'}.` };
  const otherPaths = createPatch(original.spec ?? {}, restored.spec ?? {}).map((op) => `/spec${op.path}`);
  const fields = `${operation.changes.length} changed ${operation.changes.length === 1 ? 'field' : 'fields'}`;
  if (otherPaths.length === 0)
    return { ok: true, message: `The rollback restores ${fields}, and the spec then matches the original.` };
  const sample = otherPaths.slice(0, 3).join(', ');
  return {
    ok: true,
    message: `The rollback restores ${fields}. The API server also changes ${sample}${otherPaths.length > 3 ? ` and ${otherPaths.length - 3} more` : ''}, which is not reverted.`,
  };
}

function hasValueAt(object: KubeObject, path: string, expected: unknown): boolean {
  const current = getValueAt(object, parsePointer(path) ?? []);
  return expected === undefined ? !current.found : current.found && isJsonEqual(current.value, expected);
}
