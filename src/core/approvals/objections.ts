import { toSentence } from '../../contracts/common/text.ts';
import type { Instant } from '../../contracts/common/time.ts';
import type { PolicyDecision } from '../../contracts/remediation/policy.ts';
import type { Proposal } from '../../contracts/remediation/remediation.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { PolicyFacts } from '../policy/facts.ts';
import { findBlockingFreeze } from '../policy/freezes.ts';
import { isKillSwitchOn } from '../policy/kill-switch.ts';
import { loadRoster } from './quorum.ts';

const killSwitchObjection = 'The kill switch is on.';

/**
 * Lists, as sentences, what would keep Mendgate from running a suggested plan on one user's word. Mendgate cannot stop a
 * user, so they acknowledge these instead.
 *
 * @returns Undefined if there are none.
 */
export async function loadObjections(
  { store, settings }: Pick<Ports, 'store' | 'settings'>,
  { tenant, plan }: Proposal,
  policy: PolicyDecision | undefined,
): Promise<string[] | undefined> {
  const objections = [...(policy?.objections ?? [])];
  if (await isKillSwitchOn(store, tenant)) objections.push(killSwitchObjection);
  const quorum = (await settings.read(tenant, 'workflow')).value.approvals?.[plan.action.risk] ?? 1;
  if (quorum > 1) {
    const { isSingleApproverOn, onlyApprover } = await loadRoster(store, tenant);
    if (!isSingleApproverOn || onlyApprover === undefined)
      objections.push(`Mendgate would need ${quorum} approvals to make this change.`);
  }
  return objections.length > 0 ? objections : undefined;
}

/** Lists the objections to a user's step in a plan that has its approvals. Returns undefined if there are none. */
export async function loadPauseObjections(
  { store, settings }: Pick<Ports, 'store' | 'settings'>,
  { tenant }: Proposal,
  facts: PolicyFacts,
  now: Instant,
): Promise<string[] | undefined> {
  const freeze = findBlockingFreeze((await settings.read(tenant, 'policy')).value, facts, now);
  const objections = [
    ...(freeze === undefined ? [] : [toSentence(freeze)]),
    ...((await isKillSwitchOn(store, tenant)) ? [killSwitchObjection] : []),
  ];
  return objections.length > 0 ? objections : undefined;
}
