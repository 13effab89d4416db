// What really happens in a world, whether or not a source reports it.

import { createSeededRandom } from '../random.ts';
import { isDuring, never, type Span, type World } from './world.ts';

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
export const partialFactor = 1 / 3;
const secondFaultShare = 0.2;
const goldenRatio = (Math.sqrt(5) - 1) / 2;

function isActive({ fault, chance }: World, time: number): boolean {
  if (chance) return chance.bursts.some((burst) => isDuring(burst, time));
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

/** Returns the seconds between two requests to a service. */
export const getRequestInterval = ({ traffic }: World): number => (traffic === 'little' ? 10 : 1);

/**
 * Lists the requests that a service answered in a period. Unless the world leaves them to chance, the failures follow the golden
 * ratio, which spreads them irregularly, but without the long streaks of luck that would make the right verdict a
 * matter of chance.
 */
export function listRequests(world: World, service: Service, { from, to }: Span): Request[] {
  if (world.traffic === 'none') return [];
  const interval = getRequestInterval(world);
  const end = world.traffic === 'stops' ? Math.min(0, to) : to;
  const requests: Request[] = [];
  for (let number = Math.ceil(from / interval); number * interval < end; number++) {
    const at = number * interval;
    if (service === 'cart' && findServing(world, at) === undefined) continue;
    const position = world.chance
      ? createSeededRandom(world.chance.seed + number).next()
      : (number + world.fault.from) * goldenRatio;
    requests.push({ at, hasFailed: position - Math.floor(position) < getFailedShare(world, service, at) });
  }
  return requests;
}

/** Counts the requests that a service answered in a period. */
export function countRequests(world: World, service: Service, span: Span): { total: number; failed: number } {
  const requests = listRequests(world, service, span);
  return { total: requests.length, failed: requests.filter(({ hasFailed }) => hasFailed).length };
}

/** Lists when a fault or the fix has failed requests to a service. */
export const listFailures = (world: World, service: Service, span: Span): number[] =>
  listRequests({ ...world, usualShare: 0, burst: undefined }, service, span).flatMap(({ at, hasFailed }) =>
    hasFailed ? at : [],
  );

/** Lists the seconds between consecutive times. */
export const listPauses = (times: readonly number[]): number[] =>
  times.slice(1).map((at, index) => at - (times[index] ?? at));

/** Whether the fix makes things worse. */
export const isHarmful = ({ fix }: World): boolean => fix.effect === 'breaks-requests' || fix.effect === 'crashes';

/** Whether pods or tasks crash after the fix. */
export const keepsCrashing = ({ fault, fix }: World): boolean =>
  fix.effect === 'crashes' || (fix.effect === 'useless' && fault.symptom === 'crashes');

/** Returns from when the fix is in effect and nothing is wrong, apart from a burst. */
export function getRecoveryTime(world: World): number {
  const { fault, fix } = world;
  if (isHarmful(world) || fault.pattern === 'double') return never;
  return fix.effect === 'right' ? fix.readyAt : Math.max(fix.readyAt, fault.to);
}

/** Returns when the alert resolves. An alert on requests also does so when there are no more of them. */
export function getResolveTime(world: World): number {
  const { alert, fix, traffic } = world;
  if (alert === undefined) return never;
  if (alert.watches === 'pods') return keepsCrashing(world) ? never : fix.readyAt + alert.lagSeconds;
  return (traffic === 'stops' ? 0 : getRecoveryTime(world)) + alert.lagSeconds;
}
