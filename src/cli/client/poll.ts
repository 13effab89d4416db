import { setTimeout as sleep } from 'node:timers/promises';
import { MendgateError } from '../../contracts/common/errors.ts';

const pollIntervalMs = 500;
const maxWaitMinutes = 20;

/** Calls `read` until it returns a value. */
export async function poll<T>(read: () => Promise<T | undefined>): Promise<T> {
  const deadline = Date.now() + maxWaitMinutes * 60_000;
  while (Date.now() < deadline) {
    const value = await read();
    if (value !== undefined) return value;
    await sleep(pollIntervalMs);
  }
  throw new MendgateError(
    'Unavailable',
    `there is no result after ${maxWaitMinutes} minutes`,
    'The server continues the work. Look for the result later.',
  );
}
