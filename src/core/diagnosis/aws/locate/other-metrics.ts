// Metrics that no type of resource describes, such as those of other services and of applications.

import type { AwsMetric } from '../../../../contracts/aws/evidence.ts';
import { metricSource } from '../../../../contracts/aws/resource-types/cloudwatch.ts';
import { awsResourceTypes } from '../../../../contracts/aws/resource-types/registry.ts';
import { awsKinds } from '../../../../contracts/aws/resources.ts';
import { formatAwsRef } from '../../../../views/aws/resources.ts';
import { foldName } from '../../../alerts/labels.ts';
import { formatDimensions } from '../../../evidence/aws/metrics.ts';
import { attempt, sanitize } from '../reads.ts';
import { listDimensionTags, selectInScope } from './scope.ts';
import { formatNames, type Match, matchesTag, type Search } from './search.ts';

/** The types that run an application's code, and so can publish any metric. */
const computeKinds: readonly string[] = [awsKinds.function, awsKinds.service];

/** Returns the resource that stands for whatever publishes a metric. */
export const toMetricSource = (metric: AwsMetric): Match => ({
  ref: { kind: metricSource.kind, namespace: metric.namespace, name: sanitize(formatDimensions(metric)) || 'all' },
  metric,
});

/**
 * Lists the resources that values name. A function or service is tried against all of them, and another type against
 * the one with the key of its own dimension.
 */
export async function findByValues(
  { account, evidence }: Search,
  values: readonly (readonly [key: string, value: string])[],
): Promise<Match[]> {
  const lookups = awsResourceTypes.map(async ({ kind, dimensions }) => {
    const isOwn = (key: string) => dimensions !== undefined && foldName(key) === foldName(dimensions.name);
    const names = values.filter(([key]) => computeKinds.includes(kind) || isOwn(key)).map(([, value]) => value);
    if (names.length === 0) return [];
    const { refs = [] } = (await attempt(evidence, `list of ${kind}`, account.list(kind))) ?? {};
    return refs.filter((ref) => names.some((name) => !name.includes('*') && matchesTag(name, ref.name)));
  });
  const named = (await Promise.all(lookups)).flat();
  const inParent = named.filter(({ namespace }) => values.some(([, value]) => value === namespace));
  return (inParent.length > 0 ? inParent : named).map((ref) => ({
    ref,
    assumption: `The alert is assumed to be about ${formatAwsRef(ref)}, because it has that name in it.`,
  }));
}

/** Finds the publisher of an application's metric, if its dimensions or its namespace name exactly one resource. */
export async function findPublisher(search: Search, { namespace, name, dimensions }: AwsMetric): Promise<Match[]> {
  const parts = namespace.split('/').map((part) => ['', part] as const);
  const named = await findByValues(search, [...Object.entries(dimensions), ...parts]);
  const select = selectInScope(search, named, listDimensionTags(dimensions), 'name');
  const matches = (await attempt(search.evidence, `metric ${name}`, select)) ?? [];
  if (matches.length <= 1) return matches;
  const names = formatNames(matches.map(({ ref }) => formatAwsRef(ref)));
  search.evidence.gaps.push({
    source: `metric ${name}`,
    reason: `several resources fit it (${names}). Check which one publishes it, and add an alarm on that`,
  });
  return [];
}
