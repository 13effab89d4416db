import { getHostTimeZone } from '../../contracts/common/time-zone.ts';
import type { AuditEntry } from '../../contracts/incidents/audit-log.ts';
import { sanitizeLine } from '../../text/text.ts';
import { formatClock } from '../../views/common/time-zone.ts';
import { endsWithVerdict } from '../../views/incidents/events.ts';
import { colorize } from './terminal.ts';
import { localize } from './time.ts';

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
  const texts = detail.map((text) => localize(text.trim(), entry.at)).filter(Boolean);
  const time = colorize('gray', formatClock(entry.at, getHostTimeZone()));
  const suffix = texts.length > 0 ? `: ${sanitizeLine([...new Set(texts)].join(' · '))}` : '';
  return `${time}  ${String(entry.seq).padStart(3)}  ${entry.event}${actor}${suffix}`;
}

/** Creates a formatter for a stream of entries. The entries that close a plan and its incident repeat its verdict, which is shown once. */
export function createStreamFormatter() {
  const verdicts = new Map<string, string>();
  return {
    format(entry: AuditEntry): string {
      const { incident, event, detail } = entry;
      if (event === 'verification_completed' && typeof detail.message === 'string')
        verdicts.set(incident, detail.message);
      const isRepeat = verdicts.has(incident) && endsWithVerdict(entry);
      return formatLogEntry(isRepeat ? { ...entry, detail: { ...detail, reason: null } } : entry);
    },
    /** Returns the latest verdict that was shown for an incident. */
    getVerdict: (incident: string): string | undefined => verdicts.get(incident),
  };
}
