// Tells from an access log which routes are in regular use, and which have answered since a fix.
import {
  findRegularRoutes,
  type RouteAnswers,
  type RouteTraffic,
  recordTraffic,
  selectUsualAnswers,
} from '../silent-routes.ts';
import { type Log, type LoggedRequest, splitLog } from './events.ts';
import { formatLoggedRoute, isRejected } from './requests.ts';

type ToRoute = (request: LoggedRequest) => string | undefined;

const formatRoute = ({ method }: LoggedRequest, path: string): string =>
  formatLoggedRoute(`${method ? `${method} ` : ''}${path || '/'}`);

const toOwnRoute = (request: LoggedRequest): string => formatRoute(request, request.path);

/** A name in a path makes each request unique, so the paths that are not regular count under their first segment. */
function toKnownRoute({ routes }: RouteTraffic, request: LoggedRequest): string {
  const [own, [, first, ...rest]] = [toOwnRoute(request), request.path.split('/')];
  const isOwnRoute = rest.length === 0 || routes.some(({ route }) => route === own);
  return isOwnRoute ? own : formatRoute(request, `/${first}/**`);
}

function listAnswers(log: Log | undefined, toRoute: ToRoute): RouteAnswers[] {
  return (log ? splitLog(log) : []).flatMap(({ from, to, events }) => {
    const routes = events.flatMap(({ request }) => (request && toRoute(request)) ?? []);
    return [...Map.groupBy(routes, (route) => route)].map(([route, { length }]) => ({
      from,
      to,
      route,
      total: length,
    }));
  });
}

/** Finds the routes in regular use. Those that were only rejected, such as the paths of a scanner, are none. */
export function findLoggedTraffic(usual: Log | undefined, before: Log): RouteTraffic {
  function find(toRoute: ToRoute): RouteTraffic {
    const toServed: ToRoute = (request) => (isRejected(request) ? undefined : toRoute(request));
    return findRegularRoutes(selectUsualAnswers(listAnswers(usual, toServed), listAnswers(before, toServed)));
  }
  const byPath = find(toOwnRoute);
  return find((request) => toKnownRoute(byPath, request));
}

/** Records which routes have answered in a log from after the fix. */
export const recordLoggedTraffic = (traffic: RouteTraffic, log: Log): RouteTraffic =>
  recordTraffic(
    traffic,
    listAnswers(log, (request) => toKnownRoute(traffic, request)),
    log.to,
  );
