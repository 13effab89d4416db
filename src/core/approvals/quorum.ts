import type { User } from '../../contracts/auth/user.ts';
import type { Instant } from '../../contracts/common/time.ts';
import type { WorkflowSettings } from '../../contracts/config/settings.ts';
import { listAuthors, type Proposal } from '../../contracts/remediation/remediation.ts';
import type { AnyRequest, Ballot } from '../../shared/remediation/request.ts';
import { hasSelfSignIn } from '../platform/access/auth/email-sign-in.ts';
import type { Site } from '../platform/ports/configuration.ts';
import type { Item, Store } from '../platform/ports/storage.ts';
import { incidentPartition, indexes, keys, prefixes } from '../platform/store/keys.ts';
import { iterateIndex, loadItems, parseList } from '../platform/store/read.ts';
import { anyRequest, schemas } from '../platform/store/schemas.ts';
import { loadStoredSetting } from '../platform/store/settings.ts';
import { canApprove, selectPlanApprovers } from './approvers.ts';

/** A tenant's approvers and owners, including those who are only invited or are limited to projects. */
export interface Roster {
  approvers: User[];
  /** Set if there is exactly one approver. A member of a group, or a user whose record cannot be read, could be a second. */
  onlyApprover: string | undefined;
  /** Whether the setting is on, even if it does not apply. */
  isSingleApproverOn: boolean;
  /** Whether an email address lets a user sign in without a link from an owner. */
  hasSelfSignIn: boolean;
}

type QuorumTerms = Pick<Ballot, 'requiredApprovals' | 'openedAt' | 'onlyApprover'> & {
  /** The number of approvals below which a lower setting cannot take the request. The default is `requiredApprovals`. */
  minApprovals?: number;
};

/**
 * Reads the users from an index, and the newest approvers from their records, because on AWS the index can lag behind.
 *
 * @param site - Without it, every user with an email address is assumed to be able to sign in.
 */
export async function loadRoster(store: Store, tenant: string, site?: Site): Promise<Roster> {
  const stored = await store.get(keys.owners(tenant));
  const owners = stored && parseList(schemas.owners, [stored])[0]?.value;
  const items = new Map<string, Item>();
  for await (const item of iterateIndex(store, { list: indexes.users(tenant), limit: 200 })) items.set(item.pk, item);
  for (const item of await Promise.all((owners?.newApprovers ?? []).map((id) => store.get(keys.user(tenant, id)))))
    if (item !== undefined) items.set(item.pk, item);
  const users = parseList(schemas.user, [...items.values()]).map(({ value }) => value);
  const isReadable = users.length === items.size && (stored === undefined || owners !== undefined);
  const isComplete = isReadable && !owners?.hasApproverGroups;
  const approvers = users.filter(canApprove);
  // Only a saved setting turns the mode on, never a default, so that the audit log names who did it.
  const workflow = await loadStoredSetting(store, tenant, 'workflow');
  return {
    approvers,
    onlyApprover: approvers.length === 1 && isComplete ? approvers[0]?.id : undefined,
    isSingleApproverOn: workflow?.value?.singleApprover === true,
    hasSelfSignIn: site === undefined || hasSelfSignIn(site),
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
  const earlier = await loadItems(store, anyRequest, pk, prefixes.approvalRequest);
  return earlier.some(({ value }) => value.remediation === remediation && value.onlyApprover !== only)
    ? undefined
    : only;
}

const getSingleApprover = (roster: Roster, { onlyApprover }: Pick<QuorumTerms, 'onlyApprover'>) =>
  roster.isSingleApproverOn && roster.onlyApprover === onlyApprover ? onlyApprover : undefined;

/** Whether single-approver mode lets a user approve a request now: they were the only approver, and still are. */
export const isSingleApprover = async (
  store: Store,
  request: Pick<AnyRequest, 'tenant' | 'onlyApprover'>,
  user: string,
): Promise<boolean> =>
  request.onlyApprover === user && getSingleApprover(await loadRoster(store, request.tenant), request) === user;

/** Returns an open request as single-approver mode treats it. An approval from before the mode must be given again. */
export const waiveQuorum = <T extends Pick<Ballot, 'approvalsToSkip'>>(request: T) => ({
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
  const available = countIndependentVotes({ ...roster, approvers: candidates }, listAuthors(proposal), terms.openedAt);
  if (available >= terms.requiredApprovals) return {};
  const problem =
    available === 0
      ? 'Nobody can approve this plan.'
      : `This plan needs ${terms.requiredApprovals} approvals, but only ${available} can be given.`;
  const authors = [...new Set(listAuthors(proposal))];
  const verb = proposal.submission ? 'submitted' : 'asked for';
  const exclusion =
    authors.length > 1
      ? `${authors.join(' and ')} count as having ${verb} it and cannot approve it.`
      : authors[0] && `${authors[0]} ${verb} it and cannot approve it.`;
  return { blocker: [problem, exclusion, suggestRemedy(roster, terms, proposal, available)].filter(Boolean).join(' ') };
}

/** Says which future plans could not get their approvals after a user was added or changed, and what to do. */
export function forecastBlocker(stored: Roster, user: User, { approvals }: WorkflowSettings): string | undefined {
  // The index may not have the change yet.
  const approvers = [...stored.approvers.filter(({ id }) => id !== user.id), user].filter(canApprove);
  if (stored.isSingleApproverOn && approvers.length === 1) return undefined;
  const available = countIndependentVotes({ ...stored, approvers }, [], undefined);
  const risks = Object.entries(approvals ?? {}).flatMap(([risk, required]) => (required > available ? risk : []));
  if (risks.length === 0) return undefined;
  return [
    stored.isSingleApproverOn && 'Single-approver mode does not apply with several approvers.',
    `Plans with ${risks.join(' or ')} risk cannot be approved, because only ${available} of their approvals can be given.`,
    available < approvers.length && 'An approver who uses a sign-in link counts as the owner who gave them access.',
    `To allow them, ${describeLowering(risks, available)}. Or add approvers who sign in by email or single sign-on.`,
  ]
    .filter(Boolean)
    .join(' ');
}

const describeLowering = (risks: readonly string[], count: number): string =>
  `lower the required approvals under Settings > Approval rules, or with \`mendgate config set workflow ${risks.map((risk) => `approvals.${risk}=${count}`).join(' ')}\``;

/**
 * Estimates what `verifyVote` will accept, which also depends on how each user signs in.
 *
 * @param openedAt - Undefined for a future request.
 */
function countIndependentVotes(roster: Roster, authors: readonly string[], openedAt: Instant | undefined): number {
  const votes = roster.approvers.map(({ id, email, identity, accessChanges = [] }) => {
    const needsSignInLink = identity === undefined && (email === undefined || !roster.hasSelfSignIn);
    const others = accessChanges
      .filter(({ at }) => needsSignInLink || (openedAt !== undefined && at >= openedAt))
      .map(({ by }) => by);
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
  available: number,
): string {
  const turnOn =
    'turn on single-approver mode under Settings > Approval rules, or with `mendgate config set workflow singleApprover=true`';
  if (only !== undefined && only === terms.onlyApprover) return `To approve it alone, ${turnOn}.`;
  const again = proposal.submission ? 'reject this plan and submit it again' : 'investigate the incident again';
  const lower = describeLowering([proposal.plan.action.risk], available);
  if (available >= (terms.minApprovals ?? terms.requiredApprovals)) return `To approve it, ${lower}.`;
  if (only === undefined && available > 0)
    return `Either add approvers who sign in by email or single sign-on, or ${lower}. Neither applies to this request, so then ${again}.`;
  if (only === undefined)
    return `Add approvers who sign in by email or single sign-on, then ${again}. An approver who is added later, or who uses a sign-in link, counts as the owner who gave them access.`;
  return `There were other approvers when it was proposed. To approve it alone, ${isSingleApproverOn ? again : `${turnOn}, ${again}`}.`;
}
