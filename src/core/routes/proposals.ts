import { MendgateError } from '../../contracts/common/errors.ts';
import { keys } from '../platform/store/keys.ts';
import { requireItem } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { defineHandlers } from './handler.ts';

/**
 * Responds to execution requests with an error that explains the plan's state. Only the workflow executes plans, after
 * policy evaluation and approval.
 */
export const proposalHandlers = defineHandlers('proposals', {
  'run-proposal': async ({ store }, { user, params }) => {
    const { tenant } = user;
    const name = params.proposal;
    const [incident = '', id = ''] = name.split('.');
    const { value } = await requireItem(
      store,
      schemas.proposal,
      keys.proposal(tenant, incident, id),
      `proposal ${name} (expected format: INCIDENT.PROPOSAL)`,
    );
    if (value.status === 'drafted' || value.status === 'waiting') {
      const flags = value.policy?.flags ?? { can_auto_apply: false, requires_approval: true };
      throw new MendgateError(
        'Forbidden',
        'this plan requires approval before it can run',
        `Approve it: mendgate approve ${incident}`,
        {
          error: 'approval_required',
          message: 'approval required',
          policy_band: value.policy?.band ?? 'undecided',
          can_auto_apply: flags.can_auto_apply,
          requires_approval: flags.requires_approval,
          incident_id: incident,
        },
      );
    }
    throw new MendgateError(
      'Conflict',
      `this plan is ${value.status}`,
      'Approved plans run automatically. This request did not start an execution.',
    );
  },
});
