import * as z from 'zod';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { listControllerReports } from '../../../evidence/cluster/controllers/reports.ts';
import { getLoadBalancerAddresses } from '../../../evidence/cluster/network/routes.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { defineCause } from '../cause.ts';

/** Detects an Ingress that its controller keeps failing to provision or update, such as for subnets, permissions or quotas. */
export const ingressNotServed = defineCause({
  id: 'ingress.not-served',
  title: 'Ingress controller cannot provision the Ingress',
  summary: 'is not served because its controller cannot provision it',
  category: 'symptom',
  kinds: ['Ingress'],
  requiredKinds: ['Event'],
  facts: { reason: z.string() },
  recommendations: ['escalate', 'ingress.set-backend'],
  detect(cluster, candidate) {
    const hasAddress = getLoadBalancerAddresses(candidate).length > 0;
    const warning = listControllerReports(cluster, candidate).find(
      ({ isPersistent, reason }) => isPersistent && (!hasAddress || /Fail|Error|Rejected/.test(reason)),
    );
    if (warning === undefined) return { is: 'healthy' };
    return createFinding({
      view: candidate,
      confidence: 'confirmed',
      evidence: hasAddress ? [warning] : [{ from: citeObject(candidate), message: 'has no address' }, warning],
      facts: { reason: warning.reason },
      recommendations: [
        {
          id: 'escalate',
          message: 'Fix the error in the controller event. Check the annotations, cloud permissions and subnets',
        },
      ],
    });
  },
});
