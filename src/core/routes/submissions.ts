import { SubmissionRequest } from '../../contracts/api/submissions.ts';
import { submitProposals } from '../proposals/submissions/submit.ts';
import { defineHandlers, getCaller, parseBody } from './handler.ts';

/** The handler that accepts plans from scripts and AI agents. It only reads their targets. */
export const submissionHandlers = defineHandlers('submissions', {
  'submit-proposals': async (ports, request) => ({
    status: 202,
    body: await submitProposals(ports, getCaller(request), parseBody(request, SubmissionRequest)),
  }),
});
