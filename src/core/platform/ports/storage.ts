import type { Json } from '../../../contracts/common/json.ts';
import type { AuditEntry } from '../../../contracts/incidents/audit-log.ts';

/** The partition key and sort key of an item. */
export interface Key {
  pk: string;
  sk: string;
}

/**
 * A stored item. `rev` increases with each write and is used for optimistic locking, and `v` is 1, or the data format
 * to which a migration has converted it. `list` and `order` are the keys of a sparse secondary index.
 */
export interface Item extends Key {
  type: string;
  v: number;
  rev: number;
  list?: string;
  order?: string;
  body: { [key: string]: Json };
}

/** Requires that the item does not exist (`absent`) or has exactly the given revision. */
export type WriteCondition = 'absent' | number;

/**
 * Lets a local store accept a transaction while its database cannot be written. An `urgent` one is accepted if the
 * reserved space has room for it, and a `critical` one always.
 */
export type WritePriority = 'urgent' | 'critical';

/** One conditional put, delete or check in a transaction. */
export type Write = (
  | { put: Item; when: WriteCondition }
  | { remove: Key; when: number }
  | { check: Key; when: WriteCondition }
) & { priority?: WritePriority };

/** The result of an atomic write. On failure, it lists the writes whose conditions failed and the current items. */
export type TransactionResult = { ok: true } | { ok: false; conflicts: { index: number; current: Item | undefined }[] };

/** One page of query results. `cursor` is omitted on the last page. */
export interface Page {
  items: Item[];
  cursor?: string;
}

/**
 * The transactional key-value store.
 *
 * @throws MendgateError `TooLarge` or `Unprocessable` for items over 300 KB, more than 100 writes, and duplicate or
 * empty keys; `Contended` if the call should be retried; `Unavailable` if the store is unreachable.
 */
export interface Store {
  /** The credential that audit entries committed through this store are attributed to. */
  readonly via?: string;
  get(key: Key): Promise<Item | undefined>;
  /** Reads one partition in sort key order with strong consistency. `after` is exclusive. */
  query(query: { pk: string; prefix?: string; after?: string; newestFirst?: boolean; limit?: number }): Promise<Page>;
  /** Reads the secondary index. It is eventually consistent, so decisions must not depend on it. */
  queryIndex(query: {
    list: string;
    /** Inclusive bounds on `order`. `from` must not exceed `to`. */
    range?: { from: string; to: string };
    newestFirst?: boolean;
    limit?: number;
    cursor?: string;
  }): Promise<Page>;
  write(writes: readonly Write[]): Promise<TransactionResult>;
  /** Waits before a transaction is repeated after this many conflicts. A store that one process writes has no wait. */
  backOff?(conflicts: number): Promise<void>;
}

/** Content-addressed storage, keyed by the hex SHA-256 of the bytes. */
export interface ObjectStore {
  /** @param area - Set for the body of a queued message. S3 deletes those by their age. */
  put(bytes: Uint8Array, area?: 'messages'): Promise<string>;
  get(sha256: string, area?: 'messages'): Promise<Uint8Array | undefined>;
  /** Deletes an object if it exists. On AWS, only the sweep may. */
  remove(sha256: string): Promise<void>;
}

/** Temporary storage for files that are being ingested. Entries expire after three days. */
export type UploadStore = FileStore;

/** Storage for files that can be deleted. Keys are safe file names. */
export interface FileStore {
  put(key: string, bytes: Uint8Array): Promise<void>;
  get(key: string): Promise<Uint8Array | undefined>;
  /** Deletes an entry permanently. Unknown keys are ignored. */
  remove(key: string): Promise<void>;
}

/** An append-only copy of the audit log. */
export interface AuditTrail {
  /**
   * Appends an entry idempotently.
   *
   * @throws MendgateError `Conflict` if a different entry has the same sequence number, which indicates tampering.
   */
  append(entry: AuditEntry): Promise<void>;
}

/**
 * Adds an amount to a count that several processes share, which may be discarded after `expiresMs`.
 *
 * @returns The new count, or undefined if it is unavailable. The process then uses its own count.
 */
export type SharedCounter = (key: string, expiresMs: number, amount: number) => Promise<number | undefined>;
