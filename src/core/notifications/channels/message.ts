import type { ApprovalDetails } from '../../../contracts/api/approvals.ts';
import { formatLocation } from '../../../contracts/aws/resources.ts';
import { summarizeChanges } from '../../../contracts/changes/sentence.ts';
import type { Channel } from '../../../contracts/channels/channel.ts';
import type { ChannelMessage, Notification } from '../../../contracts/channels/delivery.ts';
import { sanitizeLine, sanitizeText, truncateText } from '../../../contracts/common/text.ts';
import { formatUtcMinute } from '../../../contracts/common/time.ts';
import { listAnswers } from '../../../contracts/decision/answers.ts';
import { formatRequestHeading, getUserTask } from '../../../contracts/decision/request.ts';
import { type Entry, formatLabel } from '../../../contracts/decision/section.ts';
import { formatStep } from '../../../contracts/decision/steps.ts';
import { describeDecision } from '../../../contracts/decision/view.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import { getStatusName, incidentLabels } from '../../../contracts/incidents/lifecycle.ts';
import { getEventHeading, listExternalLinks, listMessageSections } from '../../../contracts/incidents/overview.ts';
import { opinionLabel } from '../../../contracts/llm/opinion.ts';
import type { ApprovalRequest } from '../../../contracts/remediation/remediation.ts';
import { getAnswer } from '../../../contracts/remediation/remediation.ts';
import { safetyLevelLabels } from '../../../contracts/remediation/safety.ts';
import { formatSchedule } from '../../../contracts/remediation/timing.ts';
import { listApprovers, selectPlanApprovers } from '../../approvals/approvers.ts';
import { isOpen, requireProposal } from '../../approvals/requests.ts';
import { loadApprovalDetails } from '../../incidents/approval-details.ts';
import { loadIncidentChanges } from '../../incidents/changes.ts';
import { loadOverview } from '../../incidents/details.ts';
import { loadQuestion, toQuestion } from '../../incidents/questions/store.ts';
import { loadWaits, type Wait } from '../../incidents/waits.ts';
import { redactText } from '../../platform/common/redaction.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { keys } from '../../platform/store/keys.ts';
import { requireItem } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import { changesLabel } from '../email.ts';
import templates from '../email-templates.json' with { type: 'json' };
import { maxLongLength, sanitize, sanitizeLong } from '../sanitize.ts';

/** An incident and its approval requests, as they are now. */
export interface IncidentSnapshot {
  incident: Incident;
  requests: ApprovalRequest[];
  waits: Wait[];
}
/** Values by label, as one line or several. Empty values are not shown. */
type Facts = Record<string, string | readonly string[] | undefined>;

/** Slack allows 3,000 characters in a block. */
const maxChangeLength = 2800;

/** Returns what channels are selected by. An incident without triage has the severity of its escalation, or medium. */
export const getRoutingFacts = ({ project, triage, notified }: Incident) => ({
  project: project ?? null,
  severity: triage?.severity ?? notified?.severity ?? 'medium',
});

/** Whether a channel is meant for the incidents of a project. */
export const isInChannelProjects = ({ spec }: Pick<Channel, 'spec'>, project: string | undefined): boolean =>
  spec.projects.length === 0 || spec.projects.some((id) => id === project);

/** Loads what messages about an incident are built from. */
export async function loadSnapshot(
  store: Store,
  { tenant, incident }: { tenant: string; incident: string },
): Promise<IncidentSnapshot> {
  const stored = await requireItem(store, schemas.incident, keys.incident(tenant, incident), `incident ${incident}`);
  return { incident: stored.value, ...(await loadWaits(store, stored.value)) };
}

/** Returns the part of an incident's state that channels receive. */
export function summarizeIncident({ incident, waits }: IncidentSnapshot): NonNullable<ChannelMessage['incident']> {
  const location = [formatLocation(incident), incident.namespace, incident.workload];
  return {
    id: incident.id,
    ...getRoutingFacts(incident),
    location: sanitize(location.filter(Boolean).join('/')),
    status: incident.status,
    ...(getStatusName(incident) === 'mitigated' && { isMitigated: true }),
    ...(getStatusName(incident) === 'no_action' && { needsNoAction: true }),
    isAcknowledged: incident.acknowledged !== undefined,
    needsDecision: waits.length > 0,
    ...(incident.mergedInto !== undefined && { mergedInto: incident.mergedInto }),
  };
}

/** Builds the message for a notification. */
export async function buildMessage(
  ports: Pick<Ports, 'clock' | 'store' | 'settings' | 'site'>,
  snapshot: IncidentSnapshot,
  notification: Notification,
): Promise<ChannelMessage> {
  const { id, event, at, text, pullRequest, isFollowUp = false } = notification;
  const { title } = snapshot.incident;
  const incident = summarizeIncident(snapshot);
  const siteUrl = ports.site.getConfig().url?.replace(/\/$/, '');
  const links = [
    ...(siteUrl ? [{ label: 'Open in Mendgate', url: `${siteUrl}/incidents/${incident.id}` }] : []),
    ...(pullRequest ? [{ label: 'Open the pull request', url: pullRequest }] : []),
  ];
  const common = { id, event, at, isFollowUp, links, incident };
  if (event === 'answer') {
    const evidence = siteUrl ? [{ label: 'See the evidence', url: `${siteUrl}/incidents/${incident.id}` }] : [];
    return { ...common, links: evidence, ...(await describeAnswer(ports, snapshot.incident, notification)) };
  }
  const request = snapshot.requests.find((item) => item.id === notification.approvalRequest);
  if (request !== undefined) {
    const report = await loadIncidentChanges(ports.store, snapshot.incident);
    const changes = report && summarizeChanges(report, { values: 'none' });
    // A request to undo a fix starts with its reason.
    const facts = { Details: text, ...(getUserTask(request) !== 'undo' && { Alert: title, [changesLabel]: changes }) };
    return { ...common, ...(await describeRequest(ports, request, facts)) };
  }

  const overview = await loadOverview(ports.store, snapshot.incident, 'channel');
  const heading =
    getEventHeading(templates.incident.events, event, overview) ??
    `Incident ${incidentLabels[getStatusName(snapshot.incident)].name}`;
  return {
    ...common,
    title: sanitize(`${heading}: ${overview.title}`),
    facts: [
      ...toFacts({ Details: text, Severity: incident.severity }),
      ...listMessageSections(overview).map(({ label, lines }) => ({
        label,
        value: lines.map(sanitizeLong).join('\n'),
      })),
    ],
    links: [...links, ...listExternalLinks({ links: overview.links.filter(({ url }) => url !== pullRequest) })],
  };
}

const toFacts = (facts: Facts): ChannelMessage['facts'] =>
  Object.entries(facts).flatMap(([label, value]) =>
    value ? [{ label, value: [value].flat().map(sanitize).join('\n') }] : [],
  );

/** Leaves out the quotes. They can be logs or configuration, and a channel's members need not be users. */
async function describeAnswer(
  { store, clock }: Pick<Ports, 'store' | 'clock'>,
  { tenant, id: incident }: Incident,
  { question = '', text: refusal }: Notification,
): Promise<Pick<ChannelMessage, 'title' | 'facts' | 'fix'>> {
  const { record, origin } = await loadQuestion(store, { tenant, incident, question });
  if (record === undefined) return { title: 'The question has been deleted', facts: [] };
  const { by, text, answer, failure, notes, plan } = toQuestion(record.value, origin?.value, clock.now());
  const title = sanitize(`${by} asked: ${text}`);
  if (refusal !== undefined) return { title, facts: toFacts({ Plan: refusal }) };
  const facts = toFacts({
    [`Answer (${opinionLabel})`]: answer?.text.split('\n'),
    'Not answered': failure,
    Sources: answer?.sources.map(({ id, from }) => `[${id}] ${from}`).join(', '),
    Note: notes?.join(' '),
    Plan: plan?.message,
  });
  return { title, facts, ...(plan?.status === 'unconfirmed' && { fix: { incident, question } }) };
}

/** Lays out the view of a decision, and says whether what an approver must read in full fits in a message. */
function layOutDecision(details: ApprovalDetails, getName?: (id: string) => string) {
  const { level, sections } = describeDecision(details, 'channel', getName);
  const position = sections.findIndex(({ id }) => id === 'change');
  const { steps = [], inputs = [], changes = [] } = sections[position] ?? {};
  const list = [...inputs, ...steps.map((step) => formatStep(step, steps))].map(sanitizeLine).join('\n');
  const change = redactText(sanitizeText([list, ...changes.map(({ text }) => text)].join('\n\n'))).trim();
  // What teammates said has its own limit, and is never cut further.
  const essentials = sections
    .flatMap(({ id, entries }) => (id === 'team' ? [] : entries))
    .flatMap(({ lines, isBackground }) => (isBackground ? [] : lines));
  const fits = change.length <= maxChangeLength && essentials.map(sanitizeLong).join('').length < maxLongLength;
  const facts = sections.map(({ id, entries }) =>
    entries.map((entry) => toFact(entry, id === 'team' || (fits && !entry.isBackground))),
  );
  return {
    before: [...toFacts({ Rating: safetyLevelLabels[level] }), ...facts.slice(0, position + 1).flat()],
    change: truncateText(change, maxChangeLength),
    after: facts.slice(position + 1).flat(),
    fits,
  };
}

function toFact(entry: Entry, isWhole: boolean): ChannelMessage['facts'][number] {
  const value = isWhole ? entry.lines.map(sanitizeLong).join('\n') : sanitize(entry.lines.join('; '));
  // Slack refuses a message that has an empty text.
  return { label: sanitize(formatLabel(entry)), value: value || 'No comment' };
}

/** Lists the decisions that chat offers. A plan that does not fit in a message cannot be approved. */
export function listChoices(request: ApprovalDetails): NonNullable<ChannelMessage['approval']>['choices'] {
  return listAnswers(request, 'channel').flatMap(({ id, label }) =>
    id === 'ran' || id === 'fixed' || (id === 'approved' && !layOutDecision(request).fits)
      ? []
      : { verdict: id, label },
  );
}

async function describeRequest(ports: Pick<Ports, 'store' | 'site'>, request: ApprovalRequest, context: Facts) {
  const details = await loadApprovalDetails(ports, request, { readers: 'channel' });
  const { name, plan, status, planHash } = details;
  const approvers = await listApprovers(ports.store, request.tenant);
  const getName = (id: string) => approvers.find((user) => user.id === id)?.name ?? id;
  const { before, change, after, fits } = layOutDecision(details, getName);
  const state = toFacts({
    ...(isOpen(request) ? await describeWait(ports.store, request, details, approvers) : describeResult(request)),
    Note: fits ? undefined : 'The plan is too long to show. Review it in Mendgate.',
  });
  return {
    title: sanitize(`${formatRequestHeading(request)}: ${plan.title}`),
    facts: [
      ...toFacts(context),
      ...before,
      ...[...after, ...state].map((fact) => ({ ...fact, followsChange: true as const })),
    ],
    change,
    approval: { name, planHash, status, choices: listChoices(details) },
  };
}

async function describeWait(
  store: Store,
  request: ApprovalRequest,
  { approvals, requiredApprovals, confirmation, singleApprover }: ApprovalDetails,
  approvers: Awaited<ReturnType<typeof listApprovers>>,
): Promise<Facts> {
  if (request.userSteps) return { Expires: formatUtcMinute(request.expiresAt) };
  const eligible = await selectPlanApprovers(store, approvers, (await requireProposal(store, request)).value);
  const others = (singleApprover ? approvers : eligible)
    .filter(({ id }) => !approvals.includes(id))
    .map(({ name }) => name);
  return {
    'Still needed': `${Math.max(1, requiredApprovals - approvals.length)} of ${others.join(', ') || 'nobody'}`,
    Expires: formatUtcMinute(request.expiresAt),
    'On expiry': confirmation ? undefined : 'Nothing runs and the incident is escalated',
  };
}

function describeResult(request: ApprovalRequest): Facts {
  const { status, schedule, confirmation } = request;
  return {
    Starts: status === 'approved' ? schedule && formatSchedule(schedule) : undefined,
    Answer:
      confirmation && status !== 'withdrawn' && status !== 'done' ? getAnswer(confirmation, request).label : undefined,
  };
}
