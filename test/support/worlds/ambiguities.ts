// The worlds whose measurements are also those of a world with another right answer.

import type { Rule } from './rules.ts';
import { keepsCrashing } from './truth.ts';
import { never, type World } from './world.ts';

/** A class of worlds in which some rules cannot be required. All other rules still apply to them. */
export interface Ambiguity {
  reason: string;
  waives: readonly Rule[];
  applies(world: World): boolean;
}

/** Whether a configured source counts requests, and there have been some to count. */
const countsRequests = ({ traffic, hasAccessLogs, metrics }: World): boolean =>
  traffic !== 'none' && (hasAccessLogs || metrics !== undefined);

const hasRequestAlert = ({ alert, traffic }: World): boolean => alert?.watches === 'requests' && traffic !== 'stops';

/** Every class of ambiguous worlds. A report counts the worlds of each. */
export const ambiguities: readonly Ambiguity[] = [
  {
    reason: 'Nothing watches the requests, so ready pods that fail them look like pods that serve them.',
    waives: ['false-recovery'],
    applies: (world) => !countsRequests(world) && !hasRequestAlert(world) && !keepsCrashing(world),
  },
  {
    reason: 'No source showed the fault before the fix, so none can show that it has ended.',
    waives: ['recovery-missed'],
    applies: (world) => !countsRequests(world) && !world.alert && world.fault.symptom === 'requests',
  },
  {
    reason: 'No requests are counted after the fix, so partial, useless and harmful fixes with ready pods look alike.',
    waives: ['harm-missed', 'effect-misjudged'],
    applies: (world) => (!countsRequests(world) || world.traffic === 'stops') && !keepsCrashing(world),
  },
  {
    reason: 'The traffic stops with the fix, so a service that works looks like one that hangs.',
    waives: ['recovery-missed'],
    applies: (world) => world.traffic === 'stops' && countsRequests(world),
  },
  {
    reason: 'A source never answers again, and it might show that the fault goes on.',
    waives: ['recovery-missed'],
    applies: ({ outage }) => outage?.to === never,
  },
  {
    reason: 'The fault may not have returned from a pause before the fix, so its next pause looks like its end.',
    waives: ['false-recovery', 'effect-misjudged', 'depends-on-phase'],
    applies: ({ fault }) =>
      fault.pattern === 'intermittent' &&
      fault.symptom === 'requests' &&
      -fault.from < 2 * (fault.activeSeconds + fault.pauseSeconds),
  },
  {
    reason: 'A burst lasts for over a minute where nothing links a bystander to the service, so it looks like harm.',
    waives: ['right-fix-undone', 'better-state-undone', 'recovery-missed', 'depends-on-read'],
    applies: ({ platform, burst }) => platform !== 'kubernetes' && burst !== undefined && burst.to - burst.from > 60,
  },
];
