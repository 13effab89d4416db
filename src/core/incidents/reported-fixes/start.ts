// Starts the verification of a fix that a user has made without a plan.

import type { Instant } from '../../../contracts/common/time.ts';
import type { StepId } from '../../../contracts/deployment/wiring.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import type { Proposal } from '../../../contracts/remediation/remediation.ts';
import { buildResult } from '../../execution/operations.ts';
import { type CheckContext, createCheckContext } from '../../execution/verification/context.ts';
import { startVerificationFromEvidence } from '../../execution/verification/earlier-baseline.ts';
import { startVerification } from '../../execution/verification/measure.ts';
import { keys } from '../../platform/store/keys.ts';
import { createItem, schemas } from '../../platform/store/schemas.ts';
import { combine, type Transition } from '../transitions.ts';
import { type FixEvidence, ignoreUnreadable } from './evidence.ts';

interface Start {
  incident: Incident;
  proposal: Proposal;
  evidence: FixEvidence;
  /** The user who has reported the fix, if one has. */
  by: string | undefined;
  step: StepId;
  now: Instant;
}

/**
 * Measures the baseline of a fix that has been made, and records its step as run. Without usable evidence, the baseline
 * is the present state. Only a symptom that still shows in it, or in a source's history, can then prove a recovery.
 *
 * @throws MendgateError if the objects that must recover can be read neither in the evidence nor now.
 */
export async function buildVerificationStart(
  ports: CheckContext['ports'],
  { incident, proposal, evidence: { before }, by, step, now }: Start,
): Promise<Transition> {
  const settings = (await ports.settings.read(incident.tenant, 'recovery')).value;
  const context = createCheckContext(ports, proposal, now);
  const earlier = before && startVerificationFromEvidence(context, incident, settings, before).catch(ignoreUnreadable);
  const baseline = (await earlier) ?? (await startVerification(context, incident, settings));
  const result =
    by === undefined ? { message: 'Mendgate saw the change' } : { message: `reported by ${by}`, output: { ranBy: by } };
  return combine(
    {
      writes: [
        createItem(schemas.verification, keys.verification(incident.tenant, incident.id, proposal.id), baseline),
      ],
    },
    buildResult({ proposal, index: 0, direction: 'forward' }, { outcome: 'done', ...result }, step, now),
  );
}
