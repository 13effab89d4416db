import { isRevertAction } from '../../contracts/changes/revert.ts';
import { listBlamed } from '../../contracts/changes/suspect.ts';
import type { FindingRecord } from '../../contracts/incidents/incident.ts';
import type { Episode } from '../../contracts/learning/episode.ts';
import type { FixRecord } from '../../contracts/learning/strategy.ts';
import { getOrigin, type Plan, type SourcedCall } from '../../contracts/remediation/plan.ts';
import { listPatches } from '../../contracts/remediation/step.ts';
import type { Facts } from '../diagnosis/causes/cause.ts';
import { deriveActionCalls, type FindingContext } from '../diagnosis/causes/derive.ts';
import type { memoryFacts } from '../diagnosis/causes/fixes/resources.ts';
import { maySendLogs } from '../knowledge/log-documents.ts';
import { buildPlan } from '../planning/build-plan.ts';
import { type SelectOptions, type SelectResult, selectPlan } from '../planning/select-plan.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { hashFix, toProblem } from './fixes.ts';
import { type History, loadHistory, type Selection } from './history.ts';
import { rankPlans, type UnrankedPlan } from './rank.ts';
import { loadRejectedFixes, toSpentFixes } from './rejections.ts';
import { findInputObstacle, findReadObstacle, findRepeat, listSpentFixes } from './spent-fixes.ts';

type SelectionPorts = Pick<Ports, 'store' | 'settings'>;

/** Selects the plan with the best strategy for a finding. Fixes that worked on the resource before are candidates too. */
export async function selectBestPlan(ports: SelectionPorts, options: SelectOptions & Selection): Promise<SelectResult> {
  const { incident, finding, isSimulated, chosen } = options;
  const problem = toProblem({ ...incident, isSimulated }, finding.analysis.cause.id, finding.analysis.object);
  const blamed = listBlamed(finding.analysis);
  // An approver who enters the values of a fix asks for it, whether or not it has been rejected.
  const asked = (chosen?.inputs ?? chosen?.inputError) === undefined ? undefined : chosen?.action;
  const loaded = await loadHistory(ports, problem, { ...options, blamed });
  const history = {
    ...loaded,
    earlier: loaded.earlier.filter(({ decision, fix }) => decision !== 'rejected' || fix.call.id !== asked),
  };
  const isFromRules = getOrigin(finding.analysis) === 'rules';
  const canRecall = isFromRules && chosen?.inputs === undefined;
  // The history is kept by object, but a model can attach the same change to a finding on another one.
  const earlier = isFromRules && !options.isFollowUp ? [] : await listSpentFixes(ports.store, incident);
  // Unless this investigation follows the refusal at once, a user may have removed its reason.
  const tried = earlier.filter(({ result }) => options.isFollowUp || result !== 'refused');
  const rejected = (await loadRejectedFixes(ports.store, incident))
    .flatMap(toSpentFixes)
    .filter(({ plan }) => plan.action.id !== asked);
  const spent = [...tried, ...rejected];
  const sendLogs = await maySendLogs(ports.settings, incident.tenant);
  const findObstacle = (plan: Plan) =>
    findRepeat(plan, spent) ?? findInputObstacle(plan, spent) ?? findReadObstacle(plan, spent, sendLogs);
  const isChangeBlamed = blamed.length > 0;
  const rank = (built: Plan[]) => {
    const plans = built.filter((plan) => findObstacle(plan) === undefined);
    const recalled = canRecall
      ? recallFixes(history, built, options).filter(({ plan }) => !findRepeat(plan, rejected))
      : [];
    const derived = plans.map((plan) => ({ plan, removesBlamedChange: isChangeBlamed && plan.reverses !== undefined }));
    const ranked = rankPlans([...derived, ...recalled], history);
    return { ...ranked, refusals: [...built.flatMap((plan) => findObstacle(plan) ?? []), ...ranked.refusals] };
  };
  return selectPlan({ ...options, rank });
}

/** A fix is offered again only if it would replace the same values, so an old image or limit never overwrites a newer one. */
function recallFixes({ strategies }: History, derived: readonly Plan[], options: SelectOptions): UnrankedPlan[] {
  const isDerived = ({ call, hash }: FixRecord) =>
    derived.some((plan) => plan.action.id === call.id && hashFix(plan) === hash);
  return (
    strategies
      .flatMap(({ name, fixes }) => fixes.filter(({ call }) => call.id === name))
      // Only the change history of this incident can say what to revert.
      .filter(({ call }) => !isRevertAction(call.id))
      .filter((fix) => fix.last?.worked && fix.weights.good > 0.01 && !isDerived(fix))
      .flatMap(({ call, hash, last, counts }) => {
        const { analysis, affected, otherFaults } = options.finding;
        const isMitigation = counts.mitigations > 0;
        const action: SourcedCall = {
          ...call,
          // Someone may have chosen these values for that incident alone.
          source: 'earlier',
          reason: `The same change ${isMitigation ? 'mitigated' : 'ended'} incident ${last?.incident}.`,
        };
        const result = buildPlan({ ...options, analysis, affected, otherFaults, action });
        const isSame =
          'plan' in result && !result.advice && listPatches(result.plan).length > 0 && hashFix(result.plan) === hash;
        // Planning takes a value from the history for a repair.
        const remaining = isMitigation && { remainingCause: 'the change does not remove what led to the failure' };
        return isSame ? [{ plan: { ...remaining, ...result.plan }, isRemembered: true }] : [];
      })
  );
}

/** If a memory limit was tried and proved too low, derives the next limits from it instead of from the restored one. */
export function reviseActionCalls(
  actions: FindingRecord['actions'],
  failure: Episode,
  context: FindingContext,
): SourcedCall[] {
  const { id, params } = failure.fix.call;
  const { memoryLimit } = params;
  const { analysis } = context;
  if (failure.observation.failureMode !== 'cause_persisted' || memoryLimit === undefined) return actions;
  if (getOrigin(analysis) !== 'rules' || analysis.cause.id !== failure.cause) return actions;
  const tried = { memoryLimit: String(memoryLimit) } satisfies Partial<Facts<typeof memoryFacts>>;
  const larger = deriveActionCalls({ ...context, analysis: { ...analysis, facts: { ...analysis.facts, ...tried } } })
    .filter((call) => call.id === id)
    .map((call) => ({ ...call, reason: `${memoryLimit} was tried and was not enough.` }));
  return [...larger, ...actions.filter((action) => action.id !== id)];
}
