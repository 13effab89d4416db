import { utf8ToBytes } from '@noble/hashes/utils.js';
import * as z from 'zod';
import type { EvidenceRecord } from '../../contracts/incidents/incident.ts';
import { collectClusterState } from '../diagnosis/engine/collect/collect.ts';
import { StepInput } from '../incidents/workflow-state.ts';
import { buildSystemEntry, commit } from '../store/commit.ts';
import { deriveId } from '../store/hash.ts';
import { keys } from '../store/keys.ts';
import { requireItem } from '../store/read.ts';
import { createItem, schemas, updateItem } from '../store/schemas.ts';
import { defineStep, getStepIdempotencyKey } from './step.ts';

/** Reads the cluster state once for all analyzers and stores it, so that the diagnosis can be reproduced. */
export const collectEvidence = defineStep({
  id: 'collect-evidence',
  name: 'Collect evidence',
  input: z.strictObject({ ...StepInput.shape }),
  async run(ports, input) {
    const { tenant, incident, now } = input;
    const { store } = ports;
    const before = await requireItem(store, schemas.incident, keys.incident(tenant, incident), `incident ${incident}`);
    const settings = await ports.settings.read(tenant, 'diagnosis');
    const cluster = await ports.clusters.open(before.value.cluster, 'reader', { session: incident });
    const { namespace } = before.value;
    const clusterState = await collectClusterState({
      cluster,
      source: before.value.cluster,
      at: now,
      scope: namespace === undefined ? {} : { namespace },
      settings: settings.value,
    });
    const bytes = utf8ToBytes(JSON.stringify(clusterState));
    const sha256 = await ports.objects.put(bytes);
    return commit<{ clusterState: string }>(
      store,
      { tenant, incident, receipt: getStepIdempotencyKey('collect-evidence', input) },
      async () => {
        const storedIncident = await requireItem(
          store,
          schemas.incident,
          keys.incident(tenant, incident),
          `incident ${incident}`,
        );
        // Alerts that joined during collection may need other evidence, so the incident stays dirty.
        const dirty = storedIncident.value.alertRevision !== before.value.alertRevision;
        const id = deriveId(incident, input.execution, 'cluster-state', now);
        const evidence: EvidenceRecord = {
          id,
          from: `cluster ${storedIncident.value.cluster}`,
          at: now,
          unit: clusterState.schema,
          sha256,
          bytes: bytes.length,
        };
        const gapCount = clusterState.reads.filter((read) => read.result.is === 'unknown').length;
        return {
          output: { clusterState: sha256 },
          writes: [
            createItem(schemas.evidence, keys.evidence(tenant, incident, id), evidence),
            updateItem(schemas.incident, storedIncident, { ...storedIncident.value, dirty, updatedAt: now }),
          ],
          log: [
            buildSystemEntry('collect-evidence', now, 'evidence_collected', id, {
              sha256,
              reads: clusterState.reads.length,
              evidenceGaps: gapCount,
            }),
          ],
        };
      },
    );
  },
});
