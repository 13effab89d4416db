import * as z from 'zod';
import { includesRevert } from '../../../../contracts/changes/revert.ts';
import type { Json } from '../../../../contracts/common/json.ts';
import { isAwsResource } from '../../../../contracts/common/resource.ts';
import type { Instant } from '../../../../contracts/common/time.ts';
import { Kind } from '../../../../contracts/kubernetes/core.ts';
import { Usage } from '../../../../contracts/learning/episode.ts';
import { getOrigin, type KubernetesVerification, type Plan, Target } from '../../../../contracts/remediation/plan.ts';
import { createsObject } from '../../../../contracts/remediation/step.ts';
import { listRemovedPods } from '../../../actions/safety/effects/effects.ts';
import { hasOutage } from '../../../alerts/incoming.ts';
import { analyzeCandidate } from '../../../diagnosis/analyze-candidate.ts';
import { getCause, needsSymptom } from '../../../diagnosis/causes/registry.ts';
import { listReaders } from '../../../diagnosis/changes/exposure.ts';
import { findPodFailure, isLlmFixOfHealthyPods } from '../../../diagnosis/llm-precondition.ts';
import {
  getCustomWorkload,
  hasHealthyPods,
  type RevalidationResult,
  revalidatePrecondition,
} from '../../../diagnosis/revalidate.ts';
import { isLongRunning } from '../../../evidence/cluster/workloads/kinds.ts';
import { toTargetKey } from '../../../evidence/format.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { keys } from '../../../platform/store/keys.ts';
import { loadItem } from '../../../platform/store/read.ts';
import { schemas } from '../../../platform/store/schemas.ts';
import { formatName, isSameObject } from '../../executors/kubernetes/client.ts';
import { checkAwsAction } from '../aws.ts';
import type { CheckContext, PreconditionChecker, RecoveryCheck, RecoveryContext, Verifier } from '../verifier.ts';
import { Baseline, captureBaseline, measureUsage, scaleBaseline } from './baseline.ts';
import { describeDegradedNeighbors, getNamespaceHealth, listReadyTimes, wasDeployedSince } from './namespace-health.ts';
import { checkObject } from './objects.ts';
import { getPlanScope } from './plan-scope.ts';
import { changesSelector, createsRevision, findPlannedValue, listPlanObjects, listSubjects } from './subjects.ts';
import { checkWorkload, describeUnresolved, isSince } from './workload.ts';

const Subject = z.strictObject({ object: Target, baseline: Baseline.optional() });
type Subject = z.infer<typeof Subject>;

const PlanBaseline = z.strictObject({
  subjects: z.array(Subject),
  /** The number of ready pods of each other workload in the target's namespace. */
  neighbors: z.record(z.string(), z.int()),
  usage: Usage.nullable().default(null),
  /** Set if the logs of related workloads did not show the finding. They then cannot show that it is gone either. */
  needsAllLogs: z.boolean().default(true),
});

/** Whether the finding of a plan with this baseline shows only in all the logs that a diagnosis reads. */
export const needsAllLogs = (baseline: Json): boolean => PlanBaseline.parse(baseline).needsAllLogs;

/** Keeps the baseline within the size limit of a stored item. The objects that the plan names come first. */
const maxSubjects = 500;

/** Revalidates a finding by running its analyzer again. */
export const analyzerChecker: PreconditionChecker = {
  handles: (precondition) => getOrigin(precondition) === 'llm' || getCause(precondition.analyzer) !== undefined,
  async check(precondition, context) {
    const scope = getPlanScope(context);
    const revalidate = (cluster: ClusterState) => revalidatePrecondition(precondition, cluster);
    const result = await context.cluster.evaluate(scope, revalidate);
    // The diagnosis may have used the logs of unrelated workloads, so they count before a plan is withdrawn.
    return result.is === 'valid' ? result : context.cluster.evaluate({ ...scope, withAllLogs: true }, revalidate);
  },
};

/** Revalidates a plan whose failure no pods show, so that only the alerts say whether it has ended. */
export const changeChecker: PreconditionChecker = {
  handles: (precondition) =>
    (isAwsResource(precondition.object) && needsSymptom(precondition)) ||
    hasHealthyPods(precondition) ||
    isLlmFixOfHealthyPods(precondition),
  async check(precondition, context) {
    const { tenant, incident } = context.proposal;
    const stored = await loadItem(context.ports.store, schemas.incident, keys.incident(tenant, incident));
    if (stored && stored.value.alerts > 0 && !hasOutage(stored.value))
      return { is: 'gone', state: 'healthy', message: 'all alerts have resolved' };
    return isAwsResource(precondition.object) ? checkAwsAction(context) : analyzerChecker.check(precondition, context);
  },
};

/** Verifies that the findings are gone, that each object works and that no other workload in the namespace is degraded. */
export const kubernetesVerifier: Verifier<KubernetesVerification> = {
  captureBaseline: async (spec, context) =>
    context.cluster.evaluate(getPlanScope(context), (cluster) => capturePlanBaseline(spec, context, cluster)),

  async check(_spec, context) {
    const baseline = PlanBaseline.parse(context.baseline);
    const scope = getPlanScope(context);
    const withAllLogs = baseline.needsAllLogs && !context.isInterim;
    return context.cluster.evaluate({ ...scope, withAllLogs }, (clusterState) =>
      checkPlan(baseline, { ...context, clusterState }),
    );
  },
};

function capturePlanBaseline(
  spec: KubernetesVerification,
  { proposal: { plan }, cluster }: CheckContext,
  clusterState: ClusterState,
): Json {
  const affected = (spec.affected ?? []).filter((object) => findObject(clusterState, object).is === 'found');
  const health = plan.target.namespace === undefined ? undefined : getNamespaceHealth(clusterState, plan.target, {});
  const neighbors = health?.is === 'found' ? health.health.neighbors : {};
  for (const { name } of listRemovedPods(plan)) delete neighbors[`Pod/${name}`];
  const subjects = listSubjects(plan, affected, clusterState)
    .slice(0, maxSubjects)
    .map((object) => captureSubject(plan, clusterState, object));
  return {
    subjects,
    neighbors,
    usage: measureUsage(clusterState, plan.target),
    needsAllLogs: cluster.hasReadAllLogs(),
  } as Json;
}

function checkPlan(
  { subjects, neighbors, usage: before }: z.infer<typeof PlanBaseline>,
  context: SubjectContext,
): RecoveryCheck {
  const { clusterState, startedAt, isInterim } = context;
  const { plan } = context.proposal;
  const { target } = plan;
  const checks = subjects.map((subject) => ({
    key: toTargetKey(subject.object),
    check: checkSubject(subject, context),
  }));
  const named = listPlanObjects(plan).map(toTargetKey);
  const own = checks.filter(({ key }) => named.includes(key));
  const hasFinding = plan.preconditions.some((item) => getOrigin(item) === 'rules' && !needsSymptom(item));
  const isRepaired = hasFinding && own.length > 0 && own.every(({ check }) => check.is === 'passed');
  const onlyRollsOut = (object: Target) =>
    createsRevision(plan, object) && findPlannedValue(plan, object, '/spec/replicas') === undefined;
  const hasSamePods =
    plan.isRestore &&
    own.length > 0 &&
    listPlanObjects(plan).every(onlyRollsOut) &&
    own.every(({ check }) => check.is === 'passed' && check.steadySince && !isSince(check.steadySince, startedAt));
  const result: RecoveryCheck = {
    ...combineChecks([...checks.map(({ check }) => check), checkNeighbors(clusterState, target, neighbors, startedAt)]),
    ...(isRepaired && { repaired: own.map(({ key }) => key) }),
    ...(checks.some(({ check }) => check.hasLostPods) && { hasLostPods: true }),
    ...(hasSamePods && { hasSamePods }),
  };
  if (result.is !== 'passed' || isInterim) return result;
  return { ...result, usage: { before, after: measureUsage(clusterState, target) } };
}

function captureSubject(plan: Plan, clusterState: ClusterState, object: Target): Subject {
  const isCreated = plan.steps.some((step) => createsObject(step) && isSameObject(step.ref, object));
  if (!isLongRunning(object) || isCreated) return { object };
  const baseline = captureBaseline(clusterState, object, (service) => changesSelector(plan, service));
  const replicas = findPlannedValue(plan, object, '/spec/replicas');
  return { object, baseline: typeof replicas === 'number' ? scaleBaseline(baseline, replicas) : baseline };
}

type SubjectContext = RecoveryContext & { clusterState: ClusterState };

function checkSubject({ object: target, baseline }: Subject, context: SubjectContext): RecoveryCheck {
  const { clusterState, startedAt, proposal, isInterim, symptoms = [] } = context;
  // Metrics show an ended failure for minutes, which would count as another cause. Its symptom is checked without that lag.
  const skipOtherCauses =
    isInterim || symptoms.some(({ type, object }) => type === 'metric' && isSameObject(object, target));
  const revalidation = proposal.plan.preconditions
    // That a change has been undone, or a pod restarted, shows nothing: the affected objects and the symptoms do.
    .filter((precondition) => isSameObject(precondition.object, target) && !needsSymptom(precondition))
    .filter((precondition) => getOrigin(precondition) !== 'llm')
    .map((precondition) => revalidatePrecondition(precondition, clusterState, { skipOtherCauses }))
    .concat(checkReverted(target, context), checkLlmFix(target, context))
    .find((result) => result.is !== 'gone' || result.state !== 'healthy');
  const options = { clusterState, startedAt, hasNewRevision: createsRevision(proposal.plan, target) };
  if (baseline !== undefined) return checkWorkload({ ...options, target, baseline, revalidation });
  const lookup = findObject(clusterState, target);
  if (lookup.is === 'unknown') return { is: 'unknown', message: `${lookup.source}: ${lookup.reason}` };
  if (lookup.is === 'absent' && wasPruned(target, context)) return { is: 'passed' };
  if (lookup.is === 'absent') return { is: 'waiting', message: `${formatName(target)} does not exist` };
  return combineChecks([checkObject(lookup.object, options), toFindingCheck(revalidation)]);
}

/** A generated ConfigMap with a fault is pruned once a revert has pointed its readers at its predecessor. */
const wasPruned = (target: Target, { proposal: { plan }, clusterState }: SubjectContext): boolean =>
  target.kind === 'ConfigMap' &&
  includesRevert(plan.action) &&
  !plan.steps.some(({ ref }) => isSameObject(ref, target)) &&
  listReaders(clusterState, target).length === 0;

/** A revert that restarts one workload has missed the cause if its pods still fail. Several may wait for each other. */
function checkReverted(target: Target, { proposal: { plan }, clusterState }: SubjectContext): RevalidationResult[] {
  const restarted = listPlanObjects(plan).filter((object) => createsRevision(plan, object));
  if (!includesRevert(plan.action) || !restarted.every((object) => isSameObject(object, target))) return [];
  const found = findObject(clusterState, target);
  const [problem] = (found.is === 'found' && analyzeCandidate(clusterState, found.object, []).view?.problems) || [];
  return problem === undefined ? [] : [{ is: 'changed', message: problem.message }];
}

/** An LLM's fix has missed the cause if the pods of a workload that it is for still fail. */
function checkLlmFix(target: Target, { proposal: { plan }, clusterState }: SubjectContext): RevalidationResult[] {
  const isFromLlm = plan.preconditions.some((precondition) => getOrigin(precondition) === 'llm');
  const message = isFromLlm ? findPodFailure(clusterState, target) : undefined;
  return message === undefined ? [] : [{ is: 'changed', message }];
}

function findObject(clusterState: ClusterState, target: Target): ReturnType<ClusterState['get']> {
  const kind = Kind.safeParse(target.kind).data;
  if (kind === undefined) return getCustomWorkload(clusterState, target);
  return clusterState.get({ kind, namespace: target.namespace, name: target.name });
}

function toFindingCheck(unresolved: RevalidationResult | undefined): RecoveryCheck {
  if (unresolved === undefined) return { is: 'passed' };
  if (unresolved.is === 'unknown') return unresolved;
  return { is: 'waiting', message: describeUnresolved(unresolved), isReady: true };
}

/** A degraded workload in the same namespace blocks recovery. It may be a coincidence, so it causes no rollback. */
export function checkNeighbors(
  clusterState: ClusterState,
  target: Target,
  before: Record<string, number>,
  startedAt: Instant,
): RecoveryCheck {
  if (Object.keys(before).length === 0) return { is: 'passed' };
  const current = getNamespaceHealth(clusterState, target, {});
  if (current.is === 'unknown') return { is: 'unknown', message: current.reason };
  const message = describeDegradedNeighbors(clusterState, target.namespace, {
    before,
    now: current.health.neighbors,
    ranAt: startedAt,
  });
  if (message !== undefined) return { is: 'waiting', message };
  // A dip between two checks shows in how long a workload has had its earlier number of ready pods.
  const times = Object.entries(before).flatMap(([name, count]) =>
    wasDeployedSince(clusterState, target.namespace, name, startedAt)
      ? []
      : listReadyTimes(current.health.neighborPods[name] ?? [], startedAt).slice(0, count),
  );
  return { is: 'passed', steadySince: times.sort().at(-1) };
}

/** Exceeds the progress of any unfinished object, so that one that finishes counts as progress. */
const passedProgress = 1_000_000;

/** A workload may be failing only because another is still rolling out, so all must have failed. */
function findCommonFailure(checks: readonly Extract<RecoveryCheck, { is: 'waiting' }>[]): Instant | undefined {
  const times = checks
    .filter(({ isReady, followsPods, progress }) => !isReady && !followsPods && progress !== undefined)
    .map(({ failedAt }) => failedAt);
  return times.includes(undefined) ? undefined : times.sort()[0];
}

/** Reports the most serious result, with the progress of all. */
export function combineChecks(checks: readonly RecoveryCheck[]): RecoveryCheck {
  const blocker = checks.find(({ is }) => is === 'failed') ?? checks.find(({ is }) => is === 'unknown');
  if (blocker !== undefined) return blocker;
  const passed = checks.filter((check) => check.is === 'passed');
  const waiting = checks.filter((check) => check.is === 'waiting');
  const first = waiting.find((check) => check.failsAtDeadline) ?? waiting[0];
  if (first !== undefined)
    return {
      ...first,
      failedAt: findCommonFailure(waiting),
      isReady: waiting.every((check) => check.isReady),
      progress: waiting.reduce((sum, check) => sum + (check.progress ?? 0), passed.length * passedProgress),
      progressDeadlineSeconds: Math.max(...waiting.map((check) => check.progressDeadlineSeconds ?? 0)),
    };
  const times = passed.flatMap(({ steadySince }) => steadySince ?? []);
  return {
    is: 'passed',
    restarts: Object.fromEntries(passed.flatMap(({ restarts = {} }) => Object.entries(restarts))),
    steadySince: times.sort().at(-1),
  };
}
