// Kubernetes objects as components.

import { addSeconds } from '../../../contracts/common/time.ts';
import type { ObservationOf } from '../../../contracts/diagnosis/observation.ts';
import type { KubeObject, Pod } from '../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { hasLostReadiness } from '../../evidence/cluster/pods/health.ts';
import { ageSeconds } from '../../evidence/cluster/pods/pod-state.ts';
import { isLongRunning } from '../../evidence/cluster/workloads/kinds.ts';
import { findStages, type StagedWorkload } from '../../evidence/cluster/workloads/stages.ts';
import { getWorkloadView, type WorkloadView } from '../../evidence/cluster/workloads/workload-view.ts';
import { toTarget } from '../../evidence/finding.ts';
import { listCallingWorkloads, listQueueWorkers } from '../../evidence/graph/dependency-path.ts';
import { getDependencyEdges } from '../../evidence/graph/edges.ts';
import { type ContainerLog, getActivity } from '../../evidence/logs/container-log.ts';
import { getMessage, isAboutContainer } from '../../evidence/logs/error-kinds.ts';
import { isTelemetryError } from '../../evidence/logs/pattern.ts';
import { compareRates, type Onset } from '../../evidence/logs/rates.ts';
import {
  listLogPatterns,
  listNewPatterns,
  surgeFactor,
  type WorkloadPattern,
} from '../../evidence/logs/workload-patterns.ts';
import { detectChangeAt, type MetricChange } from '../../evidence/metrics/changes.ts';
import { getDegradation } from '../../evidence/metrics/degradation.ts';
import { findUsageLimit, listRisesToLimit } from '../../evidence/metrics/limits.ts';
import { getWorkloadMetrics } from '../../evidence/metrics/lookup.ts';
import { listKnownEvents } from '../../evidence/state/events.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { listClusterChanges } from '../changes/cluster-changes.ts';
import { hasWord } from '../changes/field-weight.ts';
import { findCallee } from './callees.ts';
import { describeObjectCondition, describeWorkloadCondition, listWorseMetrics } from './cluster-condition.ts';
import { type ClusterContext, listEdges } from './cluster-edges.ts';
import { observeMetric, observeObject, observePods } from './cluster-observations.ts';
import { type Component, type Edge, lazy, listMainErrors, listNeighbors } from './component.ts';
import { observeLogs } from './log-observations.ts';
import { findSharedFailure } from './neighbors.ts';
import { goBack, timeoutSeconds } from './onset.ts';
import { isMeasuredToFail, listSignalEdges } from './signals.ts';
import { isWorkload, type Workload, type WorkloadError } from './workload.ts';

const routeKinds: readonly string[] = ['Service', 'Ingress', 'HTTPRoute'];

/** Builds the component of an object, which may be missing or unread. */
export function buildClusterComponent(context: ClusterContext, item: KubeObject | Target, onset: Onset): Component {
  const { cluster, rules } = context;
  const resource = 'metadata' in item ? toTarget(item) : item;
  const object = rules.getReport(resource)?.candidate ?? ('metadata' in item ? item : undefined);
  const staged = object && findStages(cluster, object);
  if (object && staged) return buildWorkload(context, object, staged, onset);
  const edges = lazy(() => listEdges(context, resource, object));
  const condition = lazy(() => describeObjectCondition(cluster, resource, object));
  const releases = lazy(() => listClusterChanges(cluster, { resource, object, workload: undefined, errors: '' }));
  return {
    resource,
    isRoute: routeKinds.includes(resource.kind),
    health: 'healthy',
    isUnready: false,
    errors: [],
    rareErrors: [],
    results: rules.listResults(resource),
    onsets: [],
    get condition() {
      return condition();
    },
    get releases() {
      return releases();
    },
    get observations() {
      return observeObject(cluster, resource, object, onset);
    },
    get edges() {
      return edges();
    },
  };
}

function buildWorkload(context: ClusterContext, object: KubeObject, staged: StagedWorkload, onset: Onset): Workload {
  const { view } = staged;
  const { cluster, rules } = context;
  const resource = toTarget(object);
  const patterns = listLogPatterns(cluster, view).map((pattern) => ({ ...pattern, age: dateAgainst(pattern, onset) }));
  const toError = ({ age, ...pattern }: (typeof patterns)[number]): WorkloadError[] => {
    if (age === 'usual') return [];
    const callee = lazy(() => (isAboutContainer(pattern) ? undefined : findCallee(cluster, workload, pattern)));
    const error = {
      ...pattern,
      age,
      endedAt: pattern.isOngoing ? undefined : pattern.entry.at,
      get callee() {
        return callee();
      },
    };
    return [error];
  };
  const current = patterns.filter((pattern) => isCurrent(pattern, pattern.age)).flatMap(toError);
  const { requests = [], reasons = [] } = Object.groupBy(current, ({ severity, entry }) =>
    severity === 'failed-request' || entry.request ? 'requests' : 'reasons',
  );
  const errors = reasons.sort((a, b) => Number(b.age === 'new') - Number(a.age === 'new'));
  const failedRequests = requests.find(({ severity }) => severity === 'failed-request');
  const { noTraffic } = getDegradation(cluster, view);
  const symptoms = listWorseMetrics(cluster, view);
  const isUnready = view.problems.length > 0 || view.shortfall !== undefined;
  const failsClients =
    isUnready ||
    view.unready.some(hasLostReadiness) ||
    isMeasuredToFail(cluster, view) ||
    current.some(isFailedRequest);
  const changes = lazy(() => getWorkloadMetrics(cluster, view).flatMap((item) => detectChangeAt(item, onset) ?? []));
  const configured = lazy(() => [
    ...listEdges(context, resource, object, view),
    // The workers of a queue fail with it, so they are a lead only while it shows no failure of its own.
    ...(failsClients || errors.length > 0 ? [] : listQueueWorkers(cluster, object)).map(
      (worker): Edge => ({ to: context.get(worker), type: 'feeds', basis: 'configuration', isToClient: true }),
    ),
  ]);
  const edges = lazy(() => [
    ...listErrorEdges(context, workload),
    ...(isUnready ? listSidecarEdges(context, view, patterns) : []),
    ...listSignalEdges(context, view),
    ...configured(),
  ]);
  const observations = lazy(() => [
    ...observeLogs(cluster, view, patterns),
    ...[
      ...Map.groupBy(
        [
          ...symptoms,
          ...noTraffic,
          ...[...changes(), ...listRisesToLimit(cluster, view)].filter((change) => !isWarmUp(change)),
        ],
        ({ metric }) => metric.name,
      ).values(),
    ].flatMap(([change]) => (change ? observeMetric(resource, change, findUsageLimit(view, change.metric)) : [])),
    ...observePods(cluster, resource, view, onset),
    ...observeObject(cluster, resource, object, onset),
  ]);
  const dependencies = lazy(() => [
    ...new Set(
      configured()
        .filter(({ basis, type }) => basis === 'configuration' && type === 'calls')
        .flatMap(({ to: service }) => listNeighbors(service, 'calls').filter(isWorkload)),
    ),
  ]);
  const condition = lazy(() => describeWorkloadCondition(cluster, staged));
  const releases = lazy(() => {
    const reported = workload.results.flatMap(({ analysis }) => analysis.evidence.map(({ message }) => message));
    const text = [workload.condition.errorText, ...reported].join('\n').toLowerCase();
    return listClusterChanges(cluster, { resource, object, workload: staged, errors: text });
  });
  const sharedFailure = lazy(() => findSharedFailure(context, workload));
  const workload: Workload = {
    resource,
    isRoute: false,
    health: isRunning(cluster, view) ? (failsClients ? 'degraded' : 'healthy') : 'down',
    isUnready,
    object,
    view,
    errors,
    rareErrors: patterns.filter((pattern) => isRare(pattern, onset)).flatMap(toError),
    failedRequests,
    symptoms,
    results: rules.listResults(resource),
    get changes() {
      return changes();
    },
    get condition() {
      return condition();
    },
    get releases() {
      return releases();
    },
    get onsets() {
      return listOnsets(cluster, view, patterns);
    },
    get observations() {
      return observations();
    },
    get edges() {
      return edges();
    },
    get dependencies() {
      return dependencies();
    },
    get callers() {
      return listCallingWorkloads(cluster, object).map(context.get).filter(isWorkload);
    },
    get sharedFailure() {
      return sharedFailure();
    },
  };
  return workload;
}

/** A process takes memory and opens connections when it starts, so a few samples of those are no baseline. */
const isWarmUp = ({ metric: { name, samples } }: MetricChange): boolean =>
  /^(?:memory|network_packets)/.test(name) &&
  (samples.at(-1)?.[0] ?? 0) - (samples[0]?.[0] ?? Number.NEGATIVE_INFINITY) < warmUpSeconds;

const warmUpSeconds = 600;

/** An error leads to the Service that it names, because the fault can be there as well as in the workload behind it. */
function listErrorEdges({ cluster, get }: ClusterContext, workload: Workload): Edge[] {
  const services =
    workload.errors.length === 0
      ? []
      : getDependencyEdges(cluster, workload.object).flatMap(({ destination }) =>
          destination.to === 'service' ? destination.service : [],
        );
  const empty = services.filter((service) => !listNeighbors(get(service), 'calls').some(isWorkload));
  return listMainErrors(workload)
    .flatMap((error): KubeObject | KubeObject[] => {
      const { component, edge } = error.callee ?? {};
      if (component) return edge?.destination.to === 'service' ? edge.destination.service : component.object;
      const mentions = (word: unknown) => typeof word === 'string' && hasWord(getMessage(error).toLowerCase(), word);
      return empty.filter(({ metadata, spec }) => [metadata.name, spec.clusterIP].some(mentions));
    })
    .map((service) => ({ to: get(service), type: 'calls', basis: 'error' }));
}

/** Shorter names can be ordinary words. */
const minNameLength = 5;

/** Leads from unready sidecars to the unhealthy workloads that they name. No setting shows their control plane. */
function listSidecarEdges(
  { rules, get }: ClusterContext,
  view: WorkloadView,
  patterns: readonly WorkloadPattern[],
): Edge[] {
  const [main] = view.template.spec.containers;
  const isSidecar = ({ container: { spec, status } }: ContainerLog) => !status.ready && spec.name !== main?.name;
  const complaints = patterns.filter(({ isOngoing, logs }) => isOngoing && logs.some(isSidecar));
  const words = new Set(
    complaints.flatMap(
      (pattern) =>
        getMessage(pattern)
          .toLowerCase()
          .match(/[a-z\d-]+/g) ?? [],
    ),
  );
  return rules.reported
    .filter((target) => isLongRunning(target) && target.name.length >= minNameLength && words.has(target.name))
    .map((target) => ({ to: get(target), type: 'calls', basis: 'error' }));
}

/** An error that filled this much of the time before was no burst, such as a restart causes. */
const steadySpread = 0.5;
/** An error is known to be new if this many occurrences would have been expected before. */
const minMissing = 2;

/** Says whether a pattern was there before a failure began. */
function dateAgainst(pattern: WorkloadPattern, onset: Onset): 'new' | 'usual' | 'unknown' {
  const rates = compareRates(pattern.logs, onset, (_, template) => pattern.templates.has(template));
  if (rates && rates.spread >= steadySpread && rates.after < surgeFactor * rates.before) return 'usual';
  if (pattern.isShared || isEarlierNoise(pattern, onset)) return 'usual';
  const hasRisen = rates !== undefined && (rates.after - rates.before) * rates.seconds >= minMissing;
  return hasRisen || pattern.since !== undefined ? 'new' : 'unknown';
}

/** Software logs errors while it starts and waits for its dependencies. */
const startupSeconds = 30;

function isAtStart({ entry: { at }, logs: [log] }: WorkloadPattern): boolean {
  const uptime = at && ageSeconds(log?.container.status.state?.running?.startedAt, at);
  return typeof uptime === 'number' && uptime <= startupSeconds;
}

/** Whether a pattern has ended, and was part of a start or a warning before the failure. An error may have set the failure off. */
function isEarlierNoise(pattern: WorkloadPattern, { earliest }: Onset): boolean {
  const isBefore = (pattern.entry.at ?? earliest) < earliest;
  return (
    !pattern.isOngoing &&
    (pattern.severity === 'error' ? isBefore && isAtStart(pattern) : isBefore || isAtStart(pattern))
  );
}

/** Whether a pattern can be behind the present failure. Healthy software warns all the time, above all of clients that disconnect. */
function isCurrent(pattern: WorkloadPattern, age: ObservationOf<'log'>['age']): boolean {
  const { isOngoing, isRepeated, severity, matches, entry } = pattern;
  const isRoutine = severity === 'warning' && matches.every(({ kind }) => kind === 'connection-lost');
  return isOngoing && isRepeated && (age === 'new' || !(isRoutine || isTelemetryError(entry.line)));
}

/** The effect of an error, such as a queue that fills, can take this long to show. */
const leadSeconds = 120;

/** Whether an error first appeared with a failure, and not at the start of its container. */
const isRare = (pattern: WorkloadPattern, { earliest }: Onset): boolean =>
  pattern.severity === 'error' &&
  !pattern.isRepeated &&
  (pattern.firstAt ?? '') >= addSeconds(earliest, -leadSeconds) &&
  !isAtStart(pattern) &&
  !isTelemetryError(pattern.entry.line);

const isFailedRequest = ({ entry, matches }: WorkloadError): boolean =>
  (entry.status ?? 0) >= 500 || matches.some(({ kind }) => kind === 'requests-failed');

function listOnsets(cluster: ClusterState, view: WorkloadView, patterns: readonly WorkloadPattern[]): Onset[] {
  const ongoing = patterns.filter(({ isOngoing, isRepeated }) => isOngoing && isRepeated);
  // A workload that has stopped its work and logs errors instead was still working then.
  const stops = (ongoing.length > 0 ? view.pods : [])
    .map((pod) => getActivity(cluster, view, pod))
    .flatMap((activity) => (activity.is === 'silent' ? { earliest: activity.since, latest: cluster.at } : []));
  return [...ongoing.flatMap(({ since }) => (since ? goBack(since, timeoutSeconds) : [])), ...stops];
}

/** Whether the application of a workload runs. A liveness probe also kills a container that is only too busy to answer it. */
export function isRunning(cluster: ClusterState, { shortfall, problems }: WorkloadView): boolean {
  const isKilledByProbe = (pod: Pod) =>
    listKnownEvents(cluster, pod).some(({ message }) =>
      /^Liveness probe failed.*(?:deadline|timeout|timed out)/i.test(message),
    );
  return (
    shortfall === undefined &&
    problems.every(({ symptom, pod }) => symptom === 'not-ready' || (symptom === 'crash' && isKilledByProbe(pod)))
  );
}

/** Says whether the ready pods of a workload are seen to fail `requests`, or only log new `errors`. */
export function findFailureSign(cluster: ClusterState, workload: KubeObject): 'requests' | 'errors' | undefined {
  const result = isLongRunning(workload) ? getWorkloadView(cluster, workload) : undefined;
  if (result?.is !== 'found' || result.view.problems.length > 0) return undefined;
  const { view } = result;
  const patterns = listNewPatterns(cluster, view);
  if (isMeasuredToFail(cluster, view) || patterns.some(({ entry }) => (entry.status ?? 0) >= 500)) return 'requests';
  return patterns.some(({ severity }) => severity !== 'warning') || view.unready.some(hasLostReadiness)
    ? 'errors'
    : undefined;
}
