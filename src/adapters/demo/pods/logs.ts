import { toInstant } from '../../../contracts/common/time.ts';
import type { LogPeriod } from '../../../core/platform/ports/cluster.ts';
import { hashParts } from '../identifiers.ts';
import type { PodRecord } from '../state.ts';
import type { Timings } from '../timings.ts';
import type { AppRequirements } from './behavior.ts';
import { buildAccessLines, buildConnectionErrors, type Callee } from './calls.ts';
import { type Attempt, getAttempt } from './restart-schedule.ts';
import { type ContainerTimeline, getContainerPhase, getPodTimeline, getReadyTime } from './timeline.ts';
import { type Load, type Traffic, timeoutMs } from './traffic.ts';

interface LogRequest {
  container: string;
  previous: boolean;
  lines: number;
  period?: LogPeriod | undefined;
}

const logIntervalMs = 15_000;

/**
 * Generates a container log.
 *
 * @param surroundings - The Services that the pod calls, and the traffic of its Deployment.
 * @returns Undefined if the requested container instance never ran.
 */
export function renderLog(
  pod: PodRecord,
  request: LogRequest,
  at: number,
  timings: Timings,
  { callees, traffic }: { callees: readonly Callee[]; traffic: Traffic | undefined },
): string | undefined {
  const timeline = getPodTimeline(pod, timings).containers.find(
    ({ container }) => container.name === request.container,
  );
  if (timeline === undefined) return undefined;
  const run = selectAttempt(timeline, request.previous, Math.min(at, pod.deletedAt ?? at), timings);
  if (run === undefined) return undefined;
  if (timeline.failure?.is === 'start') return '';
  const until = Math.min(at, run.until, pod.deletedAt ?? at);
  const requirements = pod.behavior[request.container];
  const readyAt = getReadyTime(timeline, run);
  const lines =
    requirements?.hasAccessLog && readyAt <= until
      ? buildAccessLines(callees, readyAt, until)
      : [
          ...buildStartupLines(pod, timeline, run),
          ...(buildJournalLines(requirements, run) ?? buildTrafficLines(timeline, run, until, traffic, timings)),
          ...buildConnectionErrors(callees, at, Math.max(run.from, until - 1000)),
        ];
  if (until === run.until) lines.push(...buildExitLines(timeline, run));
  const tail = request.lines <= 0 ? [] : selectPeriod(lines, at, request.period).slice(-request.lines);
  return tail.map((line) => `${line}\n`).join('');
}

/** A line without a timestamp was written together with the one before it. */
function selectPeriod(lines: string[], at: number, period: LogPeriod | undefined): string[] {
  if (period === undefined) return lines;
  let age = 0;
  return lines.filter((line) => {
    if (/^\d/.test(line)) age = (at - Date.parse(line.slice(0, line.indexOf(' ')))) / 1000;
    return age <= period.sinceSeconds && age >= (period.untilSeconds ?? 0);
  });
}

/** While a container is waiting, both the current and the previous log refer to the attempt that just ended. */
function selectAttempt(
  timeline: ContainerTimeline,
  previous: boolean,
  at: number,
  timings: Timings,
): Attempt | undefined {
  const phase = getContainerPhase(timeline, at, timings);
  if (phase.is === 'creating' || phase.is === 'pulling') return undefined;
  if (!previous || phase.is === 'waiting') return phase.last;
  return phase.last.index === 0 ? undefined : getAttempt(timeline.schedule, phase.last.index - 1);
}

function buildStartupLines({ uid }: PodRecord, { container }: ContainerTimeline, run: Attempt): string[] {
  const build = hashParts('build', container.image ?? '').slice(0, 7);
  return [
    `${toInstant(run.from)} INFO starting ${container.name} build ${build}`,
    `${toInstant(run.from + 20)} INFO instance ${uid.slice(0, 8)}`,
  ];
}

function buildJournalLines(requirements: AppRequirements | undefined, run: Attempt): string[] | undefined {
  const { journal, since = 0 } = requirements ?? {};
  return journal?.flatMap(({ secondsBefore, line }) => {
    const at = since - secondsBefore * 1000;
    return at < run.from ? [] : `${toInstant(at)} ${line}`;
  });
}

/** Periodic request counts. An application that fails at startup logs none. */
function buildTrafficLines(
  timeline: ContainerTimeline,
  run: Attempt,
  until: number,
  traffic: Traffic | undefined,
  { logRetention }: Timings,
): string[] {
  const ready = run.index === 0 ? timeline.readyAfter.first : timeline.readyAfter.later;
  const receivesTraffic = Number.isFinite(ready);
  if (!receivesTraffic && timeline.failure?.is !== 'probes') return [];
  const from = run.from + 200;
  // A container that never became ready receives no requests.
  const ticks = receivesTraffic ? Math.floor((until - from) / logIntervalMs) : 0;
  const first = Math.max(1, ticks - Math.floor(logRetention / logIntervalMs));
  const lines = until < from ? [] : [`${toInstant(from)} INFO accepting requests`];
  for (let tick = first; tick <= ticks; tick += 1) {
    const at = from + tick * logIntervalMs;
    // Without simulated traffic, the count is varied but deterministic.
    const { requests, timeouts } = traffic
      ? countPerPod(traffic.getLoad(at))
      : { requests: 20 + ((run.index * 7 + tick * 37) % 60), timeouts: 0 };
    lines.push(`${toInstant(at)} INFO ${requests} requests in the last 15 s`);
    if (timeouts > 0)
      lines.push(`${toInstant(at)} ERROR ${timeouts} requests timed out after ${timeoutMs} ms waiting for a worker`);
  }
  return lines;
}

function countPerPod({ demand, timeouts, readyPods }: Load): { requests: number; timeouts: number } {
  const seconds = logIntervalMs / 1000 / Math.max(1, readyPods);
  return { requests: Math.round(demand * seconds), timeouts: Math.round(timeouts * seconds) };
}

/** The final lines of a terminated container. An OOM kill logs no error. */
function buildExitLines(timeline: ContainerTimeline, run: Attempt): string[] {
  const at = toInstant(run.until - 10);
  switch (timeline.failure?.is) {
    case 'variable':
      return [
        `${at} FATAL configuration: required environment variable ${timeline.failure.variable} is not set`,
        `${at} INFO exiting with status 1`,
      ];
    case 'setting':
      return [
        `${at} FATAL configuration: invalid value "${timeline.failure.value}" for ${timeline.failure.key}`,
        `${at} INFO exiting with status 1`,
      ];
    case 'data':
      return [`${at} FATAL ${timeline.failure.message}`, `${at} INFO exiting with status 1`];
    case 'crash':
      return [
        `${at} FATAL unhandled exception, exiting with status 1`,
        'TypeError: cannot apply price rule: rule.window is not iterable',
        '    at applyRules (/app/dist/pricing/rules.js:118:23)',
        '    at loadCatalogue (/app/dist/pricing/catalogue.js:44:11)',
        '    at main (/app/dist/main.js:9:3)',
      ];
    case 'memory': {
      const half = toInstant(run.from + (run.until - run.from) / 2);
      return run.index === 0 && Number.isFinite(timeline.readyAfter.first)
        ? []
        : [`${half} INFO warming cache: 40% loaded`, `${at} INFO warming cache: 80% loaded`];
    }
    case 'leak':
      return [`${at} INFO index: 3 segments open, merging`];
    case 'probes':
      return [`${at} INFO signal received, shutting down`];
    default:
      return [];
  }
}
