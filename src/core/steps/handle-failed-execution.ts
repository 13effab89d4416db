import * as z from 'zod';
import { Instant } from '../../contracts/common/time.ts';
import { escalateIfAbandoned } from '../incidents/abandoned.ts';
import { formatWorkflowError } from '../incidents/workflow-state.ts';
import { defineStep } from './step.ts';

/**
 * Escalates an incident whose workflow ended with an uncatchable error, such as an invalid definition, oversized output
 * or a manual abort.
 */
export const handleFailedExecution = defineStep({
  id: 'handle-failed-execution',
  name: 'Handle failed execution',
  input: z.strictObject({
    tenant: z.string(),
    incident: z.string(),
    now: Instant,
    error: z.string(),
    cause: z.string(),
  }),
  async run(ports, { tenant, incident, now, error, cause }) {
    const reason = { type: 'workflow_failed', error: formatWorkflowError(error, cause) } as const;
    return {
      escalated: await escalateIfAbandoned(ports, { tenant, incident, now, reason, by: 'handle-failed-execution' }),
    };
  },
});
