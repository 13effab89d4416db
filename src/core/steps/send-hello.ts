import * as z from 'zod';
import { isAuthorized, isConnecting } from '../notifications/event-stream/connections.ts';
import { greetConnection } from '../notifications/event-stream/hello.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { defineStep } from './step.ts';

/**
 * Sends the first message on a new WebSocket connection. This is a separate step because API Gateway accepts messages
 * only after the connect handler returns. The result `opening` means that the caller should retry.
 */
export const sendHello = defineStep({
  id: 'send-hello',
  name: 'Send hello',
  input: z.strictObject({ tenant: z.string(), user: z.string(), n: z.int(), connection: z.string() }),
  async run(ports, { tenant, user, n, connection }): Promise<{ result: 'skipped' | 'sent' | 'opening' }> {
    const stored = await loadItem(ports.store, schemas.connection, keys.connection(tenant, user, n));
    if (stored?.value.connection !== connection || stored.value.isGreeted) return { result: 'skipped' };
    const subscriber = await loadItem(ports.store, schemas.user, keys.user(tenant, user));
    if (subscriber === undefined || !isConnecting(stored.value, ports.clock.now())) return { result: 'skipped' };
    if (!(await isAuthorized(ports.store, stored.value, subscriber.value, ports.clock.now())))
      return { result: 'skipped' };
    return { result: (await greetConnection(ports, stored, subscriber.value)) ? 'sent' : 'opening' };
  },
});
