import { findContainer } from '../../model/configuration/environment.ts';
import { createFinding, formatPodRef, type Recommendation } from '../../model/finding.ts';
import { findLineInUnhealthyPods } from '../../model/logs/search.ts';
import { listContainers, type PodContainer } from '../../model/pods/pod-state.ts';
import { listProbeFailures, type ProbeFailure } from '../../model/probes/container-probes.ts';
import { servesTls } from '../../model/probes/listeners.ts';
import type { Analyzer, ClusterState, UnknownResult } from '../../model/types.ts';
import { workloadKinds } from '../../model/workloads/kinds.ts';
import { findLastGoodRevision } from '../../model/workloads/revisions.ts';
import { forWorkload, type WorkloadView } from '../../model/workloads/workload-view.ts';

interface Rule {
  /** The misconfigured part of the probe. */
  field: 'path' | 'scheme' | 'host' | 'protocol' | 'command' | 'service';
  handler: 'httpGet' | 'tcpSocket' | 'grpc' | 'exec';
  pattern: RegExp;
  /** Applies only if the container serves TLS on the probed port. */
  requiresTls?: true;
  /** Applies only if the log shows that the pod IP was rejected as a Host header. */
  requiresHostError?: true;
  message: string;
  fix: string;
}

/**
 * Responses that show a running application and a misconfigured probe. A 5xx response does not qualify. Taken from
 * net/http, grpc-go and the kubelet's probers.
 */
const rules: readonly Rule[] = [
  {
    field: 'scheme',
    handler: 'httpGet',
    pattern: /server gave HTTP response to HTTPS client/i,
    message: 'uses HTTPS, but the container serves plain HTTP',
    fix: 'Set its scheme to HTTP',
  },
  {
    field: 'scheme',
    handler: 'httpGet',
    pattern: /malformed HTTP (?:response|status code|version) "\\x1[56]\\x03|HTTP request (?:was sent )?to an? HTTPS/i,
    message: 'uses plain HTTP, but the container serves TLS',
    fix: 'Set its scheme to HTTPS',
  },
  {
    field: 'scheme',
    handler: 'httpGet',
    pattern: /statuscode: 400\b|: EOF\b|connection reset by peer/i,
    requiresTls: true,
    message: 'sends plain HTTP to a TLS port',
    fix: 'Set its scheme to HTTPS',
  },
  {
    field: 'protocol',
    handler: 'httpGet',
    pattern: /malformed HTTP (?:response|status code|version)|frame too large|unexpected HTTP\/2/i,
    message: 'uses HTTP, but the container serves another protocol',
    fix: 'Use a grpc probe for a gRPC server, or tcpSocket otherwise',
  },
  {
    field: 'path',
    handler: 'httpGet',
    pattern: /statuscode: (?:404|405|410)\b/i,
    message: 'requests a path that the container does not serve',
    fix: 'Use a path that the application serves',
  },
  {
    field: 'host',
    handler: 'httpGet',
    pattern: /statuscode: (?:400|403)\b/i,
    requiresHostError: true,
    message: 'sends the pod IP as the Host header, which the application rejects',
    fix: 'Set an allowed Host header on the probe, or allow any host on that path',
  },
  {
    field: 'path',
    handler: 'httpGet',
    pattern: /statuscode: (?:401|403)\b/i,
    message: 'requests a path that requires authentication',
    fix: 'Use a path that does not require authentication',
  },
  {
    field: 'service',
    handler: 'grpc',
    pattern: /does not implement the grpc health protocol|unknown service/i,
    message: 'calls a gRPC health service that the container does not implement',
    fix: 'Use tcpSocket, or implement grpc.health.v1.Health for the requested service name',
  },
  {
    field: 'protocol',
    handler: 'grpc',
    pattern: /looked like an HTTP\/1|server preface|first record does not look like a TLS/i,
    message: 'uses gRPC, but the container serves another protocol',
    fix: 'Use httpGet or tcpSocket',
  },
  {
    field: 'command',
    handler: 'exec',
    pattern:
      /executable file.{0,300}not found|exec: .{0,300}(?:no such file|permission denied)|: (?:command )?not found\b|exec failed.{0,400}no such file/i,
    message: 'runs a command that is not in the image',
    fix: 'Use a command that exists in the image',
  },
  {
    field: 'command',
    handler: 'exec',
    pattern: /no such file or directory|can't open '/i,
    message: 'checks a file that does not exist',
    fix: 'Check a file that the application creates',
  },
];

interface Mismatch {
  rule: Rule;
  podContainer: PodContainer;
  failure: ProbeFailure;
  configured: string | undefined;
}

/** Detects a probe whose path, scheme, host, protocol or command does not match the application. */
export const probeMismatch: Analyzer & { id: 'pod.probe-mismatch' } = {
  id: 'pod.probe-mismatch',
  title: 'Unhealthy: probe does not match the application',
  version: 1,
  failureModes: [106, 9],
  kinds: workloadKinds,
  requiredKinds: ['Pod', 'ReplicaSet', 'Event'],
  recommendations: ['workload.set-probe', 'workload.roll-back'],
  analyze: forWorkload((cluster, view) => {
    const mismatches: Mismatch[] = [];
    let gap: UnknownResult | undefined;
    for (const podContainer of view.problems.flatMap(({ pod }) => listContainers(pod))) {
      const found = findMismatches(cluster, podContainer, view);
      if ('is' in found) gap ??= found;
      else mismatches.push(...found);
    }
    const [first] = mismatches;
    if (first === undefined) return gap ?? { is: 'healthy' };
    const { rule, podContainer, failure, configured } = first;
    const lastGood = findLastGoodRevision(view.earlier);
    const previous = getProbeSetting(
      findContainer(lastGood?.template ?? { spec: { containers: [] } }, podContainer.spec.name)?.[failure.probe],
      rule,
    );
    const hasChanged = lastGood !== undefined && previous !== configured;
    const rollback: Recommendation[] =
      lastGood === undefined
        ? []
        : [
            {
              id: 'workload.roll-back',
              message: `Or roll back to revision ${lastGood.number}, which passed its ${failure.probe}`,
            },
          ];
    const hint =
      hasChanged && previous !== undefined && rule.field !== 'command'
        ? `; revision ${lastGood.number} used ${previous}`
        : '';
    return createFinding(probeMismatch, cluster, {
      view,
      container: podContainer.spec.name,
      confidence: 0.82 + (hasChanged ? 0.1 : 0) + (failure.event.count >= 3 ? 0.04 : 0),
      evidence: [
        {
          from: failure.event.from,
          message: `Unhealthy x${failure.event.count}: ${failure.event.message.slice(0, 300)}`,
        },
        {
          from: formatPodRef(podContainer.pod),
          message: `${failure.probe} of ${podContainer.spec.name} ${rule.message}${configured === undefined ? '' : `: ${configured}`}`,
        },
      ],
      facts: {
        container: podContainer.spec.name,
        probe: failure.probe,
        field: rule.field,
        ...(configured === undefined ? {} : { configured }),
      },
      recommendations: [
        {
          id: 'workload.set-probe',
          message: `${failure.probe} of ${podContainer.spec.name}: ${lowercaseFirst(rule.fix)}${hint}`,
        },
        ...rollback,
      ],
      pods: mismatches.filter((item) => item.rule === rule).map((item) => item.podContainer.pod),
    });
  }),
};

function findMismatches(
  cluster: ClusterState,
  podContainer: PodContainer,
  view: WorkloadView,
): Mismatch[] | UnknownResult {
  const failures = listProbeFailures(cluster, podContainer);
  if ('is' in failures) return failures;
  return failures.flatMap((failure) => {
    const probe = findContainer(view.template, podContainer.spec.name)?.[failure.probe];
    const port = probe?.httpGet?.port;
    const rule = rules.find(
      (item) =>
        probe?.[item.handler] !== undefined &&
        item.pattern.test(failure.message) &&
        (!item.requiresHostError || rejectsHostHeader(cluster, podContainer, view)) &&
        (!item.requiresTls ||
          (port !== undefined && probe.httpGet?.scheme !== 'HTTPS' && servesTls(cluster, podContainer, port))),
    );
    // A server may return 404 until it has finished loading.
    const reachedThreshold = failure.event.count >= (probe?.failureThreshold ?? 3);
    if (rule === undefined || !reachedThreshold) return [];
    const configured = getProbeSetting(probe, rule);
    // A service mesh may rewrite the pod's probes. The failing probe is then not the one in the template.
    if (configured !== getProbeSetting(podContainer.spec[failure.probe], rule)) return [];
    return [{ rule, podContainer, failure, configured }];
  });
}

/** The kubelet sends the pod IP as the Host header. Django, Rails and ASP.NET log the hosts that they reject. */
const rejectsHostHeader = (cluster: ClusterState, { pod }: PodContainer, view: WorkloadView): boolean =>
  pod.status?.podIP !== undefined &&
  findLineInUnhealthyPods(
    cluster,
    view,
    pod.status.podIP,
    /(?<host>(?:invalid|blocked|disallowed|not allowed).{0,20}host|\bhost\b.{0,60}(?:not allowed|not match))/i,
  ) !== undefined;

/** Returns the probe's command, path or scheme, whichever the rule concerns. */
function getProbeSetting(probe: PodContainer['spec']['readinessProbe'], { handler, field }: Rule): string | undefined {
  if (handler === 'exec') {
    const { command } = (probe?.exec ?? {}) as { command?: unknown };
    return Array.isArray(command) ? command.join(' ').slice(0, 200) : undefined;
  }
  if (handler !== 'httpGet' || probe?.httpGet === undefined || field === 'host') return undefined;
  return field === 'path' ? (probe.httpGet.path ?? '/') : (probe.httpGet.scheme ?? 'HTTP');
}

const lowercaseFirst = (text: string): string => text.charAt(0).toLowerCase() + text.slice(1);
