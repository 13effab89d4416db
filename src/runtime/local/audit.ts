import { createPublicKey } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { getCheckedLayout } from '../../adapters/filesystem/layout.ts';
import { openDatabaseReadOnly } from '../../adapters/store/sqlite/database.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { parseTrustedJson } from '../../contracts/common/json.ts';
import { tenantLogId } from '../../contracts/incidents/audit-log.ts';
import type { AuditLogCopy } from '../../core/platform/store/audit/verify-logs.ts';

export { type AuditLogCopy, type LogCheck, verifyLogs } from '../../core/platform/store/audit/verify-logs.ts';

interface Row {
  pk: string;
  type: string;
  body: string;
}

/**
 * Reads all audit logs in a data directory. The database is opened read-only, so the server can be running.
 *
 * @returns Logs keyed by `tenant/incident`. A log whose entries were all deleted is included with no entries.
 * @throws MendgateError `InvalidInput` if the directory has no database.
 */
export function readAuditLogs(dataDir: string): Map<string, AuditLogCopy> {
  const path = getCheckedLayout(dataDir).database;
  if (!existsSync(path))
    throw new MendgateError(
      'InvalidInput',
      `no Mendgate data found in ${dataDir}`,
      'Specify the data directory with --data, or pass an exported file.',
    );
  const database = openDatabaseReadOnly(path);
  try {
    const chains = new Map<string, AuditLogCopy & { entries: unknown[] }>();
    // A single statement reads the entries and the head consistently while the server is writing.
    for (const row of database.all<Row>(
      `SELECT pk, type, CASE WHEN type IN ('LOG', 'LOGHEAD', 'SIGNEDHEAD') THEN body ELSE '' END AS body FROM records
       WHERE instr(pk, '#INC#') > 0 OR type IN ('SETTING', 'KILLSWITCH', 'SIGNEDHEAD') ORDER BY pk, sk`,
    )) {
      const { tenant, incident } = getLogId(row);
      const name = `${tenant}/${incident}`;
      const chain = chains.get(name) ?? { tenant, incident, entries: [], head: undefined, signedHead: undefined };
      chains.set(name, chain);
      if (row.type === 'LOG') chain.entries.push(parseOrKeepText(row.body));
      if (row.type === 'LOGHEAD') chain.head = parseOrKeepText(row.body);
      if (row.type === 'SIGNEDHEAD') chain.signedHead = (parseOrKeepText(row.body) as { head?: unknown } | null)?.head;
    }
    return chains;
  } finally {
    database.close();
  }
}

/**
 * Identifies the audit log that must exist for a row: the incident log for an incident's rows and signed head, and the
 * tenant log for settings and the kill switch.
 */
function getLogId({ pk }: Row): { tenant: string; incident: string } {
  const [tenant = pk, kind, incident] = pk.split('#');
  return { tenant, incident: (kind === 'INC' || kind === 'SIGNED') && incident !== undefined ? incident : tenantLogId };
}

/** Returns corrupt JSON as a string, so that verification reports it at the right position. */
function parseOrKeepText(body: string): unknown {
  try {
    return parseTrustedJson(body);
  } catch {
    return body;
  }
}

/**
 * Reads a public key in PEM or DER, and returns it in PEM.
 *
 * @throws MendgateError `InvalidInput` if the file is not such a key.
 */
export function readPublicKey(file: string): string {
  try {
    const key = readFileSync(file);
    const parsed = createPublicKey(key.includes('-----BEGIN') ? key : { key, format: 'der', type: 'spki' });
    return parsed.export({ type: 'spki', format: 'pem' }).toString();
  } catch (error) {
    throw new MendgateError(
      'InvalidInput',
      `cannot read a public key from ${file}: ${(error as Error).message}`,
      'Specify the public audit key in PEM or DER.',
    );
  }
}

/** Returns the public half of a data directory's audit key, or undefined if it has none. */
export function readOwnPublicKey(dataDir: string): string | undefined {
  const { auditKey } = getCheckedLayout(dataDir);
  return existsSync(auditKey) ? readPublicKey(auditKey) : undefined;
}
