import type { PendingAction } from '../../contracts/api/reviews.ts';
import type { Principal } from '../../contracts/auth/principal.ts';
import type { Instant } from '../../contracts/common/time.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { AnyRequest } from '../../shared/remediation/request.ts';
import { getStatusName } from '../../views/incidents/lifecycle.ts';
import { describeReasons } from '../../views/incidents/status-reason.ts';
import { isOpen } from '../approvals/requests.ts';
import { loadEpisodes } from '../learning/memory.ts';
import { incidentPartition, prefixes } from '../platform/store/keys.ts';
import { listItems } from '../platform/store/read.ts';
import { anyRequest } from '../platform/store/schemas.ts';
import { loadApprovalDetails } from './approval-details.ts';
import type { ViewPorts } from './request-view.ts';

/** Lists what an incident needs from users. The list is derived from its records, so it cannot disagree with them. */
export async function listPendingActions(
  ports: ViewPorts,
  incident: Incident,
  now: Instant,
  viewer: Principal,
): Promise<PendingAction[]> {
  const { store } = ports;
  const { tenant, id, review, triage } = incident;
  const requests = await listItems(store, anyRequest, incidentPartition(tenant, id), prefixes.approvalRequest);
  const actions: PendingAction[] = [];
  if (review !== undefined && triage !== undefined)
    actions.push({ name: 'review_triage', expiresAt: review.expiresAt ?? null, triage });
  for (const { value } of requests) {
    if (!isOpen(value) || value.expiresAt <= now) continue;
    const approvalRequest = await loadApprovalDetails(ports, value, { viewer });
    actions.push({ name: getActionName(value), expiresAt: value.expiresAt, approvalRequest });
  }
  if (getStatusName(incident) === 'escalated')
    actions.push({
      name: 'escalation',
      expiresAt: null,
      reason: describeReasons(incident),
      attempts: await loadEpisodes(store, tenant, id),
    });
  return actions;
}

/** Returns the name by which an open approval request is answered. */
export function getActionName({ confirmation, escalationLevel }: AnyRequest) {
  if (confirmation) return 'confirm_step';
  return escalationLevel ? 'approve_policy' : 'review_resolution';
}
