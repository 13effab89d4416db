import * as z from 'zod';
import type { AlertQuery } from '../../contracts/alerts/query.ts';
import { NotSentError } from '../../contracts/common/errors.ts';
import { formatAwsLocation } from '../../contracts/common/resource.ts';
import { secondsBetween } from '../../contracts/common/time.ts';
import type { EvidenceRecord, Incident } from '../../contracts/incidents/incident.ts';
import { collectAlertQueries, openQueryContext } from '../diagnosis/alert-query/collect.ts';
import { addIncidentEvidence } from '../incidents/collect/incident-evidence.ts';
import { readSharedState } from '../incidents/collect/shared-read.ts';
import { requireInvestigatedIncident } from '../incidents/transitions.ts';
import { StepInput } from '../incidents/workflow-state.ts';
import { buildSystemEntry, commit } from '../platform/store/commit.ts';
import { deriveId } from '../platform/store/hash.ts';
import { incidentPartition, keys, prefixes } from '../platform/store/keys.ts';
import { loadItems } from '../platform/store/read.ts';
import { createItem, type Stored, schemas, updateItem } from '../platform/store/schemas.ts';
import { defineStep, getStepIdempotencyKey, type StepPorts } from './step.ts';

/** How long an investigation waits for a cluster that does not respond, before its incident is escalated. */
const maxOutageSeconds = 300;

/** `clusterState` is null if the step must run again: after other investigations' reads, or once the cluster is back. */
type Result = { clusterState: string | null } | { clusterState: null; isStalled: true };

/** Adds the cluster state to the incident. */
export const collectEvidence = defineStep({
  id: 'collect-evidence',
  name: 'Collect evidence',
  input: z.strictObject({ ...StepInput.shape }),
  async run(ports, input): Promise<Result> {
    const { tenant, incident, now } = input;
    const { store } = ports;
    const before = await requireInvestigatedIncident(store, input);
    let queries: Promise<AlertQuery[]> | undefined;
    const startQueries = () => {
      queries ??= runAlertQueries(ports, before.value);
      // It is not awaited if the read of the target fails.
      queries.catch(() => undefined);
      return queries;
    };
    const state = await readSharedState(ports, before.value, startQueries).catch((error: unknown) => {
      if (error instanceof NotSentError) return error;
      throw error;
    });
    if (state instanceof NotSentError) return waitForCluster(ports, before, state);
    if (state === 'busy') return { clusterState: null };
    if (state === 'stalled') return { clusterState: null, isStalled: true };
    const { sha256, at, bytes, reads, evidenceGaps } = await addIncidentEvidence(ports, before.value, state);
    const alertQueries = await startQueries();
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
          ...(alertQueries.length > 0 && { alertQueries }),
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

async function runAlertQueries(ports: StepPorts<'collect-evidence'>, incident: Incident): Promise<AlertQuery[]> {
  const context = await openQueryContext(ports, incident, ports.clock.now());
  const alerts = await loadItems(
    ports.store,
    schemas.alert,
    incidentPartition(incident.tenant, incident.id),
    prefixes.alert,
  );
  return collectAlertQueries(
    context,
    alerts.map(({ value }) => value),
  );
}

/** Shows on the incident why it waits. Throws the refusal once it has waited long enough. */
async function waitForCluster(
  { store, clock }: StepPorts<'collect-evidence'>,
  stored: Stored<Incident>,
  refusal: NotSentError,
): Promise<Result> {
  const { cluster, investigation, openedAt } = stored.value;
  if (secondsBetween(investigation?.startedAt ?? openedAt, clock.now()) > maxOutageSeconds) throw refusal;
  const reason = `cluster ${cluster} is not responding; the investigation continues when it does`;
  // After a conflict, the next attempt writes it.
  if (stored.value.reason !== reason)
    await store.write([updateItem(schemas.incident, stored, { ...stored.value, reason })]);
  return { clusterState: null, isStalled: true };
}
