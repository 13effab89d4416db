import { formatObjectRef, formatPodRef } from '../../model/finding.ts';
import type { Analyzer } from '../../model/types.ts';
import { createSchedulingAnalyzer } from './create-analyzer.ts';

/** Detects pods that are unschedulable because of anti-affinity, topology spread or host port conflicts. */
export const podConflictAnalyzers: readonly Analyzer[] = [
  createSchedulingAnalyzer({
    id: 'pod.anti-affinity-unsatisfiable',
    title: 'FailedScheduling: required pod anti-affinity excludes all nodes',
    modes: [33],
    blocker: 'anti-affinity',
    schedulerReason: 'anti-affinity',
    recommendations: ['workload.scale', 'workload.set-scheduling', 'escalate'],
    explain({ rule }, { view }) {
      const { topologyKey, by, matchesSelf } = rule;
      const domain = topologyKey === 'kubernetes.io/hostname' ? 'node' : topologyKey;
      const message =
        by === 'another'
          ? `the anti-affinity of running pods excludes it from every eligible ${domain}`
          : matchesSelf
            ? `allows one replica per ${domain}, and every eligible ${domain} already has one`
            : `has anti-affinity to pods that run in every eligible ${domain}`;
      return {
        facts: { topologyKey, by },
        lines: [{ from: formatObjectRef(view.object), message }],
        recommendations: [
          ...(matchesSelf
            ? [{ id: 'workload.scale', message: `Scale down to one replica per eligible ${domain}` } as const]
            : []),
          { id: 'workload.set-scheduling', message: 'Make the anti-affinity preferred instead of required' },
          { id: 'escalate', message: 'Or add a node' },
        ],
      };
    },
  }),
  createSchedulingAnalyzer({
    id: 'pod.topology-spread-unsatisfiable',
    title: 'FailedScheduling: topology spread constraint cannot be satisfied',
    modes: [33],
    blocker: 'topology-spread',
    schedulerReason: 'topology-spread',
    recommendations: ['workload.set-scheduling', 'escalate'],
    explain({ rule }, { view }) {
      const { topologyKey, maxSkew, emptiest } = rule;
      const message =
        emptiest === undefined
          ? `must be spread by ${topologyKey}, a label the nodes do not have`
          : `must be spread by ${topologyKey} with maxSkew ${maxSkew}, but the emptiest domain, ${emptiest.value}, cannot accept the pod`;
      return {
        facts: { topologyKey, maxSkew },
        lines: [{ from: formatObjectRef(view.object), message }],
        recommendations: [
          {
            id: 'workload.set-scheduling',
            message:
              emptiest === undefined
                ? 'Correct the topology key'
                : `Set whenUnsatisfiable to ScheduleAnyway, or exclude tainted nodes with nodeTaintsPolicy: Honor`,
          },
          { id: 'escalate', message: 'Or add nodes to the domain with the fewest replicas' },
        ],
      };
    },
  }),
  createSchedulingAnalyzer({
    id: 'pod.host-port-conflict',
    title: 'FailedScheduling: host port is in use on all eligible nodes',
    modes: [],
    blocker: 'port',
    schedulerReason: 'port',
    recommendations: ['workload.set-scheduling', 'workload.scale'],
    explain({ port, holder }, { view }) {
      const hostPort = `${port.port}/${port.protocol}`;
      const isOwnReplica = holder.metadata.labels !== undefined && view.pods.some((pod) => pod === holder);
      return {
        facts: { port: hostPort },
        lines: [
          { from: formatObjectRef(view.object), message: `requests host port ${hostPort}` },
          {
            from: formatPodRef(holder),
            message: `uses host port ${hostPort} on ${holder.spec.nodeName ?? 'its node'}`,
          },
        ],
        recommendations: [
          isOwnReplica
            ? { id: 'workload.scale', message: 'Scale down to one replica per node, or remove the host port' }
            : { id: 'workload.set-scheduling', message: `Remove host port ${hostPort}, or use a different port` },
        ],
      };
    },
  }),
];
