// Counts the requests in an access log. Only those to the routes that failed before a fix can confirm a recovery.

import { quantile } from 'simple-statistics';
import * as z from 'zod';
import type { Measurement } from '../../../../../contracts/remediation/verification.ts';
import { formatCount, truncateText } from '../../../../../text/text.ts';
import { clientClosedStatus } from '../../../../evidence/logs/entries.ts';
import type { Count } from '../../significance.ts';
import { getSlowMilliseconds, getUsualShare, measureRequests, minFailures, usualQuantile } from '../../slots.ts';
import type { Sample } from '../round.ts';
import { findRoutes, getRouteGroup, maxRoutes, type RouteGroup, Routes, recordAnswers } from '../routes.ts';
import { type Log, type LogEvent, type LoggedRequest, splitLog } from './events.ts';

/** A route is one kind of client, a method and the first `depth` segments of a path. */
const LoggedRoutes = Routes.extend({ depth: z.int() });
type LoggedRoutes = z.infer<typeof LoggedRoutes>;

/** What a workload's requests are compared with after a fix. */
export const RequestBaseline = z.object({
  /** If none has failed, all requests are counted together. */
  routes: LoggedRoutes,
  /** Names the failed routes, unless they had all requests. */
  routesLabel: z.string().exactOptional(),
  /** A slower answer is a failure. */
  maxMilliseconds: z.number().exactOptional(),
  /** The usual share of failures of each group. Absent if no earlier log has a request. */
  usualShares: z.object({ failed: z.number(), others: z.number() }).exactOptional(),
  /** With a higher share of 4xx responses, the workload rejects what it should serve. */
  maxRejectedShare: z.number(),
});
export type RequestBaseline = z.infer<typeof RequestBaseline>;

const maxDepth = 6;
/** Some clients always leave early. Without an earlier log, up to this share of them is taken to be usual. */
const defaultAbandonedShare = 0.05;
/** Proxies and clients commonly give up on a request after this long. */
const timeoutSeconds = 60;
/** Clients cause some 4xx responses. Their share may rise by `rise`, or reach `max` if the usual one is unknown. */
const rejection = { rise: 0.5, max: 0.9 };

const listRequests = (events: readonly LogEvent[]): LoggedRequest[] => events.flatMap(({ request }) => request ?? []);
const isAbandoned = ({ status }: LoggedRequest): boolean => status === clientClosedStatus;
/** Whether the workload refused a request as the client's mistake. */
export const isRejected = (request: LoggedRequest): boolean =>
  request.status >= 400 && request.status < 500 && !isAbandoned(request);
const getRejectedShare = (requests: readonly LoggedRequest[]): number =>
  requests.filter(isRejected).length / Math.max(1, requests.length);
const hasFailed = (request: LoggedRequest, maxMilliseconds = Infinity): boolean =>
  request.status >= 500 || isAbandoned(request) || (request.milliseconds ?? 0) > maxMilliseconds;
const toRouteKey = ({ client = '', method, path }: LoggedRequest, depth: number): string =>
  `${client} ${method ? `${method} ` : ''}${path.split('/', depth + 1).join('/') || '/'}`;

/** A request that was rejected shows neither that the workload fails nor that it works. */
function count(requests: readonly LoggedRequest[], maxMilliseconds: number | undefined): Count {
  const counted = requests.filter((request) => !isRejected(request));
  return { total: counted.length, failed: counted.filter((request) => hasFailed(request, maxMilliseconds)).length };
}

function select(requests: readonly LoggedRequest[], routes: LoggedRoutes, group: RouteGroup): LoggedRequest[] {
  const selected = routes.failed.length > 0 ? group : 'others';
  return requests.filter((request) => getRouteGroup(routes, toRouteKey(request, routes.depth)) === selected);
}

/** Compares the entries of an incident with those from well before it. */
export function buildRequestBaseline(events: readonly LogEvent[], usualEvents: readonly LogEvent[]): RequestBaseline {
  const [requests, usual] = [listRequests(events), listRequests(usualEvents)];
  // Some answers during the incident may be slow by nature, so only the slowest says what is usual.
  const usualMilliseconds = getDuration(usual, usualQuantile) ?? getDuration(requests, 1);
  const maxMilliseconds = usualMilliseconds === undefined ? undefined : getSlowMilliseconds(usualMilliseconds);
  const routes = findLoggedRoutes(requests, usual, maxMilliseconds);
  const getShare = (group: RouteGroup) => getUsualShare(count(select(usual, routes, group), maxMilliseconds));
  const selected = select(requests, routes, 'failed');
  return {
    routes,
    ...(routes.failed.length > 0 && selected.length < requests.length && { routesLabel: formatRoutes(routes.failed) }),
    ...(maxMilliseconds && { maxMilliseconds }),
    ...(usual.length > 0 && { usualShares: { failed: getShare('failed'), others: getShare('others') } }),
    maxRejectedShare: getMaxRejectedShare(selected, select(usual, routes, 'failed')),
  };
}

function getMaxRejectedShare(before: readonly LoggedRequest[], usual: readonly LoggedRequest[]): number {
  const share = getRejectedShare(usual.length > 0 ? usual : before);
  if (share > rejection.max) return 1;
  return usual.length > 0 ? Math.min(rejection.max, share + rejection.rise) : rejection.max;
}

function getDuration(requests: readonly LoggedRequest[], share: number): number | undefined {
  const durations = requests.flatMap(({ status, milliseconds }) => (status < 400 ? (milliseconds ?? []) : []));
  return durations.length > 0 ? quantile(durations, share) : undefined;
}

function findLoggedRoutes(
  requests: readonly LoggedRequest[],
  usual: readonly LoggedRequest[],
  maxMilliseconds: number | undefined,
): LoggedRoutes {
  const depth = chooseDepth(requests.filter((request) => hasFailed(request, maxMilliseconds)));
  function countRoutes(items: readonly LoggedRequest[]) {
    const groups = [...Map.groupBy(items, (item) => toRouteKey(item, depth))];
    return new Map(groups.map(([route, own]) => [route, count(own, maxMilliseconds)]));
  }
  return { ...findRoutes(countRoutes(requests), countRoutes(usual)), depth };
}

/** Records which routes have answered in a log from after the fix. */
export function recordLoggedAnswers(baseline: RequestBaseline, { events }: Log): RequestBaseline {
  const answers = listRequests(events).map((request) => ({
    route: toRouteKey(request, baseline.routes.depth),
    total: 1,
    failed: Number(hasFailed(request)),
  }));
  return { ...baseline, routes: recordAnswers(baseline.routes, answers) };
}

/**
 * Leaves out the requests that arrived before the fix took effect, and were logged when they ended. Without a duration,
 * that may be any timeout in the first minute.
 */
export function omitEarlierRequests(log: Log, effectAt: number): Log {
  const isEarlier = ({ at = log.to, request }: LogEvent) => {
    if (request === undefined) return false;
    const isTimeout = request.status === 504 || isAbandoned(request);
    return at - (request.milliseconds ?? (isTimeout ? 1000 * timeoutSeconds : 0)) / 1000 < effectAt;
  };
  // Their entries stay, because a log without any has no slots.
  return { ...log, events: log.events.map((event) => (isEarlier(event) ? { at: event.at } : event)) };
}

/** A name in a path makes each request unique, so paths are shortened until they repeat. */
function chooseDepth(failures: readonly LoggedRequest[]): number {
  const limit = Math.min(maxRoutes, Math.max(1, failures.length / 2));
  let depth = maxDepth;
  while (depth > 0 && new Set(failures.map((request) => toRouteKey(request, depth))).size > limit) depth--;
  return depth;
}

/** Formats a path, whose IDs have been replaced, and its method. */
export const formatLoggedRoute = (route: string): string => truncateText(route.replace(/\/0(?=\/|$)/g, '/*'), 80);

function formatRoutes(keys: readonly string[]): string {
  const paths = [...new Set(keys.map((key) => formatLoggedRoute(key.slice(key.indexOf(' ') + 1))))];
  const [main = '/'] = paths;
  return paths.length > 1 ? `${main} and ${formatCount(paths.length - 1, 'other path')}` : main;
}

/**
 * Continues the measurements of one group of routes with a log.
 *
 * @param label - Names the workload if the group must go on serving requests after the fix.
 */
export function measureLoggedRequests(
  log: Log,
  earlier: readonly Measurement[],
  { routes, maxMilliseconds, usualShares, maxRejectedShare }: RequestBaseline,
  group: RouteGroup,
  label?: string,
): Measurement[] {
  const { from, to } = log;
  const selectOwn = (events: readonly LogEvent[]) => select(listRequests(events), routes, group);
  const requests = selectOwn(log.events);
  if (
    label &&
    from >= 0 &&
    requests.filter(isRejected).length >= minFailures &&
    getRejectedShare(requests) > maxRejectedShare
  )
    return [{ from, to, ...describeRejection(requests, label) }];

  const isWaiting = group === 'failed' && from >= 0 && routes.awaited.length > 0;
  const counts = splitLog(log).map(({ events, ...slot }) => {
    const counted = count(selectOwn(events), maxMilliseconds);
    return { ...slot, ...(isWaiting && counted.failed === 0 ? { total: 0, failed: 0 } : counted) };
  });
  const abandonedShare = requests.filter(isAbandoned).length / Math.max(1, requests.length);
  const silent = isWaiting ? routes.awaited : routes.failed;
  const target = silent.length > 0 ? ` to ${formatRoutes(silent)}` : '';
  return measureRequests(earlier, counts, {
    usualShare: usualShares?.[group] ?? Math.min(defaultAbandonedShare, abandonedShare),
    silence: label
      ? { is: 'unknown', message: `${label} no longer logs the requests${target} that it received before the fix` }
      : undefined,
  });
}

function describeRejection(requests: readonly LoggedRequest[], label: string): Sample {
  const rejected = requests.filter(isRejected);
  const statuses = [...new Set(rejected.map(({ status }) => status))].slice(0, 3).join(' or ');
  const part = rejected.length === requests.length ? 'all' : rejected.length;
  const message = `${label} answered ${part} of its last ${requests.length} requests with the status ${statuses}`;
  return { is: 'unknown', message };
}
