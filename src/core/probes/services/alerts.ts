import type { Alert } from '../../../contracts/alerts/alert.ts';
import type { ManifestStatus } from '../../../contracts/api/services.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import type { Issue, ProbeReport, ServiceResult } from '../../../contracts/probes/report.ts';
import { FailureLevel, manifestLocationPrefix, type ServiceFailure } from '../../../contracts/probes/schedule.ts';
import { normalizeLine, normalizeText } from '../../../text/text.ts';
import { computeFingerprint } from '../../alerts/fingerprint.ts';
import { queueAlerts } from '../../alerts/incoming.ts';
import { alertLimits } from '../../alerts/normalize.ts';
import { type ProbeCause, probeCauses } from '../../diagnosis/causes/services/causes.ts';
import type { Store } from '../../platform/ports/storage.ts';
import type { Queue } from '../../platform/ports/workflows.ts';
import { keys } from '../../platform/store/keys.ts';
import { loadItem } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import type { ManifestRef, RunRef } from './reports.ts';

/** Recorded in place of a webhook ID. */
const webhook = 'probes';
const causes: Readonly<Record<string, ProbeCause>> = probeCauses;

/** The failures to remember after a run, and the alerts to send. */
export interface FailureUpdate {
  failures: ServiceFailure[];
  alerts: Alert[];
}

/**
 * Decides which alerts fire and resolve. A service alerts once it has been the cause of an issue in `threshold`
 * consecutive runs. Services that are only affected do not alert.
 */
export function trackFailures(
  previous: readonly ServiceFailure[],
  report: ProbeReport,
  threshold: number,
): FailureUpdate {
  const results = new Map(report.services.map((result) => [result.name, result]));
  const recovered = previous.filter((failure) => hasRecovered(failure, results.get(failure.service)));
  const { alerts } = resolveFailures(report.manifest, recovered);
  // A probe that did not run neither confirms nor ends a failure, so the count of its runs is kept.
  const ongoing = previous.filter((failure) =>
    failure.isFiring ? !recovered.includes(failure) : results.get(failure.service)?.status === 'unknown',
  );
  const failures = new Map(ongoing.map((failure) => [getFailureKey(failure), failure]));
  for (const issue of report.issues) {
    const result = results.get(issue.service);
    const failure = result && countFailure(previous, result, report.at);
    if (failure === undefined) continue;
    const isFiring = failure.runs >= threshold || failures.get(getFailureKey(failure))?.isFiring === true;
    failures.set(getFailureKey(failure), { ...failure, isFiring });
    if (isFiring) alerts.unshift(buildFiringAlert(report.manifest, failure, issue));
  }
  return { failures: [...failures.values()], alerts };
}

/** Ends failures, and resolves the alerts of those that were firing. */
export const resolveFailures = (manifest: string, failures: readonly ServiceFailure[]): FailureUpdate => ({
  failures: [],
  alerts: failures.filter(({ isFiring }) => isFiring).map((failure) => buildResolvedAlert(manifest, failure)),
});

const getFailureKey = ({ service, level }: ServiceFailure): string => `${service}/${level}`;

function getLevel({ status, probes }: ServiceResult): FailureLevel | undefined {
  if (status === 'failed') return 'failed';
  const found = probes.flatMap(({ cause }) => cause ?? []);
  if (found.length === 0) return undefined;
  return found.every((cause) => causes[cause]?.isWarning) ? 'warning' : 'degraded';
}

function countFailure(
  previous: readonly ServiceFailure[],
  result: ServiceResult,
  at: Instant,
): ServiceFailure | undefined {
  const level = getLevel(result);
  if (level === undefined) return undefined;
  // A service that alternates between degraded and failed keeps counting.
  const earlier = previous.find(
    (failure) => failure.service === result.name && (failure.level === 'warning') === (level === 'warning'),
  );
  const probeTypes = [...new Set(result.probes.filter(({ cause }) => cause !== undefined).map(({ type }) => type))];
  return {
    service: result.name,
    level,
    probeTypes,
    since: earlier?.since ?? at,
    runs: (earlier?.runs ?? 0) + 1,
    isFiring: false,
  };
}

/** A service that was removed from the manifest has no result. */
function hasRecovered({ level, probeTypes }: ServiceFailure, result: ServiceResult | undefined): boolean {
  if (result === undefined) return true;
  if (result.probes.some(({ type, status }) => status === 'unknown' && probeTypes.includes(type))) return false;
  const current = getLevel(result);
  return current === undefined || FailureLevel.options.indexOf(current) < FailureLevel.options.indexOf(level);
}

const buildResolvedAlert = (manifest: string, failure: ServiceFailure): Alert => ({
  source: 'probe',
  senderId: `${manifest}/${getFailureKey(failure)}`,
  status: 'resolved',
  title: `Probes of ${failure.service}`,
  service: failure.service,
  resource: { kind: 'Application', name: failure.service },
  startedAt: failure.since,
  labels: { manifest, level: failure.level },
});

function buildFiringAlert(
  manifest: string,
  failure: ServiceFailure,
  { service, grouped, cause, evidence, severity }: Issue,
): Alert {
  const subject = grouped.length === 0 ? service : `${service} and ${grouped.length} more`;
  const lines = evidence.map(({ from, message }) => `${from}: ${message}`);
  return {
    ...buildResolvedAlert(manifest, failure),
    status: 'firing',
    severity,
    title: normalizeLine(`${subject}: ${cause.title}`, alertLimits.title),
    description: normalizeText(lines.join('\n'), alertLimits.description),
  };
}

/** Queues alerts like a webhook delivery. `at` is when they were observed. */
export async function sendAlerts(
  queue: Queue,
  { tenant, manifest, run }: RunRef,
  alerts: Alert[],
  at: Instant,
): Promise<void> {
  if (alerts.length === 0) return;
  const cluster = manifestLocationPrefix + manifest;
  // A retried run probes again and can have other alerts.
  await queueAlerts(
    queue,
    { id: run, tenant, webhook, source: 'probe', cluster, receivedAt: at },
    `${run}/${at}`,
    alerts,
  );
}

/** Finds the incident of each firing alert. A silenced alert has none. */
export async function listIncidents(
  store: Store,
  { tenant, manifest }: ManifestRef,
  failures: readonly ServiceFailure[],
): Promise<ManifestStatus['incidents']> {
  const incidents: ManifestStatus['incidents'] = [];
  for (const failure of failures.filter(({ isFiring }) => isFiring)) {
    const hash = computeFingerprint(tenant, webhook, buildResolvedAlert(manifest, failure));
    const known = (await loadItem(store, schemas.fingerprint, keys.fingerprint(tenant, hash)))?.value;
    if (known && known.receivedAt >= failure.since)
      incidents.push({ service: failure.service, incident: known.incident });
  }
  return incidents;
}
