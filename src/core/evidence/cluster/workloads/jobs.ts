import type { Instant } from '../../../../contracts/common/time.ts';
import type { KubeObject, Pod } from '../../../../contracts/kubernetes/core.ts';
import { compareStrings } from '../../state/cluster-state.ts';
import { crashLoopSeconds } from '../pods/health.ts';
import { ageSeconds, isReady, listContainers } from '../pods/pod-state.ts';

/** Returns the condition of this type if its status is `True`. */
export const findTrueCondition = (job: KubeObject, type: string): { lastTransitionTime?: unknown } | undefined => {
  const { conditions } = (job.status ?? {}) as { conditions?: unknown };
  return Array.isArray(conditions)
    ? conditions.find(
        (condition: { type?: unknown; status?: unknown } | null) =>
          condition?.type === type && condition.status === 'True',
      )
    : undefined;
};
/** Whether a Job has completed or is suspended. */
export const isCompleteOrSuspended = (job: KubeObject): boolean =>
  findTrueCondition(job, 'Complete') !== undefined || findTrueCondition(job, 'Suspended') !== undefined;

/** The age after which a failed Job or pod is no longer reported. */
export const staleFailureSeconds = 86_400;
/** Whether a Job failed more than a day ago and is only awaiting cleanup. */
export const isStaleFailedJob = (job: KubeObject, at: Instant): boolean =>
  (ageSeconds(findTrueCondition(job, 'Failed')?.lastTransitionTime, at) ?? 0) > staleFailureSeconds;

/**
 * Whether a ready pod has replaced a Job's failed pods. Repeated failures that include a recent one count as a crash
 * loop, even if a pod is currently ready.
 */
export const isRetryHealthy = (active: readonly Pod[], failed: readonly Pod[], at: Instant): boolean =>
  active.some(isReady) && (failed.length < 2 || failed.every((pod) => isOutsideCrashLoopWindow(pod, at)));
const isOutsideCrashLoopWindow = (pod: Pod, at: Instant): boolean =>
  listContainers(pod).every(
    ({ status }) => (ageSeconds(status.state?.terminated?.finishedAt, at) ?? 0) > crashLoopSeconds,
  );

/** Lists the Jobs owned by a CronJob, newest first. */
export const listCronJobRuns = (cronJob: KubeObject, jobs: readonly KubeObject[]): KubeObject[] =>
  jobs
    .filter((job) =>
      (job.metadata.ownerReferences ?? []).some(
        (owner) => owner.kind === 'CronJob' && owner.name === cronJob.metadata.name,
      ),
    )
    .filter((job) => job.metadata.namespace === cronJob.metadata.namespace)
    .sort(
      (a, b) =>
        compareStrings(b.metadata.creationTimestamp ?? '', a.metadata.creationTimestamp ?? '') ||
        compareStrings(b.metadata.name, a.metadata.name),
    );
