import type { Alert, Severity } from '../../../contracts/alerts/alert.ts';
import type { TriageSettings } from '../../../contracts/config/settings.ts';
import type { IncidentCategory, Triage } from '../../../contracts/incidents/incident.ts';
import { explainGuess } from '../../../shared/alerts/mappings.ts';
import { foldTitle, formatCount, truncateText } from '../../../text/text.ts';
import { type CategorySource, categorizeAlerts } from './category.ts';

/** In hundredths, to avoid floating-point error. The total is deliberately below 100. */
const points = { base: 30, severity: 15, namespace: 15, subject: 15, description: 5 } as const;
const categoryPoints: Readonly<Record<CategorySource, number>> = { title: 15, label: 10, description: 5, none: 0 };

/** Scores how complete the alerts' information is, from 0.30 to 0.95. It is not the probability of a cause. */
function scoreConfidence(alerts: readonly Alert[], from: CategorySource): number {
  if (alerts.length === 0) return 0;
  const hasField = (getField: (alert: Alert) => unknown) => alerts.some((alert) => getField(alert) !== undefined);
  const sum =
    points.base +
    categoryPoints[from] +
    (hasField((alert) => alert.severity) ? points.severity : 0) +
    (hasField((alert) => alert.namespace) ? points.namespace : 0) +
    (hasField((alert) => alert.workload ?? alert.service) ? points.subject : 0) +
    (hasField((alert) => alert.description) ? points.description : 0);
  return sum / 100;
}

/** Whether an incident needs investigation, with the reasons. */
export interface Actionability {
  actionable: boolean;
  reasons: string[];
  /** Alerts that are firing and not ignored. */
  active: Alert[];
}

/** Determines whether the alerts need investigation. Defaults to yes, because an investigation is read-only. */
function assessActionability(alerts: readonly Alert[], ignoredTitles: readonly string[]): Actionability {
  const ignored = new Set(ignoredTitles.map(foldTitle).filter((word) => word !== ''));
  // Titles are compared in full, so that "Watchdog" does not match "KernelWatchdogTimeout".
  const isIgnored = (alert: Alert) => ignored.has(foldTitle(alert.title));
  const firing = alerts.filter((alert) => alert.status === 'firing');
  const active = firing.filter((alert) => !isIgnored(alert));
  const resolved = alerts.length - firing.length;
  const names = [...new Set(firing.filter(isIgnored).map((alert) => alert.title))].sort();
  const nameList = truncateText(names.join(', '), 300);

  if (alerts.length === 0)
    return { actionable: true, active, reasons: ['no alerts are recorded, so a problem cannot be ruled out'] };
  const reasons: string[] = [];
  if (active.length > 0) reasons.push(`${formatCount(active.length, 'alert')} firing`);
  if (names.length > 0) reasons.push(`ignored by the triage settings: ${nameList}`);
  if (resolved > 0) reasons.push(firing.length === 0 ? 'all alerts have resolved' : `${resolved} already resolved`);
  const guess = active.find((alert) => alert.guess)?.guess;
  if (guess) reasons.push(explainGuess(guess));
  return { actionable: active.length > 0, active, reasons };
}

/** Summarizes which alerts are firing, how many and where. */
function summarizeAlerts(alerts: readonly Alert[], activeCount: number): string {
  const counts = new Map<string, number>();
  for (const { title } of alerts) counts.set(title, (counts.get(title) ?? 0) + 1);
  const kinds = [...counts].sort(([a, x], [b, y]) => y - x || (a < b ? -1 : 1));
  const listed = kinds.map(([title, count]) => (count === 1 ? title : `${title} (${count})`)).join(', ');
  const locations = [...new Set(alerts.map(formatLocation).filter((location) => location !== ''))].sort();
  const where =
    locations.length === 0 ? '' : ` in ${locations.slice(0, 3).join(', ')}${formatRemainder(locations.length - 3)}`;
  const headline = activeCount === 0 ? 'No active alerts' : `${formatCount(activeCount, 'alert')} firing`;
  const description = alerts.find((alert) => alert.description !== undefined)?.description;
  return [`${headline}${where}${listed === '' ? '' : `: ${listed}`}.`, description?.replaceAll('\n', ' ') ?? '']
    .join(' ')
    .trim();
}

/** Quotes the alert's description as a preliminary cause. The diagnosis determines the root cause. */
function describeLikelyCause(alerts: readonly Alert[], isActionable: boolean): string {
  if (!isActionable) return 'No problem detected. See the triage reasons.';
  const primary = alerts.find((alert) => alert.description !== undefined) ?? alerts[0];
  if (primary === undefined) return 'Unknown: no alerts are recorded.';
  const description = primary.description?.replaceAll('\n', ' ');
  return description === undefined
    ? `Not yet known. The alert is ${primary.title}.`
    : `${primary.title} reports: ${description}`;
}

const formatLocation = (alert: Alert): string =>
  [alert.cluster, alert.namespace, alert.workload ?? alert.service].filter((part) => part !== undefined).join('/');

const formatRemainder = (count: number): string => (count > 0 ? ` and ${count} more` : '');

const severityRanks: Readonly<Record<Severity, number>> = { low: 0, medium: 1, high: 2, critical: 3 };
const maxServices = 50;

/**
 * Determines severity, category and actionability from rules, without an LLM or cluster access. Missing information
 * lowers the confidence.
 */
export function triageAlerts(alerts: readonly Alert[], settings: TriageSettings): Triage {
  const { actionable, reasons, active } = assessActionability(alerts, settings.ignoredAlerts);
  // Use resolved and ignored alerts only if there are no active ones.
  const ranked = sortBySeverity(active.length > 0 ? active : alerts);
  const severity = getSeverity(ranked[0]);
  const { category, from } = categorizeAlerts(ranked, settings.categories);
  return {
    severity,
    category,
    confidence: scoreConfidence(ranked, from),
    summary: truncateText(summarizeAlerts(ranked, active.length), settings.maxSummaryLength),
    likelyCause: truncateText(describeLikelyCause(ranked, actionable), settings.maxLikelyCauseLength),
    affectedServices: listAffectedServices(ranked),
    recommendedActions: actionable ? recommendNextSteps(category, ranked) : [],
    actionable,
    reasons,
  };
}

/** Defaults to medium, so that the alert is neither overlooked nor treated as urgent. */
const getSeverity = (alert: Alert | undefined): Severity => alert?.severity ?? 'medium';

/** Sorts highest severity first, keeping the order of ties. */
const sortBySeverity = (alerts: readonly Alert[]): Alert[] =>
  alerts.toSorted((a, b) => severityRanks[getSeverity(b)] - severityRanks[getSeverity(a)]);

function listAffectedServices(alerts: readonly Alert[]): string[] {
  const names = alerts.map((alert) => alert.service ?? alert.workload).filter((name) => name !== undefined);
  return [...new Set(names)].sort().slice(0, maxServices);
}

/** Read-only investigation steps by category. Changes are proposed only through plans. */
const advice: Readonly<Record<IncidentCategory, readonly string[]>> = {
  application: [
    'Check the pods of {target} for restarts, last state and exit code',
    'Read the previous container logs of {target}',
    'Check the last rollout of {target} for image, environment or limit changes',
  ],
  infrastructure: [
    'Check the node conditions for readiness and resource pressure',
    'Check for evicted or unschedulable pods',
    'Check free space on persistent volumes',
  ],
  network: [
    'Check whether {target} has ready endpoints',
    'Check DNS resolution and network policies for {target}',
    'Compare the latency and error rate of {target} with its dependencies',
  ],
  database: [
    "Check the database's connections, locks and storage",
    'Identify the services that are blocked on the database',
    'Check the last schema change, failover or backup',
  ],
  security: [
    'Review the audit log around the time of the alert',
    'Check that the referenced certificates and keys are valid',
    'Notify the security team before making changes',
  ],
  other: ['Open the alert in the monitoring system', 'Check for changes to {target} shortly before the alert fired'],
};
const defaultTarget = 'the affected service';

/** Returns the first investigation steps for a category, naming the affected workload if it is known. */
function recommendNextSteps(category: IncidentCategory, alerts: readonly Alert[]): string[] {
  const named = alerts.find((alert) => (alert.workload ?? alert.service) !== undefined);
  const name = named?.workload ?? named?.service;
  const target =
    name === undefined ? defaultTarget : named?.namespace === undefined ? name : `${named.namespace}/${name}`;
  // Use a replacer function, because a replacement string would expand `$&` in the name.
  return advice[category].map((text) => text.replaceAll('{target}', () => target)).slice(0, 10);
}
