import * as z from 'zod';
import { Json } from '../../../contracts/common/json.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import { buildSystemEntry, commit } from '../../platform/store/commit.ts';
import { deriveId } from '../../platform/store/hash.ts';
import { schemas, updateItem } from '../../platform/store/schemas.ts';
import { combine, fromStep, requireInvestigatedIncident } from '../transitions.ts';
import type { StepInput } from '../workflow-state.ts';
import { getRunbookRef, openRemediation } from './open-remediation.ts';
import type { RunbookPorts } from './runbook-proposal.ts';
import { selectRunbook } from './sources/runbook.ts';

const step = 'plan-remediation';

/** Set in the workflow's input if a user asked for a runbook. */
export const RunbookRequest = z.strictObject({
  name: z.string(),
  version: z.int().optional(),
  params: z.record(z.string(), Json),
  by: z.string(),
  isDryRun: z.boolean().optional(),
});
type RunbookRequest = z.infer<typeof RunbookRequest>;

/** Drafts the runbook that a user requested, or else the best matching one that can run. */
export const draftRunbook = (
  ports: RunbookPorts,
  { execution, now }: StepInput,
  incident: Incident,
  request?: RunbookRequest,
) => selectRunbook(ports, { incident, remediation: deriveId(incident.id, execution, 'runbook'), now }, request);

/** Opens a remediation for that runbook, and records why others cannot run. Returns whether it opened one. */
export function planRunbook(
  ports: RunbookPorts,
  input: StepInput,
  receipt: string,
  request: RunbookRequest | undefined,
): Promise<boolean> {
  const { tenant, incident, now } = input;
  return commit<boolean>(ports.store, { tenant, incident, receipt }, async () => {
    const stored = await requireInvestigatedIncident(ports.store, input);
    const { proposal, refusals } = await draftRunbook(ports, input, stored.value, request);
    const log = refusals.map((message) => buildSystemEntry(step, now, 'plan_invalidated', incident, { message }));
    const update = (changes: Partial<Incident>) => [
      updateItem(schemas.incident, stored, { ...stored.value, ...changes, updatedAt: now }),
    ];
    if (proposal) {
      const { plan, remediation } = proposal;
      const writes = update({
        runbook: getRunbookRef(plan),
        reasons: [{ type: 'cause_found', cause: plan.rootCause }],
        remediations: [remediation],
      });
      const opened = openRemediation(fromStep(step, now), { type: 'runbook' }, proposal);
      return { output: true, ...combine({ writes, log }, opened) };
    }
    if (refusals.length === 0) return { output: false };
    const skipped = refusals.map((refusal) => ({ type: 'runbook_skipped' as const, refusal }));
    return { output: false, writes: update({ reasons: [...stored.value.reasons, ...skipped] }), log };
  });
}
