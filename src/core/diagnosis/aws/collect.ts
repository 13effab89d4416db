import type { Alert } from '../../../contracts/alerts/alert.ts';
import type {
  AwsAlarm,
  AwsEvent,
  AwsEvidence,
  AwsResourceEvidence,
  TimeRange,
} from '../../../contracts/aws/evidence.ts';
import { AwsRef, alarmKind, awsKinds, formatAwsRef } from '../../../contracts/aws/resources.ts';
import { toMendgateError } from '../../../contracts/common/errors.ts';
import { formatAwsLocation, isApplicationResource, type Resource } from '../../../contracts/common/resource.ts';
import { normalizeLine } from '../../../contracts/common/text.ts';
import { addSeconds, type Instant, toMillis } from '../../../contracts/common/time.ts';
import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import type { EvidenceRef } from '../../../contracts/diagnosis/evidence.ts';
import { extractAlarmContext } from '../../alerts/sources/cloudwatch/dimensions.ts';
import { listMetricQueries } from '../../evidence/aws/metrics.ts';
import { listAlarmResources } from '../../evidence/aws/view.ts';
import { maskText } from '../../platform/common/masking.ts';
import { redactJson } from '../../platform/common/redaction.ts';
import type { Aws, AwsReader } from '../../platform/ports/aws.ts';
import { listSuspectGroups } from './target-groups.ts';

/** Limits on one collection. `resources` applies again behind a load balancer. The depth reaches from a dead-letter queue to the consumers of its sources. */
const awsLimits = { resources: 8, depth: 2, alarms: 10, logSources: 3, events: 40, messageLength: 600 };
const lookbackSeconds = { metrics: 3 * 3600, logs: 900, changes: 24 * 3600 };
const errorTerms = [
  'ERROR',
  'Error',
  'error',
  'FATAL',
  'PANIC',
  'panic',
  'Exception',
  'timed out',
  'timeout',
  'Too many',
];
const kindsWithLogs: readonly string[] = [awsKinds.database, awsKinds.service];

/** Returns the period for which one type of evidence is read. */
export const getRange = (type: keyof typeof lookbackSeconds, at: Instant): TimeRange => ({
  from: addSeconds(at, -lookbackSeconds[type]),
  to: at,
});

/** What to collect evidence about. */
export interface AwsCollectOptions {
  resource: Resource;
  at: Instant;
  /** Identifies the reads in CloudTrail. */
  session: string;
  /** Given for an investigation, which also reads their alarms, logs and CloudTrail. Plans depend on none of those. */
  alerts?: readonly Alert[];
  /** Other resources of the same account and Region to read. */
  others?: readonly AwsRef[];
}

interface Collection extends AwsCollectOptions {
  account: AwsReader;
  evidence: AwsEvidence;
  /** The resources that were requested, including those over the limit. */
  seen: Set<string>;
  /** The hostnames by which resources were found, by their label. */
  hosts?: ReadonlyMap<string, string>;
}

/** Reads an AWS resource and its related resources. Whatever cannot be read becomes an evidence gap. */
export async function collectAwsState(aws: Aws, options: AwsCollectOptions): Promise<ClusterStateRecord> {
  const { resource, at, session } = options;
  const evidence = createAwsEvidence(aws, resource);
  const account = await attempt(evidence, formatAwsRef(resource), aws.open(resource, 'reader', { session }));
  if (account !== undefined) {
    const collection = { ...options, account, evidence, seen: new Set<string>() };
    await collectAlarms(collection);
    await collectResources(collection, [...listRoots(evidence), ...(options.others ?? [])]);
    await collectResources(collection, await findBackends(collection));
  }
  const notExamined = account === undefined ? evidence.gaps[0]?.reason : undefined;
  const source = formatAwsLocation(resource) ?? 'AWS';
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

/** Awaits a read. If it fails, records an evidence gap with its remedy and returns undefined. */
export async function attempt<T>(
  { gaps }: Pick<AwsEvidence, 'gaps'>,
  source: string,
  read: Promise<T>,
  ref?: EvidenceRef,
): Promise<T | undefined> {
  try {
    return await read;
  } catch (error) {
    const { message, hint } = toMendgateError(error);
    gaps.push({ source, ...(ref && { ref }), reason: sanitize(`${message}. ${hint}`) });
    return undefined;
  }
}

/** More is redacted than kept, because a cut could separate a secret from what identifies it. */
const sanitize = (text: string): string =>
  normalizeLine(maskText(text.slice(0, 8 * awsLimits.messageLength)), awsLimits.messageLength);

/** Returns the newest events, redacted and shortened. */
export const sanitizeEvents = (events: readonly AwsEvent[] = []): AwsEvent[] =>
  events
    .toSorted((a, b) => toMillis(b.at) - toMillis(a.at))
    .slice(0, awsLimits.events)
    .map(({ at, message }) => ({ at, message: sanitize(message) }));

async function collectAlarms({ account, evidence, resource, at, alerts = [] }: Collection): Promise<void> {
  const alarms = alerts.flatMap(({ alarm }) => alarm ?? []);
  // A monitoring account's alarm can have the same name as an alarm in the resource's account.
  const local = alarms.filter((alarm) => alarm.account === resource.account && alarm.region === resource.region);
  const names = new Set(local.map(({ name }) => name));
  if (resource.kind === alarmKind && alerts.length === 0) names.add(resource.name);
  // The iterator also visits the children that the loop adds.
  for (const name of names) {
    if ([...names].indexOf(name) === awsLimits.alarms) break;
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
  reportOmitted(evidence, 'alarms', names.size - awsLimits.alarms);
  const stated = alerts.flatMap(listAlertMetrics);
  evidence.alertMetrics = [...new Set([...stated, ...evidence.alarms.flatMap(({ metricNames }) => metricNames)])];
}

/** Other monitoring systems name the metric in a label or the title. A user's request is about any problem. */
function listAlertMetrics({ source, alarm, labels, title }: Alert): string[] {
  if (alarm !== undefined) return alarm.metrics.map(({ name }) => name);
  return source === 'manual' ? [] : [sanitize(labels.metric ?? title)];
}

function reportOmitted({ gaps }: AwsEvidence, source: string, count: number): void {
  if (count > 0) gaps.push({ source, reason: `${count} more were not examined` });
}

/** Returns the subject or, for a composite alarm, the resources of its firing children. Records the others as gaps. */
function listRoots({ subject, alarms, gaps }: AwsEvidence): AwsRef[] {
  const ref = AwsRef.safeParse(subject).data;
  if (ref !== undefined) return [ref];
  const children = alarms.filter(({ name }) => alarms.some((parent) => parent.children?.includes(name)));
  const reason = 'Mendgate does not examine this type of resource';
  if (children.length === 0)
    gaps.push({
      source: formatAwsRef(subject),
      reason: alarms[0]?.children ? 'no firing child alarm was read' : reason,
    });
  for (const child of children)
    if (!child.children && listAlarmResources(child).length === 0 && !findAlarmWorkload(child))
      gaps.push({ source: `alarm ${child.name}`, reason });
  return children.flatMap(listAlarmResources);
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

/** Finds the ECS services behind the suspect target groups. The search is costly. */
async function findBackends({ account, evidence, resource, at }: Collection): Promise<AwsRef[]> {
  if (resource.kind === awsKinds.service) return [];
  const groups = listSuspectGroups(evidence, at).filter(({ state }) => state.createdFor === undefined);
  if (groups.length === 0) return [];
  const search = account.findServices(groups.map(({ state }) => state.arn));
  return (await attempt(evidence, 'services behind the load balancer', search)) ?? [];
}

/** Adds resources and their related ones to the evidence. */
export async function collectResources(collection: Collection, roots: AwsRef[]): Promise<void> {
  const { evidence, seen } = collection;
  const limit = seen.size + awsLimits.resources;
  let refs = roots;
  for (let depth = 0; depth <= awsLimits.depth; depth++) {
    const reads: Promise<AwsResourceEvidence | undefined>[] = [];
    for (const ref of refs) {
      const label = formatAwsRef(ref);
      if (seen.has(label)) continue;
      seen.add(label);
      if (seen.size <= limit) reads.push(attempt(evidence, label, collectResource(collection, ref, ref === roots[0])));
    }
    const found = (await Promise.all(reads)).filter((item) => item !== undefined);
    evidence.resources.push(...found);
    refs = found.flatMap(({ related }) => related);
  }
  reportOmitted(evidence, 'related resources', seen.size - limit);
}

async function collectResource(
  collection: Collection,
  ref: AwsRef,
  readsChanges: boolean,
): Promise<AwsResourceEvidence | undefined> {
  const { account, evidence, at, alerts } = collection;
  const label = formatAwsRef(ref);
  const description = await account.describe(ref);
  if (description === undefined) {
    if (label === formatAwsRef(evidence.subject)) evidence.absent = true;
    evidence.gaps.push({ source: label, reason: 'the resource does not exist' });
    return undefined;
  }
  const { state, events, related, gaps } = description;
  const host = collection.hosts?.get(label);
  if (host !== undefined && !('endpoints' in state && state.endpoints?.includes(host))) {
    const reason = `${host} is not its endpoint. Check the address; if it is in another account, Mendgate cannot read it`;
    evidence.gaps.push({ source: label, reason });
    return undefined;
  }
  const logSources = description.logSources.slice(0, awsLimits.logSources);
  evidence.gaps.push(...gaps.map(({ source, reason }) => ({ source, reason: sanitize(reason) })));
  const [metrics = {}, changes, logs] = await Promise.all([
    attempt(evidence, `metrics of ${label}`, readMetrics(collection, { ref, state })),
    // CloudTrail allows an account only two lookups per second.
    alerts && readsChanges
      ? attempt(evidence, `changes of ${label}`, account.listChanges(ref, state.arn, getRange('changes', at)), {
          type: 'signals',
          of: 'changes',
          name: ref.name,
        })
      : [],
    alerts ? readErrorLogs(collection, { ref, logSources }) : [],
  ]);
  return {
    ref,
    state,
    related,
    logSources,
    metrics,
    events: sanitizeEvents(events),
    changes: sanitizeEvents(changes),
    logs: sanitizeEvents(logs),
  };
}

async function readMetrics({ account, at }: Collection, { ref, state }: Pick<AwsResourceEvidence, 'ref' | 'state'>) {
  const queries = listMetricQueries(ref, state);
  if (queries.size === 0) return {};
  const results = await account.readMetrics([...queries.values()], getRange('metrics', at));
  return Object.fromEntries([...queries.keys()].map((key, index) => [key, results[index] ?? []]));
}

async function readErrorLogs(
  { account, evidence, at }: Collection,
  { ref, logSources }: Pick<AwsResourceEvidence, 'ref' | 'logSources'>,
) {
  if (logSources.length === 0 && kindsWithLogs.includes(ref.kind))
    evidence.gaps.push({ source: `logs of ${formatAwsRef(ref)}`, reason: 'no CloudWatch log group was found' });
  const reads = logSources.map((source) =>
    attempt(evidence, `log group ${source.group}`, account.searchLogs(source, errorTerms, getRange('logs', at))),
  );
  return (await Promise.all(reads)).flatMap((events) => events ?? []);
}
