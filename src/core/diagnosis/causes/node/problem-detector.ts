import * as z from 'zod';
import type { Node } from '../../../../contracts/kubernetes/cluster.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { shortenAround } from '../../../../text/excerpt.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { describeNodePods } from '../../../evidence/cluster/nodes/node-pods.ts';
import { forNode, type NodeView } from '../../../evidence/cluster/nodes/node-view.ts';
import { ageSeconds } from '../../../evidence/cluster/pods/pod-state.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { formatCondition } from '../../../evidence/format.ts';
import { getObjectEvents, nameEvent } from '../../../evidence/state/events.ts';
import { memoizeByObject } from '../../../evidence/state/list-cache.ts';
import { parseNodes } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { type Detected, defineCause } from '../cause.ts';
import { vacateNode } from '../fixes/nodes.ts';

/** These conditions have dedicated analyzers. */
const builtInConditions = new Set(['Ready', 'MemoryPressure', 'DiskPressure', 'PIDPressure', 'NetworkUnavailable']);

const facts = { conditions: z.array(z.string()) };

/**
 * Detects abnormal custom conditions set by node-problem-detector, cloud agents or drivers. Whether True or False is
 * healthy depends on the condition, so the status of most nodes is taken as healthy.
 */
export const nodeProblemReported = defineCause({
  id: 'node.problem-reported',
  title: 'Node monitoring agent reports a problem',
  summary: 'has a problem that its monitoring agent reports',
  kinds: ['Node'],
  requiredKinds: ['Node', 'Pod', 'Event'],
  facts,
  recommendations: ['escalate', 'node.cordon'],
  detect: forNode((cluster, view) => {
    const conditions = listCustomConditions(view.node);
    if (conditions.length === 0) return analyzeEvents(cluster, view);
    const listed = cluster.list('Node', undefined);
    const majority = listed.is === 'unknown' ? new Map<string, string>() : getMajorityStatuses(listed.objects);
    const abnormal = conditions.filter(({ type, status }) => {
      const expected = majority.get(type) ?? inferHealthyStatus(type);
      return status !== 'Unknown' && expected !== undefined && status !== expected;
    });
    if (abnormal.length === 0) return analyzeEvents(cluster, view);
    const types = abnormal.map(({ type }) => type).sort();
    return createFinding({
      view: view.candidate,
      confidence: 'likely',
      evidence: [
        ...abnormal.map((condition) => ({
          from: citeObject(view.candidate),
          message: formatCondition(condition),
        })),
        ...describeNodePods(cluster, view.name),
      ],
      facts: { conditions: types },
      recommendations: [
        {
          id: 'escalate',
          message: `Investigate ${types.join(', ')} on ${view.name}. Rebooting or replacing the node usually resolves it`,
        },
        { id: 'node.cordon', message: `Cordon ${view.name} until the problem is resolved` },
      ],
    });
  }),
  fixes: vacateNode,
});

/** Event reasons for kernel, disk and hardware problems. */
const severeReason = /Hung|Oops|Deadlock|Read-?only|Error$|Corrupt|Hardware|Frequent\w{0,20}Restart|Xid|MachineCheck/i;
/** A kubelet or host restart. A single restart is normal during an upgrade. */
const restartEvent = /^(?:Rebooted|Starting): .{0,200}(?:rebooted|kubelet)/i;
const minProblemEvents = 5;
const minRestartEvents = 3;
const recentSeconds = 1800;

/** Transient problems are reported only as events, and are a finding if they recur. */
function analyzeEvents(cluster: ClusterState, view: NodeView): Detected<typeof facts> {
  const found = getObjectEvents(cluster, view.candidate);
  // The kubelet may restart several times while a new node is bootstrapped.
  const isNew = (view.age ?? recentSeconds) < recentSeconds;
  const recent = (found.is === 'found' ? found.events : []).filter(
    ({ type, reason, message, last }) =>
      ((type === 'Warning' && severeReason.test(reason)) || (restartEvent.test(`${reason}: ${message}`) && !isNew)) &&
      (ageSeconds(last, cluster.at) ?? 0) < recentSeconds,
  );
  // Each distinct message creates a separate event, so sum the counts by reason.
  const countEvents = (reason: string) =>
    recent.reduce((sum, event) => (event.reason === reason ? sum + event.count : sum), 0);
  const recurring = recent.filter(
    ({ reason }) =>
      countEvents(reason) >= (/^(?:Rebooted|Starting)$/.test(reason) ? minRestartEvents : minProblemEvents),
  );
  if (recurring.length === 0) return { is: 'healthy' };
  const reasons = [...new Set(recurring.map(({ reason }) => reason))].sort();
  return createFinding({
    view: view.candidate,
    confidence: 'possible',
    evidence: [
      ...recurring.slice(0, 3).map(({ from, reason, count, message }) => ({
        from,
        message: `${nameEvent({ reason, count })}: ${shortenAround(message, 300)}`,
      })),
      ...describeNodePods(cluster, view.name),
    ],
    facts: { conditions: reasons },
    recommendations: [
      { id: 'node.cordon', message: `Cordon ${view.name}, then drain it` },
      {
        id: 'escalate',
        message: `Investigate ${reasons.join(', ')} on ${view.name}: check the kernel log, disk and memory`,
      },
    ],
  });
}

/** Scheduled cloud maintenance is not a problem: the provider drains the node first. */
const isScheduledMaintenance = (type: string): boolean => /Scheduled$/.test(type);
const listCustomConditions = ({ status }: Node) =>
  (status?.conditions ?? []).filter(({ type }) => !builtInConditions.has(type) && !isScheduledMaintenance(type));

/** Infers the healthy status from the condition name, for clusters with too few nodes to compare. */
const inferHealthyStatus = (type: string): string | undefined =>
  /(?:Problem|Deadlock|Readonly|ReadOnly|Frequent|Corrupt|Unhealthy|Failure|Error|Pressure|Restart)/.test(type)
    ? 'False'
    : /(?<!Not)(?:Ready|Healthy)$/.test(type)
      ? 'True'
      : undefined;

/** Returns, per condition type, the status shared by at least 75% of four or more nodes. */
const getMajorityStatuses = memoizeByObject((objects: readonly KubeObject[]): Map<string, string> => {
  const counts = new Map<string, Map<string, number>>();
  for (const node of parseNodes(objects).valid) {
    for (const { type, status } of listCustomConditions(node)) {
      const byStatus = counts.get(type) ?? new Map<string, number>();
      byStatus.set(status, (byStatus.get(status) ?? 0) + 1);
      counts.set(type, byStatus);
    }
  }
  const majority = new Map<string, string>();
  for (const [type, byStatus] of counts) {
    const total = [...byStatus.values()].reduce((sum, count) => sum + count, 0);
    for (const [status, count] of byStatus) if (total >= 4 && count >= total * 0.75) majority.set(type, status);
  }
  return majority;
});
