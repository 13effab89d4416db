import type { User } from '../../../contracts/auth/user.ts';
import type { AuditEntry } from '../../../contracts/incidents/audit-log.ts';
import { serializeStreamEvent } from '../../../contracts/incidents/event-stream.ts';
import type { IncidentState } from '../../../contracts/incidents/state.ts';
import type { Connection } from '../../../contracts/store/items.ts';
import { loadIncidentState } from '../../incidents/state.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { connectionPartition, keys, prefixes } from '../../platform/store/keys.ts';
import { listItems, loadItem } from '../../platform/store/read.ts';
import { type Stored, schemas } from '../../platform/store/schemas.ts';
import { getVisibleProjects, isAuthorized, isConnecting, removeConnection } from './connections.ts';
import { greetConnection } from './hello.ts';

/** The number of connections by delivery result. */
export interface BroadcastResult {
  sent: number;
  /** Removed because they were closed, expired or no longer authorized. */
  ended: number;
  /** Unreachable but kept. The client detects the gap from the next sequence number. */
  missed: number;
  /** The reason for the first missed delivery. */
  reason?: string;
}

/**
 * Sends a committed audit entry to the connections that subscribe to it and may see it. Delivery failures are counted
 * instead of thrown, because clients can catch up from the audit log.
 */
export async function broadcastEntry(
  ports: Pick<Ports, 'clock' | 'store' | 'websockets'>,
  entry: AuditEntry,
): Promise<BroadcastResult> {
  const { store, websockets } = ports;
  const connections = await listItems(
    store,
    schemas.connection,
    connectionPartition(entry.tenant),
    prefixes.connection,
  );
  if (connections.length === 0) return { sent: 0, ended: 0, missed: 0 };
  const now = ports.clock.now();
  const users = await loadSubscribers(store, entry.tenant, connections);
  const incident = await loadItem(store, schemas.incident, keys.incident(entry.tenant, entry.incident));
  let state: Promise<IncidentState> | undefined;
  const results = await Promise.all(connections.map((stored) => send(stored)));
  const missed = results.filter((result) => typeof result === 'object');
  return {
    sent: results.filter((result) => result === 'sent').length,
    ended: results.filter((result) => result === 'ended').length,
    missed: missed.length,
    ...(missed[0] && { reason: missed[0].missed }),
  };

  async function send(stored: Stored<Connection>): Promise<'sent' | 'ended' | 'filtered' | { missed: string }> {
    const { connection } = stored.value;
    const user = users.get(stored.value.user);
    try {
      if (user === undefined || !(await isAuthorized(store, stored.value, user, now))) {
        await removeConnection(store, stored);
        await websockets.close(connection);
        return 'ended';
      }
      if (!shouldReceive(stored.value, user, entry, incident?.value.project)) return 'filtered';
      if (await push(stored, user)) return 'sent';
      // Keep a connection that is still opening. The client fetches earlier entries after it connects.
      if (isConnecting(stored.value, now)) return { missed: 'the connection is still opening' };
      await removeConnection(store, stored);
      return 'ended';
    } catch (error) {
      return { missed: error instanceof Error ? error.message : String(error) };
    }
  }

  async function push(stored: Stored<Connection>, user: User): Promise<boolean> {
    const { connection, incident: subscribed, isGreeted } = stored.value;
    if (subscribed === undefined) return (await websockets.push(connection, serializeStreamEvent(entry))) === 'sent';
    if (!isGreeted && !(await greetConnection(ports, stored, user))) return false;
    state ??= loadIncidentState(store, entry.tenant, subscribed);
    return (await websockets.push(connection, serializeStreamEvent(entry, await state))) === 'sent';
  }
}

/** Of the tenant-wide events, a subscriber who is limited to projects gets only changes to the kill switch. */
function shouldReceive(connection: Connection, user: User, entry: AuditEntry, project: string | undefined): boolean {
  if (connection.incident !== undefined && connection.incident !== entry.incident) return false;
  const visible = getVisibleProjects(user, connection);
  if (visible === undefined || (entry.event === 'setting_changed' && entry.subject === 'kill-switch')) return true;
  return project !== undefined && visible.includes(project);
}

/** Loads the current record of each connected user once. */
async function loadSubscribers(
  store: Store,
  tenant: string,
  connections: readonly Stored<Connection>[],
): Promise<Map<string, User | undefined>> {
  const ids = [...new Set(connections.map(({ value }) => value.user))];
  const users = await Promise.all(ids.map((id) => loadItem(store, schemas.user, keys.user(tenant, id))));
  return new Map(ids.map((id, index) => [id, users[index]?.value]));
}
