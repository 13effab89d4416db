import * as z from 'zod';
import { webSocketLimits } from '../../contracts/incidents/event-stream.ts';
import { defineStep } from './step.ts';

/** Handles a client message. Replies to a ping and closes the connection on anything else. */
export const websocketDefault = defineStep({
  id: 'websocket-default',
  name: 'WebSocket default',
  input: z.strictObject({
    connection: z.string().min(1).max(128),
    /** Undefined if the message is not text. */
    text: z.string().optional(),
  }),
  async run({ websockets }, { connection, text }) {
    if (text === webSocketLimits.ping) {
      await websockets.push(connection, webSocketLimits.pong);
      return { closed: false };
    }
    await websockets.close(connection);
    return { closed: true };
  },
});
