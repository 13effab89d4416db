import { existsSync } from 'node:fs';
import { getCheckedLayout } from '../../adapters/filesystem/layout.ts';
import { openDatabaseReadOnly } from '../../adapters/store/sqlite/database.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { parseTrustedJson } from '../../contracts/common/json.ts';
import { tenantLogId } from '../../contracts/incidents/audit-log.ts';
import { verifyAnchors } from '../../core/platform/store/audit/verify-anchors.ts';
import {
  type AuditLogVerification,
  type StoredAuditLog,
  verifyAuditLog,
  verifyChain,
} from '../../core/platform/store/audit-chain.ts';

export type { AuditLogVerification };
/** Verifies the hash chain of exported audit log entries. */
export const verifyEntries = verifyChain;
/** Verifies a stored audit log, including its head record. */
export const verifyStoredLog = verifyAuditLog;
/** Verifies audit logs against external anchors. */
export const verifyAgainstAnchors = verifyAnchors;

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
export function readAuditLogs(dataDir: string): Map<string, StoredAuditLog> {
  const path = getCheckedLayout(dataDir).database;
  if (!existsSync(path))
    throw new MendgateError(
      'InvalidInput',
      `no Mendgate data found in ${dataDir}`,
      'Specify the data directory with --data, or pass an exported file.',
    );
  const database = openDatabaseReadOnly(path);
  try {
    const chains = new Map<string, StoredAuditLog & { entries: unknown[] }>();
    // A single statement reads the entries and the head consistently while the server is writing.
    for (const row of database.all<Row>(
      `SELECT pk, type, CASE WHEN type IN ('LOG', 'LOGHEAD') THEN body ELSE '' END AS body FROM records
       WHERE instr(pk, '#INC#') > 0 OR type IN ('SETTING', 'KILLSWITCH') ORDER BY pk, sk`,
    )) {
      const { tenant, incident } = getLogId(row);
      const name = `${tenant}/${incident}`;
      const chain = chains.get(name) ?? { tenant, incident, entries: [], head: undefined };
      chains.set(name, chain);
      if (row.type === 'LOG') chain.entries.push(parseOrKeepText(row.body));
      if (row.type === 'LOGHEAD') chain.head = parseOrKeepText(row.body);
    }
    return chains;
  } finally {
    database.close();
  }
}

/**
 * Identifies the audit log that must exist for a row: the incident log for rows in an incident partition, and the
 * tenant log for settings and the kill switch.
 */
function getLogId({ pk }: Row): { tenant: string; incident: string } {
  const [tenant = pk, kind, incident] = pk.split('#');
  return { tenant, incident: kind === 'INC' && incident !== undefined ? incident : tenantLogId };
}

/** Returns corrupt JSON as a string, so that verification reports it at the right position. */
function parseOrKeepText(body: string): unknown {
  try {
    return parseTrustedJson(body);
  } catch {
    return body;
  }
}
