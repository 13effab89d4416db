import { createWebSocketHandler } from '../src/runtime/aws/handlers/websocket.ts';
import { store } from '../src/runtime/aws/ports/dynamodb.ts';
import { websockets } from '../src/runtime/aws/ports/notifications.ts';
import { clock } from '../src/runtime/aws/ports/system.ts';

/** Handles WebSocket connects, messages and disconnects. */
export const handler = createWebSocketHandler({ clock, store, websockets });
