// The calls of a pod to the Services that its environment names, and what it logs about them.
import { toInstant } from '../../../contracts/common/time.ts';
import { type Traffic, timeoutMs } from './traffic.ts';

/** A Service that a pod calls. Times are epoch milliseconds. */
export interface Callee {
  url: string;
  hasReadyEndpoints(at: number): boolean;
  traffic: Traffic | undefined;
}

/** The access log is rotated this soon, because every diagnosis and check parses all of it. */
const accessLogSeconds = 30;
const pageMs = 12;

/** Returns an error for each Service that cannot be reached at a time. */
export const buildConnectionErrors = (callees: readonly Callee[], at: number, loggedAt: number): string[] =>
  callees
    .filter(({ hasReadyEndpoints }) => !hasReadyEndpoints(at))
    .map(({ url }) => {
      const host = url.replace(/^\w+:\/\//, '');
      return `${toInstant(loggedAt)} ERROR call to ${url} failed: dial tcp ${host}: connect: connection refused`;
    });

/** Returns the access log of a pod that serves one page a second, and calls every Service for it. */
export function buildAccessLines(callees: readonly Callee[], from: number, until: number): string[] {
  const last = Math.floor(until / 1000);
  const first = Math.max(Math.ceil(from / 1000), last - accessLogSeconds + 1);
  const seconds = Array.from({ length: Math.max(0, last - first + 1) }, (_, index) => first + index);
  return seconds.flatMap((second) => servePage(callees, second));
}

function servePage(callees: readonly Callee[], second: number): string[] {
  const at = 1000 * second;
  // These numbers vary, but are the same in every read.
  const [basket, percentile] = [1000 + ((second * 37) % 9000), (second * 37) % 100];
  const respond = (status: number, waitMs: number) =>
    `${toInstant(at)} GET /basket/${basket} ${status} ${pageMs + Math.round(waitMs)} ms`;
  const errors = buildConnectionErrors(callees, at, at);
  if (errors.length > 0) return [...errors, respond(502, 0)];
  const loads = callees.flatMap(({ traffic }) => traffic?.getLoad(at) ?? []);
  if (loads.some(({ timeouts, demand }) => percentile < (100 * timeouts) / demand)) return [respond(504, timeoutMs)];
  return [respond(200, Math.max(0, ...loads.map(({ latencyMs }) => latencyMs)))];
}
