import * as z from 'zod';
import { parseQuantity, quantityToNumber } from '../../../../shared/kubernetes/quantity.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { formatMemoryLimit } from '../../../actions/quantities.ts';
import { getAmount } from '../../../actions/workloads/resources.ts';
import { findConsumerAmong, isRecentEviction, minUsageBytes } from '../../../evidence/cluster/nodes/evictions.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { forWorkload } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { defineCause } from '../cause.ts';
import { findSubjectView } from '../fixes/objects.ts';
import { maxAmount } from '../fixes/sizing.ts';
import { onWorkload } from '../fixes/workloads.ts';
import { named } from '../wording.ts';

/** Kubelet eviction messages for a container, pod or emptyDir storage limit. */
const limitExceeded =
  /Container (?<container>\S{1,253}) exceeded its local ephemeral storage limit "(?<limit>[^"]{1,40})|local storage usage exceeds the total limit of containers (?<total>\S{1,40}?)\.(?:\s|$)|EmptyDir volume "(?<volume>[^"]{1,253})" exceeds the limit "(?<size>[^"]{1,40})/i;

/** The node ran low on storage and this container used more than it requested. */
const requestExceeded =
  /low on resource: ephemeral-storage.{0,200}?Container (?<container>\S{1,253}) was using (?<used>\w{1,20}), request is (?<request>\w{1,20})/;

/** Detects pods that were evicted for their own ephemeral storage usage. */
export const localStorageExceeded = defineCause({
  id: 'pod.local-storage-exceeded',
  title: 'Evicted: ephemeral storage exceeded',
  summary: 'is evicted because it uses too much local storage',
  describe: ({ volume, bound }) => ({
    title: named`Evicted: volume ${volume} is over its size limit`,
    summary: named`is evicted because volume ${volume} holds more than ${bound}`,
  }),
  kinds: workloadKinds,
  requiredKinds: ['Pod', 'ReplicaSet'],
  facts: { volume: z.string().optional(), container: z.string().optional(), bound: z.string() },
  recommendations: ['workload.set-resources', 'workload.set-volumes'],
  detect: forWorkload((cluster, view) => {
    const evicted = [...new Set([...view.failedPods, ...view.pods])].flatMap((pod) => {
      const groups = pod.status?.reason === 'Evicted' ? parseEviction(pod.status.message ?? '') : undefined;
      return groups === undefined || !isRecentEviction(pod, cluster) ? [] : [{ pod, groups }];
    });
    const [first] = evicted;
    if (first === undefined) return { is: 'healthy' };
    const { container, limit, total, volume, size, request } = first.groups;
    const bound = limit ?? total ?? size ?? request ?? '';
    const consumer = findConsumerAmong(
      cluster,
      evicted.map(({ pod }) => pod),
      'ephemeral-storage',
    );
    const summary =
      evicted.length > 1
        ? [{ from: citeObject(first.pod), message: `${evicted.length} pods were evicted in the last hour` }]
        : [];
    return createFinding({
      view,
      container,
      confidence: request === undefined ? 'confirmed' : (consumer?.confidence ?? 'possible'),
      evidence: [
        ...(consumer ? [consumer.evidence] : []),
        { from: citeObject(first.pod), message: `Evicted: ${first.pod.status?.message?.slice(0, 300)}` },
        ...summary,
      ],
      facts: { bound, container, volume },
      recommendations: [
        volume === undefined
          ? {
              id: 'workload.set-resources',
              message: consumer
                ? `Find out what ${view.name} writes, and limit its ephemeral-storage so that it cannot fill another node`
                : `Raise the ephemeral-storage ${request === undefined ? 'limit' : 'request'} of ${container ?? 'its containers'} above ${bound}, or write fewer logs and files`,
            }
          : {
              id: 'workload.set-volumes',
              message: `Raise sizeLimit of the volume ${volume} above ${bound}, or clean it up`,
            },
      ],
      pods: evicted.map((eviction) => eviction.pod),
    });
  }),
  fixes: [
    {
      action: 'workload.set-resources',
      derive: onWorkload((context) => {
        const field = { side: 'limits', resource: 'ephemeral-storage' } as const;
        const limit = getAmount(context.container, field);
        if (limit === undefined || context.facts.volume !== undefined) return undefined;
        // A higher limit would let it take even more of the next node.
        if (findConsumerAmong(context.cluster, findSubjectView(context)?.failedPods ?? [], field.resource))
          return undefined;
        const storageLimit = formatMemoryLimit(maxAmount(2n * limit, getAmount(context.previous, field)), 'up');
        return {
          params: { container: context.container.name, storageLimit },
          source: 'estimate',
          reason: 'Pods are evicted at the current limit. If usage keeps growing, this only buys time.',
        };
      }),
    },
    {
      action: 'workload.set-volumes',
      derive: onWorkload(({ facts: { volume, bound } }) => {
        const size = parseQuantity(bound);
        if (volume === undefined || size === undefined) return undefined;
        return {
          params: { volume, sizeLimit: formatMemoryLimit(2n * size, 'up') },
          source: 'estimate',
          reason: `Pods are evicted at ${bound}. If usage keeps growing, this only buys time.`,
        };
      }),
    },
  ],
});

function parseEviction(message: string): Record<string, string | undefined> | undefined {
  const groups = limitExceeded.exec(message)?.groups ?? requestExceeded.exec(message)?.groups;
  const used = parseQuantity(groups?.used);
  return groups?.used !== undefined && (used === undefined || quantityToNumber(used) < minUsageBytes)
    ? undefined
    : groups;
}
