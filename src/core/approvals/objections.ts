import type { PolicyDecision } from '../../contracts/remediation/policy.ts';
import type { Proposal } from '../../contracts/remediation/remediation.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { isKillSwitchOn } from '../policy/kill-switch.ts';
import { loadRoster } from './quorum.ts';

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
  if (await isKillSwitchOn(store, tenant)) objections.push('The kill switch is on.');
  const quorum = (await settings.read(tenant, 'workflow')).value.approvals?.[plan.action.risk] ?? 1;
  if (quorum > 1) {
    const { isSingleApproverOn, onlyApprover } = await loadRoster(store, tenant);
    if (!isSingleApproverOn || onlyApprover === undefined)
      objections.push(`Mendgate would need ${quorum} approvals to make this change.`);
  }
  return objections.length > 0 ? objections : undefined;
}
