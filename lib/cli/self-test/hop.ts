import { setTimeout as sleep } from 'node:timers/promises';
import { MendgateError } from '../../../src/contracts/common/errors.ts';
import type { Target } from '../target.ts';

/** One run of the self-test. */
export interface Run extends Pick<Target, 'aws' | 'context'> {
  readonly id: string;
  /** The longest wait for one hop. */
  readonly timeoutSeconds: number;
}

/** Creates the error of a failed hop. */
export const hopError = (message: string, hint: string): MendgateError =>
  new MendgateError('Unavailable', message, hint);

/** Calls `attempt` until it returns a value. Returns undefined if it has not by the run's timeout. */
export async function poll<T>(
  { timeoutSeconds }: Run,
  intervalMs: number,
  attempt: () => Promise<T | undefined>,
): Promise<T | undefined> {
  const deadline = Date.now() + timeoutSeconds * 1000;
  for (;;) {
    const value = await attempt();
    if (value !== undefined || Date.now() + intervalMs > deadline) return value;
    await sleep(intervalMs);
  }
}
