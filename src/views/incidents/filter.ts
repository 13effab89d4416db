import type { IncidentQuery } from '../../contracts/api/lifecycle.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { hasEnded, type StatusFields } from '../../contracts/incidents/lifecycle.ts';
import { getStatusName } from './lifecycle.ts';
import { describeReasons } from './status-reason.ts';

/** Whether the text contains every word of the query, in any case. */
export function containsWords(text: string, query = ''): boolean {
  const lowercase = text.toLowerCase();
  return query
    .toLowerCase()
    .split(/\s+/)
    .every((word) => lowercase.includes(word));
}

/** Returns the text that a search of the incident list looks at. */
export function getSearchText(incident: Incident): string {
  const { id, title, cluster, namespace, workload, assignee, triage, diagnosis } = incident;
  const cause = diagnosis?.findings[0]?.cause;
  const location = [cluster, namespace, workload].join('/');
  return [
    id,
    title,
    incident.project,
    location,
    describeReasons(incident),
    getStatusName(incident),
    assignee,
    triage?.severity,
    cause?.id,
    cause?.title,
  ].join(' ');
}

/** Whether an incident only records that a user ran a runbook without an alert. */
export const isRequestedRun = ({ alerts, runbook, diagnosis }: Incident): boolean =>
  alerts === 0 && runbook !== undefined && diagnosis === undefined;

/** Whether an incident has the status that a user filters by. */
export const matchesStatus = (incident: StatusFields, status: IncidentQuery['status']) =>
  status === 'active' ? !hasEnded(incident.status) : status === getStatusName(incident);

/** Whether an incident passes every filter of the query. */
export function matchesQuery(incident: Incident, query: IncidentQuery): boolean {
  const { status, severity } = query;
  if (status !== undefined && !matchesStatus(incident, status)) return false;
  if (severity !== undefined && severity !== incident.triage?.severity) return false;
  const fields = ['source', 'project', 'cluster', 'namespace', 'assignee'] as const;
  if (fields.some((field) => query[field] !== undefined && query[field] !== incident[field])) return false;
  return containsWords(getSearchText(incident), query.q);
}
