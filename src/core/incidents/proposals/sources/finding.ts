import { isAwsResource } from '../../../../contracts/common/resource.ts';
import type { Guardrails } from '../../../../contracts/config/settings.ts';
import type { ClusterStateRecord } from '../../../../contracts/diagnosis/cluster-state.ts';
import type { AnalysisResult, Finding } from '../../../../contracts/diagnosis/diagnosis.ts';
import type { FindingRecord } from '../../../../contracts/incidents/incident.ts';
import { hasFiringAlerts } from '../../../../contracts/incidents/incident.ts';
import { getOrigin, type Plan, type Precondition, type Target } from '../../../../contracts/remediation/plan.ts';
import type { Alternative, Proposal } from '../../../../contracts/remediation/remediation.ts';
import { isSuggested } from '../../../../contracts/remediation/step.ts';
import { suspectChange } from '../../../diagnosis/causes/changes/suspect-change.ts';
import { needsSymptom } from '../../../diagnosis/causes/registry.ts';
import { diagnose } from '../../../diagnosis/diagnose.ts';
import type { AnalyzedFinding } from '../../../diagnosis/result.ts';
import { revalidatePrecondition } from '../../../diagnosis/revalidate.ts';
import type { Scope } from '../../../diagnosis/scope.ts';
import { createClusterState } from '../../../evidence/state/cluster-state.ts';
import type { Selection } from '../../../learning/history.ts';
import { reviseActionCalls, selectBestPlan } from '../../../learning/select.ts';
import { attachDeployers } from '../../../planning/deployers/attach.ts';
import { findRecommended } from '../../../planning/opinions.ts';
import { type Choice, type SelectOptions, toAlternative } from '../../../planning/select-plan.ts';
import { suggestFixes, toFindingRecord } from '../../../planning/suggestions.ts';
import { isJsonEqual } from '../../../platform/common/json.ts';
import { deriveId } from '../../../platform/store/hash.ts';
import { keys } from '../../../platform/store/keys.ts';
import { requireItem } from '../../../platform/store/read.ts';
import { createItem, schemas } from '../../../platform/store/schemas.ts';
import { openTarget, type TargetPorts } from '../../collect/readers.ts';
import { createProposal, type DraftResult, type ProposalOptions } from '../create-proposal.ts';
import { buildServicePlans, type FixPorts } from '../service-fix.ts';
import { addUndoOfUselessFix } from '../undo-useless-fix.ts';
import { buildLlmRunbookPlans } from './llm-runbooks.ts';
import type { RebuildOptions, RebuildResult } from './rebuild.ts';

/** The ports that planning for a finding uses. */
export type FindingPorts = TargetPorts & FixPorts;
type Refusal = Extract<RebuildResult, { refused: string }>;

/** Set `isPreview` to leave out the search for a plan's sources, which downloads and renders them. Do not store the result. */
type DraftOptions = ProposalOptions & SelectOptions & Pick<Selection, 'isFollowUp'> & { isPreview?: boolean };

/**
 * Drafts the proposal with the best plan for a finding.
 *
 * @param others - The fixes of other findings that the approver can select instead.
 */
export async function draftFindingProposal(
  ports: FindingPorts,
  options: DraftOptions,
  others: readonly Alternative[] = [],
): Promise<DraftResult> {
  const selected = await selectFindingPlan(ports, options);
  if ('refused' in selected) return selected;
  const { incident, now } = options;
  const fix = addReportedCause(selected.plan, incident.correction?.likelyCause);
  const all = nameAlternatives(fix, [...(selected.alternatives ?? []), ...others]);
  const plan = await addUndoOfUselessFix(ports, fix, incident, now);
  const content = { ...selected, plan, isSimulated: options.isSimulated, ...(all.length > 0 && { alternatives: all }) };
  const proposal = createProposal(options, content);
  if (options.isPreview) return { proposal };
  return { proposal: await attachDeployers(ports, proposal, { evidence: options.cluster }) };
}

async function selectFindingPlan(ports: FindingPorts, options: DraftOptions) {
  const findings = options.incident.diagnosis?.findings;
  const built =
    (await buildServicePlans(ports, options, options.finding)) ??
    (await buildLlmRunbookPlans(ports, { ...options, findings }));
  return selectBestPlan(ports, { ...options, built, findings });
}

/** Lists the fixes of a finding, to offer them beside the plan for another. */
export async function listAlternatives(
  ports: FindingPorts,
  options: DraftOptions & { finding: FindingRecord },
): Promise<Alternative[]> {
  const selected = await selectFindingPlan(ports, { ...options, isAlternative: true });
  return 'refused' in selected ? [] : listOwnFixes(selected, options.finding.id);
}

const listOwnFixes = ({ plan, alternatives = [] }: Pick<Proposal, 'plan' | 'alternatives'>, finding: string) =>
  [toAlternative(plan), ...alternatives].map((alternative) => ({ finding, ...alternative }));

const maxAlternatives = 8;

/** Leaves out repeated fixes, puts the opposed ones last, and gives each an ID of its own. */
function nameAlternatives(plan: Plan, alternatives: readonly Alternative[]): Alternative[] {
  const proposed = toAlternative(plan);
  const isSame = (a: Alternative, b: Alternative) =>
    (a.writesHash !== undefined && a.writesHash === b.writesHash) ||
    (a.title === b.title && isJsonEqual(a.action, b.action));
  const isOpposed = ({ opinion }: Alternative) => Number(opinion?.verdict === 'opposed');
  return alternatives
    .filter((item, index) => ![proposed, ...alternatives.slice(0, index)].some((other) => isSame(item, other)))
    .sort((a, b) => isOpposed(a) - isOpposed(b))
    .slice(0, maxAlternatives)
    .map((item, index, all) => {
      const earlier = all.slice(0, index).filter(({ action }) => action.id === item.action.id).length;
      return { ...item, id: earlier === 0 ? item.action.id : `${item.action.id}-${earlier + 1}` };
    });
}

/** Approvers see a user's likely cause beside the diagnosed one. The plan hash does not cover this text. */
const addReportedCause = (plan: Plan, cause: string | undefined): Plan =>
  cause === undefined ? plan : { ...plan, rootCause: `${plan.rootCause} (likely cause according to a user: ${cause})` };

/** Diagnoses the finding's object again, and drafts a proposal for what is wrong with it now. */
export async function rebuildFromFinding(
  ports: FindingPorts,
  options: RebuildOptions,
  { finding: previousId }: { finding: string },
): Promise<RebuildResult> {
  const { incident, remediation, attempt, alternative, previous, chosen, failure, now } = options;
  const isSpent = failure?.id === previous.id || previous.status === 'rejected';
  if (isSpent && findRecommended(incident.diagnosis?.findings ?? []) !== undefined)
    return { refused: 'the LLM that recommended a fix is asked for the next one' };
  const findingId = chosen?.finding ?? previousId;
  const getKey = (id: string) => keys.finding(incident.tenant, incident.id, id);
  const guardrails = (await ports.settings.read(incident.tenant, 'guardrails')).value;
  const reader = await openTarget(ports, incident, { session: previous.id, at: now });
  const previousFinding = (await requireItem(ports.store, schemas.finding, getKey(findingId), 'finding')).value;
  const { object } = previousFinding.analysis;
  // The callers of an object in another namespace are part of its diagnosis.
  const namespace = isAwsResource(object)
    ? incident.namespace
    : object.namespace && (incident.namespace ?? object.namespace);
  const scope = namespace === undefined ? {} : { namespace };
  const record = await reader.collect(scope, { alerting: [object, ...(incident.resource ? [incident.resource] : [])] });
  const [precondition] = previous.plan.preconditions;
  const isReused = precondition && (getOrigin(precondition) === 'llm' || needsSymptom(precondition));
  const diagnoseLatest = () =>
    isReused
      ? reuseFinding(previousFinding, precondition, record)
      : diagnoseAgain(previousFinding.analysis, precondition, record, scope, guardrails);
  // The precondition is that of another finding. The one of the new plan is checked before it runs.
  const found = findingId === previousId ? diagnoseLatest() : previousFinding;
  // The problem may come and go. The new plan runs only if it shows again, which a user would not wait for.
  const isAwaited = !isSpent && !isSuggested(previous.plan) && hasFiringAlerts(incident);
  const mayReturn = 'refused' in found && found.isResolved && isAwaited;
  const latest = mayReturn ? previousFinding : found;
  if ('refused' in latest) return latest;
  // Entered values must not give way to another plan. If the problem really has changed, revalidation stops this one.
  const current = chosen && losesInputs(chosen, previousFinding, latest) ? previousFinding : latest;
  const evidence = { analysis: current.analysis, cluster: createClusterState(record), guardrails };
  const finding: FindingRecord = {
    ...current,
    ...(failure && { actions: reviseActionCalls(current.actions, failure, evidence) }),
    id: deriveId(remediation, 'finding', attempt, ...(chosen ? [alternative] : [])),
  };
  const others = listOwnFixes(previous, previousId).filter((item) => item.finding !== findingId);
  const cluster = await reader.readLive([finding]);
  const draft = await draftFindingProposal(
    ports,
    { ...options, finding, cluster, guardrails, isSimulated: reader.isSimulated },
    others,
  );
  if ('refused' in draft) return draft;
  const writes = [createItem(schemas.finding, getKey(finding.id), finding)];
  return { ...draft, source: { type: 'finding', finding: finding.id }, writes };
}

/** Whether a new diagnosis no longer asks for the values that an approver entered, or asks for them for another change. */
function losesInputs(chosen: Choice, before: FindingRecord, after: Pick<FindingRecord, 'actions'>): boolean {
  if (chosen.inputs === undefined && chosen.inputError === undefined) return false;
  const findCall = ({ actions }: typeof after) => actions.find(({ id, inputs }) => id === chosen.action && inputs);
  const [asked, askedNow] = [findCall(before), findCall(after)];
  return asked !== undefined && !isJsonEqual([asked.target, asked.params], [askedNow?.target, askedNow?.params]);
}

/**
 * Keeps an LLM's finding while its precondition holds. Rules do not take over: their plan could be auto-approved. A list
 * of suspects is kept too, because the failed attempt has restarted pods and so erased the evidence for it.
 */
function reuseFinding(
  finding: FindingRecord,
  precondition: Precondition,
  clusterState: ClusterStateRecord,
): FindingRecord | Refusal {
  const result = revalidatePrecondition(precondition, createClusterState(clusterState));
  // The other suspects remain if the last one has been undone or edited.
  const hasOtherSuspects = getOrigin(precondition) === 'rules' && finding.analysis.suspects !== undefined;
  if (result.is === 'valid' || (result.is === 'changed' && hasOtherSuspects)) return finding;
  return result.is === 'gone' && result.state === 'healthy'
    ? { refused: `withdrawn because the problem no longer shows: ${result.message}`, isResolved: true }
    : { refused: `the finding can no longer be confirmed: ${result.message}` };
}

function diagnoseAgain(
  { object, suspects }: AnalysisResult,
  precondition: Precondition | undefined,
  clusterState: ClusterStateRecord,
  scope: Scope,
  guardrails: Guardrails,
): Omit<FindingRecord, 'id'> | Refusal {
  const isObject = ({ kind, name }: Target) => kind === object.kind && name === object.name;
  // The first ranking had the alert, and the pods from before any attempt.
  const keepSuspects = (item: AnalyzedFinding) =>
    suspects && isObject(item.object) ? { ...item, analysis: { ...item.analysis, suspects } } : item;
  const result = diagnose(clusterState, scope);
  const { findings, evidenceGaps } = suggestFixes(
    { ...result, findings: result.findings.map(keepSuspects) },
    clusterState,
    guardrails,
  );
  const isBlamedChange = ({ cause, affected }: Finding) => cause.id === suspectChange.id && affected.some(isObject);
  const finding = findings.find((item) => isObject(item.object)) ?? findings.find(isBlamedChange);
  if (finding === undefined) {
    const [gap] = evidenceGaps;
    if (gap !== undefined) return { refused: `could not collect evidence for a new plan: ${gap.reason}` };
    if (clusterState.probes?.services.some(({ name, status }) => name === object.name && status === 'healthy'))
      return { refused: 'withdrawn because all probes pass', isResolved: true };
    // Revalidation distinguishes recovery from a workload that was deleted or scaled to zero.
    const revalidation =
      precondition && !clusterState.probes
        ? revalidatePrecondition(precondition, createClusterState(clusterState))
        : undefined;
    if (revalidation?.is === 'gone' && revalidation.state === 'healthy')
      return { refused: `withdrawn because the problem no longer shows: ${revalidation.message}`, isResolved: true };
    const message =
      revalidation !== undefined && 'message' in revalidation
        ? revalidation.message
        : 'there are no longer any findings';
    return { refused: `no other plan for ${object.kind} ${object.name}: ${message}` };
  }
  return toFindingRecord(finding);
}
