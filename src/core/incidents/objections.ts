import type { ApprovalDetails } from '../../contracts/api/approvals.ts';
import { type ChildMapper, mapChildren, omitField } from '../../contracts/common/json.ts';
import { toSentence } from '../../contracts/common/text.ts';
import type { Instant } from '../../contracts/common/time.ts';
import type { ApprovalRequest, Proposal } from '../../contracts/remediation/remediation.ts';
import { loadRoster } from '../approvals/quorum.ts';
import { decideAgain } from '../learning/track-record.ts';
import { isJsonEqual } from '../platform/common/json.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { getProposalFacts, type PolicyFacts } from '../policy/facts.ts';
import { findBlockingFreeze } from '../policy/freezes.ts';
import { isKillSwitchOn } from '../policy/kill-switch.ts';
import type { RemediationContext } from './remediation.ts';

const killSwitchObjection = 'The kill switch is on.';

type ObjectionPorts = Pick<Ports, 'store' | 'settings'>;

/**
 * Lists, as sentences, what would now keep Mendgate from running the steps of a request on one user's word. Mendgate
 * cannot stop a user, so they acknowledge these instead. Nothing stands between a user and an undo.
 *
 * @returns Undefined if there are none.
 */
export async function findObjections(
  ports: ObjectionPorts,
  context: RemediationContext,
  { kind, userSteps }: Pick<ApprovalRequest, 'kind' | 'userSteps'>,
  now: Instant,
): Promise<string[] | undefined> {
  if (userSteps?.direction !== 'forward') return undefined;
  const [proposal, facts] = [context.proposal.value, getProposalFacts(context)];
  const objections = [
    ...(await (kind === 'suggestion' ? listPlanObjections : listFreezes)(ports, proposal, facts, now)),
    ...((await isKillSwitchOn(ports.store, proposal.tenant)) ? [killSwitchObjection] : []),
  ];
  return objections.length > 0 ? objections : undefined;
}

async function listPlanObjections(ports: ObjectionPorts, proposal: Proposal, facts: PolicyFacts, now: Instant) {
  const { tenant, plan } = proposal;
  const { objections = [] } = await decideAgain(ports, proposal, { facts, now });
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

/**
 * Removes from a response the commands that its reader must first acknowledge objections to. A command is in its step,
 * and also in the parameters of its plan and its finding.
 *
 * @param requests - The requests in the response, as its reader sees them.
 */
export function omitObjectedCommands<T>(response: T, requests: readonly Pick<ApprovalDetails, 'plan' | 'steps'>[]): T {
  const commands = requests
    .flatMap(({ plan, steps }) =>
      steps.map(({ number, withheld }) => withheld === 'objections' && plan.steps[number - 1]),
    )
    .flatMap((step) => (step && step.type === 'command' ? [step.command ?? [], step.undo ?? []].flat() : []));
  const visit: ChildMapper = (value, name) =>
    name !== '' && commands.some((command) => isJsonEqual(command, value)) ? omitField : mapChildren(value, visit);
  return commands.length === 0 ? response : (visit(response, '') as T);
}
