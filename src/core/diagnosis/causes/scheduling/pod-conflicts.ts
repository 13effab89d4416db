import * as z from 'zod';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { listKnown } from '../../../actions/edit.ts';
import { listItems } from '../../../actions/workloads/workload.ts';
import { selectsWorkload } from '../../../evidence/cluster/network/services.ts';
import { getPodOwner } from '../../../evidence/cluster/nodes/node-pods.ts';
import { getPodConstraints } from '../../../evidence/cluster/scheduling/constraints.ts';
import { listHostPorts } from '../../../evidence/cluster/scheduling/host-ports.ts';
import { getRequiredTerms } from '../../../evidence/cluster/scheduling/pod-affinity.ts';
import { matchesLabelSelector } from '../../../evidence/cluster/workloads/label-selector.ts';
import { parseServices } from '../../../evidence/state/parse.ts';
import type { Cause } from '../cause.ts';
import { avoidSurge } from '../fixes/rollouts.ts';
import { changeScheduling, nullIfEmpty, preferAffinity } from '../fixes/scheduling.ts';
import { templateFields } from '../template-fields.ts';
import { named } from '../wording.ts';
import { defineSchedulingCause } from './define.ts';

/** Detects pods that are unschedulable because of anti-affinity, topology spread or host port conflicts. */
export const podConflictCauses: readonly Cause[] = [
  defineSchedulingCause({
    id: 'pod.anti-affinity-unsatisfiable',
    title: 'FailedScheduling: required pod anti-affinity excludes all nodes',
    summary: 'cannot be scheduled because its anti-affinity rules out every node',
    blocker: 'anti-affinity',
    facts: { topologyKey: z.string(), by: z.enum(['another', 'itself']) },
    recommendations: ['workload.scale', 'workload.set-scheduling', 'escalate'],
    explain({ rule }, { view, unschedulable: { pod } }) {
      const [term] = getRequiredTerms(getPodConstraints(pod), 'podAntiAffinity');
      const { topologyKey, by, matchesSelf } = rule ?? {
        topologyKey: term?.topologyKey ?? 'unknown',
        by: term === undefined ? 'another' : 'itself',
        matchesSelf: term !== undefined && matchesLabelSelector(term.labelSelector, pod.metadata.labels),
      };
      const domain = topologyKey === 'kubernetes.io/hostname' ? 'node' : topologyKey;
      const message =
        by === 'another'
          ? `the anti-affinity of running pods excludes it from every eligible ${domain}`
          : matchesSelf
            ? `allows one replica per ${domain}, and every eligible ${domain} already has one`
            : `has anti-affinity to pods that run in every eligible ${domain}`;
      return {
        facts: { topologyKey, by },
        lines: rule === undefined ? [] : [{ from: citeObject(view.object), message }],
        recommendations: [
          ...(matchesSelf
            ? [{ id: 'workload.scale', message: `Scale down to one replica per eligible ${domain}` } as const]
            : []),
          { id: 'workload.set-scheduling', message: 'Make the anti-affinity preferred instead of required' },
          { id: 'escalate', message: 'Add a node' },
        ],
      };
    },
    producedBy: templateFields.placement,
    fixes: [avoidSurge, preferAffinity('podAntiAffinity')],
  }),
  defineSchedulingCause({
    id: 'pod.topology-spread-unsatisfiable',
    title: 'FailedScheduling: topology spread constraint cannot be satisfied',
    summary: 'cannot be scheduled without breaking its topology spread constraint',
    blocker: 'topology-spread',
    facts: { topologyKey: z.string(), maxSkew: z.number().nullable() },
    recommendations: ['workload.set-scheduling', 'escalate'],
    explain({ rule }, { view, unschedulable: { pod, schedulerEvidence } }) {
      const declared = getPodConstraints(pod)?.topologySpreadConstraints?.find(
        ({ whenUnsatisfiable }) => whenUnsatisfiable !== 'ScheduleAnyway',
      );
      const { topologyKey = 'unknown', maxSkew = null } = rule ?? declared ?? {};
      const lacksLabel = rule
        ? rule.emptiest === undefined
        : schedulerEvidence.message.includes('missing required label');
      const emptiest = rule?.emptiest ? `, but the emptiest domain, ${rule.emptiest.value}, cannot accept the pod` : '';
      const message = lacksLabel
        ? `must be spread by ${topologyKey}, a label the nodes do not have`
        : `must be spread by ${topologyKey} with maxSkew ${maxSkew}${emptiest}`;
      return {
        facts: { topologyKey, maxSkew },
        lines: [{ from: citeObject(view.object), message }],
        recommendations: [
          {
            id: 'workload.set-scheduling',
            message: lacksLabel
              ? 'Correct the topology key'
              : `Set whenUnsatisfiable to ScheduleAnyway, or exclude tainted nodes with nodeTaintsPolicy: Honor`,
          },
          { id: 'escalate', message: 'Add nodes to the domain with the fewest replicas' },
        ],
      };
    },
    producedBy: templateFields.placement,
    fixes: [
      // Turns topology spread constraints into preferences.
      changeScheduling(({ template }) => {
        // `minDomains` is valid only with DoNotSchedule.
        const relaxed = listItems(template.spec.topologySpreadConstraints).map(({ minDomains: _, ...rule }) => ({
          ...rule,
          whenUnsatisfiable: 'ScheduleAnyway',
        }));
        return [
          [
            { topologySpreadConstraints: nullIfEmpty(relaxed) },
            'The pods cannot be spread as required, so the constraint becomes a preference.',
          ],
        ];
      }),
    ],
  }),
  defineSchedulingCause({
    id: 'pod.host-port-conflict',
    title: 'FailedScheduling: host port is in use on all eligible nodes',
    summary: 'cannot be scheduled because its host port is taken on every eligible node',
    describe: ({ port }) => ({
      title: named`Host port ${port} is in use on all eligible nodes`,
      summary: named`cannot be scheduled because it needs host port ${port}`,
    }),
    blocker: 'port',
    facts: { port: z.string() },
    recommendations: ['workload.set-scheduling', 'workload.scale'],
    explain({ port, holder }, { view, unschedulable }) {
      const ports = port === undefined ? listHostPorts(unschedulable.pod) : [port];
      const hostPort = ports.map((item) => `${item.port}/${item.protocol}`).join(', ');
      const owner = holder && getPodOwner(holder);
      const alternative = owner && owner.name !== view.name ? `, or remove it from ${owner.kind} ${owner.name}` : '';
      const lines = [{ from: citeObject(view.object), message: `requests host port ${hostPort}` }];
      if (holder)
        lines.push({ from: citeObject(holder), message: `uses host port ${hostPort} on ${holder.spec.nodeName}` });
      return {
        facts: { port: hostPort },
        lines,
        recommendations: [
          holder && view.pods.includes(holder)
            ? { id: 'workload.scale', message: 'Scale down to one replica per node, or remove the host port' }
            : {
                id: 'workload.set-scheduling',
                message: `Remove host port ${hostPort} or use a different port${alternative}`,
              },
        ],
      };
    },
    producedBy: ['ports', 'hostNetwork'],
    fixes: [
      avoidSurge,

      // Removes the host ports of pods that a Service reaches.
      changeScheduling(({ cluster, namespace, template, workload }) => {
        const hasService = parseServices(listKnown(cluster, 'Service', namespace)).valid.some((service) =>
          selectsWorkload(service, { namespace, template }),
        );
        if (!hasService || template.spec.hostNetwork === true || workload.object.kind === 'DaemonSet') return [];
        return [
          [
            { hostPort: null },
            'A Service reaches the pods without a host port. Clients that use the node address lose access.',
          ],
        ];
      }),
    ],
  }),
];
