import { maxFixNoteLength } from '../../../contracts/api/lifecycle.ts';
import type { Principal } from '../../../contracts/auth/principal.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import { normalizeLine, sanitizeLine } from '../../../text/text.ts';
import { findFixReportObstacle } from '../../../views/incidents/fix-report.ts';
import { requireApprover } from '../../approvals/approvers.ts';
import { cleanRemark } from '../../approvals/comments.ts';
import { isSimulatedIncident } from '../../learning/fixes.ts';
import { assertCoversPlan } from '../../platform/access/tenancy/plans.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { deriveId } from '../../platform/store/hash.ts';
import { checkUnchanged, type Stored } from '../../platform/store/schemas.ts';
import { type ControlRecords, loadControlRecords } from '../controls/list.ts';
import { createProposal } from '../proposals/create-proposal.ts';
import { openRemediation } from '../proposals/open-remediation.ts';
import { buildRequestedStart } from '../proposals/requested.ts';
import { buildEntry, combine, type Origin, type Transition } from '../transitions.ts';
import { buildReportedPlan, type Claim } from './plan.ts';

/**
 * Records a user's claim to have fixed an incident another way. It withdraws the pending plans, and starts a remediation
 * that only verifies. Repeating the claim while it is being verified changes nothing.
 *
 * @throws MendgateError `Forbidden` for a service token or a user who could not decide a pending plan, `InvalidInput` for
 * an empty note, or `Conflict` if the incident cannot take the report now.
 */
export async function buildFixReport(
  store: Store,
  stored: Stored<Incident>,
  user: Principal,
  text: string,
  origin: Origin,
): Promise<Transition> {
  if (user.credential?.method === 'service-token')
    throw new MendgateError('Forbidden', 'a service token cannot report a fix', 'Sign in as an approver.');
  const approver = await requireApprover(store, user);
  // Masking can lengthen the note.
  const note = normalizeLine(sanitizeLine(cleanRemark(text)), maxFixNoteLength);
  if (note === '') throw new MendgateError('InvalidInput', 'the note is empty', 'Say what you did.');

  const incident = stored.value;
  const { tenant, id } = incident;
  const records = await loadControlRecords(store, incident);
  const pending = records.remediations.filter((item) => item.status !== 'ended');
  const isRepeat = pending.some(
    ({ source, proposal }) =>
      source.type === 'report' &&
      source.by === user.id &&
      records.proposals.find((item) => item.id === proposal)?.plan.steps[0]?.title === note,
  );
  if (isRepeat) return combine();

  const obstacle = findFixReportObstacle(records, origin.at);
  if (obstacle !== undefined)
    throw new MendgateError(
      'Conflict',
      `a fix cannot be reported, because ${obstacle}`,
      'Report it when Mendgate has finished, or describe it in a comment.',
    );
  for (const { proposal } of pending) await assertCoversPlan(store, approver.value, { tenant, incident: id, proposal });

  const start = await buildStart(store, stored, records, { claim: { by: user.id, note } }, origin);
  return combine({ writes: [checkUnchanged(approver)] }, start);
}

/**
 * Starts to verify a user's change that has taken the place of the incident's only plan.
 *
 * @param attempt - That of the plan, so that a series of faulty changes reaches the limit of attempts.
 * @returns Undefined if the incident has other plans in progress.
 */
export async function buildNoticedFix(
  store: Store,
  stored: Stored<Incident>,
  attempt: number,
  origin: Origin,
): Promise<Transition | undefined> {
  const records = await loadControlRecords(store, stored.value);
  if (records.remediations.filter(({ status }) => status !== 'ended').length > 1) return undefined;
  return buildStart(store, stored, records, { attempt }, origin);
}

async function buildStart(
  store: Store,
  stored: Stored<Incident>,
  records: ControlRecords,
  { claim, attempt = 1 }: { claim?: Claim; attempt?: number },
  origin: Origin,
): Promise<Transition> {
  const incident = stored.value;
  const { id, status, remediations, closedAt, closedAs } = incident;
  const remediation = deriveId(id, 'report', stored.rev);
  const proposal = createProposal(
    { incident, remediation, attempt, now: origin.at },
    { plan: buildReportedPlan(records, claim), isSimulated: isSimulatedIncident(incident) },
  );
  const by = claim?.by ?? 'a user';
  const reason = `${by} fixed it another way`;
  const start = { remediation, execution: remediation, by, reason, input: { isReported: true }, isAlreadyMade: true };
  const previous =
    status === 'closed' ? { status, reasons: incident.reasons, remediations, closedAt, closedAs } : undefined;
  return combine(
    { log: claim ? [buildEntry(origin, 'fix_reported', proposal.id, { message: claim.note })] : [] },
    await buildRequestedStart(store, stored, start, origin),
    // A running remediation is not withdrawn when the alerts resolve.
    openRemediation(
      origin,
      { type: 'report', by: claim?.by, previous },
      { ...proposal, status: 'executed' },
      { progress: { status: 'running', reason } },
    ),
  );
}
