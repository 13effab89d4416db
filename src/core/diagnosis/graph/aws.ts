// AWS resources as components.

import type { AwsEvent, AwsEvidence } from '../../../contracts/aws/evidence.ts';
import { stream } from '../../../contracts/aws/resource-types/kinesis.ts';
import { awsKinds } from '../../../contracts/aws/resources.ts';
import { addSeconds, type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import { type ClusterStateRecord, hasCluster } from '../../../contracts/diagnosis/cluster-state.ts';
import type { Observation } from '../../../contracts/diagnosis/observation.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';
import { describeDiff } from '../../../views/changes/sentence.ts';
import type { Provenance } from '../../../views/diagnosis/provenance.ts';
import { findCountEnd, listStartedTraffic } from '../../evidence/aws/omitted-counts.ts';
import { findPastFailure, isAlertMetric, listMovedSignals, type MovedSignal } from '../../evidence/aws/signals.ts';
import { formatMetricValue } from '../../evidence/aws/units.ts';
import { type AwsView, findAwsView, isViewOf, listReached } from '../../evidence/aws/view.ts';
import { reportsFailedCheck } from '../../evidence/failed-checks.ts';
import { toTargetKey } from '../../evidence/format.ts';
import { isStackFrame, parseLogEntries } from '../../evidence/logs/entries.ts';
import { outageKinds } from '../../evidence/logs/error-kinds.ts';
import { foldEntries, type LogPattern } from '../../evidence/logs/pattern.ts';
import type { Onset } from '../../evidence/logs/rates.ts';
import { getClusterState } from '../../evidence/state/cluster-state.ts';
import { getOwnName } from '../aws/calls.ts';
import { isAboutAws, listEntries, listLinksTo, toAwsResource } from '../aws/links.ts';
import { schedulerEvent } from '../causes/aws/ecs.ts';
import { limitGrade, maxGrades } from '../causes/confidence.ts';
import { listStandingChanges } from '../changes/aws/changes.ts';
import { listAwsChanges } from '../changes/aws/releases.ts';
import { hasWord } from '../changes/field-weight.ts';
import { detectAwsCause, listEarlierProblems } from '../sources/aws.ts';
import { type AwsComponent, isAwsComponent, listSymptoms } from './aws-component.ts';
import { describeAwsCondition } from './aws-condition.ts';
import { type AwsDependency, pointsToFault } from './aws-links.ts';
import {
  type Callee,
  type Component,
  type CurrentError,
  type Edge,
  lazy,
  listMainErrors,
  observePattern,
  type RuleResult,
  toOrigin,
} from './component.ts';
import { type AlertOnset, dateAlarms, dateRelapse, estimateOnset, isSinceOnset, toPeriod } from './onset.ts';

/** The AWS part of a graph. */
interface AwsGraph {
  reported: readonly Target[];
  resources: readonly Target[];
  alarmed: { resources: readonly Target[]; onset: AlertOnset } | undefined;
  dependencies: readonly AwsDependency[];
  /** Returns undefined for a resource that was not read. */
  buildComponent(resource: Target, onset: Onset, get: (item: Target) => Component): AwsComponent | undefined;
}

/** What was seen on a resource. Its logs were compared with a period well before the alert when they were read. */
interface Reading {
  view: AwsView;
  resource: Target;
  signals: readonly MovedSignal[];
  patterns: readonly (LogPattern & Pick<CurrentError, 'endedAt'> & { isUsual: boolean })[];
}

const listOnsets = (reading: Reading) => listSymptoms(reading).map(({ since }) => toPeriod(since, 60));

/** Observes the AWS resources of a record, and tests each for the known causes. */
export function observeAws(aws: AwsEvidence, record: ClusterStateRecord): AwsGraph {
  const readings = aws.resources.flatMap(({ ref }): Reading[] => {
    const resource = toAwsResource(aws, ref);
    const view = findAwsView({ aws, at: record.at }, resource);
    if (view === undefined) return [];
    const signals = listMovedSignals(view).map((signal) =>
      signal.before === 0 && !signal.ended ? { ...signal, ended: findCountEnd(view, signal.name) } : signal,
    );
    return [{ view, resource, signals, patterns: listPatterns(view, signals) }];
  });
  const signs = readings.flatMap(listOnsets);
  const alerted = dateRelapse(aws, signs, record.at) ?? dateAlarms(aws, record.at);
  const onset = estimateOnset(signs, alerted);
  const detected = new Map(readings.map((reading) => [reading, detectAwsCause(reading.view, onset)]));
  const isInCluster = hasCluster(record) && !isAboutAws(aws);
  const links = (hasCluster(record) ? (aws.links ?? []) : []).filter(({ role }) => role !== 'entry');
  const dependencies = links.flatMap((link) =>
    readings.flatMap((reading): AwsDependency[] => {
      const { resource } = reading;
      const analysis = detected.get(reading)?.analysis;
      if (!listReached(aws, link.resource).has(formatAwsRef(resource))) return [];
      // A restart that is over, or a backlog, is no fault of a client that works.
      const isMinor = analysis && ('at' in analysis.facts || resource.kind === awsKinds.queue);
      if (isMinor && !link.isFailing && listEntries(aws).length === 0) return [];
      const isFault = analysis !== undefined && pointsToFault(getClusterState(record), link, analysis);
      return [{ link, resource, fault: isFault ? analysis : undefined }];
    }),
  );
  const results = new Map(
    [...detected].map(([reading, result]) => [
      reading,
      result ? (isInCluster ? weighForCluster(aws, result, dependencies) : [result]) : [],
    ]),
  );
  return {
    reported: readings.filter((reading) => results.get(reading)?.length).map(({ resource }) => resource),
    resources: readings.map(({ resource }) => resource),
    alarmed:
      !hasCluster(record) || (isAboutAws(aws) && aws.alertMetrics.length > 0)
        ? { resources: listAlarmed(readings), onset: alerted }
        : undefined,
    dependencies,
    buildComponent(resource, failureOnset, get) {
      const reading = readings.find((item) => toTargetKey(item.resource) === toTargetKey(resource));
      return reading && buildComponent(reading, readings, results.get(reading) ?? [], failureOnset, get);
    },
  };
}

/** Says what a fault means for the objects of a cluster that depend on its resource. */
function weighForCluster(aws: AwsEvidence, result: RuleResult, dependencies: readonly AwsDependency[]): RuleResult[] {
  const { analysis } = result;
  const clients = dependencies.filter(({ resource }) => toTargetKey(resource) === toTargetKey(analysis.object));
  if (listLinksTo(aws, analysis.object).length === 0 || clients.some(({ fault }) => fault)) return [result];
  if (clients.length === 0) return [];
  const limit = 'at' in analysis.facts ? maxGrades.pastDependency : maxGrades.unconfirmedDependency;
  return [{ ...result, analysis: limitGrade(analysis, limit) }];
}

/** Lists the subject of the evidence, and the other inputs of its alarm, which nothing leads to. */
function listAlarmed(readings: readonly Reading[]): Target[] {
  const reached = new Set<Reading>();
  const alarmed = readings.filter((reading) => {
    if (reached.has(reading) || listCallees(reading, readings).some((callee) => reached.has(callee))) return false;
    const found = new Set([reading]);
    for (const item of found) for (const callee of listCallees(item, readings)) found.add(callee);
    for (const item of found) reached.add(item);
    return true;
  });
  return alarmed.map(({ resource }) => resource);
}

/** Whether a resource runs the user's own application. */
export const runsCode = ({ ref }: AwsView): boolean => ref.kind === awsKinds.function || ref.kind === awsKinds.service;

const lists = (refs: AwsView['related'] | undefined, { ref }: AwsView): boolean =>
  refs?.some((item) => formatAwsRef(item) === formatAwsRef(ref)) === true;

/** A service lists its target groups and a function its queues, but the requests come from those. */
const listCallees = ({ view: from }: Reading, readings: readonly Reading[]): Reading[] =>
  readings.filter(
    ({ view: to }) =>
      to !== from &&
      (lists(from.calls, to) ||
        (lists(from.related, to) && !runsCode(from)) ||
        (lists(to.related, from) && runsCode(to))),
  );

function buildComponent(
  reading: Reading,
  readings: readonly Reading[],
  results: readonly RuleResult[],
  onset: Onset,
  get: (item: Target) => Component,
): AwsComponent {
  const { view, resource, signals, patterns } = reading;
  // Only its target groups count the requests of a service.
  const groups = readings.filter((other) => view.ref.kind === awsKinds.service && lists(view.related, other.view));
  const failsClients = [reading, ...groups].some((item) => listSymptoms(item).length > 0);
  const isSaturated = signals.some(({ role, isWorse, isExhausted }) => isExhausted || (isWorse && role === 'usage'));
  // A single line says little, unless a metric has got worse too.
  const minCount = failsClients || signals.some(({ isWorse }) => isWorse) ? 1 : 2;
  const callees = lazy(() =>
    listCallees(reading, readings)
      .map((callee) => get(callee.resource))
      .filter(isAwsComponent),
  );
  const errors = patterns
    .filter(({ isUsual, count }) => !isUsual && count >= minCount)
    .sort((a, b) => Number(a.endedAt !== undefined) - Number(b.endedAt !== undefined))
    .map((pattern): CurrentError => {
      const callee = lazy(() => findCallee(pattern, callees()));
      return {
        ...pattern,
        age: 'new',
        get callee() {
          return callee();
        },
      };
    });
  const edges = lazy(() => listEdges(component, get));
  const all = lazy(() => readings.map((other) => get(other.resource)).filter(isAwsComponent));
  const condition = lazy(() => describeAwsCondition(component, onset));
  const releases = lazy(() => listAwsChanges(component, all()));
  const component: AwsComponent = {
    resource,
    isRoute: false,
    health: failsClients || isSaturated || results.length > 0 ? 'degraded' : 'healthy',
    isUnready: false,
    errors,
    rareErrors: [],
    results,
    onsets: listOnsets(reading),
    view,
    signals,
    get observations() {
      return observe(reading, onset);
    },
    get condition() {
      return condition();
    },
    get releases() {
      return releases();
    },
    get callers() {
      return all().filter((other) => other.callees.includes(component));
    },
    get callees() {
      return callees();
    },
    get edges() {
      return edges();
    },
  };
  return component;
}

/** Finds the resource that an error names, or else the address of the call that failed. */
function findCallee({ entry, matches }: LogPattern, callees: readonly AwsComponent[]): Callee | undefined {
  const text = entry.texts.join('\n').toLowerCase();
  const component = callees.find(({ view: { ref, state } }) =>
    [getOwnName(ref), ...(('endpoints' in state && state.endpoints) || [])].some((name) =>
      hasWord(text, name.toLowerCase()),
    ),
  );
  const { host, port } = matches.find((match) => match.host && outageKinds.includes(match.kind)) ?? {};
  const name = host ?? component?.resource.name;
  if (name === undefined) return undefined;
  const address = { text: [name, port ?? []].flat().join(':'), host: name, ...(port !== undefined && { port }) };
  return { address, component, products: [] };
}

/** Whether AWS counts more failures of a program itself: the errors of a function, or the 5xx answers of a service's tasks. */
export function countsOwnErrors(component: Component): boolean {
  if (!isAwsComponent(component) || !runsCode(component.view)) return false;
  const groups = component.callers.filter(({ resource }) => resource.kind === awsKinds.targetGroup);
  // An alarm can fire on the first few failures. They count if the program has logged an error.
  const hasLogged = component.observations.some((item) => item.type === 'log' && item.age !== 'usual');
  return [component, ...groups]
    .flatMap(({ signals }) => signals)
    .some(({ role, isWorse, ended }) => role === 'errors' && (isWorse || (hasLogged && !ended)));
}

/** Whether a resource refuses more requests than usual because of a limit. */
export const isThrottled = ({ signals }: AwsComponent): boolean =>
  signals.some(({ role, isWorse }) => isWorse && role === 'throttles');

function listEdges(component: AwsComponent, get: (item: Target) => Component): Edge[] {
  const { view, callees } = component;
  const errors = runsCode(view) ? listMainErrors(component) : [];
  const named = errors.flatMap(({ callee }) => callee?.component ?? []);
  // Many drivers log only an IP address, and AWS's own errors name no resource.
  const failsCalls = errors.some(
    ({ matches, callee }) =>
      matches.some(({ kind }) => outageKinds.includes(kind)) &&
      (callee === undefined || !/[a-z]/.test(callee.address.host) || callee.address.host.includes('.amazonaws.')),
  );
  const toEdge = (to: AwsComponent): Edge => {
    // A backlog or a failing consumer does not fail the sender of a message.
    const isBuffer = to.resource.kind === awsKinds.queue || (to.resource.kind === stream.kind && !isThrottled(to));
    // The limits of a stream apply whatever its consumers do.
    const isLimited = view.ref.kind === stream.kind && isThrottled(component);
    if ((runsCode(view) && isBuffer) || isLimited) return { to, type: 'needs', basis: 'configuration' };
    const isInErrors = named.length > 0 ? named.includes(to) : failsCalls || (errors.length > 0 && isThrottled(to));
    const type = view.ref.kind === awsKinds.queue ? 'feeds' : 'calls';
    if (isInErrors) return { to, type, basis: 'error' };
    // Slow is not the same as failing, so it does not explain errors that are about no call.
    return {
      to,
      type,
      basis: 'configuration',
      isRuledOut: errors.length > 0 && !failsCalls && to.condition.sign === 'latency',
    };
  };
  const entries = listEntries(view.evidence).filter(
    ({ resource }) => formatAwsRef(resource) === formatAwsRef(view.ref),
  );
  return [
    ...callees.map(toEdge),
    ...listPossibleWorkers(view).map(
      (worker): Edge => ({ to: get(worker), type: 'feeds', basis: 'configuration', isToClient: true }),
    ),
    ...entries.map(({ object }): Edge => ({ to: get(object), type: 'calls', basis: 'configuration' })),
  ];
}

/** Without a Lambda consumer, any service or workload whose settings name a queue can be the one that polls it. */
function listPossibleWorkers(queue: AwsView): Target[] {
  const { evidence } = queue;
  if (!isViewOf(queue, 'queue') || (queue.state.consumers ?? []).length > 0) return [];
  const services = evidence.resources.filter(({ ref, calls }) => ref.kind === awsKinds.service && lists(calls, queue));
  const workloads = listLinksTo(evidence, toAwsResource(evidence, queue.ref)).map(({ object }) => object);
  return [...services.map(({ ref }) => toAwsResource(evidence, ref)), ...workloads];
}

/** Cites the log of a resource. */
const citeLog = ({ ref }: AwsView): Provenance => ({
  label: `logs of ${formatAwsRef(ref)}`,
  ref: { type: 'log', kind: ref.kind, name: ref.name },
});

/** Folds the events that AWS returns newest first. An event is one entry, however many lines it has. */
function foldEvents(events: readonly AwsEvent[], from: Provenance): Map<string, LogPattern> {
  const entries = events.toReversed().flatMap(({ at, message, count = 1 }) => {
    const [first, ...rest] = parseLogEntries(message, at);
    const entry = first && { ...first, at, texts: [first, ...rest].flatMap(({ texts }) => texts) };
    return entry ? Array.from({ length: count }, () => entry) : [];
  });
  return foldEntries(entries, from, true);
}

function listPatterns(view: AwsView, signals: readonly MovedSignal[]): Reading['patterns'] {
  const usual = foldEvents(view.usualLogs ?? [], citeLog(view));
  return [...foldEvents(view.logs, citeLog(view))].map(([template, item]) => ({
    ...item,
    isUsual: usual.has(template),
    endedAt: findErrorEnd(view, signals, item),
  }));
}

/** An error has ended after a pause that is this long, and this many times longer than its average one. */
const errorPause = { minSeconds: 300, factor: 3 };
/** The times of a log line and of the datapoint that counts it can differ by this much. */
const countingSeconds = 120;

/** Says when an error ended, by the metric that counts failures or else by its pause. Undefined if it may go on. */
function findErrorEnd(view: AwsView, signals: readonly MovedSignal[], pattern: LogPattern): Instant | undefined {
  const { entry, count, firstAt } = pattern;
  if (entry.at === undefined || signals.some(({ isWorse }) => isWorse)) return undefined;
  const endedAt = findPastFailure(signals)?.endedAt;
  const pause = secondsBetween(entry.at, view.at);
  if (endedAt && entry.at <= addSeconds(endedAt, countingSeconds) && pause > countingSeconds) return endedAt;
  const usualPause = secondsBetween(firstAt ?? entry.at, entry.at) / Math.max(1, count - 1);
  const isQuiet = pause > Math.max(errorPause.minSeconds, errorPause.factor * usualPause);
  return isQuiet && !view.isLogCut ? entry.at : undefined;
}

/** Connections and cached credentials can hide the effect of an event for this long. */
const eventLeadSeconds = 3600;

/** Other resources can have a metric of the same name as that of the alarm. A target group shares those of its load balancer. */
const isAlarmMetric = ({ ref, evidence }: AwsView, name: string): boolean =>
  (formatAwsRef(ref) === formatAwsRef(evidence.subject) || ref.kind === awsKinds.targetGroup) &&
  isAlertMetric(evidence, name);

function observeEvent(resource: Target, { entry, from, severity, count }: LogPattern, onset: Onset): Observation {
  const { line: message, at = onset.latest } = entry;
  // The scheduler of ECS reports every step of its normal work.
  const isRoutine = schedulerEvent.test(message) && severity !== 'error';
  const isDisruption = !isRoutine && !reportsFailedCheck(message) && isSinceOnset(at, onset);
  return {
    type: 'event',
    ...toOrigin(resource, from),
    message,
    at,
    count,
    ...(isRoutine && { isRoutine }),
    ...(isDisruption && { isDisruption }),
  };
}

function observe({ view, resource, signals, patterns }: Reading, onset: Onset): Observation[] {
  const origin = toOrigin(resource, { label: formatAwsRef(view.ref) });
  const toReading = (name: string, value: number) => ({ value, text: formatMetricValue(view, name, value) });
  const from = addSeconds(onset.earliest, -eventLeadSeconds);
  const shown = view.events.filter(({ at }) => at >= from);
  const events = [...foldEvents(shown, { label: origin.from }).values()];
  const isRecent = ({ entry: { at = '' } }: LogPattern) => at >= view.since;
  const started = listStartedTraffic(view).filter(({ name }) => !signals.some((signal) => signal.name === name));
  const isFailing = signals.some(({ role, isWorse }) => isWorse && role === 'errors');
  const isPartial = view.isLogPartial && { isPartial: view.isLogPartial };
  return [
    ...patterns
      .filter(({ entry }) => !isStackFrame(entry))
      .map((pattern) => ({
        ...observePattern(resource, pattern, {
          age: pattern.isUsual ? 'usual' : view.usualLogs ? 'new' : 'unknown',
          isOngoing: (pattern.count > 1 || isFailing) && isRecent(pattern) && pattern.endedAt === undefined,
        }),
        ...isPartial,
      })),
    ...[...foldEvents(view.countedLogs ?? [], citeLog(view)).values()].map(
      (pattern): Observation => ({
        ...observePattern(resource, pattern, { age: 'unknown', isOngoing: pattern.count > 1 }),
        ...isPartial,
        severity: 'counted',
      }),
    ),
    ...[...started, ...signals].map(
      ({ name, role, before, after, limit, since, until, ended, isWorse, standsOut }): Observation => ({
        type: 'signal',
        ...origin,
        name,
        ...(before !== after && { before: toReading(name, before) }),
        after: toReading(name, after),
        ...(limit && { limit: { ...toReading(name, limit.value), name: limit.name } }),
        since,
        ...(until && { until }),
        ...(ended && { ended }),
        isWorse,
        ...((standsOut || role === 'throttles') && { standsOut: true }),
        ...(isAlarmMetric(view, name) && { isAlerting: true }),
      }),
    ),
    ...events
      .sort((a, b) => Number(isRecent(b)) - Number(isRecent(a)))
      .map((event) => observeEvent(resource, event, onset)),
    ...listEarlierProblems(view, onset).map((message): Observation => ({ type: 'check', ...origin, message })),
    ...listStandingChanges(view).map(
      ({ diff, message, at, by }): Observation => ({
        type: 'change',
        ...origin,
        summary: diff ? `a change ${describeDiff(resource, diff, { omitsObject: true })}` : message,
        at,
        ...(by && { by }),
      }),
    ),
  ];
}
