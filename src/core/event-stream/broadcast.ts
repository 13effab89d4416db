import type { AuditEntry } from '../../contracts/incidents/audit-log.ts';
import { serializeStreamEvent } from '../../contracts/incidents/event-stream.ts';
import type { Connection } from '../../contracts/store/items.ts';
import type { Ports } from '../ports.ts';
import { connectionPartition, keys, prefixes } from '../store/keys.ts';
import { loadItem, loadItems } from '../store/read.ts';
import { type Stored, schemas } from '../store/schemas.ts';
import { canSubscribe, isConnecting, removeConnection } from './connections.ts';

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
 * Sends a committed audit entry to all of the tenant's connections. Delivery failures are counted instead of thrown,
 * because clients can catch up from the audit log.
 */
export async function broadcastEntry(
  ports: Pick<Ports, 'clock' | 'store' | 'websockets'>,
  entry: AuditEntry,
): Promise<BroadcastResult> {
  const { store, websockets } = ports;
  const connections = await loadItems(
    store,
    schemas.connection,
    connectionPartition(entry.tenant),
    prefixes.connection,
  );
  if (connections.length === 0) return { sent: 0, ended: 0, missed: 0 };
  const now = ports.clock.now();
  const allowed = await findAuthorizedConnections(ports, connections);
  const message = serializeStreamEvent(entry);
  const results = await Promise.all(connections.map((stored) => send(stored)));
  const missed = results.filter((result) => typeof result === 'object');
  return {
    sent: results.filter((result) => result === 'sent').length,
    ended: results.filter((result) => result === 'ended').length,
    missed: missed.length,
    ...(missed[0] && { reason: missed[0].missed }),
  };

  async function send(stored: Stored<Connection>): Promise<'sent' | 'ended' | { missed: string }> {
    const { connection, until } = stored.value;
    try {
      if (until <= now || !allowed.has(connection)) {
        await removeConnection(store, stored);
        await websockets.close(connection);
        return 'ended';
      }
      if ((await websockets.push(connection, message)) === 'sent') return 'sent';
      // Keep a connection that is still opening. The client fetches earlier entries after it connects.
      if (isConnecting(stored.value, now)) return { missed: 'the connection is still opening' };
      await removeConnection(store, stored);
      return 'ended';
    } catch (error) {
      return { missed: error instanceof Error ? error.message : String(error) };
    }
  }
}

/** Returns the IDs of connections whose user is still authorized, loading each user once. */
async function findAuthorizedConnections(
  { store }: Pick<Ports, 'store'>,
  connections: readonly Stored<Connection>[],
): Promise<Set<string>> {
  const tenantByUser = new Map(connections.map(({ value }) => [value.user, value.tenant]));
  const entries = await Promise.all(
    [...tenantByUser].map(
      async ([user, tenant]) => [user, await loadItem(store, schemas.user, keys.user(tenant, user))] as const,
    ),
  );
  const users = new Map(entries);
  const allowed = connections.filter(({ value }) => canSubscribe(users.get(value.user)?.value, value.since));
  return new Set(allowed.map(({ value }) => value.connection));
}
