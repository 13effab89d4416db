import type { Kind, KubeObject, Pod } from '../../../../contracts/kubernetes/core.ts';
import { listEventsByReason } from '../../state/events.ts';
import { parsePods } from '../../state/parse.ts';
import type { ClusterState } from '../../types.ts';
import { ageSeconds } from '../pods/pod-state.ts';
import { inferWorkloadSpec } from './normalize.ts';
import { getController } from './ownership.ts';

const apiVersions: Partial<Record<Kind, string>> = {
  Deployment: 'apps/v1',
  StatefulSet: 'apps/v1',
  DaemonSet: 'apps/v1',
  Job: 'batch/v1',
};
/** A controller's maximum retry back-off, plus a margin. */
const recentSeconds = 1200;
/** Failed pods older than this are only awaiting cleanup. */
const staleSeconds = 86_400;

const cache = new WeakMap<ClusterState['listCacheKey'], Map<string, readonly KubeObject[]>>();

/**
 * Infers workloads of an unlisted kind from their pods and events, using the newest pod as the template.
 *
 * A default cluster dump contains no StatefulSets or Jobs, and some users can list only pods.
 */
export function inferWorkloads(
  cluster: ClusterState,
  kind: Kind,
  namespace: string | undefined,
): readonly KubeObject[] {
  const byKind = cache.get(cluster.listCacheKey) ?? new Map<string, readonly KubeObject[]>();
  cache.set(cluster.listCacheKey, byKind);
  const key = `${kind} ${namespace ?? ''}`;
  const workloads = byKind.get(key) ?? buildInferredWorkloads(cluster, kind, namespace);
  byKind.set(key, workloads);
  return workloads;
}

interface InferredWorkload {
  pods: Pod[];
  /** Set if a pod could not be created, so at least one more replica is desired. */
  hasCreateFailure: boolean;
}

function buildInferredWorkloads(cluster: ClusterState, kind: Kind, namespace: string | undefined): KubeObject[] {
  const apiVersion = apiVersions[kind];
  const listed = cluster.list('Pod', namespace);
  if (apiVersion === undefined || listed.is === 'unknown') return [];
  const owners = new Map<string, InferredWorkload>();
  const getOrCreate = (ownerNamespace: string | undefined, name: string): InferredWorkload => {
    const key = `${ownerNamespace ?? ''}/${name}`;
    const workload = owners.get(key) ?? { pods: [], hasCreateFailure: false };
    owners.set(key, workload);
    return workload;
  };
  for (const pod of parsePods(listed.objects).valid) {
    const name = getOwnerName(pod, kind);
    if (name !== undefined) getOrCreate(pod.metadata.namespace, name).pods.push(pod);
  }
  for (const { metadata, name } of listCreateFailures(cluster, kind, namespace))
    getOrCreate(metadata.namespace, name).hasCreateFailure = true;
  const entries = [...owners].filter(
    ([key, { pods }]) => kind !== 'Job' || (isLatestRun(key, owners) && !isJobFinished(cluster, pods)),
  );
  return entries.map(([key, { pods, hasCreateFailure }]) => {
    const [ownerNamespace = '', name = ''] = key.split('/');
    const metadata = { name, ...(ownerNamespace === '' ? {} : { namespace: ownerNamespace }) };
    return { apiVersion, kind, metadata, spec: inferWorkloadSpec(pods, pods.length + (hasCreateFailure ? 1 : 0)) };
  });
}

/** A CronJob suffixes its Jobs with the scheduled time in minutes. Only the latest run reflects its health. */
function isLatestRun(key: string, owners: ReadonlyMap<string, InferredWorkload>): boolean {
  const [, prefix, scheduledMinute] = /^(.{1,320})-(\d{8,10})$/.exec(key) ?? [];
  if (prefix === undefined || scheduledMinute === undefined) return true;
  return ![...owners.keys()].some(
    (other) => other > key && other.length === key.length && other.startsWith(`${prefix}-`),
  );
}

/** A Deployment's name is its ReplicaSet's name without the `pod-template-hash` suffix. */
function getOwnerName({ metadata }: Pod, kind: Kind): string | undefined {
  const owner = getController({ metadata });
  if (owner?.kind === kind) return owner.name;
  const hash = metadata.labels?.['pod-template-hash'];
  const isDeploymentPod = kind === 'Deployment' && owner?.kind === 'ReplicaSet' && hash !== undefined;
  return isDeploymentPod && owner.name.endsWith(`-${hash}`) ? owner.name.slice(0, -hash.length - 1) : undefined;
}

/** One successful pod completes a Job, regardless of earlier failures. */
const isJobFinished = (cluster: ClusterState, pods: readonly Pod[]): boolean =>
  pods.some((pod) => pod.status?.phase === 'Succeeded') ||
  pods.every(
    (pod) =>
      (ageSeconds(pod.metadata.creationTimestamp, cluster.at) ?? 0) > staleSeconds && pod.status?.phase === 'Failed',
  );

/** Lists recent FailedCreate events, each with the name of its workload. */
function listCreateFailures(
  cluster: ClusterState,
  kind: Kind,
  namespace: string | undefined,
): (KubeObject & { name: string })[] {
  return (listEventsByReason(cluster, namespace, 'FailedCreate') ?? []).flatMap((event) => {
    const subject = (event.involvedObject ?? {}) as { kind?: unknown; name?: unknown };
    const age = ageSeconds(event.lastTimestamp ?? event.eventTime ?? event.metadata.creationTimestamp, cluster.at) ?? 0;
    return subject.kind === kind && typeof subject.name === 'string' && age <= recentSeconds
      ? [{ ...event, name: subject.name }]
      : [];
  });
}
