import type { Instant } from '../../contracts/common/time.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Proposal } from '../../contracts/remediation/remediation.ts';
import type { UserStepRequest } from '../../contracts/user-steps/request.ts';
import { toSentence } from '../../text/text.ts';
import { loadRoster } from '../approvals/quorum.ts';
import { decideAgain } from '../learning/track-record.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { getProposalFacts, type PolicyFacts } from '../policy/facts.ts';
import { findBlockingFreeze } from '../policy/freezes.ts';
import { isKillSwitchOn } from '../policy/kill-switch.ts';

const killSwitchObjection = 'The kill switch is on.';

type ObjectionPorts = Pick<Ports, 'store' | 'settings'>;

/**
 * Lists, as sentences, what would now keep Mendgate from running the steps of a request on one user's word. Mendgate
 * cannot stop a user, so they acknowledge these instead. Nothing stands between a user and an undo.
 */
export async function findObjections(
  ports: ObjectionPorts,
  context: { incident: { value: Incident }; proposal: { value: Proposal } },
  request: UserStepRequest,
  now: Instant,
): Promise<string[]> {
  if (request.userSteps.direction === 'rollback') return [];
  const [proposal, facts] = [context.proposal.value, getProposalFacts(context)];
  return [
    ...(await (request.confirmation ? listFreezes : listPlanObjections)(ports, proposal, facts, now)),
    ...((await isKillSwitchOn(ports.store, proposal.tenant)) ? [killSwitchObjection] : []),
  ];
}

async function listPlanObjections(ports: ObjectionPorts, proposal: Proposal, facts: PolicyFacts, now: Instant) {
  const { tenant, plan } = proposal;
  const { objections } = await decideAgain(ports, proposal, { facts, now });
  const quorum = (await ports.settings.read(tenant, 'workflow')).value.approvals?.[plan.action.risk] ?? 1;
  if (quorum === 1) return objections;
  const { isSingleApproverOn, onlyApprover } = await loadRoster(ports.store, tenant);
  if (isSingleApproverOn && onlyApprover !== undefined) return objections;
  return [...objections, `Mendgate would need ${quorum} approvals to make this change.`];
}

/** A plan that has started has its approvals, so of the policy only a freeze can object to it. */
async function listFreezes({ settings }: ObjectionPorts, { tenant }: Proposal, facts: PolicyFacts, now: Instant) {
  const freeze = findBlockingFreeze((await settings.read(tenant, 'policy')).value, facts, now);
  return freeze === undefined ? [] : [toSentence(freeze)];
}
