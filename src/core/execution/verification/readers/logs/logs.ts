// Measures the requests and errors in the logs of the watched workloads.

import * as z from 'zod';
import type { Resource } from '../../../../../contracts/common/resource.ts';
import type { ReadFailure } from '../../../../../contracts/diagnosis/evidence.ts';
import type { Indicator, Measurement, WatchedWorkload } from '../../../../../contracts/remediation/verification.ts';
import { formatResource } from '../../../../../views/common/resource.ts';
import { toTargetKey } from '../../../../evidence/format.ts';
import { isSameObject } from '../../../executors/kubernetes/client.ts';
import { excuseSlowStart, slotSeconds } from '../../slots.ts';
import { addMeasurements, sumTotals } from '../../timeline.ts';
import { describeCounts } from '../counts.ts';
import {
  type Definition,
  findIndicator,
  getEarlierPeriods,
  getUnreadPeriod,
  type Period,
  type Round,
  recordPeriods,
  toUnreadable,
} from '../round.ts';
import type { RouteGroup } from '../routes.ts';
import { measureSilentRoutes, RouteTraffic } from '../silent-routes.ts';
import { findSucceedingWork } from '../work.ts';
import { listDiagnosedErrors, listWatched } from '../workloads.ts';
import { buildErrorBaseline, ErrorBaseline, measureError, measureOtherErrors } from './errors.ts';
import { type Log, type LogReading, readLogEvents } from './events.ts';
import {
  buildRequestBaseline,
  measureLoggedRequests,
  omitEarlierRequests,
  RequestBaseline,
  recordLoggedAnswers,
} from './requests.ts';
import { findLoggedTraffic, recordLoggedTraffic } from './traffic.ts';

/** What a workload's log is compared with after a fix. */
const LogBaseline = z.object({ requests: RequestBaseline, errors: ErrorBaseline, traffic: RouteTraffic });
type LogBaseline = z.infer<typeof LogBaseline>;

const emptyBaseline: LogBaseline = {
  requests: buildRequestBaseline([], []),
  errors: { watched: [], ignored: [] },
  traffic: { routes: [], readUntil: 0 },
};

/** An indicator, and how a log continues its measurements. */
interface LogIndicator {
  definition: Definition;
  /** Set for errors that do not count against a fix while the work succeeds. */
  mayBeNoise?: boolean;
  measure(log: Log, earlier: readonly Measurement[]): Measurement[];
}

/** Measures the logs of the workloads with some relations. */
export async function readLogs(round: Round, ...relations: WatchedWorkload['relation'][]): Promise<Indicator[]> {
  // A log costs a read for each container. For a release, it is read only if nothing counts the requests.
  const workloads = listWatched(round, ...relations).filter(
    ({ object }) => round.subject.release === undefined || !describeCounts(round, object).isCounted,
  );
  const read = (await Promise.all(workloads.map((workload) => readWorkload(round, workload)))).flat();
  const others = round.indicators.filter(({ reader }) => reader !== round.reader);
  const all = [...read.map(({ indicator }) => indicator), ...others];
  return read.map(({ indicator, mayBeNoise }) => {
    const work = mayBeNoise ? findSucceedingWork(all, indicator.resource) : undefined;
    return work ? { ...indicator, outrankedBy: work.id } : indicator;
  });
}

/** Whether an error that the diagnosis quotes is being measured. */
export const watchesCitedError = ({ indicators }: Round): boolean =>
  indicators.some(({ state }) => LogBaseline.safeParse(state).data?.errors.watched.some(({ isCited }) => isCited));

async function readWorkload(round: Round, workload: WatchedWorkload) {
  const { object } = workload;
  const stored = LogBaseline.safeParse(findIndicator(round, getRequestsId(object))?.state).data;
  const { baseline, log: before } = stored ? { baseline: stored, log: undefined } : await readBaseline(round, object);
  const addLog = ({ measure }: LogIndicator, timeline: Measurement[], log: LogReading, period: Period) =>
    addMeasurements(timeline, log.is === 'read' ? measure(log, timeline) : [toUnread(object, log, period)]);
  const earlier = defineIndicators(round, workload, baseline).map((indicator) => {
    const measurements = findIndicator(round, indicator.definition.id)?.measurements ?? [];
    return before ? addLog(indicator, measurements, before, getEarlierPeriods(round).baseline) : measurements;
  });
  const [unread] = earlier.flatMap((item) => getUnreadPeriod(round, item) ?? []).sort((a, b) => a.from - b.from);
  // Without a baseline, a later log has nothing to be compared with.
  const after = unread && baseline ? await readLogEvents(round, object, unread) : before;
  const state =
    baseline && unread && after?.is === 'read'
      ? {
          ...baseline,
          requests: recordLoggedAnswers(baseline.requests, after),
          traffic: recordLoggedTraffic(baseline.traffic, after),
        }
      : baseline;
  const timelines = defineIndicators(round, workload, state).map((indicator, index) => {
    const measurements = earlier[index] ?? [];
    return {
      ...indicator,
      measurements: unread && after ? addLog(indicator, measurements, after, unread) : measurements,
    };
  });
  // A log that Mendgate was never allowed to read is not one of its sources.
  const wasRead = timelines.some(({ measurements }) => sumTotals(measurements) > 0);
  if (after?.is === 'not_allowed' && !wasRead && !wasRevoked(round, workload, after)) return [];
  const routes = { id: `logged routes ${toTargetKey(object)}`, resource: object };
  const silent = state && workload.relation === 'affected' ? measureSilentRoutes(round, state.traffic, routes) : [];
  return [
    ...timelines.map(({ definition, measurements, mayBeNoise }) => ({
      indicator: recordPeriods(round, definition, measurements),
      mayBeNoise,
    })),
    ...silent.map((indicator) => ({ indicator, mayBeNoise: false })),
  ];
}

/** Whether the diagnosis could still read logs in the namespace of a workload whose log is now forbidden. */
const wasRevoked = ({ incident }: Round, { object }: WatchedWorkload, { cause }: ReadFailure): boolean =>
  cause === 'forbidden' &&
  (incident?.diagnosis?.observations ?? []).some(
    (item) => item.type === 'log' && item.resource.namespace === object.namespace,
  );

const getRequestsId = (workload: Resource): string => `logged requests ${toTargetKey(workload)}`;

const toUnread = (workload: Resource, log: Exclude<LogReading, { is: 'read' }>, period: Period): Measurement => ({
  ...period,
  ...toUnreadable(log.reason, `the logs of ${formatResource(workload)}`),
  ...(log.is === 'no_pods' && { is: 'pending' }),
});

/** Reads the time before the fix. There is no baseline if a read has failed, so that the next round tries again. */
async function readBaseline(round: Round, workload: Resource): Promise<{ baseline?: LogBaseline; log: LogReading }> {
  const { baseline, opening, usual } = getEarlierPeriods(round);
  const log = await readLogEvents(round, workload, baseline);
  if (log.is === 'no_pods') return { baseline: emptyBaseline, log };
  if (log.is !== 'read') return { log };
  const readings = [log, ...(opening.from < baseline.from ? [await readLogEvents(round, workload, opening)] : [])];
  const logs = readings.filter((item) => item.is === 'read');
  const hasMeasures = logs.some(({ events }) => events.some(({ error, request }) => error ?? request));
  const earlier = hasMeasures ? await readLogEvents(round, workload, usual) : undefined;
  const usualLog = earlier?.is === 'read' ? earlier : undefined;
  const usualEvents = usualLog?.events ?? [];
  const quotes = {
    plan: (round.subject.plan?.evidence ?? []).flatMap(({ ref, message }) => (ref?.type === 'log' ? message : [])),
    diagnosis: (await listDiagnosedErrors(round)).flatMap(({ resource, example }) =>
      isSameObject(resource, workload) ? example : [],
    ),
  };
  // Only what fails just before the fix can show its effect.
  const requests = buildRequestBaseline(
    log.events,
    round.subject.release && !usualLog?.events.length ? log.events : usualEvents,
  );
  const errors = buildErrorBaseline(logs, usualEvents, quotes);
  return { baseline: { requests, errors, traffic: findLoggedTraffic(usualLog, log) }, log };
}

function defineIndicators(
  round: Round,
  { object, relation }: WatchedWorkload,
  state: LogBaseline | undefined,
): LogIndicator[] {
  const { requests, errors } = state ?? emptyBaseline;
  const [key, label] = [toTargetKey(object), formatResource(object)];
  const common = { resource: object, relation, stepSeconds: slotSeconds };
  const name = `the logged requests to ${label}${requests.routesLabel ? ` for ${requests.routesLabel}` : ''}`;
  const measureGroup =
    (group: RouteGroup): LogIndicator['measure'] =>
    (log, earlier) => {
      const measure = (baseline: RequestBaseline, counted = log) =>
        measureLoggedRequests(
          counted,
          earlier,
          baseline,
          group,
          relation !== 'control' && group === 'failed' ? label : undefined,
        );
      if (relation === 'control' || log.from < 0) return measure(requests);
      const { effectAt = 0 } = round.rollout;
      const byErrors = measure({ ...requests, maxMilliseconds: Infinity }, omitEarlierRequests(log, effectAt));
      return excuseSlowStart(measure(requests), byErrors, effectAt, label);
    };
  const work: LogIndicator = {
    definition: { ...common, id: getRequestsId(object), name, kind: 'requests', isWork: true, state },
    measure: measureGroup('failed'),
  };
  const otherRoutes: LogIndicator = {
    definition: {
      ...common,
      id: `other routes ${key}`,
      name: `the other logged requests to ${label}`,
      kind: 'requests',
    },
    measure: measureGroup('others'),
  };
  const counted = requests.routes.failed.length > 0 ? [work, otherRoutes] : [work];
  if (relation === 'control') return counted;
  const watched = errors.watched.map(
    (error): LogIndicator => ({
      definition: {
        ...common,
        id: `error ${key} ${error.key}`,
        name: `the error "${error.line}" of ${label}`,
        kind: 'errors',
      },
      mayBeNoise: !error.isFault,
      measure: (log) => measureError(log, error, label),
    }),
  );
  const otherErrors: LogIndicator = {
    definition: { ...common, id: `errors ${key}`, name: `new errors of ${label}`, kind: 'errors' },
    mayBeNoise: true,
    measure: (log, earlier) => [measureOtherErrors(log, earlier, errors, label)],
  };
  return [...counted, ...watched, otherErrors];
}
