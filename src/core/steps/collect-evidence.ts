import * as z from 'zod';
import { formatAwsLocation } from '../../contracts/common/resource.ts';
import type { EvidenceRecord } from '../../contracts/incidents/incident.ts';
import { requireInvestigatedIncident } from '../incidents/transitions.ts';
import { StepInput } from '../incidents/workflow-state.ts';
import { buildSystemEntry, commit } from '../store/commit.ts';
import { deriveId } from '../store/hash.ts';
import { keys } from '../store/keys.ts';
import { createItem, schemas, updateItem } from '../store/schemas.ts';
import { readSharedState } from '../targets/shared-read.ts';
import { defineStep, getStepIdempotencyKey } from './step.ts';

/** Adds the cluster state to the incident. `clusterState` is null while it waits for another investigation's read. */
export const collectEvidence = defineStep({
  id: 'collect-evidence',
  name: 'Collect evidence',
  input: z.strictObject({ ...StepInput.shape }),
  async run(ports, input): Promise<{ clusterState: string | null }> {
    const { tenant, incident, now } = input;
    const { store } = ports;
    const before = await requireInvestigatedIncident(store, input);
    const state = await readSharedState(ports, before.value);
    if (state === undefined) return { clusterState: null };
    const { sha256, at, bytes, reads, evidenceGaps } = state;
    return commit<{ clusterState: string }>(
      store,
      { tenant, incident, receipt: getStepIdempotencyKey('collect-evidence', input) },
      async () => {
        const storedIncident = await requireInvestigatedIncident(store, input);
        // Alerts that joined during collection may need other evidence, so the incident stays dirty.
        const dirty = storedIncident.value.alertRevision !== before.value.alertRevision;
        const id = deriveId(incident, input.execution, 'cluster-state', now);
        const { resource, cluster } = storedIncident.value;
        const evidence: EvidenceRecord = {
          id,
          from: formatAwsLocation(resource) ?? (cluster ? `cluster ${cluster}` : 'alert'),
          at,
          unit: 'mendgate.cluster-state/1',
          sha256,
          bytes,
        };
        return {
          output: { clusterState: sha256 },
          writes: [
            createItem(schemas.evidence, keys.evidence(tenant, incident, id), evidence),
            updateItem(schemas.incident, storedIncident, { ...storedIncident.value, dirty, updatedAt: now }),
          ],
          log: [buildSystemEntry('collect-evidence', now, 'evidence_collected', id, { sha256, reads, evidenceGaps })],
        };
      },
    );
  },
});
