// A request as it stands now. Whatever depends on the settings, the users, the notes or the kill switch is computed at each read.

import { type DecisionChoice, toDecisionFields } from '../../contracts/api/approvals.ts';
import type { ApprovalRequestView } from '../../contracts/api/incidents.ts';
import type { Principal } from '../../contracts/auth/principal.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Proposal } from '../../contracts/remediation/remediation.ts';
import { type AnyRequest, fromBallot, toBallot } from '../../shared/remediation/request.ts';
import { toSentence } from '../../text/text.ts';
import { canApprove } from '../approvals/approvers.ts';
import { assertAllowed, checkDecision } from '../approvals/checks.ts';
import { assessQuorum, loadRoster, type Roster, waiveQuorum } from '../approvals/quorum.ts';
import { isOpen } from '../approvals/requests.ts';
import { forecastTally, type Tally } from '../approvals/tally.ts';
import { toRequestFields } from '../approvals/views.ts';
import { listIncidentNotes } from '../notes/lookup.ts';
import { computePlanHash } from '../planning/plan-hash.ts';
import { assertCoversPlan } from '../platform/access/tenancy/plans.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { findHold } from '../policy/holds.ts';
import { findObjections } from './objections.ts';

/** The ports with which the present state is read. */
export type ViewPorts = Pick<Ports, 'store' | 'settings' | 'clock' | 'site'>;

/** A request with the records that it is about. */
export interface Subject {
  request: AnyRequest;
  proposal: Proposal;
  incident: Incident;
}

/** Who a request is shown to. */
export interface Audience {
  /** The signed-in user. Without one, the view has only what holds for everybody. */
  viewer?: Principal | undefined;
  /** Saves reading the approvers again for each request of a list. */
  roster?: Roster | undefined;
}

/** Builds the API view of a request. An invalid setting refuses the approval, and does not hide the request. */
export async function toRequestView(
  ports: ViewPorts,
  subject: Subject,
  audience: Audience = {},
): Promise<ApprovalRequestView> {
  const { request, proposal, incident } = subject;
  if (!isOpen(request)) return toRequestFields(request);
  const notes = await listIncidentNotes(ports.store, incident, [proposal.plan]);
  const present = notes.length > 0 && { notes };
  // A decision is signed for this hash, so it must be that of the plan which is shown with it.
  const current = { ...request, planHash: computePlanHash(proposal.plan, proposal.cluster) };
  try {
    return { ...(await assessRequest(ports, { ...subject, request: current }, audience)), ...present };
  } catch (error) {
    if (!(error instanceof MendgateError) || error.code !== 'Unprocessable') throw error;
    return { ...toRequestFields(current), ...present, refusals: { approved: describeRefusal(error) } };
  }
}

async function assessRequest(ports: ViewPorts, subject: Subject, { viewer, roster }: Audience) {
  const { store, site, clock } = ports;
  const { request, proposal, incident } = subject;
  const tally = await forecastTally(ports, toBallot(request), proposal);
  const refusals = await findRefusals(ports, subject, tally, viewer);
  const counted = fromBallot(tally.request);
  if (counted.kind === 'user_steps') {
    const context = { incident: { value: incident }, proposal: { value: proposal } };
    const objections = await findObjections(ports, context, counted, clock.now());
    return { ...toRequestFields({ ...counted, objections }), refusals };
  }
  const quorum = await assessQuorum(
    store,
    roster ?? (await loadRoster(store, request.tenant, site)),
    { ...counted, minApprovals: toBallot(request).requiredApprovals },
    proposal,
  );
  const hold =
    counted.kind === 'plan_approval'
      ? await findHold(ports, { incident, proposal, schedule: counted.schedule }, clock.now())
      : undefined;
  const view = toRequestFields(counted);
  return { ...(quorum.singleApprover === undefined ? view : waiveQuorum(view)), ...quorum, hold, refusals };
}

/** Tries each answer that can be refused, with the checks that its submission would have. */
async function findRefusals(ports: ViewPorts, subject: Subject, tally: Tally, viewer: Principal | undefined) {
  const { request, proposal, incident } = subject;
  const now = ports.clock.now();
  if (request.expiresAt <= now) return undefined;
  const choices = [
    request.kind !== 'user_steps' && proposal.plan.inputs === undefined && 'approved',
    tally.request.approvalsToSkip !== undefined && 'skipped',
    request.confirmation !== undefined && 'rejected',
  ] satisfies (DecisionChoice | false)[];
  const refusals: ApprovalRequestView['refusals'] = {};
  for (const choice of choices.filter((item) => item !== false)) {
    const decision = { ...toDecisionFields(choice), planHash: request.planHash, confirm: true };
    const review = { approvalRequest: request, proposal, incident, decision };
    try {
      await assertAllowed(ports, review);
      // Nobody expects a viewer or a script to vote.
      if (viewer === undefined || !canApprove(viewer) || viewer.credential?.method === 'service-token') continue;
      await assertCoversPlan(ports.store, viewer, request);
      await checkDecision(ports, review, { user: viewer, tally, id: '', now });
    } catch (error) {
      if (!(error instanceof MendgateError) || !['Conflict', 'Forbidden'].includes(error.code)) throw error;
      refusals[choice] = describeRefusal(error);
    }
  }
  return Object.keys(refusals).length > 0 ? refusals : undefined;
}

const describeRefusal = ({ message, hint }: MendgateError): string => `${toSentence(message)} ${hint}`;
