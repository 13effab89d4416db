import * as z from 'zod';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { getEndpoint } from '../../../actions/workloads/containers.ts';
import { findContainer } from '../../../evidence/cluster/configuration/environment.ts';
import { listContainers, type PodContainer } from '../../../evidence/cluster/pods/pod-state.ts';
import {
  getProbeTarget,
  listProbeFailures,
  type ProbeFailure,
  type ProbeName,
  probeNames,
  resolvePort,
} from '../../../evidence/cluster/probes/container-probes.ts';
import { servesTls } from '../../../evidence/cluster/probes/listeners.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { findLastGoodRevision, recommendRollback } from '../../../evidence/cluster/workloads/revisions.ts';
import { forWorkload, type WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { findLineInUnhealthyPods } from '../../../evidence/logs/search.ts';
import { toEventEvidence } from '../../../evidence/state/events.ts';
import type { ClusterState, UnknownResult } from '../../../evidence/types.ts';
import { isJsonEqual } from '../../../platform/common/json.ts';
import { defineCause } from '../cause.ts';
import { askFor, findOnly } from '../fix.ts';
import { hasProbeWorked, readLogs } from '../fixes/probes.ts';
import { onWorkload, type WorkloadContext } from '../fixes/workloads.ts';
import { templateFields } from '../template-fields.ts';
import { named, nameProbe } from '../wording.ts';

interface ProbeContext {
  cluster: ClusterState;
  view: WorkloadView;
  podContainer: PodContainer;
  probe: ProbeName;
}

interface Rule {
  /** The misconfigured part of the probe. */
  field: 'path' | 'scheme' | 'host' | 'protocol' | 'command' | 'service';
  handler: 'httpGet' | 'tcpSocket' | 'grpc' | 'exec';
  pattern: RegExp;
  /** Evidence that an ambiguous error needs in addition. */
  isConfirmed?(context: ProbeContext): boolean;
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
    isConfirmed: sendsPlaintextToTls,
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
    field: 'protocol',
    handler: 'httpGet',
    pattern: /statuscode: (?:400|415|426|505)\b|\bEOF\b|connection reset by peer|connection broken/i,
    isConfirmed: (context) => isPortUsedFor('grpc', context),
    message: 'uses HTTP on a gRPC port',
    fix: 'Use a grpc probe',
  },
  {
    field: 'protocol',
    handler: 'grpc',
    pattern: /failed to connect service(?!.{0,300}connection refused)|code = Unavailable/i,
    isConfirmed: (context) => isPortUsedFor('httpGet', context),
    message: 'uses gRPC on an HTTP port',
    fix: 'Use httpGet or tcpSocket',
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
    isConfirmed: ({ cluster, podContainer, view }) => rejectsHostHeader(cluster, podContainer, view),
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
  {
    field: 'command',
    handler: 'exec',
    pattern: /failed to connect|connection refused/i,
    isConfirmed: callsUndeclaredPort,
    message: 'connects to a port that the pod does not declare',
    fix: 'Use the port that the application listens on',
  },
];

interface Mismatch {
  rule: Rule;
  podContainer: PodContainer;
  failure: ProbeFailure;
  configured: string | undefined;
}

/** Detects a probe whose path, scheme, host, protocol or command does not match the application. */
export const probeMismatch = defineCause({
  id: 'pod.probe-mismatch',
  title: 'Unhealthy: probe does not match the application',
  summary: 'fails its probe, which does not fit the application',
  describe: ({ probe, field, configured }) => ({
    title: named`The ${nameProbe(probe)} probe has the wrong ${field}`,
    summary:
      named`fails its ${nameProbe(probe)} probe, whose ${field} ${configured} does not fit the application` ??
      named`fails its ${nameProbe(probe)} probe, whose ${field} does not fit the application`,
  }),
  kinds: workloadKinds,
  requiredKinds: ['Pod', 'ReplicaSet', 'Event'],
  facts: {
    configured: z.string().optional(),
    container: z.string(),
    probe: z.enum(probeNames),
    field: z.enum(['service', 'protocol', 'path', 'command', 'scheme', 'host']),
  },
  recommendations: ['workload.set-probe', 'workload.roll-back'],
  detect: forWorkload((cluster, view) => {
    const mismatches: Mismatch[] = [];
    let gap: UnknownResult | undefined;
    for (const podContainer of view.unstableContainers) {
      const found = findMismatches(cluster, podContainer, view);
      if (!('is' in found)) mismatches.push(...found);
      else if (view.problems.length > 0) gap ??= found;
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
    const hint =
      hasChanged && previous !== undefined && rule.field !== 'command'
        ? `; revision ${lastGood.number} used ${previous}`
        : '';
    return createFinding({
      view,
      container: podContainer.spec.name,
      confidence: hasChanged || failure.event.count >= 3 ? 'confirmed' : 'likely',
      evidence: [
        toEventEvidence(failure.event),
        {
          from: citeObject(podContainer.pod),
          message: `${failure.probe} of ${podContainer.spec.name} ${rule.message}${configured === undefined ? '' : `: ${configured}`}`,
        },
      ],
      facts: {
        container: podContainer.spec.name,
        probe: failure.probe,
        field: rule.field,
        configured,
      },
      recommendations: [
        {
          id: 'workload.set-probe',
          message: `${failure.probe} of ${podContainer.spec.name}: ${lowercaseFirst(rule.fix)}${hint}`,
        },
        ...recommendRollback(view.earlier),
      ],
      pods: mismatches.filter((item) => item.rule === rule).map((item) => item.podContainer.pod),
    });
  }),
  producedBy: [...probeNames, ...templateFields.application],
  fixes: [
    {
      action: 'workload.set-probe',
      derive: onWorkload((context) => {
        const { container, facts } = context;
        const params = { container: container.name, probe: facts.probe };
        const wrong = getEndpoint(container[params.probe] ?? {});
        const working = listWorkingEndpoints(context, facts.probe);
        const reason = 'Another probe of this container uses this endpoint and does not fail.';
        if (facts.field === 'host' || hasProbeWorked(context, facts.probe)) return undefined;
        if (facts.field === 'scheme') {
          const scheme = wrong.scheme === 'HTTPS' ? 'HTTP' : 'HTTPS';
          return { params: { ...params, scheme }, source: 'state', reason: `The container answers with ${scheme}.` };
        }
        if (facts.field === 'path') {
          const { path, port } = working.find((other) => other.path !== undefined && other.path !== wrong.path) ?? {};
          if (path !== undefined && port !== undefined)
            return { params: { ...params, path, port }, source: 'state', reason };
          const logged = findLoggedHealthPath(context, wrong.path);
          if (logged !== undefined)
            return {
              params: { ...params, path: logged },
              source: 'state',
              reason: 'The access log shows status 200 for this path.',
            };
          return askFor(params, { name: 'path', description: `The health check path that ${container.name} serves` });
        }
        const { handler, port, path, scheme } =
          working.find((other) => other.handler !== undefined && other.handler !== wrong.handler) ?? {};
        if (handler !== undefined && port !== undefined)
          return {
            params: { ...params, handler, port, ...(path && scheme && { path, scheme }) },
            source: 'state',
            reason,
          };
        return undefined;
      }),
    },
  ],
});

function findMismatches(
  cluster: ClusterState,
  podContainer: PodContainer,
  view: WorkloadView,
): Mismatch[] | UnknownResult {
  const failures = listProbeFailures(cluster, podContainer);
  if ('is' in failures) return failures;
  return failures.flatMap((failure) => {
    const probe = findContainer(view.template, podContainer.spec.name)?.[failure.probe];
    const rule = rules.find(
      (item) =>
        probe?.[item.handler] !== undefined &&
        item.pattern.test(failure.message) &&
        (item.isConfirmed?.({ cluster, view, podContainer, probe: failure.probe }) ?? true),
    );
    if (rule === undefined) return [];
    // A path or file may appear once the application has loaded, but its protocol does not change.
    const isProtocol = rule.field === 'scheme' || rule.field === 'protocol';
    const isRepeated = failure.event.count >= (probe?.failureThreshold ?? 3) || podContainer.status.restartCount > 0;
    const isUnhealthy = view.problems.some(({ pod }) => pod === podContainer.pod);
    const isLasting = isProtocol || isUnhealthy || passedWithOtherSetting(view, podContainer, failure.probe, rule);
    const isConclusive = isProtocol && rule.isConfirmed === undefined;
    if (!isConclusive && !(isRepeated && isLasting)) return [];
    const configured = getProbeSetting(probe, rule);
    // A service mesh may rewrite the pod's probes. The failing probe is then not the one in the template.
    if (configured !== getProbeSetting(podContainer.spec[failure.probe], rule)) return [];
    return [{ rule, podContainer, failure, configured }];
  });
}

/** Whether the same image passed this probe in the last working revision, with another value of the rule's field. */
function passedWithOtherSetting(view: WorkloadView, { spec }: PodContainer, probe: ProbeName, rule: Rule): boolean {
  const lastGood = findLastGoodRevision(view.earlier);
  const previous = lastGood && findContainer(lastGood.template, spec.name);
  const setting = getProbeSetting(previous?.[probe], rule);
  return previous?.image === spec.image && setting !== undefined && setting !== getProbeSetting(spec[probe], rule);
}

/** Whether a command such as `grpc_health_probe -addr=:9555` calls a local port that occurs nowhere else in the pod. */
function callsUndeclaredPort({ podContainer: { pod, spec }, probe }: ProbeContext): boolean {
  const port = /(?:[="]|localhost|127\.0\.0\.1):(\d{2,5})\b/.exec(JSON.stringify(spec[probe]?.exec))?.[1];
  const settings = JSON.stringify(
    pod.spec.containers.map(({ ports, env, args, command }) => [ports, env, args, command]),
  );
  return (
    port !== undefined && (spec.ports ?? []).length > 0 && !new RegExp(`\\b${RegExp.escape(port)}\\b`).test(settings)
  );
}

function sendsPlaintextToTls({ cluster, podContainer, probe }: ProbeContext): boolean {
  const request = podContainer.spec[probe]?.httpGet;
  return request !== undefined && request.scheme !== 'HTTPS' && servesTls(cluster, podContainer, request.port);
}

/** Whether another probe, the last working revision or the port's name shows that the probed port has this protocol. */
function isPortUsedFor(handler: 'grpc' | 'httpGet', { view, podContainer: { spec }, probe }: ProbeContext): boolean {
  const port = resolvePort(spec, getProbeTarget(spec, probe)?.port ?? '');
  const lastGood = findLastGoodRevision(view.earlier);
  const previous = getProbeTarget(lastGood && findContainer(lastGood.template, spec.name), probe);
  const targets = previous ? [previous] : probeNames.flatMap((name) => getProbeTarget(spec, name) ?? []);
  if (targets.some((target) => target.handler === handler && resolvePort(spec, target.port) === port)) return true;
  return !previous && (spec.ports ?? []).some(({ name, containerPort }) => containerPort === port && name === handler);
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

/** Lists the endpoints that work for this container: that of the last healthy revision, then its probes that do not fail. */
function listWorkingEndpoints(context: WorkloadContext, name: ProbeName) {
  const { container, previous, pods, cluster } = context;
  const failing = pods
    .flatMap(listContainers)
    .filter(({ spec }) => spec.name === container.name)
    .flatMap((podContainer) => {
      const failures = listProbeFailures(cluster, podContainer);
      // Every probe is refused for a moment after a restart.
      return 'is' in failures
        ? []
        : failures.filter(({ message }) => /statuscode: 4|malformed|not implement/.test(message));
    });
  return [
    ...[previous]
      .filter((other) => other?.image === container.image && isJsonEqual(other?.ports, container.ports))
      .map((other) => other?.[name]),
    ...probeNames
      .filter((other) => other !== name && !failing.some(({ probe }) => probe === other))
      .map((other) => container[other]),
  ].flatMap((probe) => (probe === undefined ? [] : [getEndpoint(probe)]));
}

function findLoggedHealthPath(context: WorkloadContext, wrong: string | undefined): string | undefined {
  const requests = readLogs(context).matchAll(/\bGET (\/[\w/-]{0,80})(?: HTTP\/[\d.]{1,3})?"? 200\b/g);
  return findOnly(
    [...requests]
      .map(([, path = '']) => path)
      .filter((path) => path !== wrong && /[/_](?:health|read[yi]|live|ping)/.test(path)),
  );
}
