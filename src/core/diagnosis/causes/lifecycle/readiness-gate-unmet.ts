import * as z from 'zod';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { findCondition } from '../../../evidence/cluster/pods/pod-state.ts';
import { findControllersForKey } from '../../../evidence/cluster/scheduling/key-controllers.ts';
import { longRunningKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { isWorkloadDown } from '../../../evidence/cluster/workloads/operators.ts';
import { forWorkload } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { defineCause } from '../cause.ts';
import { named } from '../wording.ts';

/** Detects pods with ready containers that wait for a readiness gate, typically set by a load balancer controller. */
export const readinessGateUnmet = defineCause({
  id: 'pod.readiness-gate-unmet',
  title: 'ReadinessGatesNotReady: readiness gate is not satisfied',
  summary: 'is not ready because a readiness gate is not satisfied',
  describe: ({ gates }) => ({
    title: named`Readiness gate ${gates} is not satisfied`,
    summary: named`is not ready because it waits for the readiness gate ${gates}`,
  }),
  kinds: longRunningKinds,
  requiredKinds: ['Pod'],
  facts: { gates: z.array(z.string()) },
  recommendations: ['escalate'],
  detect: forWorkload((cluster, view) => {
    const blocked = view.problems.flatMap(({ pod }) => {
      if (findCondition(pod.status?.conditions, 'ContainersReady')?.status !== 'True') return [];
      const { readinessGates } = pod.spec as { readinessGates?: { conditionType?: unknown }[] | null };
      const types = (Array.isArray(readinessGates) ? readinessGates : []).map((gate) => String(gate?.conditionType));
      const unmet = types.filter((type) => findCondition(pod.status?.conditions, type)?.status !== 'True');
      return unmet.length === 0 ? [] : [{ pod, unmet: unmet.sort() }];
    });
    const [first] = blocked;
    if (first === undefined) return { is: 'healthy' };
    const [gate = ''] = first.unmet;
    const condition = findCondition(first.pod.status?.conditions, gate);
    const message =
      condition === undefined
        ? 'was never set'
        : `is ${condition.status}: ${(condition.message ?? condition.reason ?? '').slice(0, 300)}`;
    return createFinding({
      view,
      confidence: 'confirmed',
      evidence: [{ from: citeObject(first.pod), message: `containers are ready, readiness gate ${gate} ${message}` }],
      facts: { gates: first.unmet },
      recommendations: [{ id: 'escalate', message: `Check the condition ${gate} and the controller that sets it` }],
      pods: blocked.map(({ pod }) => pod),
      causedBy: first.unmet.flatMap((type) => findControllersForKey(cluster, type, isWorkloadDown)),
    });
  }),
  producedBy: ['readinessGates'],
});
