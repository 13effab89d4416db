// Measures the Kubernetes objects that a plan must make healthy, and the other workloads in its namespace.

import * as z from 'zod';
import { includesRevert } from '../../../../../contracts/changes/revert.ts';
import type { Json } from '../../../../../contracts/common/json.ts';
import type { Resource } from '../../../../../contracts/common/resource.ts';
import type { Instant } from '../../../../../contracts/common/time.ts';
import { Usage } from '../../../../../contracts/learning/episode.ts';
import { type Plan, Target } from '../../../../../contracts/remediation/plan.ts';
import type { DeleteStep } from '../../../../../contracts/remediation/step.ts';
import type { Indicator } from '../../../../../contracts/remediation/verification.ts';
import { describePendingDeletion } from '../../../../../shared/kubernetes/dependents.ts';
import { formatCount } from '../../../../../text/text.ts';
import { formatResource } from '../../../../../views/common/resource.ts';
import { listRemovedPods } from '../../../../actions/safety/effects/effects.ts';
import { listReaders } from '../../../../diagnosis/changes/exposure.ts';
import type { RevalidationResult } from '../../../../diagnosis/revalidate.ts';
import { isLongRunning } from '../../../../evidence/cluster/workloads/kinds.ts';
import { isOperatedBy, listOperatedWorkloads } from '../../../../evidence/cluster/workloads/operated-workloads.ts';
import { toTarget } from '../../../../evidence/finding.ts';
import { toTargetKey } from '../../../../evidence/format.ts';
import { listServingWorkloads } from '../../../../evidence/metrics/serving-workloads.ts';
import { asRecord } from '../../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../../evidence/types.ts';
import { formatName, isSameObject } from '../../../executors/kubernetes/client.ts';
import { addMeasurements } from '../../timeline.ts';
import { type Definition, type FixRound, findIndicator } from '../round.ts';
import { combineStates, recordState, type TargetReading, type TargetState } from '../target-state.ts';
import {
  expand,
  hasReadyPods,
  listInvolved,
  listNamedResources,
  listUnrelated,
  resolveServices,
} from '../workloads.ts';
import { Baseline, captureBaseline, measureUsage, scaleBaseline } from './baseline.ts';
import { findObject, findUnresolved, recordCause } from './cause.ts';
import { Batch, captureBatch, isOutdated } from './jobs.ts';
import {
  countReadyEndpoints,
  describeDegradedNeighbors,
  getNamespaceHealth,
  listReadyTimes,
  wasDeployedSince,
} from './namespace-health.ts';
import { checkObject, type ObjectContext } from './objects.ts';
import { getPlanScope } from './plan-scope.ts';
import { readRestarts } from './restarts.ts';
import {
  changesEndpoints,
  createsRevision,
  findDeletion,
  findPlannedValue,
  getPlanNamespace,
  isCreated,
  isStopped,
  listAffected,
  listPlanObjects,
  listSubjects,
} from './subjects.ts';
import { checkWorkload } from './workload.ts';

const Subject = z.strictObject({
  object: Target,
  baseline: Baseline.optional(),
  /** Set if the plan deletes all that an alert is about. The alert then resolves, whether or not the fault has ended. */
  silencesAlert: z.literal(true).optional(),
});
type Subject = z.infer<typeof Subject>;

const PlanBaseline = z.strictObject({
  subjects: z.array(Subject),
  /** The number of ready pods of each other workload in the target's namespace. */
  neighbors: z.record(z.string(), z.int()),
  /** Those of them that neither the fault nor the plan can reach. */
  unrelated: z.array(z.string()).default([]),
  batch: Batch,
  usage: Usage.nullable().default(null),
  /** Set if the logs of related workloads did not show the finding. They then cannot show that it is gone either. */
  needsAllLogs: z.boolean().default(true),
});

/** Keeps the baseline within the size limit of a stored item. The objects that the plan names come first. */
const maxSubjects = 500;

/** Further objects share one indicator. */
const maxListedSubjects = 8;
/** Endpoints follow pods that may not be the plan's own. */
const endpointLagSeconds = 120;

/** Whether a plan is verified by objects in a cluster. */
export const changesCluster = ({ verification: { type }, steps }: Plan): boolean =>
  type === 'kubernetes' || (type === 'runbook' && steps.some((step) => step.type.startsWith('kubernetes.')));

/**
 * Records which objects must be healthy after a plan, and their size before it.
 *
 * @throws MendgateError if they cannot be read.
 */
export async function capturePlanBaseline(round: FixRound): Promise<Json> {
  const { plan } = round.proposal;
  if (!changesCluster(plan)) return null;
  const reported = await expand(round, listNamedResources(round), (cluster, resource) =>
    listUnhealthy(plan, cluster, resource),
  );
  const { own, ...baseline } = await round.cluster.evaluate(getPlanScope(round), (cluster) => {
    const affected = listAffected(plan).filter((object) => findObject(cluster, object).is === 'found');
    const objects = listSubjects(plan, affected, cluster).slice(0, maxSubjects);
    const health = plan.target.namespace === undefined ? undefined : getNamespaceHealth(cluster, plan.target, {});
    const neighbors = health?.is === 'found' ? health.health.neighbors : {};
    // The check of a custom resource covers its workloads.
    const operated = objects.flatMap((object) => listOperatedWorkloads(cluster, object, getPlanNamespace(plan)));
    // A workload that keeps crashing loses its pods whatever the plan does.
    const crashing = (health ? listServingWorkloads(cluster, plan.target.namespace) : []).flatMap(({ view }) =>
      view?.problems.some(({ symptom }) => symptom === 'crash') ? view : [],
    );
    for (const { kind, name } of [
      ...crashing,
      ...listRemovedPods(plan),
      ...objects,
      ...operated.map(toTarget),
      ...reported.map(({ object }) => object),
    ])
      delete neighbors[`${kind}/${name}`];
    return {
      own: objects.map((object) => captureSubject(plan, cluster, object)),
      neighbors,
      batch: captureBatch(plan, cluster, [...listPlanObjects(plan), ...affected, ...listNamedResources(round)]),
      usage: measureUsage(cluster, plan.target),
    };
  });
  // A Job that has failed for good cannot become healthy, unless the plan creates it again.
  const canRecover = ({ object }: Subject) =>
    object.kind !== 'Job' ||
    isCreated(plan, object) ||
    !baseline.batch.outdated.some((job) => isSameObject(job, object));
  const subjects = new Map(
    [...own, ...reported].filter(canRecover).map((subject) => [toTargetKey(subject.object), subject]),
  );
  const unrelated = (await listUnrelated(round)).map(({ kind, name }) => `${kind}/${name}`);
  return {
    ...baseline,
    unrelated,
    subjects: [...subjects.values()],
    needsAllLogs: round.cluster.hasReadAllLogs(),
  } as Json;
}

/** Lists what is down behind a resource. Stopping the workload of an alert resolves the alert, but is no recovery. */
function listUnhealthy(plan: Plan, cluster: ClusterState, resource: Resource): Subject[] {
  const involved = listInvolved(cluster, resource);
  const alerting = resource.kind === 'Service' && findDeletion(plan, resource) ? [resource] : involved.map(toTarget);
  if (alerting.length > 0 && alerting.every((object) => findDeletion(plan, object)))
    return alerting.map((object) => ({ object, silencesAlert: true }));
  const workloads = involved.filter((view) => !hasReadyPods(view) || isStopped(plan, view));
  const services = resolveServices(cluster, resource).filter(({ metadata }) => {
    const slices = cluster.list('EndpointSlice', resource.namespace);
    return slices.is === 'found' && countReadyEndpoints(metadata.name, slices.objects) === 0;
  });
  // Endpoints that return with their pods would count as a second improvement.
  const objects = workloads.length > 0 ? workloads.map(toTarget) : services.map(toTarget);
  return objects.map((object) => captureSubject(plan, cluster, object));
}

function captureSubject(plan: Plan, clusterState: ClusterState, object: Target): Subject {
  if (!isLongRunning(object) || isCreated(plan, object) || findDeletion(plan, object)) return { object };
  const baseline = captureBaseline(clusterState, object, (service) => changesEndpoints(plan, service));
  const replicas = findPlannedValue(plan, object, '/spec/replicas');
  return { object, baseline: typeof replicas === 'number' ? scaleBaseline(baseline, replicas) : baseline };
}

/** Reads the plan's objects, its findings and their neighbors. */
export async function readKubernetesTargets(round: FixRound): Promise<TargetReading | undefined> {
  const { plan } = round.proposal;
  if (!changesCluster(plan)) return undefined;
  const { subjects, neighbors, unrelated, usage: before, needsAllLogs } = PlanBaseline.parse(round.baseline);
  const scope = { ...getPlanScope(round), withAllLogs: needsAllLogs && (round.isAfterRecovery ?? round.mayRecover) };
  const readings: SubjectReading[] = [];
  // An alert can name an object in another namespace than the plan.
  const groups = Map.groupBy(subjects, ({ object }) => scope.namespace && (object.namespace ?? scope.namespace));
  for (const [namespace, group] of groups) {
    const read = (cluster: ClusterState) => group.map((subject) => readSubject(round, cluster, subject));
    readings.push(...(await round.cluster.evaluate({ ...scope, namespace }, read)));
  }
  const own = readings.filter(({ object }) => round.isOwn(object));
  const state = combineStates(own.map((reading) => reading.state));
  const controls = Object.fromEntries(Object.entries(neighbors).filter(([name]) => unrelated.includes(name)));
  const { others, control, usage } = await round.cluster.evaluate(getPlanScope(round), (cluster) => ({
    others: checkNeighbors(cluster, plan.target, neighbors, round.startedAt),
    control: checkNeighbors(cluster, plan.target, controls, round.startedAt),
    usage:
      state.is === 'passed' && round.mayRecover ? { before, after: measureUsage(cluster, plan.target) } : undefined,
  }));
  const indicators = [...recordSubjects(round, readings), ...(await recordCause(round, own))];
  if (Object.keys(neighbors).length > 0) {
    const name = `the other workloads in ${plan.target.namespace}`;
    indicators.push(recordState(round, { id: 'neighbors', name, kind: 'availability', relation: 'neighbor' }, others));
  }
  const restartPeriods = await readRestarts(round);
  return { state: { ...state, restartPeriods }, indicators: [...indicators, ...recordControl(round, control)], usage };
}

/** The unrelated workloads are among the neighbors too, so they have an indicator of their own only once one has failed. */
function recordControl(round: FixRound, state: TargetState): Indicator[] {
  const id = 'unrelated workloads';
  if (state.is !== 'waiting' && findIndicator(round, id) === undefined) return [];
  const name = `the unrelated workloads in ${round.proposal.plan.target.namespace}`;
  const indicator = recordState(round, { id, name, kind: 'availability', relation: 'control' }, state);
  return [{ ...indicator, measurements: addMeasurements(indicator.measurements, [{ from: -1, to: 0, is: 'good' }]) }];
}

interface SubjectReading {
  object: Target;
  state: TargetState;
  unresolved: RevalidationResult | undefined;
}

function recordSubjects(round: FixRound, readings: readonly SubjectReading[]): Indicator[] {
  const { plan } = round.proposal;
  const common = { kind: 'availability' } as const;
  const listed = readings.slice(0, maxListedSubjects).map(({ object, state }) => {
    const definition: Definition = {
      ...common,
      id: `health ${toTargetKey(object)}`,
      name: `the health of ${formatResource(object)}`,
      resource: object,
      ...((object.kind === 'Service' || object.kind === 'Ingress') && { lagSeconds: endpointLagSeconds }),
      ...(findDeletion(plan, object) && { name: `the deletion of ${formatResource(object)}` }),
    };
    return recordState(round, definition, state);
  });
  const rest = readings.slice(maxListedSubjects).map(({ state }) => state);
  if (rest.length === 0) return listed;
  const name = `the health of ${formatCount(rest.length, 'more object')}`;
  return [...listed, recordState(round, { ...common, id: 'health of the rest', name }, combineStates(rest))];
}

function readSubject(round: FixRound, clusterState: ClusterState, subject: Subject): SubjectReading {
  const { object, baseline } = subject;
  const { startedAt, proposal, isBeforeFix } = round;
  const deletion = findDeletion(proposal.plan, object);
  if (deletion) return { object, state: checkDeletion(deletion, subject, clusterState), unresolved: undefined };
  const unresolved = isBeforeFix || isOutdated(round, object) ? undefined : findUnresolved(round, clusterState, object);
  const options = { clusterState, startedAt, hasNewRevision: createsRevision(proposal.plan, object) };
  const state = baseline
    ? checkWorkload({
        ...options,
        target: object,
        baseline: followOperator(proposal.plan, clusterState, object, baseline),
        revalidation: unresolved,
      })
    : checkOtherObject(proposal.plan, object, { ...options, namespace: getPlanNamespace(proposal.plan) });
  // An object that may be gone, such as a pruned ConfigMap, has taken its finding with it.
  const isRightlyGone = state.is === 'passed' && unresolved?.is === 'gone' && unresolved.state === 'absent';
  return { object, state, unresolved: isRightlyGone ? undefined : unresolved };
}

/** A plan that changes a custom resource may mean its operator to run fewer pods. */
function followOperator(plan: Plan, clusterState: ClusterState, target: Target, baseline: Baseline): Baseline {
  const found = findObject(clusterState, target);
  if (found.is !== 'found' || !plan.steps.some(({ ref }) => isOperatedBy(found.object, ref))) return baseline;
  return scaleBaseline(baseline, Number(asRecord(found.object.spec).replicas) || baseline.desired);
}

function checkDeletion({ ref, uid }: DeleteStep, { silencesAlert }: Subject, clusterState: ClusterState): TargetState {
  const name = formatName(ref);
  const lookup = clusterState.get(ref);
  if (lookup.is === 'unknown') return { is: 'unknown', message: `${lookup.source}: ${lookup.reason}` };
  if (lookup.is === 'absent')
    return silencesAlert
      ? { is: 'unknown', message: `the alert is about ${name}, so nothing can show a recovery after its deletion` }
      : { is: 'passed' };
  const { metadata } = lookup.object;
  if (metadata.uid !== uid) return { is: 'waiting', message: `${name} was created again`, hasError: true };
  const state = metadata.deletionTimestamp ? describePendingDeletion(lookup.object) : 'still exists';
  return { is: 'waiting', message: `${name} ${state}` };
}

function checkOtherObject(plan: Plan, target: Target, context: ObjectContext): TargetState {
  const lookup = findObject(context.clusterState, target);
  if (lookup.is === 'found') return checkObject(lookup.object, context);
  if (lookup.is === 'unknown') return { is: 'unknown', message: `${lookup.source}: ${lookup.reason}` };
  if (wasPruned(plan, target, context.clusterState)) return { is: 'passed' };
  return { is: 'waiting', message: `${formatName(target)} does not exist` };
}

/** A generated ConfigMap with a fault is pruned once a revert has pointed its readers at its predecessor. */
const wasPruned = (plan: Plan, target: Target, clusterState: ClusterState): boolean =>
  target.kind === 'ConfigMap' &&
  includesRevert(plan.action) &&
  !plan.steps.some(({ ref }) => isSameObject(ref, target)) &&
  listReaders(clusterState, target).length === 0;

/** A degraded workload in the same namespace blocks recovery. It may be a coincidence, so it causes no rollback. */
function checkNeighbors(
  clusterState: ClusterState,
  target: Target,
  before: Record<string, number>,
  startedAt: Instant,
): TargetState {
  if (Object.keys(before).length === 0) return { is: 'passed' };
  const current = getNamespaceHealth(clusterState, target, {});
  if (current.is === 'unknown') return { is: 'unknown', message: current.reason };
  const message = describeDegradedNeighbors(clusterState, target.namespace, {
    before,
    now: current.health.neighbors,
    ranAt: startedAt,
  });
  if (message !== undefined) return { is: 'waiting', message, hasError: true };
  // A dip between two checks shows in how long a workload has had its earlier number of ready pods.
  const times = Object.entries(before).flatMap(([name, count]) =>
    wasDeployedSince(clusterState, target.namespace, name, startedAt)
      ? []
      : listReadyTimes(current.health.neighborPods[name] ?? [], startedAt).slice(0, count),
  );
  return { is: 'passed', steadySince: times.sort().at(-1) };
}
