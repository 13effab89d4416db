import { toMendgateError } from '../../contracts/common/errors.ts';
import { connectEventStream, type EventStreamListener } from '../../shared/incidents/event-stream-client.ts';
import type { ApiClient } from './api-client.ts';

/** Subscribes to the server's events. The stream stays closed if the server has none, or denies access. */
export function openEventStream(client: ApiClient, listener: EventStreamListener): { close(): void } {
  return connectEventStream(
    {
      getUrl: () => getStreamUrl(client),
      open: (url) => new WebSocket(url),
      schedule(run, ms) {
        const timer = setTimeout(run, ms);
        return () => clearTimeout(timer);
      },
      getJitter: Math.random,
    },
    listener,
  );
}

async function getStreamUrl(client: ApiClient): Promise<string | undefined> {
  try {
    const { ticket } = await client.call('create-websocket-ticket');
    return `${client.address.replace(/^http/, 'ws')}/live?ticket=${encodeURIComponent(ticket)}`;
  } catch (error) {
    if (['NotFound', 'Forbidden', 'Unauthorized'].includes(toMendgateError(error).code)) return undefined;
    throw error;
  }
}
