// The releases of a cluster, as they affect one of its objects.

import type { FieldDiff } from '../../../contracts/changes/change.ts';
import { parseInstant } from '../../../contracts/common/time.ts';
import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import { isKnownKind } from '../../../contracts/kubernetes/any-kind.ts';
import type { Pod } from '../../../contracts/kubernetes/core.ts';
import { parseQuantity, quantityToNumber } from '../../../shared/kubernetes/quantity.ts';
import { formatFieldPath } from '../../../views/changes/change.ts';
import { getField } from '../../evidence/changes/revert.ts';
import { listSelectedLabels } from '../../evidence/cluster/network/selected-labels.ts';
import {
  type FailureSignature,
  failsAlike,
  hasSameOutcome,
  listFailureSignatures,
} from '../../evidence/cluster/pods/failure-signature.ts';
import { isSuspectContainer, listContainers } from '../../evidence/cluster/pods/pod-state.ts';
import { findLastGoodRevision, isRolloutUnfinished } from '../../evidence/cluster/workloads/revisions.ts';
import {
  hasFailingPods,
  hasStarted,
  isStartingAlone,
  listExampleProblems,
  type StagedWorkload,
} from '../../evidence/cluster/workloads/stages.ts';
import { toTarget } from '../../evidence/finding.ts';
import { isSameTarget } from '../../evidence/format.ts';
import { listRepeatedErrors } from '../../evidence/logs/workload-patterns.ts';
import { getWorkloadMetrics } from '../../evidence/metrics/lookup.ts';
import { getLatest, type Metric } from '../../evidence/metrics/metric.ts';
import { minThrottledPercent } from '../../evidence/metrics/starved-probe.ts';
import { asRecord } from '../../evidence/state/parse.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { getCause } from '../causes/registry.ts';
import type { Difference } from './differences.ts';
import { breaksAddress, breaksTargetPort, type Dependent, isChangeOf, usesField, weighExposure } from './exposure.ts';
import { type FieldContext, hasGrown, weighField } from './field-weight.ts';
import { compareReplacedConfigMap, listReleases, type Release } from './grouping.ts';
import { findOwnerChange, selectOwnerFields } from './owner-changes.ts';
import { type FieldEffect, findVerdict, type ReleasedChange } from './release.ts';
import { reportRelease } from './report.ts';
import { canActLate, compareWithOnset, findLoading, findLoadTime, routingKinds } from './timing.ts';

/** Lists the recent changes that can affect an object. */
export function listClusterChanges(cluster: ClusterState, dependent: Dependent): ReleasedChange[] {
  const releases = listReleases(cluster, dependent.resource.namespace);
  const changes = releases.flatMap((release) => release.map((difference) => ({ release, difference })));
  const weighed = changes.flatMap((change) => {
    const exposure = weighExposure(cluster, change.difference, dependent);
    if (exposure === 0) return [];
    return { ...change, exposure, origin: findOwnerChange(changes, change.difference) ?? change };
  });
  // What an operator has rolled out says more about the effect of a change to its resource than that change does.
  const rolledOut = weighed
    .filter(({ difference, origin }) => origin.difference !== difference)
    .filter(({ difference }) => difference.fields.some(({ path }) => !path.includes('metadata')))
    .map(({ origin }) => origin.difference);
  return weighed
    .filter(({ difference }) => !rolledOut.includes(difference))
    .map(({ difference, origin, exposure }) => ({
      ...toReleasedChange(cluster, difference, origin, dependent),
      exposure,
    }));
}

/** @param origin - What someone changed, and what a plan undoes. That is `difference`, unless an operator made it. */
function toReleasedChange(
  cluster: ClusterState,
  difference: Difference,
  origin: { release: Release; difference: Difference },
  dependent: Dependent,
): Omit<ReleasedChange, 'exposure'> {
  const { target, type, at, notBefore } = difference;
  const { by, isRevert } = origin.difference;
  const { resource, workload } = dependent;
  return {
    release: origin.release,
    object: !isKnownKind(target.kind) && isChangeOf(dependent, difference) ? resource : target,
    at,
    notBefore,
    by,
    isRevert,
    isRouting: routingKinds.includes(target.kind),
    isTraceable: true,
    predecessors: workload && compareWithOlderPods(cluster, difference, workload),
    fields:
      type === 'updated' ? listFieldEffects(cluster, difference, dependent) : [toWholeObject(difference, dependent)],
    verdict: findVerdict([difference], resource),
    loadedAt: workload && findLoadTime(difference, workload),
    findLoading: (onset) => findLoading(difference, workload, onset),
    compareWithOnset: (workedUntil) => compareWithOnset(cluster, difference, workload, workedUntil),
    report(assessment) {
      const isOwn = origin.difference === difference;
      const fields = isOwn ? assessment.fields : selectOwnerFields(origin.difference, assessment.fields);
      return reportRelease(cluster, { ...assessment, ...origin, fields, resource, workload });
    },
  };
}

/** Compares the failing pods of a workload with those of its earlier revisions. */
function compareWithOlderPods(
  cluster: ClusterState,
  { target, fields, at, lastAt }: Difference,
  { view, stages }: StagedWorkload,
): ReleasedChange['predecessors'] {
  const isOlder = (pod: Pod) => view.olderPods.includes(pod);
  const hasOlderErrors = () => listRepeatedErrors(cluster, view).some(({ pods }) => pods.some(isOlder));
  if (stages.has('crash') && lastAt !== undefined && !hasOlderErrors()) return 'work';
  // A pod that restarts loads a changed ConfigMap, but never a changed template.
  if (!isSameTarget(target, toTarget(view)) || !fields.some(({ path }) => path.includes('template'))) return undefined;
  const without = view.olderPods.filter(({ metadata }) => (parseInstant(metadata.creationTimestamp) ?? at) < at);
  const signatures = without.length > 0 ? listFailureSignatures(cluster, view) : [];
  const own = signatures.filter(({ pod }) => view.pods.includes(pod));
  const controls = signatures.filter(({ pod }) => without.includes(pod));
  const isShared = (subject: FailureSignature) => {
    // The log of an earlier pod may not have been read.
    const alike = controls.filter((item) =>
      item.reports.length > 0 ? failsAlike(subject, item) : hasSameOutcome(subject, item),
    );
    // What keeps pods from starting spares those that already run.
    return alike.length >= (subject.outcome === 'not-started' ? 1 : without.length / 2);
  };
  return own.length > 0 && own.every(isShared) ? 'fail-alike' : undefined;
}

const objectWeights = { deleted: 2, created: 0.7 };

const toWholeObject = ({ type }: Difference, { workload }: Dependent): FieldEffect => ({
  diff: undefined,
  weight: type === 'deleted' ? objectWeights.deleted : objectWeights.created,
  mentionable: [],
  isDangling: type === 'deleted' && workload === undefined,
  canProduce: () => undefined,
});

function listFieldEffects(
  cluster: ClusterState,
  difference: Difference,
  { resource, workload }: Dependent,
): FieldEffect[] {
  const context: FieldContext = {
    kind: difference.target.kind,
    stages: workload?.stages ?? new Set(['requests']),
    containers: new Set(workload && listFailingContainers(workload)),
    selectedLabels: listSelectedLabels(cluster, resource.namespace),
  };
  // A pod template has no effect while there are no pods.
  const isStopped = asRecord(difference.object?.spec).replicas === 0;
  return difference.fields
    .filter((diff) => usesField(difference, diff, workload) && !(isStopped && diff.path.includes('template')))
    .filter((diff) => !onlyDeclaresPort(diff, workload))
    .map((diff) => {
      // The name of a generated ConfigMap matters as much as the data in which it differs.
      const data = compareReplacedConfigMap(cluster, difference, diff);
      const dataWeights = data.map((item) => weighField(item, { ...context, kind: 'ConfigMap' }));
      return {
        diff,
        weight: data.length > 0 ? Math.max(...dataWeights) : weighField(diff, context),
        mentionable: [diff, ...data],
        isDangling:
          workload !== undefined &&
          [breaksAddress, breaksTargetPort].some((breaks) => breaks(cluster, difference, diff, workload)),
        canActLate: workload !== undefined && canActLate(diff, workload),
        limit: workload && isLimitReached(cluster, diff, workload) ? 'reached' : undefined,
        canProduce: (cause) => canProduce(diff, cause),
        holdsFault: (cause) =>
          isFaultyField(diff, cause, context) || (workload !== undefined && breaksRevision(diff, cause, workload)),
      };
    });
}

/** Whether an edit adds a container port that takes no port of the node. That neither opens nor closes anything. */
function onlyDeclaresPort({ path, before, after }: FieldDiff, workload: StagedWorkload | undefined): boolean {
  const isAdded = before === undefined && path.includes('template') && path.at(-2) === 'ports';
  return isAdded && !asRecord(after).hostPort && !asRecord(workload?.view.template.spec).hostNetwork;
}

/** A start uses all the CPU that it can get, so a limit that is this many times lower makes it much longer. */
const deepCutFactor = 4;

/**
 * Whether a lowered limit is reached. Kubernetes reports that for memory and storage by stopping the container, and the
 * rules find throttling once it harms requests or probes. That leaves the CPU limit of pods that have not started yet:
 * they only look like a rollout that needs more time.
 */
function isLimitReached(
  cluster: ClusterState,
  { path, before, after }: FieldDiff,
  { view, stages }: StagedWorkload,
): boolean {
  if (!formatFieldPath(path).endsWith('.resources.limits.cpu') || !isStartingAlone(view) || stages.has('crash'))
    return false;
  const [earlier, limit] = [before, after].map((value) => parseQuantity(String(value)));
  if (earlier === undefined || limit === undefined || limit >= earlier) return false;
  return (
    quantityToNumber(earlier) >= deepCutFactor * quantityToNumber(limit) ||
    getWorkloadMetrics(cluster, view).some(isMostlyThrottled)
  );
}

/** A new pod has no earlier values to compare with. */
const isMostlyThrottled = (metric: Metric): boolean =>
  metric.name === 'cpu_throttled_percent' && (getLatest(metric) ?? 0) >= minThrottledPercent;

const listFailingContainers = (workload: StagedWorkload): string[] =>
  listExampleProblems(workload)
    .flatMap(({ pod }) => listContainers(pod))
    .filter(({ status }) => status.restartCount > 0 || status.state?.running)
    .filter(isSuspectContainer)
    .map(({ spec }) => spec.name);

/** Whether a cause names the field among its `faultyFields`. */
const isNamedByCause = ({ path }: FieldDiff, { analyzer }: AnalysisResult): boolean =>
  (getCause(analyzer)?.faultyFields ?? []).some((name) => name.split('.').every((part) => path.includes(part)));

/** Whether a change to a field of a pod template can produce a cause. It is undefined if the cause does not say. */
function canProduce(diff: FieldDiff, cause: AnalysisResult): boolean | undefined {
  const { path } = diff;
  const names = getCause(cause.analyzer)?.producedBy;
  if (names === undefined || names === 'any' || !path.includes('template') || path.includes('metadata'))
    return undefined;
  if (isNamedByCause(diff, cause) || path.some((part) => names.includes(String(part)))) return true;
  // A whole container that is added or removed has all of its fields, and an image brings defaults for its variables.
  const mayContainIt = /ontainers$/.test(String(path.at(-2))) || (path.at(-1) === 'image' && names.includes('env'));
  return mayContainIt ? undefined : false;
}

/** Whether a rule names a field as the place of its cause. */
function isFaultyField(diff: FieldDiff, cause: AnalysisResult, context: FieldContext): boolean {
  const { path, before } = diff;
  // Once pods run, the rules find fault with an amount that is too low, and restore only a higher one.
  const isLowered = before !== undefined && !hasGrown(diff);
  if (path.includes('metadata') || (path.includes('resources') && hasStarted(context) && !isLowered)) return false;
  return isNamedByCause(diff, cause);
}

/** Whether a field can produce the cause of a failing or unfinished revision, and the last healthy one did not have it. */
function breaksRevision(diff: FieldDiff, cause: AnalysisResult, workload: StagedWorkload): boolean {
  if (!hasFailingPods(workload) && !isRolloutUnfinished(workload.view.object)) return false;
  if (getCause(cause.analyzer)?.canComeFromRelease?.(cause) === false) return false;
  const healthy = findLastGoodRevision(workload.view.earlier)?.template;
  if (healthy === undefined || canProduce(diff, cause) !== true) return false;
  const path = diff.path.slice(diff.path.indexOf('template') + 1);
  return !isJsonEqual(getField(healthy, path), getField(workload.view.template, path));
}
