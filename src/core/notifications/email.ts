import type { ApprovalDetails } from '../../contracts/api/approvals.ts';
import type { Instant } from '../../contracts/common/time.ts';
import type { IncidentEmailEvent } from '../../contracts/config/email-templates.ts';
import type { Header } from '../../contracts/incidents/header.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { IncidentOverview } from '../../contracts/incidents/overview.ts';
import { toSentence, truncateText } from '../../text/text.ts';
import { formatUtcMinute } from '../../views/common/time.ts';
import { formatFixTitle, formatRequestHeading } from '../../views/decision/request.ts';
import { type PlanContext, toEntries } from '../../views/decision/section.ts';
import { describeDecision } from '../../views/decision/view.ts';
import { formatContext } from '../../views/incidents/header.ts';
import { getEventHeading, listExternalLinks } from '../../views/incidents/overview.ts';
import type { EmailMessage } from '../platform/ports/notifications.ts';
import { describeIncidentMessage, describeRequestMessage, type MessageContent, summarizeContent } from './content.ts';
import {
  type EmailBlock,
  joinEmailBlocks,
  renderButton,
  renderContent,
  renderFooter,
  renderHeadline,
  renderLink,
} from './email-blocks.ts';
import templates from './email-templates.json' with { type: 'json' };
import { sanitize } from './sanitize.ts';

/** An email with plain-text and HTML bodies. */
export type RenderedEmail = Pick<EmailMessage, 'subject' | 'text' | 'html' | 'summary'>;

/** What every email about an incident is rendered from. */
export interface EmailContext {
  incident: Pick<Incident, 'id'>;
  header: Header;
  /** The part of the subject that all emails about the incident share. */
  topic: string;
  /** When the email is sent. */
  at: Instant;
}

const maxSubjectLength = 200;
/** Gmail hides what follows the first 102 KB, which would include the link. The transfer encoding adds to the size. */
const maxHtmlBytes = 60_000;

/** Names an incident in the subject of its first email. */
export const formatTopic = ({ title, location }: Header): string =>
  sanitize(location === '' ? title : `${title} (${location})`);

const fill = (template: string, values: Readonly<Record<string, string>>): string =>
  template.replace(/\{(\w+)\}/g, (_, name) => values[name] ?? '').trim();

/** Puts the heading in brackets, because mail clients ignore such a prefix when they group a thread. */
function renderEmail(
  { incident, header, topic }: EmailContext,
  heading: string,
  { content, links = [] }: { content: MessageContent; links?: readonly EmailBlock[] },
  footnote?: string,
): RenderedEmail {
  function renderBody(shown: MessageContent): EmailBlock {
    const { text, html } = joinEmailBlocks([
      renderHeadline(header.title, [heading, formatContext(header)]),
      renderContent(shown),
      ...links,
      renderFooter([footnote, fill(templates.footer, { incident: incident.id })].filter(Boolean).join(' ')),
    ]);
    return { text: `${text}\n`, html: wrapHtmlDocument(templates.language, html) };
  }
  const prefix = [heading, header.severity].filter(Boolean).join(', ');
  const subject = truncateText(`[${prefix}] ${topic}`, maxSubjectLength);
  const [whole, summary] = [renderBody(content), renderBody(summarizeContent(content))];
  return Buffer.byteLength(whole.html) > maxHtmlBytes ? { subject, ...summary } : { subject, ...whole, summary };
}

const wrapHtmlDocument = (language: string, body: string): string =>
  `<!doctype html>
<html lang="${language}"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width"><meta name="color-scheme" content="light dark"></head>
<body style="font:15px/1.45 Helvetica,Arial,sans-serif;max-width:640px;margin:0 auto;padding:16px;overflow-wrap:anywhere">
${body}
</body></html>
`;

/** A request, as its emails need it. */
export type EmailedRequest = PlanContext & Pick<ApprovalDetails, 'kind' | 'status' | 'code' | 'expiresAt'>;

/**
 * Renders the email that requests a decision, or steps that a user runs.
 *
 * @param url - The decision page URL with the recipient's signed link.
 */
export function renderRequestEmail(context: EmailContext, request: EmailedRequest, url: string): RenderedEmail {
  const { heading = formatRequestHeading(request), link, footer } = selectRequestTemplate(request);
  const content = describeRequestMessage(context.header, describeDecision(request, 'mailbox'), context.at);
  const footnote = fill(footer, { expires: formatUtcMinute(request.expiresAt), code: request.code });
  return renderEmail(context, heading, { content, links: [renderButton(link, url)] }, footnote);
}

function selectRequestTemplate({ userSteps, confirmation }: PlanContext): {
  heading?: string;
  link: string;
  footer: string;
} {
  if (userSteps !== undefined) return templates.userSteps;
  return confirmation === undefined ? templates.request : templates.confirmation;
}

/** The final status of an approval request. */
export type ApprovalOutcome = keyof typeof templates.userStepsEnded.outcomes;

/** Renders the email that tells a user not to run the steps of a request. `result.by` is who ended it, if anybody. */
export function renderOutcomeEmail(
  context: EmailContext,
  request: EmailedRequest,
  result: { outcome: ApprovalOutcome; by: string; at: Instant },
): RenderedEmail {
  const { warning, footer, outcomes } = templates.userStepsEnded;
  const outcome = fill(outcomes[result.outcome], {
    at: formatUtcMinute(result.at),
    by: result.by || 'A user',
    because: request.withdrawnBecause ? toSentence(request.withdrawnBecause) : '',
  });
  const content = { entries: toEntries('Fix', [formatFixTitle(request), `${outcome} ${warning}`]) };
  return renderEmail(context, formatRequestHeading(request), { content }, fill(footer, { code: request.code }));
}

/** Renders the email about a change to an incident. It has no link if the server's URL is unknown. */
export function renderIncidentEmail(
  context: EmailContext & { incident: Pick<Incident, 'id' | 'status'>; overview: IncidentOverview },
  { event, message, pullRequest }: { event: IncidentEmailEvent; message: string; pullRequest?: string | undefined },
  siteUrl: string | undefined,
): RenderedEmail {
  const { incident, overview } = context;
  const { events, link, pullRequestLink } = templates.incident;
  const incidentUrl = siteUrl && `${siteUrl.replace(/\/$/, '')}/incidents/${incident.id}`;
  const url = pullRequest ?? incidentUrl;
  return renderEmail(context, getEventHeading(events, event, overview) ?? event, {
    content: describeIncidentMessage(context, message, context.at),
    links: [
      ...(url ? [renderButton(pullRequest ? pullRequestLink : link, url)] : []),
      ...listExternalLinks(overview).map(renderLink),
    ],
  });
}
