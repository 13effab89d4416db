import type { User } from '../../contracts/auth/user.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Proposal, Remediation } from '../../contracts/remediation/remediation.ts';
import { sanitizeLine } from '../../text/text.ts';
import { requireApprover } from '../approvals/approvers.ts';
import { isAbout, isComplete, isGenuine, loadAuthorization } from '../approvals/authorizations.ts';
import { getApprovalRequest } from '../approvals/requests.ts';
import { buildPlanVeto, buildVeto, isVetoed } from '../approvals/vetoes.ts';
import { redactText } from '../platform/common/redaction.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { commit } from '../platform/store/commit.ts';
import { anyRequest, checkUnchanged, schemas, updateItem } from '../platform/store/schemas.ts';
import { buildOutcome } from './outcome.ts';
import { loadRemediationContext } from './remediation.ts';
import { buildEntry, combine, stopPlanHint } from './transitions.ts';

/**
 * Cancels an approved plan that has not started, with the effect of a rejection. Starting the plan writes the same
 * remediation, so only one of the two commits.
 *
 * @throws MendgateError `Conflict` if the plan is not approved and waiting.
 */
export async function cancelExecution(
  { store, clock, signer }: Pick<Ports, 'store' | 'clock' | 'signer'>,
  { user, name, reason: note }: { user: User; name: string; reason?: string | undefined },
): Promise<Remediation> {
  const { tenant } = user;
  const { incident } = (await getApprovalRequest(store, tenant, name)).value;
  const scope = { tenant, incident };
  const remediation = await commit<string>(store, scope, async () => {
    const now = clock.now();
    const approver = await requireApprover(store, user);
    const request = await getApprovalRequest(store, tenant, name);
    const context = await loadRemediationContext(store, request.value);
    const { status, proposal } = context.remediation.value;
    if (request.value.status !== 'approved')
      throw new MendgateError(
        'Conflict',
        `this approval request is ${request.value.status}`,
        'Only an approved plan can be canceled. Reject a pending one.',
      );
    if (status !== 'waiting' || proposal !== request.value.proposal)
      throw new MendgateError('Conflict', 'this plan has already started or ended', stopPlanHint);
    const reason = `${user.id} canceled the approved plan${note ? `: ${redactText(sanitizeLine(note))}` : ''}`;
    const ended: Remediation = {
      ...context.remediation.value,
      status: 'ended',
      outcome: 'rejected',
      reason,
      endedAt: now,
    };
    // A plan that no user has approved is a decoy for another one. A cancellation must also work without the key.
    const isReal = await isApprovedByUsers({ store, signer }, { ...context.proposal.value, ...scope }).catch(
      () => false,
    );
    const veto = isReal
      ? await buildPlanVeto(store, scope, context.proposal.value.id, now)
      : await buildVeto(store, scope, { at: now, withdrawn: [proposal], spared: [] });
    const writes = [
      checkUnchanged(approver),
      ...veto,
      updateItem(anyRequest, request, { ...request.value, status: 'withdrawn' }),
      updateItem(schemas.proposal, context.proposal, { ...context.proposal.value, status: 'withdrawn' }),
      updateItem(schemas.remediation, context.remediation, ended),
    ];
    const origin = { at: now, actor: { kind: 'user', id: user.id } } as const;
    const log = [buildEntry(origin, 'execution_canceled', request.value.id, { proposal, reason })];
    return { output: ended.id, ...combine({ writes, log }, await buildOutcome(store, context.incident, ended, now)) };
  });
  return (await loadRemediationContext(store, { ...scope, remediation })).remediation.value;
}

async function isApprovedByUsers({ store, signer }: Pick<Ports, 'store' | 'signer'>, proposal: Proposal) {
  const authorization = (await loadAuthorization(store, proposal, 'plan'))?.value;
  if (authorization === undefined) return false;
  const { statement } = authorization;
  if (statement.votes.length === 0 || !isComplete(statement) || !isAbout(statement, proposal)) return false;
  return (await isGenuine(signer, authorization)) && !(await isVetoed(store, statement));
}
