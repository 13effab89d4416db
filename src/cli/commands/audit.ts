import { Option } from 'commander';
import { MendgateError } from '../../contracts/common/errors.ts';
import { type AuditEntry, tenantLogId } from '../../contracts/incidents/audit-log.ts';
import {
  type AuditLogCopy,
  type LogCheck,
  readAuditLogs,
  readOwnPublicKey,
  readPublicKey,
  verifyLogs,
} from '../../runtime/local/audit.ts';
import { readTextFile } from '../../runtime/local/limited-reads.ts';
import { sanitizeLine } from '../../text/text.ts';
import { createLogReader, fetchLogPage } from '../client/log-reader.ts';
import { findIncident } from '../client/lookup.ts';
import { defineCommand } from '../define-command.ts';
import { formatLogEntry } from '../output/log-entry.ts';
import { colorize, printLine, printStderr } from '../output/terminal.ts';

/** The `audit` commands. */
export const auditCommand = defineCommand({
  usage: 'audit',
  examples: ['audit verify'],
  commands: [
    defineCommand({
      usage: 'show <id>',
      summary: 'Show the audit log of an incident (JSON Lines with --format json)',
      description:
        'Show the audit log of an incident, or of the tenant with the ID `tenant`. ' +
        'With --format json, it prints JSON Lines, of which the last is the signed head.',
      examples: ['audit show 01KJM6Q8Z3T4', 'audit show 01KJM6Q8Z3T4 --format json > audit.jsonl'],
      async run({ client, format, args: { id } }) {
        const log = id === tenantLogId ? id : (await findIncident(client, id)).id;
        // A head that was fetched last could cover entries that the export lacks.
        const { signedHead } = await fetchLogPage(client, log, 0, 1);
        await createLogReader((entry) =>
          printLine(format === 'json' ? JSON.stringify(entry) : formatLogEntry(entry)),
        ).readNew(client, log);
        if (format === 'json' && signedHead !== undefined) printLine(JSON.stringify(signedHead));
      },
    }),
    defineCommand({
      usage: 'verify [file]',
      summary: 'Verify the integrity of audit logs',
      description:
        'Verify the hash chains and signed heads in an exported file or the data directory. Works offline and is read-only.',
      options: [new Option('--public-key <file>', 'The public audit key that you saved, in PEM or DER')],
      examples: ['audit verify', 'audit verify audit.jsonl --public-key audit-key.pem'],
      async run({ data, args: { file } }, flags: { publicKey?: string }) {
        const logs = file === undefined ? readAuditLogs(data) : readChains(file);
        const ownKey = () => (file === undefined ? readOwnPublicKey(data) : undefined);
        const publicKey = flags.publicKey === undefined ? ownKey() : readPublicKey(flags.publicKey);
        const source = file === undefined ? 'directory' : 'export';
        const chains = verifyLogs(logs, { source, publicKey, now: new Date().toISOString() });
        const ok = chains.every((check) => check.ok);
        if (!ok) process.exitCode = 1;
        return { ok, hasCheckedSignatures: publicKey !== undefined, chains };
      },
      print({ chains, hasCheckedSignatures }, _context, flags) {
        for (const check of chains) printLine(formatCheck(check));
        if (chains.length === 0) printLine('No audit logs found.');
        if (!hasCheckedSignatures)
          printStderr('Signatures were not checked, so a replaced or truncated log would pass. Add --public-key FILE.');
        else if (flags.publicKey === undefined)
          printStderr(
            "The signatures were checked with the directory's own key. To use a saved key, add --public-key FILE.",
          );
      },
    }),
  ],
});

function formatCheck(check: LogCheck): string {
  const chain = sanitizeLine(check.chain);
  if (!check.ok)
    return `${colorize('red', 'BROKEN')}  ${chain}  ${'at' in check ? `at entry ${check.at}: ` : ''}${check.message}`;
  const { entries, erased, head, signed = entries, signedAt } = check;
  const facts = [
    `${entries} ${entries === 1 ? 'entry' : 'entries'}${erased ? ` (${erased} without content)` : ''}`,
    `head ${head}`,
    signedAt && `signed at ${signedAt}`,
    signed === entries - 1 && `entry ${entries} is NOT signed yet`,
    signed < entries - 1 && `entries ${signed + 1} to ${entries} are NOT signed yet`,
  ];
  return `${colorize('green', 'OK    ')}  ${chain}  ${facts.filter(Boolean).join(', ')}`;
}

/** Below the length of the longest string. */
const maxExportBytes = 500_000_000;

/** Reads a JSON Lines file and groups its entries and signed heads by tenant and incident. */
function readChains(file: string): Map<string, AuditLogCopy> {
  const chains = new Map<string, AuditLogCopy & { entries: unknown[] }>();
  let current = { tenant: file, incident: '' };
  try {
    for (const text of readTextFile(file, maxExportBytes).split(/\r?\n/)) {
      if (text.trim() === '') continue;
      let entry: unknown = text;
      try {
        entry = JSON.parse(text);
      } catch {
        // Keep invalid JSON as text, so that verification fails at this position.
      }
      const { statement } = Object(entry) as { statement?: unknown };
      current = getLogId(statement ?? entry) ?? current;
      const name = `${current.tenant}/${current.incident}`;
      const chain = chains.get(name) ?? { ...current, entries: [], head: undefined, signedHead: undefined };
      chains.set(name, chain);
      if (statement === undefined) chain.entries.push(entry);
      else chain.signedHead = entry;
    }
  } catch (error) {
    // NotFound would exit with 1, which this command reserves for a broken chain.
    throw new MendgateError(
      'InvalidInput',
      `cannot read ${file}: ${error instanceof Error ? error.message : error}`,
      'Specify a file exported with `mendgate audit show ID --format json`.',
    );
  }
  if (chains.size === 0)
    throw new MendgateError(
      'InvalidInput',
      `${file} contains no entries to verify`,
      'Specify a file exported with `mendgate audit show ID --format json`.',
    );
  return chains;
}

function getLogId(line: unknown): Pick<AuditEntry, 'tenant' | 'incident'> | undefined {
  const { tenant, incident } = Object(line) as Partial<AuditEntry>;
  return typeof tenant === 'string' && typeof incident === 'string' ? { tenant, incident } : undefined;
}
