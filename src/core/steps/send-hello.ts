import * as z from 'zod';
import type { HelloMessage } from '../../contracts/incidents/event-stream.ts';
import { listPendingApprovals } from '../approvals/requests.ts';
import { isConnecting } from '../event-stream/connections.ts';
import { keys } from '../store/keys.ts';
import { loadItem } from '../store/read.ts';
import { schemas } from '../store/schemas.ts';
import { defineStep } from './step.ts';

/**
 * Sends the first message on a new WebSocket connection. This is a separate step because API Gateway accepts messages
 * only after the connect handler returns. The result `opening` means that the caller should retry.
 */
export const sendHello = defineStep({
  id: 'send-hello',
  name: 'Send hello',
  input: z.strictObject({ tenant: z.string(), user: z.string(), n: z.int(), connection: z.string() }),
  async run({ clock, store, websockets }, { tenant, user, n, connection }) {
    const stored = await loadItem(store, schemas.connection, keys.connection(tenant, user, n));
    const at = clock.now();
    if (stored?.value.connection !== connection || !isConnecting(stored.value, at))
      return { result: 'skipped' as const };
    const pendingCount = (await listPendingApprovals(store, tenant)).length;
    const hello: HelloMessage = { event: 'connected', tenant, waiting: pendingCount, at };
    const result = await websockets.push(connection, JSON.stringify(hello));
    return { result: result === 'sent' ? ('sent' as const) : ('opening' as const) };
  },
});
