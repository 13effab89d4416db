// Waits for the verdict on the release that a pipeline has just made.
import { setTimeout as sleep } from 'node:timers/promises';
import type { LatestReleaseRequest } from '../../contracts/api/releases.ts';
import { errorCodes, MendgateError, toMendgateError } from '../../contracts/common/errors.ts';
import { type Instant, secondsBetween, toMillis } from '../../contracts/common/time.ts';
import type { JudgedRelease } from '../../contracts/releases/release.ts';
import type { Client } from '../../shared/api/client.ts';

const firstPollMs = 250;
const maxPollMs = 5000;

/** What to wait for, and for how long. */
export interface VerdictWait extends Omit<LatestReleaseRequest, 'readAfter'> {
  /** When the pipeline began to deploy. Without it, a release is new if it had no verdict when the wait began. */
  since?: Instant | undefined;
  /** How long a new release may take to appear, as it does with GitOps. */
  appearSeconds: number;
  timeoutSeconds: number;
  /** Called with each stage, and again while it lasts. */
  onStage?(stage: 'reading' | 'no_release' | 'pending'): void;
}

/** A new release with its verdict, or else the previous release, if there is one. */
export type VerdictResult = { release: JudgedRelease } | { release?: undefined; previous: JudgedRelease | undefined };

/** Kubernetes and AWS date a change to the second. */
function isNew({ at, decidedAt }: JudgedRelease, since: Instant | undefined, beganAt: Instant): boolean {
  if (since !== undefined) return toMillis(at) >= 1000 * Math.floor(toMillis(since) / 1000);
  return decidedAt === undefined || decidedAt >= beganAt;
}

/**
 * Finds the new release in a read that begins after this call, and waits for its verdict. It stays with that release if
 * a later one replaces it, and keeps waiting while the server restarts.
 *
 * @throws MendgateError `Unavailable` if the time is up.
 */
export async function waitForVerdict(client: Client, wait: VerdictWait): Promise<VerdictResult> {
  const { cluster, resource, since, appearSeconds, timeoutSeconds, onStage } = wait;
  const deadline = Date.now() + timeoutSeconds * 1000;
  /** Why there is no result yet. */
  let obstacle = 'the resource has not been read';
  async function poll<T>(read: () => Promise<T | undefined>): Promise<T> {
    for (let delay = firstPollMs; ; delay = Math.min(delay * 2, maxPollMs)) {
      try {
        const result = await read();
        if (result !== undefined) return result;
      } catch (error) {
        const { code, message } = toMendgateError(error);
        if (!errorCodes[code].retryable) throw error;
        obstacle = message;
      }
      if (Date.now() >= deadline)
        throw new MendgateError(
          'Unavailable',
          `there is no verdict after ${timeoutSeconds} seconds: ${obstacle}`,
          'Mendgate keeps measuring. Look up the verdict with `mendgate deployments list`, or raise --timeout.',
        );
      await sleep(Math.min(delay, deadline - Date.now()));
    }
  }

  // Both are times of the server, whose clock can differ.
  let beganAt: Instant | undefined;
  let readAfter: Instant | undefined;
  const found = await poll(async (): Promise<VerdictResult | undefined> => {
    const latest = await client.call('find-latest-release', { body: { cluster, resource, readAfter } });
    ({ readAfter } = latest);
    beganAt ??= readAfter;
    if (latest.is !== 'read') {
      obstacle = latest.reason ?? obstacle;
      return void (readAfter === beganAt && onStage?.('reading'));
    }
    if (latest.release && isNew(latest.release, since, beganAt)) return { release: latest.release };
    if (secondsBetween(beganAt, readAfter) >= appearSeconds) return { previous: latest.release };
    [readAfter, obstacle] = [undefined, 'there is no new release'];
    return void onStage?.('no_release');
  });
  if (found.release?.verdict !== 'pending') return found;
  const params = { release: found.release.id };
  return poll(async () => {
    onStage?.('pending');
    const release = await client.call('get-release', { params });
    obstacle = 'the release is still being measured';
    return release.verdict === 'pending' ? undefined : { release };
  });
}
