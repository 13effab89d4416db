// Finds the routes that have fallen silent since a fix. Neither a log nor a metric counts a request that hangs.
import { sum } from 'simple-statistics';
import * as z from 'zod';
import type { Resource } from '../../../../contracts/common/resource.ts';
import type { Indicator } from '../../../../contracts/remediation/verification.ts';
import { formatCount } from '../../../../text/text.ts';
import { formatResource } from '../../../../views/common/resource.ts';
import { formatDuration } from '../../../../views/common/time.ts';
import { odds } from '../rule.ts';
import { slotSeconds } from '../slots.ts';
import type { Period, Round } from './round.ts';
import { maxRoutes } from './routes.ts';

/** Fewer requests do not show a route's rate. */
const minRequests = 10;
/** A route that can pause for longer than this by chance is rare, and its silence shows nothing. */
const maxPauseSeconds = 300;
/** The time long before an incident says what is usual if it has had requests for this long. */
const minUsualSeconds = 120;
const maxNamedRoutes = 3;

/** The routes of a workload that are in regular use, and when each last answered. */
export const RouteTraffic = z
  .object({
    routes: z.array(
      z.object({
        route: z.string(),
        /** From this length on, a pause is improbable. */
        pauseSeconds: z.number(),
        answeredAt: z.number().exactOptional(),
      }),
    ),
    /** The end of the time that has been read since the fix. */
    readUntil: z.number(),
  })
  .default({ routes: [], readUntil: 0 });
export type RouteTraffic = z.infer<typeof RouteTraffic>;

/** The answers of one route in one slot. */
export type RouteAnswers = Period & { route: string; total: number };

/** Selects the answers that say what is usual. An incident has traffic of its own, so earlier ones are preferred. */
export function selectUsualAnswers(usual: readonly RouteAnswers[], before: readonly RouteAnswers[]): RouteAnswers[] {
  const [earlier, recent] = [omitEmpty(usual), omitEmpty(before)];
  return getSpanSeconds(earlier) >= Math.min(minUsualSeconds, getSpanSeconds(recent) || Infinity) ? earlier : recent;
}

const omitEmpty = (answers: readonly RouteAnswers[]): RouteAnswers[] =>
  answers.filter(({ total }) => total > 0).sort((a, b) => a.from - b.from);

const getSpanSeconds = (answers: readonly RouteAnswers[]): number =>
  (answers.at(-1)?.to ?? 0) - (answers[0]?.from ?? 0);

/**
 * Finds the routes that are in regular use, the busiest first.
 *
 * @param usual - From {@link selectUsualAnswers}.
 */
export function findRegularRoutes(usual: readonly RouteAnswers[]): RouteTraffic {
  const span = { from: usual[0]?.from ?? 0, to: usual.at(-1)?.to ?? 0 };
  const routes = [...Map.groupBy(usual, ({ route }) => route)]
    .map(([route, answers]) => ({ route, pauseSeconds: getImprobablePause(answers, span) }))
    .filter(({ pauseSeconds }) => pauseSeconds <= maxPauseSeconds)
    .sort((a, b) => a.pauseSeconds - b.pauseSeconds);
  return { routes: routes.slice(0, maxRoutes), readUntil: 0 };
}

/**
 * Requests that arrive at random with the rate `r` pause for `t` seconds with the chance e^(-rt). Those of a scheduled
 * client arrive in bursts, so the pause must also be longer than any that the route has made.
 */
function getImprobablePause(answers: readonly RouteAnswers[], span: Period): number {
  const requests = sum(answers.map(({ total }) => total));
  if (requests < minRequests) return Infinity;
  const starts = [...answers.map(({ from }) => from), span.to];
  const longest = Math.max(...starts.map((start, index) => start - (answers[index - 1]?.to ?? span.from)));
  // A pause of whole slots also includes parts of the slots around it.
  const observed = longest > 0 ? longest + Math.min(...answers.map(({ from, to }) => to - from)) : 0;
  const byChance = (Math.log(odds) * (span.to - span.from)) / requests;
  return Math.ceil(Math.max(2 * slotSeconds, observed, byChance));
}

/** Records the answers of a period after the fix that has been read until `readUntil`. */
export function recordTraffic(
  traffic: RouteTraffic,
  answers: readonly RouteAnswers[],
  readUntil: number,
): RouteTraffic {
  const latest = new Map(omitEmpty(answers).map(({ route, to }) => [route, to]));
  return {
    routes: traffic.routes.map((item) => ({
      ...item,
      // An earlier time can lie ahead if the clock has been set back.
      answeredAt: Math.min(readUntil, Math.max(item.answeredAt ?? 0, latest.get(item.route) ?? 0)),
    })),
    readUntil,
  };
}

/** Returns an indicator that names the regular routes whose silence since the fix is improbable, if there are any. */
export function measureSilentRoutes(
  { reader, rollout: { effectAt = Infinity } }: Round,
  { routes, readUntil }: RouteTraffic,
  { id, resource }: { id: string; resource: Resource },
): Indicator[] {
  const silent = routes
    .map(({ answeredAt = 0, ...item }) => ({ ...item, since: Math.max(effectAt, answeredAt) }))
    .filter(({ since, pauseSeconds }) => since + pauseSeconds <= readUntil);
  if (silent.length === 0) return [];
  const from = Math.min(...silent.map(({ since, pauseSeconds }) => since + pauseSeconds));
  const seconds = readUntil - Math.max(...silent.map(({ since }) => since));
  const named = silent.slice(0, maxNamedRoutes).map(({ route }) => route);
  const more = silent.length > named.length ? ` or ${formatCount(silent.length - named.length, 'other route')}` : '';
  const workload = formatResource(resource);
  const message = `${workload} has answered no request to ${named.join(' or ')}${more} for ${formatDuration(seconds)}, which is improbable at the usual rate`;
  const measurements = [{ from, to: readUntil, is: 'unknown', message } as const];
  return [
    { id, reader, name: `the routes of ${workload}`, resource, kind: 'traffic', relation: 'affected', measurements },
  ];
}
