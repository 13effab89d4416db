// The change recorder's work on releases: it reads what pipelines wait for, finds new releases, and checks the due ones.

import pLimit from 'p-limit';
import pMap from 'p-map';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Resource } from '../../contracts/common/resource.ts';
import { addSeconds, type Instant, secondsBetween } from '../../contracts/common/time.ts';
import { getHistoryNamespace } from '../evidence/history/list-changes.ts';
import { describeReadError } from '../evidence/history/unreadable.ts';
import { compareStrings } from '../evidence/state/cluster-state.ts';
import { keys } from '../platform/store/keys.ts';
import { deleteItem, schemas, updateItem, upsertItem } from '../platform/store/schemas.ts';
import { getUnsentStatus, sendAlert } from './alert.ts';
import { hasExpired, isInHistory, isReadDue, recordAwaited } from './awaited.ts';
import { checkRelease, endRelease, findFailing } from './check.ts';
import { addChange } from './find.ts';
import { isOpen, loadRelease, loadTasks, saveRelease, type TaskOf } from './records.ts';
import { type Run, type RunTarget, session, startRun } from './run.ts';

/** What one run may start. The rest waits for the next, and loses nothing, because the sources have a history. */
const limits = { reads: 10, changes: 200, checks: 40 };
const concurrency = 4;
/** After this time, another run takes over from one that may have crashed. */
const leaseSeconds = 120;
/** No check is scheduled further ahead, unless the clock has been set back. */
const maxWaitSeconds = 600;
/** A change whose workloads cannot be listed is dropped after this time, when it would be too late for a verdict. */
const maxChangeSeconds = 1800;

/** What a run has to report. An error of one release does not hold up the others. */
interface Outcome {
  errors: unknown[];
  /** The times at which something is due that should not wait for a schedule. */
  urgent: Instant[];
}

const isAhead = (time: Instant, now: Instant): boolean => time > now && time <= addSeconds(now, maxWaitSeconds);

/**
 * Does what is due for the releases of a cluster or Region. If nothing is, that costs one query of the store.
 *
 * @returns When to run again, if a pending release fails or work is left over.
 * @throws The first error of any release, after the others have been checked.
 */
export async function judgeReleases(ports: Run['ports'], target: RunTarget): Promise<Instant | undefined> {
  const { store, clock } = ports;
  const now = clock.now();
  const { changes, checks, reads, lease } = await loadTasks(store, target);
  const isDue =
    changes.length > 0 ||
    checks.some(({ value }) => !isAhead(value.dueAt, now)) ||
    reads.some((task) => isReadDue(task, now) || hasExpired(task, now));
  if (!isDue || (lease && isAhead(lease.value.until, now))) return undefined;
  const key = keys.releaseTask(target.tenant, target.cluster, 'lease', '');
  const until = addSeconds(now, leaseSeconds);
  if (!(await store.write([upsertItem(schemas.releaseTask, key, lease, { type: 'lease', until })])).ok)
    return undefined;
  const outcome: Outcome = { errors: [], urgent: [] };
  try {
    const run = await startRun(ports, target);
    const answers = await readAwaited(run, reads, outcome);
    const unfinished = await addChanges(run, outcome);
    // A pipeline looks its release up as soon as it is told, so that must be stored first.
    for (const { task, ...answer } of answers)
      if (!unfinished.has(getHistoryNamespace(task.value.resource)))
        await store.write([updateItem(schemas.releaseTask, task, { ...task.value, ...answer })]);
    await checkDueReleases(run, outcome);
  } finally {
    await store.write([{ remove: key, when: (lease?.rev ?? 0) + 1 }]);
  }
  if (outcome.errors.length > 0)
    throw outcome.errors.find((error) => !(error instanceof MendgateError)) ?? outcome.errors[0];
  return outcome.urgent.sort()[0];
}

const isEnabled = ({ settings }: Run): boolean => settings.enabled && settings.releases.enabled;

/** Makes one read for all that is awaited in a namespace, and returns the requests that it has answered. */
async function readAwaited(run: Run, tasks: readonly TaskOf<'read'>[], { urgent }: Outcome) {
  const { store, clock } = run.ports;
  const { expired = [], kept = [] } = Object.groupBy(tasks, (task) =>
    hasExpired(task, clock.now()) || !isEnabled(run) ? 'expired' : 'kept',
  );
  for (const task of expired) await store.write([deleteItem(task)]);
  const due = kept
    .filter((task) => isReadDue(task, clock.now()))
    .sort((a, b) => compareStrings(a.value.wantedAt, b.value.wantedAt));
  const answers: { task: TaskOf<'read'>; readAt: Instant; isMissing: boolean }[] = [];
  const groups = [...Map.groupBy(due, ({ value }) => getHistoryNamespace(value.resource)).values()];
  for (const [index, group] of groups.entries()) {
    const [readAt, resource] = [clock.now(), group[0]?.value.resource];
    try {
      if (resource && index < limits.reads && run.hasTimeLeft() && (await recordAwaited(run, resource)))
        for (const task of group)
          answers.push({ task, readAt, isMissing: !(await isInHistory(run, task.value.resource)) });
      else urgent.push(readAt);
    } catch (error) {
      const failure = { at: readAt, reason: describeReadError(error) };
      for (const task of group) await store.write([updateItem(schemas.releaseTask, task, { ...task.value, failure })]);
    }
  }
  return answers;
}

/** Adds the new changes to releases, oldest first. Returns the namespaces in which some are left. */
async function addChanges(run: Run, { errors, urgent }: Outcome): Promise<Set<string>> {
  const { store, clock } = run.ports;
  const { changes, checks } = await loadTasks(store, run);
  const unfinished = new Set<string>();
  const isJudged = changes.length > 0 && isEnabled(run) && !(await isSimulated(run));
  let count = 0;
  for (const task of changes) {
    const { change } = task.value;
    const namespace = getHistoryNamespace(change.object);
    if (unfinished.has(namespace)) continue;
    if (count++ >= limits.changes || !run.hasTimeLeft()) {
      unfinished.add(namespace);
      urgent.push(clock.now());
      continue;
    }
    try {
      if (isJudged) await addChange(run, change, checks);
    } catch (error) {
      errors.push(error);
      if (secondsBetween(change.at, clock.now()) <= maxChangeSeconds) unfinished.add(namespace);
    }
    if (!unfinished.has(namespace)) await store.write([deleteItem(task)]);
  }
  return unfinished;
}

/** The outages of a simulated cluster come with alerts of their own. */
async function isSimulated({ ports, cluster, region }: Run): Promise<boolean> {
  const client =
    region === undefined ? await ports.clusters.open(cluster, 'reader', { session }).catch(() => undefined) : undefined;
  return client?.isSimulated === true;
}

async function checkDueReleases(run: Run, { errors, urgent }: Outcome): Promise<void> {
  const { store, clock } = run.ports;
  const { checks } = await loadTasks(store, run);
  const resources = checks.map(({ value }) => value.resource);
  const due = checks
    .filter(({ value }) => !isAhead(value.dueAt, clock.now()))
    .sort((a, b) => compareStrings(a.value.dueAt, b.value.dueAt));
  // Releases can share a change, so they are stored one at a time.
  const inTurn = pLimit(1);
  await pMap(
    due,
    async (task, index) => {
      if (index >= limits.checks || !run.hasTimeLeft()) return void urgent.push(clock.now());
      try {
        const release = await advance(run, task, resources, inTurn);
        if (release && findFailing(release)) urgent.push(release.verification?.nextCheckAt ?? clock.now());
      } catch (error) {
        errors.push(error);
        // It goes to the end of the queue. This has no effect if the release was stored.
        await store.write([
          updateItem(schemas.releaseTask, task, { ...task.value, dueAt: addSeconds(clock.now(), 60) }),
        ]);
      }
    },
    { concurrency },
  );
}

/** A verdict is stored before its alert is sent. After a crash in between, the alert is sent again, which is harmless. */
async function advance(
  run: Run,
  task: TaskOf<'check'>,
  others: readonly Resource[],
  inTurn: ReturnType<typeof pLimit>,
) {
  const { store, clock } = run.ports;
  let stored = await loadRelease(store, run, task.value.release);
  if (stored === undefined) return void (await store.write([deleteItem(task)]));
  if (isOpen(stored.value)) {
    const next = isEnabled(run)
      ? await checkRelease(run, stored.value, others)
      : endRelease(stored.value, 'disabled', clock.now());
    stored = await inTurn(saveRelease, store, stored, next, clock.now());
  }
  const status = getUnsentStatus(stored.value);
  if (status === undefined) return stored.value;
  await sendAlert(run.ports, stored.value, status);
  return (await inTurn(saveRelease, store, stored, { ...stored.value, sentAlert: status }, clock.now())).value;
}
