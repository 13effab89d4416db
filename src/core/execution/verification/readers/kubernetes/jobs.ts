// Measures the runs of the Jobs and CronJobs that failed before a fix.

import * as z from 'zod';
import type { Resource } from '../../../../../contracts/common/resource.ts';
import type { KubeObject } from '../../../../../contracts/kubernetes/core.ts';
import { type Plan, Target } from '../../../../../contracts/remediation/plan.ts';
import type { Indicator } from '../../../../../contracts/remediation/verification.ts';
import { formatResource } from '../../../../../views/common/resource.ts';
import { getController } from '../../../../evidence/cluster/workloads/ownership.ts';
import { toTarget } from '../../../../evidence/finding.ts';
import { toTargetKey } from '../../../../evidence/format.ts';
import { parsePods } from '../../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../../evidence/types.ts';
import { isSameObject } from '../../../executors/kubernetes/client.ts';
import { isBad, isConclusive, selectBefore } from '../../timeline.ts';
import {
  type Definition,
  type FixRound,
  findIndicator,
  inspect,
  recordSample,
  type Sample,
  toUnreadable,
} from '../round.ts';
import { dedupe } from '../workloads.ts';
import { findObject } from './cause.ts';
import { getCondition } from './objects.ts';
import { findDeletion, findPlannedValue, isCreated, listAffected } from './subjects.ts';
import { describeStartError, isSince } from './workload.ts';

const maxMeasured = 5;

/** The batch work of an incident before its fix. */
export const Batch = z.strictObject({
  /** The CronJobs and Jobs whose work did not get done. */
  failing: z.array(Target),
  /** The Jobs that had failed for good, and their CronJobs. Their status, findings and alerts outlast a right fix. */
  outdated: z.array(Target),
});
type Batch = z.infer<typeof Batch>;

const hasCondition = (job: KubeObject, type: 'Complete' | 'Failed') => getCondition(job, type)?.status === 'True';
const isFinished = (job: KubeObject): boolean => hasCondition(job, 'Complete') || hasCondition(job, 'Failed');

/** A run stands for its CronJob, if it has one. */
function toSeries(object: KubeObject): Target {
  const owner = getController(object);
  return { ...toTarget(object), ...(owner?.kind === 'CronJob' && { kind: owner.kind, name: owner.name }) };
}

/** Finds the batch work among the objects that a plan or its alerts are about. */
export function captureBatch(plan: Plan, cluster: ClusterState, objects: readonly Resource[]): Batch {
  const blamed = [...plan.preconditions.map(({ object }) => object), ...listAffected(plan)];
  const [failing, outdated]: [Target[], Target[]] = [[], []];
  for (const candidate of objects.filter(({ kind }) => kind === 'Job' || kind === 'CronJob')) {
    const found = findObject(cluster, candidate);
    const isEnded = findDeletion(plan, candidate) || findPlannedValue(plan, candidate, '/spec/suspend') === true;
    if (found.is !== 'found' || isEnded) continue;
    const [object, series] = [toTarget(found.object), toSeries(found.object)];
    const runs = object.kind === 'Job' ? [found.object] : listRuns(plan, cluster, object);
    const last = Array.isArray(runs) ? runs.findLast(isFinished) : undefined;
    const hasFailed = last !== undefined && hasCondition(last, 'Failed');
    if (hasFailed) outdated.push(toTarget(last), series);
    if (hasFailed || blamed.some((item) => isSameObject(item, object))) failing.push(series);
  }
  return { failing: dedupe(failing).slice(0, maxMeasured), outdated: dedupe(outdated) };
}

const BatchBaseline = z.object({ batch: Batch });

const getId = (series: Target): string => `runs ${toTargetKey(series)}`;
const getBatch = ({ baseline }: FixRound): Batch | undefined => BatchBaseline.safeParse(baseline).data?.batch;

/** Whether an object's status, findings and alerts are about a run that had failed before the fix. */
export const isOutdated = (round: FixRound, resource: Resource | undefined): boolean =>
  resource !== undefined && (getBatch(round)?.outdated ?? []).some((item) => isSameObject(item, resource));

/** Lists the runs of a CronJob, or a Job and those that the plan creates in its place, oldest first. */
function listRuns(plan: Plan, cluster: ClusterState, series: Target): KubeObject[] | { reason: string } {
  const jobs = cluster.list('Job', series.namespace);
  if (jobs.is === 'unknown') return jobs;
  const isRun = (job: KubeObject) => isSameObject(series, toSeries(job)) || isCreated(plan, toTarget(job));
  const getTime = ({ metadata }: KubeObject) => Date.parse(metadata.creationTimestamp ?? '') || 0;
  return jobs.objects.filter(isRun).sort((a, b) => getTime(a) - getTime(b));
}

/** Measures each failing CronJob or Job by its latest run since the fix. */
export async function readJobs(round: FixRound): Promise<Indicator[]> {
  const indicators: Indicator[] = [];
  const otherWork = round.indicators.find(
    ({ isWork, reader, measurements }) => isWork && reader !== round.reader && selectBefore(measurements).some(isBad),
  );
  for (const resource of getBatch(round)?.failing ?? []) {
    const name = `the runs of ${formatResource(resource)}`;
    const common = { id: getId(resource), name, resource };
    const sample: Sample | undefined = round.isBeforeFix
      ? { is: 'bad', message: `${formatResource(resource)} did not complete` }
      : await inspect(round, resource, (cluster) => measureRuns(round, cluster, resource));
    if (sample === undefined) continue;
    // The next run may be a day away. Waiting for it is no failure, and must not withhold what other work confirms.
    const definition: Definition =
      sample.is === 'pending'
        ? { ...common, kind: 'trend', outrankedBy: otherWork?.id }
        : { ...common, kind: 'check', isWork: true };
    indicators.push(recordSample(round, definition, sample));
  }
  return indicators;
}

/** Returns undefined for a Job that has failed for good, if nothing runs in its place. */
function measureRuns(round: FixRound, cluster: ClusterState, series: Target): Sample | undefined {
  const all = listRuns(round.proposal.plan, cluster, series);
  if (!Array.isArray(all)) return toUnreadable(all.reason);
  const isNew = (job: KubeObject) => isSince(job.metadata.creationTimestamp, round.startedAt);
  // An earlier run may have used up its retries before the fix, so only its success says something.
  const runs = all.filter(
    (job) =>
      isNew(job) || !isFinished(job) || isSince(getCondition(job, 'Complete')?.lastTransitionTime, round.startedAt),
  );
  const last = runs.findLast(isFinished);
  if (last !== undefined && hasCondition(last, 'Complete')) return { is: 'good' };
  const failure = last
    ? `Job ${last.metadata.name} failed: ${getCondition(last, 'Failed')?.reason ?? 'no reason was reported'}`
    : findStartError(cluster, runs.filter(isNew), series);
  if (failure !== undefined) return { is: 'bad', message: failure };
  // A finished run can be deleted at once.
  const previous = findIndicator(round, getId(series))?.measurements.at(-1);
  if (previous !== undefined && previous.from >= 0 && isConclusive(previous) && runs.length === 0)
    return { is: previous.is, message: previous.message, omitsName: previous.omitsName };
  if (series.kind === 'Job' && runs.length === 0) return undefined;
  return { is: 'pending', message: `${formatResource(series)} has not completed a run since the fix` };
}

/** A run whose pod cannot start never fails by itself. */
function findStartError(cluster: ClusterState, runs: readonly KubeObject[], { namespace }: Target): string | undefined {
  const pods = cluster.list('Pod', namespace);
  return parsePods(pods.is === 'found' ? pods.objects : [])
    .valid.filter((pod) => runs.some(({ metadata }) => metadata.name === getController(pod)?.name))
    .map(describeStartError)
    .find((error) => error !== undefined);
}
