import type {
  ConnectionLimit,
  DatabaseActivity,
  DatabaseRead,
  DatabaseSession,
} from '../../../contracts/diagnosis/databases.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { formatCount } from '../../../text/text.ts';
import { formatDuration } from '../../../views/common/time.ts';
import { formatDatabase } from '../../../views/diagnosis/databases.ts';
import type { Provenance } from '../../../views/diagnosis/provenance.ts';
import type { Evidence } from '../finding.ts';
import { toObjectKey } from '../format.ts';
import type { ClusterState } from '../types.ts';
import { findDatabaseWorkload, isUsedAsDatabase, listDatabaseReads } from './servers.ts';
import { describeLimit, describeSession, findClientWorkload, formatClient, groupClients } from './sessions.ts';

/** Clients of a database that wait for a lock, or that cannot get a connection. */
export interface Contention {
  type: 'lock' | 'connections';
  database: { name: string; workload?: KubeObject };
  /** The top-level workload or Job that holds the first lock or most connections. Unknown behind a pooler or NAT. */
  holder?: KubeObject;
  /** The server does not name the holder, and this client is the only one that fits. */
  isHolderInferred?: true;
  /** The first line is complete by itself. */
  evidence: Evidence[];
}

type Activity = Extract<DatabaseActivity, { is: 'read' }>;
type Waiter = DatabaseSession & { wait: NonNullable<DatabaseSession['wait']> };
interface Context {
  cluster: ClusterState;
  name: string;
  /** Whether an address belongs to a workload on the path. Undefined if its workload is unknown. */
  isOnPath(address: string | undefined): boolean | undefined;
}
interface Observation {
  type: Contention['type'];
  holder?: { address?: string | undefined } | undefined;
  isHolderInferred?: boolean;
  lines: string[];
}

/** A wait of this length is no longer ordinary. */
const longWaitSeconds = 5;
/** Clients with a timeout never wait long, so any wait for a transaction of this age counts too. */
const longHoldSeconds = 30;
/** Connections come and go, so a server at its limit can have a few free ones at one moment. */
const fullShare = 0.95;

/** Finds, for each database on a path, its longest lock queue or else an exhausted connection limit. */
export function findContention(cluster: ClusterState, workloads: readonly KubeObject[]): Contention[] {
  const keys = new Set(workloads.map(toObjectKey));
  function isOnPath(address: string | undefined) {
    const workload = findClientWorkload(cluster, address);
    return workload && keys.has(toObjectKey(workload));
  }
  return listDatabaseReads(cluster, workloads).flatMap((read) => {
    const name = formatDatabase(read);
    const workload = findDatabaseWorkload(cluster, read);
    const from: Provenance = {
      label: `database ${name}`,
      ref: read.service && { type: 'object', kind: 'Service', ...read.service },
    };
    return observe({ cluster, name, isOnPath }, read).map(({ type, holder: session, isHolderInferred, lines }) => {
      const client = findClientWorkload(cluster, session?.address);
      return {
        type,
        database: { name, ...(workload && { workload }) },
        ...(client && client !== workload && !isUsedAsDatabase(cluster, client) && { holder: client }),
        ...(isHolderInferred && { isHolderInferred }),
        evidence: lines.map((message) => ({ from, message })),
      };
    });
  });
}

function observe(context: Context, { result }: DatabaseRead): Observation[] {
  if (result.is === 'unknown') return [];
  if (result.is === 'full') {
    const line = `${context.name} has no free connection, and refused Mendgate's too: ${result.message}`;
    return [{ type: 'connections', lines: [line] }];
  }
  const lock = findLockQueue(context, result);
  // Sessions that wait for a lock use up the connections, and their clients are not at fault.
  if (lock) return [lock];
  return result.limits.flatMap((limit) => findExhaustion(context, result, limit) ?? []).slice(0, 1);
}

/** Returns the sessions at the head of a waiter's queue. Empty if the server named none, or in a deadlock. */
function findRoots(sessions: ReadonlyMap<number, DatabaseSession>, waiter: DatabaseSession): DatabaseSession[] {
  const reached = new Set([waiter]);
  for (const { wait } of reached)
    for (const blocker of (wait?.blockedBy ?? []).flatMap((id) => sessions.get(id) ?? [])) reached.add(blocker);
  return [...reached].filter(({ wait }) => wait === undefined);
}

const getLongestWait = (waiters: readonly Waiter[]): number => Math.max(...waiters.map(({ wait }) => wait.seconds));

/** Returns the longest queue that is not ordinary, and in which a workload on the path may be waiting. */
function findLockQueue(context: Context, activity: Activity): Observation | undefined {
  const { cluster, name, isOnPath } = context;
  const byId = new Map(activity.sessions.map((session) => [session.id, session]));
  const waiting = activity.sessions.filter((session): session is Waiter => session.wait !== undefined);
  const queues = Map.groupBy(waiting, (waiter) => findRoots(byId, waiter).sort((a, b) => b.seconds - a.seconds)[0]);
  const [queue] = [...queues]
    .filter(([root, all]) => getLongestWait(all) >= longWaitSeconds || (root?.seconds ?? 0) >= longHoldSeconds)
    .filter(([, all]) => all.some(({ address }) => isOnPath(address) !== false))
    // Only the longest waits are traced, so the others may be in a queue with a known head.
    .sort(([a, first], [b, second]) => Number(!a) - Number(!b) || second.length - first.length);
  if (queue === undefined) return undefined;
  const [root, waiters] = queue;
  const holder = root ?? inferHolder(cluster, activity, waiters);
  const longest = waiters.toSorted((a, b) => b.wait.seconds - a.wait.seconds);
  const clients = [...new Set(waiters.map((waiter) => formatClient(cluster, waiter)))].slice(0, 3).join(', ');
  const waits = `${formatCount(waiters.length, 'session')} of ${clients} ${waiters.length === 1 ? 'has' : 'have'} waited up to ${formatDuration(getLongestWait(waiters))} for ${longest[0]?.wait.lock} in ${name}`;
  const blocked = `${formatCount(waiters.length, 'session')} ${waiters.length === 1 ? 'waits' : 'wait'} for a lock`;
  const summary = holder
    ? [`${blocked} ${root ? '' : 'probably '}held by ${describeSession(cluster, holder)}`, waits]
    : [
        `${waits}, and the server does not name its holder${longest[0]?.statement ? `. Waiting: ${longest[0].statement}` : ''}`,
      ];
  return {
    type: 'lock',
    holder,
    isHolderInferred: holder !== root,
    lines: [
      ...summary,
      ...longest.slice(0, 2).map((waiter) => describeSession(cluster, waiter)),
      ...(root === undefined && activity.note ? [activity.note] : []),
      ...activity.limits.filter(isReached).slice(0, 1).map(describeLimit),
    ],
  };
}

/**
 * A lock's holder is older than the longest wait for it. Returns the oldest such session if all belong to one client,
 * apart from the idle connections in the pools of the clients that wait.
 */
function inferHolder(cluster: ClusterState, { sessions, omittedSessions }: Activity, waiters: readonly Waiter[]) {
  const waiting = new Set(waiters.map((waiter) => formatClient(cluster, waiter)));
  const candidates = sessions
    .filter(({ wait, seconds }) => wait === undefined && seconds >= getLongestWait(waiters))
    .filter((session) => session.state !== 'idle' || !waiting.has(formatClient(cluster, session)))
    .sort((a, b) => b.seconds - a.seconds);
  const clients = new Set(candidates.map((session) => formatClient(cluster, session)));
  return clients.size === 1 && omittedSessions === 0 ? candidates[0] : undefined;
}

const isReached = ({ used, max }: ConnectionLimit): boolean => used >= fullShare * max;

function findExhaustion(
  { cluster, name, isOnPath }: Context,
  activity: Activity,
  limit: ConnectionLimit,
): Observation | undefined {
  const clients = activity.clients.filter(
    ({ user, database }) => (limit.user ?? user) === user && (limit.database ?? database) === database,
  );
  // The limit of another application's user or database protects the workloads on the path.
  const isShared = (limit.user ?? limit.database) === undefined || clients.some(({ address }) => isOnPath(address));
  if (!isReached(limit) || !isShared) return undefined;
  const [first, ...others] = groupClients(cluster, clients);
  return {
    type: 'connections',
    holder: first && first.connections > limit.used / 2 ? first.largest : undefined,
    lines: [
      `In ${name}, ${describeLimit(limit)}${first ? `, and ${first.text}` : ''}`,
      ...others.slice(0, 3).map(({ text }) => text),
    ],
  };
}
