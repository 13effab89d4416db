import * as z from 'zod';
import { Node } from '../../../contracts/kubernetes/cluster.ts';
import { createListParser } from '../../model/cluster-state/parse.ts';
import { createFinding, formatObjectRef, formatPodRef } from '../../model/finding.ts';
import { getPodConstraints, matchesNodeConstraints } from '../../model/scheduling/constraints.ts';
import { forWorkload } from '../../model/workloads/workload-view.ts';
import { defineCause } from '../cause.ts';

const readNodes = createListParser(Node);
/** Taints that the cluster sets for drains, scale-downs, node startup and control plane nodes. */
const systemTaint =
  /^(?:node(?:-role)?\.kubernetes\.io|node\.cloudprovider\.kubernetes\.io)\/|AutoscalerTaint|ClusterAutoscaler|karpenter/i;

/** Detects DaemonSet pods on nodes where they would not be recreated. */
export const misscheduled = defineCause({
  id: 'daemonset.misscheduled',
  title: 'DaemonSet pods are misscheduled',
  category: 'symptom',
  kinds: ['DaemonSet'],
  requiredKinds: ['Node', 'Pod'],
  facts: { taints: z.array(z.string()) },
  recommendations: ['workload.set-scheduling', 'pod.delete'],
  detect: forWorkload((cluster, view) => {
    const { numberMisscheduled } = (view.object.status ?? {}) as { numberMisscheduled?: unknown };
    if (typeof numberMisscheduled !== 'number' || numberMisscheduled === 0) return { is: 'healthy' };
    const listed = cluster.list('Node', undefined);
    if (listed.is === 'unknown') return { is: 'healthy' };
    const nodes = readNodes(listed.objects).valid;
    const misplaced = view.pods.filter((pod) => {
      const constraints = getPodConstraints(pod);
      const node = nodes.find(({ metadata }) => metadata.name === pod.spec.nodeName);
      return constraints !== undefined && node !== undefined && !matchesNodeConstraints(constraints, node);
    });
    const [first] = misplaced;
    if (first !== undefined)
      return createFinding({
        view,
        confidence: 0.7,
        evidence: [
          {
            from: formatPodRef(first),
            message: `runs on ${first.spec.nodeName}, which does not match its node selector or affinity`,
          },
        ],
        facts: { taints: [] },
        recommendations: [
          {
            id: 'workload.set-scheduling',
            message: 'Update the node selector or affinity, or restore the node labels',
          },
          { id: 'pod.delete', message: 'Otherwise delete the pods on those nodes; they will not be recreated' },
        ],
      });
    const { tolerations } = view.template.spec as { tolerations?: { key?: unknown; operator?: unknown }[] | null };
    const tolerated = new Set((tolerations ?? []).map((toleration) => toleration.key));
    // A toleration without a key matches every taint.
    if (tolerated.has(undefined) || tolerated.has('')) return { is: 'healthy' };
    const hosts = new Set(view.pods.map((pod) => pod.spec.nodeName));
    const keys = nodes
      .filter((node) => hosts.has(node.metadata.name))
      .flatMap((node) => node.spec?.taints ?? [])
      .filter(({ key, effect }) => effect === 'NoSchedule' && !tolerated.has(key) && !systemTaint.test(key))
      .map(({ key }) => key);
    const taints = [...new Set(keys)].sort();
    // A cordoned or tainted node explains the count without any problem in the DaemonSet.
    const hasRestrictedNode = nodes.some(
      ({ metadata, spec }) =>
        hosts.has(metadata.name) && (spec?.unschedulable === true || (spec?.taints ?? []).length > 0),
    );
    if (taints.length === 0 && hasRestrictedNode) return { is: 'healthy' };
    return createFinding({
      view,
      confidence: 0.6,
      evidence: [
        {
          from: formatObjectRef({ ...view.object, kind: view.kind }),
          message:
            taints.length === 0
              ? `status.numberMisscheduled is ${numberMisscheduled}`
              : `${numberMisscheduled} pods run on nodes with taint ${taints.join(', ')}, which it does not tolerate`,
        },
      ],
      facts: { taints },
      recommendations: [
        {
          id: 'workload.set-scheduling',
          message: `Tolerate ${taints.join(', ') || 'the node taints'} if the DaemonSet should run on those nodes`,
        },
        { id: 'pod.delete', message: 'Otherwise delete the pods on those nodes; they will not be recreated' },
      ],
    });
  }),
});
