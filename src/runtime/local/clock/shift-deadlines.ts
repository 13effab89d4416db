import type { Database } from '../../../adapters/store/sqlite/database.ts';
import { schemas } from '../../../core/platform/store/schemas.ts';

/** The records whose times are compared with the clock, each with the SQL condition for those still in use. */
const pendingRecords: { [Name in keyof typeof schemas]?: string } = {
  token: 'true',
  ticket: 'true',
  user: 'true',
  userEmail: 'true',
  invitation: 'true',
  slackAccount: 'true',
  connection: 'true',
  idempotency: 'true',
  outbox: 'true',
  active: 'true',
  manifest: 'true',
  scheduleState: 'true',
  suppressedAlert: 'true',
  recentExecutions: 'true',
  circuit: 'true',
  sharedRead: 'true',
  turns: 'true',
  llmTurns: 'true',
  correlationKey: 'true',
  fingerprint: 'true',
  channelThread: 'list IS NOT NULL',
  approvalRequest: 'list IS NOT NULL',
  userStepRequest: 'list IS NOT NULL',
  receipt: "body ->> '$.output.notBefore' IS NOT NULL",
  probeRun: "body ->> 'status' = 'pending'",
  operation: "body ->> 'completedAt' IS NULL",
  verification: "body ->> 'verdict' = 'verifying'",
};

const instant = String.raw`\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z`;
/** Times that a user or an alert source chose are dates, not deadlines. */
const fixedFields = ['runAt', 'runBefore', 'changedAt', 'startsAt', 'endsAt'];
/** A workflow's data is JSON inside a JSON string, so its quotes are escaped. */
const quote = String.raw`\\?"`;
const colon = `${quote}:${quote}`;
const fieldValues = new RegExp(`(?<=${colon})(?<!"(?:${fixedFields.join('|')})${colon})${instant}(?=${quote})`, 'g');
const anyInstant = new RegExp(instant, 'g');

/**
 * Moves every pending timer, lease and expiry, so that each keeps its remaining time after the clock has stepped. What
 * had expired stays expired. Audit logs and other history keep their times. Call it in a transaction.
 */
export function shiftDeadlines(database: Database, stepMs: number): void {
  const shift = (text: string | null, pattern = anyInstant) =>
    text?.replace(pattern, (at) => new Date(Date.parse(at) + stepMs).toISOString()) ?? null;

  type RecordRow = { pk: string; sk: string; sort_order: string | null; body: string };
  for (const [name, condition] of Object.entries(pendingRecords)) {
    const query = `SELECT pk, sk, sort_order, body FROM records WHERE type = ? AND ${condition}`;
    for (const row of database.all<RecordRow>(query, schemas[name as keyof typeof schemas].type)) {
      const body = shift(row.body, fieldValues);
      if (body === row.body) continue;
      const update = 'UPDATE records SET body = ?, sort_order = ?, rev = rev + 1 WHERE pk = ? AND sk = ?';
      database.run(update, body, shift(row.sort_order), row.pk, row.sk);
    }
  }

  type ExecutionRow = { id: string; wake_at: string | null; row: string };
  for (const row of database.all<ExecutionRow>('SELECT id, wake_at, row FROM executions WHERE running = 1')) {
    const update = 'UPDATE executions SET wake_at = ?, row = ? WHERE id = ?';
    database.run(update, shift(row.wake_at), shift(row.row, fieldValues), row.id);
  }

  for (const row of database.all<{ id: number; visible_at: string }>('SELECT id, visible_at FROM messages'))
    database.run('UPDATE messages SET visible_at = ? WHERE id = ?', shift(row.visible_at), row.id);
}
