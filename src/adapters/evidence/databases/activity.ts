import { setTimeout } from 'node:timers/promises';
import * as z from 'zod';
import { MendgateError, toMendgateError } from '../../../contracts/common/errors.ts';
import {
  type ConnectionLimit,
  type DatabaseActivity,
  type DatabaseClient,
  type DatabaseIdentity,
  DatabaseSession,
} from '../../../contracts/diagnosis/databases.ts';
import type { SignalBudget } from '../../../core/platform/ports/evidence-sources.ts';
import { normalizeLine } from '../../../text/text.ts';
import { Call, TimeLimitError } from '../../connectors/call.ts';
import type { SqlServer } from '../../connectors/sql.ts';
import { systemResolver } from '../../shared/outbound.ts';
import { maskLiterals } from '../../shared/sql-literals.ts';
import type { SourceContext } from '../source.ts';

/** What one read may ask of a server. */
export const bounds = { lockSeconds: 1, rows: 5000, statementLength: 500 };
const maxOutputBytes = 8_000_000;
/** Connections come and go, so a server that is full often has a free one a moment later. */
const whileFull = { attempts: 5, pauseMs: 500 };
/** Each connection to a Service can go to another endpoint, so one that fails says little about the server. */
const connectAttempts = 3;
/** A server that is not overloaded answers all statements in a fraction of this time. */
const slowSeconds = 5;
const maxSessions = 200;
const maxClients = 100;
const maxBlockers = 20;

/** The options of a source that lead to its server. */
export type ServerAddress = Omit<SqlServer, 'username'>;

const text = z
  .string()
  .nullish()
  .transform((value) => normalizeLine(value ?? '', 255) || undefined);
const seconds = z.coerce.number().transform((value) => Math.max(0, Math.round(value)));

/** The columns that both engines' queries return for a session. */
export const SessionRow = z.object({
  id: z.coerce.number(),
  address: text,
  user: text,
  database: text,
  application: text,
  state: DatabaseSession.shape.state,
  seconds,
  connectedSeconds: seconds,
  statement: z.string().nullable(),
  lock: text,
  waitSeconds: seconds,
  blockedBy: z.array(z.number()).nullish(),
});
type SessionRow = z.infer<typeof SessionRow>;

type Activity = Extract<DatabaseActivity, { is: 'read' }>;

/** One attempt to connect to a server. Its connections end with the call. */
export interface Attempt {
  username: string;
  call: Call;
}

/** One attempt to read what a server is doing. */
interface Reading extends Attempt {
  /** The server's own time limit for each statement, so that one slow statement leaves time for the others. */
  statementSeconds: number;
  /** Reads a part that the sessions are useful without. If that fails, the result says so, and this returns undefined. */
  readPart<T>(part: string, read: () => Promise<T>): Promise<T | undefined>;
}

/**
 * Runs one read within its limits of time and size, and closes its connection. It is repeated only if no connection
 * could be made, or if the server has no free one.
 *
 * @param task - What the server is asked to do, for an error.
 * @param read - Calls `call.markSent` once the server has accepted the connection, and ends when the call is stopped.
 */
export async function runAttempts<T>(
  { readCredential, signal }: SourceContext,
  { seconds }: SignalBudget,
  task: string,
  read: (attempt: Attempt) => Promise<T>,
): Promise<T | Extract<DatabaseActivity, { is: 'full' }>> {
  const startedAt = performance.now();
  const getElapsedSeconds = () => (performance.now() - startedAt) / 1000;
  const [, username, password] = /^([^:]+):(.*)$/.exec((await readCredential?.()) ?? '') ?? [];
  if (username === undefined || password === undefined)
    throw new MendgateError('Unauthorized', 'it has no user and password', 'Give it the credential USER:PASSWORD.');
  for (let attempt = 1; ; attempt++) {
    signal.throwIfAborted();
    const timeoutSeconds = seconds - getElapsedSeconds();
    const call = new Call({ readOnly: true, timeoutSeconds, maxOutputBytes }, systemResolver);
    call.secret = { type: 'password', password };
    try {
      return await read({ username, call });
    } catch (error) {
      if (isConnectError(error) && attempt < connectAttempts && getElapsedSeconds() < seconds / 2) continue;
      if (!isServerFull(error)) throw explainFailure(error, call, task, Math.round(getElapsedSeconds()));
      if (attempt >= whileFull.attempts || getElapsedSeconds() > seconds / 2)
        return { is: 'full', message: normalizeLine(error.message, 200) };
    } finally {
      call.stop();
    }
    await setTimeout(whileFull.pauseMs, undefined, { signal });
  }
}

/** Reads what a server is doing, and notes if it was slow to answer. See {@link runAttempts}. */
export const runRead = (
  context: SourceContext,
  budget: SignalBudget,
  read: (reading: Reading) => Promise<Activity>,
): Promise<DatabaseActivity> =>
  runAttempts(context, budget, 'list its sessions', async (attempt) => {
    const startedAt = performance.now();
    const activity = await readParts({ ...attempt, statementSeconds: Math.ceil(budget.seconds / 2) }, read);
    const seconds = Math.round((performance.now() - startedAt) / 1000);
    return { ...activity, ...(seconds >= slowSeconds && { slowSeconds: seconds }) };
  });

/** Once an optional part has been started, the sessions have been read, so the end of the call no longer fails the read. */
async function readParts(reading: Omit<Reading, 'readPart'>, read: (reading: Reading) => Promise<Activity>) {
  const { call } = reading;
  const unread: string[] = [];
  let hasSessions = false;
  async function readPart<T>(part: string, run: () => Promise<T>): Promise<T | undefined> {
    hasSessions = true;
    try {
      call.signal.throwIfAborted();
      return await Promise.race([call.stopped, run()]);
    } catch (error) {
      if (error instanceof MendgateError) throw error;
      unread.push(`${part} (${isTimeout(error) ? 'timed out' : normalizeLine(toMendgateError(error).message, 200)})`);
      return undefined;
    }
  }
  const result = read({ ...reading, readPart });
  const activity = await Promise.race([
    result,
    call.stopped.catch((error) => (hasSessions ? result : Promise.reject(error))),
  ]);
  return { ...activity, ...(unread.length > 0 && { unread }) };
}

/** The call's own time limit, PostgreSQL's limits for statements and locks, and those of MySQL and MariaDB. */
export function isTimeout(error: unknown): boolean {
  const { code = '', errno = 0 } = error as { code?: string; errno?: number };
  return error instanceof TimeLimitError || ['57014', '55P03'].includes(code) || [1205, 1969, 3024].includes(errno);
}

/** A name with several addresses fails with an error that has no message. */
const getFirstError = (error: unknown) => (error instanceof AggregateError ? error.errors[0] : error);

const isConnectError = (error: unknown): boolean =>
  (getFirstError(error) as { syscall?: string }).syscall === 'connect';

/** How far a read got says whether the server is down, unreachable or overloaded. */
function explainFailure(error: unknown, { isSent }: Call, task: string, seconds: number): unknown {
  const cause = getFirstError(error);
  if ((cause as { code?: string }).code === 'ECONNREFUSED')
    return new MendgateError(
      'Unavailable',
      `the server refuses connections (${cause.message})`,
      'Check that it is running, and that the source has its address.',
    );
  if (!isTimeout(cause)) return cause;
  const [problem, hint] = isSent
    ? [`accepted a connection, but did not ${task}`, 'It is probably overloaded.']
    : ['did not accept a connection', 'It is overloaded, or Mendgate cannot reach it.'];
  return new MendgateError('Unavailable', `the server ${problem} within ${seconds} s`, hint);
}

/** The limit of the monitoring user itself does not count. PostgreSQL reports it with the same code, from that routine. */
function isServerFull(error: unknown): error is Error {
  const { code, routine } = error as { code?: string; routine?: string };
  return code === 'ER_CON_COUNT_ERROR' || (code === '53300' && routine !== 'InitializeSessionUserId');
}

/** Reports a grant that the monitoring user lacks. */
export const toMissingGrant = (grant: string, username: string): MendgateError =>
  new MendgateError(
    'Forbidden',
    `user ${username} may not see the sessions and locks of others`,
    `Run: GRANT ${grant} TO ${username}`,
  );

/** Counts the sessions of each client, and keeps those that matter most, with their statements masked. */
export function summarizeSessions(
  engine: DatabaseIdentity['engine'],
  rows: readonly SessionRow[],
  limits: ConnectionLimit[],
): Activity {
  const blockers = new Set(rows.flatMap(({ blockedBy }) => blockedBy ?? []));
  const waiters = new Set(rows.flatMap(({ id, lock }) => (lock ? id : [])));
  const rank = ({ id, lock, state }: SessionRow) =>
    blockers.has(id) ? (lock ? 1 : 0) : lock ? 2 : state === 'idle' ? 4 : 3;
  const sessions = rows
    .toSorted((a, b) => rank(a) - rank(b) || b.seconds - a.seconds)
    .slice(0, maxSessions)
    .map(({ connectedSeconds: _, statement, lock, waitSeconds, blockedBy, ...session }): DatabaseSession => {
      const isShown = statement && (session.state !== 'idle' || blockers.has(session.id));
      // In a long queue, each session is also blocked by all those before it.
      const first = [...new Set(blockedBy)].sort((a, b) => Number(waiters.has(a)) - Number(waiters.has(b)));
      return {
        ...session,
        ...(isShown && { statement: normalizeLine(maskLiterals(statement, engine), 300) }),
        ...(lock && { wait: { lock, seconds: waitSeconds, blockedBy: first.slice(0, maxBlockers) } }),
      };
    });
  const groups = Map.groupBy(rows, ({ address, user, database }) => JSON.stringify([address, user, database]));
  const clients = [...groups.values()]
    .sort((a, b) => b.length - a.length)
    .slice(0, maxClients)
    .flatMap((group): DatabaseClient[] => {
      const median = group.toSorted((a, b) => a.connectedSeconds - b.connectedSeconds)[Math.floor(group.length / 2)];
      if (median === undefined) return [];
      const { address, user, database, connectedSeconds } = median;
      const idle = group.filter(({ state }) => state === 'idle').length;
      return [{ address, user, database, connections: group.length, idle, seconds: connectedSeconds }];
    });
  return { is: 'read', limits, clients, sessions, omittedSessions: rows.length - sessions.length };
}
