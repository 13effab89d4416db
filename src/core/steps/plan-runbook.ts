import * as z from 'zod';
import { Json } from '../../contracts/common/json.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Proposal, Remediation } from '../../contracts/remediation/remediation.ts';
import { combine, requireInvestigatedIncident, type Transition } from '../incidents/transitions.ts';
import { StepInput } from '../incidents/workflow-state.ts';
import { selectRunbook } from '../proposals/sources/runbook.ts';
import { buildSystemEntry, commit } from '../store/commit.ts';
import { deriveId } from '../store/hash.ts';
import { keys } from '../store/keys.ts';
import { createItem, type Stored, schemas, updateItem } from '../store/schemas.ts';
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
  input: z.strictObject({ ...StepInput.shape, state: z.object({ runbook: Request.optional() }) }),
  run(ports, input) {
    const { tenant, incident, execution, now, state } = input;
    const scope = { tenant, incident, receipt: getStepIdempotencyKey(id, input) };
    return commit<{ verdict: 'planned' | 'none' }>(ports.store, scope, async () => {
      const stored = await requireInvestigatedIncident(ports.store, input);
      const remediation = deriveId(incident, execution, 'runbook');
      const options = { incident: stored.value, remediation, attempt: 1, now };
      const { proposal, refusals } = await selectRunbook(ports, options, state.runbook);
      const log = refusals.map((message) => buildSystemEntry(id, now, 'plan_invalidated', incident, { message }));
      if (proposal) return { output: { verdict: 'planned' }, ...combine({ log }, openRemediation(stored, proposal)) };
      if (refusals.length === 0) return { output: { verdict: 'none' } };
      const next = { ...stored.value, reason: [stored.value.reason, ...refusals].join('; '), updatedAt: now };
      return { output: { verdict: 'none' }, writes: [updateItem(schemas.incident, stored, next)], log };
    });
  },
});

function openRemediation(stored: Stored<Incident>, proposal: Proposal): Transition {
  const { tenant, incident, remediation, plan, planHash, createdAt: now } = proposal;
  const runbook = plan.runbook && { name: plan.runbook.name, version: plan.runbook.version };
  const record: Remediation = {
    id: remediation,
    incident,
    tenant,
    finding: 'none',
    runbook,
    status: 'planning',
    outcome: 'pending',
    reason: 'planning in progress',
    attempt: 1,
    proposal: proposal.id,
    openedAt: now,
  };
  const { target, action, confidence, basis } = plan;
  return {
    writes: [
      createItem(schemas.remediation, keys.remediation(tenant, incident, remediation), record),
      createItem(schemas.proposal, keys.proposal(tenant, incident, proposal.id), proposal),
      updateItem(schemas.incident, stored, {
        ...stored.value,
        runbook,
        reason: plan.rootCause,
        remediations: [remediation],
        updatedAt: now,
      }),
    ],
    log: [
      buildSystemEntry(id, now, 'remediation_opened', remediation, {
        object: `${target.kind}/${target.name}`,
        cause: plan.pattern,
      }),
      buildSystemEntry(id, now, 'plan_created', proposal.id, { action: action.id, planHash, confidence, basis }),
    ],
  };
}
