import * as z from 'zod';
import { Json } from '../../contracts/common/json.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { FollowUp } from '../incidents/llm-state.ts';
import { getRunbookRef, openRemediation } from '../incidents/proposals/open-remediation.ts';
import { selectRunbook } from '../incidents/proposals/sources/runbook.ts';
import { combine, fromStep, requireInvestigatedIncident } from '../incidents/transitions.ts';
import { StepInput } from '../incidents/workflow-state.ts';
import { buildSystemEntry, commit } from '../platform/store/commit.ts';
import { deriveId } from '../platform/store/hash.ts';
import { schemas, updateItem } from '../platform/store/schemas.ts';
import { defineStep, getStepIdempotencyKey } from './step.ts';

const id = 'plan-runbook';

/** Set in the workflow's input if a user asked for a runbook. */
const Request = z.strictObject({
  name: z.string(),
  params: z.record(z.string(), Json),
  by: z.string(),
  isDryRun: z.boolean().optional(),
});

/** Opens a remediation for the runbook that a user requested, or else for the best matching one that can run. */
export const planRunbook = defineStep({
  id,
  name: 'Plan runbook',
  input: z.strictObject({
    ...StepInput.shape,
    state: z.object({ runbook: Request.optional(), followUp: FollowUp.optional() }),
  }),
  async run(ports, input): Promise<{ branch: 'planned' | 'none' }> {
    const { tenant, incident, execution, now, state } = input;
    // The matching runbooks have had their turn.
    if (state.followUp) return { branch: 'none' };
    const scope = { tenant, incident, receipt: getStepIdempotencyKey(id, input) };
    return commit<{ branch: 'planned' | 'none' }>(ports.store, scope, async () => {
      const stored = await requireInvestigatedIncident(ports.store, input);
      const remediation = deriveId(incident, execution, 'runbook');
      const options = { incident: stored.value, remediation, now };
      const { proposal, refusals } = await selectRunbook(ports, options, state.runbook);
      const log = refusals.map((message) => buildSystemEntry(id, now, 'plan_invalidated', incident, { message }));
      const update = (changes: Partial<Incident>) => [
        updateItem(schemas.incident, stored, { ...stored.value, ...changes, updatedAt: now }),
      ];
      if (proposal) {
        const { plan } = proposal;
        const writes = update({ runbook: getRunbookRef(plan), reason: plan.rootCause, remediations: [remediation] });
        const opened = openRemediation(fromStep(id, now), { type: 'runbook' }, proposal);
        return { output: { branch: 'planned' }, ...combine({ writes, log }, opened) };
      }
      if (refusals.length === 0) return { output: { branch: 'none' } };
      const writes = update({ reason: [stored.value.reason, ...refusals].join('; ') });
      return { output: { branch: 'none' }, writes, log };
    });
  },
});
