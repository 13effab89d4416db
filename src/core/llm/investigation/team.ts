// What the team has said. It is context, which no finding can cite and which makes no name known.

import type { Comments } from '../../../contracts/incidents/comments.ts';
import { maxNoteLength, type Note } from '../../../contracts/notes/note.ts';
import { sanitizeLine } from '../../../text/text.ts';
import { nameSubject } from '../../../views/notes/notes.ts';
import { maskText } from '../../platform/common/masking.ts';
import { type Section, toSection } from './budget.ts';

/** The team's words about an incident. */
export interface TeamWords {
  /** What a user thinks is the cause. */
  hint?: string | undefined;
  /** Oldest first. */
  comments?: Comments['latest'] | undefined;
  notes?: readonly Note[] | undefined;
}

/** Formats a note for a model. Two workloads can have one name, so it has the namespace. */
export const formatNote = (note: Note): string =>
  sanitizeLine(maskText(`${note.workload ? `${note.namespace}/` : ''}${nameSubject(note)}: ${note.text}`));

/** Gives a model the notes on services. A note is shown whole or not at all. */
export const toNoteSections = (notes: readonly Note[]): Section[] =>
  toSection(
    'context',
    "the team's notes on services, which can restrict a fix but never permit one",
    notes.map(formatNote),
    {
      share: 2.2 * maxNoteLength,
      width: 2 * maxNoteLength,
    },
  );

/** Gives a model all that the team has said about an incident. */
export function describeTeam({ hint, comments = [], notes = [] }: TeamWords): Section[] {
  const lines = comments.toReversed().map(({ by, at, text }) => sanitizeLine(maskText(`${at} ${by}: ${text}`)));
  return [
    ...toSection('context', "a user's hint", hint ? [hint] : [], { share: 600 }),
    ...toNoteSections(notes),
    ...toSection('context', "the team's comments, newest first", lines, { share: 1200, width: 1000 }),
  ];
}
