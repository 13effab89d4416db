import * as z from 'zod';
import { Instant } from '../common/time.ts';
import { ReadFailure } from './evidence.ts';

/** Which database a source reads. */
export const DatabaseIdentity = z.strictObject({
  engine: z.enum(['postgres', 'mysql']),
  service: z.strictObject({ namespace: z.string(), name: z.string() }).optional(),
  /** The host that clients are configured with, in lowercase. */
  host: z.string(),
});
export type DatabaseIdentity = z.infer<typeof DatabaseIdentity>;

const client = {
  /** An IP address or, if the server resolves them, a host name. Absent for a local socket. */
  address: z.string().optional(),
  user: z.string().optional(),
  database: z.string().optional(),
};

/** One connection to a database. */
export const DatabaseSession = z.strictObject({
  id: z.number(),
  ...client,
  application: z.string().optional(),
  state: z.enum(['active', 'idle', 'idle in transaction']),
  /** The age of its transaction or, without one, of its state. */
  seconds: z.number(),
  /** The current or last statement, with its literals masked. */
  statement: z.string().optional(),
  /** The lock that it waits for. `blockedBy` is empty if the server did not name the holder. */
  wait: z.strictObject({ lock: z.string(), seconds: z.number(), blockedBy: z.array(z.number()) }).optional(),
});
export type DatabaseSession = z.infer<typeof DatabaseSession>;

/** The connections of one user from one address to one database. */
export const DatabaseClient = z.strictObject({
  ...client,
  connections: z.number(),
  idle: z.number(),
  /** Their median age. MySQL reports only the time since a connection's last change of state. */
  seconds: z.number(),
});
export type DatabaseClient = z.infer<typeof DatabaseClient>;

/** The connection limit of a user, of a database or else of the server. `used` includes Mendgate's own connection. */
export const ConnectionLimit = z.strictObject({
  user: client.user,
  database: client.database,
  max: z.number(),
  used: z.number(),
});
export type ConnectionLimit = z.infer<typeof ConnectionLimit>;

/** An object in a database's catalog. */
const CatalogEntry = z.strictObject({
  name: z.string(),
  /** What it belongs or applies to. */
  table: z.string().optional(),
  /** Its options or state, such as `BEFORE INSERT` or `NOLOGIN`. */
  detail: z.string().optional(),
  /** The code that it runs. */
  definition: z.string().optional(),
});
export type CatalogEntry = z.infer<typeof CatalogEntry>;

/** The objects of one type that can make a client fail. `grants` and the last three are about relations that an error or another section names. */
const CatalogSection = z.strictObject({
  type: z.enum([
    'database',
    'role',
    'setting',
    'grants',
    'missing grant',
    'trigger',
    'rule',
    'event',
    'job',
    'row security',
    'index',
    'sequence',
    'definer',
    'logins',
    'largest tables',
    'columns',
    'indexes',
    'dependent view',
  ]),
  /** How many there are, up to 100. `entries` has the first few. */
  count: z.number(),
  entries: z.array(CatalogEntry),
  /** Why it could not be read. */
  unread: z.string().optional(),
});
export type CatalogSection = z.infer<typeof CatalogSection>;

/** What matters most in a catalog. */
const CatalogSummary = z.strictObject({
  /** The database that was read, for PostgreSQL. */
  database: z.string().optional(),
  sections: z.array(CatalogSection),
  /** Why the remaining sections are missing. */
  unread: z.string().optional(),
});
export type CatalogSummary = z.infer<typeof CatalogSummary>;

/** What a server was doing. It is `full` if it refused the read because it had no free connection. */
export const DatabaseActivity = z.discriminatedUnion('is', [
  z.strictObject({
    is: z.literal('read'),
    limits: z.array(ConnectionLimit),
    /** Those with the most connections. */
    clients: z.array(DatabaseClient),
    /** Those that block others, then those that wait, then the oldest. */
    sessions: z.array(DatabaseSession),
    omittedSessions: z.number(),
    /** Why the server refuses all writes, or false if it accepts them. */
    readOnly: z.union([z.string(), z.literal(false)]).optional(),
    /** Numeric and boolean settings as `name=value`. */
    settings: z.array(z.string()).optional(),
    /** Those of `settings` that a statement has set since the server started. */
    runtimeSettings: z.array(z.string()).optional(),
    /** What the server cannot show, and how to change that. */
    note: z.string().optional(),
    /** The parts that are missing, each with the reason, such as `settings (timed out)`. */
    unread: z.array(z.string()).optional(),
    /** How long the server took to answer, if that was slow. */
    slowSeconds: z.number().optional(),
  }),
  z.strictObject({ is: z.literal('full'), message: z.string() }),
]);
export type DatabaseActivity = z.infer<typeof DatabaseActivity>;

/** A database on the path of an incident, and what its source returned. */
export const DatabaseRead = z.strictObject({
  ...DatabaseIdentity.shape,
  result: z.discriminatedUnion('is', [
    ...DatabaseActivity.options,
    z.strictObject({
      is: z.literal('unknown'),
      ...ReadFailure.shape,
      /** Only the evidence that earlier versions stored has this. */
      answeredAt: Instant.optional(),
    }),
  ]),
  /** Absent if the server was slow, or if the catalog may have other projects' objects. */
  catalog: CatalogSummary.optional(),
});
export type DatabaseRead = z.infer<typeof DatabaseRead>;

/** Whether a server answered promptly and completely. */
export const isResponsive = ({ result }: DatabaseRead): boolean =>
  result.is === 'read' && result.unread === undefined && result.slowSeconds === undefined;
