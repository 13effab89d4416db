import * as z from 'zod';
import type { Ticket } from '../../contracts/auth/token.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { addSeconds } from '../../contracts/common/time.ts';
import { webSocketLimits } from '../../contracts/incidents/event-stream.ts';
import type { Connection } from '../../contracts/store/items.ts';
import { canSubscribe } from '../notifications/event-stream/connections.ts';
import type { Store } from '../platform/ports/storage.ts';
import { sha256Hex } from '../platform/store/hash.ts';
import { connectionPartition, keys, prefixes } from '../platform/store/keys.ts';
import { listItems, loadItem } from '../platform/store/read.ts';
import { createItem, deleteItem, type Stored, schemas, upsertItem } from '../platform/store/schemas.ts';
import { defineStep } from './step.ts';

/** Several browser tabs can connect at once and compete for the same slot. */
const maxAttempts = 12;

/**
 * Opens a WebSocket connection. One transaction consumes the ticket and registers the connection, so a ticket works
 * only once.
 *
 * @throws MendgateError `Unauthorized` for an invalid ticket, `Forbidden` if the user has lost access, or `Throttled`
 * at the connection limit.
 */
export const websocketConnect = defineStep({
  id: 'websocket-connect',
  name: 'WebSocket connect',
  input: z.strictObject({
    connection: z.string().min(1).max(128),
    /** Unvalidated client input. */
    ticket: z.string().optional(),
  }),
  async run({ clock, store }, { connection, ticket }) {
    // Reject malformed tickets without reading from the store.
    if (ticket === undefined || !/^[\w-]{20,128}$/.test(ticket))
      throw invalidTicketError('the ticket is missing or malformed');
    for (let attempt = 0; attempt < maxAttempts; attempt++) {
      const now = clock.now();
      const storedTicket = await validateTicket(store, sha256Hex(ticket), now);
      const { tenant, user, incident, projects, token } = storedTicket.value;
      const { n, expired } = await findFreeSlot(store, storedTicket.value, now);
      // When reusing an expired connection's slot, delete its socket record too.
      const expiredSocket = expired && (await loadItem(store, schemas.socket, keys.socket(expired.value.connection)));
      const until = addSeconds(now, webSocketLimits.connectionSeconds);
      const opened: Connection = { connection, tenant, user, slot: n, since: now, until, incident, projects, token };
      const written = await store.write([
        deleteItem(storedTicket),
        ...(expiredSocket === undefined ? [] : [deleteItem(expiredSocket)]),
        upsertItem(schemas.connection, keys.connection(tenant, user, n), expired, opened),
        createItem(schemas.socket, keys.socket(connection), { connection, tenant, user, slot: n }),
      ]);
      if (written.ok) return { tenant, user, until };
    }
    throw new MendgateError('Contended', 'too many concurrent connection attempts', 'Try again with a new ticket.');
  },
});

async function validateTicket(store: Store, sha256: string, now: string): Promise<Stored<Ticket>> {
  const storedTicket = await loadItem(store, schemas.ticket, keys.ticket(sha256));
  // Used tickets are deleted, so they are indistinguishable from unknown ones.
  if (storedTicket === undefined || storedTicket.value.purpose !== 'websocket')
    throw invalidTicketError('this ticket is unknown or has already been used');
  if (storedTicket.value.expiresAt <= now) throw invalidTicketError('this ticket has expired');
  const issuedAt = addSeconds(storedTicket.value.expiresAt, -webSocketLimits.ticketSeconds);
  const { tenant, user } = storedTicket.value;
  const storedUser = await loadItem(store, schemas.user, keys.user(tenant, user));
  if (!canSubscribe(storedUser?.value, issuedAt))
    throw new MendgateError(
      'Forbidden',
      `${user} does not have access to the event stream`,
      'Sign in again, or ask an owner for a role.',
    );
  return storedTicket;
}

/** Finds a free connection slot for the user, and the expired connection that occupied it, if any. */
async function findFreeSlot(store: Store, { tenant, user }: Ticket, now: string) {
  const connections = await listItems(store, schemas.connection, connectionPartition(tenant), prefixes.connection);
  const open = connections.filter(({ value }) => value.until > now);
  if (open.length >= webSocketLimits.maxPerTenant)
    throw connectionLimitError('this tenant', webSocketLimits.maxPerTenant);
  const taken = new Set(open.filter(({ value }) => value.user === user).map(({ value }) => value.slot));
  const n = Array.from({ length: webSocketLimits.maxPerUser }, (_, index) => index).find((index) => !taken.has(index));
  if (n === undefined) throw connectionLimitError(user, webSocketLimits.maxPerUser);
  return { n, expired: connections.find(({ value }) => value.user === user && value.slot === n) };
}

const invalidTicketError = (message: string): MendgateError =>
  new MendgateError(
    'Unauthorized',
    message,
    'Request a new ticket with POST /api/v1/live/tickets. Each ticket opens one connection.',
  );
const connectionLimitError = (subject: string, limit: number): MendgateError =>
  new MendgateError(
    'Throttled',
    `${subject} has ${limit} connections open`,
    'Close another browser tab, or continue without live updates.',
  );
