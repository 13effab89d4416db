import * as z from 'zod';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { listBackendWorkloads } from '../../../evidence/cluster/network/services.ts';
import { filterFailingChecks, listObjectChecks, toCheckEvidence } from '../../../evidence/cluster/probes/checks.ts';
import { listAwaitedPvcs } from '../../../evidence/cluster/storage/pvcs.ts';
import { createFinding, toTarget } from '../../../evidence/finding.ts';
import { listCalledWorkloads, listCallingWorkloads, listServices } from '../../../evidence/graph/dependency-path.ts';
import { toServingViews } from '../../../evidence/metrics/serving-workloads.ts';
import { parseServices } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';

/** Detects a Service that fails DNS, TCP or HTTP checks. */
export const serviceCheckFailing = defineCause({
  id: 'service.check-failing',
  title: 'Service fails connectivity checks',
  summary: 'fails its connectivity checks',
  category: 'symptom',
  kinds: ['Service'],
  requiredKinds: ['Service', 'Pod', 'ReplicaSet'],
  facts: { fails: z.string() },
  recommendations: ['escalate'],
  detect(cluster, candidate) {
    const failing = filterFailingChecks(listObjectChecks(cluster, candidate));
    if (failing.length === 0) return { is: 'healthy' };
    const { name } = candidate.metadata;
    const workloads = parseServices([candidate]).valid.flatMap((service) => listBackendWorkloads(cluster, service));
    const backends = toServingViews(cluster, workloads);
    const isDnsFailure = failing.every(({ type }) => type === 'dns');
    if (!isDnsFailure && workloads.some((workload) => hasFailingDependency(cluster, workload)))
      return { is: 'healthy' };
    return createFinding({
      view: candidate,
      confidence: 'weak',
      evidence: failing.slice(0, 4).map(toCheckEvidence),
      facts: { fails: isDnsFailure ? 'name' : 'address' },
      causedBy: [
        ...backends.flatMap((view) => [toTarget(view), ...listAwaitedPvcs(view)]),
        ...failing.flatMap(({ from }) => (from?.node === undefined ? [] : [{ kind: 'Node', name: from.node }])),
      ],
      recommendations: [
        {
          id: 'escalate',
          message: isDnsFailure
            ? `Query cluster DNS for ${name}, and check whether other names resolve`
            : `Compare the ports of ${name} with the ports that its pods listen on, and check NetworkPolicies`,
        },
      ],
    });
  },
});

/** Whether a dependency also fails its checks. Mutual dependencies are ignored, because either could be the cause. */
const hasFailingDependency = (cluster: ClusterState, workload: KubeObject): boolean =>
  listCalledWorkloads(cluster, workload)
    .filter((callee) => !listCallingWorkloads(cluster, workload).includes(callee))
    .flatMap((callee) => listServices(cluster, callee))
    .some((service) => filterFailingChecks(listObjectChecks(cluster, service)).length > 0);
