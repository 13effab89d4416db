import pMap from 'p-map';
import type { DetectionSettings, TrackedProblem } from '../../../contracts/changes/detection.ts';
import { addSeconds } from '../../../contracts/common/time.ts';
import type { RecordedQuery } from '../../../contracts/diagnosis/cluster-state.ts';
import { isKnownKind } from '../../../contracts/kubernetes/any-kind.ts';
import type { AnyKind, Kind, ObjectRef } from '../../../contracts/kubernetes/core.ts';
import { queueAlerts } from '../../alerts/incoming.ts';
import type { HistoryRef } from '../../evidence/history/list-changes.ts';
import { compareStrings, createClusterState } from '../../evidence/state/cluster-state.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import type { Cluster } from '../../platform/ports/cluster.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { hashJson } from '../../platform/store/hash.ts';
import { keys } from '../../platform/store/keys.ts';
import { loadItem } from '../../platform/store/read.ts';
import { schemas, upsertItem } from '../../platform/store/schemas.ts';
import { explainReadError } from '../collect/run-queries.ts';
import { isBatchKind, type Observation, observeWorkloads } from './observe.ts';
import { trackProblems } from './track.ts';

type DetectionPorts = Pick<Ports, 'store' | 'clock' | 'ids' | 'alerts'>;

/** A scheduled read of a cluster that has just ended. */
export interface ScheduledRead {
  client: Cluster;
  settings: DetectionSettings;
  /** The connected namespaces, if not all. */
  namespaces: readonly string[] | undefined;
  /** The workloads that are not ready, are rolling out or have failed. */
  unsettled: readonly ObjectRef[];
}

/** No namespace is started after this time. */
const budgetSeconds = 25;
const concurrency = 4;
/** Keeps a message below the size limit of the queue. */
const alertsPerDelivery = 50;

/**
 * Examines the workloads that a read found unsettled or that had a problem, and queues the alerts that fire or resolve.
 * An alert keeps its state while its workload cannot be read.
 *
 * @param read - Undefined if detection is off, which resolves all alerts.
 */
export async function detectProblems(
  ports: DetectionPorts,
  { tenant, cluster }: HistoryRef,
  read: ScheduledRead | undefined,
): Promise<void> {
  const key = keys.trackedProblems(tenant, cluster);
  const stored = await loadItem(ports.store, schemas.trackedProblems, key);
  const previous = stored?.value.items ?? [];
  const now = ports.clock.now();
  const isWatched = (namespace: string) => read !== undefined && (read.namespaces?.includes(namespace) ?? true);
  const suspects = [...previous.map(({ object }) => object), ...(read?.unsettled ?? [])];
  const watched = suspects.filter(({ namespace = '' }) => isWatched(namespace));
  const lists = read ? await observeSuspects(ports, read, watched) : new Map<string, Observation[]>();
  const wasRead = ({ kind, namespace }: TrackedProblem['object']) =>
    !isWatched(namespace) || lists.has(`${kind}/${namespace}`);
  const { problems, alerts } = trackProblems(
    previous,
    { cluster, now, observations: [...lists.values()].flat() },
    wasRead,
  );
  // Alerts go first: after a crash, a repeated alert is harmless, but a lost one would leave its incident open.
  for (let start = 0; start < alerts.length; start += alertsPerDelivery) {
    const id = ports.ids.next();
    const origin = { id, tenant, cluster, webhook: 'detection', source: 'detection', receivedAt: now } as const;
    await queueAlerts(ports.alerts, origin, id, alerts.slice(start, start + alertsPerDelivery));
  }
  if (!isJsonEqual(problems, previous))
    await ports.store.write([upsertItem(schemas.trackedProblems, key, stored, { items: problems })]);
}

/** Returns the observations by `KIND/NAMESPACE`, for each list that could be read. */
async function observeSuspects({ clock }: DetectionPorts, read: ScheduledRead, suspects: readonly ObjectRef[]) {
  const { client, settings } = read;
  const now = clock.now();
  const lists = new Map<string, Observation[]>();
  const observe = async ([namespace, objects]: [string, ObjectRef[]]) => {
    if (clock.now() > addSeconds(now, budgetSeconds)) return;
    const kinds = new Set(
      objects.flatMap(({ kind }): AnyKind[] => (isBatchKind(kind) ? ['Job', 'CronJob'] : [kind])).filter(isKnownKind),
    );
    const needed = objects.every(({ kind }) => isBatchKind(kind)) ? [...kinds] : [...kinds, 'Pod' as const];
    const reads = await Promise.all(needed.map((kind) => listObjects(client, kind, namespace)));
    const at = client.toClusterTime?.(now) ?? now;
    const state = createClusterState({ schema: 'mendgate.cluster-state/1', source: namespace, at, reads });
    for (const kind of kinds) {
      const observations = observeWorkloads(state, { kind, namespace }, settings.forSeconds);
      if (observations !== undefined) lists.set(`${kind}/${namespace}`, observations);
    }
  };
  // The order differs between reads, so that the time limit does not always exclude the same namespaces.
  const groups = [...Map.groupBy(suspects, ({ namespace = '' }) => namespace)]
    .map((group) => ({ group, order: hashJson([now, group[0]]) }))
    .sort((a, b) => compareStrings(a.order, b.order));
  await pMap(groups, ({ group }) => observe(group), { concurrency });
  return lists;
}

const listObjects = async (client: Cluster, kind: Kind, namespace: string): Promise<RecordedQuery> => ({
  query: { verb: 'list', kind, namespace },
  result: await client.list(kind, namespace, { omitManagedFields: true }).then(
    (objects) => ({ is: 'objects', objects }),
    (error: unknown) => ({ is: 'unknown', ...explainReadError(error) }),
  ),
});
