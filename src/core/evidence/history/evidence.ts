import type { Recording } from '../../../contracts/changes/history.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { addSeconds, type Instant } from '../../../contracts/common/time.ts';
import { summarizeGaps } from '../../../views/changes/history.ts';
import type { Cluster } from '../../platform/ports/cluster.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { keys } from '../../platform/store/keys.ts';
import { loadItem } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import { getReadTime, type HistoryRef, listChanges } from './list-changes.ts';
import { isBeingRead, isRecordable, type RecordingPorts, recordCluster } from './record-cluster.ts';

/** Older changes are unlikely to have caused the incident. */
export const recentSeconds = 24 * 3600;
/** How long an investigation waits for another read of the cluster, before it goes on with what is stored. */
const maxWaitSeconds = 10;
const pollSeconds = 0.2;

/** Records a namespace, or else the whole cluster. `isCurrent` is false if that failed, and `now` is when it ended. */
export type Refresh = (namespace: string | undefined) => Promise<{ isCurrent: boolean; now: Instant }>;

/**
 * Creates the function that brings the history up to date for one investigation. It reads only the namespace and the
 * cluster-scoped kinds. If it had to wait for another read, as in a storm, it reads the whole cluster for everyone.
 *
 * @param since - A read that began at this time or later is recent enough.
 */
export function createRefresh(
  ports: RecordingPorts & Pick<Ports, 'timer'>,
  ref: HistoryRef & { client: Cluster },
  since: Instant,
): Refresh {
  const { store, clock, timer } = ports;
  const listStale = (recording: Recording, namespace: string | undefined) =>
    (namespace === undefined ? [undefined] : [namespace, '']).filter(
      (name) =>
        (getReadTime(recording, name) ?? '') < since && (!name || recording.namespaces?.includes(name) !== false),
    );
  let waitedSeconds = 0;
  const refresh = async (namespace: string | undefined): Promise<boolean> => {
    const settings = (await ports.settings.read(ref.tenant, 'history')).value;
    for (; settings.enabled; waitedSeconds += pollSeconds) {
      const recording = await loadItem(store, schemas.recording, keys.recording(ref.tenant, ref.cluster));
      // The first read has nothing to compare with, so it is left to the schedule.
      if (recording?.value.since === undefined) return true;
      const stale = listStale(recording.value, namespace);
      if (stale.length === 0) return true;
      if (!isBeingRead(recording.value, clock.now())) {
        const only = namespace === undefined || waitedSeconds > 0 ? undefined : stale.map((name) => name ?? '');
        const { namespaces } = recording.value;
        const request = { ...ref, settings, recording, namespaces, only, isForIncident: true };
        if ((await recordCluster(ports, request)) !== 'busy') return true;
      }
      if (waitedSeconds >= maxWaitSeconds) break;
      await timer.sleep(pollSeconds);
    }
    return false;
  };
  // An investigation's own reads take turns, so that they do not look like a storm.
  let queue: Promise<unknown> = Promise.resolve();
  return async (namespace) => {
    const result = queue.then(() => refresh(namespace)).catch(ignoreUnreadable);
    queue = result.catch(() => undefined);
    return { isCurrent: await result, now: clock.now() };
  };
}

function ignoreUnreadable(error: unknown): false {
  if (error instanceof MendgateError) return false;
  throw error;
}

/**
 * Gives a cluster's client the changes of the day before `at`, if the cluster can be recorded. A project's view gets
 * only those of its namespaces, and the values of cluster-scoped objects only if the project owns the cluster.
 */
export function attachHistory(
  store: Store,
  { tenant, cluster, client }: HistoryRef & { client: Cluster },
  { at, refresh }: { at: Instant; refresh?: Refresh | undefined },
): Cluster {
  const readHistory: Cluster['readHistory'] = async (namespace) => {
    const isOwned = (name: string | undefined) => client.canRead?.(name) ?? true;
    if (namespace && !isOwned(namespace)) return { items: [], incomplete: 'The namespace is outside the project.' };
    const { isCurrent = true, now: to = at } = (await refresh?.(namespace)) ?? {};
    const from = addSeconds(at, -recentSeconds);
    const { changes, gaps } = await listChanges(store, { tenant, cluster, namespace, from, to, isOwned });
    const notes = [isCurrent ? undefined : 'The latest changes have not been recorded.', summarizeGaps(gaps)];
    return { items: changes, incomplete: notes.filter(Boolean).join(' ') || undefined };
  };
  return isRecordable(client) ? { ...client, readHistory } : client;
}
