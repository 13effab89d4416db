import { expect, test } from 'vitest';
import type { Diagnosis } from '../../../src/contracts/diagnosis/diagnosis.ts';
import { formatIncidentTitle } from '../../../src/views/incidents/overview.ts';

test.for([
  [
    'The role that the application signs in with was set to NOLOGIN, which refuses every new connection',
    'cart: The role that the application signs in with was set to NOLOGIN',
  ],
  [
    'Requests time out because a nightly export holds a lock on the table of all open orders',
    'cart: Requests time out',
  ],
  [
    'The job "export, and then prune everything that is older than thirty days from the table" hangs',
    'cart: HighErrorRate',
  ],
  [
    'A nightly export of all open orders holds an exclusive lock on the orders table',
    'A nightly export of all open orders holds an exclusive lock on the orders table',
  ],
])('a long title ends where a clause does: %s', ([title, expected]) => {
  const diagnosis = { findings: [{ object: { name: 'cart' }, cause: { title } }] } as unknown as Diagnosis;
  expect(formatIncidentTitle({ title: 'HighErrorRate', workload: 'cart', diagnosis })).toBe(expected);
});
