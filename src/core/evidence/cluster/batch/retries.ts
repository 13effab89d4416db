import type { KubeObject, Pod } from '../../../../contracts/kubernetes/core.ts';
import type { ClusterState } from '../../types.ts';
import { findTrueCondition } from '../workloads/jobs.ts';
import { normalizeWorkload } from '../workloads/normalize.ts';
import { getApplicationKey } from '../workloads/template-diff.ts';

/** Name suffixes that are typical of reruns: counters, timestamps, commit hashes and generated characters. */
const rerunSuffix = /[-_.](?:v?\d{1,17}|[0-9a-f]{7,40}|retry|rerun|again|new|fixed|[bcdfghjklmnpqrstvwxz2-9]{5})$/;
const getBaseName = (name: string): string => name.replace(rerunSuffix, '');

/** Whether a failed Job was later rerun successfully under a similar name. The failed Job is rarely deleted. */
export function hasSuccessfulRerun(cluster: ClusterState, job: KubeObject): boolean {
  const failedAt = findTrueCondition(job, 'Failed')?.lastTransitionTime;
  const listed = failedAt === undefined ? undefined : cluster.list('Job', job.metadata.namespace);
  if (listed?.is !== 'found') return false;
  const { name } = job.metadata;
  return listed.objects.some((other) => {
    const completedAt = findTrueCondition(other, 'Complete')?.lastTransitionTime;
    if (completedAt === undefined || other.metadata.name === name || String(completedAt) < String(failedAt))
      return false;
    const hasSameBaseName = [getBaseName(name), name].includes(getBaseName(other.metadata.name));
    return hasSameBaseName && getJobSignature(other) === getJobSignature(job);
  });
}

function getJobSignature(job: KubeObject): string {
  const parsed = normalizeWorkload(job);
  return 'value' in parsed ? getApplicationKey(parsed.value.spec.template) : '';
}

/** Task schedulers label a pod with at least its task and its run. */
const minSharedLabels = 2;

/** Whether a later pod completed the same task. Task schedulers create bare pods and retry with a new one. */
export function hasSuccessfulRetry(failed: Pod, pods: readonly Pod[]): boolean {
  if (failed.status?.phase !== 'Failed') return false;
  const labels = Object.entries(failed.metadata.labels ?? {});
  const signature = getApplicationKey(failed);
  return pods.some(
    (other) =>
      other.status?.phase === 'Succeeded' &&
      other.metadata.namespace === failed.metadata.namespace &&
      (other.metadata.creationTimestamp ?? '') > (failed.metadata.creationTimestamp ?? '') &&
      labels.filter(([key, value]) => other.metadata.labels?.[key] === value).length >= minSharedLabels &&
      getApplicationKey(other) === signature,
  );
}
