// What the sources of all platforms share: the virtual clock, their lag and their outages.

import { MendgateError } from '../../../src/contracts/common/errors.ts';
import { type Instant, toInstant, toMillis } from '../../../src/contracts/common/time.ts';
import { collectedAt } from '../builders/objects.ts';
import { isDuring, type Outage, type World } from './world.ts';

/** A world at a true time, which the clock of Mendgate may not show. */
export interface Scene {
  readonly world: World;
  now: number;
}

const fixMillis = toMillis(collectedAt);

/** Converts seconds after the fix to an instant. */
export const toWorldInstant = (time: number): Instant => toInstant(fixMillis + time * 1000);
/** Converts seconds after the fix to epoch seconds. */
export const toEpochSeconds = (time: number): number => fixMillis / 1000 + time;
/** Converts an instant to seconds after the fix. */
export const toWorldTime = (at: Instant): number => (toMillis(at) - fixMillis) / 1000;

/** Returns by how many seconds the clock of Mendgate is ahead. */
export const getClockError = ({ world: { clockError }, now }: Scene): number =>
  clockError && isDuring(clockError, now) ? clockError.seconds : 0;

const isFailing = ({ world: { outage }, now }: Scene, source: Outage['source'], mode: Outage['mode']): boolean =>
  outage?.source === source && outage.mode === mode && isDuring(outage, now);

/** @throws MendgateError `Unavailable` while the source times out. */
export function assertAnswers(scene: Scene, source: Outage['source']): void {
  if (isFailing(scene, source, 'timeout'))
    throw new MendgateError('Unavailable', `the ${source} source did not answer in time`, 'Try again later.');
}

/** Returns the time up to which the metrics source has data. */
export function getMetricsEnd(scene: Scene): number {
  const { metrics, outage } = scene.world;
  const end = scene.now - (metrics?.lagSeconds ?? 0);
  return outage && isFailing(scene, 'metrics', 'empty') ? Math.min(end, outage.from) : end;
}

/** Whether the metrics source has lost a time for good, because it collected nothing then. */
export const isLost = ({ outage }: World, time: number): boolean => outage?.mode === 'empty' && isDuring(outage, time);

/** Returns the number of failures that the metrics source reports. Nonsense is negative, and so looks better than none. */
export const reportFailures = (scene: Scene, failed: number): number =>
  isFailing(scene, 'metrics', 'nonsense') ? -1000 : failed;

/** Stands for the methods of a port that verification must not call. */
export function refuse(): never {
  throw new Error('Verification called a method that a generated world does not have.');
}
