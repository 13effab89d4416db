// Follows a metric that a log filter publishes to its lines and their writer.

import type { AwsLogSource, AwsMetric } from '../../../../contracts/aws/evidence.ts';
import { logGroup } from '../../../../contracts/aws/resource-types/cloudwatch.ts';
import { awsResourceTypes } from '../../../../contracts/aws/resource-types/registry.ts';
import { awsKinds } from '../../../../contracts/aws/resources.ts';
import { findLoggingCluster } from '../../../../shared/aws/container-logs.ts';
import { formatAwsRef } from '../../../../views/aws/resources.ts';
import { attempt, reportOmitted } from '../reads.ts';
import type { Match, Search } from './search.ts';

const limits = { filters: 3, writers: 8 };

type GroupMatch = Match & { logSource: AwsLogSource };

/** Finds the log groups whose filters publish a metric. */
export async function findLogGroups({ account, evidence }: Search, metric: AwsMetric): Promise<GroupMatch[]> {
  const source = `filters of metric ${metric.name}`;
  const filters = (await attempt(evidence, source, account.listMetricFilters(metric))) ?? [];
  reportOmitted(evidence, source, filters.length - limits.filters);
  return filters
    .slice(0, limits.filters)
    .map((logSource) => ({ ref: { kind: logGroup.kind, name: logSource.group }, logSource, metric }));
}

/** Finds what writes the lines behind a metric. The result is empty if no filter publishes it. */
export async function followLogMetric(search: Search, metric: AwsMetric): Promise<Match[]> {
  const groups = await findLogGroups(search, metric);
  return (await Promise.all(groups.map((group) => findWriters(search, group)))).flat();
}

async function findWriters({ account, evidence }: Search, match: GroupMatch): Promise<Match[]> {
  const { group } = match.logSource;
  for (const type of awsResourceTypes) {
    const name = type.logGroup?.exec(group)?.groups?.name;
    if (name !== undefined) return [{ ...match, ref: { kind: type.kind, name } }];
  }
  if (findLoggingCluster(group) !== undefined) return [match];
  // Only its task definition says where a service logs.
  const read = account.listWorkloads(awsKinds.service, group);
  const { workloads = [], isPartial } = (await attempt(evidence, `writers of log group ${group}`, read)) ?? {};
  const writers = workloads
    .filter(({ logSources }) => logSources.some((source) => source.group === group))
    .slice(0, limits.writers)
    .map(({ ref }) => ({ ...match, ref }));
  if (writers.length === 1 && !isPartial) return writers;
  const names = writers.map(({ ref }) => formatAwsRef(ref)).join(' and ');
  const assumption = `The lines in log group ${group} are assumed to be from ${names}, but it can have other writers.`;
  // The lines of a shared group stay with the group, because the filter counts those of all writers.
  return writers.length === 1
    ? writers.map((writer) => ({ ...writer, assumption }))
    : [match, ...writers.map(({ ref }) => ({ ref, assumption }))];
}
