import { getObjectEvents, type NormalizedEvent } from '../../model/cluster-state/events.ts';
import { findContainer } from '../../model/configuration/environment.ts';
import { createFinding, type Evidence, formatPodRef } from '../../model/finding.ts';
import { ageSeconds, type PodContainer } from '../../model/pods/pod-state.ts';
import {
  findLikelyProbePort,
  formatPorts,
  getProbeTarget,
  isProbeConnectionRefused,
  type ProbeTarget,
  probeNames,
  resolvePort,
} from '../../model/probes/container-probes.ts';
import type { Analyzer, ClusterState, UnknownResult } from '../../model/types.ts';
import { workloadKinds } from '../../model/workloads/kinds.ts';
import { findLastGoodRevision } from '../../model/workloads/revisions.ts';
import { forWorkload, type WorkloadView } from '../../model/workloads/workload-view.ts';

/** An undeclared port may still open late. Unless an earlier revision used another port, wait this long. */
const GRACE_SECONDS = 30;
/** A probe without a failure in this window is considered to be passing. */
const MAX_AGE_SECONDS = 600;

interface PortMismatch {
  podContainer: PodContainer;
  target: ProbeTarget;
  /** Absent if events have expired and the revision history is the only evidence. */
  event?: NormalizedEvent;
  correctPort: number | string;
  reason: Evidence;
  confidence: number;
}

/** Detects a probe that targets a closed port, and determines the correct port. */
export const probeWrongPort: Analyzer & { id: 'pod.probe-wrong-port' } = {
  id: 'pod.probe-wrong-port',
  title: 'Unhealthy: probe targets the wrong port',
  version: 1,
  failureModes: [9, 106],
  kinds: workloadKinds,
  requiredKinds: ['Pod', 'ReplicaSet', 'Event'],
  recommendations: ['workload.set-probe'],
  analyze: forWorkload((cluster, view) => {
    const mismatches: PortMismatch[] = [];
    let gap: UnknownResult | undefined;
    for (const podContainer of view.unstableContainers) {
      for (const probe of probeNames) {
        const target = getProbeTarget(findContainer(view.template, podContainer.spec.name), probe);
        if (target === undefined || !isAffectedByProbe(podContainer, target)) continue;
        const correction = findCorrectPort(view, podContainer, target);
        if (correction === undefined) continue;
        const refused = findRefusedConnections(cluster, podContainer, target);
        if (isProvenByRevisions(view, podContainer, target, correction.fromRevision, refused))
          mismatches.push({ podContainer, target, ...correction, confidence: 0.85 });
        else if ('is' in refused) gap ??= refused;
        else if (
          refused.event !== undefined &&
          isPastGracePeriod(cluster, podContainer, refused.event, correction.fromRevision)
        ) {
          const repeatBonus = refused.event.count >= target.failureThreshold ? 0.06 : 0;
          mismatches.push({
            podContainer,
            target,
            event: refused.event,
            ...correction,
            confidence: correction.confidence + repeatBonus,
          });
        }
      }
    }
    const [first] = mismatches;
    if (first === undefined) return gap ?? { is: 'healthy' };
    const affected = mismatches.filter(
      (item) =>
        item.podContainer.spec.name === first.podContainer.spec.name && item.target.probe === first.target.probe,
    );
    const { podContainer, target, event } = first;
    const state = podContainer.status.ready ? 'ready' : 'not ready';
    return createFinding(probeWrongPort, cluster, {
      view,
      container: podContainer.spec.name,
      confidence: first.confidence,
      evidence: [
        {
          from: formatPodRef(podContainer.pod),
          message: `container ${podContainer.spec.name} is running, ${state}, ${podContainer.status.restartCount} restarts`,
        },
        ...(event === undefined
          ? []
          : [{ from: event.from, message: `${event.reason} x${event.count}: ${event.message.slice(0, 300)}` }]),
        {
          from: formatPodRef(podContainer.pod),
          message: `${target.probe} ${target.handler} targets port ${target.port}; declared: ${formatPorts(podContainer.spec)}`,
        },
        first.reason,
      ],
      facts: {
        container: podContainer.spec.name,
        probe: target.probe,
        handler: target.handler,
        port: target.port,
        expectedPort: first.correctPort,
      },
      recommendations: [
        {
          id: 'workload.set-probe',
          message: `Point ${target.probe} of ${podContainer.spec.name} at port ${first.correctPort}`,
        },
      ],
      pods: affected.map((item) => item.podContainer.pod),
    });
  }),
};

/** Readiness failures make a container unready. Liveness and startup failures restart it, even if it is ready now. */
function isAffectedByProbe({ status }: PodContainer, target: ProbeTarget): boolean {
  if (target.probe === 'readinessProbe') return !status.ready && status.state?.running !== undefined;
  return status.restartCount > 0 || !status.ready;
}

/** Returns the correct port with supporting evidence, or undefined if the current port may be correct. */
function findCorrectPort(view: WorkloadView, podContainer: PodContainer, target: ProbeTarget) {
  // A service mesh may rewrite the pod's probes. The failing probe is then not the one in the template.
  if (getProbeTarget(podContainer.spec, target.probe)?.port !== target.port) return undefined;
  const port = resolvePort(podContainer.spec, target.port);
  const containers = [...podContainer.pod.spec.containers, ...(podContainer.pod.spec.initContainers ?? [])];
  const belongsToOtherContainer = containers.some(
    (other) => other.name !== podContainer.spec.name && other.ports?.some((item) => item.containerPort === port),
  );
  if (belongsToOtherContainer) return undefined;
  const lastGood = findLastGoodRevision(view.earlier);
  const previous = lastGood === undefined ? undefined : findContainer(lastGood.template, podContainer.spec.name);
  const previousTarget = getProbeTarget(previous, target.probe);
  if (lastGood !== undefined && previous !== undefined && previousTarget !== undefined) {
    const from = lastGood.from;
    const previousPort = resolvePort(previous, previousTarget.port);
    // The last working revision used the same port, so the cause is something else.
    if (previousPort === port && port !== undefined) return undefined;
    // The previous port must still resolve to the same number in the current container.
    if (
      previousTarget.handler === target.handler &&
      previousPort !== undefined &&
      resolvePort(podContainer.spec, previousTarget.port) === previousPort
    ) {
      const reason = {
        from,
        message: `revision ${lastGood.number} ran with ${target.probe} on port ${previousTarget.port}`,
      };
      // Replace a number with a number, even if the old template used a name, to keep the diff easy to read.
      const correctPort = typeof target.port === 'number' ? previousPort : previousTarget.port;
      return { correctPort, reason, fromRevision: true, confidence: 0.9 };
    }
  }
  if (port !== undefined && podContainer.spec.ports?.some((item) => item.containerPort === port)) return undefined;
  const likelyPort = findLikelyProbePort(podContainer.spec, target.handler);
  if (likelyPort === undefined) return undefined;
  const correctPort =
    typeof target.port === 'string' && likelyPort.name !== undefined && target.handler !== 'grpc'
      ? likelyPort.name
      : likelyPort.containerPort;
  const reason = {
    from: formatPodRef(podContainer.pod),
    message: `port ${formatPorts({ ...podContainer.spec, ports: [likelyPort] })} is the only suitable declared port`,
  };
  return { correctPort, reason, fromRevision: false, confidence: 0.82 };
}

type RefusedConnections = { event: NormalizedEvent | undefined; hasNoEvents: boolean } | UnknownResult;

/**
 * Events expire after an hour and many snapshots omit them. Without events, it is enough that the same image was ready
 * with another probe port and is unready now.
 */
function isProvenByRevisions(
  view: WorkloadView,
  podContainer: PodContainer,
  target: ProbeTarget,
  fromRevision: boolean,
  refused: RefusedConnections,
): boolean {
  if (!fromRevision || target.probe !== 'readinessProbe' || !('is' in refused || refused.hasNoEvents)) return false;
  const lastGood = findLastGoodRevision(view.earlier);
  const isSameImage =
    lastGood !== undefined &&
    findContainer(lastGood.template, podContainer.spec.name)?.image === podContainer.spec.image;
  return isSameImage && view.problems.some(({ pod, symptom }) => pod === podContainer.pod && symptom === 'not-ready');
}

/** Searches all probe events, because the latest one is often unrelated. */
function findRefusedConnections(
  cluster: ClusterState,
  podContainer: PodContainer,
  target: ProbeTarget,
): RefusedConnections {
  const found = getObjectEvents(cluster, podContainer.pod);
  if (found.is === 'unknown') return found;
  const port = resolvePort(podContainer.spec, target.port);
  const failed = found.events.filter(
    (event) =>
      event.reason === 'Unhealthy' && (event.container === undefined || event.container === podContainer.spec.name),
  );
  const event = failed.findLast(
    ({ last, message }) =>
      (ageSeconds(last, cluster.at) ?? 0) <= MAX_AGE_SECONDS && isProbeConnectionRefused(message, target.probe, port),
  );
  return { event, hasNoEvents: failed.length === 0 };
}

function isPastGracePeriod(
  cluster: ClusterState,
  podContainer: PodContainer,
  event: NormalizedEvent,
  fromRevision: boolean,
): boolean {
  const uptime =
    ageSeconds(podContainer.status.state?.running?.startedAt, cluster.at) ??
    ageSeconds(podContainer.pod.status?.startTime, cluster.at);
  return fromRevision || event.count >= 3 || podContainer.status.restartCount > 0 || (uptime ?? 0) >= GRACE_SECONDS;
}
