// The offline check of audit logs: their chains, their signed heads, and the anchors in the tenants' logs.
import { type Instant, secondsBetween } from '../../../../contracts/common/time.ts';
import { AuditEntry, tenantLogId } from '../../../../contracts/incidents/audit-log.ts';
import { type AuditLogVerification, type StoredAuditLog, verifyAuditLog, verifyChain } from '../audit-chain.ts';
import { verifySignedHead } from './signed-heads.ts';
import { listExpiredIncidents, verifyAnchors } from './verify-anchors.ts';

/** A log from an export or a data directory, before validation. An export has no `head`. */
export interface AuditLogCopy extends StoredAuditLog {
  signedHead: unknown;
}

/** How logs are checked. */
export interface VerificationOptions {
  /** A data directory must have every log and its stored head. An export has only some logs. */
  source: 'directory' | 'export';
  /** In PEM. Without it, signatures are not checked. */
  publicKey: string | undefined;
  now: Instant;
}

/** The result for one log. `signed` is the number of entries that the signature covers, if it was checked. */
export type LogCheck = { chain: string } & AuditLogVerification & { signed?: number; signedAt?: Instant };

/** A running server may not have signed a log that is this new. */
const signingGraceSeconds = 300;

/** Verifies logs, which are named `TENANT/INCIDENT`. */
export function verifyLogs(logs: ReadonlyMap<string, AuditLogCopy>, options: VerificationOptions): LogCheck[] {
  const checks = new Map<string, LogCheck>();
  for (const [chain, log] of logs) checks.set(chain, { chain, ...verifyLog(log, options) });
  for (const [chain, { tenant, incident, entries }] of logs) {
    // Nothing in a broken tenant log can be trusted.
    if (incident !== tenantLogId || !checks.get(chain)?.ok) continue;
    // The signed head of an incident outlives its log.
    for (const id of listExpiredIncidents(entries))
      if (logs.get(`${tenant}/${id}`)?.entries.length === 0) checks.delete(`${tenant}/${id}`);
    const getEntries = (id: string) =>
      logs.get(`${tenant}/${id}`)?.entries ?? (options.source === 'directory' ? [] : undefined);
    for (const { incident: id, message } of verifyAnchors(entries, getEntries)) {
      const name = `${tenant}/${id}`;
      if (checks.get(name)?.ok !== false) checks.set(name, { chain: name, ok: false, message });
    }
  }
  return [...checks.values()];
}

function verifyLog(log: AuditLogCopy, { source, publicKey, now }: VerificationOptions) {
  const check = source === 'directory' || log.entries.length === 0 ? verifyAuditLog(log) : verifyChain(log.entries);
  if (!check.ok || publicKey === undefined) return check;
  const entries = log.entries.map((entry) => AuditEntry.parse(entry));
  const isNew = entries.every(({ at }) => Math.abs(secondsBetween(at, now)) < signingGraceSeconds);
  if (source === 'directory' && log.signedHead === undefined && isNew) return { ...check, signed: 0 };
  const result = verifySignedHead(entries, log.signedHead, publicKey);
  if ('problem' in result) return { ok: false as const, message: result.problem };
  return { ...check, signed: result.statement.seq, signedAt: result.statement.at };
}
