import type { Alert } from '../../contracts/alerts/alert.ts';
import { addSeconds, type Instant } from '../../contracts/common/time.ts';
import type { AuditEntryDraft } from '../../contracts/incidents/audit-log.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { hasFiringAlerts } from '../../contracts/incidents/incident.ts';
import { isReleaseAlert } from '../../contracts/releases/release.ts';
import { isHealthyAgain } from '../../contracts/remediation/remediation.ts';
import { findOwningProject } from '../../contracts/tenancy/project.ts';
import { getCorrelationScope } from '../alerts/clusters.ts';
import {
  type AlertChange,
  buildAlertWrites,
  buildCorrelationWrite,
  isNewFiring,
  type RoutedAlerts,
  routeAlerts,
} from '../alerts/correlate.ts';
import { computeFingerprint, getCorrelationKey } from '../alerts/fingerprint.ts';
import {
  type AlertDelivery,
  type IncomingAlert,
  type IngestContext,
  type IngestResult,
  markDirty,
  markGuessedAlerts,
  takeAlertBatch,
} from '../alerts/incoming.ts';
import { suppressAlerts } from '../alerts/suppression.ts';
import { requeueWithSeverity } from '../approvals/outbox.ts';
import { listProjects } from '../platform/access/tenancy/projects.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { buildSystemEntry, commitWithDynamicScope } from '../platform/store/commit.ts';
import { deriveId } from '../platform/store/hash.ts';
import { keys } from '../platform/store/keys.ts';
import { queueReconciliation } from '../platform/store/outbox.ts';
import { createItem, type Stored, schemas, updateItem } from '../platform/store/schemas.ts';
import { forgetEscalationReason } from './escalation.ts';
import { raiseSeverity } from './merge.ts';
import { getGroupWaitSeconds } from './status.ts';
import { queueInvestigation } from './transitions.ts';

/** What became of one alert. `ordinal` is its position in the delivery. */
export type IngestedAlert = { ordinal: number; result: IngestResult; incident: string };

/** Limits the work between two calls of the store. */
const alertsPerSlice = 1500;

interface IncidentChange {
  writes: Write[];
  log: AuditEntryDraft[];
}

/**
 * Adds the alerts of a delivery to their incidents, many per transaction. Repeating the call, also after it was
 * interrupted, processes only the alerts that are left. Suppressed alerts are omitted from the result.
 */
export async function ingestAlerts(
  ports: Pick<Ports, 'store' | 'objects' | 'settings'>,
  input: AlertDelivery,
): Promise<IngestedAlert[]> {
  const { tenant, webhook } = input.delivery;
  let raw: Promise<string> | undefined;
  const context: IngestContext = {
    ...input,
    workflow: (await ports.settings.read(tenant, 'workflow')).value,
    flappingWindowSeconds: (await ports.settings.read(tenant, 'suppression')).value.flapping.windowSeconds,
    storePayload() {
      raw ??= input.redactBody().then((bytes) => ports.objects.put(bytes));
      return raw;
    },
  };
  const projects = await listProjects(ports.store, tenant);
  const ingested: IngestedAlert[] = [];
  for (let start = 0; start < input.alerts.length; start += alertsPerSlice) {
    const incoming = input.alerts.slice(start, start + alertsPerSlice).map(
      (alert, index): IncomingAlert => ({
        alert,
        ordinal: start + index,
        hash: computeFingerprint(tenant, webhook, alert),
        idempotencyKey: deriveId(input.deliveryId, start + index),
      }),
    );
    const admitted = await suppressAlerts(ports, input, incoming);
    for (const [key, group] of Map.groupBy(admitted, ({ alert }) =>
      getCorrelationKey(getCorrelationScope(alert), alert, findOwningProject(projects, alert)),
    )) {
      for (let pending = group; pending.length > 0;) {
        const done = await ingestBatch(ports.store, context, key, takeAlertBatch(pending));
        const ordinals = new Set(done.map(({ ordinal }) => ordinal));
        pending = pending.filter(({ ordinal }) => !ordinals.has(ordinal));
        ingested.push(...done);
      }
    }
  }
  return ingested.sort((a, b) => a.ordinal - b.ordinal);
}

/** Commits the alerts of one incident. If two deliveries race for a key, the loser retries and joins the winner. */
function ingestBatch(store: Store, context: IngestContext, key: string, batch: IncomingAlert[]) {
  return commitWithDynamicScope<IngestedAlert[]>(store, async () => {
    const routed = await routeAlerts(store, context, key, batch);
    const { incident, stored, changes } = routed;
    const { writes, log } = stored
      ? await buildIncidentUpdate(store, context, stored, routed)
      : await buildNewIncident(store, context, routed);
    for (const change of changes) writes.push(...(await buildAlertWrites(context, change)));
    return {
      scope: { tenant: context.delivery.tenant, incident },
      change: {
        output: changes.map(({ ordinal, result }) => ({ ordinal, result, incident })),
        writes,
        log: [...buildAlertEntries(context, routed), ...log],
      },
    };
  });
}

const count = (changes: readonly AlertChange[], wanted: IngestResult): number =>
  changes.filter(({ result }) => result === wanted).length;

/** Applies new, refired and resolved alerts to an existing incident. Duplicates do not change it. */
async function buildIncidentUpdate(
  store: Store,
  { now, user, delivery }: IngestContext,
  stored: Stored<Incident>,
  { changes, isKeyMerged }: RoutedAlerts,
): Promise<IncidentChange> {
  const joined = count(changes, 'joined');
  const resolved = count(changes, 'resolved');
  const refired = changes.filter(({ result }) => result === 'refired');
  const hasNewAlerts = joined + refired.length > 0;
  if (!hasNewAlerts && resolved === 0) return { writes: [], log: [] };
  const { title, triage, triagedAlerts } = stored.value;
  const noLongerResolved = refired.filter(({ record }) => record?.value.resolvedAt !== undefined).length;
  // The merge has shown that the alerts of this key have the incident's cause.
  const isNews = refired.length > 0 || (joined > 0 && !isKeyMerged);
  const isGrouped = user === undefined && isGrouping(stored.value, now);
  const next: Incident = {
    ...stored.value,
    ...(isNews && (isGrouped ? { hasGroupedAlerts: true } : { ...markDirty(stored.value), lastAlertAt: now })),
    ...(hasNewAlerts && { resolution: undefined }),
    ...(refired.some(isNewFiring) && !stored.value.flapping && forgetEscalationReason(stored.value)),
    ...(user !== undefined && { hasUserAlerts: true }),
    ...markGuessedAlerts(changes),
    title: refired.find(({ record }) => record?.value.alert.title === title)?.alert.title ?? title,
    triage: updateSeverity(stored.value, changes),
    alerts: stored.value.alerts + joined,
    ...((isGrouped || !isNews) && triagedAlerts !== undefined && { triagedAlerts: triagedAlerts + joined }),
    resolvedAlerts: (stored.value.resolvedAlerts ?? 0) + resolved - noLongerResolved,
    updatedAt: now,
  };
  const writes = [updateItem(schemas.incident, stored, next)];
  if ((isGrouped || !isNews) && next.triage && next.triage.severity !== triage?.severity)
    writes.push(...(await requeueWithSeverity(store, next, next.triage.severity, now)));
  // An alert that was still in the queue when the incident recovered is not a recurrence, unless it had resolved.
  const isRecurrence =
    isHealthyAgain(next.status) && (delivery.receivedAt >= (next.closedAt ?? now) || noLongerResolved > 0);
  const isIdle = next.status === 'escalated' || next.status === 'closed' || isRecurrence;
  const mayOutdatePlans = next.status === 'waiting' && joined > 0 && changes.some(({ alert }) => isReleaseAlert(alert));
  if (!hasFiringAlerts(next) || (isNews && isIdle) || mayOutdatePlans)
    writes.push(await queueReconciliation(store, { tenant: next.tenant, incident: next.id, now }));
  return { writes, log: [] };
}

/** Whether an alert only joins those that opened the incident, so that it does not make a diagnosis or a plan stale. */
function isGrouping(incident: Incident, now: Instant): boolean {
  const { status, remediations } = incident;
  const isUndecided =
    status === 'open' || status === 'waiting' || (status === 'escalated' && remediations.length === 0);
  return isUndecided && getGroupWaitSeconds(incident, now) > 0;
}

/** Triage may not run again before a plan does, and policy must see the severity of the alerts that came since. */
function updateSeverity({ triage, correction }: Incident, changes: readonly AlertChange[]): Incident['triage'] {
  if (correction?.severity) return triage;
  return changes
    .filter(({ result }) => result === 'joined' || result === 'refired')
    .map(({ alert }) => alert.severity)
    .reduce(raiseSeverity, triage);
}

/** Returns the fields that an incident takes from its first alert. */
export function describeIncident(alert: Alert) {
  const { title, source, namespace, resource } = alert;
  return { title, source, namespace, resource, workload: alert.workload ?? alert.service };
}

/** Builds the incident record, its active marker and the outbox row that starts the investigation. */
async function buildNewIncident(store: Store, context: IngestContext, routed: RoutedAlerts): Promise<IncidentChange> {
  const { delivery, now, user, workflow } = context;
  const { tenant } = delivery;
  const { incident: id, changes } = routed;
  const alert = changes.find(({ result }) => result === 'opened')?.alert;
  if (alert === undefined) return { writes: [], log: [] };
  const { cluster } = alert;
  const projects = await listProjects(store, tenant);
  const incident: Incident = {
    ...describeIncident(alert),
    ...markGuessedAlerts(changes),
    id,
    tenant,
    status: 'open',
    reasons: [{ type: 'investigating' }],
    webhook: delivery.webhook,
    cluster,
    project: context.project ?? findOwningProject(projects, { cluster, namespace: alert.namespace }),
    openedAt: now,
    ...(user === undefined &&
      workflow.groupWaitSeconds > 0 && { groupWaitEndsAt: addSeconds(now, workflow.groupWaitSeconds) }),
    updatedAt: now,
    alerts: 1 + count(changes, 'joined'),
    dirty: false,
    remediations: [],
    ...(context.triageOnly && { review: {} }),
  };
  const writes = [
    buildCorrelationWrite(context, routed),
    createItem(schemas.incident, keys.incident(tenant, id), incident),
    createItem(schemas.active, keys.active(tenant, id), { tenant, incident: id, since: now }),
    queueInvestigation(incident),
  ];
  return { writes, log: [] };
}

const loggedResults = [
  ['opened', 'incident_opened'],
  ['joined', 'alert_correlated'],
  ['refired', 'alert_refired'],
  ['resolved', 'alert_resolved'],
  ['stopped', 'alert_stopped'],
  ['noted', 'alert_recovery_reported'],
] as const;

/** Builds one entry per kind of change, so that an alert storm does not flood the timeline and the event stream. */
function buildAlertEntries({ now, user }: IngestContext, { key, changes }: RoutedAlerts): AuditEntryDraft[] {
  return loggedResults.flatMap(([wanted, event]) => {
    const [first, ...others] = changes.filter(({ result }) => result === wanted);
    if (first === undefined) return [];
    const { title, source } = first.alert;
    const entry = buildSystemEntry('open-incident', now, event, first.id, {
      title: others.length === 0 ? title : `${title} and ${others.length} more`,
      source,
      correlationKey: key,
      ...(others.length > 0 && { otherAlerts: others.map(({ id }) => id) }),
    });
    return user === undefined ? entry : { ...entry, actor: { kind: 'user' as const, id: user } };
  });
}
