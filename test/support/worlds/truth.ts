// What really happens in a world, whether or not a source reports it.

import type { RequestResult } from '../../../src/contracts/probes/own-requests.ts';
import { isDuring, never, requestsPerMinute, type Span, type World } from './world.ts';

/** The services of every world. */
export const services = ['cart', 'web', 'search'] as const;
export type Service = (typeof services)[number];

/** The revision of `cart` before or after the fix. */
export type Revision = 'old' | 'new';

/** One request to a service. */
export interface Request {
  at: number;
  hasFailed: boolean;
}

/** A partial fix leaves this part of the failures. */
const partialFactor = 1 / 3;
const secondFaultShare = 0.2;

function isActive({ fault }: World, time: number): boolean {
  if (fault.pattern === 'bursts') return fault.bursts.some((burst) => isDuring(burst, time));
  if (!isDuring(fault, time)) return false;
  if (fault.pattern !== 'intermittent') return true;
  return (time - fault.from + fault.phaseSeconds) % (fault.activeSeconds + fault.pauseSeconds) < fault.activeSeconds;
}

/** Whether the new revision crashes at every start. A rolling update then keeps the old one. */
const isStalled = ({ fault, fix }: World): boolean =>
  fix.effect === 'crashes' ||
  (fix.effect === 'useless' && fault.symptom === 'crashes' && fault.pattern !== 'intermittent');

/** Returns when the old revision is stopped. */
export function getRetirement(world: World): number {
  if (world.fix.strategy === 'Recreate') return 1;
  return isStalled(world) ? never : world.fix.readyAt;
}

/** Whether a revision has crashed, and has not started again. */
function isCrashed(world: World, revision: Revision, time: number): boolean {
  const { fault, fix } = world;
  const isFaulty = fault.symptom === 'crashes' && isActive(world, time);
  if (revision === 'old') return isFaulty;
  return time >= fix.readyAt && (isStalled(world) || (fix.effect === 'useless' && isFaulty));
}

/** Lists the periods up to `now` in which a revision was down. */
export function listCrashes(world: World, revision: Revision, now: number): Span[] {
  const crashes: Span[] = [];
  for (let time = world.fault.from; time <= now; time++) {
    if (!isCrashed(world, revision, time)) continue;
    const last = crashes.at(-1);
    if (last?.to === time) last.to++;
    else crashes.push({ from: time, to: time + 1 });
  }
  return crashes;
}

/** Returns the revision that answers the requests to `cart`, if any does. */
export function findServing(world: World, time: number): Revision | undefined {
  const revision = time < getRetirement(world) ? 'old' : 'new';
  const isStarting = revision === 'new' && time < world.fix.readyAt;
  return isStarting || isCrashed(world, revision, time) ? undefined : revision;
}

function getCartShare(world: World, time: number): number {
  const { fault, fix } = world;
  const revision = findServing(world, time);
  const share = isActive(world, time) ? fault.share : 0;
  if (revision === undefined) return 1;
  if (revision === 'old' || fix.effect === 'useless') return share;
  if (fix.effect === 'partial') return share * partialFactor;
  return fix.effect === 'right' ? 0 : 1;
}

function getFailedShare(world: World, service: Service, time: number): number {
  const { fault, burst, usualShare } = world;
  if (isDuring(burst, time)) return 1;
  if (service === 'search') return usualShare;
  const share = Math.max(usualShare, getCartShare(world, time));
  const hasSecondFault = service === 'web' && fault.pattern === 'double' && time >= fault.from;
  return hasSecondFault ? share + (1 - share) * secondFaultShare : share;
}

/** Lists the requests that a service answered in a period. Each fails by chance. */
export function listRequests(world: World, service: Service, { from, to }: Span): Request[] {
  if (world.traffic === 'none') return [];
  const interval = 60 / requestsPerMinute[world.traffic];
  const end = world.traffic === 'stops' ? Math.min(0, to) : to;
  const requests: Request[] = [];
  for (let number = Math.ceil(from / interval); number * interval < end; number++) {
    const at = number * interval;
    if (service === 'cart' && findServing(world, at) === undefined) continue;
    // A request that fails in `cart` fails in its caller too.
    const draw = drawNumber(world.seed + (service === 'search' ? 1 : 0), number);
    requests.push({ at, hasFailed: draw < getFailedShare(world, service, at) });
  }
  return requests;
}

/** Answers Mendgate's own requests to `web`, which no other source counts. */
export const answerRequests = (world: World, at: number, count: number): RequestResult[] =>
  Array.from({ length: count }, (_, index) => [
    drawNumber(world.seed + 2, Math.floor(at) - index) < getFailedShare(world, 'web', at) ? 503 : 200,
    20,
  ]);

/** Returns a number from 0 to 1 that depends only on its arguments, so that every source sees the same requests. */
function drawNumber(seed: number, index: number): number {
  let hash = seed;
  for (const value of [index, seed, index]) {
    hash = Math.imul(hash ^ value, 0x9e3779b1);
    hash = Math.imul(hash ^ (hash >>> 15), 0x85ebca6b);
    hash ^= hash >>> 13;
  }
  return (hash >>> 0) / 2 ** 32;
}

/** Counts the requests that a service answered in a period. */
export function countRequests(world: World, service: Service, span: Span): { total: number; failed: number } {
  const requests = listRequests(world, service, span);
  return { total: requests.length, failed: requests.filter(({ hasFailed }) => hasFailed).length };
}

/** Whether the fix makes things worse. */
export const isHarmful = ({ fix }: World): boolean => fix.effect === 'breaks-requests' || fix.effect === 'crashes';

/** Whether pods or tasks crash after the fix. */
const keepsCrashing = ({ fault, fix }: World): boolean =>
  fix.effect === 'crashes' || (fix.effect === 'useless' && fault.symptom === 'crashes');

/** Whether the fix ends all that is wrong. */
export const isRight = ({ fault, fix }: World): boolean => fix.effect === 'right' && fault.pattern !== 'double';

/** Returns when the alert resolves. An alert on requests also does so when there are no more of them. */
export function getResolveTime(world: World): number {
  const { alert, fix, traffic } = world;
  if (alert === undefined) return never;
  if (alert.watches === 'pods') return keepsCrashing(world) ? never : fix.readyAt + alert.lagSeconds;
  return (traffic === 'stops' ? 0 : isRight(world) ? fix.readyAt : never) + alert.lagSeconds;
}
