import * as z from 'zod';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { listControllerReports } from '../../../evidence/cluster/controllers/reports.ts';
import { ageSeconds } from '../../../evidence/cluster/pods/pod-state.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { normalizeLogLine } from '../../../evidence/logs/search.ts';
import { getObjectEvents } from '../../../evidence/state/events.ts';
import { parseServices } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { forService } from './service-helpers.ts';

/** Cloud providers take a few minutes to provision a load balancer. */
const graceSeconds = 600;

const countAddresses = (status: unknown): number => {
  const ingress = (status as { loadBalancer?: { ingress?: unknown } } | null | undefined)?.loadBalancer?.ingress;
  return Array.isArray(ingress) ? ingress.length : 0;
};

/**
 * Detects a load balancer that cannot be provisioned or updated. Pending is normal in clusters without a load balancer
 * controller, so this requires a controller's report or another Service that has an address.
 */
export const loadBalancerPending = defineCause({
  id: 'service.load-balancer-pending',
  title: 'Load balancer is pending or out of date',
  summary: 'has no load balancer yet, or one that is out of date',
  isPeripheral: true,
  kinds: ['Service'],
  requiredKinds: ['Service', 'Event'],
  facts: { refused: z.boolean() },
  recommendations: ['escalate'],
  detect: forService((cluster, service) => {
    if (service.spec.type !== 'LoadBalancer') return { is: 'healthy' };
    const hasAddress = countAddresses(service.status) > 0;
    const warning = listControllerReports(cluster, service).find(({ isPersistent }) => isPersistent || !hasAddress);
    // If updates to an existing load balancer keep failing, new pods and nodes receive no traffic.
    if (hasAddress && warning === undefined) return { is: 'healthy' };
    const events = getObjectEvents(cluster, service);
    const age = ageSeconds(service.metadata.creationTimestamp, cluster.at) ?? 0;
    if (warning === undefined && (age < graceSeconds || !hasProvisionedLoadBalancer(cluster)))
      return events.is === 'unknown' ? events : { is: 'healthy' };
    const { name, namespace } = service.metadata;
    return createFinding({
      view: service,
      confidence: warning === undefined ? 'possible' : 'confirmed',
      evidence: [
        {
          from: citeObject(service),
          message: hasAddress ? 'load balancer updates are failing' : 'has type LoadBalancer but no external address',
        },
        ...(warning === undefined ? [] : [warning]),
      ],
      groupKey: warning && normalizeLogLine(warning.message.replaceAll(`${namespace}/${name}`, '')),
      isLatent: warning === undefined,
      facts: { refused: warning !== undefined },
      recommendations: [
        {
          id: 'escalate',
          message: `Ask the cloud account owner to check the load balancer for ${name}: quota, permissions, subnets and Service annotations`,
        },
      ],
    });
  }),
});

function hasProvisionedLoadBalancer(cluster: ClusterState): boolean {
  const listResult = cluster.list('Service', undefined);
  return (
    listResult.is === 'found' &&
    parseServices(listResult.objects).valid.some(
      (service) => service.spec.type === 'LoadBalancer' && countAddresses(service.status) > 0,
    )
  );
}
