import * as z from 'zod';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { getServiceSelector, listWorkloadSummaries } from '../../../evidence/cluster/network/services.ts';
import { allowsExternalEgress, listEgressPolicies } from '../../../evidence/cluster/network-policies/egress.ts';
import type { DestinationPort } from '../../../evidence/cluster/network-policies/evaluate.ts';
import { ageSeconds } from '../../../evidence/cluster/pods/pod-state.ts';
import { getWorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding, toTarget } from '../../../evidence/finding.ts';
import { hasClientImpact } from '../../../evidence/graph/client-errors.ts';
import { type Dependency, identifyDependency } from '../../../evidence/graph/dependency.ts';
import { listRecentSignals, type PodLogSignal } from '../../../evidence/logs/workload-signals.ts';
import { compareStrings } from '../../../evidence/state/cluster-state.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { askInteger, askText } from '../fix.ts';
import { isolatesMorePods } from '../fixes/network-policies.ts';
import { getStableLabels } from '../fixes/objects.ts';
import { named } from '../wording.ts';

interface BlockedEgress {
  workload: KubeObject;
  signal: PodLogSignal;
  dependency: Dependency;
}

/**
 * Detects timeouts to the API server or an external host that an egress policy blocks. Only a rule with an `ipBlock` or
 * without peers allows such traffic.
 */
export const policyBlocksExternalEgress = defineCause({
  id: 'network-policy.blocks-external-egress',
  title: 'NetworkPolicy blocks egress to an external address',
  summary: 'blocks traffic to an external address',
  describe: ({ caller, peer }) => ({
    title: named`NetworkPolicy blocks ${caller} from ${peer}`,
    summary: named`does not allow the calls of ${caller} to ${peer}`,
  }),
  kinds: ['NetworkPolicy'],
  requiredKinds: ['NetworkPolicy', 'Service', 'Pod'],
  facts: { peer: z.string(), caller: z.string() },
  recommendations: ['network-policy.set-peers'],
  detect(cluster, candidate) {
    const blocked = findBlockedEgress(cluster, candidate);
    const [first] = blocked;
    if (first === undefined) return { is: 'healthy' };
    const { workload, signal, dependency } = first;
    return createFinding({
      view: candidate,
      confidence: 'confirmed',
      evidence: [
        {
          from: citeObject(candidate),
          message: `no egress rule allows traffic to ${dependency.name}, which is outside the pod network`,
        },
        { from: signal.from, message: signal.line },
      ],
      facts: { peer: dependency.name, caller: workload.metadata.name },
      affects: blocked.map((egress) => toTarget(egress.workload)),
      recommendations: [
        {
          id: 'network-policy.set-peers',
          message: `Allow egress to ${dependency.name} in ${candidate.metadata.name} with an ipBlock rule for port ${listDestinationPorts(first)[0]?.number}`,
        },
      ],
    });
  },
  fixes: [
    // An address in a log line is not a reason to open egress to it, so the approver always gives the range.
    {
      action: 'network-policy.allow-egress',
      derive: ({ cluster, analysis, facts }) => {
        const { namespace = '' } = analysis.object;
        const { caller, peer } = facts;
        const workload = listWorkloadSummaries(cluster, namespace).find(
          ({ object }) => object.metadata.name === caller,
        );
        if (workload === undefined) return undefined;
        const subject = { namespace, labels: getStableLabels(workload.object) };
        if (isolatesMorePods(cluster, { subject, direction: 'egress' })) return undefined;
        return {
          params: { labels: subject.labels },
          inputs: [
            askText('cidr', `The address range of ${peer}, such as 203.0.113.7/32`),
            askInteger('port', `The TCP port of ${peer}`),
          ],
          reason: `No rule allows ${caller} to reach ${peer}.`,
        };
      },
    },
  ],
});

/** A policy newer than this counts as a recent change. */
const newPolicySeconds = 24 * 3600;
/** If several policies restrict a pod, only the newest is reported. */
function findBlockedEgress(cluster: ClusterState, { metadata }: KubeObject): BlockedEgress[] {
  return listWorkloadSummaries(cluster, metadata.namespace).flatMap(({ object, hasReplicas }): BlockedEgress[] => {
    const viewResult = hasReplicas ? getWorkloadView(cluster, object) : undefined;
    const [pod] = viewResult?.is === 'found' ? viewResult.view.pods : [];
    if (viewResult?.is !== 'found' || pod === undefined) return [];
    const policies = listEgressPolicies(cluster, pod);
    const newest = [...policies].sort((a, b) =>
      compareStrings(b.metadata.creationTimestamp ?? '', a.metadata.creationTimestamp ?? ''),
    )[0];
    if (newest?.metadata.name !== metadata.name) return [];
    const age = ageSeconds(metadata.creationTimestamp, cluster.at) ?? newPolicySeconds;
    const isAffected = viewResult.view.problems.length > 0 || hasClientImpact(cluster, object, viewResult.view);
    // Blocking nonessential traffic, such as vendor telemetry, is often intentional.
    if (!isAffected && age >= newPolicySeconds) return [];
    const blocked = listRecentSignals(cluster, viewResult.view, ['timed-out'])
      .map((signal) => ({ workload: object, signal, dependency: identifyDependency(cluster, object, signal) }))
      .find(
        (egress) =>
          isOutsidePodNetwork(egress.dependency) &&
          !allowsExternalEgress(policies, listDestinationPorts(egress), getIpAddress(egress.signal)),
      );
    return blocked === undefined ? [] : [blocked];
  });
}

/** A Service without a selector forwards to manually managed addresses, often on a different port. */
const isOutsidePodNetwork = ({ scope, service }: Dependency): boolean =>
  scope === 'outside' || (service !== undefined && getServiceSelector(service).length === 0);

function listDestinationPorts({ signal, dependency }: BlockedEgress): DestinationPort[] {
  const calledPort = signal.port ?? dependency.edge?.address.port ?? 443;
  const targets = (dependency.service?.spec.ports ?? []).map(({ port, targetPort }) => Number(targetPort ?? port));
  return [...new Set([calledPort, ...targets])].map((number) => ({ number, name: undefined, protocol: 'TCP' }));
}

const getIpAddress = ({ host }: PodLogSignal): string | undefined =>
  /^[\d.]{7,15}$/.test(host ?? '') ? host : undefined;
