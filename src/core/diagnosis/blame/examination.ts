// Which components are searched for the changes behind a failure, and what else is known about that failure.

import type { Instant } from '../../../contracts/common/time.ts';
import type { EarlierResults } from '../../../contracts/diagnosis/earlier-results.ts';
import type { CitedLine } from '../../../contracts/diagnosis/evidence.ts';
import type { Observation } from '../../../contracts/diagnosis/observation.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { isOfKind, toCitedLine } from '../../../views/diagnosis/provenance.ts';
import { findTarget } from '../../actions/edit.ts';
import { isWorkloadKind } from '../../evidence/cluster/workloads/kinds.ts';
import { findStages, isStartingAlone } from '../../evidence/cluster/workloads/stages.ts';
import type { WorkloadView } from '../../evidence/cluster/workloads/workload-view.ts';
import { toTarget } from '../../evidence/finding.ts';
import { isSameTarget } from '../../evidence/format.ts';
import { findLastHealthyTime, findLaterJump } from '../alert-query/series.ts';
import { getAwsCause } from '../causes/aws/registry.ts';
import { hasFixes } from '../causes/derive.ts';
import { getCause } from '../causes/registry.ts';
import { failureStartsHere } from '../causes/requests/registry.ts';
import { listReaders } from '../changes/exposure.ts';
import { isAwsComponent, listSymptoms } from '../graph/aws-component.ts';
import type { Component } from '../graph/component.ts';
import type { Graph } from '../graph/graph.ts';
import { dateAlerts } from '../graph/onset.ts';
import { hasOwnCause } from '../graph/source.ts';
import { isWorkload } from '../graph/workload.ts';
import { type Hypothesis, isSymptomOnly } from '../hypothesis.ts';
import { findOnset, type Location, listMembers } from '../locate.ts';
import { quoteObservation, rankObservations } from '../observations.ts';
import type { Alerting } from '../symptoms.ts';
import { type Path, showsFailure, tracePath } from './path.ts';
import { findStoppedTraffic } from './stopped-traffic.ts';
import type { KnownCause } from './weigh.ts';

/** What the alerts about a failure, and earlier looks at them, have shown. */
interface AlertFacts {
  earlier?: EarlierResults | undefined;
  alertedAt?: Instant | undefined;
  /** When their signal was last normal. Logs and instances may no longer show that. */
  healthyUntil?: Instant | undefined;
  /** Set if the path starts at the alerts' own objects, so that the alerts date its failure. */
  startsAtAlerts?: boolean;
  /** Set if a severe alert shows that users are affected, even if no component does. */
  isSevere?: boolean;
  /** Set if an alarm counts log lines. Those need not be errors, so it does not show that anything fails. */
  countsLines?: boolean;
  /** Set if a rollout is in progress and nothing else fails. That can fire an alert, which is then no reason to blame a change. */
  isRollingOut?: boolean;
  /** Set if a load balancer reports errors from the start of the path. */
  isEntryFailing?: boolean;
}

/** One failure, for which the releases of some components are weighed. */
export interface Examination extends AlertFacts {
  at: Instant;
  /** The components through which it can pass. */
  path: Path;
  /** Further components whose releases can affect the path. Their own errors are not part of the failure. */
  neighbors?: readonly Component[];
  /** Where it starts, if the path is the one along which it was located. */
  source?: Component;
  /** The hypotheses about it, best first. */
  hypotheses: readonly Hypothesis[];
  /** What the rules say about it. */
  text?: string;
  /** What shows it. */
  evidence: readonly CitedLine[];
  /** The resources whose recovery shows that it has ended. */
  failing: readonly Target[];
  /** The resources that a finding about a change affects, besides those of the hypotheses. */
  affected: readonly Target[];
}

/** Traces the path from some objects. It is undefined if nothing on the path has changed. */
function traceChangedPath(
  graph: Graph,
  starts: readonly (KubeObject | Target)[],
  { alertedAt }: AlertFacts,
): Path | undefined {
  const components = [...tracePath(starts.map((start) => graph.get(start))).keys()];
  if (components.every(({ releases }) => releases.length === 0)) return undefined;
  const onset = findOnset(graph, starts, dateAlerts([{ startedAt: alertedAt }], graph.record.at));
  return tracePath(starts.map((start) => graph.get(start, onset)));
}

const listFailing = (path: Path, hypotheses: readonly Hypothesis[]): Component[] =>
  [...path.keys()].filter((item) => showsFailure(path, item, findKnownCause(hypotheses) !== undefined) !== 'nothing');

const listUnready = (components: readonly Component[]): Target[] =>
  components
    .filter((item) => isWorkload(item) && (item.condition.sign === 'unready' || isStartingAlone(item.view)))
    .map(({ resource }) => resource);

/**
 * Examines the failure that one hypothesis is about. It is undefined if no change needs to be weighed.
 *
 * @param alerting - Set if the hypothesis is linked to the alerts.
 */
export function examineResult(
  graph: Graph,
  hypothesis: Hypothesis,
  alerting: Alerting | undefined,
): Examination | undefined {
  const { analysis, affected } = hypothesis;
  const { cluster } = graph;
  const facts =
    alerting !== undefined && alerting.firing.length > 0 ? toAlertFacts(alerting) : { earlier: alerting?.earlier };
  const target = toTarget({ namespace: undefined, ...analysis.object });
  const found = findTarget({ cluster, target });
  // A ConfigMap has its effect through the workloads that read it, and a generator may have replaced it in a release.
  const readers = target.kind === 'ConfigMap' ? listReaders(cluster, target) : [];
  const path = traceChangedPath(graph, ['object' in found ? found.object : target, ...readers], facts);
  if (path === undefined) return undefined;
  const failing = listFailing(path, [hypothesis]);
  // Errors in the log of a ready workload may always have been there. That is unlikely if a release can bring them, or
  // if they reach a caller.
  const isSuspicious = classifyCause(hypothesis) === 'release' || affected.length > 0;
  const mayBeNoise =
    (isSymptomOnly(hypothesis) && !isInferred(hypothesis)) || (isWorkloadKind(target.kind) && !isSuspicious);
  const namesFields = (getCause(analysis.analyzer)?.faultyFields ?? []).length > 0;
  if (failing.length === 0 && mayBeNoise && !namesFields) return undefined;
  return {
    ...facts,
    at: cluster.at,
    path,
    hypotheses: [hypothesis],
    // Evidence from a revision lists changes, which would then seem to be mentioned.
    text: analysis.evidence.map(({ ref, message }) => (isOfKind(ref, 'ReplicaSet') ? '' : message)).join('\n'),
    evidence: analysis.evidence,
    failing: listUnready(failing),
    affected: [],
  };
}

/** Examines everything that the objects of firing alerts depend on, given the hypotheses that are linked to them. */
export function examineDependencies(
  graph: Graph,
  hypotheses: readonly Hypothesis[],
  alerting: Alerting,
): Examination | undefined {
  const { cluster } = graph;
  const { firing, subjects, objects } = alerting;
  const facts = toAlertFacts(alerting);
  const stop = findStoppedTraffic(cluster, objects, facts.alertedAt);
  const starts = [...objects, ...(stop?.services ?? []), ...subjects.flatMap(({ deleted = [] }) => deleted)];
  const path = traceChangedPath(graph, starts, facts);
  if (path === undefined) return undefined;
  const failing = listFailing(path, hypotheses).filter(
    ({ resource }) => 'object' in findTarget({ cluster, target: resource }),
  );
  const isRerouted = stop && [...path.keys()].some(({ releases }) => releases.some(({ isRouting }) => isRouting));
  return {
    ...facts,
    at: cluster.at,
    path,
    hypotheses,
    healthyUntil: facts.healthyUntil ?? stop?.since,
    startsAtAlerts: true,
    isRollingOut: failing.length === 0 && objects.some((object) => isRollingOut(findStages(cluster, object)?.view)),
    isEntryFailing: subjects.some(({ entry }) => entry?.isFailing),
    isSevere: firing.some(({ severity }) => severity === 'critical' || severity === 'high'),
    countsLines: countsLines(graph),
    evidence: [...quoteFailure(failing), ...(isRerouted ? [toCitedLine(stop.evidence)] : [])],
    failing: listUnready([...path.keys()]),
    affected: [...objects.map(toTarget), ...failing.map(({ resource }) => resource)],
  };
}

const isRollingOut = (view: WorkloadView | undefined): boolean =>
  view !== undefined && (view.isProgressing || isStartingAlone(view));

/** Examines the failure behind an alarm that tells the most. Signals have shown its path, so only that and its neighbors count. */
export function examineLocatedFailure(
  graph: Graph,
  { failures }: Location,
  hypotheses: readonly Hypothesis[],
): Examination | undefined {
  const alerting = failures.filter(({ reason }) => reason === 'alert');
  const located =
    alerting.find(({ source }) => hasOwnCause(source) || source.errors.length > 0) ??
    alerting.find(({ edges }) => edges.length > 0) ??
    alerting[0];
  if (located === undefined || !isAwsComponent(located.source)) return undefined;
  const { source } = located;
  const members = listMembers(located).filter(isAwsComponent);
  return {
    at: graph.record.at,
    path: new Map(members.map((member) => [member, 0])),
    neighbors: members.flatMap(({ callers, callees }) => [...callers, ...callees]),
    source,
    hypotheses: hypotheses.filter(({ analysis }) =>
      members.some(({ resource }) => isSameTarget(resource, analysis.object)),
    ),
    healthyUntil: located.onset.earliest,
    countsLines: countsLines(graph),
    evidence: quoteFailure(members),
    failing: members.filter((item) => item === source || listSymptoms(item).length > 0).map(({ resource }) => resource),
    affected: members.map(({ resource }) => resource),
  };
}

const countsLines = ({ record }: Graph): boolean =>
  record.aws?.resources.some(({ countedLogs }) => countedLogs !== undefined) === true;

const maxLines = { inAll: 4, perComponent: 2 };

/** Quotes the best observations of some components, beginning with the last, which is nearest to the source. */
const quoteFailure = (components: readonly Component[]): CitedLine[] =>
  components
    .toReversed()
    .flatMap(({ observations }) =>
      rankObservations(observations.filter(isSignOfFailure)).slice(0, maxLines.perComponent),
    )
    .slice(0, maxLines.inAll)
    .map(quoteObservation);

const isSignOfFailure = (item: Observation): boolean =>
  item.type === 'log' ? item.age !== 'usual' : item.type === 'signal' || item.type === 'check';

/** The earliest alert dates the failure. An alert starts only after its rule has been violated for a while. */
function toAlertFacts({ firing, earlier }: Alerting): AlertFacts {
  const results = firing.flatMap(({ query }) => query?.result ?? []);
  const starts = firing.flatMap(
    ({ startedAt, query: { result } = {} }) =>
      (result && findLaterJump(result)) ?? [startedAt, result?.violation?.from],
  );
  // `sort` puts undefined last.
  const [[alertedAt], [normalAt]] = [starts.sort(), results.map(findLastHealthyTime).sort()];
  return {
    earlier,
    alertedAt,
    healthyUntil: normalAt && alertedAt && normalAt <= alertedAt ? normalAt : undefined,
  };
}

const isInferred = ({ category, analysis }: Hypothesis): boolean =>
  category === 'inferred' || analysis.analyzer === failureStartsHere.id;

/** Says whether one of some hypotheses names a cause, and whether a release can bring it. */
export const findKnownCause = (hypotheses: readonly Hypothesis[]): KnownCause =>
  hypotheses.map(classifyCause).find(Boolean);

function classifyCause(hypothesis: Hypothesis): KnownCause {
  const { analysis } = hypothesis;
  if (isSymptomOnly(hypothesis) || (isInferred(hypothesis) && !hasFixes(analysis))) return undefined;
  const cause = getCause(analysis.analyzer);
  const canComeFromRelease =
    cause?.canComeFromRelease?.(analysis) ??
    (cause?.producedBy ?? getAwsCause(analysis.analyzer)?.isProducedBy) !== undefined;
  return canComeFromRelease ? 'release' : 'elsewhere';
}
