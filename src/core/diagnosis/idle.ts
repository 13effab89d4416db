// A resource that works only now and then publishes no metrics in between, which some monitors report as an alert.

import { findResourceType } from '../../contracts/aws/resource-types/registry.ts';
import type { SignalRole } from '../../contracts/aws/resource-types/resource-type.ts';
import { type Instant, parseInstant, secondsBetween } from '../../contracts/common/time.ts';
import type { IdleResource } from '../../contracts/diagnosis/diagnosis.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import { formatAwsRef } from '../../views/aws/resources.ts';
import { formatUtcMinute } from '../../views/common/time.ts';
import { findDataEnd } from '../evidence/aws/metrics.ts';
import { type AwsView, findAwsView } from '../evidence/aws/view.ts';
import { readCronJob } from '../evidence/cluster/batch/runs.ts';
import { parseSchedule, wasDue } from '../evidence/cluster/batch/schedule.ts';
import { toTarget } from '../evidence/finding.ts';
import { toTargetKey } from '../evidence/format.ts';
import { getRange } from './aws/reads.ts';
import type { Graph } from './graph/graph.ts';
import type { Alerting } from './symptoms.ts';

/**
 * Finds the resource whose alerts only miss the data that it does not publish between two runs. That needs evidence of
 * health: its last run is known to have succeeded. Call it only if the diagnosis has no finding.
 */
export function findIdleResource(graph: Graph, { firing, subjects, objects }: Alerting): IdleResource | undefined {
  const { record, evidenceGaps } = graph;
  const lacksOnlyData = firing.length > 0 && firing.every(({ condition }) => condition === 'no-data');
  const isRead = subjects.length === 1 && subjects[0]?.notExamined === undefined && evidenceGaps.length === 0;
  if (!lacksOnlyData || !isRead) return undefined;
  const [object, another] = objects;
  if (object !== undefined) return another ? undefined : describeIdleCronJob(object, record.at);
  const view = record.aws && findAwsView(record, record.aws.subject);
  return view && describeIdleAwsResource(view);
}

function describeIdleCronJob(object: KubeObject, at: Instant): IdleResource | undefined {
  const { spec, status } = (object.kind === 'CronJob' && readCronJob(object)) || {};
  const [startedAt, succeededAt] = [status?.lastScheduleTime, status?.lastSuccessfulTime].map(parseInstant);
  const schedule = spec && !spec.suspend ? parseSchedule(spec.schedule) : undefined;
  if (!schedule || !startedAt || !succeededAt || succeededAt < startedAt) return undefined;
  if (wasDue(schedule, succeededAt, at, 1)) return undefined;
  const target = toTarget(object);
  const message = `Its last run succeeded at ${formatUtcMinute(succeededAt)}, and its schedule is "${spec?.schedule}"`;
  return { object: target, evidence: { from: toTargetKey(target), message } };
}

/** Something that has worked in more of the minutes up to its last run has stopped, and is not idle. */
const maxActiveShare = 0.25;
const failureRoles: readonly SignalRole[] = ['errors', 'throttles', 'backlog'];

function describeIdleAwsResource(view: AwsView): IdleResource | undefined {
  const { ref, metrics, logs, evidence, at } = view;
  const signals = Object.entries(findResourceType(ref.kind)?.signals ?? {});
  const listNames = (...roles: SignalRole[]) =>
    signals.flatMap(([name, { role }]) => (roles.includes(role) ? name : []));
  const [traffic = ''] = listNames('traffic');
  const runs = (metrics[traffic] ?? []).filter(({ value }) => value > 0);
  const lastAt = runs.at(-1)?.at;
  if (lastAt === undefined || findDataEnd(runs.slice(-1), at) === undefined || logs.length > 0) return undefined;
  const minutes = secondsBetween(getRange('metrics', at).from, lastAt) / 60;
  const hasFailures = listNames(...failureRoles).some((name) => metrics[name]?.some(({ value }) => value > 0));
  // A metric without a datapoint does not show that nothing failed.
  const isMeasured = listNames('errors').some((name) => metrics[name]?.some((point) => point.at === lastAt));
  if (runs.length > maxActiveShare * minutes || hasFailures || !isMeasured) return undefined;
  const message = `It last ran at ${formatUtcMinute(lastAt)}, without an error`;
  return { object: evidence.subject, evidence: { from: `metrics of ${formatAwsRef(ref)}`, message } };
}
