import * as z from 'zod';
import { NotSentError } from '../../contracts/common/errors.ts';
import { secondsBetween } from '../../contracts/common/time.ts';
import type { EvidenceRecord, Incident } from '../../contracts/incidents/incident.ts';
import type { StatusReason } from '../../contracts/incidents/status-reason.ts';
import { formatAwsLocation } from '../../views/common/resource.ts';
import { collectInTurn } from '../incidents/collect/aws-queue.ts';
import { readEvidence } from '../incidents/collect/examine.ts';
import { requireInvestigatedIncident } from '../incidents/transitions.ts';
import { StepInput } from '../incidents/workflow-state.ts';
import type { Store } from '../platform/ports/storage.ts';
import { buildSystemEntry, commit } from '../platform/store/commit.ts';
import { deriveId } from '../platform/store/hash.ts';
import { keys } from '../platform/store/keys.ts';
import { createItem, type Stored, schemas, updateItem } from '../platform/store/schemas.ts';
import { defineStep, getStepIdempotencyKey, type StepPorts } from './step.ts';

/** How long an investigation waits for a cluster that does not respond, before its incident is escalated. */
const maxOutageSeconds = 300;
const noticeableSeconds = 10;

/** The waits for another investigation's read, and for a cluster that is slow or whose circuit is open. */
const retrySeconds = { busy: 1, stalled: 10 };

/** After a wait, the step must run again. */
type Result = { clusterState: string } | { waitSeconds: number };

/** Adds the cluster state to the incident. */
export const collectEvidence = defineStep({
  id: 'collect-evidence',
  name: 'Collect evidence',
  input: z.strictObject({ ...StepInput.shape }),
  async run(ports, input): Promise<Result> {
    const { tenant, incident, now } = input;
    const { store } = ports;
    const before = await requireInvestigatedIncident(store, input);
    const turn = await collectInTurn(ports, before.value, 'investigation', () => readEvidence(ports, before.value));
    if ('waitSeconds' in turn) return waitForAws(ports, before, turn.waitSeconds);
    const read = turn.result;
    if (read instanceof NotSentError) return waitForCluster(ports, before, read);
    if (read === 'busy' || read === 'stalled') return { waitSeconds: retrySeconds[read] };
    const { state, shared, alertQueries } = read;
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
          ...(alertQueries.length > 0 && { alertQueries }),
        };
        // Retention finds the read that this one was derived from only here.
        const detail = { sha256, reads, evidenceGaps, ...(shared.sha256 !== sha256 && { shared: shared.sha256 }) };
        return {
          output: { clusterState: sha256 },
          writes: [
            createItem(schemas.evidence, keys.evidence(tenant, incident, id), evidence),
            updateItem(schemas.incident, storedIncident, { ...storedIncident.value, dirty, updatedAt: now }),
          ],
          log: [buildSystemEntry('collect-evidence', now, 'evidence_collected', id, detail)],
        };
      },
    );
  },
});

/** Shows on the incident why it waits. Throws the refusal once it has waited long enough. */
async function waitForCluster(
  { store, clock }: StepPorts<'collect-evidence'>,
  stored: Stored<Incident>,
  refusal: NotSentError,
): Promise<Result> {
  const { investigation, openedAt } = stored.value;
  if (secondsBetween(investigation?.startedAt ?? openedAt, clock.now()) > maxOutageSeconds) throw refusal;
  await showReason(store, stored, { type: 'waiting_for_cluster' });
  return { waitSeconds: retrySeconds.stalled };
}

/** Shows on the incident why it waits, unless that is only for a moment. */
async function waitForAws(
  { store }: StepPorts<'collect-evidence'>,
  stored: Stored<Incident>,
  waitSeconds: number,
): Promise<Result> {
  if (waitSeconds >= noticeableSeconds) await showReason(store, stored, { type: 'waiting_for_quota' });
  return { waitSeconds };
}

/** After a conflict, the next attempt writes it. */
async function showReason(store: Store, stored: Stored<Incident>, reason: StatusReason): Promise<void> {
  if (stored.value.reasons[0]?.type !== reason.type)
    await store.write([updateItem(schemas.incident, stored, { ...stored.value, reasons: [reason] })]);
}
