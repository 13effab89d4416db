import { parseStreamEvent, type StreamEvent, webSocketLimits } from '../../src/contracts/incidents/event-stream.ts';

/** WebSocket state. While `closed`, the console polls and reconnects in the background. */
export type ConnectionState = 'connecting' | 'live' | 'closed';

/** Handle for closing the event stream permanently. */
export interface EventStream {
  close(): void;
}

/** Network, timer and randomness functions, injected for testing. */
export interface EventStreamDependencies {
  /** Returns the WebSocket URL with a new single-use ticket. */
  getUrl(): Promise<string>;
  open(url: string): WebSocket;
  schedule(run: () => void, ms: number): () => void;
  random(): number;
}

const pingIntervalMs = 30_000;
/** Close the socket if no message or pong arrives for this long. */
const idleTimeoutMs = 75_000;
const maxBackoffMs = 30_000;

/** Maintains a WebSocket connection with exponential backoff. Use `onOpen` to fetch changes missed while offline. */
export function connectEventStream(
  dependencies: EventStreamDependencies,
  listener: { onStateChange(state: ConnectionState): void; onFrame(frame: StreamEvent): void; onOpen(): void },
): EventStream {
  let closed = false;
  let socket: WebSocket | undefined;
  let attempts = 0;
  let timers: (() => void)[] = [];
  const schedule = (run: () => void, ms: number) => {
    timers.push(dependencies.schedule(run, ms));
  };
  const clearTimers = () => {
    for (const cancel of timers) cancel();
    timers = [];
  };
  const scheduleReconnect = () => {
    clearTimers();
    socket = undefined;
    if (closed) return;
    listener.onStateChange('closed');
    // Jitter prevents all clients from reconnecting at once after a server restart.
    const backoffMs = Math.min(maxBackoffMs, 1000 * 2 ** Math.min(attempts, 5)) * (0.5 + dependencies.random() / 2);
    attempts += 1;
    schedule(() => void connect(), backoffMs);
  };
  async function connect(): Promise<void> {
    if (closed) return;
    if (attempts === 0) listener.onStateChange('connecting');
    let url: string;
    try {
      url = await dependencies.getUrl();
    } catch {
      scheduleReconnect();
      return;
    }
    if (closed) return;
    const connection = dependencies.open(url);
    socket = connection;
    let cancelIdleTimer = () => {};
    const resetIdleTimer = () => {
      cancelIdleTimer();
      cancelIdleTimer = dependencies.schedule(() => connection.close(), idleTimeoutMs);
      timers.push(cancelIdleTimer);
    };
    const ping = () => {
      if (connection.readyState === 1) connection.send(webSocketLimits.ping);
      schedule(ping, pingIntervalMs);
    };
    connection.onopen = () => {
      attempts = 0;
      listener.onStateChange('live');
      listener.onOpen();
      resetIdleTimer();
      schedule(ping, pingIntervalMs);
    };
    connection.onmessage = ({ data }) => {
      resetIdleTimer();
      const frame = parseStreamEvent(data);
      if (frame !== undefined) listener.onFrame(frame);
    };
    connection.onclose = () => {
      if (socket === connection) scheduleReconnect();
    };
  }
  void connect();
  return {
    close() {
      closed = true;
      clearTimers();
      socket?.close();
    },
  };
}
