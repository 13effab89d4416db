// Measures the nodes of the affected workloads by their system pods, which do not depend on any application. A node that
// lacks CPU stays `Ready`, and its usage is also high when it is merely busy, but probes on it time out within seconds.
import { toMendgateError } from '../../../../../contracts/common/errors.ts';
import { type Instant, parseInstant, secondsBetween } from '../../../../../contracts/common/time.ts';
import type { KubeEvent, KubeObject, Pod } from '../../../../../contracts/kubernetes/core.ts';
import type { Indicator, Measurement } from '../../../../../contracts/remediation/verification.ts';
import { findCondition, isReady } from '../../../../evidence/cluster/pods/pod-state.ts';
import { isSameInstance, normalizeEvent } from '../../../../evidence/state/events.ts';
import { parseEvents, parsePods } from '../../../../evidence/state/parse.ts';
import { requireCluster } from '../../../../platform/access/tenancy/clusters.ts';
import { isVisibleToProject } from '../../../../platform/access/tenancy/projects.ts';
import { findIndicator, listOwnIndicators, type Round, recordPeriods, toElapsed } from '../round.ts';
import { expand, listChangedObjects, listWatched, resolveWorkloads } from '../workloads.ts';

const systemNamespace = 'kube-system';
/** Limits the size of the stored record. */
const maxNodes = 4;
/** A single probe can time out on a healthy node. */
const minTimeouts = 2;
/** An event counts all of its occurrences, so single timeouts add up over the hours. */
const maxSecondsPerTimeout = 600;
/** An event has only the time of its last occurrence, which stands for the default period of a probe. */
const probePeriodSeconds = 10;
/** How the kubelet reports that an HTTP, TCP, gRPC or command probe got no answer in time. */
const timeoutPattern = /deadline exceeded|timeout|timed out/i;

/** The objects of the system namespace. */
interface SystemState {
  pods: readonly Pod[];
  events: readonly KubeEvent[];
  /** Converts a time on the cluster's clock to one on the timeline. A missing time is long before the fix. */
  toTimeline(time: Instant | undefined): number;
}

/** The releases of a namespace share a reader, and so share these lists. */
const systemLists = new WeakMap<Round['cluster'], Promise<[pods: KubeObject[], events: KubeObject[]]>>();

/** Returns a control for each node of the affected workloads. A node without readable system pods has none. */
export async function readNodes(round: Round): Promise<Indicator[]> {
  const nodes = await listNodes(round);
  const system = nodes.length > 0 ? await readSystemState(round) : undefined;
  if (system === undefined) return [];
  const indicators = nodes.flatMap((node) => measureNode(round, node, system) ?? []);
  const getLastFailure = ({ measurements }: Indicator) => measurements.findLast(({ is }) => is === 'bad')?.to ?? 0;
  return indicators.sort((a, b) => getLastFailure(b) - getLastFailure(a)).slice(0, maxNodes);
}

/** Lists the nodes on which affected pods run or ran. There are none if the plan or the fault can reach system pods. */
async function listNodes(round: Round): Promise<string[]> {
  const affected = listWatched(round, 'affected').map(({ object }) => object);
  const involved = [...affected, ...listChangedObjects(round.subject)];
  if (involved.some(({ namespace }) => namespace === undefined || namespace === systemNamespace)) return [];
  const present = await expand(round, affected, (cluster, resource) =>
    resolveWorkloads(cluster, resource)
      .flatMap(({ pods, olderPods }) => [...pods, ...olderPods])
      .flatMap(({ spec }) => spec.nodeName ?? []),
  );
  const earlier = listOwnIndicators(round).flatMap(({ resource }) => resource?.name ?? []);
  return [...new Set([...earlier, ...present])];
}

/**
 * Returns undefined if the project or the reader may not see the system namespace. The lists bypass the round's shared
 * state, whose checks would take that namespace for a part of the application. They are not redacted, so only names
 * and times may be recorded.
 */
async function readSystemState(round: Round): Promise<SystemState | undefined> {
  const { ports, subject } = round;
  const name = requireCluster(subject);
  if (!(await isVisibleToProject(ports.store, subject, name)(systemNamespace))) return undefined;
  const cluster = await ports.clusters.open(name, 'reader', { session: subject.id });
  const list = (kind: 'Pod' | 'Event') => cluster.list(kind, systemNamespace, { omitManagedFields: true });
  try {
    const lists = systemLists.get(round.cluster) ?? Promise.all([list('Pod'), list('Event')]);
    systemLists.set(round.cluster, lists);
    const [pods, events] = await lists;
    const now = cluster.toClusterTime?.(round.now) ?? round.now;
    return {
      pods: parsePods(pods).valid,
      events: parseEvents(events.filter(({ reason }) => reason === 'Unhealthy')).valid,
      toTimeline: (time) => (time ? Math.min(round.elapsedSeconds, toElapsed({ ...round, now }, time)) : -Infinity),
    };
  } catch (error) {
    if (toMendgateError(error).code === 'Forbidden') return undefined;
    throw error;
  }
}

function measureNode(round: Round, node: string, system: SystemState): Indicator | undefined {
  const pods = system.pods.filter((pod) => pod.spec.nodeName === node && isControl(pod, system));
  if (pods.length === 0) return undefined;
  const [id, now] = [`node ${node}`, round.elapsedSeconds];
  const measuredUntil = findIndicator(round, id)?.measurements.findLast(({ is }) => is !== 'unknown')?.to ?? -1;
  const [failure] = pods.flatMap((pod) => listFailures(pod, system, now)).sort((a, b) => b.to - a.to);
  const added: Measurement[] = failure
    ? [{ is: 'good', from: measuredUntil, to: failure.from }, failure, { is: 'good', from: failure.to, to: now }]
    : [{ is: 'good', from: measuredUntil, to: now }];
  const name = `the system pods on node ${node}`;
  const definition = {
    id,
    name,
    resource: { kind: 'Node', name: node },
    kind: 'availability',
    relation: 'control',
  } as const;
  return recordPeriods(
    round,
    definition,
    added.filter(({ from, to }) => from < to),
  );
}

const getReadinessChange = ({ status }: Pod, { toTimeline }: SystemState): number =>
  toTimeline(parseInstant(findCondition(status?.conditions, 'Ready')?.lastTransitionTime));

/** A pod that is starting, is stopping or was unready before the fix says nothing about its node. */
function isControl(pod: Pod, system: SystemState): boolean {
  const { creationTimestamp, deletionTimestamp } = pod.metadata;
  if (pod.status?.phase !== 'Running' || deletionTimestamp) return false;
  return (
    system.toTimeline(parseInstant(creationTimestamp)) < 0 && (isReady(pod) || getReadinessChange(pod, system) > 0)
  );
}

/** Lists a pod's failures since the fix. The kubelet throttles a pod's events after 25, so its readiness counts too. */
function listFailures(pod: Pod, system: SystemState, now: number): Measurement[] {
  const subject = `the unrelated pod ${systemNamespace}/${pod.metadata.name} on node ${pod.spec.nodeName}`;
  const changedAt = getReadinessChange(pod, system);
  if (!isReady(pod)) return [{ is: 'bad', from: changedAt, to: now, message: `${subject} is not ready` }];
  const timeouts = system.events
    .filter((event) => event.involvedObject?.name === pod.metadata.name && isSameInstance(event, pod))
    .map(normalizeEvent)
    .filter(({ count, message }) => count >= minTimeouts && timeoutPattern.test(message))
    .filter(({ count, first, last }) => !first || !last || secondsBetween(first, last) <= count * maxSecondsPerTimeout)
    .map(({ last }) => ({ to: system.toTimeline(last), message: `the probes of ${subject} timed out` }));
  return [...timeouts, { to: changedAt, message: `${subject} was not ready for a while` }]
    .filter(({ to }) => to > 0)
    .map(({ to, message }) => ({ is: 'bad', from: Math.max(0, to - probePeriodSeconds), to, message }));
}
