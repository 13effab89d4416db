import * as z from 'zod';
import { type Instant, parseInstant } from '../../../../contracts/common/time.ts';
import type { Container, KubeObject, Pod } from '../../../../contracts/kubernetes/core.ts';
import { parseQuantity, quantityToNumber, unitQuantity } from '../../../../shared/kubernetes/quantity.ts';
import { citeObject, type Provenance } from '../../../../views/diagnosis/provenance.ts';
import { formatBytes, formatMillicores } from '../../format.ts';
import { memoizeByObject } from '../../state/list-cache.ts';
import type { ClusterState } from '../../types.ts';
import type { WorkloadView } from '../workloads/workload-view.ts';
import { ageSeconds, type PodContainer } from './pod-state.ts';

/** A container that is OOM-killed periodically. */
export interface RecurringOomKill {
  podContainer: PodContainer;
  restarts: number;
  /** Average time between restarts. */
  intervalSeconds: number;
  last: Instant;
}

const minRestarts = 3;
/** A shorter interval is reported as a crash loop. A longer one is not urgent. */
const oomIntervalSeconds = { min: 1800, max: 12 * 3600 };

/**
 * Finds the most restarted container that is OOM-killed every few hours. The pattern counts as ongoing until 1.5
 * intervals pass without a kill.
 */
export function findRecurringOomKill({ unstableContainers }: WorkloadView, at: Instant): RecurringOomKill | undefined {
  return unstableContainers
    .flatMap((podContainer): RecurringOomKill[] => {
      const { restartCount: restarts, lastState } = podContainer.status;
      const last = parseInstant(lastState?.terminated?.finishedAt);
      if (lastState?.terminated?.reason !== 'OOMKilled' || last === undefined || restarts < minRestarts) return [];
      const intervalSeconds = (ageSeconds(podContainer.pod.status?.startTime, at) ?? 0) / restarts;
      const since = ageSeconds(last, at) ?? 0;
      const isOngoing =
        intervalSeconds >= oomIntervalSeconds.min &&
        intervalSeconds <= oomIntervalSeconds.max &&
        since <= 1.5 * intervalSeconds;
      return isOngoing ? [{ podContainer, restarts, intervalSeconds, last }] : [];
    })
    .sort((a, b) => b.restarts - a.restarts)[0];
}

/** 4 MiB. No runtime can start a process with less. */
const minMemoryLimit = 4n * 2n ** 20n * unitQuantity;

/** Whether the memory limit is too low to start any process, usually from a unit mistake such as `512m`. */
export function hasUnusableMemoryLimit({ resources }: Pick<Container, 'resources'>): boolean {
  const limit = parseQuantity(resources?.limits?.memory);
  return limit !== undefined && limit > 0n && limit < minMemoryLimit;
}

const PodMetrics = z.looseObject({
  containers: z.array(z.looseObject({ name: z.string(), usage: z.record(z.string(), z.unknown()).optional() })),
});

/** A container's current resource usage, usable as evidence. */
export interface ContainerUsage {
  from: Provenance;
  message: string;
  memoryBytes: number | undefined;
  cpuCores: number | undefined;
  /** Memory usage as a fraction of the limit, if one is set. */
  memoryShare: number | undefined;
  /** CPU usage as a fraction of the limit, if one is set. */
  cpuShare: number | undefined;
}

/** Returns a container's usage from metrics-server, or undefined if unavailable. Treat it as optional context. */
export function getContainerUsage(cluster: ClusterState, pod: Pod, container: Container): ContainerUsage | undefined {
  const listed = cluster.list('PodMetrics', pod.metadata.namespace);
  if (listed.is === 'unknown') return undefined;
  const podMetrics = indexByName(listed.objects).get(pod.metadata.name);
  if (podMetrics === undefined) return undefined;
  const parsed = PodMetrics.safeParse(podMetrics);
  const used = parsed.success ? parsed.data.containers.find((item) => item.name === container.name)?.usage : undefined;
  const memory = parseAmount(used?.memory);
  const cpu = parseAmount(used?.cpu);
  const memoryLimit = parseAmount(container.resources?.limits?.memory);
  const cpuLimit = parseAmount(container.resources?.limits?.cpu);
  const share = memory !== undefined && memoryLimit !== undefined && memoryLimit > 0 ? memory / memoryLimit : undefined;
  const parts: string[] = [];
  if (memory !== undefined) {
    const limitSuffix =
      share === undefined || memoryLimit === undefined
        ? ''
        : ` of ${formatBytes(memoryLimit)} (${Math.round(share * 100)} %)`;
    parts.push(`memory ${formatBytes(memory)}${limitSuffix}`);
  }
  if (cpu !== undefined) parts.push(`cpu ${formatMillicores(cpu)}`);
  if (parts.length === 0) return undefined;
  return {
    from: citeObject({ kind: 'PodMetrics', metadata: pod.metadata }),
    message: `container ${container.name} uses ${parts.join(', ')}`,
    memoryBytes: memory,
    cpuCores: cpu,
    memoryShare: share,
    cpuShare: cpu !== undefined && cpuLimit !== undefined && cpuLimit > 0 ? cpu / cpuLimit : undefined,
  };
}

const indexByName = memoizeByObject(
  (objects: readonly KubeObject[]): ReadonlyMap<string, KubeObject> =>
    new Map(objects.map((item) => [item.metadata.name, item])),
);

/** Returns undefined for an invalid or negative quantity. */
function parseAmount(value: unknown): number | undefined {
  const quantity = parseQuantity(value);
  return quantity === undefined || quantity < 0n ? undefined : quantityToNumber(quantity);
}
