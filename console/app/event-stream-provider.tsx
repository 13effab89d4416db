import { useQueryClient } from '@tanstack/react-query';
import { createContext, type ReactNode, useContext, useEffect, useState } from 'react';
import type { SiteConfig } from '../../src/contracts/api/system.ts';
import type { StreamEvent } from '../../src/contracts/incidents/event-stream.ts';
import { type ConnectionState, connectEventStream } from '../../src/shared/incidents/event-stream-client.ts';
import { api } from '../api/client.ts';
import { applyEvents, refreshAfterReconnect } from '../api/invalidation.ts';

const Context = createContext<ConnectionState>('connecting');
/** Events are batched so that an alert storm causes one refetch instead of hundreds. */
const batchWindowMs = 200;

/** Subscribes to server events and refreshes the affected queries. */
export function EventStreamProvider({ site, children }: { site: SiteConfig; children: ReactNode }): ReactNode {
  const client = useQueryClient();
  const [state, setState] = useState<ConnectionState>('connecting');
  useEffect(() => {
    let batch: StreamEvent[] = [];
    let timer: ReturnType<typeof setTimeout> | undefined;
    const stream = connectEventStream(
      {
        getUrl: async () => {
          const { ticket } = await api.call('create-websocket-ticket');
          const url = new URL(site.webSocketPath, location.origin.replace(/^http/, 'ws'));
          url.searchParams.set('ticket', ticket);
          return url.href;
        },
        open: (address) => new WebSocket(address),
        schedule: (run, ms) => {
          const timeout = setTimeout(run, ms);
          return () => clearTimeout(timeout);
        },
        getJitter: Math.random,
      },
      {
        onStateChange: (next) => {
          setState(next);
          if (next === 'live') void refreshAfterReconnect(client);
        },
        onFrame: (frame) => {
          batch.push(frame);
          timer ??= setTimeout(() => {
            const frames = batch;
            batch = [];
            timer = undefined;
            void applyEvents(client, frames);
          }, batchWindowMs);
        },
      },
    );
    return () => {
      stream.close();
      clearTimeout(timer);
    };
  }, [client, site.webSocketPath]);
  return <Context value={state}>{children}</Context>;
}

/** Returns the state of the WebSocket connection. */
export const useConnectionState = (): ConnectionState => useContext(Context);

/** How often data is refreshed without an event. */
export const refreshIntervalMs = 30_000;

/** Returns the polling interval, which is longer while the WebSocket is connected. */
export const usePollIntervalMs = (): number => (useConnectionState() === 'live' ? refreshIntervalMs : 4000);
