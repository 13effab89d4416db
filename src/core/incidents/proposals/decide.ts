import type { Instant } from '../../../contracts/common/time.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import type { PolicyDecision } from '../../../contracts/remediation/policy.ts';
import type { Proposal } from '../../../contracts/remediation/remediation.ts';
import { decideApproval } from '../../learning/autonomy.ts';
import { findUnownedTarget } from '../../platform/access/tenancy/plans.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { isAllowedBySeverity } from '../../policy/evaluate.ts';
import { getProposalFacts } from '../../policy/facts.ts';
import { applySafeguards } from './safeguards.ts';

type DecisionPorts = Pick<Ports, 'store' | 'settings'>;

/** Decides whether a proposal runs, needs approval or is refused: by policy, earned autonomy and the incident's safeguards. */
export async function decideProposal(
  ports: DecisionPorts,
  incident: Incident,
  proposal: Proposal,
  now: Instant,
): Promise<PolicyDecision> {
  const facts = getProposalFacts({ incident: { value: incident }, proposal: { value: proposal } });
  const decision = askAgain(await decideApproval(ports, proposal, facts, now), proposal);
  const policy = await ports.settings.read(incident.tenant, 'policy');
  const isAllowed = isAllowedBySeverity(policy.value, facts, policy.stamp);
  const checked = await applySafeguards(ports.store, incident, decision, isAllowed);
  return facts.chosen?.isRequested ? limitToProject(ports.store, incident, proposal, checked) : checked;
}

/** Whether a drafted proposal would wait for a user, or be refused, even if it passed its dry run. */
export async function wouldNeedApproval(
  ports: DecisionPorts,
  incident: Incident,
  proposal: Proposal,
  now: Instant,
): Promise<boolean> {
  const passed = { ok: true, message: '' };
  const dryRun = { at: now, ok: true, forward: passed, rollback: passed, warnings: [], limitations: [] };
  return (await decideProposal(ports, incident, { ...proposal, dryRun }, now)).verdict !== 'allow';
}

/** A plan whose approval has lapsed needs a new one from users, who must see why. */
function askAgain(decision: PolicyDecision, { previousLapse }: Proposal): PolicyDecision {
  if (previousLapse === undefined || decision.verdict === 'refuse') return decision;
  const notice = `This plan needs a new approval, because ${previousLapse}.`;
  return {
    ...decision,
    ...(decision.verdict === 'allow' && { verdict: 'needs_approval', reason: notice }),
    warning: [notice, decision.warning].filter(Boolean).join(' '),
  };
}

/** A member of a project must not get around a tenant-wide approver by requesting a runbook that the policy allows. */
async function limitToProject(
  store: Store,
  incident: Incident,
  { plan }: Proposal,
  decision: PolicyDecision,
): Promise<PolicyDecision> {
  const name = decision.verdict === 'allow' && (await findUnownedTarget(store, incident, plan));
  if (!name) return decision;
  return { ...decision, verdict: 'needs_approval', reason: `Approval is required because no project owns ${name}.` };
}
