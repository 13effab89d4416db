import type { ApprovalDetails } from '../../../contracts/api/approvals.ts';
import type { Channel } from '../../../contracts/channels/channel.ts';
import type { ChannelMessage, Notification } from '../../../contracts/channels/delivery.ts';
import type { Header } from '../../../contracts/incidents/header.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import type { OperationRecord } from '../../../contracts/remediation/remediation.ts';
import { getAnswer } from '../../../contracts/remediation/remediation.ts';
import type { TemporaryChange } from '../../../contracts/remediation/temporary-change.ts';
import type { AnyRequest } from '../../../shared/remediation/request.ts';
import { shortenAround } from '../../../text/excerpt.ts';
import { sanitizeLine, sanitizeText, truncateText } from '../../../text/text.ts';
import { formatLocation } from '../../../views/aws/resources.ts';
import { formatUtcMinute } from '../../../views/common/time.ts';
import { listAnswers } from '../../../views/decision/answers.ts';
import { formatRequestHeading } from '../../../views/decision/request.ts';
import { type Entry, formatLabel } from '../../../views/decision/section.ts';
import { formatStep } from '../../../views/decision/steps.ts';
import { type DecisionView, describeDecision } from '../../../views/decision/view.ts';
import { describeHeader, formatContext } from '../../../views/incidents/header.ts';
import { getStatusName, incidentLabels } from '../../../views/incidents/lifecycle.ts';
import { getEventHeading, listExternalLinks } from '../../../views/incidents/overview.ts';
import { opinionLabel } from '../../../views/llm/opinion.ts';
import { safetyLevelLabels } from '../../../views/remediation/safety.ts';
import { formatSchedule } from '../../../views/remediation/timing.ts';
import { listApprovers, selectPlanApprovers } from '../../approvals/approvers.ts';
import { isOpen, requireProposal } from '../../approvals/requests.ts';
import { loadIncidentOperations } from '../../execution/operation-records.ts';
import { loadApprovalWithHeader } from '../../incidents/approval-details.ts';
import { loadOverview } from '../../incidents/details.ts';
import { loadWaits, type Wait } from '../../incidents/waits.ts';
import { redactText } from '../../platform/common/redaction.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { incidentPartition, keys, prefixes } from '../../platform/store/keys.ts';
import { loadItems, requireItem } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import { loadQuestion, toQuestion } from '../../questions/store.ts';
import { describeIncidentMessage, describeRequestMessage } from '../content.ts';
import templates from '../email-templates.json' with { type: 'json' };
import { maxLongLength, sanitize, sanitizeLines, sanitizeVerbatim } from '../sanitize.ts';

/** An incident and the records that messages refer to, as they are now. */
export interface IncidentSnapshot {
  incident: Incident;
  requests: AnyRequest[];
  waits: Wait[];
  operations: OperationRecord[];
  temporaryChanges: TemporaryChange[];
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

/** Whether an incident has neither a plan nor any other result yet. */
export const isBeingInvestigated = ({ status, remediations }: Incident): boolean =>
  status === 'open' && remediations.length === 0;

/** Whether a channel is meant for the incidents of a project. */
export const isInChannelProjects = ({ spec }: Pick<Channel, 'spec'>, project: string | undefined): boolean =>
  spec.projects.length === 0 || spec.projects.some((id) => id === project);

/** Loads what messages about an incident are built from. */
export async function loadSnapshot(
  store: Store,
  { tenant, incident }: { tenant: string; incident: string },
): Promise<IncidentSnapshot> {
  const stored = await requireItem(store, schemas.incident, keys.incident(tenant, incident), `incident ${incident}`);
  const operations = await loadIncidentOperations(store, tenant, incident);
  const pk = incidentPartition(tenant, incident);
  const changes = await loadItems(store, schemas.temporaryChange, pk, prefixes.temporaryChange);
  return {
    incident: stored.value,
    ...(await loadWaits(store, stored.value)),
    operations: operations.map(({ value }) => value),
    temporaryChanges: changes.map(({ value }) => value),
  };
}

/** Returns the part of an incident's state that channels receive. */
export function summarizeIncident({ incident, waits }: IncidentSnapshot): NonNullable<ChannelMessage['incident']> {
  const location = [formatLocation(incident), incident.namespace, incident.workload];
  return {
    id: incident.id,
    ...getRoutingFacts(incident),
    location: sanitizeVerbatim(location.filter(Boolean).join('/')),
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
  const { id, event, at, text, pullRequest, isFollowUp = false, isUpdate } = notification;
  const incident = summarizeIncident(snapshot);
  const siteUrl = ports.site.getConfig().url?.replace(/\/$/, '');
  const links = [
    ...(siteUrl ? [{ label: 'Open in Mendgate', url: `${siteUrl}/incidents/${incident.id}` }] : []),
    ...(pullRequest ? [{ label: 'Open the pull request', url: pullRequest }] : []),
  ];
  const common = { id, event, at, isFollowUp, ...(isUpdate && { isUpdate }), links, incident };
  if (event === 'answer') {
    const evidence = siteUrl ? [{ label: 'See the evidence', url: `${siteUrl}/incidents/${incident.id}` }] : [];
    return { ...common, links: evidence, ...(await describeAnswer(ports, snapshot.incident, notification)) };
  }
  const request = snapshot.requests.find((item) => item.id === notification.approvalRequest);
  if (request !== undefined) return { ...common, ...(await describeRequest(ports, request, text)) };

  const overview = await loadOverview(ports, snapshot.incident, 'channel');
  const header = describeHeader(snapshot.incident, overview);
  const { entries } = describeIncidentMessage({ ...snapshot, header, overview }, text, ports.clock.now());
  const heading =
    getEventHeading(templates.incident.events, event, overview) ??
    (isBeingInvestigated(snapshot.incident)
      ? 'Still being investigated'
      : `Incident ${incidentLabels[getStatusName(snapshot.incident)].name}`);
  return {
    ...common,
    ...describeTitle(heading, header),
    facts: entries.map((entry) => toFact(entry, true)),
    links: [...links, ...listExternalLinks({ links: overview.links.filter(({ url }) => url !== pullRequest) })],
  };
}

const describeTitle = (heading: string, header: Header) => ({
  heading,
  title: sanitize(header.title),
  context: sanitizeVerbatim(formatContext(header)),
});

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

function formatChange({ changes, steps, inputs }: DecisionView): string {
  const list = [...inputs, ...steps.map((step) => formatStep(step, steps))].map(sanitizeLine).join('\n');
  return redactText(sanitizeText([...changes.map(({ text }) => text), list].join('\n\n'))).trim();
}

/** Whether a message has room for all that an approver must read in full. */
function fitsInMessage(view: DecisionView): boolean {
  // What teammates said has its own limit, and is never cut further.
  const essentials = [...view.background, ...view.notices, ...view.runner].flatMap(({ lines, isBackground, remark }) =>
    isBackground || remark ? [] : lines,
  );
  return (
    !view.changes.some(({ whole }) => whole?.isCut) &&
    formatChange(view).length <= maxChangeLength &&
    essentials.map(sanitizeVerbatim).join('').length < maxLongLength
  );
}

function toFact(entry: Entry, isWhole: boolean): ChannelMessage['facts'][number] {
  const value = (isWhole ? sanitizeLines(entry) : entry.lines.map(sanitize)).join('\n');
  return { label: sanitizeVerbatim(formatLabel(entry)), value: isWhole ? value : shortenAround(value, maxLongLength) };
}

/** Lists the decisions that chat offers. A plan that does not fit in a message cannot be approved. */
export function listChoices(request: ApprovalDetails): NonNullable<ChannelMessage['approval']>['choices'] {
  return listAnswers(request, 'channel').flatMap(({ id, label }) =>
    id === 'ran' || id === 'fixed' || (id === 'approved' && !fitsInMessage(describeDecision(request, 'channel')))
      ? []
      : { verdict: id, label },
  );
}

/** @param news - What a reminder says besides the request. */
async function describeRequest(
  ports: Pick<Ports, 'store' | 'settings' | 'site' | 'clock'>,
  request: AnyRequest,
  news?: string,
) {
  const { header, ...details } = await loadApprovalWithHeader(ports, request, { readers: 'channel' });
  const { name, planHash, status, userSteps } = details;
  const approvers = await listApprovers(ports.store, request.tenant);
  const view = describeDecision(details, 'channel', (id) => approvers.find((user) => user.id === id)?.name ?? id);
  const { entries, fix } = describeRequestMessage(header, view, ports.clock.now());
  const fits = fitsInMessage(view);
  const layOut = (entry: Entry) => toFact(entry, entry.remark !== undefined || (fits && !entry.isBackground));
  const state = toFacts({
    Update: news,
    ...(isOpen(request) ? await describeWait(ports.store, request, details, approvers) : describeResult(details)),
    Note: fits ? undefined : 'The plan is too long to show. Open it in Mendgate.',
  });
  return {
    ...describeTitle(formatRequestHeading(details), header),
    facts: [
      ...entries.map(layOut),
      { label: 'Fix', value: `${sanitize(fix.title)} [${safetyLevelLabels[fix.level]}]` },
      ...[...fix.notices.map(layOut), ...state].map((fact) => ({ ...fact, followsChange: true as const })),
    ],
    change: truncateText(formatChange(view), maxChangeLength),
    approval: {
      name,
      planHash,
      status,
      ...(userSteps && { hasUserSteps: true as const }),
      choices: listChoices(details),
    },
  };
}

async function describeWait(
  store: Store,
  request: AnyRequest,
  { approvals, requiredApprovals, singleApprover }: ApprovalDetails,
  approvers: Awaited<ReturnType<typeof listApprovers>>,
): Promise<Facts> {
  if (request.kind === 'user_steps') return { Expires: formatUtcMinute(request.expiresAt) };
  const eligible = await selectPlanApprovers(store, approvers, (await requireProposal(store, request)).value);
  const others = (singleApprover ? approvers : eligible)
    .filter(({ id }) => !approvals.includes(id))
    .map(({ name }) => name);
  const needed = `${Math.max(1, requiredApprovals - approvals.length)} of ${others.join(', ') || 'nobody'}`;
  // Usually, one approval of any approver is enough.
  const isUsual = requiredApprovals === 1 && others.length > 0 && others.length === approvers.length;
  return {
    'Still needed': isUsual ? undefined : needed,
    Expires: formatUtcMinute(request.expiresAt),
  };
}

function describeResult(request: ApprovalDetails): Facts {
  const { status, schedule, confirmation } = request;
  return {
    Starts: status === 'approved' ? schedule && formatSchedule(schedule) : undefined,
    Answer:
      confirmation && status !== 'withdrawn' && status !== 'done' ? getAnswer(confirmation, request).label : undefined,
  };
}
