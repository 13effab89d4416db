import { hasRawParams, isRevertAction } from '../../contracts/changes/revert.ts';
import { listParts, type Suspect } from '../../contracts/changes/suspect.ts';
import { Json } from '../../contracts/common/json.ts';
import type { Guardrails } from '../../contracts/config/settings.ts';
import type { AnalysisResult } from '../../contracts/diagnosis/diagnosis.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import { commandActionId } from '../../contracts/remediation/command.ts';
import {
  type ActionCall,
  getOrigin,
  llmAnalyzerId,
  type Plan,
  type Precondition,
  type SourcedCall,
  type Target,
} from '../../contracts/remediation/plan.ts';
import { listCalls, patchActionId, sequenceActionId } from '../../contracts/remediation/sequence.ts';
import { hasRollback, listRollbackOrder, type PlanStep } from '../../contracts/remediation/step.ts';
import {
  attributeValues,
  isTrusted,
  type ValueSource,
  type ValueSources,
} from '../../contracts/remediation/value-source.ts';
import { truncateText } from '../../text/text.ts';
import { labelField } from '../../views/changes/field-label.ts';
import { nameResource } from '../../views/common/resource.ts';
import { simulationNote } from '../../views/deployment/simulation.ts';
import type { Action, ActionContext, ActionDraft, ActionRefusal, StepDraft, Write } from '../actions/action.ts';
import { draftAction } from '../actions/draft.ts';
import { findTarget } from '../actions/edit.ts';
import { buildCreateStep, buildDeleteStep, buildEvictStep, buildPatchStep } from '../actions/kubernetes-steps.ts';
import { findAction } from '../actions/registry.ts';
import { assessRisk } from '../actions/risk.ts';
import type { KnownFault } from '../actions/safety/effect.ts';
import { repeatChange } from '../actions/workloads/repeat-change.ts';
import { findSuspect, suspectChange } from '../diagnosis/causes/changes/suspect-change.ts';
import { listDerivableActions } from '../diagnosis/causes/derive.ts';
import { replacementActions } from '../diagnosis/causes/fixes/outdated-instance.ts';
import { buildLlmPrecondition, findUnvalidatedEdit, listUnlinked } from '../diagnosis/llm-precondition.ts';
import { findResourceManager, type ResourceManager } from '../evidence/cluster/resource-manager.ts';
import type { ClusterState } from '../evidence/types.ts';
import { computeBlastRadius } from './blast-radius.ts';
import type { CheckedPlan } from './check-plan.ts';
import { checkPlan } from './check-plan.ts';
import { estimateConfidence } from './confidence.ts';
import { renderDiff } from './diff.ts';
import { checkDraftedSteps, leaveProtectedSteps } from './guardrails.ts';
import { adaptToManagers, survivesReconciliation } from './managed-objects.ts';
import { addsConsumers, listMitigations } from './mitigation.ts';
import { applyDecision, findOpinion } from './opinions.ts';
import { type DraftedCall, recognizeRestore } from './restored-values.ts';
import { describeReversal, findRemainingCause, restoresHealthyState } from './reversal.ts';

/** The finding, selected action and cluster state that a plan is built from. */
export interface BuildPlanOptions {
  analysis: AnalysisResult;
  action: SourcedCall;
  /** The parameters whose source is not that of the call, such as those that an approver entered. */
  sources?: ValueSources | undefined;
  cluster: ClusterState;
  guardrails: Guardrails;
  isSimulated?: boolean | undefined;
  /** Set if a runbook or an API caller names the action, so that it need not follow from the cause. */
  chosenBy?: 'runbook' | 'submitter' | 'editor';
  /** Other objects that must recover. */
  affected?: readonly Target[] | undefined;
  /** The faults that would keep the object failing after this one is fixed. */
  otherFaults?: readonly string[] | undefined;
  /** All findings of the incident, for the safety check. */
  findings?: readonly KnownFault[] | undefined;
}

/** Timing alone is no reason to give access back. */
const minConfidenceToWiden = 0.7;

/** Why an action has no plan. */
export type PlanRefusal = ActionRefusal & {
  /** The title of the plan, if its change is sound but must be made at the source of the object. */
  misplaced?: string;
  /** The title of the plan, if the safety check refused it. */
  unsafe?: string;
};

/**
 * Builds a plan and checks it. If the call has open inputs, the plan asks
 * for them and has no steps.
 *
 * @returns The plan, or the reason that the action cannot be applied.
 */
export function buildPlan(options: BuildPlanOptions): CheckedPlan | PlanRefusal {
  const { analysis, guardrails, cluster, action: call } = options;
  const action = findAction(call.id);
  if (action === undefined)
    return { refused: `unknown action ${call.id}: run "mendgate catalog actions" to list the supported actions` };
  const isFromLlm = getOrigin(analysis) === 'llm';
  const isInvented = isFromLlm && isRevertAction(action.id) && !findSuspect(analysis, call);
  if (isInvented || (hasRawParams(action.id) && options.chosenBy !== undefined))
    return { refused: `only a diagnosis can supply the values of ${action.id}: choose another action` };
  // The guard judges a command when a model's finding is validated, and nowhere else.
  if (!isFromLlm && listCalls(call).some(({ id }) => id === commandActionId))
    return { refused: 'only the finding of an LLM can have a command: choose another action' };
  // An LLM's actions are checked against the evidence instead, when its finding is validated.
  if (
    options.chosenBy === undefined &&
    !isFromLlm &&
    findSuspect(analysis, call) === undefined &&
    !isAdvised(analysis, action.id) &&
    !analysis.options?.some(({ id }) => id === action.id) &&
    ![...listDerivableActions(analysis.cause.id), ...replacementActions, repeatChange.id].includes(action.id)
  )
    return { refused: `${action.id} does not apply to the cause ${analysis.cause.id}: choose another action` };
  const context = { target: call.target ?? analysis.object, cluster, guardrails };
  const drafted = draftCall(action, options, context);
  if ('refused' in drafted) return drafted;
  const { draft } = drafted;
  const stale = isFromLlm ? findUnvalidatedEdit(analysis, call, draft.writes) : undefined;
  if (stale !== undefined) return { refused: stale };
  const isUnmanaged = survivesReconciliation(action.id) || context.target.kind === 'Node';
  const manager = isUnmanaged ? undefined : findManager(draft, context);

  const opinion = isFromLlm || options.chosenBy ? undefined : findOpinion(options.findings ?? [], call, context.target);
  const decision = isFromLlm ? { confidence: analysis.confidence, stopgap: call.stopgap } : opinion;
  const decided = applyDecision(assemblePlan(options, action, drafted, manager), decision);
  const assembled = leaveProtectedSteps(decided, guardrails, cluster.ownNamespace);
  const checked = checkPlan(assembled, options);
  if ('refused' in checked) {
    const { is, ...refusal } = checked;
    return {
      ...refusal,
      ...(is === 'misplaced' && { misplaced: draft.title }),
      ...(is === 'unsafe' && { unsafe: draft.title }),
    };
  }
  const stepCheck = checkDraftedSteps(assembled, guardrails);
  if (!stepCheck.ok) return { refused: stepCheck.message };

  const plan = { ...checked.plan, ...(opinion && { opinion }) };
  const isUncertain = (findSuspect(analysis, call)?.confidence ?? 1) < minConfidenceToWiden;
  const widensOnGuess = isUncertain && plan.warnings?.some(({ rule }) => rule === 'access');
  return {
    plan: manager === undefined ? plan : adaptToManagers(plan, draft.writes),
    advice:
      checked.advice ??
      (widensOnGuess ? 'it would widen access, and the change is not certain to be the cause' : undefined),
  };
}

/** Whether the rule of a finding advises an action. */
export const isAdvised = ({ recommendations = [] }: AnalysisResult, action: string): boolean =>
  recommendations.some(({ id }) => id === action);

const noAnalyzer = 'none';

/** Stands in for the finding of an action that was requested without a diagnosis. */
export const createEmptyAnalysis = (object: Target, cause: AnalysisResult['cause']): AnalysisResult => ({
  analyzer: noAnalyzer,
  version: 1,
  object,
  cause,
  confidence: 0,
  evidence: [],
  facts: {},
  failureStats: { restarts: 0, longestGapSeconds: 0 },
});

/** Drafts a call. The sources of its values are part of the result, because they depend on what it writes. */
function draftCall(action: Action, options: BuildPlanOptions, context: ActionContext): DraftedCall | ActionRefusal {
  const { action: call } = options;
  const draft =
    call.inputs === undefined ? draftAction(action, call, context) : draftInputRequest(action, call, context);
  return 'refused' in draft ? draft : recognizeRestore(call, draft, options);
}

function draftInputRequest(action: Action, call: SourcedCall, context: ActionContext): ActionDraft {
  // These can be drafted without the value, and their own titles say nothing about the change.
  const pending = [patchActionId, sequenceActionId].includes(action.id) && draftAction(action, call, context);
  return {
    title: pending && 'title' in pending ? pending.title : nameInputRequest(action, call, context.target),
    solution: '',
    writes: [],
  };
}

/** Names a plan after the setting whose value it asks for, as in `Set TAX_REGION of checkout`. */
function nameInputRequest(action: Action, { params, inputs = [] }: SourcedCall, target: Target): string {
  const object = nameResource(target);
  if (typeof params.replace === 'string')
    return `Replace ${truncateText(params.replace, maxReplacedLength)} in ${object}`;
  // The input `value` belongs to the key or variable that another parameter names.
  const settings = inputs.map(({ name }) => (name === 'value' ? (params.key ?? params.name) : labelField([name])));
  // An input that is only called `name` does not say whose name it is.
  const isSetting =
    action.id.includes('.set-') &&
    inputs.every(({ name }) => name !== 'name') &&
    settings.every((setting) => typeof setting === 'string');
  return isSetting ? `Set ${settings.join(' and ')} of ${object}` : `${action.title} (${target.name})`;
}

const maxReplacedLength = 40;

/** Finds the manager of the patched or recreated objects or, while a draft waits for inputs, of its target. */
function findManager({ writes }: ActionDraft, context: ActionContext): ResourceManager | undefined {
  const changed =
    writes.length === 0
      ? [findTarget(context)]
      : writes.filter(({ verb, isRecreation }) => verb === 'patch' || isRecreation);
  const managers = changed.flatMap((item) => ('object' in item ? (findResourceManager(item.object) ?? []) : []));
  return managers[0];
}

function assemblePlan(
  options: BuildPlanOptions,
  action: Action,
  { call, draft, release }: DraftedCall,
  manager: ResourceManager | undefined,
): Plan {
  const { analysis, affected = [], otherFaults = [] } = options;
  const { object, cause } = analysis;
  const suspect = findSuspect(analysis, call);
  const origin = getOrigin(analysis);
  const sources = listSources({ ...options, action: call });
  // One entered parameter can shape every field that an action writes. These two record the source of each field.
  const entered = [patchActionId, sequenceActionId].includes(action.id) ? [] : Object.values(sources);
  const steps = toSteps(draft, entered.find((source) => !isTrusted(source)) ?? call.source);
  const rollback = describeRollback(steps);
  const reverses = describeReversal(analysis, call, draft, release);
  const remainingCause = suspect?.undidFix?.stopgap ?? findRemainingCause(analysis, call, draft, options.cluster);
  const weakLink = findWeakLink(analysis, release ?? suspect);
  const unlinked = origin === 'llm' ? listUnlinked(analysis) : [];
  return {
    origin,
    title: draft.title,
    rootCause: cause.title,
    evidence: analysis.evidence.map((line, index) => ({ id: `e${index + 1}`, ...line })),
    solution: [draft.solution, call.reason].filter(Boolean).join(' '),
    basis: describeBasis(analysis, manager, options.isSimulated),
    confidence: estimateConfidence({
      diagnosis: suspect?.confidence ?? analysis.confidence,
      cause: suspect ? undefined : analysis.analyzer,
      // Unlike a restart, added capacity keeps working while the cause lasts.
      isMitigation: remainingCause !== undefined && !listMitigations(draft).includes('capacity'),
      sources: [call.source, ...Object.values(sources)],
      hasOtherFaults: otherFaults.length > 0,
    }),
    ...(reverses && { reverses }),
    ...(weakLink && { weakLink }),
    ...(unlinked.length > 0 && { unlinked }),
    // A model, a runbook or a submitter can name any earlier state.
    ...(origin === 'rules' && !options.chosenBy && restoresHealthyState(analysis, call, draft) && { isRestore: true }),
    ...(remainingCause && { remainingCause }),
    ...(otherFaults.length > 0 && { otherFaults: [...otherFaults] }),
    pattern: cause.id,
    // The caller's risk level is never used.
    action: { id: action.id, params: call.params, risk: assessRisk(action, steps) },
    sources,
    target: call.target ?? object,
    preconditions: listPreconditions(analysis, call, suspect),
    ...(call.inputs && { inputs: call.inputs }),
    steps,
    verification: draft.verification ?? {
      type: 'kubernetes',
      longestGapSeconds: analysis.failureStats.longestGapSeconds,
      ...(affected.length > 0 && { affected: [...affected] }),
      ...(addsConsumers(options.cluster, object, draft) && { hasBacklog: true }),
    },
    diff: renderDiff(steps),
    ...(rollback !== undefined && { rollback }),
    blastRadius: draft.blastRadius ?? computeBlastRadius(draft.writes, options.cluster),
  };
}

/** Finds what links a plan to the failure, unless a known cause or an error does. `undone` is the change that it undoes. */
function findWeakLink(analysis: AnalysisResult, undone: Suspect | undefined): Plan['weakLink'] {
  if (analysis.isIndirect) return 'infrastructure';
  if (undone === undefined || undone.reason === 'named' || undone.reason === 'dangling') return undefined;
  if (undone.reason === undefined || undone.reason === 'onset') return 'time';
  const hasKnownCause = ![suspectChange.id, llmAnalyzerId, noAnalyzer].includes(analysis.analyzer);
  return hasKnownCause ? undefined : 'symptom';
}

/** A revert also depends on its change, whose redacted values only the evidence can compare. */
function listPreconditions(analysis: AnalysisResult, call: ActionCall, suspect: Suspect | undefined) {
  if (getOrigin(analysis) === 'llm') return [buildLlmPrecondition(analysis, call)];
  const { analyzer, version, object, cause, facts } = analysis;
  const finding: Precondition = { analyzer, version, object, cause: cause.id, facts };
  if (suspect === undefined) return [finding];
  const { id } = suspectChange;
  const changes = listParts(suspect).map(
    (part, index): Precondition => ({
      analyzer: id,
      version: suspectChange.version,
      object: part.object,
      cause: id,
      facts: {
        ...(analyzer === id && index === 0 && facts),
        ...(part.fields ? { fields: Json.parse(part.fields) } : { isDeleted: true }),
      },
    }),
  );
  return analyzer === id ? changes : [finding, ...changes];
}

const listSources = ({ action: { params, source, inputs = [] }, sources }: BuildPlanOptions): ValueSources => ({
  ...attributeValues(params, source),
  ...Object.fromEntries(inputs.map(({ name }) => [name, 'human'])),
  ...sources,
});

/** Some snapshots omit UIDs. Their plans are only displayed, and this value matches no live object. */
const withUid = (object: KubeObject): KubeObject => ({
  ...object,
  metadata: { ...object.metadata, uid: object.metadata.uid ?? 'unknown' },
});

/** Builds the steps of a draft. Their values have the given source, unless a write names another. */
export function toSteps(
  { writes, steps = [] }: { writes: readonly Write[]; steps?: readonly (PlanStep | StepDraft)[] },
  source: ValueSource,
): PlanStep[] {
  const all: PlanStep[] = writes.map((write) => ({
    ...toStep({ ...write, source: write.source ?? source }),
    ...(write.fieldSources && { fieldSources: write.fieldSources }),
  }));
  for (const [index, step] of steps.entries()) {
    if ('writesBefore' in step) {
      const { writesBefore, ...command } = step;
      all.splice(writesBefore + index, 0, command);
    } else all.push({ ...step, source });
  }
  return all;
}

function toStep(write: Write & { source: ValueSource }): PlanStep {
  switch (write.verb) {
    case 'patch':
      return buildPatchStep(withUid(write.object), write.changes, write);
    case 'create':
      return buildCreateStep(write.object, write);
    case 'delete':
      return buildDeleteStep(withUid(write.object), write);
    case 'evict':
      return buildEvictStep(write.object, (write.pods ?? [write.object]).map(withUid), write);
  }
}

/** Says what the rollback of some steps does. Returns undefined if they have none. */
export function describeRollback(steps: readonly PlanStep[]): string | undefined {
  const reversible = listRollbackOrder(steps).filter(([, step]) => hasRollback(step));
  return reversible.length === 0 ? undefined : reversible.map(([, step]) => describeStepRollback(step)).join(' ');
}

function describeStepRollback(step: PlanStep): string {
  const name = `${step.ref.kind} ${step.ref.name}`;
  if (step.type === 'command') return `A user runs the undo of "${step.title}".`;
  if (step.type === 'runbook.step') return `Run the rollback of "${step.title}".`;
  if (step.type === 'kubernetes.create') return `Delete ${name}.`;
  if (step.type === 'kubernetes.delete') return `Create ${name} again from its saved manifest.`;
  const restore = `Restore the previous values of ${name}, unless another client has made a conflicting edit.`;
  return step.type === 'kubernetes.patch' && step.rollBackPods
    ? `${restore} Delete the unready pods of the failed revision.`
    : restore;
}

/** Says what a plan's diagnosis is based on. */
export function describeBasis(analysis: AnalysisResult, manager?: ResourceManager, isSimulated = false): string {
  const notes = [
    getOrigin(analysis) === 'llm'
      ? "LLM-generated; the confidence starts from the model's own estimate"
      : `rule-based: ${analysis.analyzer}`,
    ...(isSimulated ? [simulationNote] : []),
    ...(manager === undefined ? [] : [`managed by ${manager.name}`]),
  ];
  return notes.join('; ');
}
