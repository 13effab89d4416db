import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { maxNoteCount, Note, NoteInput } from '../notes/note.ts';
import { defineRoutes } from './routes/route.ts';

const NoteList = z.strictObject({ items: z.array(Note) });
nameSchema({ NoteList }, `The notes of the caller's projects. A tenant has at most ${maxNoteCount}.`);

const SavedNote = Note.extend({
  /** Likely mistakes that did not prevent saving. */
  warnings: z.array(z.string()).optional(),
});
nameSchema({ SavedNote }, 'A note as it was stored, with secrets masked.');

/** Routes for the notes on services. A note decides whether a plan needs approval, so no service token can change one. */
export const noteRoutes = defineRoutes('notes', ['clock', 'store', 'settings', 'inventory'], {
  'list-notes': {
    endpoint: 'GET /api/v1/notes',
    summary: 'List the notes on services',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    response: NoteList,
  },
  'get-note': {
    endpoint: 'GET /api/v1/notes/:note',
    summary: 'Get a note',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    etag: true,
    response: Note,
    errors: ['NotFound'],
  },
  'save-note': {
    endpoint: 'POST /api/v1/notes',
    summary: 'Create or replace the note on a service',
    description: 'With `If-None-Match: *`, it only creates. Saving the same content again changes nothing.',
    access: { role: 'approver', projectMembers: true },
    body: NoteInput,
    idempotency: 'inherent',
    ifMatch: 'optional',
    etag: true,
    response: SavedNote,
    errors: ['NotFound', 'Unprocessable'],
  },
  'delete-note': {
    endpoint: 'DELETE /api/v1/notes/:note',
    summary: 'Delete a note',
    access: { role: 'approver', projectMembers: true },
    ifMatch: 'optional',
    etag: true,
    response: Note,
    errors: ['NotFound'],
  },
});
