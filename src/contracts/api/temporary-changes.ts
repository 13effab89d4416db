import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { TemporaryChange } from '../remediation/temporary-change.ts';
import { PageQuery, pageSchema } from './common.ts';
import { defineRoutes } from './routes/route.ts';

const UserId = z.string().regex(/^[!-~]{1,256}$/, 'must be an ID');
const note = z.string().trim().min(1).max(500).optional();

export const TemporaryChangeCommand = z.discriminatedUnion('command', [
  z.strictObject({
    command: z.literal('assign'),
    user: UserId,
    base: UserId.nullable().optional().describe('The owner that was read. The request is refused once that differs'),
  }),
  z.strictObject({ command: z.literal('postpone'), until: z.iso.datetime({ offset: true }) }),
  z.strictObject({ command: z.literal('accept'), note }),
  z.strictObject({ command: z.literal('report_undo'), note }),
]);
export type TemporaryChangeCommand = z.infer<typeof TemporaryChangeCommand>;
nameSchema({ TemporaryChangeCommand }, 'An operation on a temporary change.');

const TemporaryChangeList = pageSchema(TemporaryChange);
nameSchema({ TemporaryChangeList }, 'A page of temporary changes.');

/** Routes for the list of temporary changes. */
export const temporaryChangeRoutes = defineRoutes('temporary-changes', ['clock', 'store', 'settings'], {
  'list-temporary-changes': {
    endpoint: 'GET /api/v1/temporary-changes',
    summary: 'List the stopgaps, and the changes that their source does not have',
    description:
      'Open changes are listed oldest first, and ended ones newest first. A page can be short or empty. Continue until `cursor` is null.',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    query: z.strictObject({
      ...PageQuery.shape,
      status: z.enum(['open', 'ended']).default('open'),
      owner: UserId.optional(),
    }),
    response: TemporaryChangeList,
  },
  'run-temporary-change-command': {
    endpoint: 'POST /api/v1/incidents/:incident/temporary-changes/:change/commands',
    summary: 'Assign or accept a temporary change, postpone its reminder, or report that you have undone it',
    description:
      '`postpone` takes a time within a year. `report_undo` is for a change that is not `isUndoable`. For the others, ask for a plan that undoes their `proposal`.',
    access: { role: 'approver', scope: 'incidents', projectMembers: true },
    body: TemporaryChangeCommand,
    idempotency: 'response',
    response: TemporaryChange,
    errors: ['NotFound', 'Conflict', 'PreconditionFailed'],
  },
});
