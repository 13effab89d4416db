import { submitProposals } from '../incidents/proposals/submissions/submit.ts';
import { defineHandlers } from './handler.ts';

/** The handler that accepts plans from scripts and AI agents. It only reads their targets. */
export const submissionHandlers = defineHandlers('submissions', {
  'submit-proposals': async (ports, { user, body }) => ({
    status: 202,
    body: await submitProposals(ports, user, body),
  }),
});
