import { getAwsAction, invertChange, listChangedValues } from '../../contracts/aws/changes.ts';
import { findSetting } from '../../contracts/aws/resource-types/registry.ts';
import { isRevertAction, revertActionIds } from '../../contracts/changes/revert.ts';
import type { Json } from '../../contracts/common/json.ts';
import { isAwsResource, type Resource } from '../../contracts/common/resource.ts';
import { hasSimulationFlag, simulatedClusterId, toDataset } from '../../contracts/deployment/simulation.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { AppliedFix, Dataset, Problem } from '../../contracts/learning/episode.ts';
import { listAllSteps, type Plan } from '../../contracts/remediation/plan.ts';
import type { Proposal } from '../../contracts/remediation/remediation.ts';
import { listOpenWarnings } from '../../contracts/remediation/safety.ts';
import {
  type AwsStep,
  createsObject,
  type FieldChange,
  isIrreversible,
  isUserStep,
  listOwnSteps,
  listPatches,
} from '../../contracts/remediation/step.ts';
import { formatAwsLocation } from '../../views/common/resource.ts';
import { getFixNote, isReportedFix } from '../../views/incidents/fix-report.ts';
import { redactConfigMap } from '../actions/credentials.ts';
import { findTarget } from '../actions/edit.ts';
import { hasFieldValue } from '../actions/patch.ts';
import { repeatChange } from '../actions/workloads/repeat-change.ts';
import { findAwsView } from '../evidence/aws/view.ts';
import { getField } from '../evidence/changes/revert.ts';
import type { ClusterState } from '../evidence/types.ts';
import { isJsonEqual } from '../platform/common/json.ts';
import { redactJson, redactText } from '../platform/common/redaction.ts';
import { hashJson } from '../platform/store/hash.ts';
import { isFromLlm } from '../policy/facts.ts';

/** Whether an incident is about a simulated cluster. AWS resources are real, whichever webhook reported them. */
export const isSimulatedIncident = ({ cluster, resource }: Pick<Incident, 'cluster' | 'resource'>): boolean =>
  cluster === simulatedClusterId && !(resource && isAwsResource(resource));

/** Returns the history that an incident may draw on. */
export const getDataset = (incident: Incident): Dataset => toDataset(isSimulatedIncident(incident));

/** Returns what an incident is about, whether or not a cause was found. */
export const getSubject = ({ diagnosis, located, resource, namespace, workload, title }: Incident): Resource =>
  diagnosis?.findings[0]?.object ??
  located?.resource ??
  resource ?? { kind: 'Application', namespace, name: workload ?? title };

/** Identifies a cause on a resource. A simulated cluster has its own history. */
export function toProblem(
  { tenant, cluster, isSimulated }: Pick<Proposal, 'tenant' | 'cluster'> & { isSimulated: boolean | undefined },
  cause: string,
  resource: Resource,
): Problem {
  return {
    tenant,
    dataset: toDataset(isSimulated),
    cause,
    cluster: formatAwsLocation(resource) ?? cluster ?? '',
    resource,
  };
}

/** Returns the problem that a proposal is meant to fix. */
export function getProblem(proposal: Proposal): Problem {
  const { runbook, pattern, preconditions, target } = proposal.plan;
  if (runbook === undefined)
    return toProblem(
      { ...proposal, isSimulated: hasSimulationFlag(proposal) },
      pattern,
      preconditions[0]?.object ?? target,
    );
  // Without a diagnosed cause, a runbook's history is kept under its own name.
  const { causes } = runbook.variables;
  const [cause = pattern] = Array.isArray(causes) ? causes : [];
  // Policy treats every runbook as real, but a simulated outage must not count as one.
  return toProblem({ ...proposal, isSimulated: proposal.cluster === simulatedClusterId }, String(cause), target);
}

/** Lists the fields that a user edited on the target of a reported fix. */
const listEditedFields = (plan: Plan): FieldChange[] =>
  (isReportedFix(plan) && repeatChange.params.safeParse(plan.action.params).data?.changes) || [];

/** Returns the call that would repeat a plan. A user's edit can be repeated, although no action made it. */
export const getCall = (plan: Plan): AppliedFix['call'] => ({
  ...plan.action,
  ...(listEditedFields(plan).length > 0 && { id: repeatChange.id }),
  target: plan.target,
});

/** Returns the name of the strategy that a plan uses. A new version of a runbook inherits neither record nor autonomy. */
export function getStrategyName(plan: Plan): string {
  if (plan.runbook !== undefined) return `runbook:${plan.runbook.name}@${plan.runbook.version}`;
  if (listEditedFields(plan).length > 0) return repeatChange.id;
  return isFromLlm(plan) ? `llm:${plan.action.id}` : plan.action.id;
}

/** Whether a plan goes back to undeclared older code, or is a revert that could not run without approval. */
function isUnprovenReturn(plan: Plan): boolean {
  const warnings = listOpenWarnings(plan);
  if (plan.action.id === revertActionIds.revert) return warnings.length > 0;
  return isRevertAction(plan.action.id) || warnings.some(({ rule }) => rule === 'older-code');
}

/**
 * Whether Mendgate selected the plan from its own candidates and not as a fallback, no human or LLM supplied a value,
 * Mendgate runs all of it, it can be undone, and any earlier state that it returns to is known to be safe.
 */
export const canEarnAutonomy = ({ plan, hasSuppliedInputs }: Pick<Proposal, 'plan' | 'hasSuppliedInputs'>): boolean =>
  plan.strategy !== undefined &&
  plan.strategy.reason !== 'remembered' &&
  plan.strategy.reason !== 'fallback' &&
  !isFromLlm(plan) &&
  !isUnprovenReturn(plan) &&
  !hasSuppliedInputs &&
  plan.inputs === undefined &&
  !listAllSteps(plan).some((step) => isIrreversible(step) || isUserStep(step));

/** Lists the connections that a plan's steps use. */
export const listConnections = (plan: Plan): string[] => [
  ...new Set(
    listAllSteps(plan).flatMap((step) => (step.type === 'runbook.step' && step.connection ? step.connection.name : [])),
  ),
];

/** Identifies field changes, in any order. */
const hashChanges = (changes: readonly FieldChange[]): string =>
  hashJson(Object.fromEntries(changes.map(({ path, ...values }) => [path, values])) as Json).slice(0, 20);

/** Identifies what a plan does. Two actions that make the same change have the same hash. */
export function hashFix(plan: Plan): string {
  const { id, params } = plan.action;
  const own = { ...plan, steps: listOwnSteps(plan) };
  const changes = [...listPatches(own).flatMap((patch) => patch.changes), ...listEditedFields(own)];
  // A restart has no parameters and writes a different time on every run.
  if (changes.length > 0 && Object.keys(params).length > 0) return hashChanges(changes);
  return hashJson([id, getFixNote(plan) ?? params, plan.target.name]).slice(0, 20);
}

/** Keeps a strategy with all of its fixes well below the store's item size limit. */
const maxParamsLength = 8000;

/** Redacts a fix for storage. Oversized parameters are dropped, so that fix is counted but not offered again. */
export function toStoredFix({ title, call, ...fix }: AppliedFix): AppliedFix {
  const params = JSON.stringify(call.params).length > maxParamsLength ? {} : redactJson(call.params);
  return { ...fix, title: redactText(title), call: { ...call, params } };
}

/** Whether someone has overwritten or deleted what a fix wrote. */
export function wasUndone(plan: Plan, cluster: ClusterState): boolean {
  if (plan.steps.some((step) => createsObject(step) && cluster.get(step.ref).is === 'absent')) return true;
  if (listOwnSteps(plan).some((step) => step.type === 'aws.change' && wasOverwritten(step, cluster))) return true;
  const writes = isReportedFix(plan) ? [{ ref: plan.target, changes: listEditedFields(plan) }] : listPatches(plan);
  return writes.some(({ ref, changes }) => {
    const found = findTarget({ target: ref, cluster });
    if ('refused' in found) return false;
    const versions = [found.object, redactConfigMap(found.object)];
    return changes.some(({ path, after }) => !versions.some((object) => hasFieldValue(object, path, after)));
  });
}

/** Whether a resource in AWS no longer has a value that a step wrote, or Mendgate's copy of it. */
function wasOverwritten({ ref, change }: AwsStep, cluster: ClusterState): boolean {
  const view = findAwsView(cluster, ref);
  const inverse = invertChange(change);
  if (view === undefined || inverse === undefined) return false;
  const { state, settings } = view;
  return listChangedValues(inverse).some((written) => {
    const original = findSetting(ref.kind, written.path).findOriginal?.(written, state);
    if (original !== undefined && original === written.before) return false;
    if ('fields' in inverse)
      return settings !== undefined && !isJsonEqual(getField(settings, written.path), written.before);
    const present = getAwsAction(inverse.action).readValue?.(inverse, state);
    return present !== undefined && !isJsonEqual(present, written.before);
  });
}
