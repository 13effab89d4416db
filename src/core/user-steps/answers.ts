// What a user can say about the steps that a request asks them to run: that they take them, and that they ran them.

import type { DecisionResponse, ReportRequest, TakeRequest } from '../../contracts/api/approvals.ts';
import type { Principal } from '../../contracts/auth/principal.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Instant } from '../../contracts/common/time.ts';
import { findFailedStep, type UserReport } from '../../contracts/user-steps/report.ts';
import { listUnacknowledged, type UserStepRequest } from '../../contracts/user-steps/request.ts';
import { toBallot } from '../../shared/remediation/request.ts';
import { shortenAround } from '../../text/excerpt.ts';
import { listStepReports } from '../../views/user-steps/status-line.ts';
import { requireApprover } from '../approvals/approvers.ts';
import { cleanRemark } from '../approvals/comments.ts';
import { assertDecidable } from '../approvals/decisions.ts';
import { linkSecretName, parseApprovalLink, validateApprovalLink } from '../approvals/link.ts';
import { buildNotificationUpdate, getNotificationKey } from '../approvals/notification-records.ts';
import { queueCallback, queueFollowUpEmails } from '../approvals/outbox.ts';
import { formatApprovalName, getApprovalRequest, isOpen, requireProposal } from '../approvals/requests.ts';
import { findObjections } from '../incidents/objections.ts';
import { loadRemediationContext } from '../incidents/remediation.ts';
import { assertCoversPlan } from '../platform/access/tenancy/plans.ts';
import { isJsonEqual } from '../platform/common/json.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { commit } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { queueAnnouncement } from '../platform/store/outbox.ts';
import { loadItem, requireItem } from '../platform/store/read.ts';
import { checkUnchanged, type Stored, schemas, updateItem } from '../platform/store/schemas.ts';
import { isSuggestion } from './request.ts';

type Submission<Request> = { user: Principal; name: string; request: Request };

/** Leaves room for the output in the stored request, and in a model's input. */
const maxOutputLength = 8000;
/** Keeps the request within the size limit of a stored item. */
const maxTakers = 20;

/**
 * Records that a user will run the steps of a request. If the policy objects to them, the user must acknowledge each
 * objection, and the other approvers are told. Taking the steps again changes nothing.
 *
 * @throws MendgateError `PreconditionFailed` if an objection is not acknowledged.
 * @see assertDecidable for the other errors.
 */
export async function takeSteps(
  ports: Pick<Ports, 'store' | 'clock' | 'settings'>,
  { user, name, request }: Submission<TakeRequest>,
): Promise<DecisionResponse> {
  const { store, clock } = ports;
  const scope = await renewObjections(ports, user, name);
  return commit<DecisionResponse>(store, scope, async () => {
    const now = clock.now();
    const { approver, stored, proposal } = await loadUserSteps(store, user, name);
    assertDecidable({ approvalRequest: stored.value, proposal, planHash: request.planHash, now });
    const { id, objections, takenBy } = stored.value;
    const output = toResponse(stored.value, user);
    const pending = listUnacknowledged(stored.value, user.id);
    if (pending.length === 0 && takenBy.some(({ by }) => by === user.id)) return { output };
    const unseen = pending.filter((objection) => !request.acknowledged?.includes(objection));
    if (unseen.length > 0)
      throw new MendgateError(
        'PreconditionFailed',
        `the policy objects to this plan. ${unseen.join(' ')}`,
        'To run it anyway, acknowledge this. The other approvers are told.',
        { reason: 'objection' },
      );

    const others = takenBy.filter(({ by }) => by !== user.id).slice(1 - maxTakers);
    const next = { ...stored.value, takenBy: [...others, { by: user.id, at: now, acknowledged: objections }] };
    return {
      output,
      writes: [
        checkUnchanged(approver),
        updateItem(schemas.userStepRequest, stored, next),
        ...announceOverride(stored, user, { title: proposal.plan.title, hasRun: false }, now),
      ],
      log: [
        {
          at: now,
          actor: { kind: 'user', id: user.id },
          event: 'steps_taken',
          subject: id,
          detail: { proposal: proposal.id, planHash: request.planHash, acknowledged: pending },
        },
      ],
    };
  });
}

/**
 * Records a user's claim to have run the steps of a request, and resumes the workflow, which checks the result. It
 * takes effect once: a repeated report, or one of steps that Mendgate has already seen, changes nothing.
 *
 * @throws MendgateError `InvalidInput` if it names a step that the request does not ask for.
 * @see assertDecidable for the other errors.
 */
export async function reportSteps(
  ports: Pick<Ports, 'store' | 'clock' | 'secrets' | 'settings'>,
  { user, name, request }: Submission<ReportRequest>,
): Promise<DecisionResponse> {
  const { store, clock, secrets } = ports;
  const scope = await renewObjections(ports, user, name);
  const signingKeys = request.link === undefined ? [] : await secrets.read(linkSecretName);
  return commit<DecisionResponse>(store, scope, async () => {
    const now = clock.now();
    const { approver, stored, proposal } = await loadUserSteps(store, user, name);
    const { id, status, planHash, report: earlier } = stored.value;
    if (status === 'done' && planHash === request.planHash) {
      if (earlier === undefined || earlier.by === user.id) return { output: toResponse(stored.value, user) };
      throw new MendgateError(
        'Conflict',
        `${earlier.by} has already reported running these steps`,
        'If you ran them too, say so in a comment on the incident.',
        { approvalStatus: status },
      );
    }
    assertDecidable({ approvalRequest: stored.value, proposal, planHash: request.planHash, now });

    const results = readResults(request, stored.value.userSteps.positions);
    const report: UserReport = { by: user.id, at: now, ...results };
    const next: UserStepRequest = { ...stored.value, status: 'done', report };
    const link = request.link === undefined ? undefined : parseApprovalLink(request.link, signingKeys, now);
    return {
      output: toResponse(next, user),
      writes: [
        checkUnchanged(approver),
        updateItem(schemas.userStepRequest, stored, next),
        ...announceOverride(stored, user, { title: proposal.plan.title, hasRun: true }, now),
        ...(isSuggestion(next) ? [await markAsRunning(store, next)] : []),
        await queueCallback(store, next, now),
        ...(await queueFollowUpEmails(store, next, now, 'ended')),
        ...(link ? [await useLink(store, link, stored.value, user, now)] : []),
      ],
      log: [
        {
          at: now,
          actor: { kind: 'user', id: user.id },
          event: 'steps_reported',
          subject: id,
          detail: {
            proposal: proposal.id,
            planHash,
            hasOutput: [results, ...(results.steps ?? [])].some(({ output }) => output !== undefined),
            failedStep: findFailedStep(results)?.number ?? null,
            unacknowledged: listUnacknowledged(stored.value, user.id),
          },
        },
      ],
    };
  });
}

/** @throws MendgateError `InvalidInput` if the report names a step that the user was not asked to run. */
function readResults(request: ReportRequest, positions: readonly number[]): Pick<UserReport, 'output' | 'steps'> {
  const numbers = positions.map((position) => position + 1);
  const other = request.steps?.find(({ number }) => !numbers.includes(number));
  if (other !== undefined)
    throw new MendgateError(
      'InvalidInput',
      `this request does not ask you to run step ${other.number}`,
      `Nothing was recorded. Report only these steps: ${numbers.join(', ')}.`,
    );
  const steps = listStepReports(request, numbers).map((step, _, all) => ({
    ...step,
    output: cleanOutput(step.output, Math.floor(maxOutputLength / all.length)),
  }));
  return { output: cleanOutput(request.output, maxOutputLength), ...(steps.length > 0 && { steps }) };
}

/** Output is masked before it is shortened, because a cut could hide what a secret is recognized by. */
const cleanOutput = (output: string | undefined, maxLength: number): string | undefined =>
  shortenAround(cleanRemark(output ?? '').trim(), maxLength) || undefined;

/**
 * Stores the present objections, because the workflow's last look can be minutes old. This is a transaction of its own,
 * so that a user whose answer is refused for a new objection finds it on the request.
 *
 * @returns The incident of the request.
 */
async function renewObjections(ports: Pick<Ports, 'store' | 'clock' | 'settings'>, user: Principal, name: string) {
  const { store, clock } = ports;
  const { tenant, incident } = (await getApprovalRequest(store, user.tenant, name)).value;
  await commit(store, { tenant, incident }, async () => {
    const { stored } = await loadUserSteps(store, user, name);
    if (!isOpen(stored.value)) return { output: null };
    const context = await loadRemediationContext(store, stored.value);
    const objections = await findObjections(ports, context, stored.value, clock.now());
    if (isJsonEqual(objections, stored.value.objections)) return { output: null };
    return { output: null, writes: [updateItem(schemas.userStepRequest, stored, { ...stored.value, objections })] };
  });
  return { tenant, incident };
}

/** @throws MendgateError `Forbidden` if the user may not act on the plan, or `Conflict` if no step is theirs to run. */
async function loadUserSteps(store: Store, user: Principal, name: string) {
  const approver = await requireApprover(store, user);
  const stored = await getApprovalRequest(store, user.tenant, name);
  await assertCoversPlan(store, approver.value, stored.value);
  const { value } = stored;
  if (value.kind !== 'user_steps')
    throw new MendgateError('Conflict', 'this request has no step for a user to run', 'Approve it or reject it.');
  return { approver, stored: { ...stored, value }, proposal: (await requireProposal(store, value)).value };
}

/** Tells the other approvers of the objections that a user goes against, unless they have been told. */
function announceOverride(
  { value, rev }: Stored<UserStepRequest>,
  user: Principal,
  deed: { title: string; hasRun: boolean },
  at: Instant,
): Write[] {
  const objections = listUnacknowledged(value, user.id);
  if (objections.length === 0) return [];
  const news = { type: 'policy_overridden' as const, user: user.id, ...deed, objections };
  const content = { at, event: 'policy_overridden', news, audience: 'approvers', except: user.id } as const;
  return [queueAnnouncement({ tenant: value.tenant, id: value.incident }, `${value.id} ${rev}`, content)];
}

/** A plan that a user has run must not be withdrawn or replaced before the workflow has recorded that. */
async function markAsRunning(store: Store, { tenant, incident, remediation: id }: UserStepRequest) {
  const stored = await requireItem(store, schemas.remediation, keys.remediation(tenant, incident, id), 'remediation');
  return updateItem(schemas.remediation, stored, { ...stored.value, status: 'running', reason: 'run by a user' });
}

async function useLink(
  store: Store,
  link: ReturnType<typeof parseApprovalLink>,
  approvalRequest: UserStepRequest,
  user: Principal,
  now: Instant,
): Promise<Write> {
  const notification = await loadItem(store, schemas.notification, getNotificationKey(approvalRequest, user.id));
  validateApprovalLink(link, { approvalRequest, user, notification: notification?.value });
  return buildNotificationUpdate(approvalRequest, user.id, notification, { usedAt: now });
}

function toResponse(request: UserStepRequest, user: Principal): DecisionResponse {
  const { status, approvals, requiredApprovals } = toBallot(request);
  const approvalRequest = formatApprovalName(request);
  return { approvalRequest, status, approvals: approvals.length, requiredApprovals, by: user.id };
}
