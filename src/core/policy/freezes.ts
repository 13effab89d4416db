import type { Instant } from '../../contracts/common/time.ts';
import { toLocalTime } from '../../contracts/common/time-zone.ts';
import type { Freeze, Policy, PolicyDecision } from '../../contracts/remediation/policy.ts';
import { getEarliestRunTime } from '../platform/common/maintenance-window.ts';
import { appliesTo } from './conditions.ts';
import type { PolicyFacts } from './facts.ts';

/** Compares wall-clock times, so that daylight saving time needs no special case. */
function isActive({ timeZone, start, end, weekly }: Freeze, now: Instant): boolean {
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

function describeFreeze({ name, timeZone, end, weekly }: Freeze): string {
  const dayNames = ['Sun', 'Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat'];
  const days = weekly?.days.map((day) => dayNames[day]).join(', ');
  const period = weekly ? `${days} ${weekly.from} to ${weekly.to}` : `until ${end?.replace('T', ' ')}`;
  return `freeze "${name}" is in effect (${period}, ${timeZone})`;
}

/** Describes the freeze that keeps even an approved plan from starting, if there is one. */
export function findBlockingFreeze(policy: Policy, facts: PolicyFacts, now: Instant): string | undefined {
  const freeze = findFreeze(policy, facts, now);
  return freeze && !freeze.allowApproved ? describeFreeze(freeze) : undefined;
}

/** Requires approval during a freeze, so that a person learns of the plan. Apply it after overrides and autonomy. */
export function applyFreezes(
  decision: PolicyDecision,
  policy: Policy,
  facts: PolicyFacts,
  now: Instant,
): PolicyDecision {
  const freeze = findFreeze(policy, facts, now);
  if (freeze === undefined || decision.verdict === 'refuse') return decision;
  const description = describeFreeze(freeze);
  return {
    ...decision,
    verdict: 'needs_approval',
    ...(decision.verdict === 'allow' && { reason: `Approval is required because ${description}.` }),
    ...(!freeze.allowApproved && {
      warning:
        `${decision.warning ?? ''} This plan cannot start while ${description}. You can approve it to run later.`.trim(),
    }),
  };
}
