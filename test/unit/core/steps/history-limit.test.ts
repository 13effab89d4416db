// Step Functions fails an execution whose history reaches 25,000 events (AWS Step Functions service quotas).
import { expect, test } from 'vitest';
import { addSeconds, type Instant } from '../../../../src/contracts/common/time.ts';
import { RecoverySettings, WorkflowSettings } from '../../../../src/contracts/config/settings.ts';
import { getWatchDelay } from '../../../../src/core/approvals/follow-ups.ts';
import { getPollDelay } from '../../../../src/core/execution/operations.ts';
import { maxRoundsPerExecution } from '../../../../src/core/execution/verification/schedule.ts';
import remediation from '../../../../statemachines/remediation.asl.json' with { type: 'json' };

interface State {
  Type: string;
  Resource?: string;
  Next?: string;
  Default?: string;
  Choices?: { Next: string }[];
}
const states: Record<string, State> = remediation.States;

const maxEvents = 25_000;
/** The rest of the history is left for the other states, and for retries. */
const shareOfOneLoop = 0.8;
/** No execution can run for longer. */
const yearSeconds = 365 * 86_400;

const getMaximum = ({ maxValue }: { maxValue: number | null }): number => maxValue ?? Infinity;
const { approvalTimeoutSeconds, maxAttempts } = WorkflowSettings.shape;
const { stabilityWindowSeconds, alertResolveSeconds } = RecoverySettings.shape;
const maxHoldSeconds =
  getMaximum(approvalTimeoutSeconds.valueType) +
  getMaximum(stabilityWindowSeconds) +
  getMaximum(alertResolveSeconds.unwrap());

function countRounds(getDelay: (since: Instant, now: Instant) => number, seconds: number): number {
  const since = '2026-03-01T08:00:00.000Z';
  let rounds = 0;
  for (let elapsed = 0; elapsed < seconds; rounds++) elapsed += getDelay(since, addSeconds(since, elapsed));
  return rounds;
}
const unlimitedPolls = countRounds(getPollDelay, yearSeconds);
const attempts = getMaximum(maxAttempts);

/** The most rounds of each loop, by the state in which it waits. */
const maxRounds: Record<string, number> = {
  'Wait for signing key': unlimitedPolls,
  'Wait for approval': countRounds(getWatchDelay, yearSeconds),
  'Wait for reported change': unlimitedPolls,
  'Wait after withdrawal': attempts,
  'Wait for window or lock': countRounds(getPollDelay, maxHoldSeconds),
  'Wait for next step': unlimitedPolls,
  'Wait for next check': maxRoundsPerExecution,
  'Wait for rollback': unlimitedPolls,
  'Wait before replanning': attempts,
  'Wait for final step': unlimitedPolls,
};
/** The workflow passes through these states in each round while a user is asked to run steps. */
const approvalRound = [
  'Wait for approval',
  'Read decision',
  'May the plan run?',
  'Watch user steps',
  'Has the user run them?',
];

const isCallback = ({ Resource }: State): boolean => Resource?.endsWith('.waitForTaskToken') ?? false;

/** Each state is entered and exited. A task is also scheduled, started and completed, and a callback submitted. */
const countEvents = (state: State): number => 2 + (state.Type === 'Task' ? 3 : 0) + Number(isCallback(state));

/** Finds the shortest way from a state back to itself. */
function findLoop(start: string): string[] | undefined {
  const paths = [[start]];
  const seen = new Set<string>();
  for (const path of paths) {
    const { Next, Default, Choices = [] } = states[path.at(-1) ?? ''] ?? expect.unreachable();
    for (const next of [Next, Default, ...Choices.map((choice) => choice.Next)]) {
      if (next === start) return path;
      if (next !== undefined && !seen.has(next)) paths.push([...path, next]);
      seen.add(next ?? '');
    }
  }
  return undefined;
}

const waits = Object.entries(states)
  .filter(([name, state]) => (state.Type === 'Wait' || isCallback(state)) && findLoop(name))
  .map(([name]) => name);

test('each loop of the remediation workflow has a limit', () => {
  expect(waits.toSorted()).toEqual(Object.keys(maxRounds).toSorted());
});

test.for(waits)('the loop through "%s" fits into a history at any setting', (name) => {
  const round = name === 'Wait for approval' ? approvalRound : (findLoop(name) ?? []);
  const events = round.reduce((sum, item) => sum + countEvents(states[item] ?? expect.unreachable()), 0);
  expect(events * (maxRounds[name] ?? Infinity)).toBeLessThan(shareOfOneLoop * maxEvents);
});
