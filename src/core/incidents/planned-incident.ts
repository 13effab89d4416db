import type { Json } from '../../contracts/common/json.ts';
import type { Instant } from '../../contracts/common/time.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Write } from '../platform/ports/storage.ts';
import { deriveId } from '../platform/store/hash.ts';
import { keys } from '../platform/store/keys.ts';
import { queueStart } from '../platform/store/outbox.ts';
import { createItem, schemas } from '../platform/store/schemas.ts';

/**
 * Builds the writes that open an incident whose plans are known, and that start its remediations at the dry run, without
 * an investigation. Commit the remediations with them.
 */
export function buildPlannedIncident(record: Incident): Write[] {
  const { tenant, id: incident, openedAt: at } = record;
  return [
    createItem(schemas.incident, keys.incident(tenant, incident), record),
    createItem(schemas.active, keys.active(tenant, incident), { tenant, incident, since: at }),
    ...record.remediations.map((remediation) => queueRemediation(record, remediation, at)),
  ];
}

/** Builds the outbox row that starts a remediation at the dry run. `input` is added to that of the workflow. */
export function queueRemediation(
  { tenant, id: incident }: Incident,
  remediation: string,
  at: Instant,
  input: Record<string, Json> = {},
): Write {
  const id = deriveId(remediation, 'remediation');
  const name = remediation;
  return queueStart({ id, tenant, incident, at, machine: 'remediation', name, input: { ...input, remediation } });
}
