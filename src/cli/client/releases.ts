// Waits for the verdict on the release that a pipeline has just made.
import { execFile } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import type { LatestRelease, LatestReleaseRequest } from '../../contracts/api/releases.ts';
import { errorCodes, MendgateError, toMendgateError } from '../../contracts/common/errors.ts';
import { type Instant, secondsBetween, toMillis } from '../../contracts/common/time.ts';
import type { JudgedRelease } from '../../contracts/releases/release.ts';
import type { Client } from '../../shared/api/client.ts';

const firstPollMs = 250;
const maxPollMs = 5000;

/** What to wait for, and for how long. */
export interface VerdictWait extends Omit<LatestReleaseRequest, 'readAfter'> {
  /** When the pipeline began to deploy. No earlier release counts then. */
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
const isSince = ({ at }: JudgedRelease, time: Instant): boolean =>
  toMillis(at) >= 1000 * Math.floor(toMillis(time) / 1000);

/** Returns the commit of the Git checkout that the command runs in, if there is one. */
const readHead = (): Promise<string | undefined> =>
  promisify(execFile)('git', ['rev-parse', 'HEAD']).then(
    ({ stdout }) => stdout.trim(),
    () => undefined,
  );

/**
 * Whether a release from before the wait is the pipeline's own. A command that deploys directly has ended by then, so the
 * latest release has what it deployed. Argo CD or Flux may have yet to apply that, so only the commit can tell.
 */
async function isOwn({ release, gitOps }: LatestRelease, beganAt: Instant): Promise<boolean> {
  if (gitOps) return gitOps.commit !== undefined && gitOps.commit === (await readHead());
  return (release?.decidedAt ?? beganAt) >= beganAt;
}

/**
 * Finds the pipeline's release in a read that begins after this call, and waits for its verdict. It keeps waiting while the
 * server restarts.
 *
 * @throws MendgateError `Unavailable` if the time is up, or `InvalidInput` if the resource does not appear.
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
          'Look up the verdict later with `mendgate deployments list`, or raise --timeout.',
        );
      await sleep(Math.min(delay, deadline - Date.now()));
    }
  }

  /** By the server's clock, which can differ. */
  let beganAt: Instant | undefined;
  function findRelease(): Promise<VerdictResult & { isPresumed?: boolean }> {
    let readAfter: Instant | undefined;
    return poll(async () => {
      const latest = await client.call('find-latest-release', { body: { cluster, resource, readAfter } });
      const { release } = latest;
      ({ readAfter } = latest);
      beganAt ??= readAfter;
      if (latest.is !== 'read') {
        obstacle = latest.reason ?? obstacle;
        return void (readAfter === beganAt && onStage?.('reading'));
      }
      if (release && isSince(release, since ?? beganAt)) return { release };
      if (release && since === undefined && (await isOwn(latest, beganAt)))
        return { release, isPresumed: latest.gitOps === undefined };
      const hasWaited = secondsBetween(beganAt, readAfter) >= appearSeconds;
      if (hasWaited && latest.isMissing)
        throw new MendgateError('InvalidInput', `${resource.name} was not found`, 'Check its name and its location.');
      if (hasWaited) return { previous: release };
      [readAfter, obstacle] = [undefined, 'there is no new release'];
      return void onStage?.('no_release');
    });
  }
  async function awaitVerdict(found: JudgedRelease): Promise<JudgedRelease> {
    if (found.verdict !== 'pending') return found;
    return poll(async () => {
      onStage?.('pending');
      const release = await client.call('get-release', { params: { release: found.id } });
      obstacle = 'the release is still being measured';
      return release.verdict === 'pending' ? undefined : release;
    });
  }

  const found = await findRelease();
  if (found.release === undefined) return found;
  let own = await awaitVerdict(found.release);
  let latest = own;
  while (latest.reason === 'superseded') {
    const { release: later = latest } = await findRelease();
    if (later.id === latest.id) break;
    latest = await awaitVerdict(later);
    // Other tools deploy with a delay too, and then the release that arrives is the pipeline's own.
    const hasArrived = found.isPresumed && secondsBetween(beganAt ?? later.at, later.at) <= appearSeconds;
    if (hasArrived && own.id === found.release.id) own = latest;
  }
  // What has replaced a release usually contains it, so the two share the verdict `worse`.
  return { release: latest.verdict === 'worse' ? latest : own };
}
