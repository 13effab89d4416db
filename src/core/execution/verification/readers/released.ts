// Measures the state of what was released, and that of the workloads which it depends on.

import { isAwsResource } from '../../../../contracts/common/resource.ts';
import type { Indicator } from '../../../../contracts/remediation/verification.ts';
import { formatResource } from '../../../../views/common/resource.ts';
import { findAwsView, isViewOf } from '../../../evidence/aws/view.ts';
import { findPodProblem } from '../../../evidence/cluster/pods/health.ts';
import { isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import { toTargetKey } from '../../../evidence/format.ts';
import type { MeasuredRelease } from '../context.ts';
import { addMeasurements, selectBefore } from '../timeline.ts';
import { readResource } from './aws/targets.ts';
import { readRestarts } from './kubernetes/restarts.ts';
import { getRolloutStatus } from './kubernetes/rollout.ts';
import { checkWorkload, isSince } from './kubernetes/workload.ts';
import { type Definition, findIndicator, inspect, type Round, recordSample } from './round.ts';
import { recordState, type TargetReading, type TargetState } from './target-state.ts';
import { isChronic, listCalled, listReadyPods } from './workloads.ts';

/** `hasWorkingPredecessor` is set while pods or tasks from before the release still serve. */
interface ReleasedState {
  state: TargetState;
  hasWorkingPredecessor: boolean;
}

const maxDependencies = 8;

/** Reads how far a release has rolled out. Its earlier health comes from the history, or from what it has not replaced. */
export async function readReleased(round: Round): Promise<TargetReading | undefined> {
  const { release } = round.subject;
  if (release === undefined || round.isBeforeFix) return undefined;
  const { resource } = release;
  const { state, hasWorkingPredecessor } = await (isAwsResource(resource) ? readOnAws : readInCluster)(round, release);
  const id = `health ${toTargetKey(resource)}`;
  const indicator = recordState(
    round,
    { id, name: `the health of ${formatResource(resource)}`, resource, kind: 'availability' },
    state,
  );
  const wasHealthy = hasWorkingPredecessor || release.wasHealthy;
  const isKnown = selectBefore(indicator.measurements).length > 0;
  return {
    state,
    indicators: [isKnown || wasHealthy === undefined ? indicator : addEarlierHealth(indicator, wasHealthy)],
  };
}

const addEarlierHealth = (indicator: Indicator, wasHealthy: boolean): Indicator => ({
  ...indicator,
  measurements: addMeasurements(indicator.measurements, [{ from: -1, to: 0, is: wasHealthy ? 'good' : 'bad' }]),
});

async function readInCluster(
  round: Round,
  { resource, at, startedAt, rollsOut, verdict }: MeasuredRelease,
): Promise<ReleasedState> {
  const { state, hasWorkingPredecessor } = await inspect(round, resource, (clusterState, view) => ({
    state: checkWorkload({
      clusterState,
      target: resource,
      // A release may also mean to run fewer pods.
      baseline: { desired: Math.min(1, view?.object.spec.replicas ?? 1), readyEndpoints: 0 },
      revalidation: undefined,
      startedAt,
      hasNewRevision: rollsOut,
      // Many applications restart while they wait for a dependency. After a verdict, an old crash must not count again.
      failsOnCrash: verdict === 'pending' && round.elapsedSeconds >= round.windowSeconds,
    }),
    hasWorkingPredecessor:
      view?.olderPods.some((pod) => isReady(pod) && !findPodProblem(pod, clusterState.at)) === true,
  }));
  // Pods that were ready before the release have had it since it was made.
  const isUnreplaced = state.is === 'passed' && !isSince(state.steadySince, startedAt);
  const restartPeriods = await readRestarts(round);
  return { state: { ...state, ...(isUnreplaced && { steadySince: at }), restartPeriods }, hasWorkingPredecessor };
}

async function readOnAws(round: Round, { resource, at }: MeasuredRelease): Promise<ReleasedState> {
  const record = await round.readAwsState();
  const view = findAwsView(record, resource);
  const earlier = isViewOf(view, 'service') ? view.state.deployments.slice(1) : [];
  const state = readResource(round, record, resource);
  return {
    // A function changes at once. A service does not say when its deployment ended.
    state: state.is === 'passed' && isViewOf(view, 'function') ? { ...state, steadySince: at } : state,
    hasWorkingPredecessor: earlier.some(({ running }) => running > 0),
  };
}

/** Returns a control for each workload that a released one depends on, once its pods have failed or it has none. */
export async function readDependencies(round: Round): Promise<Indicator[]> {
  const { release } = round.subject;
  if (release === undefined || isAwsResource(release.resource)) return [];
  const indicators: Indicator[] = [];
  for (const resource of (await listCalled(round, release.resource)).slice(0, maxDependencies)) {
    const isDown = await inspect(round, resource, (cluster, view) => {
      if (view === undefined) return getRolloutStatus(cluster, resource).is === 'found';
      return (listReadyPods(view).length === 0 || view.problems.length > 0) && !isChronic(round, view);
    });
    const name = `the dependency ${formatResource(resource)}`;
    const definition: Definition = {
      id: `dependency ${toTargetKey(resource)}`,
      name,
      resource,
      kind: 'availability',
      relation: 'control',
    };
    if (!isDown && findIndicator(round, definition.id) === undefined) continue;
    const sample = isDown
      ? ({ is: 'bad', omitsName: true, message: 'is not ready' } as const)
      : ({ is: 'good' } as const);
    indicators.push(addEarlierHealth(recordSample(round, definition, sample), true));
  }
  return indicators;
}
