import type { KubeObject } from '../../../src/contracts/kubernetes/core.ts';

interface Condition {
  type: string;
  status: string;
  reason: string;
  message?: string;
  lastUpdateTime?: string;
  lastTransitionTime?: string;
}

/**
 * Sets ProgressDeadlineExceeded on a Deployment whose deadline has passed in simulated time.
 *
 * @see pkg/controller/deployment/progress.go in kubernetes/kubernetes.
 */
export function applyProgressDeadline(object: KubeObject, at: number): KubeObject {
  if (object.kind !== 'Deployment') return object;
  const { spec, status } = object as KubeObject & {
    spec: { progressDeadlineSeconds?: number; paused?: boolean };
    status?: { conditions?: Condition[] };
  };
  const progress = status?.conditions?.find((condition) => condition.type === 'Progressing');
  const since = Date.parse(progress?.lastUpdateTime ?? '');
  const deadline = since + (spec.progressDeadlineSeconds ?? 600) * 1000;
  if (progress?.status !== 'True' || progress.reason === 'NewReplicaSetAvailable' || spec.paused || !(deadline < at))
    return object;
  const expiredAt = `${new Date(deadline).toISOString().slice(0, 19)}Z`;
  const replicaSet = /"[^"]+"/.exec(progress.message ?? '')?.[0] ?? `"${object.metadata.name}"`;
  const expired: Condition = {
    ...progress,
    status: 'False',
    reason: 'ProgressDeadlineExceeded',
    message: `ReplicaSet ${replicaSet} has timed out progressing.`,
    lastUpdateTime: expiredAt,
    lastTransitionTime: expiredAt,
  };
  const conditions = status?.conditions?.map((condition) => (condition === progress ? expired : condition));
  return { ...object, status: { ...status, conditions } };
}

/** The real times of a recording (epoch milliseconds) and the simulated times they map to. */
export interface Timeline {
  installedAt: number;
  injectedAt: number;
  observedAt: number;
  /** The simulated observation time. */
  at: number;
  minutes: number;
}

const dayMs = 86_400_000;
/** Subtracted from timestamps that a scenario writes, to distinguish them from those the control plane writes. */
export const backdateOffsetMs = 3650 * dayMs;

/**
 * Returns a function that maps real time to simulated time. Installation moves to nine days before the observation and
 * fault injection to `minutes` before it. Backdated timestamps keep their intended age.
 */
export const createTimeMapper =
  ({ installedAt, injectedAt, observedAt, at, minutes }: Timeline) =>
  (real: number): number => {
    if (real < installedAt - backdateOffsetMs / 2) return at - (observedAt - backdateOffsetMs - real);
    if (real < installedAt) return at - 9 * dayMs;
    if (real < injectedAt) return at - 9 * dayMs + (real - installedAt);
    return Math.min(at, at - minutes * 60_000 + (real - injectedAt));
  };

const timestampPattern = /(?<=")20\d\d-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z(?=")/g;
/** Maps every timestamp in JSON text, keeping its second or microsecond format. */
export function rewriteTimestamps(text: string, mapTime: (real: number) => number): string {
  return text.replace(timestampPattern, (timestamp, fraction: string | undefined) => {
    const iso = new Date(mapTime(Date.parse(timestamp))).toISOString();
    return fraction === undefined ? `${iso.slice(0, 19)}Z` : `${iso.slice(0, 23)}000Z`;
  });
}
