import type { Severity } from '../../contracts/alerts/alert.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Proposal } from '../../contracts/remediation/remediation.ts';
import type { OutboxRow } from '../../contracts/store/items.ts';
import type { AnyRequest } from '../../shared/remediation/request.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { incidentPartition, keys, prefixes } from '../platform/store/keys.ts';
import { loadItem, loadItems } from '../platform/store/read.ts';
import {
  anyRequest,
  createItem,
  deleteItem,
  type Stored,
  schemas,
  updateItem,
  upsertItem,
} from '../platform/store/schemas.ts';
import { deriveApprovalId, deriveCallbackId, deriveNotificationId, isOpen } from './requests.ts';

type ApprovalRef = Pick<AnyRequest, 'tenant' | 'incident' | 'id'>;

const buildNotificationRow = ({ tenant, incident, id }: ApprovalRef, now: string): OutboxRow => ({
  kind: 'notify',
  id: deriveNotificationId(id),
  tenant,
  incident,
  at: now,
  approvalRequest: id,
});

/** Builds the outbox write that emails approvers. Include it in the transaction that opens the request. */
export const queueApprovalEmails = (approvalRequest: ApprovalRef, now: string): Write =>
  createItem(
    schemas.outbox,
    keys.outbox(approvalRequest.tenant, approvalRequest.incident, deriveNotificationId(approvalRequest.id)),
    buildNotificationRow(approvalRequest, now),
  );

/** Builds the outbox write that emails an open request to the approvers who have not received it. */
export async function requeueApprovalEmails(store: Store, request: ApprovalRef, now: string): Promise<Write> {
  const key = keys.outbox(request.tenant, request.incident, deriveNotificationId(request.id));
  return upsertItem(
    schemas.outbox,
    key,
    await loadItem(store, schemas.outbox, key),
    buildNotificationRow(request, now),
  );
}

/** An alert's transaction has room for the writes of this many requests. */
const maxRequeued = 3;

/** Builds the writes that give an incident's open requests a severity, and send them to the channels that it adds. */
export async function requeueWithSeverity(
  store: Store,
  { tenant, id }: Incident,
  severity: Severity,
  now: string,
): Promise<Write[]> {
  const requests = await loadItems(store, anyRequest, incidentPartition(tenant, id), prefixes.approvalRequest);
  const writes: Write[] = [];
  for (const stored of requests.filter(({ value }) => isOpen(value)).slice(0, maxRequeued))
    writes.push(
      updateItem(anyRequest, stored, { ...stored.value, severity }),
      await requeueApprovalEmails(store, stored.value, now),
    );
  return writes;
}

/**
 * Builds the outbox writes for a request that has ended or been renewed. Earlier recipients get the outcome, and new
 * approvers get a renewed request.
 *
 * @returns No writes if no email was ever sent, such as when email is not configured.
 */
export async function queueFollowUpEmails(
  store: Pick<Store, 'get' | 'query'>,
  approvalRequest: ApprovalRef,
  now: string,
  reason: 'ended' | 'renewed',
): Promise<Write[]> {
  const { tenant, incident, id } = approvalRequest;
  const key = keys.outbox(tenant, incident, deriveNotificationId(id));
  const row = await loadItem(store, schemas.outbox, key);
  // The existing row is for a request that has now ended. Replacing it resets the backoff.
  if (row !== undefined)
    return reason === 'ended' ? [updateItem(schemas.outbox, row, buildNotificationRow(approvalRequest, now))] : [];
  const notifications = await store.query({
    pk: incidentPartition(tenant, incident),
    prefix: prefixes.notification(id),
    limit: 1,
  });
  return notifications.items.length > 0
    ? [createItem(schemas.outbox, key, buildNotificationRow(approvalRequest, now))]
    : [];
}

/**
 * Builds the writes that withdraw open approval requests and delete their callbacks after the workflow has ended, so
 * that a plan that cannot run cannot be approved. Covers the whole incident unless `remediation` is set.
 */
export async function withdrawApprovalRequests(
  store: Store,
  { tenant, incident, remediation, now }: { tenant: string; incident: string; remediation?: string; now: string },
): Promise<Write[]> {
  const approvalRequests = await loadItems(
    store,
    anyRequest,
    incidentPartition(tenant, incident),
    prefixes.approvalRequest,
  );
  const open = approvalRequests.filter(
    ({ value }) => !value.acknowledged && (remediation === undefined || value.remediation === remediation),
  );
  const writes = await Promise.all(
    open.map((request) =>
      acknowledgeRequest(
        store,
        request,
        isOpen(request.value) ? { ...request.value, status: 'withdrawn' } : request.value,
        now,
      ),
    ),
  );
  return writes.flat();
}

/** Builds the outbox write that resumes the workflow of a request. It is delivered until the workflow has read the result. */
export async function queueCallback(store: Store, request: ApprovalRef, now: string): Promise<Write> {
  const { tenant, incident, id: approvalRequest } = request;
  const id = deriveCallbackId(approvalRequest);
  const key = keys.outbox(tenant, incident, id);
  const row: OutboxRow = { kind: 'callback', id, tenant, incident, at: now, approvalRequest };
  return upsertItem(schemas.outbox, key, await loadItem(store, schemas.outbox, key), row);
}

/** Builds the writes that end a request whose result the workflow has, so that no callback is needed any more. */
export async function acknowledgeRequest(
  store: Store,
  stored: Stored<AnyRequest>,
  next: AnyRequest,
  now: string,
): Promise<Write[]> {
  const { tenant, incident, id } = stored.value;
  const callback = await loadItem(store, schemas.outbox, keys.outbox(tenant, incident, deriveCallbackId(id)));
  return [
    updateItem(anyRequest, stored, { ...next, acknowledged: true }),
    ...(callback ? [deleteItem(callback)] : []),
    ...(isOpen(stored.value) ? await queueFollowUpEmails(store, stored.value, now, 'ended') : []),
  ];
}

/** Builds the writes that withdraw a proposal's open approval request and wake its workflow, which then ends. */
export async function cancelApprovalRequest(
  store: Store,
  proposal: Proposal,
  reason: string,
  now: string,
): Promise<Write[]> {
  const { tenant, incident } = proposal;
  const approvalRequest = deriveApprovalId(proposal.id);
  const stored = await loadItem(store, anyRequest, keys.approvalRequest(tenant, incident, approvalRequest));
  if (stored?.value.status !== 'pending' && stored?.value.status !== 'info_needed') return [];
  return [
    updateItem(anyRequest, stored, { ...stored.value, status: 'withdrawn', withdrawnBecause: reason }),
    await queueCallback(store, stored.value, now),
    ...(await queueFollowUpEmails(store, stored.value, now, 'ended')),
  ];
}
