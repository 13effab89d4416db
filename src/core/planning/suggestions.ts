import type { Intent } from '../../contracts/changes/revert.ts';
import { isRevertAction } from '../../contracts/changes/revert.ts';
import { listBlamed, type Suspect } from '../../contracts/changes/suspect.ts';
import { toMendgateError } from '../../contracts/common/errors.ts';
import type { Guardrails } from '../../contracts/config/settings.ts';
import type { ClusterStateRecord } from '../../contracts/diagnosis/cluster-state.ts';
import type { AnalysisResult, SuggestedAction } from '../../contracts/diagnosis/diagnosis.ts';
import type { FindingRecord } from '../../contracts/incidents/incident.ts';
import { ProbeFacts } from '../../contracts/probes/evidence.ts';
import type { Risk, SourcedCall, Target } from '../../contracts/remediation/plan.ts';
import { type RecommendedActionId, recommendedActions } from '../../views/diagnosis/recommended-actions.ts';
import { summarizeSafety } from '../../views/remediation/safety.ts';
import { diffFields, findTarget } from '../actions/edit.ts';
import { findAction } from '../actions/registry.ts';
import { checkSafety } from '../actions/safety/check-safety.ts';
import { findWorkload, getRevisions, getTemplatePath } from '../actions/workloads/workload.ts';
import { wasHealthy } from '../diagnosis/causes/changes/suspect-change.ts';
import { deriveActionCalls, type FindingContext, listOptionalCalls } from '../diagnosis/causes/derive.ts';
import { getCause } from '../diagnosis/causes/registry.ts';
import type { AnalyzedFinding, DiagnosisResult } from '../diagnosis/result.ts';
import { findResourceManager } from '../evidence/cluster/resource-manager.ts';
import { findLastGoodRevision } from '../evidence/cluster/workloads/revisions.ts';
import { getClusterState } from '../evidence/state/cluster-state.ts';
import { buildPlan, isAdvised, toSteps } from './build-plan.ts';
import { addIntents } from './intent/intent.ts';
import { survivesReconciliation } from './managed-objects.ts';
import { addOtherFaults } from './other-faults.ts';
import { findDoubt, type RankedContext } from './recommendation.ts';

/** Adds to each finding its actions, and the faults that would remain after its fix. */
export function suggestFixes(
  result: DiagnosisResult,
  record: ClusterStateRecord,
  guardrails: Guardrails,
): DiagnosisResult {
  const cluster = getClusterState(record);
  const findings: AnalyzedFinding[] = [];
  for (const finding of result.findings) {
    const analysis = addIntents(cluster, finding.analysis);
    const actions = suggestRemediations(analysis, guardrails, record, {
      affected: finding.affected,
      decisions: finding.decisions,
      higher: findings,
    });
    findings.push({ ...finding, analysis, actions });
  }
  return { ...result, findings: addOtherFaults(cluster, findings) };
}

/**
 * Lists all remediations for an analysis result: derived fixes first, then advice in the analyzer's
 * order. A fix is executable only if a plan can be built for it, and the evidence supports it.
 */
export function suggestRemediations(
  analysis: AnalysisResult,
  guardrails: Guardrails,
  record: ClusterStateRecord,
  rank: Pick<RankedContext, 'affected' | 'decisions' | 'higher'> = { affected: [], higher: [] },
): SuggestedAction[] {
  const context = { ...rank, analysis, cluster: getClusterState(record), guardrails };
  const derived = record.probes
    ? listProbeFixes(analysis)
    : listDerivedFixes(context).map((fix) => applyDoubt(fix, context));
  const [blamed] = listBlamed(analysis);
  if (blamed?.intent?.advisesAgainstRevert)
    return [askAboutIntent(blamed, blamed.intent), ...derived.flatMap(offerOnRequest).slice(0, 1)];
  const complete = derived.filter(({ executable }) => executable);
  const advised = listAdvice(context).filter(({ id }) => !complete.some((fix) => coversAdvice(fix, id)));
  // An incomplete or refused fix takes the place of the analyzer's advice for the same action.
  const others = derived
    .filter(({ id }) => !complete.some((item) => item.id === id))
    .filter((fix, _, all) => !fix.refusal || [...advised, ...all].find((item) => item.refusal === fix.refusal) === fix);
  const suggestions = new Set([
    ...complete,
    ...advised.map((advice) => others.find(({ id }) => id === advice.id) ?? advice),
    ...others,
    ...listOptionalFixes(context),
    ...(record.probes ? [] : listAdvisedFixes(advised, derived, context)),
  ]);
  return [...suggestions];
}

/** Whether a fix does what advice for an action would. A revert is how the rules roll back. */
const coversAdvice = (fix: SuggestedAction, action: string): boolean =>
  fix.id === action || (action === 'workload.roll-back' && isRevertAction(fix.id));

const listProbeFixes = ({ facts }: AnalysisResult): SuggestedAction[] =>
  ProbeFacts.parse(facts).fixes.map(({ action, params, risk, title }) => ({
    id: action,
    params,
    risk,
    source: 'state',
    message: title,
    executable: true,
  }));

/** An object that planning cannot handle must not cost the user the diagnosis. */
function listDerivedFixes(context: FindingContext, derive = deriveActionCalls): SuggestedAction[] {
  try {
    return derive(context).map((call) => toSuggestion(call, context));
  } catch (error) {
    const refusal = `planning failed: ${toMendgateError(error).message}`;
    return [
      {
        id: 'escalate',
        params: {},
        risk: 'low',
        message: `Mendgate has no fix, because ${refusal}`,
        refusal,
        executable: false,
      },
    ];
  }
}

/** Turns a fix that the evidence does not support into an option or, if it lacks a value, into advice. */
function applyDoubt(fix: SuggestedAction, context: RankedContext): SuggestedAction {
  const { inputs, ...call } = fix;
  const doubt = fix.executable || inputs !== undefined ? findDoubt(fix, context) : undefined;
  if (doubt === undefined) return fix;
  const message = `${fix.message}; however, ${doubt}`;
  return { ...call, message, refusal: doubt, executable: false, ...(fix.executable && { onRequest: true }) };
}

const listOptionalFixes = (context: FindingContext): SuggestedAction[] =>
  listDerivedFixes(context, listOptionalCalls).flatMap(offerOnRequest);

/**
 * Offers the advice that an action can carry out as it stands. The rules have not derived these calls, because something
 * that only a user can judge decides whether they help.
 */
function listAdvisedFixes(
  advised: readonly SuggestedAction[],
  derived: readonly SuggestedAction[],
  context: FindingContext,
): SuggestedAction[] {
  const open = advised.filter(
    ({ id }) => isAdvised(context.analysis, id) && !derived.some((fix) => coversAdvice(fix, id)),
  );
  return listDerivedFixes(context, () => open.flatMap((advice) => toAdvisedCall(advice, context) ?? [])).flatMap(
    offerOnRequest,
  );
}

function toAdvisedCall({ id, params, risk }: SuggestedAction, context: FindingContext): SourcedCall | undefined {
  if (id !== 'workload.roll-back')
    return findAction(id)?.params.safeParse(params).success ? { id, params, risk, source: 'estimate' } : undefined;
  const revision = findRollback(context, params.revision)?.revision;
  return (
    revision && { id, params: { revision: revision.number, replicaSet: revision.replicaSet }, risk, source: 'earlier' }
  );
}

/** Finds the workload of a finding, with the revision that advice names or else the last one that has worked. */
function findRollback({ analysis, cluster }: FindingContext, named?: unknown) {
  const workload = findWorkload({ cluster, target: analysis.object });
  if ('refused' in workload) return undefined;
  const { current, earlier } = getRevisions(cluster, workload);
  const revision = earlier.find(({ number }) => number === named) ?? findLastGoodRevision(earlier) ?? earlier[0];
  return { workload, current, revision };
}

const offerOnRequest = (fix: SuggestedAction): SuggestedAction[] =>
  fix.executable || fix.onRequest ? [{ ...fix, executable: false, onRequest: true }] : [];

/** No fix is recommended until someone has answered this. The best one, which undoes the change, is offered on request. */
function askAboutIntent({ object }: Suspect, intent: Intent): SuggestedAction {
  const change = `the change to ${object.kind} ${object.name}`;
  const refusal = `${change} was probably intended: ${intent.message}`;
  const message = `Ask the author of ${change} whether it was intended: ${intent.message}. If it was, adapt the clients or silence the alert. If not, plan its revert`;
  return { id: 'escalate', params: {}, risk: 'low', message, refusal, executable: false };
}

function toSuggestion(action: SourcedCall, context: FindingContext): SuggestedAction {
  const { analysis } = context;
  const { id } = action;
  const result = buildPlan({ ...context, action });
  const advice = analysis.recommendations?.find((item) => item.id === id)?.message ?? findAction(id)?.title ?? id;
  if ('plan' in result) {
    const { action: planned, toConfirm } = result.plan;
    const { level } = summarizeSafety(result.plan);
    const fix = { ...action, level, risk: planned.risk, ...(toConfirm && { needsConfirmation: true as const }) };
    const executable = action.inputs === undefined;
    if (executable && result.advice !== undefined) {
      // The question about an intended change already gives the reason.
      const { title, reverses } = result.plan;
      const message = reverses?.intent?.advisesAgainstRevert ? title : `${title}; however, ${result.advice}`;
      return { ...fix, message, refusal: result.advice, executable: false, onRequest: true };
    }
    return { ...fix, message: executable ? result.plan.title : advice, executable };
  }
  const { refused, misplaced } = result;
  const { inputs, ...call } = action;
  const message = `${(inputs === undefined && misplaced) || advice}; however, ${refused}`;
  return { ...call, message, refusal: refused, executable: false };
}

function listAdvice(context: FindingContext): SuggestedAction[] {
  const { object, analyzer, recommendations = [] } = context.analysis;
  // Escalation is the last resort.
  const defaults: typeof recommendations = (getCause(analyzer)?.recommendations ?? [])
    .toSorted((a, b) => Number(a === 'escalate') - Number(b === 'escalate'))
    .map((id) => ({ id, message: recommendedActions[id].title }));
  return (recommendations.length > 0 ? recommendations : defaults).map(({ id, message, params = {} }) => {
    const refused = id === 'workload.roll-back' ? checkRollbackAdvice(context, params.revision) : undefined;
    if (refused !== undefined)
      return {
        id: 'escalate',
        params: {},
        risk: 'low',
        message: `Do not roll back: ${refused}`,
        refusal: refused,
        executable: false,
      };
    const place = describeSource(id, context);
    return {
      id,
      params,
      risk: getRisk(id, object),
      message: place ? `${message}; ${place}` : message,
      executable: false,
    };
  });
}

/** Says where to follow advice about an object that an operator controls. A plan for it would be refused. */
function describeSource(action: string, { analysis, cluster }: FindingContext): string | undefined {
  if (findAction(action) === undefined || survivesReconciliation(action)) return undefined;
  const found = findTarget({ cluster, target: analysis.object });
  const manager = 'object' in found ? findResourceManager(found.object) : undefined;
  return manager?.reverts && !manager.isGitOps
    ? `make the change at the source, because ${manager.name} reverts changes made in the cluster`
    : undefined;
}

/** Returns the evidence against the advice to roll back, if there is any. */
function checkRollbackAdvice(context: FindingContext, named: unknown): string | undefined {
  const { analysis, cluster } = context;
  const { object: target, cause } = analysis;
  if (wasHealthy(analysis, target)) return 'the latest release worked until the failure began';
  const rollback = findRollback(context, named);
  if (rollback === undefined) return undefined;
  const { workload, current, revision } = rollback;
  // The pending change of a paused rollout has no revision yet.
  if (revision === undefined)
    return current?.number === 1 && !workload.normalized.spec.paused ? 'there is no earlier revision' : undefined;
  const changes = diffFields([...getTemplatePath(target.kind), 'spec'], workload.template.spec, revision.template.spec);
  if (changes.length === 0) return `revision ${revision.number} has the same pod spec`;
  const steps = toSteps({ writes: [{ verb: 'patch', object: workload.object, changes }] }, 'history');
  const { refusals, advice } = checkSafety({ plan: { steps, target, pattern: cause.id }, cluster });
  // The advice then says to make the change at the source.
  return refusals.find(({ rule }) => rule !== 'operator')?.message ?? advice;
}

/** Raises low risk to medium for a StatefulSet, whose pods have their own data and are not interchangeable. */
function getRisk(id: string, { kind }: Target): Risk {
  const defaultRisk = Object.hasOwn(recommendedActions, id)
    ? recommendedActions[id as RecommendedActionId].risk
    : 'critical';
  return defaultRisk === 'low' && id !== 'escalate' && kind === 'StatefulSet' ? 'medium' : defaultRisk;
}

/** Returns the suggestions that have a plan, at once or after an approver enters their inputs. */
export const filterPlannable = (suggestions: readonly SuggestedAction[]): SourcedCall[] =>
  suggestions.filter(({ executable, inputs }) => executable || inputs !== undefined).flatMap(toCalls);

/** Returns the call of a suggestion, or none for advice, which has no source. */
export const toCalls = ({
  executable: _executable,
  onRequest: _onRequest,
  message: _message,
  opinion: _opinion,
  refusal: _refusal,
  level: _level,
  needsConfirmation: _needsConfirmation,
  source,
  ...call
}: SuggestedAction): SourcedCall[] => (source === undefined ? [] : [{ ...call, source }]);

/** Returns the record that plans for a finding are built from. */
export function toFindingRecord(finding: AnalyzedFinding): Omit<FindingRecord, 'id'> {
  const { rank, analysis, cause, actions, affected, otherFaults } = finding;
  const onRequest = actions.filter((action) => action.onRequest).flatMap(toCalls);
  const refusal = actions.find((action) => action.refusal !== undefined)?.refusal;
  return {
    rank,
    analysis: { ...analysis, cause },
    actions: filterPlannable(actions),
    ...(onRequest.length > 0 && { onRequest }),
    ...(affected.length > 0 && { affected }),
    ...(otherFaults && { otherFaults }),
    ...(refusal !== undefined && { refusal }),
  };
}
