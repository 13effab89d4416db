import type { IncidentDurations } from '../../../contracts/api/analytics.ts';
import type { IncidentDetails } from '../../../contracts/api/incidents.ts';
import { type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import type { AuditEntry, EventName } from '../../../contracts/incidents/audit-log.ts';
import { hasEnded } from '../../../contracts/incidents/lifecycle.ts';
import { hasFailed, hasWorked } from '../../../contracts/learning/episode.ts';
import { getOrigin } from '../../../contracts/remediation/plan.ts';
import { isHealthyAgain } from '../../../contracts/remediation/remediation.ts';
import { isSuggested } from '../../../contracts/remediation/step.ts';
import { normalizeLine, sanitizeText, truncateText } from '../../../text/text.ts';
import { formatAwsLocation, formatResource } from '../../../views/common/resource.ts';
import { describeRunners } from '../../../views/decision/runners.ts';
import { formatCitedLine } from '../../../views/diagnosis/evidence.ts';
import { endsWithVerdict, getEventTitle } from '../../../views/incidents/events.ts';
import { getFixNote } from '../../../views/incidents/fix-report.ts';
import { attemptLabels, findStatusLabel, getStatusName, incidentLabels } from '../../../views/incidents/lifecycle.ts';
import { formatIncidentTitle } from '../../../views/incidents/overview.ts';
import { formatRate, formatSeconds } from '../../../views/learning/format.ts';
import { opinionLabel } from '../../../views/llm/opinion.ts';
import { listMeasurementRows } from '../../../views/remediation/measurement-rows.ts';
import { getFixTitle } from '../fix-title.ts';
import { getCauseTitle } from './titles.ts';

const maxListItems = 20;
const maxTimelineRows = 200;
const maxDiffLength = 8000;

const milestones: ReadonlySet<EventName> = new Set([
  'incident_opened',
  'incident_merged',
  'incident_split',
  'incident_diagnosed',
  'incident_acknowledged',
  'incident_assigned',
  'comment_added',
  'plan_created',
  'plan_withdrawn',
  'plan_invalidated',
  'decision_made',
  'approval_expired',
  'steps_taken',
  'steps_reported',
  'fix_reported',
  'manual_fix_recorded',
  'steps_observed',
  'execution_started',
  'execution_stopped',
  'verification_completed',
  'rollback_verified',
  'rolled_back',
  'closing_deferred',
  'flapping_detected',
  'investigation_restarted',
  'incident_escalated',
  'incident_needs_no_action',
  'incident_reopened',
  'incident_closed',
]);

/** Measures the time from the first alert to the first occurrence of each milestone, and to the final recovery. */
export function measureDurations({ incident, alerts }: IncidentDetails, log: readonly AuditEntry[]): IncidentDurations {
  // Alerts that were merged in can be older than the incident.
  const receivedAt = alerts.reduce(
    (first, alert) => (secondsBetween(alert.receivedAt, first) > 0 ? alert.receivedAt : first),
    incident.openedAt,
  );
  const until = (at: Instant | undefined) => (at === undefined ? null : Math.max(0, secondsBetween(receivedAt, at)));
  const untilEvent = (name: EventName) => until(log.find(({ event }) => event === name)?.at);
  const hasRecovered =
    isHealthyAgain(incident.status) || (incident.status === 'closed' && incident.closedAs === 'resolved');
  return {
    receivedAt,
    triageSeconds: untilEvent('incident_triaged'),
    diagnosisSeconds: untilEvent('incident_diagnosed'),
    proposalSeconds: untilEvent('plan_created'),
    acceptanceSeconds: untilEvent('execution_started'),
    recoverySeconds: hasRecovered ? until(incident.closedAt) : null,
  };
}

/** Drafts a postmortem in Markdown. It states only what was recorded, and marks the rest for the author. */
export function draftPostmortem(details: IncidentDetails, log: readonly AuditEntry[]): string {
  const { incident } = details;
  const isOver = hasEnded(incident.status);
  const sections = {
    Summary: describeSummary(details, measureDurations(details, log)),
    Impact: describeImpact(details),
    'Root cause': describeCauses(details),
    Remediation: describePlans(details),
    'Timeline (UTC)': describeTimeline(details, log),
    'Lessons learned': describeLessons(details),
    'Action items': [formatList(listActionItems(details), '- [ ]')],
  };
  const blocks = [
    `# Postmortem: ${escapeText(formatIncidentTitle(incident))}`,
    `> Draft from the record of incident ${incident.id}.${isOver ? '' : ' **The incident is not resolved.**'}`,
    ...Object.entries(sections).flatMap(([title, content]) => [`## ${title}`, ...content]),
  ];
  return `${blocks.filter(Boolean).join('\n\n')}\n`;
}

/** Alerts and logs are untrusted: their text must not add images, HTML, headings or table cells. */
const escapeText = (text: string): string => normalizeLine(text, 4000).replace(/[\\`*_[\]<>|~&]|^[#+=-]/g, '\\$&');

function formatList(items: readonly string[], marker = '-'): string {
  const unique = [...new Set(items)];
  const omitted = unique.length > maxListItems ? [`and ${unique.length - maxListItems} more`] : [];
  return [...unique.slice(0, maxListItems), ...omitted].map((item) => `${marker} ${escapeText(item)}`).join('\n');
}

function formatTable(head: readonly string[], rows: readonly string[][]): string {
  const lines = [head, head.map(() => '---'), ...rows.map((row) => row.map(escapeText))];
  return lines.map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}

function formatDiff(diff: string): string {
  const text = sanitizeText(truncateText(diff, maxDiffLength)).trimEnd();
  const longestRun = Math.max(2, ...(text.match(/`+/g) ?? []).map(({ length }) => length));
  const fence = '`'.repeat(longestRun + 1);
  return text && `${fence}diff\n${text}\n${fence}`;
}

const formatTime = (at: Instant): string => at.slice(0, 19).replace('T', ' ');

function describeSummary({ incident, summary }: IncidentDetails, durations: IncidentDurations): string[] {
  // The verdict on a fix is stated once, with its plan.
  const reason = isHealthyAgain(incident.status) ? '' : ` (${incident.reason})`;
  const end = incident.status === 'looks_healthy' ? 'To looking healthy' : 'To recovery';
  const { triageSeconds, diagnosisSeconds, proposalSeconds, acceptanceSeconds, recoverySeconds } = durations;
  return [
    summary ? `${escapeText(summary.text)} _(${opinionLabel})_` : '',
    formatList([
      `Status: ${incidentLabels[getStatusName(incident)].name}${reason}`,
      `Severity: ${incident.correction?.severity ?? incident.triage?.severity ?? 'not triaged'}`,
      `Location: ${formatAwsLocation(incident.resource) ?? (incident.cluster ? `cluster ${incident.cluster}` : 'outside Kubernetes, or unknown')}`,
      `First alert: ${formatTime(durations.receivedAt)} UTC, from ${incident.source}`,
    ]),
    formatTable(
      ['Time to triage', 'To diagnosis', 'To first plan', 'To execution', end],
      [[triageSeconds, diagnosisSeconds, proposalSeconds, acceptanceSeconds, recoverySeconds].map(formatSeconds)],
    ),
  ];
}

function describeImpact(details: IncidentDetails): string[] {
  const { findings, alerts } = details;
  const resources = findings.flatMap(({ analysis, affected = [] }) => [analysis.object, ...affected]);
  return [
    formatList([
      ...listMeasuredFailures(details),
      ...resources.map((resource) => `Affected: ${formatResource(resource)}`),
      ...alerts.map(({ alert }) => `Alert: ${alert.title}`),
    ]),
    '_To complete: the effect on users and on service level objectives._',
  ];
}

/** Lists what failed before the first fix. If no fix has run, that is what the latest reading shows. */
function listMeasuredFailures({ verifications = {}, reading }: IncidentDetails): string[] {
  const [first] = Object.values(verifications).sort((a, b) => secondsBetween(b.startedAt, a.startedAt));
  if (first === undefined) return reading?.text ? [`Measured at ${formatTime(reading.at)} UTC: ${reading.text}`] : [];
  // The alerts and the cause have their own entries.
  const indicators = first.indicators.filter(({ kind }) => kind !== 'alert' && kind !== 'cause');
  return listMeasurementRows({ ...first, indicators })
    .filter(({ before, mark }) => before.is === 'bad' && mark !== 'control')
    .map(({ name, before }) => `${name}, before the first fix: ${before.text}`);
}

function describeCauses({ incident, findings }: IncidentDetails): string[] {
  // A later investigation of the recovered system finds nothing, but the stored findings remain.
  const latest = incident.diagnosis?.findings ?? [];
  const stored = findings.map(({ analysis }) => ({ ...analysis, origin: getOrigin(analysis) }));
  // A model has seen the findings of the rules, and has either confirmed or refuted them.
  const reviewed = stored.filter(({ origin }) => origin === 'llm');
  const causes = [latest, reviewed].find(({ length }) => length > 0) ?? stored;
  const correction = incident.correction?.likelyCause;
  return [
    correction ? `According to a responder: ${escapeText(correction)}` : '',
    causes.length === 0 ? 'Mendgate did not identify a cause.' : '',
    ...causes
      .slice(0, maxListItems)
      .flatMap(({ cause, object, confidence, evidence, origin }) => [
        `### ${escapeText(cause.title)}${origin === 'llm' ? ` (${opinionLabel})` : ''}`,
        `${escapeText(formatResource(object))}, confidence ${formatRate(confidence)}.`,
        formatList(evidence.map((line) => `${formatCitedLine(line)} (${line.from})`)),
      ]),
  ];
}

function describePlans({ proposals, operations, episodes = [] }: IncidentDetails): string[] {
  const plans = proposals.toSorted((a, b) => secondsBetween(b.createdAt, a.createdAt) || a.attempt - b.attempt);
  const blocks = plans.flatMap(({ id, plan, status }, index) => {
    const episode = episodes.find((item) => item.id === id);
    const note = getFixNote(plan);
    const outcome = episode ? [`Outcome: ${attemptLabels[episode.outcome].name} (${episode.observation.message})`] : [];
    const own = operations.filter(({ proposal }) => proposal === id);
    const progress = describeRunners(plan, own) ?? (isSuggested(plan) ? `suggested, not run (${status})` : status);
    return [
      `### Plan ${index + 1}: ${escapeText(plan.title)}`,
      formatList([`Status: ${progress}`, ...(note ? [`Note: ${note}`] : []), ...outcome]),
      formatDiff(plan.diff),
    ];
  });
  return blocks.length > 0 ? blocks : ['No fix was proposed.'];
}

/** The audit log records a cause as its ID, followed by its object. */
const nameCause = (entry: unknown): string =>
  typeof entry === 'string' ? entry.replace(/^(\S+) (.+)$/, (_, id, object) => `${getCauseTitle(id)} (${object})`) : '';

function describeTimeline({ proposals, approvalRequests }: IncidentDetails, log: readonly AuditEntry[]): string[] {
  const rows = log.flatMap((entry) => {
    const { at, event, actor, subject, detail } = entry;
    if (!milestones.has(event)) return [];
    const title = getEventTitle(
      entry,
      approvalRequests.some(({ id, userSteps }) => id === subject && userSteps),
    );
    const { causes, action, assignee, status } = detail;
    // The plan's section has the text of its verdict, which also ends an incident that has recovered.
    const isVerdict = event === 'verification_completed' || endsWithVerdict(entry);
    const { reason, message } = isVerdict ? { reason: findStatusLabel(status)?.name, message: undefined } : detail;
    const plan =
      typeof action === 'string' && (proposals.find(({ id }) => id === subject)?.plan.title ?? getFixTitle(action));
    const facts = [[causes].flat().map(nameCause), detail.title ?? plan, assignee, reason, message].flat();
    const text = facts.filter((fact) => typeof fact === 'string' && fact !== '').join('; ');
    return [[formatTime(at), actor.kind === 'user' ? `${title} (${actor.id})` : title, text]];
  });
  const omitted = rows.length - maxTimelineRows;
  if (omitted > 0) rows.splice(maxTimelineRows / 2, omitted, ['', `${omitted} events omitted`, 'See the audit log.']);
  return [formatTable(['Time', 'Event', 'Details'], rows)];
}

const describeLessons = ({ episodes = [] }: IncidentDetails): string[] => [
  formatList(episodes.flatMap(({ reflection }) => reflection?.insights ?? [])),
  '_To complete: contributing factors, what went well and what did not._',
];

function listActionItems({ incident, episodes = [] }: IncidentDetails): string[] {
  const gaps = incident.diagnosis?.evidenceGaps ?? [];
  const items = episodes.flatMap(({ outcome, fix, recurrence, observation }) => [
    hasWorked({ outcome }) && `Make sure that the next deployment keeps this change: ${fix.title}`,
    outcome === 'mitigated' && `Remove the cause, and then review this mitigation: ${fix.title}`,
    outcome === 'unknown' && `Check whether this change worked: ${fix.title}`,
    hasFailed({ outcome }) && `Review why this change did not solve the problem: ${fix.title}`,
    recurrence !== undefined && `Find out why the problem returned in incident ${recurrence.incident}`,
    ...observation.anomalies.map((anomaly) => `Investigate: ${anomaly}`),
  ]);
  return [
    ...items.filter((item) => item !== false),
    ...gaps.map(({ source, reason }) => `Close the evidence gap in ${source}: ${reason}`),
    'Decide how to prevent this or detect it sooner, and name an owner',
  ];
}
