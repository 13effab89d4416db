// Describing a function takes four or more requests of a quota that plans need too, so checks do not repeat it.

import { findResourceType } from '../../../contracts/aws/resource-types/registry.ts';
import { type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import type { SettledResource, Verification } from '../../../contracts/remediation/verification.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';
import { isOnAws } from './context.ts';
import { isUpdating } from './readers/aws/targets.ts';
import type { Round } from './readers/round.ts';

/** A resource is described again after this time, because its metrics do not show that it was deleted. */
const maxAgeSeconds = 600;

/** Lists the resources that a check need not describe. */
export const listSettled = (verification: Verification | undefined, now: Instant): SettledResource[] =>
  verification?.settled?.filter(({ at }) => at <= now && secondsBetween(at, now) < maxAgeSeconds) ?? [];

/** Adds the resources that a round has described. The first read after a write can be stale, so it does not count. */
export async function updateSettled(round: Round, previous: Verification): Promise<SettledResource[] | undefined> {
  const { subject, rollout, now } = round;
  if (!isOnAws(subject) || rollout.is !== 'complete' || rollout.waitedSeconds === 0) return undefined;
  const known = listSettled(previous, now);
  // The readers have reported a read that failed.
  const record = await round.readAwsState().catch(() => undefined);
  const added = (record?.aws?.resources ?? [])
    .filter(({ ref, state }) => findResourceType(ref.kind)?.hasStaticState && !isUpdating(state))
    .filter(({ ref }) => !known.some((item) => formatAwsRef(item.ref) === formatAwsRef(ref)))
    .map(({ ref, state, related }) => ({ ref, state, related, at: now }));
  return [...known, ...added];
}
