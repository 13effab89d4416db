import type { Guardrails } from '../../contracts/config/settings.ts';
import type { ClusterStateRecord } from '../../contracts/diagnosis/cluster-state.ts';
import type { AnalysisResult, SuggestedAction } from '../../contracts/diagnosis/diagnosis.ts';
import { type RecommendedActionId, recommendedActions } from '../../contracts/diagnosis/recommended-actions.ts';
import type { ActionCall, Risk, Target } from '../../contracts/remediation/plan.ts';
import { getAnalyzer } from '../diagnosis/analyzers/registry.ts';
import { normalizeWorkload } from '../diagnosis/model/workloads/normalize.ts';
import { actions, findAction, isActionApplicable } from './actions/registry.ts';
import { findResourceManager } from './actions/resource-manager.ts';
import { findMissingRollbackConfig, findRecordedObject, predictRefusal } from './feasibility.ts';
import { appendManualCommand } from './manual-commands.ts';

/** Lists the applicable actions whose parameters can be derived from the analysis result, best first. */
export function proposeActions(analysis: AnalysisResult, guardrails: Guardrails): ActionCall[] {
  return actions
    .filter((action) => isActionApplicable(action, analysis))
    .flatMap((action) => {
      const proposed = action.propose(analysis, guardrails);
      if ('refused' in proposed) return [];
      return [{ id: action.id, params: proposed.params as ActionCall['params'], risk: action.risk }];
    });
}

/**
 * Lists all remediations for an analysis result: actions with known parameters first, then manual recommendations in
 * the analyzer's order.
 */
export function suggestRemediations(
  analysis: AnalysisResult,
  guardrails: Guardrails,
  record: ClusterStateRecord,
): SuggestedAction[] {
  const { object } = analysis;
  const recorded = findRecordedObject(record, object);
  const manager = recorded && findResourceManager(recorded);
  const workload = recorded && normalizeWorkload(recorded);
  const recommendations = analysis.recommendations ?? [];
  const proposed = proposeActions(analysis, guardrails).map((call): SuggestedAction => {
    const message = recommendations.find((item) => item.id === call.id)?.message;
    const missingConfig = findMissingRollbackConfig(record, object, call);
    if (manager?.reverts !== true && missingConfig === undefined && isExecutable(call.id, object, guardrails)) {
      const refused = predictRefusal(record, object, call);
      if (refused === undefined) return { ...call, ...(message !== undefined && { message }), executable: true };
      return { ...call, message: `${message ?? getTitle(call.id)}; however, ${refused}`, executable: false };
    }
    // The action is not executable here, but its parameters are known, so suggest a manual command.
    const prerequisite =
      missingConfig === undefined ? '' : `, after restoring ${missingConfig}, which that revision needs`;
    const followUp = object.kind === 'StatefulSet' ? statefulSetHint : '';
    const text = `${message ?? getTitle(call.id)}${prerequisite}${followUp}`;
    // Prefer the action's own command, which may change several fields.
    const command =
      workload && 'value' in workload
        ? findAction(call.id)?.describe(call.params, object, workload.value).preview
        : undefined;
    return {
      ...call,
      message: appendManualCommand(call.id, text, object, call.params, { manager, command }),
      executable: false,
    };
  });
  // Escalation is the last resort.
  const defaults = (getAnalyzer(analysis.analyzer)?.recommendations ?? [])
    .toSorted((a, b) => Number(a === 'escalate') - Number(b === 'escalate'))
    .map((id) => ({ id, message: recommendedActions[id].title }));
  const remaining = (recommendations.length > 0 ? recommendations : defaults).filter(
    ({ id }) => !proposed.some((item) => item.id === id),
  );
  const manual = remaining.map(({ id, message, ...fields }): SuggestedAction => {
    const params = ('params' in fields ? fields.params : undefined) ?? {};
    return {
      id,
      params,
      risk: getRisk(id, object),
      message: appendManualCommand(id, message, object, params, { manager }),
      executable: false,
    };
  });
  return [...proposed, ...manual].map((item, index) => (index === 0 ? stripLeadingOr(item) : item));
}

const getTitle = (id: string): string => recommendedActions[id as RecommendedActionId].title;
const statefulSetHint =
  '; then delete the pods that are not ready, because a StatefulSet does not replace them automatically';

/** Whether the action supports the target's kind and the namespace is not protected. */
const isExecutable = (id: string, { kind, namespace }: Target, guardrails: Guardrails): boolean =>
  findAction(id)?.writes.some((item) => item === kind) === true &&
  (namespace === undefined || !guardrails.protectedNamespaces.includes(namespace));

/** Rewords an alternative ("Or ...") that has become the first suggestion. */
const stripLeadingOr = ({ message, ...fields }: SuggestedAction): SuggestedAction =>
  message === undefined
    ? fields
    : { ...fields, message: message.replace(/^Or (\w)/, (_, letter: string) => letter.toUpperCase()) };

/** Raises low risk to medium for a StatefulSet, whose pods have their own data and are not interchangeable. */
function getRisk(id: string, { kind }: Target): Risk {
  const defaultRisk = Object.hasOwn(recommendedActions, id)
    ? recommendedActions[id as RecommendedActionId].risk
    : 'critical';
  return defaultRisk === 'low' && id !== 'escalate' && kind === 'StatefulSet' ? 'medium' : defaultRisk;
}

/** Returns the suggestions that Mendgate can execute. */
export const filterExecutable = (suggestions: readonly SuggestedAction[]): ActionCall[] =>
  suggestions.filter((item) => item.executable).map(({ id, params, risk }) => ({ id, params, risk }));
