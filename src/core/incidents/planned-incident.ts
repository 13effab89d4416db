import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Write } from '../ports.ts';
import { deriveId } from '../store/hash.ts';
import { keys } from '../store/keys.ts';
import { createItem, schemas } from '../store/schemas.ts';

/**
 * Builds the writes that open an incident whose plans are known, and that start its remediations at the dry run, without
 * an investigation. Commit the remediations with them.
 */
export function buildPlannedIncident(record: Incident): Write[] {
  const { tenant, id: incident, openedAt: at } = record;
  return [
    createItem(schemas.incident, keys.incident(tenant, incident), record),
    createItem(schemas.active, keys.active(tenant, incident), { tenant, incident, since: at }),
    ...record.remediations.map((remediation) => {
      const id = deriveId(remediation, 'remediation');
      return createItem(schemas.outbox, keys.outbox(tenant, incident, id), {
        kind: 'start',
        id,
        tenant,
        incident,
        at,
        machine: 'remediation',
        name: remediation,
        input: { tenant, incident, remediation },
      });
    }),
  ];
}
