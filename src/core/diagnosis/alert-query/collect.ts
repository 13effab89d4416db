import { type Alert, sendsResolveEvent } from '../../../contracts/alerts/alert.ts';
import type { AlertQuery, AlertQueryResult, AlertRule, AlertSeries } from '../../../contracts/alerts/query.ts';
import type { TimeRange } from '../../../contracts/aws/evidence.ts';
import { rethrowPostponed, toMendgateError } from '../../../contracts/common/errors.ts';
import { isAwsResource } from '../../../contracts/common/resource.ts';
import {
  addSeconds,
  compareByTime,
  type Instant,
  secondsBetween,
  toInstant,
  toMillis,
} from '../../../contracts/common/time.ts';
import type { AlertRecord, Incident } from '../../../contracts/incidents/incident.ts';
import { shortenAround } from '../../../text/excerpt.ts';
import { truncateText } from '../../../text/text.ts';
import { getUpperMedian } from '../../platform/common/median.ts';
import { redactJson, redactText } from '../../platform/common/redaction.ts';
import type { EvidenceClient, EvidenceScope, SignalBudget } from '../../platform/ports/evidence-sources.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { incidentPartition, prefixes } from '../../platform/store/keys.ts';
import { loadItems } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import { signalBudget } from '../collect/run-queries.ts';
import { alarmSource, interpretAlarm, listViolationTimes, type Reading, runRule } from './read.ts';
import { findViolationPeriod, listTimes, listViolations } from './series.ts';

/** These keep the evidence record well within the size limit of a stored item. */
const limits = { alerts: 3, series: 3, samples: 240, labels: 4, labelLength: 100, childAlarms: 3, linkLength: 8000 };
/** How much is read from before the rule can have been violated. */
const leadSeconds = 3600;
const maxRangeSeconds = 86_400;
/** An alert starts at most this long after the samples that raised it. An older violation is another one. */
const maxDelaySeconds = 1200;
/** One missing or good sample does not end a violation. */
const maxGapSteps = 2;

/** What running alert queries for one incident needs. */
export interface QueryContext {
  aws: Ports['aws'];
  /** Lists the sources that can have an alert's rule. */
  listSources(alert: Alert): Promise<readonly EvidenceClient[]>;
  /** Finds the source of an earlier result. */
  findSource(alert: Alert, name: string): Promise<EvidenceClient | undefined>;
  budget: SignalBudget;
  session: string;
  at: Instant;
}
type QueryPorts = Pick<Ports, 'aws' | 'evidence' | 'settings'>;
type Found = { source: string; rule: AlertRule; reading: Reading; range: TimeRange; alarm?: string };

/** Opens the evidence sources of an incident. Nothing is contacted yet. */
export async function openQueryContext(ports: QueryPorts, incident: Incident, at: Instant): Promise<QueryContext> {
  const { tenant, project, cluster, resource, id: session } = incident;
  const aws = resource && isAwsResource(resource) ? resource : undefined;
  const open = (scope: Partial<EvidenceScope>) =>
    ports.evidence.open({ tenant, project, cluster, aws, session, ...scope });
  const sources = await open({});
  const listSources: QueryContext['listSources'] = async (alert) =>
    alert.alarm?.query === undefined ? sources : open({ promqlAlarm: alert.alarm });
  const findSource: QueryContext['findSource'] = async (alert, name) => {
    const isWanted = (source: EvidenceClient) => source.name === name;
    // An incident about a load balancer gets its cluster only after its alerts' queries have run.
    return (await listSources(alert)).find(isWanted) ?? (await open({ cluster: undefined })).find(isWanted);
  };
  const budget = (await ports.settings.read(tenant, 'diagnosis')).value.signals ?? signalBudget;
  return { aws: ports.aws, listSources, findSource, budget, session, at };
}

/** Loads the alert queries of an incident's latest evidence. */
export async function loadAlertQueries(store: Store, { tenant, id }: Pick<Incident, 'tenant' | 'id'>) {
  const evidence = await loadItems(store, schemas.evidence, incidentPartition(tenant, id), prefixes.evidence);
  return (
    evidence
      .map(({ value }) => value)
      .sort(compareByTime)
      .at(-1)?.alertQueries ?? []
  );
}

/** Runs the queries of an incident's first alerts, one for each title. An alert whose rule no source has is left out. */
export async function collectAlertQueries(
  context: QueryContext,
  records: readonly AlertRecord[],
): Promise<AlertQuery[]> {
  const ordered = records
    .filter(({ alert }) => sendsResolveEvent(alert))
    .sort(
      (a, b) =>
        Number(Boolean(a.resolvedAt)) - Number(Boolean(b.resolvedAt)) || secondsBetween(b.receivedAt, a.receivedAt),
    );
  const selected = [...Map.groupBy(ordered, ({ alert }) => alert.title).values()].slice(0, limits.alerts);
  const queries = await Promise.all(selected.map(([record]) => record && collectAlertQuery(context, record)));
  return queries.filter((query) => query !== undefined);
}

/** Runs the query of one alert. A source that fails becomes the `gap`, and only a `PostponedError` is thrown. */
export async function collectAlertQuery(context: QueryContext, record: AlertRecord): Promise<AlertQuery | undefined> {
  const { alert, fingerprint, receivedAt } = record;
  const startedAt = [alert.startedAt ?? receivedAt, context.at].sort()[0] ?? context.at;
  const gaps: string[] = [];
  const attempt = (source: string, read: Promise<Found[]>) =>
    read.catch((error) => {
      rethrowPostponed(error);
      gaps.push(describeFailure(source, error));
      return [];
    });
  const found = await Promise.all(
    alert.alarm && alert.alarm.query === undefined
      ? [attempt(alarmSource, readAlarms(context, alert, startedAt))]
      : (await context.listSources(alert)).map((source) =>
          attempt(source.name, readRule(context, source, alert, startedAt)),
        ),
  );
  const results = found
    .flat()
    .map((item) => ({ result: toResult(item, startedAt), truncated: item.reading.truncated }));
  const [best] = results.sort((a, b) => compareResults(a.result, b.result));
  const common = { alert: fingerprint, title: alert.title };
  // A source that failed may be the one that has the rule.
  if (gaps.length > 0 && best?.result.violation === undefined) return { ...common, gap: gaps.sort()[0] };
  if (best === undefined) return undefined;
  const gap = best.truncated ?? explainResult(best.result);
  return { ...common, result: best.result, ...(gap && { gap: redactText(gap) }) };
}

/** Formats a source's error with its remedy. */
export function describeFailure(source: string, error: unknown): string {
  const { message, hint } = toMendgateError(error);
  return shortenAround(redactText(`${source}: ${message}. ${hint}`), 600);
}

/** Of several sources, alternatives or child alarms, the best is one that shows why the alert fired. */
const preferences: readonly ((result: AlertQueryResult) => boolean)[] = [
  ({ violation }) => violation !== undefined,
  ({ rule }) => rule.origin === 'source',
  ({ violation }) => violation?.value !== undefined,
  ({ series }) => series.length > 0,
];
const compareResults = (a: AlertQueryResult, b: AlertQueryResult): number =>
  preferences.map((isMet) => Number(isMet(b)) - Number(isMet(a))).find((order) => order !== 0) ?? 0;

function explainResult({ source, series, violation, rule }: AlertQueryResult): string | undefined {
  if (violation !== undefined) return undefined;
  if (series.length === 0)
    return `${source} has no data for this alert. Check that it has the alert's metrics, with the same labels.`;
  return rule.condition || rule.measures[0]?.threshold
    ? 'The result shows no violation of the rule, so it is not used to date or verify the incident.'
    : 'The rule has no fixed threshold, so its query is not used to date or verify the incident.';
}

function getRange(startedAt: Instant, pendingSeconds: number, at: Instant): TimeRange {
  const seconds = Math.min(maxRangeSeconds, secondsBetween(startedAt, at) + pendingSeconds + leadSeconds);
  return { from: addSeconds(at, -seconds), to: at };
}

async function readRule(
  { budget, at }: QueryContext,
  { name, findAlertRule, queryMetrics }: EvidenceClient,
  alert: Alert,
  startedAt: Instant,
): Promise<Found[]> {
  const rule = await findAlertRule?.({ alert, budget });
  if (rule === undefined || queryMetrics === undefined) return [];
  const range = getRange(startedAt, rule.pendingSeconds ?? 0, at);
  const stepSeconds = Math.ceil(secondsBetween(range.from, at) / (limits.samples - 1));
  const readings = await runRule({ queryMetrics }, rule, { range, stepSeconds, budget });
  return readings.map((reading) => ({ source: name, rule, reading, range }));
}

/** A composite alarm has no metric, so its firing children are read. */
async function readAlarms({ aws, session, at }: QueryContext, alert: Alert, startedAt: Instant): Promise<Found[]> {
  if (alert.alarm === undefined) return [];
  const account = await aws.open(alert.alarm, 'reader', { session });
  // The alarm's own evaluation periods are not known yet.
  const range = getRange(startedAt, leadSeconds, at);
  const alarm = await account.readAlarm(alert.alarm.name, range);
  const children = alarm?.children?.slice(0, limits.childAlarms).map((name) => account.readAlarm(name, range));
  return (children ? await Promise.all(children) : [alarm]).flatMap((item) => {
    const found = item && interpretAlarm(item, alert);
    return found ? { ...found, source: alarmSource, alarm: item.name, range } : [];
  });
}

function toResult({ source, rule, reading, range, alarm }: Found, startedAt: Instant): AlertQueryResult {
  const { measure, stepSeconds, link, unit } = reading;
  const [start, end] = [toMillis(range.from) / 1000, toMillis(range.to) / 1000];
  const alertStart = toMillis(startedAt) / 1000;
  const nearest = findViolationPeriod(listViolationTimes(reading), alertStart, maxGapSteps * stepSeconds);
  const earliestEnd = alertStart - (rule.pendingSeconds ?? 0) - stepSeconds - maxDelaySeconds;
  const period = nearest && nearest.to >= earliestEnd ? nearest : undefined;
  const violations = listViolations(reading.series, measure.threshold).filter(
    ([time]) => period && time >= period.from && time <= period.to,
  );
  const value = getUpperMedian(violations.map(([, number]) => number));
  const countViolations = (series: AlertSeries) => listViolations([series], measure.threshold).length;
  const ranked = reading.series.toSorted((a, b) => countViolations(b) - countViolations(a));
  // After a fix, the worst series belong to pods that are gone, so one that goes on is kept too.
  const last = listTimes(ranked).at(-1);
  const current = ranked.find(({ values }) => values.at(-1)?.[0] === last);
  const series = ranked.filter((item, index) => index < limits.series || item === current);
  const texts = { ...rule, measures: [measure, ...rule.measures.filter((other) => other !== measure)] };
  const redacted = redactJson(texts);
  // A link has the query in an encoded form, which redaction does not recognize.
  const isLinkSafe = redacted.measures[0]?.query === measure.query && (link?.length ?? 0) <= limits.linkLength;
  return {
    source,
    rule: redacted,
    ...(alarm !== undefined && { alarm }),
    series: series.map((item) => shorten(item, reading.series, end)),
    ...(unit && { unit: truncateText(unit, limits.labelLength) }),
    ...(reading.series.length > series.length && { omitted: reading.series.length - series.length }),
    ...(period && {
      violation: {
        from: toInstant(Math.min(end, period.from) * 1000),
        to: toInstant(Math.min(end, period.to) * 1000),
        ...(period.from - start <= maxGapSteps * stepSeconds && { beganEarlier: true }),
        ...(value !== undefined && { value }),
      },
    }),
    ...(link !== undefined && isLinkSafe && { link }),
  };
}

/** Keeps the labels that tell a series from the others, and the last sample. */
function shorten({ labels, values }: AlertSeries, all: readonly AlertSeries[], end: number): AlertSeries {
  const distinct = Object.entries(redactJson(labels))
    .filter(([name]) => all.some((other) => other.labels[name] !== labels[name]))
    .sort(([a], [b]) => Number(b.includes('pod')) - Number(a.includes('pod')))
    .slice(0, limits.labels)
    .map((entry) => entry.map((text) => truncateText(text, limits.labelLength)));
  const stride = Math.ceil(values.length / limits.samples);
  return {
    labels: Object.fromEntries(distinct),
    values: values
      .filter((_, index) => (values.length - 1 - index) % stride === 0)
      .map(([time, value]) => [Math.min(time, Math.floor(end)), Number(value.toPrecision(5))]),
  };
}
