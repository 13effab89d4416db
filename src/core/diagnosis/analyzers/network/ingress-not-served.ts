import { getObjectEvents } from '../../model/cluster-state/events.ts';
import { createFinding, formatObjectRef } from '../../model/finding.ts';
import { getLoadBalancerAddresses } from '../../model/network/routes.ts';
import { ageSeconds } from '../../model/pods/pod-state.ts';
import type { Analyzer } from '../../model/types.ts';

const RECENT_SECONDS = 3600;
/** A few warnings are normal if the backend is created after the Ingress. */
const MIN_OCCURRENCES = 3;

/** Detects an Ingress with no address and repeated warning events, such as for subnets, permissions or quotas. */
export const ingressNotServed: Analyzer & { id: 'ingress.not-served' } = {
  id: 'ingress.not-served',
  title: 'Ingress controller cannot provision the Ingress',
  version: 1,
  category: 'symptom',
  failureModes: [47, 43],
  kinds: ['Ingress'],
  requiredKinds: ['Event'],
  recommendations: ['escalate', 'ingress.set-backend'],
  analyze(cluster, candidate) {
    if (getLoadBalancerAddresses(candidate).length > 0) return { is: 'healthy' };
    const result = getObjectEvents(cluster, candidate);
    const warning = (result.is === 'found' ? result.events : []).findLast(
      ({ type, count, last }) =>
        type === 'Warning' && count >= MIN_OCCURRENCES && (ageSeconds(last, cluster.at) ?? 0) <= RECENT_SECONDS,
    );
    if (warning === undefined) return { is: 'healthy' };
    return createFinding(ingressNotServed, cluster, {
      view: candidate,
      confidence: 0.86,
      evidence: [
        { from: formatObjectRef(candidate), message: 'has no address' },
        { from: warning.from, message: `${warning.reason} x${warning.count}: ${warning.message.slice(0, 300)}` },
      ],
      facts: { reason: warning.reason },
      recommendations: [
        {
          id: 'escalate',
          message: 'Fix the error in the controller event. Check the annotations, cloud permissions and subnets',
        },
      ],
    });
  },
};
