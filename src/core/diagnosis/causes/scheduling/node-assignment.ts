import * as z from 'zod';
import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { correctTypo } from '../../../evidence/cluster/configuration/typos.ts';
import { ageSeconds, isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import { findControllersForKey } from '../../../evidence/cluster/scheduling/key-controllers.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { forWorkload, getWorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { defineCause } from '../cause.ts';
import { clearNodeName } from '../fixes/scheduling.ts';
import { templateFields } from '../template-fields.ts';
import { named } from '../wording.ts';

/**
 * Detects a `spec.nodeName` that refers to a missing node. Such pods bypass the scheduler and are garbage collected
 * within a minute, so the template is checked instead of the pods.
 */
export const nodeNameUnknown = defineCause({
  id: 'pod.node-name-unknown',
  title: 'Pods are assigned to a node that does not exist',
  summary: 'is assigned to a node that does not exist',
  describe: ({ nodeName }) => ({
    title: named`Node ${nodeName} does not exist`,
    summary: named`is assigned to node ${nodeName}, which does not exist`,
  }),
  kinds: workloadKinds,
  requiredKinds: ['Pod', 'ReplicaSet'],
  facts: { nodeName: z.string() },
  isInTemplate: ({ spec }, { nodeName }) => spec.nodeName === nodeName,
  recommendations: ['workload.set-scheduling'],
  followUpQueries(cluster, candidate) {
    const result = getWorkloadView(cluster, candidate);
    const nodeName = result.is === 'found' && result.view.template.spec.nodeName;
    return nodeName ? [{ verb: 'list', kind: 'Node' }] : [];
  },
  detect: forWorkload((cluster, view) => {
    const { nodeName } = view.template.spec;
    if (!nodeName || view.pods.some(isReady)) return { is: 'healthy' };
    // A standalone pod gets `nodeName` from the scheduler and keeps it after the node is deleted.
    if (view.kind === 'Pod' && view.pods.some((pod) => pod.status?.phase !== 'Pending')) return { is: 'healthy' };
    const nodes = cluster.list('Node', undefined);
    if (nodes.is === 'unknown') return nodes;
    const names = nodes.objects.map((node) => node.metadata.name);
    // An empty list means that nodes were not collected.
    if (names.length === 0 || names.includes(nodeName)) return { is: 'healthy' };
    const suggestion = correctTypo(nodeName, names);
    return createFinding({
      view,
      confidence: 'confirmed',
      evidence: [{ from: citeObject(view.object), message: `has the nodeName ${nodeName}, and there is no such node` }],
      facts: { nodeName },
      recommendations: [
        {
          id: 'workload.set-scheduling',
          message: `Remove nodeName and let the scheduler choose${suggestion === undefined ? '' : `, or set it to ${suggestion}`}`,
        },
      ],
      pods: view.pods,
    });
  }),
  producedBy: templateFields.placement,
  fixes: [clearNodeName],
});

/** A single rejection can be caused by a brief resource shortage. */
const minRejections = 2;
const recentSeconds = 900;
/** Pod status reasons set by kubelet admission. */
const rejectionReason =
  /^(?:OutOf[a-z-]{2,40}|NodeAffinity|NodePorts|UnexpectedAdmissionError|TopologyAffinityError|SMTAlignmentError|SysctlForbidden|AppArmor|PodOSSelectorNodeLabelDoesNotMatch|PodOSNotSupported)$/;

/** Detects pods that repeatedly fail kubelet admission, typically because `spec.nodeName` bypasses the scheduler. */
export const rejectedByKubelet = defineCause({
  id: 'pod.rejected-by-kubelet',
  title: 'Kubelet rejects the pods assigned to its node',
  summary: 'is rejected by the kubelet of the node that it is assigned to',
  kinds: workloadKinds,
  requiredKinds: ['Pod', 'ReplicaSet'],
  facts: { nodeName: z.string().optional(), reason: z.string() },
  recommendations: ['workload.set-scheduling', 'workload.set-resources', 'escalate'],
  detect: forWorkload((cluster, view) => {
    const rejected = view.failedPods.filter((pod) => {
      const age = ageSeconds(pod.metadata.creationTimestamp, cluster.at) ?? recentSeconds;
      return rejectionReason.test(pod.status?.reason ?? '') && age < recentSeconds;
    });
    const last = rejected.reduce<Pod | undefined>((newest, pod) => (isNewer(pod, newest) ? pod : newest), undefined);
    if (last === undefined || rejected.length < minRejections || view.pods.some(isReady)) return { is: 'healthy' };
    const { nodeName } = view.template.spec;
    const reason = last.status?.reason ?? '';
    const node = last.spec.nodeName ?? 'the node';
    const device = /\b[a-z][\w.-]{1,200}\.[a-z]{2,20}\/[\w.-]{1,63}/.exec(last.status?.message ?? '')?.[0] ?? '';
    return createFinding({
      view,
      confidence: nodeName === undefined ? 'likely' : 'confirmed',
      evidence: [
        {
          from: citeObject(last),
          message: `${rejected.length} pods rejected by ${node}, ${reason}: ${(last.status?.message ?? '').slice(0, 300)}`,
        },
        ...(nodeName === undefined
          ? []
          : [{ from: citeObject(view.object), message: `has a nodeName that assigns all pods to ${nodeName}` }]),
      ],
      facts: { reason, nodeName },
      recommendations: [
        nodeName === undefined
          ? { id: 'escalate', message: `Check that ${node} has the devices and resources that it advertises` }
          : {
              id: 'workload.set-scheduling',
              message: 'Remove nodeName so that the scheduler can select a suitable node',
            },
      ],
      ...(nodeName === undefined
        ? { causedBy: [{ kind: 'Node', name: node }, ...findControllersForKey(cluster, device)] }
        : {}),
      pods: rejected,
    });
  }),
  producedBy: templateFields.placement,
  fixes: [clearNodeName],
});

const isNewer = (pod: Pod, other: Pod | undefined): boolean =>
  other === undefined || (pod.metadata.creationTimestamp ?? '') > (other.metadata.creationTimestamp ?? '');
