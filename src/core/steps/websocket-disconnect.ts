import * as z from 'zod';
import { removeConnection } from '../notifications/event-stream/connections.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { deleteItem, schemas } from '../platform/store/schemas.ts';
import { defineStep } from './step.ts';

/** Unregisters a closed WebSocket connection. Unknown connections are ignored. */
export const websocketDisconnect = defineStep({
  id: 'websocket-disconnect',
  name: 'WebSocket disconnect',
  input: z.strictObject({ connection: z.string().min(1).max(128) }),
  async run({ store }, { connection }) {
    const socket = await loadItem(store, schemas.socket, keys.socket(connection));
    if (socket === undefined) return { ended: false };
    const { tenant, user, slot } = socket.value;
    const stored = await loadItem(store, schemas.connection, keys.connection(tenant, user, slot));
    // A newer connection may already be using the slot.
    if (stored?.value.connection === connection) await removeConnection(store, stored);
    else await store.write([deleteItem(socket)]);
    return { ended: true };
  },
});
