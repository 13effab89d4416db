import { MendgateError, toMendgateError } from '../../contracts/common/errors.ts';
import type { Cluster } from '../../core/platform/ports/cluster.ts';

/**
 * Limits the total time spent reading a cluster. Reads that are skipped throw, so they are reported as evidence gaps.
 *
 * @param seconds - No read starts after this time. The slowest read does not count towards it, so that one stalled or endless
 *   list (which has its own time limit) cannot prevent the reads that follow.
 * @param unresponsiveMs - If a read fails after this long and the server has not responded to any other, the rest are skipped.
 * @param now - Monotonic clock in milliseconds.
 */
export function withReadDeadline(
  cluster: Cluster,
  seconds: number,
  unresponsiveMs = 4000,
  now = () => performance.now(),
): Cluster {
  const deadline = now() + seconds * 1000;
  let slowestReadMs = 0;
  let responded = false;
  let unresponsiveError: MendgateError | undefined;

  async function guardRead<T>(read: () => Promise<T>): Promise<T> {
    if (unresponsiveError !== undefined && !responded) throw unresponsiveError;
    if (now() > deadline + slowestReadMs) {
      const hint = 'The API server is slow. Select one namespace with -n, or take a snapshot and diagnose that.';
      throw new MendgateError('Throttled', `skipped: time limit of ${seconds} s reached`, hint);
    }
    const startedAt = now();
    try {
      const result = await read();
      responded = true;
      return result;
    } catch (error) {
      const failure = toMendgateError(error);
      // An error response shows that the server is reachable, and fast failures are cheap to repeat.
      if (failure.code !== 'Unavailable' || failure.extra.status !== undefined || failure.extra.responded)
        responded = true;
      else if (now() - startedAt > unresponsiveMs) unresponsiveError ??= failure;
      throw error;
    } finally {
      slowestReadMs = Math.max(slowestReadMs, now() - startedAt);
    }
  }

  const { listByType, listResourceTypes, listReadableResources, findResourceTypes } = cluster;
  return {
    ...cluster,
    ...(listByType && { listByType: (...args) => guardRead(() => listByType(...args)) }),
    ...(listResourceTypes && { listResourceTypes: (...args) => guardRead(() => listResourceTypes(...args)) }),
    ...(listReadableResources && {
      listReadableResources: (...args) => guardRead(() => listReadableResources(...args)),
    }),
    ...(findResourceTypes && { findResourceTypes: (...args) => guardRead(() => findResourceTypes(...args)) }),
    list: (kind, namespace, options) => guardRead(() => cluster.list(kind, namespace, options)),
    listCustomResources: (...args) => guardRead(async () => (await cluster.listCustomResources?.(...args)) ?? []),
    get: (ref) => guardRead(() => cluster.get(ref)),
    logs: (request) => guardRead(() => cluster.logs(request)),
  };
}
