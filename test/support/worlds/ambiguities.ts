// The worlds whose measurements are also those of a world with another right answer.

import type { Rule } from './rules.ts';
import { getRecoveryTime, keepsCrashing, listFailures, listPauses, partialFactor } from './truth.ts';
import { never, type World } from './world.ts';

/** A class of worlds in which some rules cannot be required. All other rules still apply to them. */
export interface Ambiguity {
  reason: string;
  waives: readonly Rule[];
  applies(world: World): boolean;
}

type Sources = Pick<World, 'traffic' | 'hasAccessLogs' | 'metrics'>;

/** Whether a configured source counts requests, and there have been some to count. */
const countsRequests = ({ traffic, hasAccessLogs, metrics }: Sources): boolean =>
  traffic !== 'none' && (hasAccessLogs || metrics !== undefined);

const countsRequestsAfterFix = (world: Sources): boolean => countsRequests(world) && world.traffic !== 'stops';

/** Fewer failed requests than this can be chance. */
const minVisibleFailures = 5;

const showedFailures = (world: World): boolean =>
  countsRequests(world) && listFailures(world, 'web', { from: world.fault.from, to: 0 }).length >= minVisibleFailures;

const hasRequestAlert = ({ alert, traffic }: World): boolean => alert?.watches === 'requests' && traffic !== 'stops';

/** No run lasts longer than this after its fix, unless Mendgate is down. */
const horizonSeconds = 2400;

/** Whether requests go on failing after the fix, but with a pause as long as the window that the past calls for. */
function pausesLongerThanEver(world: World): boolean {
  const { fault, fix } = world;
  if (getRecoveryTime(world) === fix.readyAt || world.traffic !== 'little') return false;
  const before = listPauses(listFailures(world, 'web', { from: fault.from, to: 0 }));
  const end = Math.min(fault.to, horizonSeconds);
  const after = listPauses([fix.readyAt, ...listFailures(world, 'web', { from: fix.readyAt, to: end }), end]);
  return Math.max(...after) >= Math.max(60, 2 * Math.max(0, ...before));
}

/** Every class of ambiguous worlds. A report counts the worlds of each. */
export const ambiguities: readonly Ambiguity[] = [
  {
    reason: 'Nothing watches the requests, so ready pods that fail them look like pods that serve them.',
    waives: ['false-recovery'],
    applies: (world) => !countsRequests(world) && !hasRequestAlert(world) && !keepsCrashing(world),
  },
  {
    reason: 'No source clearly showed the fault before the fix, so none can show that it has ended.',
    waives: ['recovery-missed', 'depends-on-phase'],
    applies: (world) => !showedFailures(world) && !world.alert && world.fault.symptom === 'requests',
  },
  {
    reason: 'No requests are counted after the fix, so partial, useless and harmful fixes with ready pods look alike.',
    waives: ['harm-missed', 'effect-misjudged'],
    applies: (world) => !countsRequestsAfterFix(world) && !keepsCrashing(world),
  },
  {
    reason: 'The traffic stops with the fix, so a service that works looks like one that hangs.',
    waives: ['recovery-missed', 'effect-misjudged'],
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
    reason:
      'So few requests fail after the fix that they pause for twice as long as ever before, which looks like an end.',
    waives: ['false-recovery', 'effect-misjudged', 'depends-on-phase'],
    applies: pausesLongerThanEver,
  },
  {
    reason:
      'A burst of the fault meets at most four requests, which are too few to tell a partial fix from a useless one.',
    waives: ['effect-misjudged', 'depends-on-phase'],
    applies: ({ fault, fix, traffic }) =>
      traffic === 'little' &&
      fault.pattern === 'intermittent' &&
      (fix.effect === 'partial' || fix.effect === 'useless'),
  },
  {
    reason:
      'Pods crashed now and then before a restore, and no more requests are seen to fail, so its crashes look like the same fault.',
    waives: ['harm-missed'],
    applies: ({ fault, fix, ...world }) =>
      fault.symptom === 'crashes' &&
      fix.effect === 'crashes' &&
      fix.isRestore &&
      (fix.strategy === 'RollingUpdate' || !countsRequestsAfterFix(world)),
  },
  {
    reason: 'A partial fix leaves less than twice as many failures as the service always had, so they look like those.',
    waives: ['false-recovery', 'effect-misjudged', 'depends-on-phase'],
    applies: ({ fault, fix, usualShare }) =>
      fix.effect === 'partial' &&
      fault.pattern === 'intermittent' &&
      (partialFactor * fault.share * fault.activeSeconds) / (fault.activeSeconds + fault.pauseSeconds) < 2 * usualShare,
  },
  {
    reason: 'A source loses the time of a burst for good, and with it the reason to ask before a right rollback.',
    waives: ['depends-on-read'],
    applies: ({ outage, burst }) =>
      outage?.mode === 'empty' && burst !== undefined && outage.from < burst.to && burst.from < outage.to,
  },
  {
    reason: 'A burst lasts for over a minute where nothing links a bystander to the service, so it looks like harm.',
    waives: ['right-fix-undone', 'better-state-undone', 'recovery-missed', 'depends-on-read'],
    applies: ({ platform, burst }) => platform !== 'kubernetes' && burst !== undefined && burst.to - burst.from > 60,
  },
];
