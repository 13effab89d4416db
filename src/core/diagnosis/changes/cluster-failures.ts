// Which part of a cluster is searched for the changes behind a failure, and what else is known about that failure.

import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import { isOfKind, toCitedLine } from '../../../contracts/diagnosis/provenance.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { findTarget } from '../../actions/edit.ts';
import { isWorkloadKind } from '../../evidence/cluster/workloads/kinds.ts';
import { toTarget } from '../../evidence/finding.ts';
import { findDependencyPath } from '../../evidence/graph/dependency-path.ts';
import { findLastHealthyTime } from '../alert-query/series.ts';
import { hasFixes } from '../causes/derive.ts';
import { getCategory, getCause, isSymptom } from '../causes/registry.ts';
import { failureStartsHere } from '../causes/requests/registry.ts';
import type { Graph } from '../graph/graph.ts';
import type { Hypothesis } from '../hypothesis.ts';
import type { Alerting } from '../symptoms.ts';
import { type AlertFacts, type FailureFacts, listClusterFits, showsFailure } from './cluster-fits.ts';
import type { Examination } from './examination.ts';
import { listReaders } from './exposure.ts';
import { describeFailure, hasStarted } from './failures.ts';
import { findStoppedTraffic } from './stopped-traffic.ts';
import { routingKinds } from './timing.ts';
import type { KnownCause } from './weigh.ts';

const maxErrorLines = 3;

/** Examines the changes along the dependency path of some objects. */
function examinePath(graph: Graph, starts: readonly (KubeObject | Target)[], facts: FailureFacts) {
  const { cluster } = graph;
  // Pods that never start have called nothing.
  const path = findDependencyPath(cluster, starts, (object) => hasStarted(describeFailure(cluster, object)));
  const fits = listClusterFits(graph, path, facts);
  const shown =
    fits.length > 0 ? [...path.values()].filter((hop) => showsFailure(hop, { ...facts, cluster }) !== 'nothing') : [];
  const failures = shown.flatMap(({ object }) => (object && describeFailure(cluster, object)) ?? []);
  return {
    fits,
    knownCause: facts.knownCause,
    shown,
    evidence: failures
      .toReversed()
      .flatMap(({ evidence }) => evidence.map(toCitedLine))
      .slice(0, maxErrorLines),
    failing: failures.filter(({ shows }) => shows === 'pods').map(({ view }) => toTarget(view)),
  };
}

/** @param alerting - Set if the hypothesis is linked to the alerts. */
export function examineResult(graph: Graph, hypothesis: Hypothesis, alerting: Alerting | undefined): Examination {
  const { analysis, affected } = hypothesis;
  const { cluster } = graph;
  const isAlerting = alerting !== undefined && alerting.firing.length > 0;
  const target = toTarget({ namespace: undefined, ...analysis.object });
  const object = findTarget({ cluster, target });
  // A ConfigMap has its effect through the workloads that read it, and a generator may have replaced it in a release.
  const readers = target.kind === 'ConfigMap' ? listReaders(cluster, target) : [];
  const { fits, shown, ...path } = examinePath(graph, ['object' in object ? object.object : target, ...readers], {
    ...(isAlerting && toAlertFacts(alerting)),
    // Evidence from a revision lists changes, which would then seem to be mentioned.
    text: analysis.evidence.map(({ ref, message }) => (isOfKind(ref, 'ReplicaSet') ? '' : message)).join('\n'),
    ...describeCauses([analysis]),
  });
  // Errors in the log of a ready workload may always have been there. That is unlikely if a release can bring them, or
  // if they reach a caller.
  const isSuspicious = classifyCause(analysis) === 'release' || affected.length > 0;
  const mayBeNoise = (isSymptom(analysis) && !isInferred(analysis)) || (isWorkloadKind(target.kind) && !isSuspicious);
  const isExamined = shown.length > 0 || !mayBeNoise;
  return { ...path, fits: isExamined ? fits : [], hypotheses: [hypothesis], evidence: analysis.evidence, affected: [] };
}

/** Examines the changes from the side of firing alerts, given the hypotheses that are linked to them. */
export function examineAlerts(
  graph: Graph,
  linked: readonly Hypothesis[],
  alerting: Alerting,
): Omit<Examination, 'hypotheses'> {
  const { cluster } = graph;
  const { firing, subjects, objects } = alerting;
  const facts = toAlertFacts(alerting);
  const stop = findStoppedTraffic(cluster, objects, facts.alertedAt);
  const starts = [...objects, ...(stop?.services ?? []), ...subjects.flatMap(({ deleted = [] }) => deleted)];
  // The lines that an alarm counts need not be errors, so such an alarm does not show that anything fails.
  const countsLines = graph.record.aws?.resources.some(({ countedLogs }) => countedLogs !== undefined);
  const { fits, shown, evidence, ...path } = examinePath(graph, starts, {
    text: '',
    ...facts,
    healthyUntil: facts.healthyUntil ?? stop?.since,
    startsAtAlerts: true,
    isEntryFailing: subjects.some(({ entry }) => entry?.isFailing),
    isSevere: !countsLines && firing.some(({ severity }) => severity === 'critical' || severity === 'high'),
    ...describeCauses(linked.map(({ analysis }) => analysis)),
  });
  // A rollout in progress can fire an alert, so the alert alone is no reason to blame a change.
  const isProgressing = objects.some((object) => describeFailure(cluster, object)?.view.isProgressing);
  const failing = shown.flatMap(({ object }) => object ?? []);
  const isRouting = stop && fits.some(({ object }) => routingKinds.includes(object.kind));
  return {
    ...path,
    fits: isProgressing && failing.length === 0 ? [] : fits,
    evidence: isRouting ? [...evidence, toCitedLine(stop.evidence)] : evidence,
    affected: [...objects, ...failing].map(toTarget),
  };
}

/** The earliest alert dates the failure. An alert starts only after its rule has been violated for a while. */
function toAlertFacts({ firing, healthyReleases }: Alerting): AlertFacts {
  const results = firing.flatMap(({ query }) => query?.result ?? []);
  const starts = [...firing.map(({ startedAt }) => startedAt), ...results.map(({ violation }) => violation?.from)];
  // `sort` puts undefined last.
  const [[alertedAt], [normalAt]] = [starts.sort(), results.map(findLastHealthyTime).sort()];
  return {
    healthyReleases,
    alertedAt,
    healthyUntil: normalAt && alertedAt && normalAt <= alertedAt ? normalAt : undefined,
  };
}

/** Says what the results about a failure mean for the changes. */
const describeCauses = (analyses: readonly AnalysisResult[]) => ({
  causes: analyses.filter((analysis) => getCategory(analysis) === 'cause'),
  knownCause: analyses.flatMap((analysis) => classifyCause(analysis) ?? [])[0],
  isAboutDependency: analyses.some((analysis) => 'dependency' in analysis.facts && !isSymptom(analysis)),
});

const isInferred = (analysis: AnalysisResult): boolean =>
  getCategory(analysis) === 'inferred' || analysis.analyzer === failureStartsHere.id;

/** Says whether a result names a cause, and whether a release can bring it. */
function classifyCause(analysis: AnalysisResult): KnownCause {
  if (isSymptom(analysis) || (isInferred(analysis) && !hasFixes(analysis))) return undefined;
  const cause = getCause(analysis.analyzer);
  const canComeFromRelease =
    cause?.canComeFromRelease?.(analysis) ?? cause?.fixes.some(({ action }) => action === 'workload.roll-back');
  return canComeFromRelease ? 'release' : 'elsewhere';
}
