// Measures whether the findings of a plan are still there.

import { includesRevert } from '../../../../../contracts/changes/revert.ts';
import { AnyKind } from '../../../../../contracts/kubernetes/core.ts';
import { getOrigin, type Plan, type Target } from '../../../../../contracts/remediation/plan.ts';
import type { Indicator } from '../../../../../contracts/remediation/verification.ts';
import { formatResource } from '../../../../../views/common/resource.ts';
import { analyzeCandidate } from '../../../../diagnosis/analyze-candidate.ts';
import { needsSymptom } from '../../../../diagnosis/causes/registry.ts';
import { findPodFailure } from '../../../../diagnosis/llm-precondition.ts';
import {
  getCustomWorkload,
  type RevalidationResult,
  revalidatePrecondition,
} from '../../../../diagnosis/revalidate.ts';
import { isReady } from '../../../../evidence/cluster/pods/pod-state.ts';
import type { ClusterState } from '../../../../evidence/types.ts';
import { isSameObject } from '../../../executors/kubernetes/client.ts';
import { createCheckContext } from '../../context.ts';
import { isBad } from '../../timeline.ts';
import { watchesCitedError } from '../logs/logs.ts';
import { type Definition, type FixRound, inspect, recordSample, type Sample } from '../round.ts';
import type { TargetState } from '../target-state.ts';
import { findSucceedingRequests } from '../work.ts';
import { hasReadyPods } from '../workloads.ts';
import { getPlanScope } from './plan-scope.ts';
import { createsRevision, isStopped, listPlanObjects } from './subjects.ts';

/** Callers take a moment to notice a fix, so the log is read for half of the time since then, up to this. */
const maxLogSeconds = 300;

/** Runs the rules again for one object. Returns undefined if they find it healthy. */
export function findUnresolved(
  round: FixRound,
  clusterState: ClusterState,
  target: Target,
): RevalidationResult | undefined {
  const context = { ...round, clusterState };
  // Metrics show an ended failure for minutes, which would count as another cause. Their indicators allow for that lag.
  const hasLaggingSymptom = round.indicators.some(
    ({ kind, resource, measurements }) =>
      (kind === 'metric' || kind === 'requests') &&
      resource &&
      isSameObject(resource, target) &&
      measurements.some(isBad),
  );
  const skipOtherCauses = !round.mayRecover || hasLaggingSymptom;
  return listFindings(round.proposal.plan)
    .filter(({ object }) => isSameObject(object, target))
    .map((precondition) => revalidatePrecondition(precondition, clusterState, { skipOtherCauses }))
    .concat(checkReverted(target, context), checkLlmFix(target, context))
    .find((result) => result.is !== 'gone' || result.state !== 'healthy');
}

/** That a change has been undone, or a pod restarted, shows nothing: the affected objects and the symptoms do. */
const listFindings = ({ preconditions }: Plan) =>
  preconditions.filter((precondition) => getOrigin(precondition) !== 'llm' && !needsSymptom(precondition));

/**
 * Records the findings of a plan as one indicator.
 *
 * @param objects - The objects that must be healthy, with what {@link findUnresolved} has returned for each.
 */
export async function recordCause(
  round: FixRound,
  objects: readonly { object: Target; state: TargetState; unresolved: RevalidationResult | undefined }[],
): Promise<Indicator[]> {
  const { plan } = round.proposal;
  const [precondition] = plan.preconditions;
  if (precondition === undefined) return [];
  const findings = listFindings(plan);
  const definition: Definition = {
    id: 'cause',
    name: `the finding on ${formatResource(precondition.object)}`,
    resource: precondition.object,
    kind: 'cause',
    // A finding can rest on events and logs from before the fix.
    lagSeconds: maxLogSeconds,
  };
  if (round.isBeforeFix) {
    const isTelling = findings.length > 0 && !(await areWorkloadsHealthy(round));
    return [recordSample(round, definition, { is: isTelling ? 'bad' : 'pending', message: plan.rootCause })];
  }
  const remaining = objects.filter(({ unresolved }) => unresolved !== undefined);
  const isHealthy = remaining.length > 0 && remaining.every(({ state }) => state.is === 'passed');
  const work = isHealthy ? findSucceedingRequests(round.indicators, remaining[0]?.object) : undefined;
  const mayBeOld = isHealthy && (work !== undefined || watchesCitedError(round));
  const unresolved = mayBeOld
    ? await findInRecentLogs(
        round,
        remaining.map(({ object }) => object),
      )
    : remaining[0]?.unresolved;
  const sample = toSample(unresolved);
  // The rules distrust a pod for minutes after it has restarted. Its health and its work show whether it fails again.
  const outrankedBy = sample.is === 'pending' ? work?.id : undefined;
  return [recordSample(round, { ...definition, outrankedBy }, sample)];
}

/** A finding on healthy pods rests on their logs or metrics, so it disappears with them, whether or not new pods work. */
async function areWorkloadsHealthy(round: FixRound): Promise<boolean> {
  const { plan } = round.proposal;
  for (const object of listPlanObjects(plan).filter((item) => !isStopped(plan, item))) {
    const view = await inspect(round, object, (_, found) => found);
    if (!view || !hasReadyPods(view) || view.problems.length > 0 || view.failedPods.length > 0) return false;
  }
  return true;
}

/** Errors from before the fix would keep a finding alive. Their own indicator knows how long they must stay away. */
function findInRecentLogs(round: FixRound, objects: readonly Target[]): Promise<RevalidationResult | undefined> {
  const { ports, proposal, now, startedAt, elapsedSeconds, rollout } = round;
  const seconds = Math.min(maxLogSeconds, (elapsedSeconds - (rollout.effectAt ?? elapsedSeconds)) / 2);
  const recent = createCheckContext(ports, proposal, now, startedAt, { sinceSeconds: Math.max(1, Math.ceil(seconds)) });
  return recent.cluster.evaluate(getPlanScope(round), (cluster) =>
    objects.map((object) => findUnresolved(round, cluster, object)).find((result) => result !== undefined),
  );
}

function toSample(result: RevalidationResult | undefined): Sample {
  if (result === undefined) return { is: 'good' };
  if (result.is === 'unknown')
    return { is: 'unknown', message: `cannot determine whether the problem has resolved: ${result.message}` };
  // The facts of a finding that is still present differ only because of the plan's own change.
  if (result.is === 'valid' || (result.is === 'changed' && result.signal === 'present'))
    return { is: 'bad', message: 'the original problem is still present' };
  return { is: 'pending', message: result.message };
}

type ObjectRound = FixRound & { clusterState: ClusterState };

/** A revert that restarts one workload has missed the cause if its pods still fail. Several may wait for each other. */
function checkReverted(target: Target, { proposal: { plan }, clusterState }: ObjectRound): RevalidationResult[] {
  const restarted = listPlanObjects(plan).filter((object) => createsRevision(plan, object));
  if (!includesRevert(plan.action) || !restarted.every((object) => isSameObject(object, target))) return [];
  const found = findObject(clusterState, target);
  const [problem] = (found.is === 'found' && analyzeCandidate(clusterState, found.object, []).view?.problems) || [];
  if (problem === undefined) return [];
  // A pod that is ready may only have restarted while it was starting.
  return [{ is: 'changed', ...(!isReady(problem.pod) && { signal: 'present' }), message: problem.message }];
}

/** An LLM's fix has missed the cause if the pods of a workload that it is for still fail. */
function checkLlmFix(target: Target, { proposal: { plan }, clusterState }: ObjectRound): RevalidationResult[] {
  const isFromLlm = plan.preconditions.some((precondition) => getOrigin(precondition) === 'llm');
  const message = isFromLlm ? findPodFailure(clusterState, target) : undefined;
  return message === undefined ? [] : [{ is: 'changed', message }];
}

/** Looks up an object of any kind. */
export function findObject(clusterState: ClusterState, target: Target): ReturnType<ClusterState['get']> {
  const kind = AnyKind.safeParse(target.kind).data;
  if (kind === undefined) return getCustomWorkload(clusterState, target);
  return clusterState.get({ kind, namespace: target.namespace, name: target.name });
}
