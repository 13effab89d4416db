// Kubernetes generates name suffixes without vowels, y, 0, 1 or 3.
const suffix = '[bcdfghjklmnpqrstvwxz2456789]{5}';
// A pod template hash is a decimal 32-bit number with its digits mapped to ten of those characters. Other controllers
// use hexadecimal; requiring a digit excludes words such as "facade".
const templateHash = '(?:[4-9bcdf]{6,10}|(?=[a-f]*\\d)[0-9a-f]{8,10})';

const replicaSetPattern = new RegExp(`^(.+)-${templateHash}$`);
// After a template hash, any five characters are accepted as the suffix.
const replicaSetPodPattern = new RegExp(`^(.+)-${templateHash}-[a-z0-9]{5}$`);
// CronJobs append epoch minutes or seconds to Job names. Kubernetes before 1.9 also used decimal template hashes.
const cronJobPattern = /^(.+)-\d{8,10}$/;
const cronJobPodPattern = /^(.+)-\d{8,10}-[a-z0-9]{5}$/;
const ordinalPattern = /^(.+)-\d{1,4}$/;
const generatedPattern = new RegExp(`^(.+)-${suffix}$`);

/** The API server truncates the base of a generated name to fit this length. */
const maxPodNameLength = 63;

/**
 * Infers the Deployment, CronJob, StatefulSet, DaemonSet or Job name from a pod name. Other names are returned
 * unchanged.
 *
 * Only one suffix is removed: `api-v2-7d9c6b5f4-x2x8k` becomes `api-v2`. A bare pod whose name looks generated, such as
 * `proxy-https`, is misidentified.
 *
 * @param node - The node name, which static pods have as their suffix.
 * @returns Undefined if the name was truncated.
 */
export function inferWorkloadName(pod: string, node?: string): string | undefined {
  if (node && pod.endsWith(`-${node}`)) return pod.slice(0, -node.length - 1) || undefined;
  for (const pattern of [replicaSetPodPattern, cronJobPodPattern, generatedPattern, ordinalPattern]) {
    const name = pattern.exec(pod)?.[1];
    if (name !== undefined) return name;
  }
  return pod.length >= maxPodNameLength ? undefined : pod;
}

/** Removes the template hash from a ReplicaSet name, if it has one. */
export const inferDeploymentName = (replicaSet: string): string =>
  replicaSetPattern.exec(replicaSet)?.[1] ?? replicaSet;

/** Removes the schedule timestamp from a Job name, if it has one. */
export const inferCronJobName = (job: string): string => cronJobPattern.exec(job)?.[1] ?? job;

/** Removes only an unambiguous pod suffix. Use it for fields that usually contain a workload name. */
export const stripPodSuffix = (name: string): string =>
  replicaSetPodPattern.exec(name)?.[1] ?? cronJobPodPattern.exec(name)?.[1] ?? name;

/** Infers the name of the workload that has created an object, if the object is of a kind that workloads create. */
export function inferOwnerName({ kind, name }: { kind: string; name: string }): string | undefined {
  if (kind === 'Pod') return inferWorkloadName(name);
  if (kind === 'Job') return inferCronJobName(name);
  return kind === 'ReplicaSet' ? inferDeploymentName(name) : undefined;
}
