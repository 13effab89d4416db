import { randomBytes, randomFillSync } from 'node:crypto';
import { ulid } from 'ulid';
import { systemClock } from '../../adapters/shared/system-clock.ts';
import { toMillis } from '../../contracts/common/time.ts';
import type { Clock, IdGenerator } from '../../core/platform/ports/time.ts';

/**
 * Creates a generator of ULIDs and secrets. ULIDs use a pool of random numbers, because sixteen separate calls to the
 * system generator per ID take longer than inserting the alert.
 */
export function createIdGenerator(clock: Clock = systemClock): IdGenerator {
  const pool = new Uint32Array(1024);
  let next = pool.length;
  const random = (): number => {
    if (next === pool.length) {
      randomFillSync(pool);
      next = 0;
    }
    return (pool[next++] ?? 0) / 2 ** 32;
  };
  // Secrets never come from the pool.
  return { next: () => ulid(toMillis(clock.now()), random), secret: () => randomBytes(32).toString('base64url') };
}
