import { setTimeout } from 'node:timers/promises';
import { toMendgateError } from '../../contracts/common/errors.ts';
import type { StreamEvent } from '../../contracts/incidents/event-stream.ts';
import type { ApiClient } from './api-client.ts';
import { openEventStream } from './event-stream.ts';

/** While the event stream is connected, polling only covers lost events. */
const pollIntervalMs = { connected: 30_000, disconnected: 1_000 };
/** How long to wait for a restarting server. */
const reconnectTimeoutMs = 60_000;

/** The first new event per incident since the last sync. Undefined requests a full sync. */
export type IncidentChanges = ReadonlyMap<string, StreamEvent> | undefined;

/** Callbacks and abort signal for `watchServer`. */
export interface WatchOptions {
  client: ApiClient;
  signal: AbortSignal;
  /** Processes changes. Returns true to stop watching. */
  sync(client: ApiClient, changes: IncidentChanges): Promise<boolean>;
  /** Called once per outage, before retrying. */
  onDisconnect(reason: string): void;
}

/**
 * Calls `sync` immediately, on each event and periodically, until it returns true or the signal aborts.
 *
 * @throws MendgateError if the first sync fails, an error is not retryable or the server stays down for a minute.
 */
export async function watchServer(options: WatchOptions): Promise<void> {
  const { signal } = options;
  let lastSyncAt: number | undefined;
  let failures = 0;
  while (!signal.aborted) {
    try {
      await runSyncLoop(options, () => {
        lastSyncAt = Date.now();
        failures = 0;
      });
      return;
    } catch (error) {
      failures += 1;
      const { code, message } = toMendgateError(error);
      // A restart invalidates the local token. The retry reads the new one.
      const isRetryable = code === 'Unavailable' || (code === 'Unauthorized' && failures <= 2);
      if (lastSyncAt === undefined || !isRetryable || Date.now() - lastSyncAt > reconnectTimeoutMs) throw error;
      if (failures === 1) options.onDisconnect(message);
      await sleep(pollIntervalMs.disconnected, signal);
    }
  }
}

async function runSyncLoop({ client, signal, sync }: WatchOptions, onSynced: () => void): Promise<void> {
  let changes = new Map<string, StreamEvent>();
  let needsFullSync = true;
  let lastFullSyncAt = 0;
  let isLive = false;
  let wake = new AbortController();
  const stream = openEventStream(client, {
    onStateChange(state) {
      isLive = state === 'live';
      needsFullSync = true;
      wake.abort();
    },
    onFrame(frame) {
      if (!changes.has(frame.incident)) changes.set(frame.incident, frame);
      wake.abort();
    },
  });
  try {
    while (!signal.aborted) {
      wake = new AbortController();
      const batch = needsFullSync ? undefined : changes;
      if (needsFullSync) lastFullSyncAt = Date.now();
      needsFullSync = false;
      changes = new Map();
      if (await sync(client, batch)) return;
      onSynced();
      // Measure from the last full sync, so that unrelated events cannot postpone it indefinitely.
      const intervalMs = isLive ? pollIntervalMs.connected : pollIntervalMs.disconnected;
      const delayMs = Math.max(0, lastFullSyncAt + intervalMs - Date.now());
      if (await sleep(delayMs, AbortSignal.any([signal, wake.signal]))) needsFullSync = true;
    }
  } finally {
    stream.close();
  }
}

/** Resolves to true after `ms`, or to false if aborted first. */
const sleep = (ms: number, signal: AbortSignal): Promise<boolean> =>
  setTimeout(ms, true, { signal }).catch(() => false);
