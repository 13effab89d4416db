import * as z from 'zod';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { findDnsBlock } from '../../../evidence/cluster/network-policies/blocked-dns.ts';
import { createFinding, toTarget } from '../../../evidence/finding.ts';
import { defineCause } from '../cause.ts';
import { allowBlockedTraffic } from '../fixes/network-policies.ts';

/** Detects an egress policy that blocks DNS for workloads that need it. */
export const policyBlocksDns = defineCause({
  id: 'network-policy.blocks-dns',
  title: 'NetworkPolicy blocks DNS',
  summary: 'blocks DNS lookups',
  kinds: ['NetworkPolicy'],
  requiredKinds: ['NetworkPolicy', 'Namespace', 'Service', 'Pod', 'APIService'],
  facts: { direction: z.string() },
  recommendations: ['network-policy.set-peers'],
  detect(cluster, candidate) {
    const block = findDnsBlock(cluster, candidate);
    if (block === undefined) return { is: 'healthy' };
    const { blocked, strongest } = block;
    return createFinding({
      view: candidate,
      confidence: strongest.evidence !== undefined || strongest.unhealthy ? 'confirmed' : 'likely',
      evidence: [
        { from: citeObject(candidate), message: 'no egress rule allows traffic to the cluster DNS (UDP 53)' },
        { from: citeObject(strongest.workload), message: 'is selected by the policy' },
        ...(strongest.evidence === undefined ? [] : [strongest.evidence]),
      ],
      facts: { direction: 'egress' },
      recommendations: [
        {
          id: 'network-policy.set-peers',
          message: `Allow egress to UDP and TCP port 53 of kube-system in ${candidate.metadata.name}`,
        },
      ],
      affects: blocked.map((entry) => toTarget(entry.workload)),
    });
  },
  fixes: [
    {
      action: 'network-policy.set-peers',
      derive: (context) =>
        allowBlockedTraffic(context, (policy) => findDnsBlock(context.cluster, policy)?.strongest.workload),
    },
  ],
});
