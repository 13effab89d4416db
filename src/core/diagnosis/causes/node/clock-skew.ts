import * as z from 'zod';
import { type Instant, parseInstant, secondsBetween } from '../../../../contracts/common/time.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { getClockOffsets, getNodeHeartbeatTime, nodeLeaseNamespace } from '../../../evidence/cluster/nodes/clocks.ts';
import { forNode, getNodeCondition } from '../../../evidence/cluster/nodes/node-view.ts';
import { createFinding, type Evidence } from '../../../evidence/finding.ts';
import { memoizeByLists } from '../../../evidence/state/list-cache.ts';
import { parseLeases } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { getUpperMedian } from '../../../platform/common/median.ts';
import { defineCause } from '../cause.ts';
import { vacateNode } from '../fixes/nodes.ts';

/** More than tokens and databases usually tolerate, and more than a slow API server delays events. */
const skewSeconds = 120;

interface Skew {
  offsetSeconds: number;
  evidence: Evidence;
}

/** Detects a node whose clock differs from the other nodes, which breaks token and certificate validation. */
export const clockSkewed = defineCause({
  id: 'node.clock-skewed',
  title: 'Node clock is skewed',
  summary: 'has a clock that is wrong',
  kinds: ['Node'],
  requiredKinds: ['Node', 'Event', 'Lease'],
  facts: { direction: z.string() },
  recommendations: ['escalate', 'node.cordon'],
  detect: forNode((cluster, view) => {
    // An unresponsive node has stale timestamps that would look like skew.
    if (getNodeCondition(view, 'Ready')?.status !== 'True') return { is: 'healthy' };
    const skews = [findLeaseSkew(cluster, view.name), findEventSkew(cluster, view.name)].filter(
      (result) => result !== undefined,
    );
    const [skew] = skews;
    if (skew === undefined) return { is: 'healthy' };
    const direction = skew.offsetSeconds > 0 ? 'ahead' : 'behind';
    return createFinding({
      view: view.candidate,
      confidence: skews.length > 1 ? 'confirmed' : 'likely',
      evidence: skews.map(({ evidence }) => evidence),
      facts: { direction },
      recommendations: [
        {
          id: 'escalate',
          message: `Start time synchronization on ${view.name} (chronyd, systemd-timesyncd) and check its NTP server`,
        },
        { id: 'node.cordon', message: `Cordon ${view.name} until its clock is synchronized` },
      ],
    });
  }),
  fixes: vacateNode,
});

const formatOffset = (offsetSeconds: number): string =>
  `${Math.round(Math.abs(offsetSeconds))} s ${offsetSeconds > 0 ? 'ahead of' : 'behind'} that of other nodes`;

/** The kubelet renews its Lease every ten seconds, using the node's clock. */
function findLeaseSkew(cluster: ClusterState, name: string): Skew | undefined {
  const heartbeat = getNodeHeartbeatTime(cluster);
  const result =
    heartbeat === undefined ? undefined : cluster.get({ kind: 'Lease', namespace: nodeLeaseNamespace, name });
  if (heartbeat === undefined || result?.is !== 'found') return undefined;
  const offsetSeconds = getLeaseOffset(result.object, heartbeat);
  if (Math.abs(offsetSeconds) < skewSeconds || !isStillRenewed(cluster, result.object, heartbeat)) return undefined;
  return {
    offsetSeconds,
    evidence: {
      from: citeObject(result.object),
      message: `the node is Ready, and its heartbeat is ${formatOffset(offsetSeconds)}`,
    },
  };
}

const getLeaseOffset = (lease: KubeObject, heartbeat: Instant): number => {
  const renewed = parseInstant(parseLeases([lease]).valid[0]?.spec?.renewTime);
  return renewed === undefined ? 0 : secondsBetween(heartbeat, renewed);
};

/**
 * Distinguishes a slow clock from a stopped kubelet. Resource versions increase independently of clocks, so a Lease
 * with a lower version than all current ones is no longer being renewed.
 */
function isStillRenewed(cluster: ClusterState, lease: KubeObject, heartbeat: Instant): boolean {
  const listed = cluster.list('Lease', nodeLeaseNamespace);
  if (listed.is === 'unknown') return true;
  const versions = listed.objects
    .filter((other) => Math.abs(getLeaseOffset(other, heartbeat)) < skewSeconds)
    .map(({ metadata }) => Number(metadata.resourceVersion));
  return !(Number(lease.metadata.resourceVersion) < Math.min(...versions));
}

/** The range of all clock offsets, in seconds. Used to skip the per-node comparison when all clocks agree. */
const getOffsetRange = memoizeByLists((cluster, _: undefined) => {
  const offsets = [...getClockOffsets(cluster).values()];
  return Math.max(...offsets) - Math.min(...offsets);
});

function findEventSkew(cluster: ClusterState, name: string): Skew | undefined {
  if (!(getOffsetRange(cluster, undefined) >= skewSeconds)) return undefined;
  const offsets = getClockOffsets(cluster);
  const ownOffset = offsets.get(name);
  const others = [...offsets].filter(([host]) => host !== name).map(([, offsetSeconds]) => offsetSeconds);
  const usualOffset = getUpperMedian(others);
  if (ownOffset === undefined || usualOffset === undefined) return undefined;
  const offsetSeconds = ownOffset - usualOffset;
  if (Math.abs(offsetSeconds) < skewSeconds) return undefined;
  return {
    offsetSeconds,
    evidence: {
      from: citeObject({ kind: 'Node', name }),
      message: `the time in its events is ${formatOffset(offsetSeconds)}`,
    },
  };
}
