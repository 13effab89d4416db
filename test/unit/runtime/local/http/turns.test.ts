import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { createRequestTurns } from '../../../../../src/runtime/local/http/turns.ts';

test('a request that arrives after a burst in another queue does not wait for all of it', async () => {
  const waitForTurn = createRequestTurns();
  const started: string[] = [];
  const send = (queue: string, name: string) => waitForTurn(queue).then(() => started.push(name));
  const names = ['a', 'b', 'c', 'd', 'e'];
  const burst = names.map((name) => send('manifests', name));

  await setImmediate();
  await Promise.all([send('kill switch', 'stop'), ...burst]);

  expect(started.indexOf('stop')).toBeLessThan(3);
  expect(started.filter((name) => name !== 'stop')).toEqual(names);
});
