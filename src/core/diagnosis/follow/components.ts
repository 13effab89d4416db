// What each workload on a request path shows, compared with the time before the failure.

import type { KubeObject, Pod } from '../../../contracts/kubernetes/core.ts';
import { hasLostReadiness } from '../../evidence/cluster/pods/health.ts';
import { isWorkloadKind } from '../../evidence/cluster/workloads/kinds.ts';
import { getWorkloadView, type WorkloadView } from '../../evidence/cluster/workloads/workload-view.ts';
import { findDependencyPath, type Hop } from '../../evidence/graph/dependency-path.ts';
import { type DominantError, isTelemetryError, listDominantErrors } from '../../evidence/logs/dominant-errors.ts';
import { compareRates, type Onset } from '../../evidence/logs/rates.ts';
import { detectChangeAt, type MetricChange } from '../../evidence/metrics/changes.ts';
import { getDegradation, isLatencyNoise } from '../../evidence/metrics/degradation.ts';
import { getWorkloadMetrics } from '../../evidence/metrics/lookup.ts';
import { listKnownEvents } from '../../evidence/state/events.ts';
import type { ClusterState } from '../../evidence/types.ts';
import type { ObservedAlert } from '../symptoms.ts';
import { estimateOnset } from './onset.ts';

/** An error that is not known to have been there before the failure. */
export interface CurrentError extends DominantError {
  /** Set if a log shows that it was not. */
  isNew: boolean;
}

/** A workload on a request path. */
export interface Component {
  object: KubeObject;
  view: WorkloadView;
  /** Those that state a reason, most telling first. */
  errors: readonly CurrentError[];
  /** Its access log's line for failed requests. */
  failedRequests: CurrentError | undefined;
  /** The metrics that show it to be slow or failing. */
  symptoms: readonly MetricChange[];
  /** All its metrics that changed at the onset. */
  changes: readonly MetricChange[];
  /** The workloads that it calls. */
  dependencies: readonly Component[];
  /** The workloads that it hands work to, through a queue or database. */
  consumers: readonly Component[];
}

/** The components behind some objects, nearest first, and when their failure began. */
export interface ObservedPath {
  cluster: ClusterState;
  starts: readonly KubeObject[];
  components: readonly Component[];
  onset: Onset;
}

/** Observes the workloads on the dependency path of some objects. */
export function observePath(
  cluster: ClusterState,
  objects: readonly KubeObject[],
  firing: readonly ObservedAlert[],
): ObservedPath {
  const members = [...findDependencyPath(cluster, objects).values()].flatMap((hop) => {
    const result = hop.object && isWorkloadKind(hop.object.kind) ? getWorkloadView(cluster, hop.object) : undefined;
    return hop.object && result?.is === 'found' ? { hop, object: hop.object, view: result.view } : [];
  });
  const views = members.map(({ view }) => view);
  const onset = estimateOnset(cluster, views, firing);
  const byHop = new Map(members.map(({ hop, object, view }) => [hop, observe(cluster, object, view, onset)]));
  const toComponents = (hops: readonly Hop[]) => [...new Set(hops.flatMap((hop) => byHop.get(hop) ?? []))];
  for (const [{ dependencies }, component] of byHop) {
    component.dependencies = toComponents(dependencies.flatMap((next) => (byHop.has(next) ? [] : next.dependencies)));
    // The path leads to a worker directly, because it has no Service.
    component.consumers = toComponents(dependencies);
  }
  return { cluster, starts: objects, components: [...byHop.values()], onset };
}

function observe(cluster: ClusterState, object: KubeObject, view: WorkloadView, onset: Onset): Component {
  const current = listDominantErrors(cluster, view).flatMap((error) => compareWithPast(error, onset) ?? []);
  const { symptoms } = getDegradation(cluster, view);
  return {
    object,
    view,
    errors: current.filter(({ level }) => level !== 'request').sort((a, b) => Number(b.isNew) - Number(a.isNew)),
    failedRequests: current.find(({ level }) => level === 'request'),
    symptoms: isLatencyNoise(cluster, view.namespace, symptoms) ? [] : symptoms,
    changes: getWorkloadMetrics(cluster, view).flatMap((metric) => detectChangeAt(metric, onset) ?? []),
    dependencies: [],
    consumers: [],
  };
}

/** An error that was there before counts again if its rate has grown by this factor. */
const surgeFactor = 5;
/** An error that filled this much of the time before was no burst, such as a restart causes. */
const steadySpread = 0.5;
/** An error is known to be new if this many occurrences would have been expected before. */
const minMissing = 2;

/** Returns undefined for an error that was always there, or that probably was. */
function compareWithPast(error: DominantError, onset: Onset): CurrentError | undefined {
  const rates = compareRates(error.logs, onset, (_, template) => error.templates.has(template));
  if (rates && rates.spread >= steadySpread && rates.after < surgeFactor * rates.before) return undefined;
  const isNew = rates !== undefined && (rates.after - rates.before) * rates.seconds >= minMissing;
  // Healthy software warns all the time, servers above all of clients that disconnect.
  const isRoutine = error.level === 'warning' && error.matches.every(({ kind }) => kind === 'connection-lost');
  return isNew || !(isRoutine || isTelemetryError(error.entry.line)) ? { ...error, isNew } : undefined;
}

/** Whether the clients of a component notice a failure. */
export const failsClients = ({ failedRequests, errors, symptoms, view }: Component): boolean =>
  failedRequests !== undefined ||
  symptoms.length > 0 ||
  errors.some(
    ({ entry, matches }) => (entry.status ?? 0) >= 500 || matches.some(({ kind }) => kind === 'requests-failed'),
  ) ||
  view.problems.length > 0 ||
  view.unready.some(hasLostReadiness);

/**
 * Whether the application of a workload runs. Rules explain pods that do not. A liveness probe also kills a container
 * that is only too busy to answer it.
 */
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

/** Whether a component shows anything wrong. */
export const isTroubled = (component: Component): boolean => component.errors.length > 0 || failsClients(component);

/** Lists a component and all that it calls, directly or not, nearest first. */
export function listReachable(start: Component): Component[] {
  const reached = new Set([start]);
  for (const { dependencies } of reached) for (const next of dependencies) reached.add(next);
  return [...reached];
}
