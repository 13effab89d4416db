import type { Json } from '../../../contracts/common/json.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import { hasSimulationFlag } from '../../../contracts/deployment/simulation.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import type { Plan, PlanRunbook, SourcedCall } from '../../../contracts/remediation/plan.ts';
import type { PlanEdit, Proposal } from '../../../contracts/remediation/remediation.ts';
import { describeReason } from '../../../views/remediation/approval-reasons.ts';
import { buildPlan, createEmptyAnalysis } from '../../planning/build-plan.ts';
import { checkPlan } from '../../planning/check-plan.ts';
import { sourceReliability } from '../../planning/confidence.ts';
import { attachDeployers } from '../../planning/deployers/attach.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { redactText } from '../../platform/common/redaction.ts';
import { keys } from '../../platform/store/keys.ts';
import { requireItem } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import { openResource } from '../collect/readers.ts';
import { createProposal } from './create-proposal.ts';
import { draftRunbookProposal, type RunbookPorts } from './runbook-proposal.ts';

type BuildResult = { plan: Plan } | { refused: string };

/** The proposal that is being replaced. */
interface Revision {
  incident: Incident;
  proposal: Proposal;
  now: Instant;
}

/**
 * Drafts the proposal that follows an approver's edit. A refused edit does not end the remediation: the plan from
 * before it is proposed again with the reason. So is a plan whose approval has lapsed.
 *
 * @param edit - The edit that superseded the proposal's approval request, if any.
 * @returns Undefined if the proposal is being replaced for another reason.
 */
export async function draftRevision(
  ports: RunbookPorts,
  revision: Revision,
  edit: PlanEdit | undefined,
): Promise<Proposal | undefined> {
  if (edit !== undefined) return draftEdit(ports, revision, edit);
  const { tenant, incident, edit: applied, policy, dryRun, lapse } = revision.proposal;
  if (lapse !== undefined) return { ...toNextProposal(revision.proposal, revision), previousLapse: lapse };
  if (applied === undefined || policy?.verdict !== 'refuse') return undefined;
  const key = keys.proposal(tenant, incident, applied.proposal);
  const original = await requireItem(ports.store, schemas.proposal, key, `proposal ${applied.proposal}`);
  const failure = dryRun && [dryRun.forward, dryRun.rollback].find(({ ok }) => !ok);
  return toNextProposal(original.value, revision, failure?.message ?? describeReason(policy));
}

async function draftEdit(ports: RunbookPorts, revision: Revision, edit: PlanEdit): Promise<Proposal> {
  const { proposal } = revision;
  const { runbook } = proposal.plan;
  const built = await (runbook ? rebuildRunbook(ports, revision, runbook, edit) : rebuildAction(ports, revision, edit));
  if ('refused' in built) return toNextProposal(proposal, revision, built.refused);
  const plan = replaceChange(proposal.plan, built.plan);
  return attachDeployers(ports, toNextProposal({ ...proposal, plan, edit, hasSuppliedInputs: true }, revision));
}

/** A revision collects no evidence, so it keeps the cluster and alert revision of the proposal that it copies. */
function toNextProposal(source: Proposal, { incident, proposal, now }: Revision, refusal?: string): Proposal {
  const { remediation, attempt, alternative } = proposal;
  const planned = { ...incident, cluster: source.cluster, alertRevision: source.alertRevision };
  return createProposal(
    { incident: planned, remediation, attempt, alternative: alternative + 1, now },
    { ...source, isSimulated: hasSimulationFlag(source), inputError: refusal && redactText(refusal) },
  );
}

/** An edit changes what is done. The origin, evidence and preconditions stay. */
function replaceChange(original: Plan, rebuilt: Plan): Plan {
  const { title, solution, action, steps, diff, rollback, blastRadius, runbook } = rebuilt;
  const { finalSteps, warnings, toConfirm, notes } = rebuilt;
  const getSource = ([name, value]: [string, Json]) =>
    isJsonEqual(value, original.action.params[name]) ? (original.sources[name] ?? 'human') : 'human';
  const sources = Object.fromEntries(
    Object.entries(action.params).map((entry) => [entry[0], getSource(entry)] as const),
  );
  const confidence = Math.min(original.confidence, sourceReliability.human);
  const plan = {
    ...original,
    // Other values make another change.
    sameAs: undefined,
    parts: rebuilt.parts,
    sources,
    confidence,
    title,
    solution,
    action,
    steps,
    finalSteps,
    diff,
    rollback,
    blastRadius,
    runbook,
    warnings,
    toConfirm,
    notes,
  };
  if (original.verification.type === 'runbook' && rebuilt.verification.type === 'runbook')
    plan.verification = { ...original.verification, checks: rebuilt.verification.checks };
  // Other values can select other steps of a runbook, which are verified in another way.
  else if (runbook !== undefined) plan.verification = rebuilt.verification;
  return plan;
}

async function rebuildRunbook(
  ports: RunbookPorts,
  { incident, proposal, now }: Revision,
  runbook: PlanRunbook,
  edit: PlanEdit,
): Promise<BuildResult> {
  const { remediation, plan } = proposal;
  const chosen = { action: plan.action.id, inputs: edit.after };
  const givenBy = plan.origin === 'llm' ? 'llm' : undefined;
  const draft = await draftRunbookProposal(ports, { incident, remediation, runbook, chosen, givenBy, now });
  if ('refused' in draft) return draft;
  if (draft.proposal.plan.runbook?.version !== runbook.version)
    return { refused: 'another version of the runbook was activated' };
  return draft.proposal.inputError === undefined ? draft.proposal : { refused: draft.proposal.inputError };
}

async function rebuildAction(
  ports: RunbookPorts,
  { incident, proposal, now }: Revision,
  edit: PlanEdit,
): Promise<BuildResult> {
  const { plan, id, tenant } = proposal;
  const action: SourcedCall = {
    ...plan.action,
    params: edit.after,
    source: 'human',
    reason: `The values were edited by ${edit.by}.`,
  };
  const analysis = createEmptyAnalysis(plan.target, { id: plan.pattern, title: plan.rootCause });
  const location = { ...incident, cluster: proposal.cluster, resource: plan.target };
  const reader = await openResource(ports, location, { session: id, at: now });
  const cluster = await reader.readLive([{ id, rank: 1, analysis, actions: [action] }]);
  const guardrails = (await ports.settings.read(tenant, 'guardrails')).value;
  const findings = incident.diagnosis?.findings;
  const context = { findings, cluster, guardrails };
  const built = buildPlan({
    ...context,
    analysis,
    action,
    isSimulated: hasSimulationFlag(proposal),
    chosenBy: 'editor',
  });
  // Other values still reverse the same change.
  return 'refused' in built
    ? built
    : checkPlan({ ...built.plan, reverses: plan.reverses, weakLink: plan.weakLink }, context);
}
