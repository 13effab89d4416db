// The inputs for which another answer is as reasonable as the original one. A defect does not belong here.

import type { Violation } from './check.ts';

interface Ambiguity {
  recordings: readonly string[];
  additions: readonly Violation['addition'][];
  /** The rules that it waives. */
  rules: readonly Violation['rule'][];
  reason: string;
}

const ambiguities: readonly Ambiguity[] = [
  {
    recordings: ['fault-002.1'],
    additions: ['key'],
    rules: ['plan'],
    reason:
      'A new revision crashes, and the edit that caused it was not recorded. The added one is the only known difference.',
  },
  {
    recordings: ['fault-013.1', 'fault-026.1'],
    additions: ['key'],
    rules: ['plan'],
    reason:
      'The faulty release has no recorded author, so an edit of its ConfigMap at that time may be part of it. The plan undoes both.',
  },
  {
    recordings: ['ready-pod-is-forbidden'],
    additions: ['recent-error'],
    rules: ['cause', 'evidence'],
    reason:
      'The only sign of a failure is that the log ends with one denial. A later line shows that the program went on.',
  },
  {
    recordings: ['no-data-from-an-idle-function'],
    additions: ['recent-error'],
    rules: ['evidence'],
    reason:
      'The function counts as healthy because its last run had no error. With the added one, that is no longer true.',
  },
  {
    recordings: ['030-variable-is-set'],
    additions: ['old-error'],
    rules: ['evidence'],
    reason:
      'The added line is the only error that the crashed container has logged, so it is quoted instead of the exit code.',
  },
  {
    recordings: ['compound-010.1'],
    additions: ['alert'],
    rules: ['cause'],
    reason: 'There are two faults, and either breaks the requests. The alert puts the one that has a plan first.',
  },
];

/** Returns why a violation is accepted for a recording, if it is. */
export const findAmbiguity = (recording: string, { addition, rule }: Violation): string | undefined =>
  ambiguities.find(
    ({ recordings, additions, rules }) =>
      recordings.includes(recording) && additions.includes(addition) && rules.includes(rule),
  )?.reason;
