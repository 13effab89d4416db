import escapeHtml from 'escape-html';
import type { ApprovalDetails } from '../../contracts/api/approvals.ts';
import type { User } from '../../contracts/auth/user.ts';
import { formatLocation } from '../../contracts/aws/resources.ts';
import type { ChangeReport } from '../../contracts/changes/report.ts';
import { summarizeChanges } from '../../contracts/changes/sentence.ts';
import { toSentence, truncateText } from '../../contracts/common/text.ts';
import { formatUtcMinute } from '../../contracts/common/time.ts';
import type { IncidentEmailEvent } from '../../contracts/config/email-templates.ts';
import { formatRequestHeading } from '../../contracts/decision/request.ts';
import type { PlanContext } from '../../contracts/decision/section.ts';
import { describeDecision } from '../../contracts/decision/view.ts';
import { formatCitedLine } from '../../contracts/diagnosis/evidence.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { getEventHeading, type IncidentOverview } from '../../contracts/incidents/overview.ts';
import { formatCitation } from '../../contracts/knowledge/citation.ts';
import { getAnswer } from '../../contracts/remediation/remediation.ts';
import {
  type EmailBlock,
  joinEmailBlocks,
  renderButton,
  renderDecision,
  renderList,
  renderOverview,
} from './email-blocks.ts';
import templates from './email-templates.json' with { type: 'json' };
import { sanitize } from './sanitize.ts';

/** An email with plain-text and HTML bodies. */
export interface RenderedEmail {
  subject: string;
  text: string;
  html: string;
}

/** A template with its content. Its first paragraph is the headline. */
interface RenderOptions {
  subject: string;
  paragraphs: readonly string[];
  variables: Readonly<Record<string, string>>;
  /** What replaces a paragraph that is only a placeholder, such as `{link}`. Undefined removes the paragraph. */
  blocks?: Readonly<Record<string, EmailBlock | undefined>>;
}

const maxSubjectLength = 200;
/** Precedes the summary of an incident's changes. */
export const changesLabel = 'Recent changes';

/** Renders a template as plain text and HTML. Variables are untrusted and are sanitized here. */
function renderEmail({ subject, paragraphs, variables, blocks = {} }: RenderOptions): RenderedEmail {
  const fill = (template: string) => template.replace(/\{(\w+)\}/g, (_, name) => sanitize(variables[name] ?? ''));
  const parts = paragraphs.flatMap((paragraph, index) => {
    if (paragraph in blocks) return blocks[paragraph] ?? [];
    const text = fill(paragraph);
    if (index === 0) return { text, html: `<h1 style="font-size:21px;line-height:1.3">${escapeHtml(text)}</h1>` };
    return text === '' ? [] : { text, html: `<p>${escapeHtml(text)}</p>` };
  });
  const { text, html } = joinEmailBlocks(parts);
  return {
    subject: truncateText(fill(subject), maxSubjectLength),
    text: `${text}\n`,
    html: wrapHtmlDocument(templates.language, html),
  };
}

const wrapHtmlDocument = (language: string, body: string): string =>
  `<!doctype html>
<html lang="${language}"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width"><meta name="color-scheme" content="light dark"></head>
<body style="font:15px/1.5 Helvetica,Arial,sans-serif;max-width:640px;margin:0 auto;padding:16px;overflow-wrap:anywhere">
${body}
</body></html>
`;

/** The data used to render request and outcome emails. */
export interface ApprovalEmailContext {
  user: Pick<User, 'name'>;
  incident: Pick<Incident, 'id' | 'title' | 'triage'>;
  overview: Pick<IncidentOverview, 'title' | 'what'>;
  approvalRequest: PlanContext &
    Pick<ApprovalDetails, 'kind' | 'status' | 'code' | 'expiresAt' | 'keepsChanges' | 'skipsStep' | 'citations'>;
  changes?: ChangeReport | undefined;
}

/** Keeps the email readable on a phone. The decision page shows all evidence. */
const maxEvidenceLines = 6;

/**
 * Renders the email that requests a decision.
 *
 * @param url - The decision page URL with the recipient's signed link.
 */
export function renderRequestEmail(context: ApprovalEmailContext, url: string): RenderedEmail {
  const { approvalRequest } = context;
  const { evidence } = approvalRequest.plan;
  const template = selectRequestTemplate(approvalRequest);
  const omitted = evidence.length - maxEvidenceLines;
  return renderEmail({
    ...template,
    variables: buildTemplateVariables(context),
    blocks: {
      '{decision}': renderDecision(describeDecision(approvalRequest, 'mailbox')),
      '{link}': renderButton(template.link, url),
      '{evidence}': renderList('Evidence for the cause', [
        ...evidence.slice(0, maxEvidenceLines).map((line) => `${line.from}: ${formatCitedLine(line)}`),
        ...(omitted > 0 ? [`… (+${omitted})`] : []),
        ...(approvalRequest.citations ?? []).map(formatCitation),
      ]),
      '{changes}': renderList(changesLabel, context.changes ? summarizeChanges(context.changes) : []),
    },
  });
}

function selectRequestTemplate({ userSteps, confirmation }: PlanContext) {
  if (userSteps !== undefined) return templates.userSteps;
  return confirmation === undefined ? templates.request : templates.confirmation;
}

/** The final status of an approval request. */
export type ApprovalOutcome = keyof typeof templates.ended.outcomes;

/** Renders the email that reports a request's outcome. `result.by` is the deciding user, if any. */
export function renderOutcomeEmail(
  context: ApprovalEmailContext,
  result: { outcome: ApprovalOutcome; by: string; at: string },
): RenderedEmail {
  const { userSteps, confirmation, keepsChanges, skipsStep, withdrawnBecause } = context.approvalRequest;
  const { subject, paragraphs, outcomes } = userSteps ? templates.userStepsEnded : templates.ended;
  const choice = confirmation && getAnswer(confirmation, { status: result.outcome, keepsChanges, skipsStep }).label;
  const hasChoice = choice !== undefined && result.outcome !== 'withdrawn' && userSteps === undefined;
  const values: Record<string, string> = {
    choice: choice ?? '',
    at: formatUtcMinute(result.at),
    by: result.by || 'A user',
    because: withdrawnBecause ? toSentence(withdrawnBecause) : '',
  };
  const template = hasChoice ? templates.confirmation.outcome : outcomes[result.outcome];
  const outcome = template.replace(/\{(\w+)\}/g, (_, name) => values[name] ?? '').trim();
  return renderEmail({ subject, paragraphs, variables: { ...buildTemplateVariables(context), outcome } });
}

/** Renders the email about a change to an incident. It has no link if the server's URL is unknown. */
export function renderIncidentEmail(
  { user, incident, overview }: Pick<ApprovalEmailContext, 'user'> & { incident: Incident; overview: IncidentOverview },
  { event, message, pullRequest }: { event: IncidentEmailEvent; message: string; pullRequest?: string | undefined },
  siteUrl: string | undefined,
): RenderedEmail {
  const { subject, paragraphs, events, link, pullRequestLink } = templates.incident;
  const incidentButton = siteUrl
    ? renderButton(link, `${siteUrl.replace(/\/$/, '')}/incidents/${incident.id}`)
    : undefined;
  return renderEmail({
    subject,
    paragraphs,
    variables: {
      ...buildCommonVariables({ user, incident, overview }),
      event: getEventHeading(events, event, overview) ?? event,
      location:
        [formatLocation(incident), incident.namespace, incident.workload].filter(Boolean).join('/') ||
        (incident.resource?.name ?? 'an unknown location'),
      reason: message,
    },
    blocks: {
      '{overview}': renderOverview(overview),
      '{link}': pullRequest ? renderButton(pullRequestLink, pullRequest) : incidentButton,
    },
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
  // The rest of the subject must fit after it.
  title: truncateText(overview.title, maxSubjectLength / 2),
  what: overview.what,
});

function buildTemplateVariables(context: ApprovalEmailContext): Record<string, string> {
  const { approvalRequest } = context;
  const { plan } = approvalRequest;
  const { location } = describeDecision(approvalRequest);
  const { kind, name, container } = plan.target;
  return {
    ...buildCommonVariables(context),
    location: [location, plan.target.namespace].filter(Boolean).join('/') || 'an unknown location',
    object: `${kind} ${name}${container === undefined ? '' : ` (${container})`}`,
    plan: plan.title,
    heading: formatRequestHeading(approvalRequest),
    expires: formatUtcMinute(approvalRequest.expiresAt),
    default: approvalRequest.confirmation?.expired.label ?? '',
    code: approvalRequest.code,
  };
}
