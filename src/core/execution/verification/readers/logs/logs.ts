// Measures the requests and errors in the logs of the watched workloads.

import { formatResource, type Resource } from '../../../../../contracts/common/resource.ts';
import type { Indicator, Measurement, WatchedWorkload } from '../../../../../contracts/remediation/verification.ts';
import { toTargetKey } from '../../../../evidence/format.ts';
import { isSameObject } from '../../../executors/kubernetes/client.ts';
import { hasUnusualFailures, measureRequests, minFailures, slotSeconds } from '../../slots.ts';
import { addMeasurements, isBad, selectBefore, sumTotals } from '../../timeline.ts';
import {
  type Definition,
  findIndicator,
  getEarlierPeriods,
  getUnreadPeriod,
  type Period,
  type Round,
  recordPeriods,
  type Sample,
  toUnreadable,
} from '../round.ts';
import { listDiagnosedErrors, listWatched } from '../workloads.ts';
import { buildLogBaseline, isRejecting, LogBaseline, toErrorKey, type WatchedError } from './baseline.ts';
import { countErrors, countRequests, type LogEvent, type LogReading, readLogEvents, splitLog } from './events.ts';

type Log = Extract<LogReading, { is: 'read' }>;

/** An indicator, and how a log continues its measurements. */
interface LogIndicator {
  definition: Definition;
  measure(log: Log, earlier: readonly Measurement[]): Measurement[];
}

/** An error that first appears after the fix may be usual for a workload that was down, unless it fills the log. */
const dominantShare = 0.5;
/** An error has stopped if it is both this small a share of the log, and this small a part of its earlier rate. */
const residual = { share: 0.02, rate: 0.25 };

/** Measures the logs of the workloads with some relations. */
export async function readLogs(round: Round, ...relations: WatchedWorkload['relation'][]): Promise<Indicator[]> {
  const workloads = listWatched(round, ...relations);
  return (await Promise.all(workloads.map((workload) => readWorkload(round, workload)))).flat();
}

/** Whether an error that the diagnosis quotes is being measured. */
export const watchesCitedError = ({ indicators }: Round): boolean =>
  indicators.some(({ state }) => LogBaseline.safeParse(state).data?.errors.some(({ isCited }) => isCited));

async function readWorkload(round: Round, workload: WatchedWorkload): Promise<Indicator[]> {
  const { object } = workload;
  const stored = LogBaseline.safeParse(findIndicator(round, getRequestsId(object))?.state).data;
  const { baseline, log: before } = stored ? { baseline: stored, log: undefined } : await readBaseline(round, object);
  const timelines = defineIndicators(round, workload, baseline).map((indicator) => ({
    ...indicator,
    measurements: findIndicator(round, indicator.definition.id)?.measurements ?? [],
  }));
  const add = (log: LogReading, period: Period) => {
    for (const item of timelines) {
      const added = log.is === 'read' ? item.measure(log, item.measurements) : [toUnread(object, log, period)];
      item.measurements = addMeasurements(item.measurements, added);
    }
  };
  if (before) add(before, getEarlierPeriods(round).baseline);

  const [unread] = timelines
    .flatMap((item) => getUnreadPeriod(round, item.measurements) ?? [])
    .sort((a, b) => a.from - b.from);
  // Without a baseline, a later log has nothing to be compared with.
  const after = unread && baseline ? await readLogEvents(round, object, unread) : before;
  if (unread && after) add(after, unread);
  // A log that Mendgate was never allowed to read is not one of its sources.
  const wasRead = timelines.some(({ measurements }) => sumTotals(measurements) > 0);
  if (after?.is === 'not_allowed' && !wasRead && !wasRevoked(round, workload, after.reason)) return [];
  return timelines.map(({ definition, measurements }) => recordPeriods(round, definition, measurements));
}

/** Whether the diagnosis could still read logs in the namespace of a workload whose log is now forbidden. */
const wasRevoked = ({ incident }: Round, { object }: WatchedWorkload, reason: string): boolean =>
  reason === 'forbidden' &&
  (incident.diagnosis?.observations ?? []).some(
    (item) => item.type === 'log' && item.resource.namespace === object.namespace,
  );

const getRequestsId = (workload: Resource): string => `logged requests ${toTargetKey(workload)}`;

const toUnread = (workload: Resource, log: Exclude<LogReading, Log>, period: Period): Measurement => ({
  ...period,
  ...toUnreadable(`the logs of ${formatResource(workload)}`, log.reason),
  ...(log.is === 'no_pods' && { is: 'pending' }),
});

/** Reads the time before the fix. There is no baseline if a read has failed, so that the next round tries again. */
async function readBaseline(round: Round, workload: Resource): Promise<{ baseline?: LogBaseline; log: LogReading }> {
  const { baseline, opening, usual } = getEarlierPeriods(round);
  const log = await readLogEvents(round, workload, baseline);
  if (log.is === 'no_pods') return { baseline: buildLogBaseline([], undefined, []), log };
  if (log.is !== 'read') return { log };
  const readings = [log, ...(opening.from < baseline.from ? [await readLogEvents(round, workload, opening)] : [])];
  const logs = readings.filter((item) => item.is === 'read');
  const hasFailures = logs.some(({ events }) =>
    events.some(({ error, request }) => error || request === 'failed' || request === 'abandoned'),
  );
  const earlier = hasFailures ? await readLogEvents(round, workload, usual) : undefined;
  const quotes = [
    ...round.proposal.plan.evidence.flatMap(({ ref, message }) => (ref?.type === 'log' ? message : [])),
    ...(await listDiagnosedErrors(round)).flatMap(({ resource, example }) =>
      isSameObject(resource, workload) ? example : [],
    ),
  ];
  return { baseline: buildLogBaseline(logs, earlier?.is === 'read' ? earlier : undefined, quotes), log };
}

function defineIndicators(
  round: Round,
  { object, relation }: WatchedWorkload,
  state: LogBaseline | undefined,
): LogIndicator[] {
  const baseline = state ?? buildLogBaseline([], undefined, []);
  const [key, label] = [toTargetKey(object), formatResource(object)];
  const common = { resource: object, relation, stepSeconds: slotSeconds };
  const requests: LogIndicator = {
    definition: {
      ...common,
      id: getRequestsId(object),
      name: `the logged requests to ${label}`,
      kind: 'requests',
      isWork: true,
      state,
    },
    measure: (log, earlier) => measureLoggedRequests(log, earlier, baseline, { object, relation }),
  };
  if (relation === 'control') return [requests];
  // An error of unknown age is noise if a probe or an alert on requests shows that they succeed.
  const monitor = round.indicators.find(({ isWork }) => isWork);
  const errors = baseline.errors.map(
    (error): LogIndicator => ({
      definition: {
        ...common,
        id: `error ${key} ${error.key}`,
        name: `the error "${error.line}" of ${label}`,
        kind: 'errors',
        outrankedBy: error.isNew || error.isCited ? undefined : monitor?.id,
      },
      measure: (log) => measureError(log, error, baseline, label),
    }),
  );
  const others: LogIndicator = {
    definition: {
      ...common,
      id: `errors ${key}`,
      name: `new errors of ${label}`,
      kind: 'errors',
      outrankedBy: monitor?.id,
    },
    measure: (log, earlier) => [measureOtherErrors(log, earlier, baseline, label)],
  };
  return [requests, ...errors, others];
}

/** Says why requests that did not fail do not show that a workload works, if so. */
function findDoubt(
  events: readonly LogEvent[],
  areTimeouts: boolean,
  { wasRejecting }: LogBaseline,
  label: string,
): Sample | undefined {
  if (countRequests(events, 'failed') > 0) return undefined;
  const [total, abandoned] = [countRequests(events), countRequests(events, 'abandoned')];
  const subject = `of the last ${total} requests to ${label}`;
  // Clients also leave for reasons of their own, so that counts against a fix only if most of them do.
  if (areTimeouts && abandoned <= dominantShare * total)
    return { is: 'pending', message: `clients gave up on ${abandoned} ${subject}` };
  if (wasRejecting || !isRejecting(events)) return undefined;
  return { is: 'unknown', message: `only ${countRequests(events, 'served')} ${subject} succeeded` };
}

function measureLoggedRequests(
  log: Log,
  earlier: readonly Measurement[],
  baseline: LogBaseline,
  { object, relation }: WatchedWorkload,
): Measurement[] {
  const { from, to, events } = log;
  const label = formatResource(object);
  const mustServe = from >= 0 && relation !== 'control';
  const wasBad = from >= 0 && selectBefore(earlier).some(isBad);
  const abandoned = countRequests(events, 'abandoned');
  // If far more clients than usual leave early, they have waited too long.
  const areTimeouts =
    abandoned >= (wasBad ? 1 : minFailures) &&
    hasUnusualFailures(
      { failed: abandoned, total: countRequests(events) },
      Math.min(0.25, baseline.usualAbandonedShare),
    );
  const doubt = mustServe ? findDoubt(events, areTimeouts, baseline, label) : undefined;
  if (doubt) return [{ from, to, ...doubt }];
  const counts = splitLog(log).map((part) => ({
    from: part.from,
    to: part.to,
    total: countRequests(part.events),
    failed: countRequests(part.events, 'failed') + (areTimeouts ? countRequests(part.events, 'abandoned') : 0),
  }));
  const message = `${label} has logged too few requests to show whether they succeed`;
  return measureRequests(earlier, counts, {
    usualShare: baseline.usualFailedShare,
    silence: mustServe ? { is: 'unknown', message } : undefined,
  });
}

function measureError(log: Log, error: WatchedError, { logsWork }: LogBaseline, label: string): Measurement[] {
  const { from, to, events, readSeconds } = log;
  const found = countErrors(events).find(({ template }) => toErrorKey(template) === error.key);
  if (found === undefined && from >= 0) {
    if (events.length === 0 && logsWork)
      return [{ from, to, is: 'pending', message: `${label} has stopped logging its work, so it may hang` }];
    if (Math.ceil(readSeconds) < Math.floor(to - from) && error.perSecond * readSeconds < 1)
      return [
        { from, to, is: 'unknown', message: `${label} logs too much to tell whether it still logs "${error.line}"` },
      ];
  }
  const count = found?.count ?? 0;
  const value = count / readSeconds;
  // More traffic lowers the share of an error that goes on, but not its rate.
  const goesOn = count > residual.share * events.length || value >= residual.rate * error.perSecond;
  const isError = (event: LogEvent) => event.error?.template === found?.template;
  return splitLog(log).map(({ events: entries, ...period }) =>
    goesOn && entries.some(isError)
      ? { ...period, is: 'bad', value, message: `${label} ${from < 0 ? 'logged' : 'still logs'} "${error.line}"` }
      : { ...period, is: 'good', total: entries.length },
  );
}

/** Finds an error that fills the log, and is neither usual nor measured by itself. */
function measureOtherErrors(
  { from, to, events }: Log,
  earlier: readonly Measurement[],
  baseline: LogBaseline,
  label: string,
): Measurement {
  const known = [...baseline.usualErrors, ...baseline.errors.map(({ key }) => key)];
  const error = countErrors(events).find(
    ({ template, isWarning }) => !isWarning && !known.includes(toErrorKey(template)),
  );
  const good = { from, to, is: 'good', total: events.length } as const;
  if (from < 0 || error === undefined || error.count < dominantShare * events.length) return good;
  // A quiet log has only an entry or two in each read, so the error must fill two reads in a row.
  const isRepeated = error.count >= minFailures || earlier.at(-1)?.value !== undefined;
  const seen = { ...good, value: error.count / (to - from) };
  return isRepeated ? { ...seen, is: 'bad', message: `${label} keeps logging "${error.line}"` } : seen;
}
