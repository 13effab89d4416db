import type { ApprovalDetails } from '../../contracts/api/approvals.ts';
import type { ApprovalRequestView } from '../../contracts/api/incidents.ts';
import { type ChildMapper, mapChildren, omitField } from '../../contracts/common/json.ts';
import type { Header } from '../../contracts/incidents/header.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { AnyRequest } from '../../shared/remediation/request.ts';
import { toApprovalDetails } from '../../views/api/approvals.ts';
import { awaitsDecision } from '../../views/decision/steps.ts';
import { describeHeader, hidePlanCommands } from '../../views/incidents/header.ts';
import { requireProposal } from '../approvals/requests.ts';
import { loadProposalOperations } from '../execution/operation-records.ts';
import { presentPlan } from '../planning/diff.ts';
import { isJsonEqual } from '../platform/common/json.ts';
import type { Store } from '../platform/ports/storage.ts';
import { incidentPartition, keys, prefixes } from '../platform/store/keys.ts';
import { listItems, requireItem } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { loadFacts, loadOverview } from './details.ts';
import { listEarlierAttempts } from './overview/attempts.ts';
import { type Audience, type Subject, toRequestView, type ViewPorts } from './request-view.ts';

type Readers = Parameters<typeof loadOverview>[2];

type Options = Audience & { readers?: Readers };

/** Loads everything that an approver is shown, with secrets redacted. */
export const loadApprovalDetails = async (
  ports: ViewPorts,
  request: AnyRequest,
  options: Options = {},
): Promise<ApprovalDetails> => loadDetails(ports, await loadSubject(ports.store, request), options);

async function loadSubject(store: Store, request: AnyRequest): Promise<Subject> {
  const { tenant, incident: id } = request;
  const [{ value: proposal }, { value: incident }] = await Promise.all([
    requireProposal(store, request),
    requireItem(store, schemas.incident, keys.incident(tenant, id), `incident ${id}`),
  ]);
  return { request, proposal, incident };
}

async function loadDetails(
  ports: ViewPorts,
  { request, proposal, incident }: Subject,
  { readers = 'users', ...audience }: Options,
): Promise<ApprovalDetails> {
  const { store } = ports;
  const plan = presentPlan(proposal.plan);
  const view = await toRequestView(ports, { request, proposal, incident }, audience);
  const facts = awaitsDecision(view) ? await loadHistory(store, incident, readers) : undefined;
  const earlierAttempts = facts && listEarlierAttempts(facts, proposal.id);
  // Every reader must know which steps a rollback would undo. Such a question shows the output of none.
  const needsOperations = readers === 'users' || request.confirmation?.approved.next === 'roll_back';
  const operations = request.confirmation && needsOperations ? await loadProposalOperations(store, proposal) : [];
  const decisions = await loadDecisions(store, view);
  const records = { rejections: facts?.rejections, operations, decisions, viewer: audience.viewer?.id };
  const details = toApprovalDetails({ ...view, earlierAttempts }, { ...proposal, plan }, incident, records);
  return omitObjectedCommands(details, [details]);
}

/**
 * Like `loadApprovalDetails`, for a request that is shown by itself, and so starts with its incident's header.
 * Only a signed-in `viewer` gets evidence that quotes the plan's commands.
 */
export async function loadApprovalWithHeader(
  ports: ViewPorts,
  request: AnyRequest,
  options: Options = {},
): Promise<ApprovalDetails & { header: Header }> {
  const subject = await loadSubject(ports.store, request);
  const { incident, proposal } = subject;
  const details = await loadDetails(ports, subject, options);
  const overview = await loadOverview(ports, incident, options.readers ?? 'users');
  const header = describeHeader(incident, overview, { ...details, id: request.proposal });
  return { ...details, header: options.viewer ? header : hidePlanCommands(header, proposal.plan) };
}

/** Most requests in a list have no decision yet, which saves the read. */
async function loadDecisions(store: Store, { tenant, incident, approvals, question, status }: ApprovalRequestView) {
  if (approvals.length === 0 && question === undefined && status !== 'rejected') return [];
  const stored = await listItems(store, schemas.decision, incidentPartition(tenant, incident), prefixes.decision);
  return stored.map(({ value }) => value);
}

/** These facts take many reads, which a list of first attempts does not need. */
async function loadHistory(store: Store, incident: Incident, readers: Readers) {
  const { items } = await store.query({
    pk: incidentPartition(incident.tenant, incident.id),
    prefix: prefixes.proposal,
    limit: 2,
  });
  return items.length > 1 || incident.rejectionsFrom ? loadFacts(store, incident, readers === 'users') : undefined;
}

/**
 * Removes from a response the commands that its reader must first acknowledge objections to. A command is in its step,
 * and also in the parameters of its plan and its finding.
 *
 * @param requests - The requests in the response, as its reader sees them.
 */
export function omitObjectedCommands<T>(response: T, requests: readonly Pick<ApprovalDetails, 'plan' | 'steps'>[]): T {
  const commands = requests
    .flatMap(({ plan, steps }) =>
      steps.map(({ number, withheld }) => withheld === 'objections' && plan.steps[number - 1]),
    )
    .flatMap((step) => (step && step.type === 'command' ? [step.command ?? [], step.undo ?? []].flat() : []));
  const visit: ChildMapper = (value, name) =>
    name !== '' && commands.some((command) => isJsonEqual(command, value)) ? omitField : mapChildren(value, visit);
  return commands.length === 0 ? response : (visit(response, '') as T);
}
