import { getObjectEvents } from '../../model/cluster-state/events.ts';
import { parseServices } from '../../model/cluster-state/parse.ts';
import { createFinding, formatObjectRef } from '../../model/finding.ts';
import { ageSeconds } from '../../model/pods/pod-state.ts';
import type { Analyzer, ClusterState } from '../../model/types.ts';
import { forService } from './service-helpers.ts';

/** Cloud providers take a few minutes to provision a load balancer. */
const GRACE_SECONDS = 600;
const RECENT_SECONDS = 3600;
/** Occasional update failures succeed on retry. */
const MIN_OCCURRENCES = 3;

const countAddresses = (status: unknown): number => {
  const ingress = (status as { loadBalancer?: { ingress?: unknown } } | null | undefined)?.loadBalancer?.ingress;
  return Array.isArray(ingress) ? ingress.length : 0;
};

/**
 * Detects a load balancer that cannot be provisioned or updated. Pending is normal in clusters without a load balancer
 * controller, so this requires a warning event or another Service that has an address.
 */
export const loadBalancerPending: Analyzer = {
  id: 'service.load-balancer-pending',
  title: 'Load balancer is pending or out of date',
  version: 1,
  failureModes: [47],
  kinds: ['Service'],
  requiredKinds: ['Service', 'Event'],
  recommendations: ['escalate'],
  analyze: forService((cluster, service) => {
    if (service.spec.type !== 'LoadBalancer') return { is: 'healthy' };
    const hasAddress = countAddresses(service.status) > 0;
    const result = getObjectEvents(cluster, service);
    if (result.is === 'unknown') return result;
    const warning = result.events
      .filter((event) => event.type === 'Warning' && (ageSeconds(event.last, cluster.at) ?? 0) <= RECENT_SECONDS)
      .at(-1);
    // If updates to an existing load balancer keep failing, new pods and nodes receive no traffic.
    if (hasAddress && (warning === undefined || warning.count < MIN_OCCURRENCES)) return { is: 'healthy' };
    const age = ageSeconds(service.metadata.creationTimestamp, cluster.at) ?? 0;
    if (warning === undefined && (age < GRACE_SECONDS || !hasProvisionedLoadBalancer(cluster)))
      return { is: 'healthy' };
    const { name } = service.metadata;
    return createFinding(loadBalancerPending, cluster, {
      view: service,
      confidence: warning === undefined ? 0.65 : 0.92,
      evidence: [
        {
          from: formatObjectRef(service),
          message: hasAddress ? 'load balancer updates are failing' : 'has type LoadBalancer but no external address',
        },
        ...(warning === undefined
          ? []
          : [{ from: warning.from, message: `${warning.reason} x${warning.count}: ${warning.message.slice(0, 300)}` }]),
      ],
      facts: { refused: warning !== undefined },
      recommendations: [
        {
          id: 'escalate',
          message: `Ask the cloud account owner to check the load balancer for ${name}: quota, permissions, subnets and Service annotations`,
        },
      ],
    });
  }),
};

function hasProvisionedLoadBalancer(cluster: ClusterState): boolean {
  const listResult = cluster.list('Service', undefined);
  return (
    listResult.is === 'found' &&
    parseServices(listResult.objects).valid.some(
      (service) => service.spec.type === 'LoadBalancer' && countAddresses(service.status) > 0,
    )
  );
}
