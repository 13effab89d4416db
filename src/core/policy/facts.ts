import type { Severity } from '../../contracts/alerts/alert.ts';
import { isRevertAction, undoActionId } from '../../contracts/changes/revert.ts';
import { Resource } from '../../contracts/common/resource.ts';
import { hasSimulationFlag, simulatedClusterId } from '../../contracts/deployment/simulation.ts';
import type { BandOverride, Incident } from '../../contracts/incidents/incident.ts';
import {
  type DryRunResult,
  getOrigin,
  listAllSteps,
  type Origin,
  type Plan,
  type Risk,
} from '../../contracts/remediation/plan.ts';
import type { PlainGrounds } from '../../contracts/remediation/policy-grounds.ts';
import type { Proposal } from '../../contracts/remediation/remediation.ts';
import { listOpenWarnings } from '../../contracts/remediation/safety.ts';
import { hasRollback, isIrreversible, isSuggested } from '../../contracts/remediation/step.ts';
import { formatAwsLocation } from '../../views/common/resource.ts';
import { listCodeChanges } from '../actions/safety/effects/code-changes.ts';
import { listEffects } from '../actions/safety/effects/effects.ts';
import { listEquivalentActions, listPlanActions } from '../actions/safety/effects/equivalent-actions.ts';
import { inferOwnerName } from '../alerts/workload-names.ts';
import type { Stored } from '../platform/store/schemas.ts';

/** Where a resource is, as `target` in a condition sees it. */
interface Location {
  cluster?: string | undefined;
  namespace?: string | undefined;
}

/** The facts about a plan that policy conditions can test. */
export interface PolicyFacts {
  /** Defaults to `rules`. `requested` is a runbook that a caller selected, and that would otherwise be `rules`. */
  origin?: Origin | 'requested';
  severity: Severity;
  risk: Risk;
  action: string;
  /** The other actions that would make exactly the same writes. They count as the plan's own. */
  sameActions?: readonly string[];
  /** Every other action that the plan includes, or that would have one of its effects. They can only restrict it. */
  otherActions?: readonly string[];
  /** The merged candidates, and the actions that a runbook calls. */
  parts?: Plan['parts'];
  cause: string;
  /** The cluster ID, or the location of an AWS resource. */
  cluster?: string | undefined;
  namespace?: string;
  /** The other locations that the steps change. */
  otherLocations?: readonly Location[];
  /** The name of the plan's target. */
  name?: string | undefined;
  /** The names of the other resources that the steps change, and of the workloads whose pods or Jobs they change. */
  otherNames?: readonly string[];
  isSimulated?: boolean | undefined;
  confidence: number;
  workloads: number;
  replicas?: number;
  steps?: number;
  /** Whether any step cannot be undone, or can lose data. */
  irreversible?: boolean;
  /** What each irreversible step amounts to, such as `pod.delete` after a template change. Defaults to `action`. */
  irreversibleActions?: string[];
  /** Whether the rollback of every reversible step passed the dry run. */
  hasRollback: boolean;
  dryRunPassed: boolean;
  /** Set if a user runs every step. */
  isSuggested?: true;
  /** Set if the plan asks an approver for values, or was built from them. */
  inputs?: 'missing' | 'supplied';
  chosen?: ChosenFacts | undefined;
  /** The warnings of the safety check that need no confirmation, if it has any. */
  warnings?: string[];
  /** Set if the plan has something to confirm separately. */
  needsConfirmation?: true;
  /** The workloads that the steps give other code. */
  codeChanges?: readonly Resource[];
  /** Set by `decide` if the team has declared everything that the plan changes safe to roll back. */
  isSafeToRollBack?: boolean;
  /** Set by `decide` if one of `codeChanges` has no such declaration. */
  hasUndeclaredCode?: boolean;
  /** Set if the plan reverses a change whose author stated a reason. */
  overridesReason?: true;
  /** Set if an LLM recommended or opposed this plan of the rules. */
  hasOpinion?: true;
  /** Applied after the conditions, by `applyBandOverride`. */
  bandOverride?: Omit<BandOverride, 'signature'> | undefined;
}

/** The severity of a plan without a triaged alert. */
export const defaultSeverity: Severity = 'high';

/** Whether a model chose the plan or found its cause. The plan hash covers the preconditions but not `origin`. */
export const isFromLlm = (plan: Plan): boolean =>
  plan.origin === 'llm' || plan.preconditions.some((item) => getOrigin(item) === 'llm');

function listOtherActions(plan: Plan): string[] {
  const { parts = [], sameAs = [] } = plan;
  const undo = plan.steps.some(({ undoes }) => undoes !== undefined) ? [undoActionId] : [];
  const ids = new Set([...listPlanActions(plan), ...undo, ...sameAs, ...parts.map(({ action }) => action)]);
  return [...ids].filter((id) => id !== plan.action.id);
}

/** Lists a plan's target, and then everything that it writes to. */
export function listTargets(plan: Plan): Resource[] {
  // A connection has no location, so a command counts where the resource is that its runbook was selected for.
  const subject = Resource.safeParse(plan.runbook?.variables?.resource).data ?? plan.target;
  const written = listEffects(plan).flatMap(({ step, resource }) =>
    step.type === 'runbook.step' ? [subject] : [step.ref, resource],
  );
  return [plan.target, ...written];
}

/** Lists each location that a plan writes to once, except that of its target. */
function listOtherLocations(plan: Plan, cluster: string | undefined): Location[] {
  const locations = listTargets(plan).map((resource) => ({
    cluster: formatAwsLocation(resource) ?? cluster,
    namespace: resource.namespace,
  }));
  return [...new Map(locations.map((location) => [JSON.stringify(location), location])).values()].slice(1);
}

/** Builds the input for policy evaluation. */
export function buildPolicyFacts(input: {
  plan: Plan;
  cluster?: string | undefined;
  isSimulated?: boolean | undefined;
  bandOverride?: PolicyFacts['bandOverride'];
  hasSuppliedInputs?: boolean | undefined;
  chosen?: ChosenFacts | undefined;
  severity: Severity | undefined;
  /** Undefined if no dry run was attempted, in which case the rollback is also unverified. */
  dryRun: (Pick<DryRunResult, 'ok'> & { rollback: Pick<DryRunResult['rollback'], 'ok'> }) | undefined;
}): PolicyFacts {
  const { plan, isSimulated, severity, dryRun } = input;
  const isLlmPlan = isFromLlm(plan);
  const irreversibleActions = listEffects(plan)
    .filter(({ step }) => isIrreversible(step) && plan.steps.includes(step))
    .map(listEquivalentActions)
    .flatMap((ids) => (ids.length > 0 ? ids : plan.action.id));
  // A final step needs approval like any irreversible one, but no policy expects a rollback for it.
  const irreversible = listAllSteps(plan).some(({ effect }) => effect === 'irreversible' || effect === 'lossy');
  const warnings = listOpenWarnings(plan)
    .filter((item) => !item.needsConfirmation)
    .map(({ message }) => message);
  const codeChanges = listCodeChanges(listEffects(plan)).map(({ resource }) => resource);
  const hasNothingToUndo = plan.steps.length > 0 && !plan.steps.some(hasRollback);
  const origin = isLlmPlan ? 'llm' : (plan.origin ?? 'rules');
  return {
    origin: origin === 'rules' && input.chosen?.isRequested ? 'requested' : origin,
    ...(input.chosen && { chosen: input.chosen }),
    severity: severity ?? defaultSeverity,
    risk: plan.action.risk,
    action: plan.action.id,
    // A revert needs more than another action to run by itself, so its name can only restrict the plan.
    ...(plan.sameAs && { sameActions: plan.sameAs.filter((id) => !isRevertAction(id)) }),
    otherActions: listOtherActions(plan),
    ...(plan.parts && { parts: plan.parts }),
    cause: plan.pattern,
    cluster: formatAwsLocation(plan.target) ?? input.cluster,
    ...(plan.target.namespace !== undefined && { namespace: plan.target.namespace }),
    otherLocations: listOtherLocations(plan, input.cluster),
    name: plan.target.name,
    otherNames: [...new Set(listTargets(plan).flatMap((item) => [item.name, inferOwnerName(item) ?? item.name]))].slice(
      1,
    ),
    isSimulated,
    // A model or submitter must not be able to select a more lenient band with its confidence.
    confidence: isLlmPlan || plan.origin === 'external' ? 0 : plan.confidence,
    workloads: plan.blastRadius.workloads,
    replicas: plan.blastRadius.replicas,
    steps: plan.steps.length,
    irreversible,
    ...(irreversible && { irreversibleActions }),
    hasRollback: hasNothingToUndo || (plan.rollback !== undefined && dryRun?.rollback.ok === true),
    ...(plan.inputs !== undefined && { inputs: 'missing' }),
    ...(input.hasSuppliedInputs && { inputs: 'supplied' }),
    ...(plan.reverses?.reason !== undefined && { overridesReason: true }),
    ...(plan.opinion && plan.opinion.verdict !== 'missing' && { hasOpinion: true }),
    ...(warnings.length > 0 && { warnings }),
    ...(codeChanges.length > 0 && { codeChanges }),
    ...(plan.toConfirm && { needsConfirmation: true }),
    ...(input.bandOverride && { bandOverride: input.bandOverride }),
    ...(isSuggested(plan) && { isSuggested: true }),
    dryRunPassed: dryRun?.ok === true,
  };
}

/** Builds the policy input for a stored proposal. */
export const getProposalFacts = ({
  incident,
  proposal,
}: {
  incident: Pick<Stored<Incident>, 'value'>;
  proposal: Pick<Stored<Proposal>, 'value'>;
}): PolicyFacts =>
  buildPolicyFacts({
    plan: proposal.value.plan,
    cluster: proposal.value.cluster,
    // A signature covers the cluster, but not the flag.
    isSimulated: hasSimulationFlag(proposal.value) && proposal.value.cluster === simulatedClusterId,
    severity: incident.value.triage?.severity,
    bandOverride: incident.value.bandOverride,
    hasSuppliedInputs: proposal.value.hasSuppliedInputs,
    chosen: findChosenFacts(incident.value, proposal.value),
    dryRun: proposal.value.dryRun,
  });

/** The facts that a caller selected. They can make a decision stricter, but never more lenient. */
interface ChosenFacts {
  reason: PlainGrounds;
  /** `replaced` if a user's value or a guess hides the severity that a monitor reported, which can have been any. */
  severity: 'chosen' | 'replaced';
  /** Whether the caller also selected the runbook or its parameters. */
  isRequested: boolean;
  /** Whether the cluster and namespace say nothing about what the steps change. */
  hasChosenTarget: boolean;
}

/** Returns what a user, a token, a service manifest or a guess selected, or undefined if all facts come from monitors and evidence. */
function findChosenFacts(
  incident: Incident,
  { plan, hasSuppliedInputs }: Pick<Proposal, 'plan' | 'hasSuppliedInputs'>,
): ChosenFacts | undefined {
  const correction = findCorrection(incident);
  const severity = correction ? 'replaced' : 'chosen';
  const alerts = findChosenAlerts(incident);
  // Whoever writes an alert selects the runbook that matches it, and the parameters that come from it.
  if (plan.runbook !== undefined && (plan.runbook.requestedBy !== undefined || hasSuppliedInputs || alerts)) {
    const hasCommands = listAllSteps(plan).some(
      (step) => step.type === 'runbook.step' && step.connection !== undefined,
    );
    const reason = 'requestedRunbook';
    return { reason, severity, isRequested: true, hasChosenTarget: hasCommands };
  }
  const reason = correction ?? alerts;
  return reason === undefined ? undefined : { reason, severity, isRequested: false, hasChosenTarget: false };
}

function findCorrection({ correction, splitFrom, splitInto, hasGuessedAlerts }: Incident): PlainGrounds | undefined {
  if (hasGuessedAlerts) return 'guessedAlert';
  if (correction?.severity) return 'userSeverity';
  return splitFrom || splitInto ? 'split' : undefined;
}

function findChosenAlerts({ source, hasUserAlerts, hasGuessedAlerts }: Incident): PlainGrounds | undefined {
  if (hasGuessedAlerts) return 'guessedAlert';
  if (source === 'probe') return 'manifestSeverity';
  if (source === 'manual') return 'manualAlert';
  return hasUserAlerts ? 'addedAlerts' : undefined;
}
