import type { User } from '../../contracts/auth/user.ts';
import { type ApprovalRequest, listAuthors, type Proposal } from '../../contracts/remediation/remediation.ts';
import type { Item, Store } from '../platform/ports/storage.ts';
import { incidentPartition, indexes, prefixes } from '../platform/store/keys.ts';
import { iterateIndex, loadItems, parseList } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { loadStoredSetting } from '../platform/store/settings.ts';
import { canApprove, selectPlanApprovers } from './approvers.ts';

/** A tenant's approvers and owners, including those who are only invited or are limited to projects. */
export interface Roster {
  approvers: User[];
  /** Set if there is exactly one approver. A user whose record cannot be read could be a second. */
  onlyApprover: string | undefined;
  /** Whether the setting is on, even if it does not apply. */
  isSingleApproverOn: boolean;
}

type QuorumTerms = Pick<ApprovalRequest, 'requiredApprovals' | 'openedAt' | 'onlyApprover'>;

/** Reads the users from an index, which on AWS can lag a moment behind a change of role. */
export async function loadRoster(store: Store, tenant: string): Promise<Roster> {
  const items: Item[] = [];
  for await (const item of iterateIndex(store, { list: indexes.users(tenant), limit: 200 })) items.push(item);
  const users = parseList(schemas.user, items).map(({ value }) => value);
  const approvers = users.filter(canApprove);
  // Only a saved setting turns the mode on, never a default, so that the audit log names who did it.
  const workflow = await loadStoredSetting(store, tenant, 'workflow');
  return {
    approvers,
    onlyApprover: approvers.length === 1 && users.length === items.length ? approvers[0]?.id : undefined,
    isSingleApproverOn: workflow?.value?.singleApprover === true,
  };
}

/**
 * Returns the `onlyApprover` of a request that opens now. The remediation's earlier requests count too, or an owner
 * could remove the other approvers and then edit the plan to get a new request.
 */
export async function findOnlyApprover(store: Store, proposal: Proposal): Promise<string | undefined> {
  const { tenant, incident, remediation } = proposal;
  const only = (await loadRoster(store, tenant)).onlyApprover;
  if (only === undefined) return undefined;
  const pk = incidentPartition(tenant, incident);
  const earlier = await loadItems(store, schemas.approvalRequest, pk, prefixes.approvalRequest);
  return earlier.some(({ value }) => value.remediation === remediation && value.onlyApprover !== only)
    ? undefined
    : only;
}

const getSingleApprover = (roster: Roster, { onlyApprover }: QuorumTerms) =>
  roster.isSingleApproverOn && roster.onlyApprover === onlyApprover ? onlyApprover : undefined;

/** Whether single-approver mode lets a user approve a request now: they were the only approver, and still are. */
export const isSingleApprover = async (store: Store, request: ApprovalRequest, user: string): Promise<boolean> =>
  request.onlyApprover === user && getSingleApprover(await loadRoster(store, request.tenant), request) === user;

/** Returns an open request as single-approver mode treats it. An approval from before the mode must be given again. */
export const waiveQuorum = <T extends Pick<ApprovalRequest, 'approvalsToSkip'>>(request: T) => ({
  ...request,
  approvals: [],
  requiredApprovals: 1,
  ...(request.approvalsToSkip !== undefined && { approvalsToSkip: 1 }),
});

/** Says who can approve a plan alone, or why it cannot get its approvals and what to do. It authorizes nothing. */
export async function assessQuorum(
  store: Store,
  roster: Roster,
  terms: QuorumTerms,
  proposal: Proposal,
): Promise<{ singleApprover?: string; blocker?: string }> {
  const singleApprover = getSingleApprover(roster, terms);
  if (singleApprover !== undefined) return { singleApprover };
  const candidates = await selectPlanApprovers(store, roster.approvers, proposal);
  const available = countIndependentVotes(candidates, listAuthors(proposal), terms);
  if (available >= terms.requiredApprovals) return {};
  const problem =
    available === 0
      ? 'Nobody can approve this plan.'
      : `This plan needs ${terms.requiredApprovals} approvals, but only ${available} can be given.`;
  const authors = [...new Set(listAuthors(proposal))].join(', ');
  const exclusion =
    authors && `${authors} ${proposal.submission ? 'submitted' : 'asked for'} it and cannot approve it.`;
  return { blocker: [problem, exclusion, suggestRemedy(roster, terms, proposal)].filter(Boolean).join(' ') };
}

/** Estimates what `verifyVote` will accept, which also depends on how each user signs in. */
function countIndependentVotes(users: readonly User[], authors: readonly string[], { openedAt }: QuorumTerms): number {
  const votes = users.map(({ id, email, identity, accessChanges = [] }) => {
    const needsSignInLink = email === undefined && identity === undefined;
    const others = accessChanges.filter(({ at }) => needsSignInLink || at >= openedAt).map(({ by }) => by);
    return [id, `mailto:${email?.toLowerCase() ?? id}`, ...others];
  });
  const counted = new Set(authors);
  let count = 0;
  for (const holders of votes.sort((a, b) => a.length - b.length)) {
    if (holders.some((holder) => counted.has(holder))) continue;
    for (const holder of holders) counted.add(holder);
    count += 1;
  }
  return count;
}

function suggestRemedy(
  { onlyApprover: only, isSingleApproverOn }: Roster,
  terms: QuorumTerms,
  proposal: Proposal,
): string {
  const turnOn =
    'turn on single-approver mode under Settings > Approvers, or with `mendgate config set workflow singleApprover=true`';
  if (only !== undefined && only === terms.onlyApprover) return `To approve it alone, ${turnOn}.`;
  const again = `reject this plan and ${proposal.submission ? 'submit it' : 'investigate'} again`;
  if (only === undefined)
    return `Add approvers who sign in by email or single sign-on, then ${again}. An approver who is added later, or who uses a sign-in link, counts as the owner who gave them access.`;
  return `There were other approvers when it was proposed. To approve it alone, ${isSingleApproverOn ? again : `${turnOn}, ${again}`}.`;
}
