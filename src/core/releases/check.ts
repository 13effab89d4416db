// One check of a release, with the verification that also judges fixes.

import type { AwsSettings } from '../../contracts/aws/evidence.ts';
import { MendgateError, rethrowPostponed } from '../../contracts/common/errors.ts';
import { isAwsResource, type Resource } from '../../contracts/common/resource.ts';
import { addSeconds, type Instant, secondsBetween, toInstant, toMillis } from '../../contracts/common/time.ts';
import type { ClusterStateRecord } from '../../contracts/diagnosis/cluster-state.ts';
import type { ReleaseReason, StoredRelease } from '../../contracts/releases/release.ts';
import type { Indicator, Verification } from '../../contracts/remediation/verification.ts';
import { findOwningProject } from '../../contracts/tenancy/project.ts';
import { collectAwsState } from '../diagnosis/aws/collect.ts';
import { isServedByAlias } from '../diagnosis/changes/aws/changes.ts';
import { findAwsView, isViewOf } from '../evidence/aws/view.ts';
import { getSettings, loadBaseline } from '../evidence/history/aws/compare.ts';
import { isPartOfRelease } from '../evidence/history/release-changes.ts';
import { asRecord } from '../evidence/state/parse.ts';
import { getDeadline } from '../execution/verification/assess.ts';
import type { SubjectContext } from '../execution/verification/context.ts';
import { checkRecovery, startVerification } from '../execution/verification/measure.ts';
import { getRolloutStatus, keepsOldPods } from '../execution/verification/readers/kubernetes/rollout.ts';
import { isSince } from '../execution/verification/readers/kubernetes/workload.ts';
import { inspect } from '../execution/verification/readers/round.ts';
import { listSettled } from '../execution/verification/settled.ts';
import { slotSeconds } from '../execution/verification/slots.ts';
import { isBad, selectSince } from '../execution/verification/timeline.ts';
import { toVerificationView } from '../incidents/verification-views.ts';
import type { Aws } from '../platform/ports/aws.ts';
import { deriveId, hashJson } from '../platform/store/hash.ts';
import { recordAwaited } from './awaited.ts';
import { loadLatestRelease } from './records.ts';
import { type Run, session } from './run.ts';
import { isHealthyAgain, judgeRelease } from './verdict.ts';

/** After this long, a failure need not be due to the release. Its earliest possible time may be further back. */
const maxDelaySeconds = { noticed: 1800, started: 3 * 3600 };
/** The longer a release has been worse, the less likely that ends now. */
const backoff = { share: 0.1, maxSeconds: 300 };

/** Ends a release before its verdict, or resolves its alert. */
export const endRelease = (release: StoredRelease, reason: ReleaseReason, now: Instant): StoredRelease =>
  release.verdict === 'pending'
    ? { ...release, verdict: 'not_measured', reason, decidedAt: now }
    : { ...release, resolvedAt: now };

/**
 * Measures a release that has no verdict yet, or is worse.
 *
 * @param others - The resources of all such releases.
 */
export async function checkRelease(
  run: Run,
  release: StoredRelease,
  others: readonly Resource[],
): Promise<StoredRelease> {
  const context = createContext(run, release, others);
  const { now } = context;
  const isPending = release.verdict === 'pending';
  if (release.verification === undefined && isTooLate(release, now)) return endRelease(release, 'too_late', now);
  // Retention would delete it with its alert still firing.
  if (secondsBetween(release.at, now) > run.settings.retentionDays * 86_400 - 3600)
    return endRelease(release, 'too_late', now);
  if (!isPending && (await hasJudgedSuccessor(run, release))) return endRelease(release, 'superseded', now);
  // A verdict needs the present state. After it, the history reports what replaces a function.
  const hasSettled = !isPending && listSettled(release.verification, now).length > 0;
  const read = hasSettled ? undefined : await readStanding(context, release).catch(ignoreUnreadable);
  const { is: standing, specHash = release.specHash, recordedHash = specHash } = read ?? {};
  if (standing === 'stopped' || (standing === 'paused' && isPending)) return endRelease(release, 'not_running', now);
  // The history can be a minute behind, and what a later release does must not count for this one. The next run finds it.
  if (specHash !== (release.specHash ?? recordedHash))
    return (await recordAwaited(run, release.resource).catch(ignoreUnreadable)) === false
      ? release
      : { ...release, specHash };

  const settings = (await run.ports.settings.read(run.tenant, 'recovery')).value;
  const previous = release.verification ?? (await startVerification(context, undefined, settings));
  const verification = schedule(release, await checkRecovery(context, undefined, previous, settings));
  const checked = { ...release, specHash, verification };
  if (!isPending)
    return isHealthyAgain(verification, release.fixedAt !== undefined) ? { ...checked, resolvedAt: now } : checked;
  const judgment = judgeRelease(verification, standing === 'loaded');
  if (judgment.verdict === 'worse' && release.followsWorse && standing !== 'loaded')
    return endRelease(checked, 'not_loaded', now);
  if (judgment.verdict === 'pending') return checked;
  const judged = judgment.verdict === 'worse' ? toVerificationView(verification) : undefined;
  return { ...checked, ...judgment, judged, decidedAt: now };
}

/**
 * Whether a later release is healthy, or has an alert of its own. One that is not measured may have renamed the metrics,
 * so it takes over once nothing has failed for a while.
 */
async function hasJudgedSuccessor(run: Run, { id, resource, fixedAt, verification }: StoredRelease): Promise<boolean> {
  const latest = fixedAt && (await loadLatestRelease(run.ports.store, run, resource))?.value;
  if (!latest || latest.id === id || verification === undefined) return false;
  if (latest.verdict !== 'not_measured') return latest.verdict === 'healthy' || latest.sentAlert !== undefined;
  const since = verification.elapsedSeconds - getDeadline(verification);
  const hasFailed = ({ relation, measurements }: Indicator) =>
    relation === 'affected' && selectSince(measurements, since).some(isBad);
  return latest.rollsOut && !verification.indicators.some(hasFailed);
}

/** The readers report what cannot be read. A check that has to wait for a quota is repeated, and loses nothing. */
function ignoreUnreadable(error: unknown): undefined {
  rethrowPostponed(error);
  if (error instanceof MendgateError) return undefined;
  throw error;
}

const isTooLate = ({ at, startedAt }: StoredRelease, now: Instant): boolean =>
  secondsBetween(at, now) > maxDelaySeconds.noticed || secondsBetween(startedAt, now) > maxDelaySeconds.started;

/** Finds an indicator that was bad at the latest check of a release without a verdict. */
export const findFailing = ({ verdict, verification }: StoredRelease): Indicator | undefined =>
  verification?.indicators.find(
    ({ relation, measurements }) =>
      verdict === 'pending' && relation === 'affected' && measurements.at(-1)?.is === 'bad',
  );

/**
 * Checks are due at the same times of day, so that those of a namespace fall into one run and share their reads. A release
 * that fails is instead checked as soon as its own next slot is complete.
 */
function schedule(release: StoredRelease, verification: Verification): Verification {
  const { decidedAt, fixedAt } = release;
  const { startedAt, checkedAt, nextCheckAt = checkedAt } = verification;
  const failing = findFailing({ ...release, verification });
  const slotEnd = failing?.kind === 'requests' ? failing.measurements.at(-1)?.to : undefined;
  const origin = failing ? toMillis(addSeconds(startedAt, slotEnd ?? 0)) : 0;
  const worseSeconds = secondsBetween(fixedAt ?? decidedAt ?? checkedAt, checkedAt);
  const seconds = Math.max(
    slotSeconds,
    secondsBetween(checkedAt, nextCheckAt),
    Math.min(backoff.maxSeconds, worseSeconds * backoff.share),
  );
  const dueAt = toMillis(addSeconds(checkedAt, seconds));
  return { ...verification, nextCheckAt: toInstant(dueAt - ((dueAt - origin) % (1000 * slotSeconds))) };
}

function createContext(run: Run, release: StoredRelease, others: readonly Resource[]): SubjectContext {
  const { ports, tenant, projects } = run;
  const { id, resource, at } = release;
  const cluster = isAwsResource(resource) ? undefined : release.cluster;
  const project = cluster && findOwningProject(projects, { cluster, namespace: resource.namespace });
  const { reader, now } = run.openNamespace(resource.namespace);
  // Incidents come first at the quotas of AWS.
  const aws: Aws = {
    ...ports.aws,
    open: (location, identity, attribution) =>
      ports.aws.open(location, identity, attribution, { priority: 'background' }),
  };
  let state: Promise<ClusterStateRecord> | undefined;
  return {
    ports,
    subject: { id, tenant, project, cluster, createdAt: at, release: { ...release, others } },
    now,
    cluster: reader,
    readAwsState: (settled) =>
      (state ??= collectAwsState(aws, { resource, at: now, session, isForRelease: true, settled })),
  };
}

/** The present state of what was released. */
interface Standing {
  /** It is `loaded` if all that serves requests has the release, or will once its rollout is complete. */
  is: 'stopped' | 'paused' | 'loaded' | 'unknown';
  specHash?: string;
  /** The same for what the history has. It can be far behind on AWS, where it waits for the quotas. */
  recordedHash?: string | undefined;
}

async function readStanding(
  context: SubjectContext,
  { tenant, cluster, resource, rollsOut, startedAt }: StoredRelease,
): Promise<Standing> {
  if (isAwsResource(resource)) {
    const record = await context.readAwsState();
    const view = findAwsView(record, resource);
    if (record.aws?.absent || (isViewOf(view, 'service') && view.state.desired === 0)) return { is: 'stopped' };
    if (view?.settings === undefined) return { is: 'unknown' };
    const isReleased = ([name]: [string, unknown]) => isPartOfRelease({ object: resource, diff: [{ path: [name] }] });
    const hash = (settings: AwsSettings) => hashJson(Object.fromEntries(Object.entries(settings).filter(isReleased)));
    const location = { account: resource.account ?? '', region: resource.region ?? '' };
    const recorded = await loadBaseline({ store: context.ports.store, tenant, cluster, location }, view.ref);
    return {
      is: rollsOut || !isServedByAlias(view) ? 'loaded' : 'unknown',
      specHash: hash(view.settings),
      recordedHash: recorded && hash(getSettings(recorded.value)),
    };
  }
  return inspect(context, resource, (state): Standing => {
    const lookup = getRolloutStatus(state, resource);
    if (lookup.is !== 'found') return { is: lookup.is === 'absent' ? 'stopped' : 'unknown' };
    const { object, desired, pods = [] } = lookup.rollout;
    const { paused, template } = asRecord(object.spec);
    if (desired === 0 || paused === true) return { is: desired === 0 ? 'stopped' : 'paused' };
    // A pod reads most of its configuration only when it starts.
    const areNew = pods.every(({ metadata }) => isSince(metadata.creationTimestamp, startedAt));
    const isLoaded = areNew || (rollsOut && !keepsOldPods(object));
    return { is: isLoaded ? 'loaded' : 'unknown', specHash: deriveId(JSON.stringify(template)) };
  });
}
