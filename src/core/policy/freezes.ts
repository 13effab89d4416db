import type { Instant } from '../../contracts/common/time.ts';
import { toLocalTime } from '../../contracts/common/time-zone.ts';
import type { Freeze, Hold, Policy } from '../../contracts/remediation/policy.ts';
import { describeHold } from '../../views/remediation/policy.ts';
import { getEarliestRunTime } from '../platform/common/maintenance-window.ts';
import { appliesTo } from './conditions.ts';
import type { PolicyFacts } from './facts.ts';
import { conclude, type Stage } from './stage.ts';

/** One decision asks twice for the same time, and converting it to a time zone is slow. */
const lastChecks = new WeakMap<Freeze, { now: Instant; isActive: boolean }>();

function isActive(freeze: Freeze, now: Instant): boolean {
  const last = lastChecks.get(freeze);
  const check = last?.now === now ? last : { now, isActive: coversTime(freeze, now) };
  lastChecks.set(freeze, check);
  return check.isActive;
}

/** Compares wall-clock times, so that daylight saving time needs no special case. */
function coversTime({ timeZone, start, end, weekly }: Freeze, now: Instant): boolean {
  const local = toLocalTime(now, timeZone);
  if ((start !== undefined && local < start) || (end !== undefined && local >= end)) return false;
  const asUtc = `${local}:00.000Z`;
  return weekly === undefined || getEarliestRunTime([weekly], asUtc) === asUtc;
}

/** Returns the strictest freeze that applies to a plan at this time. */
function findFreeze({ freezes = [] }: Policy, facts: PolicyFacts, now: Instant): Freeze | undefined {
  const active = freezes.filter((freeze) => isActive(freeze, now) && appliesTo(freeze, facts));
  return active.find(({ allowApproved }) => !allowApproved) ?? active[0];
}

/** Returns the freeze that keeps even an approved plan from starting, if there is one. */
export function findFreezeHold(policy: Policy, facts: PolicyFacts, now: Instant): Hold | undefined {
  const freeze = findFreeze(policy, facts, now);
  return freeze && !freeze.allowApproved ? { type: 'freeze', freeze } : undefined;
}

/** Like `findFreezeHold`, as a clause. */
export function findBlockingFreeze(policy: Policy, facts: PolicyFacts, now: Instant): string | undefined {
  const hold = findFreezeHold(policy, facts, now);
  return hold && describeHold(hold);
}

/** Requires approval during a freeze, so that a person learns of the plan. */
export const applyFreezes: Stage = (decision, { policy }, { facts, now, isRunning }) => {
  const freeze = findFreeze(policy, facts, now);
  if (freeze === undefined || isRunning || decision.verdict !== 'allow') return decision;
  return conclude(decision, 'needs_approval', { type: 'freeze', name: freeze.name });
};
