import { expect, onTestFinished, test } from 'vitest';
import { openDatabase } from '../../../src/adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../../../src/adapters/store/sqlite/store.ts';
import { schemas } from '../../../src/core/platform/store/schemas.ts';
import { getPlanLabel } from '../../../src/views/incidents/lifecycle.ts';
import { watchTransitions } from '../../support/server/transitions.ts';

test.each([
  ['verifying', 'pending', undefined, 'verifying'],
  ['ended', 'recovered', 'fixed', 'recovered'],
  ['ended', 'recovered', 'mitigated', 'mitigated'],
  ['ended', 'recurred', 'mitigated', 'recurred'],
] as const)('a plan that is %s, %s and %s is shown as %s', (status, outcome, recovery, name) => {
  expect(getPlanLabel({ status, outcome, recovery }).name).toBe(name);
});

test('the check of test servers and simulations reports a change of status that the table lacks', async () => {
  const database = openDatabase(':memory:');
  onTestFinished(() => database.close());
  const listForbiddenTransitions = watchTransitions(database);
  const store = createSqliteStore(database);
  for (const [rev, status] of ['open', 'closed', 'closed', 'waiting'].entries()) {
    const item = { pk: 'incident', sk: 'META', type: schemas.incident.type, v: 1, rev: rev + 1, body: { status } };
    await store.write([{ put: item, when: rev || 'absent' }]);
  }
  expect(listForbiddenTransitions()).toEqual(['closed -> waiting']);
});
