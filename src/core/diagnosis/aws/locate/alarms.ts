// Follows CloudWatch alarms to the resources of all their metrics.

import type { Alert } from '../../../../contracts/alerts/alert.ts';
import type { AwsAlarm, AwsEvidence, AwsMetric } from '../../../../contracts/aws/evidence.ts';
import { findResourceType } from '../../../../contracts/aws/resource-types/registry.ts';
import { alarmKind } from '../../../../contracts/aws/resources.ts';
import { isApplicationResource, type Resource } from '../../../../contracts/common/resource.ts';
import { formatAwsRef } from '../../../../views/aws/resources.ts';
import { extractAlarmContext } from '../../../alerts/sources/cloudwatch/dimensions.ts';
import { redactJson } from '../../../platform/common/redaction.ts';
import { attempt, getRange, reportOmitted, sanitize } from '../reads.ts';
import { followLogMetric } from './log-metrics.ts';
import { type Comparison, selectAtFault } from './members.ts';
import { findPublisher, toMetricSource } from './other-metrics.ts';
import { findByFamily, listDimensionTags } from './scope.ts';
import { findMetricResource, type Match, type Search } from './search.ts';

const limits = { alarms: 10, metrics: 10 };

/** Adds the alerts' alarms and their firing children to the evidence. Without alerts, the subject if it is an alarm. */
export async function collectAlarms({ account, at }: Search, evidence: AwsEvidence, alerts: readonly Alert[]) {
  const { subject } = evidence;
  const alarms = alerts.flatMap(({ alarm }) => alarm ?? []);
  // A monitoring account's alarm can have the same name as an alarm in the resource's account.
  const local = alarms.filter((alarm) => alarm.account === subject.account && alarm.region === subject.region);
  const names = new Set(local.map(({ name }) => name));
  if (subject.kind === alarmKind && alerts.length === 0) names.add(subject.name);
  // The iterator also visits the children that the loop adds.
  for (const name of names) {
    if ([...names].indexOf(name) === limits.alarms) break;
    const alarm = await attempt(evidence, `alarm ${name}`, account.readAlarm(name, getRange('metrics', at)));
    if (alarm === undefined) continue;
    evidence.alarms.push({
      ...alarm,
      metric: redactJson(alarm.metric),
      condition: sanitize(alarm.condition),
      sources: redactJson(alarm.sources ?? []),
    });
    for (const child of alarm.children ?? []) names.add(child);
  }
  reportOmitted(evidence, 'alarms', names.size - limits.alarms);
}

/** Finds the resources behind the metrics of the alarms that were read, and of those that only an alert states. */
export async function followAlarms(search: Search, { alarms, subject }: AwsEvidence, alerts: readonly Alert[]) {
  const read = alarms
    .filter((alarm) => !findAlarmWorkload(alarm))
    .flatMap(({ sources = [], metric }) =>
      sources.map(({ name = '', ...source }) => ({
        metric: { ...source, name },
        comparison: { ...metric?.threshold, ...(sources.length > 1 && { value: undefined }) },
      })),
    );
  const stated = alerts.flatMap(({ alarm }) =>
    alarm &&
    (alarm.metricAccount ?? alarm.account) === subject.account &&
    !alarms.some(({ name, sources }) => name === alarm.name && sources?.length)
      ? alarm.metrics.map((metric) => ({ metric, comparison: {} }))
      : [],
  );
  const inputs = [...read, ...stated].slice(0, limits.metrics);
  return (await Promise.all(inputs.map(({ metric, comparison }) => followMetric(search, metric, comparison)))).flat();
}

async function followMetric(search: Search, metric: AwsMetric, comparison: Comparison): Promise<Match[]> {
  const ref = findMetricResource(metric);
  if (ref !== undefined && ref.name !== '*') return [{ ref, metric }];
  const parent = ref && findResourceType(ref.kind)?.dimensions?.parent;
  // The members' own series lack any other dimension, so they cannot be limited to it.
  if (ref !== undefined && Object.keys(metric.dimensions).every((name) => name === parent)) {
    const members = await attempt(search.evidence, formatAwsRef(ref), findMembers(search, metric, comparison));
    return members?.length ? members : [toMetricSource(metric)];
  }
  if (ref !== undefined && metric.dimensions.TaskDefinitionFamily !== undefined) {
    const find = findByFamily(search, ref, listDimensionTags(metric.dimensions));
    const services = (await attempt(search.evidence, formatAwsRef(ref), find)) ?? [];
    return [...services, toMetricSource(metric)];
  }
  // Only AWS publishes in these namespaces, and a stream or bucket has nothing to do with a function of its name.
  if (metric.namespace.startsWith('AWS/')) return [toMetricSource(metric)];
  const writers = await followLogMetric(search, metric);
  return writers.length > 0 ? writers : [...(await findPublisher(search, metric)), toMetricSource(metric)];
}

async function findMembers(search: Search, metric: AwsMetric, comparison: Comparison): Promise<Match[]> {
  const members = (await search.account.listMetrics(metric)).flatMap((series) => {
    const ref = findMetricResource(series);
    return ref && ref.name !== '*' ? { ref, metric: { ...series, statistic: metric.statistic } } : [];
  });
  return selectAtFault(search, members, comparison);
}

/** Returns the workload and the cluster that the metrics of an alarm name, if they name both. */
export function findAlarmWorkload({ sources = [] }: AwsAlarm): { cluster: string; object: Resource } | undefined {
  const metrics = sources.map((metric) => ({ metricStat: { metric } }));
  const { cluster, spansClusters, resource } = extractAlarmContext({ name: '' }, metrics, {
    tags: {},
    description: '',
  });
  const isWorkload = resource?.namespace !== undefined && isApplicationResource(resource);
  return cluster !== undefined && !spansClusters && isWorkload ? { cluster, object: resource } : undefined;
}
