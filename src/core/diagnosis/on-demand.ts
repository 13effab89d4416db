// What the CLI and the API share, to diagnose a cluster for alerts without opening an incident.

import type { Alert } from '../../contracts/alerts/alert.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { ClusterStateRecord } from '../../contracts/diagnosis/cluster-state.ts';
import { isUncollected } from '../../contracts/diagnosis/evidence.ts';
import { addPeriod, sanitizeLine } from '../../text/text.ts';
import { formatResource } from '../../views/common/resource.ts';
import { describeGap } from '../../views/diagnosis/gaps.ts';
import { toKubernetesResource } from '../alerts/load-balancers.ts';
import { type RawDelivery, redactAlert, validateDelivery } from '../alerts/parse-delivery.ts';
import { collectClusterState } from './collect/collect.ts';
import { addPathEvidence, findRequestPath } from './collect/path-evidence.ts';
import { diagnose } from './diagnose.ts';
import type { DiagnosisResult } from './result.ts';
import { addAlertingPodLogs, hasLogStore } from './stored-logs/read.ts';
import { listAlertingPods } from './stored-logs/requests.ts';
import { getAlertResource, type ObservedAlert, type Symptoms } from './symptoms.ts';

/** An alert of a payload that a user supplied. */
export type SuppliedAlert = Alert & { isResolved: boolean };

/**
 * Reads the alerts of a JSON webhook payload, redacted.
 *
 * @throws MendgateError `InvalidInput` or `TooLarge` if it cannot be parsed, or has no alert that names a resource.
 */
export function parseSuppliedAlerts(payload: Omit<RawDelivery, 'contentType'>): SuppliedAlert[] {
  const { alerts, ignored } = validateDelivery({ ...payload, contentType: 'application/json' });
  if (alerts.length === 0)
    throw new MendgateError(
      'InvalidInput',
      `the payload has no alert${ignored[0] ? ` (ignored ${ignored[0].item}: ${ignored[0].reason})` : ''}`,
      `Supply the body of a webhook request that ${payload.source} sends when an alert fires.`,
    );
  if (!alerts.some(getAlertResource))
    throw new MendgateError(
      'InvalidInput',
      'no alert in the payload names a resource to examine',
      'Add the labels namespace and workload to it. `mendgate alerts parse` shows how it is read.',
    );
  return alerts.map(redactAlert).map((alert) => {
    // AWS is not read, so a load balancer can lead to a cluster only by its generated name.
    const backend = alert.resource && toKubernetesResource(alert.resource);
    return { ...alert, ...(backend && { resource: backend }), isResolved: alert.status === 'resolved' };
  });
}

/** Without a requested namespace, the scope is that of an incident: the alerts' namespace, or else the whole cluster. */
export function narrowToAlerts<S extends { namespace?: string | undefined }>(
  scope: S,
  alerts: readonly Alert[] = [],
): S {
  const [namespace, ...others] = new Set(alerts.map((alert) => alert.namespace));
  const isAboutMachine = alerts.some(({ resource }) => resource?.kind === 'Node' || resource?.kind === 'Host');
  const isNarrow = namespace !== undefined && others.length === 0 && !isAboutMachine;
  return isNarrow && scope.namespace === undefined ? { ...scope, namespace } : scope;
}

/** Collects a cluster's state and, as for an incident, what follows from firing alerts. */
export async function collectForAlerts(
  options: Parameters<typeof collectClusterState>[0],
  alerts: readonly (ObservedAlert & Pick<Alert, 'labels'>)[] = [],
): Promise<ClusterStateRecord> {
  const alerting = alerts.flatMap((alert) => getAlertResource(alert) ?? []);
  const collected = await collectClusterState({ ...options, alerting });
  const path = findRequestPath(collected, { alerts });
  const record = path ? await addPathEvidence({ ...options, isAwaited: true }, collected, path) : collected;
  if (!hasLogStore(options.cluster.evidenceSources)) return record;
  return addAlertingPodLogs(options, record, listAlertingPods(alerts.filter(({ isResolved }) => !isResolved)));
}

/** Diagnoses a record. The result is not healthy while an alert is firing, even if no cause is found. */
export function diagnoseOnDemand(record: ClusterStateRecord, symptoms: Symptoms): DiagnosisResult {
  const result = diagnose(record, symptoms);
  return symptoms.alerts?.some(({ isResolved }) => !isResolved) ? { ...result, healthy: false } : result;
}

/**
 * Checks that the evidence has something that the alerts are about.
 *
 * @param where - Names the snapshot or cluster in the error.
 * @throws MendgateError `InvalidInput` if it has none of their resources, and no finding says why.
 */
export function assertAlertsLocated(
  record: ClusterStateRecord,
  result: DiagnosisResult,
  alerts: readonly Alert[],
  where: string,
): void {
  // If pods could not be listed, the alerts may be right. The evidence gaps then say what to fix.
  const hasFailedList = record.reads.some(
    ({ query, result: read }) =>
      query.verb === 'list' && query.kind === 'Pod' && read.is === 'unknown' && !isUncollected(read),
  );
  if (hasFailedList) return;
  const missing = new Set(result.unlocated.map(formatResource));
  const named = alerts.flatMap((alert) => getAlertResource(alert) ?? []).map(formatResource);
  if (result.findings.length > 0 || named.length === 0 || named.some((name) => !missing.has(name))) return;
  const names = [...missing].slice(0, 5).join(', ');
  const gaps = result.evidenceGaps.slice(0, 2).map((gap) => ` Evidence gap: ${addPeriod(describeGap(gap))}`);
  throw new MendgateError(
    'InvalidInput',
    sanitizeLine(`the alerts name nothing that was found in ${where}: ${names}`),
    sanitizeLine(`Check that they are about this cluster and namespace.${gaps.join('')}`),
  );
}
