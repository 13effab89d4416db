import { parseStreamEvent, type StreamEvent, webSocketLimits } from '../../contracts/incidents/event-stream.ts';

/** While the state is not `live`, a client must poll. A `closed` stream reconnects in the background. */
export type ConnectionState = 'connecting' | 'live' | 'closed';

/** The network, timers and randomness of the console or the CLI. */
export interface EventStreamDependencies {
  /** Returns the WebSocket URL with a new single-use ticket, or undefined to stop reconnecting. */
  getUrl(): Promise<string | undefined>;
  open(url: string): WebSocket;
  /** Starts a timer, and returns the function that cancels it. */
  schedule(run: () => void, ms: number): () => void;
  /** Returns a random number from 0 to 1. */
  getJitter(): number;
}

/** Receives what happens on an event stream. Events may have been missed before the state becomes `live`. */
export interface EventStreamListener {
  onStateChange(state: ConnectionState): void;
  onFrame(frame: StreamEvent): void;
}

/** Pings keep an idle connection open through proxies. */
const pingIntervalMs = 30_000;
/** A socket is replaced if no message or pong arrives for this long. */
const idleTimeoutMs = 75_000;
const maxBackoffMs = 30_000;

/** Keeps a WebSocket connected, with exponential backoff, until `close` is called. The first state is `connecting`. */
export function connectEventStream(
  dependencies: EventStreamDependencies,
  listener: EventStreamListener,
): { close(): void } {
  let isClosed = false;
  let socket: WebSocket | undefined;
  let attempts = 0;
  const timers = new Map<string, () => void>();

  function setTimer(name: 'ping' | 'idle' | 'reconnect', run: () => void, ms: number): void {
    timers.get(name)?.();
    timers.set(name, dependencies.schedule(run, ms));
  }

  /** A socket whose peer is gone emits its close event late or never, so nothing waits for that event. */
  function disconnect(): void {
    for (const cancel of timers.values()) cancel();
    if (socket) Object.assign(socket, { onopen: null, onmessage: null, onclose: null }).close();
    socket = undefined;
  }

  function reconnect(): void {
    disconnect();
    if (isClosed) return;
    if (attempts === 0) listener.onStateChange('closed');
    // Jitter prevents all clients from reconnecting at once after a server restart.
    const backoffMs = Math.min(maxBackoffMs, 1000 * 2 ** attempts) * (0.5 + dependencies.getJitter() / 2);
    attempts += 1;
    setTimer('reconnect', () => connect().catch(reconnect), backoffMs);
  }

  function ping(): void {
    socket?.send(webSocketLimits.ping);
    setTimer('ping', ping, pingIntervalMs);
  }

  async function connect(): Promise<void> {
    const url = await dependencies.getUrl();
    if (isClosed || url === undefined) return;
    socket = dependencies.open(url);
    socket.onopen = () => {
      attempts = 0;
      setTimer('idle', reconnect, idleTimeoutMs);
      setTimer('ping', ping, pingIntervalMs);
      listener.onStateChange('live');
    };
    socket.onmessage = ({ data }) => {
      setTimer('idle', reconnect, idleTimeoutMs);
      const frame = parseStreamEvent(data);
      if (frame !== undefined) listener.onFrame(frame);
    };
    // A close event follows every error.
    socket.onclose = reconnect;
  }

  listener.onStateChange('connecting');
  connect().catch(reconnect);
  return {
    close() {
      isClosed = true;
      disconnect();
    },
  };
}
