import pRetry from 'p-retry';
import { toMendgateError } from '../../../contracts/common/errors.ts';
import type { Store } from '../../../core/platform/ports/storage.ts';

/** Makes three attempts at a write while another process locks the database. Reads never wait for that lock. */
export function withLockRetries(store: Store, onFailure: (error: unknown, attempt: number) => void): Store {
  return {
    ...store,
    write: (writes) =>
      pRetry(() => store.write(writes), {
        retries: 2,
        minTimeout: 1000,
        maxTimeout: 5000,
        shouldRetry: ({ error }) => toMendgateError(error).code === 'Contended',
        onFailedAttempt: ({ error, attemptNumber }) => onFailure(error, attemptNumber),
      }),
  };
}
