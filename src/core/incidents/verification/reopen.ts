import type { Incident } from '../../../contracts/incidents/incident.ts';
import { isHealthyAgain, type Remediation } from '../../../contracts/remediation/remediation.ts';
import { overturn } from '../../execution/verification/overturn.ts';
import type { Store, Write } from '../../platform/ports/storage.ts';
import { keys } from '../../platform/store/keys.ts';
import { loadItem } from '../../platform/store/read.ts';
import { schemas, updateItem } from '../../platform/store/schemas.ts';
import { buildFollowUpRow } from '../past-incidents.ts';
import { buildHandover } from '../resume.ts';
import { loadRemediations, type Origin } from '../transitions.ts';

/**
 * Builds the writes that take back the verdicts with which an incident had recovered, because a user reopens it. The
 * workflow then takes back their credit.
 */
export async function overturnRecovery(store: Store, incident: Incident, { at }: Origin): Promise<Write[]> {
  if (!isHealthyAgain(incident.status)) return [];
  const writes = [buildFollowUpRow('index', incident, at)];
  for (const stored of await loadRemediations(store, incident)) {
    const { id, outcome, proposal, completedBy = id } = stored.value;
    if (!isHealthyAgain(outcome) || !incident.remediations.includes(completedBy)) continue;
    const verification = await loadItem(
      store,
      schemas.verification,
      keys.verification(incident.tenant, incident.id, proposal),
    );
    if (verification === undefined) continue;
    const overturned = overturn(verification.value, 'a user reopened the incident after its recovery');
    const value: Remediation = { ...stored.value, outcome: 'unverified', reason: overturned.message };
    writes.push(
      updateItem(schemas.verification, verification, { ...overturned, phase: 'ended' }),
      ...buildHandover({ ...stored, value }, { entry: 'verification', at }),
    );
  }
  return writes;
}
