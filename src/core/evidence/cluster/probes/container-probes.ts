import type { Container } from '../../../../contracts/kubernetes/core.ts';
import { getObjectEvents, type NormalizedEvent } from '../../state/events.ts';
import type { ClusterState, UnknownResult } from '../../types.ts';
import { hasRecovered } from '../pods/health.ts';
import { ageSeconds, findCondition, type PodContainer } from '../pods/pod-state.ts';

/** The container fields that define probes. */
export const probeNames = ['readinessProbe', 'livenessProbe', 'startupProbe'] as const;
/** The name of a container's probe field. */
export type ProbeName = (typeof probeNames)[number];
/** The probe handlers that connect to a port. */
export const networkProbeHandlers = ['httpGet', 'tcpSocket', 'grpc'] as const;

/** The handler and port of a network probe. */
export interface ProbeTarget {
  probe: ProbeName;
  handler: (typeof networkProbeHandlers)[number];
  port: number | string;
  failureThreshold: number;
}

/** Returns a probe's target, or undefined if the probe is absent, runs a command or targets another host. */
export function getProbeTarget(container: Container | undefined, probe: ProbeName): ProbeTarget | undefined {
  const spec = container?.[probe];
  if (spec === undefined) return undefined;
  for (const handler of networkProbeHandlers) {
    const target = spec[handler];
    if (target === undefined) continue;
    if (typeof target.host === 'string' && target.host !== '') return undefined;
    return { probe, handler, port: target.port, failureThreshold: spec.failureThreshold ?? 3 };
  }
  return undefined;
}

type Port = NonNullable<Container['ports']>[number];

/** Resolves a port to its number. Like the kubelet, it looks up names in the same container only. */
export function resolvePort(container: Container, port: number | string): number | undefined {
  if (typeof port === 'number') return port;
  if (/^\d{1,5}$/.test(port)) return Number(port);
  return (container.ports ?? []).find((declared) => declared.name === port)?.containerPort;
}

/** Finds the declared port that suits a probe handler. Returns undefined unless there is exactly one. */
export function findLikelyProbePort(container: Container, handler: ProbeTarget['handler']): Port | undefined {
  const tcp = (container.ports ?? []).filter((port) => (port.protocol ?? 'TCP') === 'TCP');
  if (tcp.length === 1) return tcp[0];
  const namePattern = handler === 'grpc' ? /^grpc/ : handler === 'httpGet' ? /^(http|web|health|api$)/ : undefined;
  const named = namePattern === undefined ? [] : tcp.filter((port) => namePattern.test(port.name ?? ''));
  return named.length === 1 ? named[0] : undefined;
}

/** Formats a container's declared ports, such as `http 8080, 9090`. */
export const formatPorts = (container: Container): string =>
  (container.ports ?? [])
    .map((port) => (port.name ? `${port.name} ${port.containerPort}` : `${port.containerPort}`))
    .join(', ') || 'none';

/** Whether a probe could not connect to the port or resolve its name. The gRPC prober reports this as a timeout. */
export function isConnectFailure(message: string, port: number | undefined): boolean {
  if (port === undefined)
    return /invalid syntax|couldn'?t find port|invalid port|unknown port|port .{1,20} not found/i.test(message);
  return (
    /connection refused|actively refused|failed to connect service/.test(message) &&
    new RegExp(`:${RegExp.escape(String(port))}(?!\\d)`).test(message)
  );
}

/** Whether the message of a failed probe says that it got no answer in time. */
export const isProbeTimeout = (message: string): boolean => /timeout|timed? ?out|deadline exceeded/i.test(message);

/** Whether a container's state is what a failure of this probe causes: running but unready, or stopped by a signal. */
export function matchesProbeFailure(probe: ProbeName, { status }: PodContainer): boolean {
  if (probe === 'readinessProbe')
    return !status.ready && status.state?.running !== undefined && status.restartCount === 0;
  const { exitCode = 0, reason } = status.state?.terminated ?? status.lastState?.terminated ?? {};
  return status.restartCount > 0 && [0, 137, 143].includes(exitCode) && reason !== 'OOMKilled';
}

/** A failing probe and its most recent error. */
export interface ProbeFailure {
  probe: ProbeName;
  message: string;
  event: NormalizedEvent;
}

/** A probe without a failure in this window is considered to be passing. */
const maxAgeSeconds = 600;
const probeByEventPrefix: Readonly<Record<string, ProbeName>> = {
  Readiness: 'readinessProbe',
  Liveness: 'livenessProbe',
  Startup: 'startupProbe',
};

/** Lists the recent probe failures that make a container unready or restart it, newest first. */
export function listProbeFailures(cluster: ClusterState, podContainer: PodContainer): ProbeFailure[] | UnknownResult {
  const { spec, status } = podContainer;
  const affectsContainer = (probe: ProbeName): boolean =>
    probe === 'readinessProbe'
      ? !status.ready && status.state?.running !== undefined
      : status.restartCount > 0 || !status.ready;
  if ((status.ready && status.restartCount === 0) || hasRecovered(status, cluster.at)) return [];
  // The kubelet throttles a pod's events to one every five minutes, so an ongoing failure can have an old event.
  const uptime = status.ready ? 0 : (ageSeconds(status.state?.running?.startedAt, cluster.at) ?? 0);
  const unready = ageSeconds(
    findCondition(podContainer.pod.status?.conditions, 'Ready')?.lastTransitionTime,
    cluster.at,
  );
  const maxAge = Math.max(maxAgeSeconds, Math.min(uptime, unready ?? 0));
  const found = getObjectEvents(cluster, podContainer.pod);
  if (found.is === 'unknown') return found;
  const failures = found.events.toReversed().flatMap((event) => {
    if (event.reason !== 'Unhealthy' || (event.container ?? spec.name) !== spec.name) return [];
    if ((ageSeconds(event.last, cluster.at) ?? 0) > maxAge) return [];
    const [, name = '', message = ''] =
      /^(\w{1,20}) probe (?:failed|errored[^:]{0,60}): ?(.{0,2000})/s.exec(event.message) ?? [];
    const probe = Object.hasOwn(probeByEventPrefix, name) ? probeByEventPrefix[name] : undefined;
    return probe !== undefined && affectsContainer(probe) ? [{ probe, message, event }] : [];
  });
  // A probe that is refused during startup and gets a response later did not fail because of its port or timing.
  const isRefused = ({ message }: ProbeFailure) => /connection refused/.test(message);
  const answered = failures.filter(({ message }) => /statuscode: |malformed HTTP|HTTP response to HTTPS/.test(message));
  return failures.filter(
    (failure) =>
      !isRefused(failure) ||
      !answered.some(({ probe, event }) => probe === failure.probe && event.count > failure.event.count),
  );
}
