import * as z from 'zod';
import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { findLoggedFailure } from '../../../evidence/cluster/pods/logged-failure.ts';
import { isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import { forWorkload, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding, type Evidence } from '../../../evidence/finding.ts';
import { defineCause } from '../cause.ts';

/** Detects a DaemonSet revision that fails on only some nodes, which points to those nodes and not the template. */
export const failingOnSomeNodes = defineCause({
  id: 'workload.failing-on-some-nodes',
  title: 'DaemonSet pods fail on some nodes only',
  summary: 'fails on some nodes and works on the others',
  // Locates the failure without explaining it.
  category: 'symptom',
  kinds: ['DaemonSet'],
  requiredKinds: ['Pod'],
  facts: { nodes: z.array(z.string()) },
  recommendations: ['pod.delete', 'escalate'],
  detect: forWorkload((cluster, view) => {
    const unhealthy = view.problems.filter(({ symptom }) => symptom === 'crash' || symptom === 'not-ready');
    const [first] = unhealthy;
    if (first === undefined || !isHealthyOnOtherNodes(view)) return { is: 'healthy' };
    const nodes = [...new Set(unhealthy.map(({ pod }) => pod.spec.nodeName ?? ''))].sort();
    const { failure } = findLoggedFailure(cluster, view);
    const logEvidence: Evidence[] =
      failure === undefined ? [] : [{ from: failure.signal.from, message: failure.signal.line }];
    const nodeList = `${nodes.slice(0, 5).join(', ')}${nodes.length > 5 ? ` and ${nodes.length - 5} more` : ''}`;
    return createFinding({
      view,
      confidence: 'confirmed',
      evidence: [
        { from: citeObject(first.pod), message: first.message },
        ...logEvidence,
        {
          from: citeObject(view),
          message: `fails on ${nodeList}; ${view.pods.length - unhealthy.length} pods of the same revision do not`,
        },
      ],
      facts: { nodes },
      recommendations: [
        {
          id: 'pod.delete',
          message: `Delete pod ${first.pod.metadata.name} so that it is recreated`,
          params: { pods: [first.pod.metadata.name] },
        },
        {
          id: 'escalate',
          message: `If it fails again, compare ${nodeList} with the healthy nodes: files, permissions, kernel and disk`,
        },
      ],
      pods: unhealthy.map(({ pod }) => pod),
      causedBy: nodes.map((name) => ({ kind: 'Node', name })),
    });
  }),
});

const getRevisionHash = (pod: Pod): string => pod.metadata.labels?.['controller-revision-hash'] ?? '';

/** Whether at least half of a DaemonSet's pods are ready, counting only the revision of the failing pod. */
export function isHealthyOnOtherNodes(view: WorkloadView): boolean {
  const [first] = view.problems;
  if (view.kind !== 'DaemonSet' || first === undefined) return false;
  const sameRevision = view.pods.filter((pod) => getRevisionHash(pod) === getRevisionHash(first.pod));
  return sameRevision.filter(isReady).length >= sameRevision.length / 2 && sameRevision.some(isReady);
}
