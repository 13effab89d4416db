import { sanitizeLine } from '../../contracts/common/text.ts';
import type { AuditEntry } from '../../contracts/incidents/audit-log.ts';
import { colorize } from './terminal.ts';

/** Detail fields shown in text output. IDs and hashes appear only in JSON output. */
const displayedFields = [
  'title',
  'verdict',
  'outcome',
  'object',
  'cause',
  'causes',
  'action',
  'severity',
  'band',
  'message',
  'question',
  'status',
  'reason',
  'code',
];

/** Formats an audit log entry as one line: time, sequence number, event, actor and details. */
export function formatLogEntry(entry: AuditEntry): string {
  const detail = displayedFields.flatMap((key) => {
    // A vote to skip a step is stored as an approval.
    const value = key === 'verdict' && entry.detail.skipStep ? 'skipped' : entry.detail[key];
    if (value === undefined || value === null || value === '') return [];
    return [
      typeof value === 'string' ? value : Array.isArray(value) ? value.join(', ') : `${key} ${JSON.stringify(value)}`,
    ];
  });
  const via = entry.actor.via === undefined ? '' : ` via ${entry.actor.via}`;
  const actor = entry.actor.kind === 'user' ? ` by ${sanitizeLine(entry.actor.id + via)}` : '';
  return `${colorize('gray', entry.at.slice(11, 19))}  ${String(entry.seq).padStart(3)}  ${entry.event}${actor}${detail.length > 0 ? `: ${sanitizeLine([...new Set(detail)].join(' · '))}` : ''}`;
}
