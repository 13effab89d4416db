import canonicalize from 'canonicalize';
import { type EvidenceQuery, formatQuery } from '../../contracts/diagnosis/cluster-state.ts';
import { findSourceFailure } from '../../contracts/diagnosis/evidence.ts';
import { isKnownBuiltInKind } from '../../contracts/kubernetes/any-kind.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import { OtherKind } from '../../contracts/kubernetes/core.ts';
import { getOrigin, type Precondition, type Target } from '../../contracts/remediation/plan.ts';
import { describeGap } from '../../views/diagnosis/gaps.ts';
import { indexCustomResources } from '../evidence/cluster/controllers/custom-resources.ts';
import { listCustomWorkloads } from '../evidence/cluster/workloads/custom-workloads.ts';
import { isLongRunning } from '../evidence/cluster/workloads/kinds.ts';
import { findOrphanedWorkloads } from '../evidence/cluster/workloads/orphaned-workloads.ts';
import { toObjectKey, toTargetKey } from '../evidence/format.ts';
import { listMissingServices } from '../evidence/graph/inferred-edges.ts';
import { asRecord, parseWorkload } from '../evidence/state/parse.ts';
import type { ClusterState } from '../evidence/types.ts';
import { analyzeCandidate, getAnalyzerQueries, runAnalyzer } from './analyze-candidate.ts';
import type { Cause } from './causes/cause.ts';
import { ChangeFacts, suspectChange } from './causes/changes/suspect-change.ts';
import { getCause, needsSymptom } from './causes/registry.ts';
import { revalidateChange } from './changes/revalidate-change.ts';
import { revalidateLlmFix } from './llm-precondition.ts';

/** The outcome of checking a precondition against fresh evidence. */
export type RevalidationResult =
  | { is: 'valid' }
  /**
   * The problem is no longer detected. Only `healthy` proves recovery; `absent` and `idle` (no desired pods) do not.
   */
  | { is: 'gone'; state: 'healthy' | 'absent' | 'idle'; message: string }
  /**
   * `signal` is `gone` if no problem is detected but the workload is not yet confirmed healthy, and `present` if the same
   * analyzer reports it with other facts.
   */
  | { is: 'changed'; message: string; signal?: 'gone' | 'present' }
  | { is: 'unknown'; message: string };

/**
 * Checks a plan's precondition by running its analyzer again on fresh evidence.
 *
 * @param options - With `skipOtherCauses`, an object without this cause and without failing pods counts as healthy.
 * @returns `valid` only if the same analyzer version reports the same cause and facts on the same object.
 */
export function revalidatePrecondition(
  precondition: Precondition,
  cluster: ClusterState,
  { skipOtherCauses = false } = {},
): RevalidationResult {
  if (getOrigin(precondition) === 'llm') return revalidateLlmFix(precondition, cluster);
  const analyzer = getCause(precondition.analyzer);
  if (analyzer === undefined) return { is: 'changed', message: `this build has no analyzer ${precondition.analyzer}` };
  if (analyzer.version !== precondition.version) {
    return {
      is: 'changed',
      message: `${precondition.analyzer} is now version ${analyzer.version}, but the precondition uses version ${precondition.version}`,
    };
  }
  const { kind, namespace, name } = precondition.object;
  const objectRef = `${kind.toLowerCase()}/${namespace ?? ''}/${name}`;
  if (analyzer === suspectChange) return revalidateChange(precondition, cluster);
  const lookup = findSubject(cluster, precondition.object, analyzer);
  if (lookup.is === 'unknown') return { is: 'unknown', message: `${lookup.source}: ${lookup.reason}` };
  if (lookup.is === 'absent') return { is: 'gone', state: 'absent', message: `${objectRef} no longer exists` };
  const { object } = lookup;
  if (analyzer.needsSymptom) return checkStillRunning(object, objectRef);
  const result = runAnalyzer(analyzer, cluster, object);
  switch (result.is) {
    case 'unknown':
      return { is: 'unknown', message: `${result.source}: ${result.reason}` };
    case 'finding': {
      const current = result.analysis;
      if (
        current.cause.id === precondition.cause &&
        isSameJson(omitHints(current.facts), omitHints(precondition.facts)) &&
        isSameJson(current.object, precondition.object)
      ) {
        return { is: 'valid' };
      }
      const message = `${objectRef}: ${describeFactChanges(precondition.facts, current.facts)}`;
      return { is: 'changed', message, signal: 'present' };
    }
    case 'healthy': {
      const [interrupted] = cluster.listInterruptedReads();
      if (interrupted) return { is: 'unknown', message: describeGap(interrupted) };
      // The source that failed may be the one that showed the finding.
      const recheck = runAnalyzer(analyzer, withoutPartialSignals(cluster), object);
      if (recheck.is === 'unknown') return { is: 'unknown', message: `${recheck.source}: ${recheck.reason}` };
      const { analyses, view } = analyzeCandidate(cluster, object, skipOtherCauses ? [] : undefined);
      const other = analyses[0];
      if (other !== undefined)
        return { is: 'changed', message: `${objectRef}: now ${other.cause.title} (${other.cause.id})` };
      const problem = view?.problems[0]?.message ?? view?.shortfall;
      if (problem !== undefined)
        return { is: 'changed', message: `${objectRef} is still unhealthy for a different reason: ${problem}` };
      return checkRecovery(object, objectRef, analyzer.title.toLowerCase());
    }
  }
}

/** The alerts say whether such a failure goes on. Its object must only be still running. */
function checkStillRunning(object: KubeObject, objectRef: string): RevalidationResult {
  const { active, phase } = asRecord(object.status);
  const hasEnded = phase === 'Succeeded' || phase === 'Failed' || Boolean(object.metadata.deletionTimestamp);
  const isRunning = !hasEnded && (object.kind === 'Job' ? Boolean(active) : asRecord(object.spec).replicas !== 0);
  return isRunning ? { is: 'valid' } : { is: 'gone', state: 'idle', message: `${objectRef} is no longer running` };
}

/** Whether a precondition is about a failure that no pods show. */
export const hasHealthyPods = (precondition: Precondition): boolean =>
  precondition.analyzer === suspectChange.id
    ? ChangeFacts.parse(precondition.facts).failing?.length === 0
    : needsSymptom(precondition);

/** Lists the follow-up queries of a precondition's analyzer. They can be outside the namespace of its object. */
export function listPreconditionQueries(precondition: Precondition, cluster: ClusterState): EvidenceQuery[] {
  const analyzer = getCause(precondition.analyzer);
  if (analyzer?.followUpQueries === undefined) return [];
  const lookup = findSubject(cluster, precondition.object, analyzer);
  return lookup.is === 'found' ? getAnalyzerQueries(analyzer, cluster, lookup.object) : [];
}

/** Finds the object of a finding. One that is missing is found too, as long as other objects refer to it. */
export function findSubject(cluster: ClusterState, target: Target, cause?: Cause): ReturnType<ClusterState['get']> {
  const { kind, namespace, name } = target;
  const getCustom = cause?.kinds.length === 0 ? getCustomResource : getCustomWorkload;
  const listed = isKnownBuiltInKind(kind) ? kind : OtherKind.safeParse(kind).data;
  const lookup = listed ? cluster.get({ kind: listed, namespace, name }) : getCustom(cluster, target);
  if (lookup.is !== 'absent') return lookup;
  const missing =
    kind === 'ReplicaSet' ? findOrphanedWorkloads(cluster, namespace, []) : listMissingServices(cluster, namespace);
  const object = missing.find((item) => toObjectKey(item) === toTargetKey(target));
  return object === undefined ? lookup : { is: 'found', object };
}

/** An earlier limit suggests a fix but is not part of the problem. It comes and goes while an old revision's pods crash. */
const omitHints = ({ lastGoodLimit: _hint, ...facts }: Precondition['facts']) => facts;

/** Unreadable custom resources are skipped during collection, so a missing one is not known to be absent. */
function getCustomResource(cluster: ClusterState, target: Target): ReturnType<ClusterState['get']> {
  const source = toTargetKey(target);
  const object = indexCustomResources(cluster, target.namespace).get(source);
  return object === undefined
    ? { is: 'unknown', source, cause: 'not_requested', reason: 'not collected' }
    : { is: 'found', object };
}

/** Custom workload kinds are not listed, so their existence is inferred from their pods. */
export function getCustomWorkload(
  cluster: ClusterState,
  { kind, namespace, name }: Target,
): ReturnType<ClusterState['get']> {
  const pods = cluster.list('Pod', namespace);
  if (pods.is === 'unknown') return pods;
  const object = listCustomWorkloads(cluster, namespace).find(
    (item) => item.kind === kind && item.metadata.name === name,
  );
  return object === undefined ? { is: 'absent' } : { is: 'found', object };
}

/**
 * Looks for positive evidence of recovery. The absence of findings is not enough, because a workload without pods has
 * none either.
 */
function checkRecovery(object: KubeObject, objectRef: string, title: string): RevalidationResult {
  const notRecovered = (reason: string): RevalidationResult => ({
    is: 'changed',
    message: `the problem is no longer detected, but ${objectRef} has not recovered yet (${reason})`,
    signal: 'gone',
  });
  // Objects without long-running pods are healthy if they have no finding.
  if (!isLongRunning(object))
    return { is: 'gone', state: 'healthy', message: `${objectRef}: ${title} is no longer detected` };
  if (object.metadata.deletionTimestamp) return notRecovered('it is being deleted');
  const parsed = parseWorkload(object);
  if ('reason' in parsed) return { is: 'unknown', message: `${objectRef}: ${parsed.reason}` };
  const { spec, status } = parsed.value;
  if (object.kind !== 'DaemonSet' && spec.replicas === 0)
    return { is: 'gone', state: 'idle', message: `${objectRef} is scaled to zero, so its health cannot be verified` };
  const { generation } = object.metadata;
  const observed = status?.observedGeneration;
  // Counts from an older generation describe the previous spec.
  if (generation === undefined || observed === undefined || observed < generation)
    return notRecovered('its controller has not observed the latest generation');
  const counts = getReplicaCounts(object.kind, spec.replicas, status ?? {});
  if (counts === undefined) return notRecovered('its controller has not reported the desired number of pods');
  const { desired, serving, label, updated, total } = counts;
  if (desired === 0)
    return { is: 'gone', state: 'idle', message: `${objectRef} has no eligible nodes, so no pods are desired` };
  if (serving !== desired) return notRecovered(`${serving} of ${desired} ${label}`);
  // Old pods also count as available and could mask a new revision that fails to start.
  if (updated !== desired || total !== desired)
    return notRecovered(`${serving} of ${desired} ${label}, but ${updated} of ${total} pods are up to date`);
  return {
    is: 'gone',
    state: 'healthy',
    message: `${objectRef}: ${title} is no longer detected, ${serving} of ${desired} ${label}`,
  };
}

/** Normalizes replica counts across controllers. Returns undefined if the desired count is not reported. */
function getReplicaCounts(kind: string, replicas: number | undefined, status: Record<string, unknown>) {
  const count = (name: string): number => (typeof status[name] === 'number' ? status[name] : 0);
  if (kind === 'Deployment') {
    const updated = count('updatedReplicas');
    return {
      desired: replicas ?? 1,
      serving: count('availableReplicas'),
      label: 'available',
      updated,
      total: count('replicas'),
    };
  }
  const isStatefulSet = kind === 'StatefulSet';
  const desired = isStatefulSet ? (replicas ?? 1) : status.desiredNumberScheduled;
  if (typeof desired !== 'number') return undefined;
  // StatefulSets and DaemonSets can keep old revisions on purpose (partition, OnDelete), so only readiness counts.
  return {
    desired,
    serving: count(isStatefulSet ? 'readyReplicas' : 'numberReady'),
    label: 'ready',
    updated: desired,
    total: desired,
  };
}

const toCanonicalJson = (value: unknown): string => canonicalize(value) ?? '';
const isSameJson = (a: unknown, b: unknown): boolean => toCanonicalJson(a) === toCanonicalJson(b);

function describeFactChanges(before: Precondition['facts'], current: Precondition['facts']): string {
  const names = [...new Set([...Object.keys(before), ...Object.keys(current)])].sort();
  const changed = names.filter((name) => !isSameJson(before[name], current[name]));
  if (changed.length === 0) return 'the finding now applies to a different object';
  return changed
    .map(
      (name) =>
        `${name} changed from ${toCanonicalJson(before[name]) || 'absent'} to ${toCanonicalJson(current[name]) || 'absent'}`,
    )
    .join('; ');
}

/** Returns the state with the signals that a failed source left incomplete as unknown. */
const withoutPartialSignals = (cluster: ClusterState): ClusterState => ({
  ...cluster,
  signals(of, namespace) {
    const result = cluster.signals(of, namespace);
    const failure = result.is === 'found' ? findSourceFailure(result.gaps) : undefined;
    return failure === undefined
      ? result
      : { is: 'unknown', source: formatQuery({ verb: 'signals', of, namespace }), ...failure };
  },
});
