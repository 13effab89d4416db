import type { V1CronJob, V1Deployment, V1StatefulSet } from '@kubernetes/client-node';
import * as z from 'zod';

/** The time between two samples of an application. */
export const sampleIntervalMs = 2000;

/** The state of an application at one moment. */
export const Sample = z.strictObject({
  /** Milliseconds since the epoch. */
  at: z.number(),
  /** The end-to-end checks that failed. */
  failed: z.array(z.string()),
  /** The workloads that are not rolled out, as `Kind/name`. */
  stuck: z.array(z.string()),
  /** Container restarts since the installation. */
  restarts: z.int(),
  /** Changes when an object is edited or a pod is replaced. */
  revision: z.string(),
});
export type Sample = z.infer<typeof Sample>;

/** Whether a check failed or a workload was not rolled out. */
export const isBad = ({ failed, stuck }: Sample): boolean => failed.length + stuck.length > 0;

/** Returns the samples from `start` to `end`. */
export const selectSamples = (samples: readonly Sample[], start: number, end = Infinity): Sample[] =>
  samples.filter(({ at }) => at >= start && at <= end);

/** Whether a container restarted between the first and the last sample. */
export const hasRestarts = (samples: readonly Sample[]): boolean => samples[0]?.restarts !== samples.at(-1)?.restarts;

/** A busy machine loses a request now and then. More bad samples than this are a symptom. */
const toleratedSamples = 2;

/** Whether there are samples, at most two of them are bad, and no container restarted. */
export const isHealthy = (samples: readonly Sample[]): boolean =>
  samples.length > toleratedSamples && samples.filter(isBad).length <= toleratedSamples && !hasRestarts(samples);

/** Whether the samples of an application without a fault show that the machine could not keep up. */
export function isOverloaded(reference: readonly Sample[]): boolean {
  const bad = reference.filter(isBad);
  const hasBurst = bad.some(({ at }) => selectSamples(bad, at, at + 120_000).length > toleratedSamples);
  const hasGap = reference.some(({ at }, index) => at - (reference[index - 1]?.at ?? at) > 5 * sampleIntervalMs);
  return hasBurst || hasGap;
}

/** Whether all replicas have the current template and are available, as `kubectl rollout status` requires. */
export function isRolledOut({ metadata, spec, status }: V1Deployment | V1StatefulSet): boolean {
  const counts = [status?.replicas, status?.updatedReplicas, status?.availableReplicas];
  return status?.observedGeneration === metadata?.generation && counts.every((count = 0) => count === spec?.replicas);
}

/** Whether a CronJob that is due every minute has missed at most one run. */
export function isOnSchedule({ metadata, status }: V1CronJob, now: number): boolean {
  return now - new Date(status?.lastSuccessfulTime ?? metadata?.creationTimestamp ?? 0).getTime() < 140_000;
}
