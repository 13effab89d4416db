import { addSeconds, type Instant } from '../../contracts/common/time.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { StatusReason } from '../../contracts/incidents/status-reason.ts';
import { getExecutionName } from '../../contracts/remediation/remediation.ts';
import type { AnyRequest } from '../../shared/remediation/request.ts';
import { describeReasons } from '../../views/incidents/status-reason.ts';
import { withdrawApprovalRequests } from '../approvals/outbox.ts';
import { isOpen } from '../approvals/requests.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Workflows } from '../platform/ports/workflows.ts';
import { commit } from '../platform/store/commit.ts';
import { incidentPartition, indexes, keys, prefixes } from '../platform/store/keys.ts';
import { loadItem, loadItems } from '../platform/store/read.ts';
import { anyRequest, parseItem, schemas, updateItem } from '../platform/store/schemas.ts';
import { type SweepShare, visitInTurn } from '../platform/store/visit-in-turn.ts';
import { trackTemporaryChanges } from '../temporary-changes/track.ts';
import { buildResumptionIfLost, isStarting } from './resume.ts';
import { toReasons } from './status.ts';
import { buildEnding, combine, fromStep, loadRemediations } from './transitions.ts';

type EscalationPorts = Pick<Ports, 'store'> & { workflows: Pick<Workflows, 'status'> };

/** A workflow has this long to start, or to act on a deadline of an approval request. */
const graceSeconds = 60;
/** `DescribeExecution` allows a whole account 600 calls a minute in most Regions (AWS Step Functions service quotas). */
const maxStatusCallsPerSweep = 50;

/**
 * Escalates the incidents whose workflow ended unnoticed, and returns their number. A failed execution normally reports
 * itself, so an incident that waits for approval is left alone until its workflow has missed a reminder or the expiry.
 */
export async function escalateAbandonedIncidents(
  { store, workflows }: EscalationPorts,
  share: SweepShare,
): Promise<number> {
  const { tenant, now } = share;
  const before = addSeconds(now, -graceSeconds);
  // An execution that ended between a backup and its restore does not report that again.
  const restoredAt = (await loadItem(store, schemas.restore, keys.restore(tenant)))?.value.at ?? '';
  const isOnSchedule = (request: AnyRequest) =>
    isOpen(request) && request.openedAt > restoredAt && (request.followUps?.[0]?.at ?? request.expiresAt) > before;
  let [calls, escalated] = [0, 0];
  const status: Workflows['status'] = (machine, name) => {
    calls += 1;
    return workflows.status(machine, name);
  };
  const isSpent = () => calls >= maxStatusCallsPerSweep || share.isSpent();
  await visitInTurn(store, { ...share, isSpent }, indexes.active(tenant), async (item) => {
    const { incident, since } = parseItem(schemas.active, item).value;
    if (since > before) return;
    const pk = incidentPartition(tenant, incident);
    const requests = await loadItems(store, anyRequest, pk, prefixes.approvalRequest);
    if (requests.some(({ value }) => isOnSchedule(value))) return;
    const options = { tenant, incident, now, reason: { type: 'workflow_lost' }, by: 'sweep' } as const;
    if (await escalateIfAbandoned({ store, workflows: { status } }, options)) escalated += 1;
  });
  return escalated;
}

/** Whether the incident has no running workflow execution and none queued to start. */
async function isAbandoned(
  { store, workflows }: EscalationPorts,
  { tenant, id: incident, investigation, status, review }: Incident,
  now: Instant,
): Promise<boolean> {
  // No workflow runs during a triage review.
  if (status === 'waiting' && review !== undefined) return false;
  const pk = incidentPartition(tenant, incident);
  // These rows lead to an execution. A callback needs one that is already running.
  const rows = await loadItems(store, schemas.outbox, pk, prefixes.outbox);
  if (rows.some(({ value }) => ['start', 'resume', 'restart'].includes(value.kind))) return false;
  if ((await workflows.status('investigation', investigation?.execution ?? incident)) === 'running') return false;
  for (const { value } of await loadItems(store, schemas.remediation, pk, prefixes.remediation)) {
    if (value.status === 'ended') continue;
    if (await isStarting(store, value, now)) return false;
    if ((await workflows.status('remediation', getExecutionName(value))) === 'running') return false;
  }
  return true;
}

/**
 * Escalates an incident that has no running workflow and withdraws its approval requests.
 *
 * @returns False if a workflow is still running or could be resumed, or if the incident has already ended.
 */
export async function escalateIfAbandoned(
  ports: EscalationPorts,
  options: {
    tenant: string;
    incident: string;
    now: string;
    reason: StatusReason;
    by: 'sweep' | 'handle-failed-execution';
  },
): Promise<boolean> {
  const { tenant, incident, now, reason, by } = options;
  const { store } = ports;
  const isEscalated = await commit<boolean>(store, { tenant, incident }, async () => {
    const storedIncident = await loadItem(store, schemas.incident, keys.incident(tenant, incident));
    const active = await loadItem(store, schemas.active, keys.active(tenant, incident));
    if (active === undefined || storedIncident === undefined) return { output: false };
    if (!(await isAbandoned(ports, storedIncident.value, now))) return { output: false };
    const unfinished = (await loadRemediations(store, storedIncident.value)).filter(
      ({ value }) => value.status !== 'ended',
    );
    const origin = fromStep(by, now);
    const resumptions = await Promise.all(unfinished.map((stored) => buildResumptionIfLost(ports, stored, origin)));
    if (resumptions.some(Boolean)) return { output: false, ...combine(...resumptions.map((item) => item ?? {})) };
    const result = describeReasons({ ...storedIncident.value, reasons: [reason] });
    const ended = toReasons(unfinished.map(({ value }) => ({ id: value.id, reason: result })));
    const writes = [
      ...unfinished.map((stored) =>
        updateItem(schemas.remediation, stored, {
          ...stored.value,
          status: 'ended',
          outcome: 'failed',
          reason: result,
          endedAt: now,
        }),
      ),
      ...(await withdrawApprovalRequests(store, { tenant, incident, now })),
    ];
    const reasons = ended.length > 0 ? ended : [reason];
    const ending = await buildEnding(store, storedIncident, { status: 'escalated', reasons }, origin);
    return { output: true, ...combine({ writes }, ending) };
  });
  if (isEscalated) await trackTemporaryChanges(store, options, fromStep(by, now));
  return isEscalated;
}
