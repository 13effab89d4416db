import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { OpenCircuit } from '../store/items.ts';
import { defineRoutes } from './routes/route.ts';

export const Backlog = z.strictObject({
  openCircuits: z.array(OpenCircuit.pick({ target: true, since: true })),
  delayedInvestigations: z.int().describe('Counted among the 200 newest incidents.'),
});
export type Backlog = z.infer<typeof Backlog>;
nameSchema({ Backlog }, 'The targets that do not respond, and the investigations that are overdue.');

/** The route for work that is held up. */
export const backlogRoutes = defineRoutes('backlog', ['clock', 'store'], {
  'get-backlog': {
    endpoint: 'GET /api/v1/backlog',
    summary: 'Get the open circuits and the number of delayed investigations',
    description: 'Users who are limited to projects get no circuits, because targets can belong to other projects.',
    access: { role: 'viewer', scope: 'read', projectMembers: true },
    response: Backlog,
  },
});
