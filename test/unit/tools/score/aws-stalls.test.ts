import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { watchStalls } from '../../../../tools/score/aws/stalls.ts';

test('counts the time for which the emulator has not answered', async () => {
  const emulator = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => emulator.close().closeAllConnections());
  await once(emulator, 'listening');
  using stalls = watchStalls(`http://127.0.0.1:${(emulator.address() as AddressInfo).port}`, 10);
  await once(emulator, 'request');

  vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 600_000);
  expect(stalls.getLongestMs()).toBeGreaterThanOrEqual(600_000);
});
