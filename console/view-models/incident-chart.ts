import { sendsResolveEvent } from '../../src/contracts/alerts/alert.ts';
import type { AlertQuery } from '../../src/contracts/alerts/query.ts';
import type { IncidentDetails } from '../../src/contracts/api/incidents.ts';
import type { ChangeView } from '../../src/contracts/changes/report.ts';
import { compareByTime, toMillis } from '../../src/contracts/common/time.ts';
import type { MetricChart } from '../../src/contracts/diagnosis/impact.ts';
import type { AuditEntry } from '../../src/contracts/incidents/audit-log.ts';

/** An event on the time axis of a chart. */
export interface Mark {
  type: 'change' | 'attempt' | 'rollback' | 'fired' | 'ended';
  title: string;
  /** In epoch seconds, like the samples. */
  time: number;
}

type Samples = MetricChart['series'][number]['samples'];

/** An earlier event would leave too little of the axis to the symptom. */
const leadSeconds = 3600;
/** Changes that are this close together are marked as one release. */
const releaseSeconds = 30;
const maxMarksPerType = 4;
/** About the time between two samples. */
const sampleSeconds = 15;

const toSeconds = (at: string): number => toMillis(at) / 1000;

/** Returns what the alerts' own queries returned at the last diagnosis. */
export const listAlertQueries = ({ evidence }: Pick<IncidentDetails, 'evidence'>): AlertQuery[] =>
  evidence.toSorted(compareByTime).at(-1)?.alertQueries ?? [];

/** Converts the result of an alert's query. Returns undefined if it has no samples. */
export function toQueryChart({ title, result }: AlertQuery): MetricChart | undefined {
  if (!result?.series.some(({ values }) => values.length > 0)) return undefined;
  const threshold = result.rule.measures[0]?.threshold;
  // A line chart does not show a single sample, such as that of a pod that has just started.
  const widen = (samples: Samples): Samples =>
    samples.length === 1 && samples[0] ? [[samples[0][0] - sampleSeconds, samples[0][1]], ...samples] : samples;
  return {
    title: result.alarm ?? title,
    unit: result.unit ?? '',
    series: result.series.map(({ labels, values }) => ({
      name: Object.values(labels).join(', ') || 'Value',
      samples: widen(values),
    })),
    reference: threshold && { name: `Alerts at ${threshold.operator}`, value: threshold.value },
  };
}

const isFiringAfter: Partial<Record<AuditEntry['event'], boolean>> = {
  alert_refired: true,
  alert_resolved: false,
  alert_stopped: false,
};

/**
 * Returns the number of firing alerts at each time that it changed. An alert's record has only its latest state, so the
 * earlier ones come from the log. Alerts whose end is never reported are left out.
 */
function countFiringAlerts(records: IncidentDetails['alerts'], log: readonly AuditEntry[]): Samples {
  const alerts = records.filter(({ alert }) => sendsResolveEvent(alert));
  const known = new Set<unknown>(alerts.map(({ id }) => id));
  const events = [
    ...alerts.flatMap(({ id, alert: { startedAt }, receivedAt, resolvedAt, noData }) => {
      const end = resolvedAt ?? noData?.since;
      const at = startedAt !== undefined && startedAt < receivedAt ? startedAt : receivedAt;
      return [{ id, at, isFiring: true }, ...(end ? [{ id, at: end, isFiring: false }] : [])];
    }),
    ...log.flatMap(({ event, at, subject, detail }) => {
      const isFiring = isFiringAfter[event];
      const ids = [subject, detail.otherAlerts].flat().filter((id) => known.has(id));
      return isFiring === undefined ? [] : ids.map((id) => ({ id, at, isFiring }));
    }),
  ];
  const firing = new Set<unknown>();
  const counts = new Map<number, number>();
  for (const { id, at, isFiring } of events.sort(compareByTime)) {
    firing[isFiring ? 'add' : 'delete'](id);
    counts.set(toSeconds(at), firing.size);
  }
  return [...counts].filter(([, count], index, all) => count !== all[index - 1]?.[1]);
}

/** Marks when each plan, and its rollback, last changed something. */
function markAttempts({ proposals, remediations, operations }: IncidentDetails): Mark[] {
  const changed = operations.filter(({ outcome }) => ['done', 'already_done', 'failed', 'unknown'].includes(outcome));
  const marks = proposals.flatMap(({ id, plan, remediation }) =>
    (['forward', 'rollback'] as const).flatMap((direction): Mark[] => {
      // A final step, such as one that closes a ticket, is not part of the fix.
      const own = changed.filter(
        (item) => item.proposal === id && item.direction === direction && item.step < plan.steps.length,
      );
      if (own.length === 0) return [];
      const time = Math.max(...own.map(({ startedAt, completedAt = startedAt }) => toSeconds(completedAt)));
      const isUndo = remediations.some((item) => item.id === remediation && item.source.type === 'undo');
      if (direction === 'rollback') return [{ type: 'rollback', title: 'Rolled back', time }];
      return [{ type: isUndo ? 'rollback' : 'attempt', title: plan.title, time }];
    }),
  );
  let number = 0;
  return marks
    .sort((a, b) => a.time - b.time)
    .map((mark) => (mark.type === 'attempt' ? { ...mark, title: `Attempt ${++number}: ${mark.title}` } : mark));
}

/** A later diagnosis also finds the changes that the attempts made. Those are marked already. */
function markChanges({ changes, operations }: IncidentDetails, from: number): Mark[] {
  const releases: { first: ChangeView; time: number; others: number }[] = [];
  // The report has the changes that findings name first.
  for (const change of changes?.items ?? []) {
    const time = toSeconds(change.at);
    // The API server records whole seconds.
    const isOwn = operations.some(
      ({ startedAt, completedAt = startedAt }) =>
        time >= toSeconds(startedAt) - 1 && toSeconds(change.notBefore ?? change.at) <= toSeconds(completedAt) + 1,
    );
    if (time < from || isOwn) continue;
    const release = releases.find((other) => Math.abs(other.time - time) <= releaseSeconds);
    if (release) release.others += 1;
    else releases.push({ first: change, time, others: 0 });
  }
  return releases.slice(0, maxMarksPerType).map(({ first: { notBefore, object, revision }, time, others }) => {
    const what = `${object.kind} ${object.name}${revision ? ` (${revision})` : ''}${others > 0 ? ` and ${others} more` : ''}`;
    return { type: 'change', title: `${notBefore ? 'Noticed a change' : 'Change'} to ${what}`, time };
  });
}

const markAlerts = (counts: Samples): Mark[] =>
  counts.flatMap(([time, count], index): Mark[] => {
    if (count === 0) return [{ type: 'ended', title: 'Alert ended', time }];
    return counts[index - 1]?.[1] ? [] : [{ type: 'fired', title: 'Alert fired', time }];
  });

/**
 * Builds the picture of an incident: its symptom over time, with changes and attempts marked. Without a metric, the
 * symptom is the number of firing alerts.
 *
 * @returns Undefined if nothing was measured, and the alerts neither came and went nor changed after an attempt.
 */
export function buildIncidentChart(
  details: IncidentDetails,
  log: readonly AuditEntry[],
  now: string,
): { chart: MetricChart; marks: Mark[] } | undefined {
  const counts = countFiringAlerts(details.alerts, log);
  const { query, chart } = details.reading ?? {};
  const metric = query ? toQueryChart(query) : chart;
  const times = (metric?.series.flatMap(({ samples }) => samples) ?? counts).map(([time]) => time);
  if (times.length === 0) return undefined;
  const from = Math.min(...times) - leadSeconds;
  // An attempt is marked once the metric has been read after it.
  const until = metric ? Math.max(...times) : Number.POSITIVE_INFINITY;
  const marks = [
    ...markChanges(details, from),
    ...markAttempts(details)
      .filter(({ time }) => time <= until)
      .slice(-2 * maxMarksPerType),
    ...(metric ? markAlerts(counts).slice(-maxMarksPerType) : []),
  ]
    .filter(({ time }) => time >= from)
    .sort((a, b) => a.time - b.time);
  if (metric) return { chart: metric, marks };
  const attempt = marks.find(({ type }) => type === 'attempt');
  const showsEffect = attempt !== undefined && counts.some(([time]) => time >= attempt.time);
  if (!showsEffect && counts.length < 3) return undefined;

  const steps = counts.flatMap(
    ([time, count], index): Samples => [
      [time, counts[index - 1]?.[1] ?? 0],
      [time, count],
    ],
  );
  const end = Math.max(toSeconds(details.incident.closedAt ?? now), ...times);
  // Without some time before it, the first step would be at the edge.
  const first = Math.min(...times, ...marks.map(({ time }) => time));
  const samples: Samples = [[first - (end - first) / 5, 0], ...steps, [end, counts.at(-1)?.[1] ?? 0]];
  return { chart: { title: 'Firing alerts', unit: '', series: [{ name: 'Firing alerts', samples }] }, marks };
}
