import { buildPlanRequest } from '../incidents/proposals/request-plan.ts';
import { submitProposals } from '../incidents/proposals/submissions/submit.ts';
import { defineHandlers } from './handler.ts';
import { changeIncident } from './lifecycle.ts';

/** The handlers that build submitted and requested plans. They only read the targets. */
export const submissionHandlers = defineHandlers('submissions', {
  'submit-proposals': async (ports, { user, body }) => ({
    status: 202,
    body: await submitProposals(ports, user, body),
  }),
  'request-plan': async (ports, request) => ({
    status: 202,
    body: await changeIncident(ports, request, (stored, origin) =>
      buildPlanRequest(ports, stored, request.user, request.body, origin),
    ),
  }),
});
