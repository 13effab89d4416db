import * as z from 'zod';
import { Instant } from '../common/time.ts';
import type { AuditEntry } from './audit-log.ts';

/**
 * WebSocket limits. The idle timeout and maximum duration are API Gateway's quotas, and local mode uses them too so
 * that clients behave the same in both.
 */
export const webSocketLimits = {
  /** Lifetime of a single-use connection ticket. */
  ticketSeconds: 60,
  /** Maximum connection duration. The client must then authenticate again and reconnect. */
  connectionSeconds: 2 * 60 * 60,
  /** A connection with no traffic for this long is closed. Clients send `ping` to keep it open. */
  idleSeconds: 10 * 60,
  /** The only message that a client may send. The reply lets it detect a dead connection. */
  ping: 'ping',
  pong: 'pong',
  /** Maximum size of a client message. */
  maxMessageBytes: 4096,
  /** Maximum number of concurrent connections. */
  maxPerUser: 10,
  maxPerTenant: 200,
} as const;

/**
 * A WebSocket event. It has no details: the client fetches those with its own permissions. `event` accepts any string,
 * because the server may be newer than the client.
 */
export const StreamEvent = z.object({
  event: z.string().min(1).max(64),
  tenant: z.string().min(1).max(128),
  /** The incident ID, or `tenant` for tenant-wide events. */
  incident: z.string().min(1).max(128),
  /** The sequence number in the incident's audit log. A gap indicates missed events. */
  seq: z.int().min(1),
  /** The ID of the affected item, truncated to 256 characters. */
  subject: z.string().max(256),
  at: Instant,
});
export type StreamEvent = z.infer<typeof StreamEvent>;

/** Larger than any valid event. */
const maxMessageLength = 4096;

/** Serializes an audit entry as a WebSocket event. */
export function serializeStreamEvent({ event, tenant, incident, seq, subject, at }: AuditEntry): string {
  return JSON.stringify({ event, tenant, incident, seq, subject: subject.slice(0, 256), at } satisfies StreamEvent);
}

/** Parses a WebSocket message. Returns undefined if it is not an event. */
export function parseStreamEvent(data: unknown): StreamEvent | undefined {
  if (typeof data !== 'string' || data.length > maxMessageLength) return undefined;
  try {
    return StreamEvent.safeParse(JSON.parse(data)).data;
  } catch {
    return undefined;
  }
}

/** Sent after a client connects, with the number of pending approvals in `waiting`. Events may arrive before it. */
export const HelloMessage = z.object({
  event: z.literal('connected'),
  tenant: z.string(),
  waiting: z.int().min(0),
  at: Instant,
});
export type HelloMessage = z.infer<typeof HelloMessage>;
