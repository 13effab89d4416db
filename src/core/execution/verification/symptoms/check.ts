import type { Alert } from '../../../../contracts/alerts/alert.ts';
import { MendgateError } from '../../../../contracts/common/errors.ts';
import { isAwsResource, isKubernetesResource, type Resource } from '../../../../contracts/common/resource.ts';
import { formatDuration, type Instant, secondsBetween } from '../../../../contracts/common/time.ts';
import type { RecoverySettings } from '../../../../contracts/config/settings.ts';
import type { Observation } from '../../../../contracts/diagnosis/observation.ts';
import type { AlertRecord, Incident } from '../../../../contracts/incidents/incident.ts';
import type { Proposal, Verification } from '../../../../contracts/remediation/remediation.ts';
import type { SymptomRecord } from '../../../../contracts/remediation/symptom.ts';
import type { Store } from '../../../platform/ports/storage.ts';
import { incidentPartition, prefixes } from '../../../platform/store/keys.ts';
import { loadItems } from '../../../platform/store/read.ts';
import { schemas } from '../../../platform/store/schemas.ts';
import { listPlanObjects } from '../kubernetes/subjects.ts';
import { listExtraProbes } from '../probes.ts';
import type { CheckContext } from '../verifier.ts';
import { getStabilityWindow } from '../verify.ts';
import { captureSymptoms } from './capture.ts';
import { createSymptomReader } from './evidence.ts';
import { observeDiagnosedError, observeRequests, observeSymptoms, sampleUsage } from './observe.ts';
import { type SymptomCheck, type SymptomStatus, toOpen } from './status.ts';

/** Requests can fail for this long after a rollout, while connections move to the new pods. */
export const warmUpSeconds = 15;

/** Loads the alerts of a plan's incident. */
export const loadAlerts = async (store: Store, { tenant, incident }: Proposal): Promise<AlertRecord[]> =>
  (await loadItems(store, schemas.alert, incidentPartition(tenant, incident), prefixes.alert)).map(
    ({ value }) => value,
  );

/**
 * Records the symptoms just before a plan runs.
 *
 * @returns Undefined if nothing of the incident is in a cluster. Its symptoms are then its alerts, and the probes,
 * metrics or checks of the plan's verifier.
 */
export async function recordSymptoms(context: CheckContext): Promise<SymptomRecord | undefined> {
  const { ports, proposal, now } = context;
  const { plan, cluster, tenant, createdAt } = proposal;
  const records = await loadAlerts(ports.store, proposal);
  const alerts = records.map(({ alert }) => alert);
  const resources = [...listPlanObjects(plan), ...alerts.flatMap(({ resource }) => resource ?? [])];
  const isInCluster = resources.some((item) => item.namespace !== undefined && !isAwsResource(item));
  if (cluster === undefined || !isInCluster) return undefined;
  const [since = createdAt] = records.map(({ alert, receivedAt }) => alert.startedAt ?? receivedAt).sort();
  const { gapFactor } = (await ports.settings.read(tenant, 'recovery')).value;
  // A runbook may be what repairs a cluster that cannot be reached.
  return captureSymptoms(createSymptomReader(context), { plan, alerts, since, now, gapFactor }).catch((error) => {
    if (plan.verification.type === 'kubernetes' || !(error instanceof MendgateError)) throw error;
    return undefined;
  });
}

/** An alert on a pod or a workload can resolve as soon as the pods are replaced, whether or not they work. */
const watchesRequests = ({ resource }: Alert): boolean =>
  resource === undefined || !isKubernetesResource(resource) || /^(?:Service|Ingress|HTTPRoute)$/.test(resource.kind);

/** What the symptoms are checked against. */
interface SymptomScope {
  incident: Incident;
  /** The alerts that report when they resolve. */
  monitors: readonly AlertRecord[];
  settings: RecoverySettings;
  /** Since when the plan's objects have been healthy. */
  stableSince: Instant;
  /** False for an object that another plan is for. */
  isOwn(object: Resource): boolean;
  /** What the diagnosis saw, unless the incident has another fix that may be the one to end it. */
  observations: readonly Observation[];
}

/** Checks the symptoms of an incident while the plan's objects are healthy. */
export async function checkSymptoms(
  context: CheckContext,
  verification: Verification,
  scope: SymptomScope,
): Promise<SymptomCheck> {
  const { incident } = scope;
  const { plan } = context.proposal;
  const needsSymptom = checksOnlyHealth(context.proposal);
  // An alert that has been resolved since before the problem returned does not show it, nor does one without data.
  const current = scope.monitors
    .filter(({ resolvedAt, noData }) => (resolvedAt ? resolvedAt > (incident.recurredAt ?? '') : !noData))
    .filter(({ resolvedAt }) => !needsSymptom || resolvedAt === undefined || resolvedAt >= verification.startedAt);
  // If nothing waits for a firing alert, it cannot confirm a fix that has no other proof.
  const isIgnored = scope.settings.alertResolveSeconds === 0 && current.some(({ resolvedAt }) => !resolvedAt);
  const monitors = isIgnored && (needsSymptom || plan.origin === 'llm') ? [] : current;
  const check = await checkRecorded(context, verification, { ...scope, monitors });
  if (check.isPending) return check;
  const stopped = scope.monitors.filter(({ noData }) => noData);
  const statuses = [...check.statuses, ...assessFlapping(incident, [...monitors, ...stopped], context.now)];
  // A `delayed_failure` is only a period to wait for. Healthy pods have one too.
  const hadSymptom = check.record?.symptoms.some(({ type }) => type !== 'delayed_failure');
  const informative = needsSymptom && !hadSymptom ? statuses.filter(({ is }) => is !== 'ended') : statuses;
  if (monitors.length > 0 || informative.length > 0) return { ...check, statuses };
  if (check.record === undefined && plan.verification.type === 'aws' && plan.origin === 'llm')
    return {
      ...check,
      statuses: [{ is: 'unobservable', message: 'the resource is steady, but no alert reports when it resolves' }],
    };
  if (!needsSymptom) return check;
  const message = 'the changed objects are healthy, but the plan names no cause and no symptom was seen before it ran';
  return { ...check, statuses: [{ is: 'unobservable', message }] };
}

/** Whether a plan's own checks can pass before it runs, because they require only that its targets are healthy. */
function checksOnlyHealth({ submission, plan: { preconditions, verification, runbook } }: Proposal): boolean {
  if (runbook && verification.type === 'aws') return true;
  if (preconditions.length > 0) return false;
  return submission !== undefined || (verification.type === 'runbook' && verification.checks.length === 0);
}

/** A flapping alert also resolves without a fix, so it must stay resolved for longer than it has taken to fire again. */
function assessFlapping(
  { flapping, refiredAt = [] }: Incident,
  monitors: readonly AlertRecord[],
  now: Instant,
): SymptomStatus[] {
  if (!flapping) return [];
  const cycleSeconds = Math.max(0, ...refiredAt.map((at, index) => secondsBetween(refiredAt[index - 1] ?? at, at)));
  const recent = monitors.find(
    ({ noData, resolvedAt = noData?.since }) => resolvedAt && secondsBetween(resolvedAt, now) < cycleSeconds,
  );
  if (recent === undefined) return [];
  return [
    toOpen(
      `the alert "${recent.alert.title}" is flapping, so it must stay resolved for ${formatDuration(cycleSeconds)}`,
    ),
  ];
}

async function checkRecorded(
  context: CheckContext,
  { symptoms: recorded, longestGapSeconds }: Verification,
  { monitors, settings, stableSince, isOwn, observations }: SymptomScope,
): Promise<SymptomCheck> {
  if (recorded === undefined) return { record: undefined, statuses: [] };
  const { now } = context;
  const reader = createSymptomReader(context);
  const record = { ...recorded, symptoms: await sampleUsage(reader, recorded.symptoms, { stableSince, now }) };
  const own = {
    ...record,
    symptoms: record.symptoms.filter(({ object }) => isOwn(object)),
    watched: record.watched.filter(({ object }) => isOwn(object)),
  };
  const stableSeconds = secondsBetween(stableSince, now);

  const requestAlerts = monitors.filter(({ alert }) => watchesRequests(alert));
  const hasProbes = (await listExtraProbes(context)).length > 0;
  const isMonitored = hasProbes || (requestAlerts.length > 0 && requestAlerts.every(({ resolvedAt }) => resolvedAt));
  const timing = { stableSeconds, windowSeconds: settings.stabilityWindowSeconds, gapFactor: settings.gapFactor };
  if (stableSeconds < getStabilityWindow(settings, longestGapSeconds)) {
    const isDue = stableSeconds >= warmUpSeconds && !isMonitored;
    return { record, statuses: isDue ? await observeRequests(reader, own, timing) : [], isPending: true };
  }
  const statuses = await observeSymptoms(reader, own, { timing, isMonitored });
  for (const item of observations)
    if (item.type === 'log' && statuses.every(({ is }) => is === 'ended'))
      statuses.push(...(await observeDiagnosedError(reader, item, timing)));
  // Evidence that contradicts a monitor is enough to withhold the verdict, but not to roll back.
  if (isMonitored)
    return {
      record,
      statuses: statuses.map((item) => (item.is === 'ended' || item.hasStopped ? item : toOpen(item.message))),
    };
  if (statuses.length > 0 || !record.wasHealthy || monitors.length > 0) return { record, statuses };
  const message = 'the pods were ready before the fix too, and no alert, probe, log or metric shows the problem';
  return { record, statuses: [{ is: 'unobservable', message }] };
}
