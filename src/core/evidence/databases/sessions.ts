// Says whose a database's sessions are, and describes them.

import type {
  ConnectionLimit,
  DatabaseClient,
  DatabaseRead,
  DatabaseSession,
} from '../../../contracts/diagnosis/databases.ts';
import { isKnownBuiltInKind } from '../../../contracts/kubernetes/any-kind.ts';
import type { KubeObject, Pod } from '../../../contracts/kubernetes/core.ts';
import { formatCount, truncateText } from '../../../text/text.ts';
import { formatDuration } from '../../../views/common/time.ts';
import { getPodOwner } from '../cluster/nodes/node-pods.ts';
import { getTopLevelOwner } from '../cluster/scheduling/pending-demand.ts';
import { formatObjectRef } from '../finding.ts';
import { memoizeByLists } from '../state/list-cache.ts';
import { asRecord, parsePods } from '../state/parse.ts';
import { type ClusterState, collectedNamespaces } from '../types.ts';
import { describeUnreadParts, isUsedAsDatabase } from './servers.ts';

/** Whether a client's address is that of a pod. A pod that has ended no longer owns its address, and one on the host network shares it. */
export const hasAddress = ({ spec, status }: Pod, address: string): boolean =>
  status?.phase === 'Running' &&
  asRecord(spec).hostNetwork !== true &&
  // The reverse name of a pod behind a Service starts with its address.
  (status.podIP === address || address.startsWith(`${status.podIP?.replaceAll('.', '-')}.`));

/** Returns the top-level workload or the Job of the one pod with an address. */
export const findClientWorkload = memoizeByLists((cluster, address: string | undefined): KubeObject | undefined => {
  const pods = cluster.list('Pod', collectedNamespaces);
  if (address === undefined || pods.is === 'unknown') return undefined;
  const [pod, other] = parsePods(pods.objects).valid.filter((candidate) => hasAddress(candidate, address));
  if (pod === undefined || other !== undefined) return undefined;
  // Suspending a CronJob does not end a run.
  const direct = getPodOwner(pod);
  const { kind, ...owner } = direct.kind === 'Job' ? direct : getTopLevelOwner(cluster, pod);
  const result = isKnownBuiltInKind(kind) ? cluster.get({ kind, ...owner }) : undefined;
  return result?.is === 'found' ? result.object : undefined;
});

/** Names a client by its workload, or else by its address. */
export function formatClient(cluster: ClusterState, { address }: Pick<DatabaseClient, 'address'>): string {
  const workload = findClientWorkload(cluster, address);
  return workload ? formatObjectRef(workload) : (address ?? 'a local client');
}

/** Describes a session, such as `session 7 of job/shop/report (user shop), active for 4 min: LOCK orders`. */
export function describeSession(cluster: ClusterState, session: DatabaseSession): string {
  const { id, user, application, state, seconds, statement, wait } = session;
  const details = [user && `user ${user}`, application && `application ${application}`].filter(Boolean).join(', ');
  const blockers = wait?.blockedBy.length ? ` behind session ${wait.blockedBy.slice(0, 3).join(', ')}` : '';
  const doing = wait
    ? `waiting ${formatDuration(wait.seconds)} for ${wait.lock}${blockers}`
    : `${state} for ${formatDuration(seconds)}`;
  const workload = findClientWorkload(cluster, session.address);
  // The server sees the address of a pooler, not that of the client that runs the statement.
  const behind = workload && isUsedAsDatabase(cluster, workload) ? 'a client behind ' : '';
  return `session ${id} of ${behind}${formatClient(cluster, session)}${details && ` (${details})`}, ${doing}${statement ? `: ${statement}` : ''}`;
}

/** Describes the use of a limit, such as `26 of 27 connections of user shop are in use`. */
export const describeLimit = ({ used, max, user, database }: ConnectionLimit): string =>
  `${used} of ${max} connections${user ? ` of user ${user}` : database ? ` to ${database}` : ''} are in use`;

/** Adds up the connections of each workload or unknown address, most first. `largest` is its largest client. */
export const groupClients = (cluster: ClusterState, clients: readonly DatabaseClient[]) =>
  [...Map.groupBy(clients, (client) => formatClient(cluster, client))]
    .map(([name, group]) => {
      const sum = (field: 'connections' | 'idle') => group.reduce((total, client) => total + client[field], 0);
      const connections = sum('connections');
      const largest = group.reduce((a, b) => (b.connections > a.connections ? b : a));
      return {
        connections,
        largest,
        text: `${name} holds ${formatCount(connections, 'connection')} (${sum('idle')} idle)`,
      };
    })
    .sort((a, b) => b.connections - a.connections);

/** The head of a lock queue, and the oldest statements, matter more than the catalog. */
const firstSessions = 2;

/**
 * Describes what a database is doing, most important first. Idle sessions that block nobody are only counted.
 *
 * @param catalog - The lines about its catalog and client.
 */
export function describeDatabase(
  cluster: ClusterState,
  { engine, result }: DatabaseRead,
  catalog: readonly string[],
): string[] {
  if (result.is === 'unknown') return [result.reason];
  if (result.is === 'full')
    return [`It has no free connection, and refused Mendgate's too, so its clients are unknown: ${result.message}`];
  const { limits, clients, sessions, note, readOnly, runtimeSettings, unread, slowSeconds } = result;
  const settings = (result.settings ?? []).map((item) =>
    runtimeSettings?.includes(item) ? `${item} (set at run time)` : item,
  );
  const isWaiting = sessions.some(({ wait }) => wait);
  const busy = sessions
    .filter(({ state, statement }) => state !== 'idle' || statement)
    .map((item) => describeSession(cluster, item));
  return [
    ...(slowSeconds === undefined ? [] : [`The server took ${formatDuration(slowSeconds)} to answer`]),
    ...(unread === undefined ? [] : [describeUnreadParts(unread)]),
    `The ${engine} server${readOnly === undefined ? ' answered' : readOnly ? ` is read-only: ${readOnly}` : ' is not read-only'}`,
    ...limits.slice(0, 3).map(describeLimit),
    ...groupClients(cluster, clients)
      .slice(0, 5)
      .map(({ text }) => text),
    ...(isWaiting ? (note ? [note] : []) : ['No session waits for a lock']),
    ...busy.slice(0, firstSessions),
    ...catalog,
    ...(settings.length > 0 ? [truncateText(`Settings: ${settings.join(', ')}`, 400)] : []),
    ...busy.slice(firstSessions),
  ];
}
