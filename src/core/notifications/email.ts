import escapeHtml from 'escape-html';
import type { ApprovalDetails } from '../../contracts/api/approvals.ts';
import type { User } from '../../contracts/auth/user.ts';
import { formatLocation } from '../../contracts/aws/resources.ts';
import type { ChangeReport } from '../../contracts/changes/report.ts';
import { summarizeChanges } from '../../contracts/changes/sentence.ts';
import { formatAwsLocation } from '../../contracts/common/resource.ts';
import { sanitizeLine, truncateText } from '../../contracts/common/text.ts';
import { formatUtcMinute } from '../../contracts/common/time.ts';
import { blockPlaceholders, type IncidentEmailEvent } from '../../contracts/config/email-templates.ts';
import { formatCitedLine } from '../../contracts/diagnosis/evidence.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import {
  formatWhy,
  getEventHeading,
  type IncidentOverview,
  listExternalLinks,
  listOverviewSections,
} from '../../contracts/incidents/overview.ts';
import { formatCitation } from '../../contracts/knowledge/citation.ts';
import {
  describePlan,
  getPlanRisk,
  type Notice,
  type PlanContext,
  type PlanDescription,
} from '../../contracts/remediation/description.ts';
import { describeDryRun } from '../../contracts/remediation/dry-run.ts';
import { getAnswer } from '../../contracts/remediation/remediation.ts';
import { redactText } from '../platform/common/redaction.ts';
import templates from './email-templates.json' with { type: 'json' };

/** An email with plain-text and HTML bodies. */
export interface RenderedEmail {
  subject: string;
  text: string;
  html: string;
}

/** A template with its variables and the content of its `{evidence}` and `{link}` blocks. */
export interface RenderOptions {
  language: string;
  subject: string;
  paragraphs: readonly string[];
  variables: Readonly<Record<string, string>>;
  evidence?: readonly string[];
  changes?: ChangeReport | undefined;
  /** Shown before the first block. A custom template must not be able to omit them. */
  notices?: readonly Notice[];
  facts?: readonly string[];
  overview?: IncidentOverview;
  steps?: readonly string[];
  diff?: readonly string[];
  link?: { url: string; label: string };
}

const maxSubjectLength = 200;
/** The label that a line of a template starts with, such as `Why:`. */
const leadingLabel = /^[\p{L} ]{1,30}:(?= |$)/u;
/** Precedes the summary of an incident's changes. */
export const changesLabel = 'What changed';

/** Renders a template as plain text and HTML. Variables and evidence are untrusted and are sanitized here. */
function renderEmail(options: RenderOptions): RenderedEmail {
  const variables = Object.fromEntries(Object.entries(options.variables).map(([name, text]) => [name, sanitize(text)]));
  const fill = (template: string, encode: (text: string) => string): string =>
    template
      .split(/(\{[^{}]*\})/)
      .map((piece) => (/^\{.*\}$/.test(piece) ? encode(variables[piece.slice(1, -1)] ?? '') : encode(piece)))
      .join('');
  const evidence = (options.evidence ?? []).map((line) => sanitize(line));
  const lines = new Map([
    ['{facts}', options.facts?.map(sanitize)],
    ['{steps}', options.steps?.map(sanitize)],
  ]);
  const { link } = options;
  const diff = (options.diff ?? [])
    .map((line) => line.replace(/^([-+]? *)(.*)/s, (_, indent, rest) => indent + sanitize(rest)))
    .join('\n');
  const changes = options.changes ? summarizeChanges(options.changes).map(sanitize) : [];
  const overview = options.overview && renderOverview(options.overview);
  const paragraphs = options.paragraphs
    .filter((paragraph) => paragraph !== '{diff}' || diff !== '')
    .filter((paragraph) => paragraph !== '{changes}' || changes.length > 0);
  const notices = (options.notices ?? []).map((notice) => ({ ...notice, text: sanitizeLong(notice.text) }));
  const firstBlock = Math.max(
    0,
    paragraphs.findIndex((paragraph) => blockPlaceholders.includes(paragraph)),
  );
  const text = paragraphs.map((paragraph) => {
    if (paragraph === '{overview}') return overview?.text;
    if (paragraph === '{diff}') return diff;
    if (paragraph === '{evidence}') return formatTextList(evidence);
    if (paragraph === '{changes}') return `${changesLabel}:\n${formatTextList(changes)}`;
    if (lines.has(paragraph)) return lines.get(paragraph)?.join('\n');
    if (paragraph === '{link}') return link?.url ?? '';
    return fill(paragraph, identity);
  });
  const html = paragraphs.map((paragraph) => {
    if (paragraph === '{overview}') return overview?.html;
    if (paragraph === '{diff}') return `<pre style="white-space:pre-wrap;font-size:13px">${escapeHtml(diff)}</pre>`;
    if (paragraph === '{evidence}') return formatHtmlList(evidence);
    if (paragraph === '{changes}') return `<p><b>${changesLabel}:</b></p>${formatHtmlList(changes)}`;
    if (lines.has(paragraph)) return `<p>${lines.get(paragraph)?.map(escapeHtml).join('<br>')}</p>`;
    if (paragraph === '{link}')
      return link
        ? `<p><a href="${escapeHtml(link.url)}" style="${buttonStyle}">${escapeHtml(link.label)}</a></p>`
        : '';
    const rows = paragraph.split('\n').map((row) => {
      const label = leadingLabel.exec(row)?.[0] ?? '';
      return (label && `<b>${escapeHtml(label)}</b>`) + fill(row.slice(label.length), escapeHtml);
    });
    return `<p>${rows.join('<br>')}</p>`;
  });
  text.splice(firstBlock, 0, ...notices.map((notice) => `${notice.title}: ${notice.text}`));
  html.splice(
    firstBlock,
    0,
    ...notices.map(
      (notice) => `<p style="${getNoticeStyle(notice)}"><b>${notice.title}</b><br>${escapeHtml(notice.text)}</p>`,
    ),
  );
  return {
    subject: truncateText(fill(options.subject, identity), maxSubjectLength),
    text: `${text.join('\n\n')}\n`,
    html: wrapHtmlDocument(options.language, html.join('\n')),
  };
}

function renderOverview(overview: IncidentOverview): { text: string; html: string } {
  const sections = listOverviewSections(overview).map(({ label, lines }) => ({
    label,
    lines: lines.map(sanitizeLong),
  }));
  const links = listExternalLinks(overview);
  const text = [
    ...sections.map(({ label, lines }) =>
      lines.length > 1 ? `${label}:\n  ${lines.join('\n  ')}` : `${label}: ${lines[0]}`,
    ),
    ...links.map(({ label, url }) => `${label}: ${url}`),
  ];
  const html = [
    ...sections.map(({ label, lines }) => `<b>${label}</b><br>${lines.map((line) => escapeHtml(line)).join('<br>')}`),
    ...links.map(({ label, url }) => `<a href="${escapeHtml(url)}">${escapeHtml(label)}</a>`),
  ];
  return { text: text.join('\n\n'), html: html.map((item) => `<p>${item}</p>`).join('\n') };
}

/** The length at which `sanitizeLong` cuts a text. */
export const maxLongLength = 2000;

/** Like `sanitize`, for a warning or a line of an overview, which can have several sentences. */
export const sanitizeLong = (text: string): string =>
  defang(truncateText(redactText(sanitizeLine(text)), maxLongLength));

/** Flattens, redacts and truncates text, and defangs URLs so that email clients do not link them. */
export const sanitize = (text: string): string => defang(truncateText(redactText(sanitizeLine(text)), 400));

function defang(text: string): string {
  return text
    .replace(/\b([a-z][a-z0-9+.-]*):\/\//gi, '$1[:]//')
    .replace(/\b(mailto):/gi, '$1[:]')
    .replace(/\b(www)\./gi, '$1[.]');
}

const formatTextList = (lines: readonly string[]): string => lines.map((line) => `- ${line}`).join('\n');
const formatHtmlList = (lines: readonly string[]): string =>
  `<ul>${lines.map((line) => `<li>${escapeHtml(line)}</li>`).join('')}</ul>`;

const identity = (text: string): string => text;

/** Sized for touch screens and legible in light and dark mode. */
const buttonStyle =
  'display:inline-block;padding:12px 24px;border-radius:20px;background:#0972d3;color:#ffffff;font-weight:bold;text-decoration:none';

const getNoticeStyle = ({ level }: Notice): string =>
  `padding-left:12px;border-left:4px solid ${level === 'info' ? '#0972d3' : '#d97706'}`;

const wrapHtmlDocument = (language: string, body: string): string =>
  `<!doctype html>
<html lang="${language}"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width"><meta name="color-scheme" content="light dark"></head>
<body style="font:16px/1.5 sans-serif;max-width:40em;margin:0 auto;padding:16px;overflow-wrap:anywhere">
${body}
</body></html>
`;

/** The data used to render request and outcome emails. */
export interface ApprovalEmailContext {
  user: Pick<User, 'name'>;
  incident: Pick<Incident, 'id' | 'title' | 'triage'>;
  overview: Pick<IncidentOverview, 'title' | 'what' | 'why' | 'isFromLlm'>;
  approvalRequest: PlanContext &
    Pick<ApprovalDetails, 'code' | 'expiresAt' | 'keepsChanges' | 'skipsStep' | 'citations'>;
  changes?: ChangeReport | undefined;
}

/** Keeps the email readable on a phone. The decision page shows all evidence. */
const maxEvidenceLines = 6;
const maxDiffLines = 40;

function excerptChanges({ changes }: PlanDescription): string[] {
  const lines = changes.flatMap(({ text }) => text.split('\n')).filter((line) => line.trim() !== '');
  const omitted = lines.length - maxDiffLines;
  return omitted > 0 ? [...lines.slice(0, maxDiffLines), `… (+${omitted})`] : lines;
}

/**
 * Renders the email that requests a decision.
 *
 * @param url - The decision page URL with the recipient's signed link.
 */
export function renderRequestEmail(context: ApprovalEmailContext, url: string): RenderedEmail {
  const { approvalRequest } = context;
  const { evidence } = approvalRequest.plan;
  const template = approvalRequest.confirmation === undefined ? templates.request : templates.confirmation;
  const omitted = evidence.length - maxEvidenceLines;
  // The output of a command can have a customer's data, so it stays out of mailboxes.
  const description = describePlan({ ...approvalRequest, previousOutput: undefined });
  return renderEmail({
    language: templates.language,
    subject: template.subject,
    paragraphs: template.paragraphs,
    variables: buildTemplateVariables(context),
    notices: description.notices,
    evidence: [
      ...evidence.slice(0, maxEvidenceLines).map((line) => `${line.from}: ${formatCitedLine(line)}`),
      ...(omitted > 0 ? [`… (+${omitted})`] : []),
      ...(approvalRequest.citations ?? []).map(formatCitation),
    ],
    facts: [
      [`Risk: ${getPlanRisk(approvalRequest.plan)}`, description.confidence].filter(Boolean).join(', '),
      ...description.facts.map(({ label, text }) => `${label}: ${text}`),
      ...(approvalRequest.dryRun ? [`Dry run: ${describeDryRun(approvalRequest.dryRun).summary}`] : []),
    ],
    steps: description.steps,
    changes: context.changes,
    diff: excerptChanges(description),
    link: { url, label: template.link },
  });
}

/** The final status of an approval request. */
export type ApprovalOutcome = keyof typeof templates.ended.outcomes;

/** Renders the email that reports a request's outcome. `result.by` is the deciding user, if any. */
export function renderOutcomeEmail(
  context: ApprovalEmailContext,
  result: { outcome: ApprovalOutcome; by: string; at: string },
): RenderedEmail {
  const { confirmation, keepsChanges, skipsStep } = context.approvalRequest;
  const choice = confirmation && getAnswer(confirmation, { status: result.outcome, keepsChanges, skipsStep }).label;
  const hasChoice = choice !== undefined && result.outcome !== 'withdrawn';
  const outcome = (hasChoice ? templates.confirmation.outcome : templates.ended.outcomes[result.outcome])
    .replaceAll('{choice}', () => choice ?? '')
    .replaceAll('{at}', formatUtcMinute(result.at))
    .replaceAll('{by}', () => result.by);
  return renderEmail({
    language: templates.language,
    subject: templates.ended.subject,
    paragraphs: templates.ended.paragraphs,
    variables: { ...buildTemplateVariables(context), outcome },
  });
}

/** Renders the email about a change to an incident. It has no link if the server's URL is unknown. */
export function renderIncidentEmail(
  { user, incident, overview }: Pick<ApprovalEmailContext, 'user'> & { incident: Incident; overview: IncidentOverview },
  { event, message, pullRequest }: { event: IncidentEmailEvent; message: string; pullRequest?: string | undefined },
  siteUrl: string | undefined,
): RenderedEmail {
  const { subject, paragraphs, events, link } = templates.incident;
  return renderEmail({
    language: templates.language,
    subject,
    paragraphs: paragraphs
      .map((paragraph) => (paragraph === '{evidence}' || paragraph === '{changes}' ? '{overview}' : paragraph))
      .filter((paragraph, index, all) => paragraph !== '{overview}' || all.indexOf(paragraph) === index)
      .filter((paragraph) => paragraph !== '{reason}' || message !== ''),
    variables: {
      ...buildCommonVariables({ user, incident, overview }),
      event: getEventHeading(events, event, overview) ?? event,
      location:
        [formatLocation(incident), incident.namespace, incident.workload].filter(Boolean).join('/') ||
        (incident.resource?.name ?? 'an unknown location'),
      reason: message,
    },
    overview,
    ...(siteUrl && { link: { url: `${siteUrl.replace(/\/$/, '')}/incidents/${incident.id}`, label: link } }),
    ...(pullRequest && { link: { url: pullRequest, label: templates.incident.pullRequestLink } }),
  });
}

const buildCommonVariables = ({
  user,
  incident,
  overview,
}: Pick<ApprovalEmailContext, 'user' | 'incident' | 'overview'>) => ({
  name: user.name,
  incident: incident.id,
  severity: incident.triage?.severity ?? 'not triaged',
  alert: incident.title,
  // The rest of the subject must fit after it.
  title: truncateText(overview.title, maxSubjectLength / 2),
  what: overview.what,
  why: formatWhy(overview),
});

function buildTemplateVariables(context: ApprovalEmailContext): Record<string, string> {
  const { approvalRequest } = context;
  const { plan } = approvalRequest;
  const { location } = describePlan(approvalRequest);
  const { kind, name, container } = plan.target;
  return {
    ...buildCommonVariables(context),
    location: [location, plan.target.namespace].filter(Boolean).join('/') || 'an unknown location',
    cluster: formatAwsLocation(plan.target) ?? approvalRequest.cluster ?? '-',
    namespace: plan.target.namespace ?? '-',
    object: `${kind} ${name}${container === undefined ? '' : ` (${container})`}`,
    cause: plan.rootCause,
    plan: plan.title,
    risk: getPlanRisk(plan),
    confidence: `${Math.round(plan.confidence * 100)}%`,
    expires: formatUtcMinute(approvalRequest.expiresAt),
    question: approvalRequest.confirmation?.message ?? '',
    default: approvalRequest.confirmation?.expired.label ?? '',
    code: approvalRequest.code,
  };
}
