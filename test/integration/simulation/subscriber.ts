import type { User } from '../../../src/contracts/auth/user.ts';
import type { AuditEntry } from '../../../src/contracts/incidents/audit-log.ts';
import { parseStreamEvent, type StreamEvent } from '../../../src/contracts/incidents/event-stream.ts';
import type { WebSocketGateway } from '../../../src/core/platform/ports/notifications.ts';
import type { Store } from '../../../src/core/platform/ports/storage.ts';
import type { Clock } from '../../../src/core/platform/ports/time.ts';
import { keys } from '../../../src/core/platform/store/keys.ts';
import { createItem, schemas } from '../../../src/core/platform/store/schemas.ts';
import { webSocketTicketHandlers } from '../../../src/core/routes/websocket-tickets.ts';
import { websocketConnect } from '../../../src/core/steps/websocket-connect.ts';
import { websocketDisconnect } from '../../../src/core/steps/websocket-disconnect.ts';

export interface Subscriber {
  websockets: WebSocketGateway;
  /** Connects if necessary, and reconnects before the connection expires. */
  ensureConnected(): Promise<void>;
  /** Compares the received events with an incident's audit log. */
  findViolations(log: readonly AuditEntry[]): string[];
}

const reconnectAfterMs = 3_600_000;

/** Creates an event stream client. As with API Gateway, its connection survives server crashes. */
export function createSubscriber(options: { store: Store; clock: Clock; user: User; seed: number }): Subscriber {
  const { store, clock, user, seed } = options;
  const frames: StreamEvent[] = [];
  let serial = 0;
  let socket: { connection: string; openedAt: number } | undefined;
  const ids = { next: () => `line-${seed}-${++serial}`, secret: () => `ticket-of-seed-${seed}-number-${++serial}` };
  const ensureUser = async (): Promise<void> => {
    const key = keys.user(user.tenant, user.id);
    if ((await store.get(key)) === undefined) await store.write([createItem(schemas.user, key, user)]);
  };
  return {
    websockets: {
      async push(connection, text) {
        const frame = parseStreamEvent(text);
        if (connection !== socket?.connection || frame === undefined) return 'gone';
        frames.push(frame);
        return 'sent';
      },
      async close(connection) {
        if (connection === socket?.connection) socket = undefined;
      },
    },
    async ensureConnected() {
      const now = Date.parse(clock.now());
      if (socket !== undefined && now - socket.openedAt < reconnectAfterMs) return;
      await ensureUser();
      if (socket !== undefined) await websocketDisconnect.run({ store }, { connection: socket.connection });
      const request = { params: {}, query: {}, headers: {}, body: new Uint8Array(), user };
      const response = await webSocketTicketHandlers.handle['create-websocket-ticket']?.(
        { clock, ids, store },
        request,
      );
      if (response === undefined) throw new Error('could not create a ticket');
      const { ticket } = response.body as { ticket: string };
      const connection = ids.next();
      await websocketConnect.run({ clock, store }, { connection, ticket });
      socket = { connection, openedAt: now };
    },
    findViolations(log) {
      const violations: string[] = [];
      const received = new Set<number>();
      for (const { seq, incident } of frames) {
        if (incident !== log[0]?.incident || received.has(seq)) continue;
        if (seq !== received.size + 1) violations.push(`entry ${seq} was published before entry ${received.size + 1}`);
        received.add(seq);
      }
      for (const { seq } of log) if (!received.has(seq)) violations.push(`entry ${seq} was never published`);
      return violations;
    },
  };
}
