// What a message says, whether it is an email or goes to a channel.

import type { Instant } from '../../contracts/common/time.ts';
import type { Header } from '../../contracts/incidents/header.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { hasEnded } from '../../contracts/incidents/lifecycle.ts';
import type { IncidentOverview } from '../../contracts/incidents/overview.ts';
import type { SafetyLevel } from '../../contracts/remediation/safety.ts';
import { shortenAround } from '../../text/excerpt.ts';
import { type Change, type Entry, toEntries } from '../../views/decision/section.ts';
import { formatStep } from '../../views/decision/steps.ts';
import type { DecisionView } from '../../views/decision/view.ts';
import { formatNow, hasNow, hiddenCommand, listWhyLines } from '../../views/incidents/header.ts';
import { listProgressSections } from '../../views/incidents/overview.ts';
import { describeNotes } from '../../views/notes/notes.ts';
import { sanitizeLines } from './sanitize.ts';

/** The body of a message, in the order in which it is shown. All text is untrusted, and not yet sanitized. */
export interface MessageContent {
  /** Starts with Now and Why. */
  entries: Entry[];
  /** Set if the message is about a plan. */
  fix?: {
    title: string;
    level: SafetyLevel;
    changes: Change[];
    /** The values that the plan needs, or the steps that its diff does not show. */
    steps: string[];
    notices: Entry[];
  };
}

function listHeaderEntries(header: Header, at: Instant): Entry[] {
  // A model can repeat a command that it has read in a log.
  const why = header.why.map((part) => (part.isFromLlm ? { ...part, text: hideCommands(part.text) } : part));
  return [
    ...toEntries('Now', hasNow(header) && formatNow(header, at), { isBackground: true }),
    ...toEntries('Why', listWhyLines({ ...header, why }), { isBackground: true, hasQuotes: true }),
  ];
}

/** Describes a request for a decision, or for steps that a user runs. */
export function describeRequestMessage(header: Header, decision: DecisionView, at: Instant): Required<MessageContent> {
  const { background, title, level, changes, steps, inputs, notices, runner } = decision;
  return {
    entries: [
      ...listHeaderEntries(header, at),
      ...background.map((entry) => ({ ...entry, lines: entry.lines.map(hideCommands) })),
    ],
    fix: {
      title,
      level,
      changes,
      steps: [...inputs, ...steps.map((step) => formatStep(step, steps))],
      notices: [...notices, ...runner].map((entry) =>
        entry.isBackground ? { ...entry, lines: entry.lines.map(hideCommands) } : entry,
      ),
    },
  };
}

/**
 * Describes where an incident stands. A message can be forged, so it never has a command.
 *
 * @param news - What the notification says besides that. It can be empty.
 */
export function describeIncidentMessage(
  { incident, header, overview }: { incident: Pick<Incident, 'status'>; header: Header; overview: IncidentOverview },
  news: string | undefined,
  at: Instant,
): MessageContent {
  // The evidence of a fault that is over would read as if it continued.
  const evidence = hasEnded(incident.status) ? [] : header.evidence;
  const next = { text: hideCommands(overview.next.text), commands: [] };
  const progress = listProgressSections({ ...overview, done: overview.done.map(hideCommands), next });
  // Whoever takes over decides without a request, which would have had the notes.
  const notes = incident.status === 'escalated' ? describeNotes(overview.notes, 'channel') : [];
  return {
    entries: [...listHeaderEntries({ ...header, evidence }, at), ...toEntries('Update', news), ...notes, ...progress],
  };
}

/** Ends a message that does not have all of its content. */
export const shortenedNote = 'This message is shortened. Open it in Mendgate to read all of it.';

const summaryLimits = { entries: 6, lines: 3, lineLength: 300 };

/** Reduces a message to what happens and why, and to the title of its fix. */
export function summarizeContent({ entries, fix }: MessageContent): MessageContent {
  const summary = entries.slice(0, summaryLimits.entries).map((entry) => ({
    ...entry,
    lines: sanitizeLines({ ...entry, lines: entry.lines.slice(0, summaryLimits.lines) }).map((line) =>
      shortenAround(line, summaryLimits.lineLength),
    ),
  }));
  const note = toEntries('Note', shortenedNote);
  return fix
    ? { entries: summary, fix: { ...fix, changes: [], steps: [], notices: note } }
    : { entries: [...summary, ...note] };
}

/** A text marks a command as code. A single word is only a name. */
const hideCommands = (text: string): string =>
  text.replace(/`[^`]*`/g, (code) => (code.includes(' ') ? hiddenCommand : code));
