import { type Instant, toMillis } from '../../contracts/common/time.ts';
import { type AuditEntry, tenantLogId } from '../../contracts/incidents/audit-log.ts';
import type { SignedHeadRecord } from '../../contracts/store/items.ts';
import { loadBacklog } from '../../core/incidents/backlog.ts';
import { listTenants } from '../../core/platform/access/tenancy/tenants.ts';
import type { Item, Store } from '../../core/platform/ports/storage.ts';
import type { Clock } from '../../core/platform/ports/time.ts';
import { indexes } from '../../core/platform/store/keys.ts';
import { iterateIndex } from '../../core/platform/store/read.ts';
import { anyRequest, parseItem, schemas } from '../../core/platform/store/schemas.ts';
import { isKillSwitchOn } from '../../core/policy/kill-switch.ts';
import type { AnyRequest } from '../../shared/remediation/request.ts';
import { logFailure } from './logger.ts';
import type { Telemetry } from './telemetry.ts';

/** Bounds the reads for one gauge and tenant. */
const maxCountedItems = 10_000;
/** Other details can be long or personal. They stay in the audit log. */
const loggedDetails = ['severity', 'action', 'band', 'verdict', 'outcome', 'reason'];

/** Returns the seconds since a time, or 0 if it is missing or in the future. */
export const getAgeSeconds = (since: Instant | undefined, now: Instant): number =>
  Math.max(0, toMillis(now) - toMillis(since ?? now)) / 1000;

/** Counts and logs committed changes. A conflict or a replayed step commits nothing, so nothing is counted twice. */
export function instrumentStore(store: Store, clock: Clock, telemetry: Telemetry): Store {
  return {
    ...store,
    async write(writes) {
      const items = writes.flatMap((write) => ('put' in write ? [write.put] : []));
      const closing = await findClosingRequests(store, items);
      const result = await store.write(writes);
      if (!result.ok) return result;
      for (const request of closing) recordApprovalResult(telemetry, request, clock.now());
      for (const { type, rev, body } of items) {
        // This process has just built the entry, so it needs no validation.
        if (type === schemas.log.type) recordAuditEntry(telemetry, body as AuditEntry);
        if (type === schemas.signedHead.type) recordRefusedHead(telemetry, body as SignedHeadRecord);
        if (type === schemas.deadLetter.type && rev === 1) telemetry.record('dead_letters_total', {});
      }
      return result;
    },
  };
}

/** Finds the approval requests that these items remove from the index of open requests. */
async function findClosingRequests(store: Store, items: readonly Item[]): Promise<AnyRequest[]> {
  const closing: AnyRequest[] = [];
  for (const item of items) {
    if (
      ![schemas.approvalRequest, schemas.userStepRequest].some(({ type }) => type === item.type) ||
      item.list !== undefined
    )
      continue;
    const previous = await store.get(item);
    if (previous?.list !== undefined) closing.push(parseItem(anyRequest, item).value);
  }
  return closing;
}

function recordApprovalResult({ record }: Telemetry, request: AnyRequest, now: Instant): void {
  const status = request.status === 'expired' ? 'timeout' : request.status;
  const endedAt = now < request.expiresAt ? now : request.expiresAt;
  record('hitl_actions_total', { status });
  record('hitl_action_duration_seconds', { status }, getAgeSeconds(request.openedAt, endedAt));
}

function recordRefusedHead({ record, log }: Telemetry, { tenant, incident, refusal }: SignedHeadRecord): void {
  if (refusal === undefined) return;
  record('audit_heads_refused_total', {});
  log('error', 'An audit log was altered, and is no longer signed', {
    source: 'audit',
    tenant,
    incident,
    reason: refusal.reason,
  });
}

function recordAuditEntry(telemetry: Telemetry, entry: AuditEntry): void {
  const { event, tenant, incident, subject, actor, detail } = entry;
  countEvent(telemetry, entry);
  const details = loggedDetails.filter((name) => typeof detail[name] === 'string');
  telemetry.log('info', event, {
    source: 'audit',
    tenant,
    incident: incident === tenantLogId ? undefined : incident,
    subject,
    actor: actor.id,
    ...Object.fromEntries(details.map((name) => [name, String(detail[name])])),
  });
}

function countEvent({ record }: Telemetry, { event, detail }: AuditEntry): void {
  switch (event) {
    case 'incident_opened':
    case 'incident_escalated':
    case 'incident_closed':
      record('incidents_total', { event: event.replace('incident_', '') });
      break;
    case 'incident_triaged':
      record('triage_requests_total', {});
      break;
    case 'plan_created':
      record('resolution_requests_total', {});
      break;
    case 'policy_evaluated':
      record('policy_decisions_total', { band: String(detail.band), verdict: String(detail.verdict) });
      break;
    case 'authorization_refused':
      record('authorizations_refused_total', {});
      break;
    case 'approval_escalated':
      record('hitl_actions_total', { status: 'timeout' });
      break;
    case 'remediation_closed':
      record('remediations_total', { outcome: String(detail.outcome) });
      break;
    default:
  }
}

/** Counts and logs one failed attempt of a database call. */
export function recordStoreFailure({ record, log }: Telemetry, error: unknown, attempt: number): void {
  record('errors_total', { source: 'store' });
  logFailure(log, 'warn', error, { source: 'store', attempt });
}

/** Sets the gauges from the stored state of all tenants, so they are correct after a restart. */
export async function recordStoredState(
  { record }: Telemetry,
  store: Store,
  primaryTenant: string,
  now: Instant,
): Promise<void> {
  const totals = { pending: 0, active: 0, stopped: 0, delay: 0, circuits: 0, delayed: 0, unreadable: 0 };
  for (const tenant of await listTenants(store, primaryTenant)) {
    totals.pending += await countItems(store, indexes.approvalRequests(tenant));
    totals.active += await countItems(store, indexes.active(tenant));
    totals.stopped += Number(await isKillSwitchOn(store, tenant));
    const backlog = await loadBacklog(store, tenant, now);
    totals.circuits += backlog.openCircuits.length;
    totals.unreadable += backlog.unreadableTargets.length;
    totals.delayed += backlog.delayedInvestigations;
    const [oldest] = (await store.queryIndex({ list: indexes.outbox(tenant), limit: 1 })).items;
    totals.delay = Math.max(totals.delay, getAgeSeconds(oldest && String(oldest.body.at), now));
  }
  record('hitl_actions_pending', {}, totals.pending);
  record('incidents_active', {}, totals.active);
  record('kill_switches_on', {}, totals.stopped);
  record('outbox_delay_seconds', {}, totals.delay);
  record('circuits_open', {}, totals.circuits);
  record('targets_unreadable', {}, totals.unreadable);
  record('investigations_delayed', {}, totals.delayed);
}

async function countItems(store: Store, list: string): Promise<number> {
  let count = 0;
  for await (const _item of iterateIndex(store, { list, limit: 200 })) {
    count += 1;
    if (count === maxCountedItems) break;
  }
  return count;
}
