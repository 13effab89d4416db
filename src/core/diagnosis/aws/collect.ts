import type { Alert } from '../../../contracts/alerts/alert.ts';
import type { AwsEvidence, AwsResourceEvidence } from '../../../contracts/aws/evidence.ts';
import { logGroup, metricSource } from '../../../contracts/aws/resource-types/cloudwatch.ts';
import type { AwsRef } from '../../../contracts/aws/resources.ts';
import type { Resource } from '../../../contracts/common/resource.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';
import { formatAwsLocation } from '../../../views/common/resource.ts';
import type { Aws } from '../../platform/ports/aws.ts';
import { findAwsClients } from './clients.ts';
import { type Collection, collectResources } from './collect-resources.ts';
import { findAlarmWorkload } from './locate/alarms.ts';
import { locateResource } from './locate/locate.ts';
import type { Match } from './locate/search.ts';
import { readCountedLines } from './logs.ts';
import { collectMetricSource } from './metrics.ts';
import { attempt, type Reading } from './reads.ts';
import { collectBackends } from './targets.ts';

/** What to collect evidence about. */
export interface AwsCollectOptions extends Pick<Collection, 'isForRelease' | 'withCalls' | 'settled'> {
  resource: Resource;
  at: Instant;
  /** Identifies the reads in CloudTrail. */
  session: string;
  /** Given for an investigation, which looks the resource up and also reads their alarms, logs and CloudTrail. Plans depend on none of those. */
  alerts?: readonly Alert[];
  /** Other resources of the same account and Region to read. */
  others?: readonly AwsRef[];
}

/** Reads an AWS resource and its related resources. Whatever cannot be read becomes an evidence gap. */
export async function collectAwsState(aws: Aws, options: AwsCollectOptions): Promise<ClusterStateRecord> {
  const { resource, at } = options;
  const evidence = createAwsEvidence(aws, resource);
  const location = await attempt(evidence, 'AWS lookup', locateResource(aws, evidence, options));
  if (location !== undefined) {
    const { search, matches } = location;
    const collection = {
      ...options,
      account: search.account,
      evidence,
      redactionKey: await aws.getRedactionKey?.(),
      seen: new Set<string>(),
      alertMetrics: new Map([...groupByLabel(matches)].map(([label, group]) => [label, listMetrics(group)])),
    };
    await collectMatches(collection, matches);
    await collectBackends(collection);
    const roots = options.alerts ? matches.map(({ ref }) => ref) : [];
    await collectResources(collection, await findAwsClients(collection, roots));
  }
  const notExamined = location === undefined ? evidence.gaps.at(-1)?.reason : undefined;
  const source = formatAwsLocation(evidence.subject) ?? 'AWS';
  return {
    schema: 'mendgate.cluster-state/1',
    source,
    at,
    reads: [],
    aws: evidence,
    ...(notExamined && { notExamined }),
  };
}

/** Creates evidence in which nothing has been read yet. */
export const createAwsEvidence = ({ actions }: Aws, subject: Resource): AwsEvidence => ({
  subject,
  alertMetrics: [],
  alarms: [],
  resources: [],
  gaps: [],
  enabledActions: [...actions],
});

/** Whether a service can describe the resource. The others are known only by what an alert has led to. */
export const isDescribable = ({ kind }: AwsRef): boolean => kind !== logGroup.kind && kind !== metricSource.kind;

const groupByLabel = (matches: readonly Match[]) => Map.groupBy(matches, ({ ref }) => formatAwsRef(ref));

const listMetrics = (matches: readonly Match[]) => matches.flatMap(({ metric }) => metric ?? []);

async function collectMatches(collection: Collection & AwsCollectOptions, matches: readonly Match[]) {
  const { evidence, others = [], alerts } = collection;
  await collectResources(collection, [...matches.map(({ ref }) => ref), ...others].filter(isDescribable));
  if (alerts) await addAlertEvidence(collection, matches);
  const isSubject = ({ ref }: AwsResourceEvidence) => formatAwsRef(ref) === formatAwsRef(evidence.subject);
  evidence.resources.sort((a, b) => Number(isSubject(b)) - Number(isSubject(a)));
  if (matches.length > 0 || evidence.alarms.some(findAlarmWorkload)) return;
  evidence.gaps.push({
    source: formatAwsRef(evidence.subject),
    reason: evidence.alarms[0]?.children
      ? 'no firing child alarm leads to a resource'
      : 'no metric of it could be read',
  });
}

/** Adds the resources that no service describes, and the lines that the alerts have counted. */
export async function addAlertEvidence(reading: Reading, matches: readonly Match[]): Promise<void> {
  const { resources } = reading.evidence;
  const find = (label: string) => resources.find(({ ref }) => formatAwsRef(ref) === label);
  // The lines of a writer that could not be read are still those of their log group.
  const readable = matches.map((match) =>
    match.logSource && !find(formatAwsRef(match.ref))
      ? { ...match, ref: { kind: logGroup.kind, name: match.logSource.group } }
      : match,
  );
  for (const [label, group] of groupByLabel(readable)) {
    const ref = group[0]?.ref;
    if (ref && !isDescribable(ref) && !find(label))
      resources.push(await collectMetricSource(reading, ref, listMetrics(group), 'alerting'));
    const [resource, sources] = [find(label), group.flatMap(({ logSource }) => logSource ?? [])];
    if (resource === undefined || sources.length === 0) continue;
    const logSources = [...resource.logSources, ...sources];
    Object.assign(resource, { logSources }, await readCountedLines(reading, sources));
  }
}
