import type { Alert } from '../../../contracts/alerts/alert.ts';
import { copyAsJson, type Json } from '../../../contracts/common/json.ts';
import { splitFindings } from '../../../contracts/diagnosis/diagnosis.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import type { RunbookMatch } from '../../../contracts/runbooks/definition.ts';
import type { Runbook } from '../../../contracts/runbooks/runbook.ts';
import { matchesWildcard } from '../../alerts/matching.ts';
import { attempt, createResolver, isTrue } from './template.ts';

/** Returns the `alert`, `resource` and `causes` variables. A run without an alert has empty ones. */
export function getIncidentVariables(incident: Incident, alert: Alert | undefined): Record<string, Json> {
  const variables = {
    alert: alert ? { ...alert, name: getAlertName(alert) } : { labels: {} },
    resource: findResource(incident, alert) ?? {},
    causes: listCauses(incident),
  };
  // The round trip drops undefined fields.
  return copyAsJson(variables) as Record<string, Json>;
}

/** An alert often does not state the kind of its workload, but a finding about it does. */
function findResource({ diagnosis }: Incident, alert: Alert | undefined) {
  const resource = alert?.resource;
  if (resource?.kind !== 'Workload') return resource;
  const objects = splitFindings(diagnosis?.findings).flatMap(({ object, affected }) => [...affected, object]);
  return objects.find(({ name, namespace }) => name === resource.name && namespace === resource.namespace) ?? resource;
}

const getAlertName = ({ labels, alarm, title }: Alert): string => labels.alertname ?? alarm?.name ?? title;

/** The finding of an LLM must not select a plan that can be auto-approved. */
const listCauses = ({ diagnosis }: Incident): string[] =>
  splitFindings(diagnosis?.findings)
    .filter(({ origin }) => origin !== 'llm')
    .map(({ cause }) => cause.id);

/** Lists the active runbooks that match, each with its first matching alert. Those with more conditions come first. */
export function matchRunbooks(
  runbooks: readonly Runbook[],
  incident: Incident,
  alerts: readonly Alert[],
): { name: string; alert: Alert; conditions: number }[] {
  const matches = runbooks.flatMap(({ name, active }) => {
    const match = active?.match;
    const alert = match && alerts.find((candidate) => isMatch(match, incident, candidate));
    if (match === undefined || alert === undefined) return [];
    const { labels = {}, ...others } = match;
    return [{ name, alert, conditions: Object.keys(labels).length + Object.keys(others).length }];
  });
  return matches.sort((a, b) => b.conditions - a.conditions);
}

function isMatch(
  { alerts, labels = {}, causes, if: condition }: RunbookMatch,
  incident: Incident,
  alert: Alert,
): boolean {
  const names = [getAlertName(alert), alert.title].map((name) => name.toLowerCase());
  const hasName = (pattern: string) => names.some((name) => matchesWildcard(pattern.toLowerCase(), name));
  const hasLabel = ([name, pattern]: [string, string]) =>
    Object.hasOwn(alert.labels, name) && matchesWildcard(pattern, alert.labels[name] ?? '');
  if (alerts !== undefined && !alerts.some(hasName)) return false;
  if (!Object.entries(labels).every(hasLabel)) return false;
  if (causes !== undefined && !listCauses(incident).some((cause) => causes.includes(cause))) return false;
  if (condition === undefined) return true;
  const result = attempt(() => isTrue(condition, createResolver(getIncidentVariables(incident, alert))));
  return 'value' in result && result.value;
}
