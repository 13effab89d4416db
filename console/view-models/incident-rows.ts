import { Alert, Severity } from '../../src/contracts/alerts/alert.ts';
import type { Incident } from '../../src/contracts/incidents/incident.ts';
import { hasEnded, type IncidentStatus, StatusName } from '../../src/contracts/incidents/lifecycle.ts';
import { formatLocation } from '../../src/views/aws/resources.ts';
import { getSearchText, isRequestedRun, matchesStatus } from '../../src/views/incidents/filter.ts';
import { formatIncidentTitle } from '../../src/views/incidents/overview.ts';
import { describeReasons } from '../../src/views/incidents/status-reason.ts';
import { getUrgencyKey, rankSeverity } from '../../src/views/incidents/urgency.ts';
import { opinionLabel } from '../../src/views/llm/opinion.ts';
import { toDisplayLine } from './text.ts';

/** The fields whose values are not known in advance, and that a filter matches exactly. */
export const filterFields = ['cluster', 'namespace', 'assignee'] as const;
type FilterFields = Pick<Incident, (typeof filterFields)[number]>;

/** The fields that the incident list needs. Kept small so that 10,000 rows fit in a few megabytes. */
export interface IncidentRow {
  id: string;
  title: string;
  status: IncidentStatus;
  isMitigated?: Incident['isMitigated'];
  waitEndsAt?: Incident['waitEndsAt'];
  needsNoAction?: Incident['needsNoAction'];
  severity: Severity | undefined;
  location: string;
  cluster: string;
  /** The alert's title once the cause has replaced it, and until then the reason for the status. */
  subtitle: string;
  /** Whether a user ran a runbook without an alert. */
  isRun: boolean;
  openedAt: string;
  updatedAt: string;
  alerts: number;
  source: Incident['source'];
  /** The values that the list can be filtered by, as the API has them. */
  fields: FilterFields;
  /** Lowercase text that the search matches against. */
  searchText: string;
}

/** Converts an incident to a sanitized list row. */
export function toIncidentRow(incident: Incident): IncidentRow {
  const location = toDisplayLine(
    [incident.namespace, incident.workload].filter(Boolean).join('/') ||
      incident.resource?.name ||
      (incident.cluster ?? '-'),
    120,
  );
  const finding = incident.diagnosis?.findings[0];
  return {
    id: incident.id,
    title: toDisplayLine(formatIncidentTitle(incident), 200),
    status: incident.status,
    isMitigated: incident.isMitigated,
    waitEndsAt: incident.waitEndsAt,
    needsNoAction: incident.needsNoAction,
    severity: incident.triage?.severity,
    location,
    cluster: toDisplayLine(formatLocation(incident) ?? 'No cluster', 80),
    subtitle: toDisplayLine(
      finding ? `${finding.origin === 'llm' ? `${opinionLabel} · ` : ''}${incident.title}` : describeReasons(incident),
      200,
    ),
    isRun: isRequestedRun(incident),
    openedAt: incident.openedAt,
    updatedAt: incident.updatedAt,
    alerts: incident.alerts,
    source: incident.source,
    fields: { cluster: incident.cluster, namespace: incident.namespace, assignee: incident.assignee },
    searchText: getSearchText(incident).toLowerCase(),
  };
}

/** The rows loaded so far. `cursor` is undefined before the first page and null after the last. */
export interface LoadedIncidents {
  rows: ReadonlyMap<string, IncidentRow>;
  cursor: string | null | undefined;
}
export const emptyIncidentList: LoadedIncidents = { rows: new Map(), cursor: undefined };

/**
 * Merges a page into the loaded rows, keeping the newest version of each incident.
 *
 * @returns The same object if nothing changed, which avoids sorting the list again.
 */
export function mergePage(
  loaded: LoadedIncidents,
  rows: readonly IncidentRow[],
  cursor?: string | null,
): LoadedIncidents {
  const changed = rows.filter((row) => {
    const existing = loaded.rows.get(row.id);
    return (
      existing === undefined ||
      existing.updatedAt < row.updatedAt ||
      (existing.updatedAt === row.updatedAt && hasChanged(existing, row))
    );
  });
  const nextCursor = cursor === undefined ? loaded.cursor : cursor;
  if (changed.length === 0 && nextCursor === loaded.cursor) return loaded;
  if (changed.length === 0) return { rows: loaded.rows, cursor: nextCursor };
  const merged = new Map(loaded.rows);
  for (const row of changed) merged.set(row.id, row);
  return { rows: merged, cursor: nextCursor };
}

const hasChanged = (a: IncidentRow, b: IncidentRow): boolean => a.searchText !== b.searchText || a.alerts !== b.alerts;

export const sortOrders = ['priority', 'newest', 'oldest', 'severity', 'updated'] as const;
/** A sort order for the incident list. */
export type SortOrder = (typeof sortOrders)[number];
/** Criteria for the incident list. `active` matches incidents that have not ended. */
export interface Filter extends FilterFields {
  text: string;
  status: StatusName | 'all' | 'active';
  severity: Severity | 'all';
  source?: Incident['source'] | undefined;
}
export const noFilter: Filter = { text: '', status: 'all', severity: 'all' };
/** Whether any filter criterion is set. */
export const isFiltering = (filter: Filter): boolean =>
  Object.keys(toSearchParams({ ...filter, text: filter.text.trim() }, 'priority')).length > 0;

const compareNewest = (a: IncidentRow, b: IncidentRow): number => (a.id < b.id ? 1 : a.id > b.id ? -1 : 0);
/** Ended incidents come last, in the order in which their pages arrive. */
function compareUrgency(a: IncidentRow, b: IncidentRow): number {
  const [aHasEnded, bHasEnded] = [hasEnded(a.status), hasEnded(b.status)];
  if (aHasEnded || bHasEnded) return Number(aHasEnded) - Number(bHasEnded) || compareNewest(a, b);
  return getUrgencyKey(a, a.severity) < getUrgencyKey(b, b.severity) ? -1 : 1;
}
const comparators: Readonly<Record<SortOrder, (a: IncidentRow, b: IncidentRow) => number>> = {
  priority: compareUrgency,
  newest: compareNewest,
  oldest: (a, b) => compareNewest(b, a),
  severity: (a, b) => rankSeverity(a.severity) - rankSeverity(b.severity) || compareNewest(a, b),
  updated: (a, b) => (a.updatedAt < b.updatedAt ? 1 : a.updatedAt > b.updatedAt ? -1 : compareNewest(a, b)),
};

/**
 * Filters and sorts rows. A row must contain every search term. Without a filter, runs on request are left out, unless
 * they are escalated.
 */
export function selectRows(rows: Iterable<IncidentRow>, filter: Filter, sorting: SortOrder): IncidentRow[] {
  const terms = filter.text.toLowerCase().split(/\s+/).filter(Boolean);
  const matches: IncidentRow[] = [];
  const hidesRuns = !isFiltering(filter);
  for (const row of rows) {
    if (hidesRuns && row.isRun && row.status !== 'escalated') continue;
    if (filter.source !== undefined && row.source !== filter.source) continue;
    if (filterFields.some((name) => filter[name] !== undefined && row.fields[name] !== filter[name])) continue;
    if (filter.severity !== 'all' && row.severity !== filter.severity) continue;
    if (filter.status !== 'all' && !matchesStatus(row, filter.status)) continue;
    if (terms.every((word) => row.searchText.includes(word))) matches.push(row);
  }
  return matches.sort(comparators[sorting]);
}

const pickFields = (get: (name: keyof FilterFields) => string | null | undefined): Record<string, string> =>
  Object.fromEntries(filterFields.map((name) => [name, get(name) ?? '']).filter(([, value]) => value !== ''));

/** Parses the filter from URL parameters, ignoring invalid values. */
export function parseFilter(params: URLSearchParams): Filter {
  const status = params.get('status');
  return {
    text: (params.get('q') ?? '').slice(0, 200),
    status: status === 'active' ? status : (StatusName.safeParse(status).data ?? noFilter.status),
    severity: Severity.safeParse(params.get('severity')).data ?? noFilter.severity,
    source: Alert.shape.source.safeParse(params.get('source')).data,
    ...pickFields((name) => params.get(name)),
  };
}

/** Parses the sort order from URL parameters. Defaults to `priority`. */
export const parseSortOrder = (params: URLSearchParams): SortOrder =>
  sortOrders.find((sorting) => sorting === params.get('sort')) ?? 'priority';

/** Converts a filter and sort order to URL parameters, omitting defaults. */
export function toSearchParams(filter: Filter, sorting: SortOrder): Record<string, string> {
  return {
    ...(filter.text !== '' && { q: filter.text }),
    ...(filter.status !== 'all' && { status: filter.status }),
    ...(filter.severity !== 'all' && { severity: filter.severity }),
    ...(filter.source && { source: filter.source }),
    ...pickFields((name) => filter[name]),
    ...(sorting !== 'priority' && { sort: sorting }),
  };
}
