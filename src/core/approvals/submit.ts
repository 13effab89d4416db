import {
  type AlternativeRequest,
  type AlternativeResponse,
  type BatchDecisionRequest,
  type BatchDecisionResponse,
  type DecisionRequest,
  type DecisionResponse,
  SkippableErrorCode,
} from '../../contracts/api/approvals.ts';
import type { EditRequest } from '../../contracts/api/reviews.ts';
import type { Principal } from '../../contracts/auth/principal.ts';
import { MendgateError, toMendgateError } from '../../contracts/common/errors.ts';
import { copyAsJson, type Json } from '../../contracts/common/json.ts';
import type { AuditEntryDraft } from '../../contracts/incidents/audit-log.ts';
import type { Proposal } from '../../contracts/remediation/remediation.ts';
import { type AnyRequest, fromBallot, toBallot } from '../../shared/remediation/request.ts';
import { assertCoversPlan } from '../platform/access/tenancy/plans.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Store } from '../platform/ports/storage.ts';
import { commit } from '../platform/store/commit.ts';
import { deriveId, hashJson } from '../platform/store/hash.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem, requireItem } from '../platform/store/read.ts';
import { anyRequest, checkUnchanged, createItem, schemas, updateItem } from '../platform/store/schemas.ts';
import { requireApprover } from './approvers.ts';
import { assertStartsAsExpected, checkDecision } from './checks.ts';
import { assertRemarksSeen, cleanRemark } from './comments.ts';
import { assertReplaceable, selectAlternative } from './decisions.ts';
import { checkEdit } from './edits.ts';
import { linkSecretName, parseApprovalLink, validateApprovalLink } from './link.ts';
import { buildNotificationUpdate, getNotificationKey } from './notification-records.ts';
import { queueCallback, queueFollowUpEmails } from './outbox.ts';
import { formatApprovalName, getApprovalRequest, isOpen, requireProposal } from './requests.ts';
import { assertCanStart } from './schedule.ts';
import { castVote, signDecision, tallyApprovals } from './tally.ts';
import { buildPlanVeto } from './vetoes.ts';

type DecisionPorts = Pick<Ports, 'store' | 'clock' | 'secrets' | 'settings' | 'signer'>;

/** For callers that cannot read the key of approval links, and whose decisions have no link. */
export const noSecrets = { read: async () => [] };

const refuseToSign = () =>
  Promise.reject(new MendgateError('Internal', 'this function cannot sign a decision', 'This is a bug in Mendgate.'));
/** For callers that only submit questions, which need no signature. */
export const noSigner = { sign: refuseToSign, getPublicKey: refuseToSign };

/**
 * Submits a user's decision on an approval request.
 *
 * One transaction checks the request and the user's role, stores the decision, its authorization and the audit entry,
 * queues the workflow callback and marks any email link as used. If two users decide concurrently, the second gets a
 * conflict.
 *
 * @param options - `key` is an optional idempotency key.
 */
export async function submitDecision(
  ports: DecisionPorts,
  options: { user: Principal; name: string; request: DecisionRequest; key: string | undefined },
): Promise<DecisionResponse> {
  const { store, clock, secrets, settings } = ports;
  const { user, name, key } = options;
  const { reason } = options.request;
  const request = { ...options.request, ...(reason && { reason: cleanRemark(reason) }) };
  const { tenant } = user;
  const { incident } = (await getApprovalRequest(store, tenant, name)).value;
  const signingKeys = request.link === undefined ? [] : await secrets.read(linkSecretName);
  // Include the request body, so that a rejection that reuses an approval's key does not get the cached response.
  const receipt =
    key === undefined ? {} : { receipt: deriveId('decide', user.id, name, key, hashJson(copyAsJson(request) as Json)) };
  return commit<DecisionResponse>(store, { tenant, incident, ...receipt }, async () => {
    const now = clock.now();
    const storedUser = await requireApprover(store, user);
    const approvalRequest = await getApprovalRequest(store, tenant, name);
    await assertCoversPlan(store, storedUser.value, approvalRequest.value);
    const proposal = await requireItem(
      store,
      schemas.proposal,
      keys.proposal(tenant, incident, approvalRequest.value.proposal),
      `proposal ${approvalRequest.value.proposal}`,
    );
    const notification =
      request.link === undefined
        ? undefined
        : await loadItem(store, schemas.notification, getNotificationKey(approvalRequest.value, user.id));
    if (request.link !== undefined)
      validateApprovalLink(parseApprovalLink(request.link, signingKeys, now), {
        approvalRequest: approvalRequest.value,
        user,
        notification: notification?.value,
      });
    // A user can ask several questions, and approve again if their approval has lapsed.
    const id = deriveId(approvalRequest.value.id, user.id, `${request.verdict} ${approvalRequest.rev}`);
    const tally =
      request.verdict === 'approved' && isOpen(approvalRequest.value)
        ? await tallyApprovals(ports, toBallot(approvalRequest.value), proposal.value)
        : { request: toBallot(approvalRequest.value), voters: [], unsigned: [] };
    const head = await requireItem(store, schemas.incident, keys.incident(tenant, incident), `incident ${incident}`);
    const review = {
      approvalRequest: approvalRequest.value,
      proposal: proposal.value,
      incident: head.value,
      decision: request,
    };
    const voter = { ...user, ...storedUser.value };
    const { proof, approvers, isAlone, ...decided } = await checkDecision(ports, review, {
      user: voter,
      tally,
      id,
      now,
    });
    await assertRemarksSeen(store, review);
    await assertCanStart({ store, settings }, proposal, request);
    await assertStartsAsExpected(ports, review, tally.request.schedule, now);
    const authorization = await signDecision(ports, {
      request: decided.approvalRequest,
      proposal: proposal.value,
      decision: request,
      vote: { ...castVote(user, now), countsAs: proof.countsAs },
      earlier: approvers,
      isAlone,
    });
    const ended = decided.approvalRequest.status === 'approved' || decided.approvalRequest.status === 'rejected';
    const status =
      approvalRequest.value.confirmation === undefined &&
      (decided.approvalRequest.status === 'approved' || decided.approvalRequest.status === 'rejected')
        ? decided.approvalRequest.status
        : proposal.value.status;
    return {
      output: {
        approvalRequest: formatApprovalName(approvalRequest.value),
        status: decided.approvalRequest.status,
        approvals: decided.approvalRequest.approvals.length,
        requiredApprovals: decided.approvalRequest.requiredApprovals,
        ...(decided.approvalRequest.schedule && { schedule: decided.approvalRequest.schedule }),
        by: user.id,
      },
      writes: [
        checkUnchanged(storedUser),
        // The current user may have approved earlier, and a transaction cannot include an item twice.
        ...approvers.filter(({ vote }) => vote.by !== user.id).map((approver) => checkUnchanged(approver.user)),
        updateItem(anyRequest, approvalRequest, fromBallot(decided.approvalRequest)),
        createItem(schemas.decision, keys.decision(tenant, incident, id), { ...decided.decision, ...proof }),
        ...authorization,
        ...(request.verdict === 'rejected' && approvalRequest.value.confirmation === undefined
          ? await buildPlanVeto(store, { tenant, incident }, approvalRequest.value.proposal, now)
          : []),
        ...(status === proposal.value.status
          ? []
          : [updateItem(schemas.proposal, proposal, { ...proposal.value, status })]),
        ...(ended ? [await queueCallback(store, approvalRequest.value, now)] : []),
        ...(ended ? await queueFollowUpEmails(store, approvalRequest.value, now, 'ended') : []),
        ...(request.link === undefined
          ? []
          : [buildNotificationUpdate(approvalRequest.value, user.id, notification, { usedAt: now })]),
      ],
      log: [
        ...tally.unsigned.slice(0, 1).map((id) => buildRefusalEntry(proposal.value, id, now)),
        {
          at: now,
          actor: { kind: 'user', id: user.id },
          event: 'decision_made',
          subject: approvalRequest.value.id,
          detail: {
            proposal: proposal.value.id,
            verdict: request.verdict,
            planHash: request.planHash,
            reason: request.reason ?? '',
            ...(request.keepChanges && { keepChanges: true }),
            ...(request.skipStep && { skipStep: true }),
            ...(request.askBeforeRollback && { askBeforeRollback: true }),
            ...(request.confirm && { confirmed: proposal.value.plan.toConfirm ?? [] }),
            ...(isAlone && { singleApprover: true }),
            ...decided.approvalRequest.schedule,
            status: decided.approvalRequest.status,
            ...proof,
            ...(request.link !== undefined && { by: 'link' }),
          },
        },
      ],
    };
  });
}

const buildRefusalEntry = ({ id }: Proposal, user: string, at: string): AuditEntryDraft => ({
  at,
  actor: { kind: 'system', id: 'approvals' },
  event: 'authorization_refused',
  subject: id,
  detail: { message: `the approval of ${user} has no valid signature, and does not count` },
});

/**
 * Submits one user's decision on several approval requests, each in its own transaction. Requests that were already
 * decided or whose plan changed are skipped and reported. Requests that need more approvals stay pending.
 *
 * @throws MendgateError `NotFound` if the incident does not exist.
 */
export async function submitBatchDecision(
  ports: DecisionPorts,
  { user, incident, request }: { user: Principal; incident: string; request: BatchDecisionRequest },
): Promise<BatchDecisionResponse> {
  const { store, clock } = ports;
  const { tenant } = user;
  await requireItem(store, schemas.incident, keys.incident(tenant, incident), `incident ${incident}`);
  const { verdict, reason } = request;
  const decided: BatchDecisionResponse['decided'] = [];
  const skipped: BatchDecisionResponse['skipped'] = [];
  for (const { approvalRequest, ...reviewed } of request.approvalRequests) {
    const name = approvalRequest.includes('.')
      ? approvalRequest
      : formatApprovalName({ incident, id: approvalRequest });
    if (!name.startsWith(`${incident}.`)) {
      skipped.push({
        approvalRequest,
        code: 'NotFound',
        reason: `the approval request does not belong to incident ${incident}`,
      });
      continue;
    }
    try {
      const { confirmation, status } = (await getApprovalRequest(store, tenant, name)).value;
      if (verdict === 'approved' && status === 'info_needed')
        throw new MendgateError('Conflict', 'a question about this plan has no answer yet', 'Decide on it separately.');
      if (confirmation !== undefined)
        throw new MendgateError('Conflict', 'this request is a question about a running plan', 'Answer it separately.');
      // A plan with a note that asks for caution is approved by itself.
      const decision = { verdict, ...reviewed, seenNotes: [], ...(reason !== undefined && { reason }) };
      decided.push(await submitDecision(ports, { user, name, request: decision, key: undefined }));
    } catch (thrown) {
      const error = toMendgateError(thrown);
      const code = SkippableErrorCode.safeParse(error.code);
      // Any other error aborts the batch. Earlier decisions are kept, so the request can be retried.
      if (!code.success) throw thrown;
      skipped.push({ approvalRequest, code: code.data, reason: error.message });
    }
  }
  if (decided.length === 0) return { decided, skipped };
  return commit<BatchDecisionResponse>(store, { tenant, incident }, async () => ({
    output: { decided, skipped },
    writes: [],
    log: [
      {
        at: clock.now(),
        actor: { kind: 'user', id: user.id },
        event: verdict === 'approved' ? 'batch_approved' : 'batch_rejected',
        subject: incident,
        detail: {
          count: decided.length,
          approvalRequests: decided.map(({ approvalRequest }) => approvalRequest),
          reason: cleanRemark(reason ?? ''),
        },
      },
    ],
  }));
}

/**
 * Supersedes an approval request and resumes the workflow to plan an alternative, supplied values or an edit.
 *
 * @param options - `key` is an optional idempotency key.
 */
export async function submitReplacement(
  { store, clock }: Pick<Ports, 'store' | 'clock'>,
  options: { user: Principal; name: string; request: AlternativeRequest | EditRequest; key: string | undefined },
): Promise<AlternativeResponse> {
  const { user, name, request, key } = options;
  const { tenant } = user;
  const { incident } = (await getApprovalRequest(store, tenant, name)).value;
  const receipt = key === undefined ? {} : { receipt: deriveId('fix', user.id, name, key, hashJson(request as Json)) };
  return commit<AlternativeResponse>(store, { tenant, incident, ...receipt }, async () => {
    const now = clock.now();
    const storedUser = await requireApprover(store, user);
    const approvalRequest = await getApprovalRequest(store, tenant, name);
    const proposal = (await requireProposal(store, approvalRequest.value)).value;
    await assertCoversPlan(store, storedUser.value, approvalRequest.value);
    const review = { approvalRequest: approvalRequest.value, proposal, by: user.id, now };
    const { next, action, event, detail } =
      'params' in request ? await replaceWithEdit(store, review, request) : replaceWithAlternative(review, request);
    return {
      output: { approvalRequest: formatApprovalName(next), action, by: user.id },
      writes: [
        checkUnchanged(storedUser),
        updateItem(anyRequest, approvalRequest, next),
        ...(await buildPlanVeto(store, { tenant, incident }, approvalRequest.value.proposal, now)),
        await queueCallback(store, approvalRequest.value, now),
        ...(await queueFollowUpEmails(store, approvalRequest.value, now, 'ended')),
      ],
      log: [
        {
          at: now,
          actor: { kind: 'user', id: user.id },
          event,
          subject: next.id,
          detail: { proposal: proposal.id, planHash: request.planHash, action, ...detail },
        },
      ],
    };
  });
}

type Review = { approvalRequest: AnyRequest; proposal: Proposal; by: string; now: string };
type Replacement = Pick<AuditEntryDraft, 'event' | 'detail'> & { next: AnyRequest; action: string };

const replaceWithAlternative = (review: Review, request: AlternativeRequest): Replacement => ({
  next: selectAlternative({ ...review, ...request }),
  action: request.action,
  event: 'alternative_selected',
  detail: request.inputs ? { inputs: request.inputs } : {},
});

async function replaceWithEdit(store: Store, review: Review, request: EditRequest): Promise<Replacement> {
  const { approvalRequest, proposal, by, now } = review;
  assertReplaceable({ ...review, planHash: request.planHash });
  const { id: action, params: before } = proposal.plan.action;
  const { params: after, issues } = await checkEdit(store, proposal, request.params);
  if (issues.length > 0)
    throw new MendgateError(
      'InvalidInput',
      issues.map(({ field, message }) => (field ? `${field}: ${message}` : message)).join('; '),
      `The request is still pending. The plan's parameters are: ${Object.keys(before).join(', ') || 'none'}.`,
    );
  const notes = cleanRemark(request.notes ?? '');
  const replacedBy = { proposal: proposal.id, before, after, by, at: now, ...(notes && { notes }) };
  return {
    next: { ...approvalRequest, status: 'superseded', replacedBy },
    action,
    event: 'plan_edited',
    detail: { type: 'plan', before, edit: request.params, message: notes, voided: toBallot(approvalRequest).approvals },
  };
}
