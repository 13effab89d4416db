// Erases the content of an incident, and keeps the proof of who did what and when.

import { MendgateError } from '../../../contracts/common/errors.ts';
import { addSeconds } from '../../../contracts/common/time.ts';
import { type AuditEntryDraft, eraseEntry, tenantLogId } from '../../../contracts/incidents/audit-log.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import { hasEnded } from '../../../contracts/incidents/lifecycle.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { describeErasure } from '../../platform/store/audit-chain.ts';
import { buildLogWrites, commit } from '../../platform/store/commit.ts';
import { incidentPartition, keys, prefixes } from '../../platform/store/keys.ts';
import { loadItem, loadItems, parseList } from '../../platform/store/read.ts';
import { schemas, updateItem, upsertItem } from '../../platform/store/schemas.ts';
import { type Origin, requireIncident } from '../transitions.ts';
import { type DeletionPorts, deleteContent, writeInBatches } from './delete-content.ts';

/** Sorts before every other time, so that the next sweep visits the incident. */
export const immediately = '1970-01-01T00:00:00.000Z';
/** Work that was queued when an incident ended, such as its triage and its document, can be stored this much later. */
const lateWriteSeconds = 1200;

/**
 * Empties the record of an incident, and has the next sweep erase the rest. On AWS, only the sweep may delete objects.
 *
 * @throws MendgateError `Conflict` if the incident has not ended.
 */
export async function requestErasure(
  store: Store,
  scope: { tenant: string; incident: string },
  origin: Origin,
): Promise<void> {
  const { tenant, incident: id } = scope;
  await commit(store, scope, async () => {
    const stored = await requireIncident(store, scope);
    if (!hasEnded(stored.value.status))
      throw new MendgateError(
        'Conflict',
        `incident ${id} has not ended`,
        `Run \`mendgate incidents close ${id}\` first.`,
      );
    const entries = await loadItems(store, schemas.log, incidentPartition(tenant, id), prefixes.log);
    const detail = describeErasure(entries.map(({ value }) => value));
    const entry: AuditEntryDraft = { ...origin, event: 'incident_erased', subject: id, detail };
    const visitKey = keys.retentionDeferral(tenant, immediately, id);
    const visit = await loadItem(store, schemas.retentionDeferral, visitKey);
    return {
      output: null,
      writes: [
        updateItem(schemas.incident, stored, toErased(stored.value, origin)),
        upsertItem(schemas.retentionDeferral, visitKey, visit, {
          incident: id,
          cutoff: immediately,
          repeatUntil: addSeconds(origin.at, lateWriteSeconds),
        }),
        ...(await buildLogWrites(store, { tenant, incident: tenantLogId }, [entry])),
      ],
      log: [entry],
    };
  });
}

/** Lists what stays, so that a new field is erased by default. */
const toErased = (
  { id, tenant, project, source, webhook, openedAt, closedAt, mergedInto }: Incident,
  { at, actor }: Origin,
): Incident => ({
  id,
  tenant,
  project,
  source,
  webhook,
  openedAt,
  closedAt,
  mergedInto,
  status: 'closed',
  title: 'Erased incident',
  reasons: [{ type: 'erased', by: actor.id }],
  updatedAt: at,
  erasedAt: at,
  alerts: 0,
  dirty: false,
  remediations: [],
});

/** Deletes the content of an incident, and that of the audit entries which its last erasure covers. */
export async function completeErasure(ports: DeletionPorts, incident: Incident): Promise<void> {
  const remaining = await deleteContent(ports, incident, 'incident');
  const log = parseList(
    schemas.log,
    remaining.filter(({ type }) => type === schemas.log.type),
  );
  const covered = Number(log.findLast(({ value }) => value.event === 'incident_erased')?.value.detail.entries ?? 0);
  await writeInBatches(
    ports.store,
    log
      .filter(({ value }) => value.seq <= covered && !value.erased)
      .map((stored) => updateItem(schemas.log, stored, eraseEntry(stored.value))),
  );
}
