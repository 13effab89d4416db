import type { Incident } from '../../contracts/incidents/incident.ts';
import { withdrawApprovalRequests } from '../approvals/outbox.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { commit } from '../platform/store/commit.ts';
import { incidentPartition, keys, prefixes } from '../platform/store/keys.ts';
import { loadItem, loadItems } from '../platform/store/read.ts';
import { schemas, updateItem } from '../platform/store/schemas.ts';
import { buildEnding, combine, fromStep, loadRemediations } from './transitions.ts';

type EscalationPorts = Pick<Ports, 'store' | 'workflows'>;

/** Whether the incident has no running workflow execution and none queued to start. */
async function isAbandoned(
  { store, workflows }: EscalationPorts,
  { tenant, id: incident, investigation, status, review }: Incident,
): Promise<boolean> {
  // No workflow runs during a triage review.
  if (status === 'waiting' && review !== undefined) return false;
  const pk = incidentPartition(tenant, incident);
  // Only a `start` row creates an execution. A callback needs one that is already running.
  const rows = await loadItems(store, schemas.outbox, pk, prefixes.outbox);
  if (rows.some(({ value }) => value.kind === 'start')) return false;
  if ((await workflows.status('investigation', investigation?.execution ?? incident)) === 'running') return false;
  for (const { value } of await loadItems(store, schemas.remediation, pk, prefixes.remediation))
    if (value.status !== 'ended' && (await workflows.status('remediation', value.id)) === 'running') return false;
  return true;
}

/**
 * Escalates an incident that has no running workflow and withdraws its approval requests.
 *
 * @returns False if a workflow is still running or the incident has already ended.
 */
export async function escalateIfAbandoned(
  ports: EscalationPorts,
  options: { tenant: string; incident: string; now: string; reason: string; by: 'sweep' | 'handle-failed-execution' },
): Promise<boolean> {
  const { tenant, incident, now, reason, by } = options;
  const { store } = ports;
  return commit<boolean>(store, { tenant, incident }, async () => {
    const storedIncident = await loadItem(store, schemas.incident, keys.incident(tenant, incident));
    const active = await loadItem(store, schemas.active, keys.active(tenant, incident));
    if (active === undefined || storedIncident === undefined) return { output: false };
    if (!(await isAbandoned(ports, storedIncident.value))) return { output: false };
    const unfinished = (await loadRemediations(store, storedIncident.value)).filter(
      ({ value }) => value.status !== 'ended',
    );
    const writes = [
      ...unfinished.map((stored) =>
        updateItem(schemas.remediation, stored, {
          ...stored.value,
          status: 'ended',
          outcome: 'failed',
          reason,
          endedAt: now,
        }),
      ),
      ...(await withdrawApprovalRequests(store, { tenant, incident, now })),
    ];
    const ending = await buildEnding(store, storedIncident, { status: 'escalated', reason }, fromStep(by, now));
    return { output: true, ...combine({ writes }, ending) };
  });
}
