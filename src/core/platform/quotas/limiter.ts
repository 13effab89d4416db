// Keeps Mendgate's reads to a share of each API quota, which the account's deployments need too. The SDK's adaptive retry
// cannot do that: it limits one client of one process, and only after AWS has begun to throttle the whole account.
import pLimit, { type LimitFunction } from 'p-limit';
import { MendgateError, PostponedError } from '../../../contracts/common/errors.ts';
import { addSeconds } from '../../../contracts/common/time.ts';
import type { QuotaUse } from '../../../contracts/store/items.ts';
import type { QuotaLimiter } from '../ports/quotas.ts';
import type { Store } from '../ports/storage.ts';
import type { Clock, Timer } from '../ports/time.ts';
import { deriveId } from '../store/hash.ts';
import { keys } from '../store/keys.ts';
import { loadItem } from '../store/read.ts';
import { schemas, upsertItem } from '../store/schemas.ts';
import { findQuota } from './defaults.ts';
import { recordThrottling, reserveRequest } from './schedule.ts';

interface LimiterOptions {
  clock: Clock;
  timer: Timer;
  /** Where several processes keep their use of the quotas. A single process needs none. */
  shared?: { store: Store; tenant: string };
}

/** A longer wait is cheaper in a workflow than in a function, which could also time out. */
const maxWaitSeconds = 45;

/** Creates the limiter of a process. */
export function createQuotaLimiter({ clock, timer, shared }: LimiterOptions): QuotaLimiter {
  const lastSeen = new Map<string, QuotaUse | undefined>();
  const queues = new Map<string, LimitFunction>();

  /** Changes the use of a quota atomically. While the store fails, this process goes on from what it last saw. */
  async function update<T extends { next?: QuotaUse }>(id: string, change: (use: QuotaUse | undefined) => T) {
    const result =
      (shared && (await updateShared(shared, id, change).catch(ignoreStoreFailure))) ?? change(lastSeen.get(id));
    if (result.next) lastSeen.set(id, result.next);
    return result;
  }

  /** Only one request of a process at a time asks for each quota and priority, because others would conflict with it. */
  function enqueue<T>(name: string, run: () => Promise<T>): Promise<T> {
    const queue = queues.get(name) ?? pLimit(1);
    queues.set(name, queue);
    return queue(run);
  }

  const open: QuotaLimiter['open'] = ({ account = '', region }, { priority, until }) => ({
    async acquire(service, operation) {
      const quota = findQuota(service, operation);
      const id = deriveId(account, region, quota.name);
      const deadline = until ?? addSeconds(clock.now(), maxWaitSeconds);
      const seconds = await enqueue(`${id} ${priority}`, async () => {
        for (let pause = 0; addSeconds(clock.now(), pause) <= deadline;) {
          if (pause > 0) await timer.sleep(pause);
          const { waitSeconds, next } = await update(id, (use) => reserveRequest(use, quota, priority, clock.now()));
          if (next) return waitSeconds;
          pause = waitSeconds;
        }
        throw new PostponedError(
          `Mendgate is using its whole share of an API quota in ${region} (${quota.name})`,
          'Try again in a moment.',
        );
      });
      if (seconds > 0) await timer.sleep(seconds);
    },
    async slowDown(service, operation) {
      const quota = findQuota(service, operation);
      await update(deriveId(account, region, quota.name), (use) => ({
        next: recordThrottling(use, quota, clock.now()),
      }));
    },
  });
  return { clock, timer, open };
}

/** A conflict means that another process has made progress, so the attempts are not limited. */
async function updateShared<T extends { next?: QuotaUse }>(
  { store, tenant }: NonNullable<LimiterOptions['shared']>,
  id: string,
  change: (use: QuotaUse | undefined) => T,
): Promise<T> {
  const key = keys.quotaUse(tenant, id);
  for (let conflicts = 1; ; conflicts++) {
    const stored = await loadItem(store, schemas.quotaUse, key);
    const result = change(stored?.value);
    if (result.next === undefined) return result;
    if ((await store.write([upsertItem(schemas.quotaUse, key, stored, result.next)])).ok) return result;
    await store.backOff?.(conflicts);
  }
}

function ignoreStoreFailure(error: unknown): undefined {
  if (error instanceof MendgateError) return undefined;
  throw error;
}
