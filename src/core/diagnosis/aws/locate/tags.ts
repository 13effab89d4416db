// Looks up what the tags of Datadog, or the labels of an exporter, say about an AWS resource.

import type { Alert } from '../../../../contracts/alerts/alert.ts';
import { Threshold } from '../../../../contracts/alerts/query.ts';
import type { AwsMetric } from '../../../../contracts/aws/evidence.ts';
import { metricSource } from '../../../../contracts/aws/resource-types/cloudwatch.ts';
import { findResourceType } from '../../../../contracts/aws/resource-types/registry.ts';
import type { AwsRef } from '../../../../contracts/aws/resources.ts';
import { MendgateError, rethrowPostponed } from '../../../../contracts/common/errors.ts';
import { formatAwsRef } from '../../../../views/aws/resources.ts';
import { foldName } from '../../../alerts/labels.ts';
import { isSameMetric } from '../../../evidence/aws/signals.ts';
import { type Comparison, type Member, selectAtFault } from './members.ts';
import { findByValues, toMetricSource } from './other-metrics.ts';
import { findByFamily, isFamily, listScopeTags, type ScopeTag, selectInScope } from './scope.ts';
import { findMetricResource, type Match, matchesRef, matchesTag, type Search } from './search.ts';

/** Whether an alert is about all resources that fit a pattern or have a metric, so that several can be at fault. */
export const isAboutMembers = ({ kind, name }: AwsRef): boolean =>
  kind === metricSource.kind ? name.startsWith('aws.') : name.includes('*');

/** Lists the resources in one Region that an alert can be about. */
export async function followTags(search: Search, named: AwsRef, alert: Alert): Promise<Match[]> {
  const { labels } = alert;
  const isTyped = named.kind !== metricSource.kind;
  const tags = listScopeTags(alert);
  if (!isAboutMembers(named)) {
    const matches = await (isTyped ? findByName(search, named) : findByValues(search, [['', named.name]]));
    return isTyped && isComplete(named) ? matches : selectInScope(search, matches, tags, 'name');
  }
  if (isTyped && tags.some(isFamily)) return findByFamily(search, named, tags);
  const all = await (isTyped ? listMembers(search, named, labels) : listMetricSources(search, named.name, labels));
  const isDimension = ({ key, values }: ScopeTag) =>
    !values.join().includes('*') &&
    all.every(({ metric }) => Object.keys(metric.dimensions).map(foldName).includes(foldName(key)));
  // A dimension names a resource of an unknown type in full.
  const members = await selectInScope(
    search,
    all,
    !isTyped && tags.some(isDimension) ? tags.filter(isDimension) : tags,
    'group',
  );
  const atFault = await selectAtFault(search, members, readComparison(labels, members));
  if (atFault.length > 0 || members.length === 0) return atFault;
  throw new MendgateError(
    'Unprocessable',
    `the alert names no single resource, and ${labels.metric} stands out in none`,
    `Group the monitor by ${findResourceType(named.kind)?.dimensions?.name.toLowerCase() ?? 'resource'}.`,
  );
}

/** Whether a name has all the parts that identify a resource in its Region. */
const isComplete = ({ kind, namespace }: AwsRef): boolean =>
  namespace !== undefined || !findResourceType(kind)?.dimensions?.parent;

/** The threshold of a monitor is that of the members only if its query is their metric, without a formula. */
function readComparison({ query = '', metric = '' }: Alert['labels'], members: readonly Member[]): Comparison {
  const [, operator, value] = /([<>]=?) ?(-?[\d.]+) ?$/.exec(query.replace(/\s+/g, ' ')) ?? [];
  const threshold = Threshold.safeParse({ operator, value: Number(value) }).data;
  const isPlain = /^\w+\(\w+\):\w+:[\w.]+\{[^{}]*\}(?: ?by ?\{[^{}]*\})?(?:\.\w+\([^()]*\))* ?[<>]/.test(query);
  const isOwn = members.every((member) => isSameMetric(metric, member.metric.name));
  return isPlain && isOwn ? { ...threshold } : { operator: threshold?.operator };
}

async function findByName({ account }: Search, named: AwsRef): Promise<Match[]> {
  const [listed] = await Promise.allSettled([account.list(named.kind)]);
  if (listed.status === 'rejected') rethrowPostponed(listed.reason);
  const { refs = [], isPartial = true } = listed.status === 'fulfilled' ? listed.value : {};
  const matches = refs.filter((ref) => matchesRef(named, ref));
  if (!isPartial) return matches.map((ref) => ({ ref }));
  if (matches.length === 0 && isComplete(named) && (await account.describe(named))) return [{ ref: named }];
  if (listed.status === 'rejected') throw listed.reason;
  return matches.map((ref) => ({
    ref,
    assumption: 'There are too many resources to check that no other has the name.',
  }));
}

/** Datadog has some metrics that CloudWatch lacks. The signals of the type then stand in for them. */
async function listMembers({ account }: Search, named: AwsRef, { metric = '' }: Alert['labels']): Promise<Member[]> {
  const { namespaces = [], signals = {} } = findResourceType(named.kind) ?? {};
  const namespace = namespaces.find((item) => foldName(metric).startsWith(foldName(item))) ?? namespaces[0];
  const name = Object.keys(signals).find((signal) => isSameMetric(metric, signal));
  const members = (await account.listMetrics({ namespace, name })).flatMap((series) => {
    const ref = findMetricResource(series);
    return ref && ref.name !== '*' && matchesRef(named, ref) ? { ref, metric: series } : [];
  });
  const own = members.filter((member) => isSameMetric(metric, member.metric.name));
  return own.length > 0 ? own : members.filter((member) => Object.hasOwn(signals, member.metric.name));
}

/** Lists the series of a metric, such as `aws.kinesis.incoming_records`, that have most of the tags as dimensions. */
async function listMetricSources(search: Search, metric: string, labels: Alert['labels']): Promise<Member[]> {
  const tags = new Map(Object.entries(labels).map(([key, value]) => [foldName(key), value]));
  const scored = (await listServiceMetrics(search, metric)).flatMap((series) => {
    const tagged = Object.entries(series.dimensions).filter(([key]) => tags.has(foldName(key)));
    if (!tagged.every(([key, value]) => matchesTag(tags.get(foldName(key)) ?? '', value))) return [];
    const hasOnlyTagged = tagged.length > 0 && tagged.length === Object.keys(series.dimensions).length;
    return { series, score: 4 * tagged.length + 2 * Number(hasOnlyTagged) + Number(isSameMetric(metric, series.name)) };
  });
  const best = Math.max(...scored.map(({ score }) => score));
  return scored
    .filter(({ score }) => score === best)
    .map(({ series }) => ({ ...toMetricSource(series), metric: series }));
}

/** Datadog drops the case of a namespace. If neither usual spelling has metrics, the name of the metric leads to it. */
async function listServiceMetrics({ account }: Search, metric: string): Promise<AwsMetric[]> {
  const [, service = '', name = ''] = metric.split('.');
  const capitalize = (text: string) => text.replace(/(?:^|_)(.)/g, (_, letter: string) => letter.toUpperCase());
  const spellings = [capitalize(service), service.toUpperCase()].map((item) => ({ namespace: `AWS/${item}` }));
  for (const filter of [...spellings, { name: capitalize(name) }, {}]) {
    const listed = await account.listMetrics(filter);
    const own = listed.filter(({ namespace }) => foldName(namespace) === foldName(`aws${service}`));
    if (own.length > 0) return own;
  }
  return [];
}

/** Whether a resource is the one that tags name in full, apart from Datadog's spelling. */
export const isNamedInFull = (named: AwsRef, ref: AwsRef): boolean =>
  !formatAwsRef(named).includes('*') && matchesTag(formatAwsRef(named), formatAwsRef(ref));
