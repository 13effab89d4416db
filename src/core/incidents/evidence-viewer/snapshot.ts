import type * as z from 'zod';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { parseTrustedJson } from '../../../contracts/common/json.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import { DiagnosisInput, IncidentSnapshot, type MeasuredFix } from '../../../contracts/incidents/snapshot.ts';
import { getMeasuredTitle } from '../../../views/remediation/verification.ts';
import { loadIncidentOperations } from '../../execution/operation-records.ts';
import { redactText } from '../../platform/common/redaction.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { ObjectStore, Store } from '../../platform/ports/storage.ts';
import { incidentPartition, prefixes } from '../../platform/store/keys.ts';
import { listItems, loadItems } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import { loadVerifications } from '../remediation.ts';
import { toVerificationViews } from '../verification-views.ts';
import { readEvidenceObject } from './read-page.ts';

/** Stores what a diagnosis used besides its evidence. Returns the hash, for `input` in the entry `incident_diagnosed`. */
export const storeDiagnosisInput = (objects: ObjectStore, input: z.input<typeof DiagnosisInput>): Promise<string> =>
  objects.put(new TextEncoder().encode(JSON.stringify(DiagnosisInput.parse(input))));

/**
 * Exports what an incident's latest diagnosis used, and the measurements of its fixes.
 * The evidence was redacted before it was stored.
 *
 * @returns An `IncidentSnapshot` as JSON, compressed with gzip so that a large cluster fits in a Lambda response.
 * @throws MendgateError `NotFound` if the incident has not been diagnosed, or its evidence has expired.
 */
export async function exportSnapshot(
  { store, objects }: Pick<Ports, 'store' | 'objects'>,
  incident: Incident,
): Promise<Uint8Array> {
  const { tenant, id } = incident;
  const log = await loadItems(store, schemas.log, incidentPartition(tenant, id), prefixes.log);
  const { input, evidence } = log.findLast(({ value }) => value.event === 'incident_diagnosed')?.value.detail ?? {};
  if (typeof input !== 'string' || typeof evidence !== 'string')
    throw new MendgateError(
      'NotFound',
      `incident ${id} has no diagnosis to export`,
      'Wait for its investigation. If it was merged before that, export the incident that it was merged into.',
    );
  const read = (sha256: string) => readEvidenceObject(objects, id, sha256);
  const [inputBytes, evidenceBytes] = await Promise.all([read(input), read(evidence)]);
  const head = {
    schema: IncidentSnapshot.shape.schema.value,
    ...parseTrustedJson(new TextDecoder().decode(inputBytes)),
    measuredFixes: await loadMeasuredFixes(store, incident),
  };
  // The evidence can have tens of megabytes, so it is copied without being parsed.
  const json = new Blob([JSON.stringify(head).slice(0, -1), ',"evidence":', new Uint8Array(evidenceBytes), '}']);
  return new Uint8Array(await new Response(json.stream().pipeThrough(new CompressionStream('gzip'))).arrayBuffer());
}

async function loadMeasuredFixes(store: Store, incident: Incident): Promise<MeasuredFix[]> {
  const pk = incidentPartition(incident.tenant, incident.id);
  const [operations, proposals] = await Promise.all([
    loadIncidentOperations(store, incident.tenant, incident.id, listItems),
    listItems(store, schemas.proposal, pk, prefixes.proposal),
  ]);
  const verifications = await loadVerifications(store, { incident, operations: operations.map(({ value }) => value) });
  return Object.entries(toVerificationViews(verifications)).map(([id, view]) => ({
    title: redactText(
      getMeasuredTitle(
        id,
        proposals.map(({ value }) => value),
      ),
    ),
    ...view,
  }));
}
