import { getHostTimeZone } from '../../contracts/common/time-zone.ts';
import type { AuditEntry } from '../../contracts/incidents/audit-log.ts';
import type { Header } from '../../contracts/incidents/header.ts';
import type { IncidentOverview } from '../../contracts/incidents/overview.ts';
import { loadApprovalWithHeader } from '../../core/incidents/approval-details.ts';
import { loadOverview } from '../../core/incidents/details.ts';
import type { ViewPorts } from '../../core/incidents/request-view.ts';
import { keys } from '../../core/platform/store/keys.ts';
import { loadItem } from '../../core/platform/store/read.ts';
import { anyRequest, schemas } from '../../core/platform/store/schemas.ts';
import { sanitizeLine, sanitizeText } from '../../text/text.ts';
import { formatClock, localizeTimes } from '../../views/common/time-zone.ts';
import { getUserTask, userStepHeadings } from '../../views/decision/request.ts';
import { formatEntry, type PlanContext, type Readers } from '../../views/decision/section.ts';
import { formatStep } from '../../views/decision/steps.ts';
import { describeDecision } from '../../views/decision/view.ts';
import { describeHeader, formatContext, formatNow, hasNow, listWhyLines } from '../../views/incidents/header.ts';
import { listProgressSections, shortenIncidentId, withCommandPrefix } from '../../views/incidents/overview.ts';
import { safetyLevelLabels } from '../../views/remediation/safety.ts';

/** What is printed below an event: the plan of a request, or the overview of an incident that has ended. */
interface EventDetails {
  header?: Header;
  request?: PlanContext;
  overview?: IncidentOverview;
}

/** Reads what `formatEvent` prints below an event. Most events have nothing. */
export async function loadEventDetails(ports: ViewPorts, entry: AuditEntry): Promise<EventDetails> {
  const { event, tenant, incident: id, subject } = entry;
  if (event === 'approval_requested') {
    const item = await loadItem(ports.store, anyRequest, keys.approvalRequest(tenant, id, subject));
    const request = item && (await loadApprovalWithHeader(ports, item.value));
    return request ? { header: request.header, request } : {};
  }
  if (!['incident_closed', 'incident_escalated', 'incident_needs_no_action'].includes(event)) return {};
  const incident = await loadItem(ports.store, schemas.incident, keys.incident(tenant, id));
  if (incident === undefined) return {};
  const overview = await loadOverview(ports, incident.value, 'users');
  const header = describeHeader(incident.value, overview);
  if (event !== 'incident_closed') return { header, overview };
  // The request has shown the evidence, and the verification has printed its verdict.
  const done = overview.done.filter((line) => line !== entry.detail.reason);
  return { header: { ...header, evidence: [] }, overview: { ...overview, done } };
}

/**
 * Formats an audit log entry for the server's terminal, with its times in the local time zone.
 *
 * @param command - CLI invocation to use in suggested commands.
 * @returns Undefined for events that are not printed.
 */
export function formatEvent(
  entry: AuditEntry,
  { header, request, overview }: EventDetails,
  command: string,
): string | undefined {
  // Erasure rewrites entries, so they are published again.
  if (entry.erased) return undefined;
  const { detail } = entry;
  const timeZone = getHostTimeZone();
  const localize = (text: string) => localizeTimes(text, timeZone, entry.at);
  const formatLine = (text: string) =>
    `${formatClock(entry.at, timeZone)}  ${shortenIncidentId(entry.incident)}  ${sanitizeLine(localize(text))}`;
  const formatScreen = (heading: string, fallback: unknown, rest: readonly string[]) =>
    [
      formatLine([heading, header?.title ?? fallback].filter(Boolean).join(': ')),
      ...(header ? formatHeader(header, entry.at, localize) : []),
      ...rest,
      '',
    ].join('\n');
  switch (entry.event) {
    case 'incident_opened':
      return formatLine(`alert: ${detail.title ?? detail.reason}`);
    case 'incident_triaged':
      return formatLine(`triaged: ${detail.severity}, ${detail.category}`);
    case 'incident_diagnosed':
      return formatLine(
        `diagnosed: ${Array.isArray(detail.causes) && detail.causes.length > 0 ? detail.causes.join(', ') : detail.health}`,
      );
    case 'incident_merged':
      return entry.incident === detail.source ? formatLine(`merged into ${detail.target}`) : undefined;
    case 'reasoning_applied':
      return formatLine(`${detail.message}`);
    case 'approval_requested': {
      const task = request && getUserTask(request);
      const show = `${command} approvals show ${detail.code}`;
      if (request === undefined)
        return formatScreen('input required', detail.question, formatSection('Review', [show]));
      // As in an email, a command in a log could not be withdrawn.
      const fix = formatFix(request, task ? 'mailbox' : 'users', localize);
      if (task)
        return formatScreen(userStepHeadings[task].toLowerCase(), '', [...fix, ...formatSection('Command', [show])]);
      if (detail.question !== undefined || request.plan.inputs !== undefined)
        return formatScreen('input required', '', [...fix, ...formatSection('Review', [show])]);
      return formatScreen('approval required', '', [
        ...fix,
        ...formatSection('Approve', [`${command} approve ${detail.code}`]),
        ...formatSection('Reject', [`${command} reject ${detail.code}`]),
        ...formatSection('Details', [`${show} --verbose`]),
      ]);
    }
    case 'steps_taken':
      return formatLine(`taken by ${entry.actor.id}`);
    case 'steps_reported':
      return formatLine(`${entry.actor.id} reports having run it`);
    case 'steps_observed':
      return formatLine('a user has made the change');
    case 'plan_invalidated':
      return detail.message === undefined ? undefined : formatLine(`plan dropped: ${detail.message}`);
    case 'decision_made':
      return formatLine(`${detail.skipStep ? 'step skipped' : detail.verdict} by ${entry.actor.id}`);
    case 'approval_expired':
      return formatLine('approval request expired');
    case 'execution_blocked':
    case 'operation_pending':
      return formatLine(`waiting: ${detail.message}`);
    case 'authorization_refused':
      return formatLine(`authorization refused: ${detail.message}`);
    case 'execution_finished':
    case 'execution_stopped':
      return formatLine(`execution ${detail.verdict}: ${detail.message}`);
    case 'verification_completed':
      return formatLine(`${detail.message}`);
    case 'rollback_verified':
      return formatLine(`after the rollback: ${detail.message}`);
    case 'rolled_back':
      return formatLine(`rolled back: ${Array.isArray(detail.message) ? detail.message.join('; ') : ''}`);
    case 'incident_closed':
    case 'incident_needs_no_action':
    case 'incident_escalated': {
      const progress = (overview ? listProgressSections(overview) : []).flatMap(({ label, lines }) =>
        label === 'Commands'
          ? formatSection(
              '',
              lines.map((line) => withCommandPrefix(line, command)),
            )
          : formatSection(label, lines.map(localize)),
      );
      if (entry.event !== 'incident_closed')
        return formatScreen(
          entry.event === 'incident_escalated' ? 'ESCALATED' : 'no action needed',
          detail.reason,
          progress,
        );
      return formatScreen(
        `the incident ${detail.status === 'looks_healthy' ? 'looks healthy' : `is ${detail.status}`}`,
        '',
        progress,
      );
    }
    default:
      return undefined;
  }
}

type Localize = (text: string) => string;

const formatSection = (label: string, lines: readonly string[]): string[] =>
  lines.map((line, index) => `      ${(index === 0 && label ? `${label}:` : '').padEnd(9)} ${sanitizeLine(line)}`);

function formatHeader(header: Header, at: string, localize: Localize): string[] {
  const why = header.why.map((item) => ({ ...item, text: localize(item.text) }));
  const evidence = header.evidence.map((exhibit) => ({ ...exhibit, caption: localize(exhibit.caption) }));
  return [
    ...formatSection('', [formatContext(header)].filter(Boolean)),
    ...formatSection('Now', hasNow(header) ? [localize(formatNow(header, at))] : []),
    ...formatSection('Why', listWhyLines({ why, evidence })),
  ];
}

function formatFix(request: PlanContext, readers: Readers, localize: Localize): string[] {
  const { background, title, level, changes, steps, inputs, notices, runner } = describeDecision(request, readers);
  const toLines = (text: string) => sanitizeText(text).trimEnd().split('\n');
  return [
    ...formatSection('Note', background.flatMap(formatEntry).map(localize)),
    ...formatSection('Fix', [
      `${title} [${safetyLevelLabels[level]}]`,
      ...inputs,
      ...changes.flatMap(({ label, text, isDiff }) =>
        isDiff ? toLines(text) : [`${label}:`, ...toLines(text).map((line) => `> ${line}`)],
      ),
      ...steps.flatMap((step) => {
        const text = !step.isReference && step.runBy === 'mendgate' && (step.command ?? step.template);
        return [formatStep(step, steps), ...(text ? toLines(text).map((line) => `> ${line}`) : [])];
      }),
      ...[...notices, ...runner].flatMap(formatEntry).map(localize),
    ]),
  ];
}
