import { Severity } from '../../contracts/alerts/alert.ts';
import type { Instant } from '../../contracts/common/time.ts';
import { listDependencies, listProbes, type Service, type ServiceManifest } from '../../contracts/probes/manifest.ts';
import type { Issue, ProbeResult, ServiceResult } from '../../contracts/probes/report.ts';
import { formatProbeKind } from '../../views/probes/report.ts';
import { confidences } from '../diagnosis/causes/confidence.ts';
import { type ProbeCause, type ProbeCauseId, probeCauses } from '../diagnosis/causes/services/causes.ts';
import type { Component, Edge } from '../diagnosis/graph/component.ts';
import { findSource } from '../diagnosis/graph/source.ts';
import { extractLogSignals } from '../evidence/logs/extract.ts';
import { isDependencySignal } from '../evidence/logs/resolved.ts';
import { type LogSignal, logSignalKinds } from '../evidence/logs/signal.ts';
import { hashJson } from '../platform/store/hash.ts';
import { type ServiceFixContext, suggestFixes } from './fixes.ts';

/** Above this number, issues with the same cause are grouped. */
const maxIssues = 10;

/** An unhealthy service and what its own probes show. */
interface Failure {
  service: Service;
  result: ServiceResult;
  cause: ProbeCause & { id: ProbeCauseId };
  /** Current errors in its log or error responses, if `cause` is only a symptom. */
  signals: LogSignal[];
}

const logExcerptLines = 20;
const maxSignals = 3;
const causeOrder = Object.keys(probeCauses) as ProbeCauseId[];

/** Returns one issue for each root cause, most severe first. Services that fail because of it are listed as affected. */
export function diagnoseServices(
  manifest: ServiceManifest,
  results: readonly ServiceResult[],
  context: ServiceFixContext & { at: Instant },
): Issue[] {
  const services = new Map(manifest.services.map((service) => [service.name, service]));
  const failures = results.flatMap((result) => {
    const service = services.get(result.name);
    return (service && findFailure(service, result, context.at)) ?? [];
  });
  const components = buildComponents(failures, services);
  const findRoot = (failure: Failure) => {
    const source = findSource(components.get(failure) as Component).at(-1)?.to;
    // Services that depend on each other are each a root.
    return (
      (source && findSource(source).length === 0 && failures.find((item) => components.get(item) === source)) || failure
    );
  };
  const byRoot = Map.groupBy(failures, findRoot);
  const issues = [...byRoot].map(([root, members]) => {
    const affected = members.filter((member) => member !== root);
    return buildIssue(manifest.name, root, affected, context);
  });
  issues.sort((a, b) => rankSeverity(b.severity) - rankSeverity(a.severity) || b.affected.length - a.affected.length);
  const shown = issues.length > maxIssues ? groupByCause(issues) : issues;
  return shown.map((issue, index) => ({ ...issue, rank: index + 1 }));
}

function findFailure(service: Service, result: ServiceResult, at: Instant): Failure | undefined {
  // An internal failure explains an external one, but not the reverse.
  const internal = result.probes.filter(({ scope, status }) => scope === 'internal' && status === 'failed');
  const candidates = internal.length > 0 ? result.probes.filter(({ scope }) => scope === 'internal') : result.probes;
  const id = causeOrder.find((candidate) => candidates.some((probe) => probe.cause === candidate));
  if (id === undefined) return undefined;
  const cause: Failure['cause'] = { ...probeCauses[id], id };
  const mayBeExplained = cause.isSymptom && (result.status === 'failed' || id === 'container.crash-loop');
  return {
    service,
    result,
    cause,
    signals: mayBeExplained ? result.probes.flatMap((probe) => readSignals(probe, at)) : [],
  };
}

/** An idle service's last log line can be days old and unrelated. */
const maxSignalAgeMs = 15 * 60_000;

function readSignals({ type, status, output, container }: ProbeResult, at: Instant): LogSignal[] {
  if (output === undefined || type === 'browser' || (type !== 'container' && status === 'healthy')) return [];
  const isStale = ({ lastSeen = at }: LogSignal) =>
    container?.status === 'running' && Date.parse(at) - Date.parse(lastSeen) > maxSignalAgeMs;
  const isCurrent = (signal: LogSignal) => signal.fromEnd < 10 && !signal.belowErrorLevel;
  return extractLogSignals(output, at).filter(
    (signal) => signal.kind !== 'requests-failed' && isCurrent(signal) && !isStale(signal),
  );
}

/** An uncaught exception says little by itself: it is often about a dependency. */
const isLocalSignal = ({ kind }: LogSignal): boolean => kind !== 'crashed' && !isDependencySignal(kind);

const hasOwnCause = ({ cause, signals }: Failure): boolean =>
  !cause.isSymptom || (signals.some(isLocalSignal) && !signals.some(({ kind }) => isDependencySignal(kind)));

/** Gives each failure without a cause of its own an edge to the failing services that its errors name or that it depends on. */
function buildComponents(
  failures: readonly Failure[],
  services: ReadonlyMap<string, Service>,
): Map<Failure, Component> {
  const components = new Map(failures.map((failure) => [failure, toComponent(failure)]));
  const addresses = new Map(failures.map((failure) => [failure, listAddresses(failure)]));
  for (const [failure, { edges }] of components) {
    const mentioned = failure.signals.flatMap(({ host, port }) => (host ? [host, toAddress(host, port)] : []));
    const dependencies = listDependencies(services, failure.service.name);
    for (const [other, to] of hasOwnCause(failure) ? [] : components) {
      const isNamed = mentioned.some((address) => addresses.get(other)?.has(address));
      if (canExplain(other, failure) && (isNamed || dependencies.has(other.service.name)))
        edges.push({ to, type: 'calls', basis: isNamed ? 'error' : 'configuration' });
    }
  }
  return components;
}

const toComponent = (failure: Failure): Component & { edges: Edge[] } => ({
  resource: { kind: 'Application', name: failure.service.name },
  isRoute: false,
  health: 'degraded',
  isUnready: true,
  errors: [],
  rareErrors: [],
  results: [],
  observations: [],
  onsets: [],
  condition: { sign: 'unready', stages: new Set(['not-ready']), errorText: '', usualText: '' },
  releases: [],
  edges: [],
});

function canExplain({ result, cause }: Failure, dependent: Failure): boolean {
  if (cause.isWarning) return cause.id === dependent.cause.id;
  return result.status === 'failed' || cause.id.startsWith('container.');
}

const toAddress = (host: string, port: number | string | undefined): string =>
  `${/^(?:localhost|\[?::1\]?)$/.test(host) ? '127.0.0.1' : host}:${port}`;

/** Lists the names and addresses by which another service's log may refer to this one. */
function listAddresses({ service }: Failure): Set<string> {
  const addresses = listProbes(service).flatMap((probe) => {
    if (probe.type === 'container') return probe.name.split('/').slice(-1);
    if ('port' in probe) return toAddress(probe.host, probe.port);
    if (!('url' in probe)) return [];
    const { hostname, port, protocol } = new URL(probe.url);
    return toAddress(hostname, port || (protocol === 'https:' ? 443 : 80));
  });
  return new Set([service.name, ...addresses].map((address) => address.toLowerCase()));
}

function buildIssue(manifest: string, root: Failure, affected: readonly Failure[], context: ServiceFixContext): Issue {
  const { service, result, signals } = root;
  const signal = signals.find(({ kind }) => kind !== 'crashed');
  const { id, title, advice } = describeCause(root, signal);
  const container = selectContainerResult(result);
  const failing = result.probes.filter((probe) => probe.cause !== undefined);
  const output = container?.output ?? failing.find((probe) => probe.output !== undefined)?.output;
  const evidence = [
    ...failing.map((probe) => ({ from: `${formatProbeKind(probe)} ${probe.target}`, message: probe.message })),
    ...[root, ...affected].flatMap(quoteSignal).slice(0, maxSignals),
  ];
  return {
    id: hashJson([manifest, service.name, id]).slice(0, 12),
    rank: 1,
    service: service.name,
    object: { kind: 'Application', name: service.name },
    grouped: [],
    cause: { id, title },
    severity: getSeverity(root, affected),
    status: result.status,
    confidence: hasOwnCause(root) ? confidences.confirmed : confidences.possible,
    evidence: evidence.map((line, index) => ({ id: `e${index + 1}`, ...line })),
    affected: affected.map((failure) => ({ kind: 'Application', name: failure.service.name })),
    advice,
    logExcerpt: output?.split('\n').slice(-logExcerptLines) ?? [],
    ...(container?.metrics && { metrics: container.metrics }),
    attachments: result.probes.flatMap(({ screenshot, dom }) => (screenshot && dom ? [screenshot, dom] : [])),
    fixes: suggestFixes(
      { service, status: result.status, container: container?.container, cause: root.cause.id, signal },
      context,
    ),
  };
}

/** Returns the result for a service's first unhealthy container, or else its first container. */
export function selectContainerResult({ probes }: ServiceResult): ProbeResult | undefined {
  const containers = probes.filter((probe) => probe.container !== undefined);
  return containers.find(({ status }) => status !== 'healthy') ?? containers[0];
}

function quoteSignal({ service, signals }: Failure): { from: string; message: string }[] {
  const signal = signals.find(({ kind }) => kind !== 'crashed') ?? signals[0];
  return signal ? [{ from: `output of ${service.name}`, message: signal.line }] : [];
}

function describeCause({ cause, result }: Failure, signal: LogSignal | undefined): ProbeCause & { id: string } {
  if (signal !== undefined) {
    const subject = signal.name ?? signal.path ?? signal.host;
    const title = `${cause.title}: ${logSignalKinds[signal.kind]}${subject ? ` (${subject})` : ''}`;
    return { id: `log.${signal.kind}`, title, advice: 'Correct the error that the service reports.' };
  }
  const failsOnlyExternally =
    result.status === 'degraded' &&
    result.probes.some((probe) => probe.status === 'failed' && probe.cause === cause.id);
  if (!cause.isSymptom || !failsOnlyExternally) return cause;
  return {
    id: 'probe.external-only',
    title: 'Works internally, but not from outside',
    advice: 'Check the public DNS record, the reverse proxy and the firewall.',
  };
}

const rankSeverity = (severity: Severity): number => Severity.options.indexOf(severity);

function getSeverity(root: Failure, affected: readonly Failure[]): Severity {
  if (root.cause.isWarning) return 'low';
  const fallback = affected.length > 1 ? 'critical' : 'high';
  const severities = [root, ...affected].map(({ service, result }): Severity => {
    const severity = service.severity ?? fallback;
    return result.status === 'failed' || severity === 'low' ? severity : 'medium';
  });
  return Severity.options.findLast((severity) => severities.includes(severity)) ?? fallback;
}

/** The most severe issue of each cause provides the evidence, and takes over the fixes of the others. */
function groupByCause(issues: readonly Issue[]): Issue[] {
  return [...Map.groupBy(issues, ({ cause }) => cause.id).values()].flatMap((group) => {
    const [first, ...others] = group;
    if (first === undefined || others.length === 0) return group;
    return {
      ...first,
      id: hashJson(group.map(({ id }) => id)).slice(0, 12),
      grouped: others.map(({ service }) => service),
      affected: group.flatMap(({ affected }) => affected),
      fixes: group.flatMap(({ fixes }) => fixes),
    };
  });
}
