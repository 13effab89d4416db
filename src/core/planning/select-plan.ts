import type { Guardrails } from '../../contracts/config/settings.ts';
import type { FindingRecord } from '../../contracts/incidents/incident.ts';
import type { ActionCall, Plan, SourcedCall } from '../../contracts/remediation/plan.ts';
import { getOrigin } from '../../contracts/remediation/plan.ts';
import type { Alternative, Proposal } from '../../contracts/remediation/remediation.ts';
import { attributeValues } from '../../contracts/remediation/value-source.ts';
import { joinSentences } from '../../text/text.ts';
import { summarizeSafety } from '../../views/remediation/safety.ts';
import type { KnownFault } from '../actions/safety/effect.ts';
import type { ClusterState } from '../evidence/types.ts';
import { buildPlan } from './build-plan.ts';
import { hashWrites, mergeIdenticalPlans } from './same-writes.ts';

/** The action that an approver selected, and any values that they entered. */
export interface Choice {
  action: string;
  /** The record of the action's finding, if that is not the finding of the previous plan. */
  finding?: string | undefined;
  inputs?: ActionCall['params'] | undefined;
  /** Why earlier values were not accepted. The action then asks for them again. */
  inputError?: string;
}

/** A plan with its alternatives, or the reason that none is possible. */
export type SelectResult =
  Pick<Proposal, 'plan' | 'alternatives' | 'hasSuppliedInputs' | 'inputError'> | { refused: string };

/** The plans for a finding, best first, and why its other actions have none. */
export interface BuiltPlans {
  plans: Plan[];
  refusals: string[];
  /** A sentence for each fix that the safety check refused. */
  unsafe?: string[];
}

/** The finding to select a plan for, and the live state to build it from. */
export interface SelectOptions {
  finding: Omit<FindingRecord, 'id' | 'rank'>;
  /** All findings of the incident. */
  findings?: readonly KnownFault[] | undefined;
  chosen?: Choice | undefined;
  cluster: ClusterState;
  guardrails: Guardrails;
  /** Used instead of building plans from `cluster`. */
  built?: BuiltPlans | undefined;
  /** Reorders the viable plans. It can add plans, and says why it leaves any out. */
  rank?: (plans: Plan[]) => BuiltPlans;
  isSimulated?: boolean | undefined;
  /** Set if the result is only offered beside another plan. */
  isAlternative?: boolean;
}

/**
 * Selects the first action that yields a plan, trying `chosen` first. Other viable actions become alternatives.
 *
 * @returns The plan, or the first refusal if no action yields one.
 */
export function selectPlan(options: SelectOptions): SelectResult {
  const { finding, chosen } = options;
  const built = options.built ?? buildPlans(options);
  const { plans, refusals } = orderPlans(built, options);
  const [plan, ...alternatives] = plans;
  if (plan === undefined && chosen?.inputs !== undefined) {
    const inputError = refusals[0] ?? 'the problem has changed, so the values no longer apply';
    return selectPlan({ ...options, chosen: { ...chosen, inputs: undefined, inputError } });
  }
  if (plan === undefined) return { refused: refusals[0] ?? finding.refusal ?? 'Mendgate has no fix for this cause' };
  if (plan.opinion?.verdict === 'opposed' && chosen === undefined && !options.isAlternative)
    return { refused: `the LLM objects to "${plan.title}": ${plan.opinion.reason}` };
  return {
    plan: { ...plan, solution: joinSentences(plan.solution, ...(built.unsafe ?? []).slice(0, 2)) },
    ...(alternatives.length > 0 && { alternatives: alternatives.map(toAlternative) }),
    ...(chosen?.inputs !== undefined && { hasSuppliedInputs: true }),
    ...(chosen?.inputError !== undefined && { inputError: chosen.inputError }),
  };
}

/** Builds a plan for each of a finding's actions, in order. */
function buildPlans({ finding, findings, chosen, cluster, guardrails, isSimulated }: SelectOptions): BuiltPlans {
  const plans: Plan[] = [];
  const refusals: string[] = [];
  const unsafe: string[] = [];
  const { analysis, affected, otherFaults } = finding;
  const ordered = finding.actions.toSorted((a, b) => Number(b.id === chosen?.action) - Number(a.id === chosen?.action));
  const calls =
    chosen?.inputs === undefined
      ? ordered.map((action) => ({ action }))
      : completeCall(ordered, chosen.action, chosen.inputs);
  // The rules do not recommend a plan that the check advises against. A model or a user can still ask for it.
  const isWanted = ({ id }: ActionCall) => getOrigin(analysis) === 'llm' || id === chosen?.action;
  for (const call of calls) {
    const result = buildPlan({ ...call, analysis, affected, otherFaults, cluster, guardrails, isSimulated, findings });
    if ('refused' in result) {
      refusals.push(result.refused);
      if (result.unsafe) unsafe.push(`"${result.unsafe}" is not offered, because ${result.refused}.`);
    } else if (result.advice === undefined || isWanted(call.action)) plans.push(result.plan);
    else {
      refusals.push(result.advice);
      unsafe.push(`"${result.plan.title}" is not offered, because ${result.advice}.`);
    }
  }
  return { plans, refusals, unsafe };
}

/** Alternatives are selected by action, so each action keeps one plan. */
function orderPlans({ plans, refusals }: BuiltPlans, { rank, chosen }: SelectOptions): BuiltPlans {
  const { plans: ranked, refusals: exclusions } = rank?.(plans) ?? { plans, refusals: [] };
  const isChosen = ({ action }: Plan) => Number(action.id === chosen?.action);
  const weigh = ({ opinion }: Plan) => ({ recommended: 1, missing: 0, opposed: -1 })[opinion?.verdict ?? 'missing'];
  const ordered = mergeIdenticalPlans(ranked).toSorted((a, b) => weigh(b) - weigh(a));
  const best = ordered.filter((plan) => plan === ordered.find(({ action }) => action.id === plan.action.id));
  // The chosen action may have been merged into another plan since it was offered.
  const includesChoice = ({ sameAs = [] }: Plan) => Number(sameAs.some((id) => id === chosen?.action));
  return {
    plans: best.sort((a, b) => isChosen(b) - isChosen(a) || includesChoice(b) - includesChoice(a)),
    refusals: [...exclusions, ...refusals],
  };
}

/** Fills in the values that the chosen call asked for. Its other parameters cannot be overridden. */
function completeCall(calls: readonly SourcedCall[], id: string, values: ActionCall['params']) {
  return calls.flatMap(({ inputs, reason: _whyItAsked, ...call }) => {
    if (call.id !== id || inputs === undefined) return [];
    const given = Object.fromEntries(inputs.map(({ name }) => [name, values[name] ?? null]));
    return [{ action: { ...call, params: { ...call.params, ...given } }, sources: attributeValues(given, 'human') }];
  });
}

/** Describes a plan as an alternative. */
export function toAlternative(plan: Plan): Alternative {
  const { action, title, solution, confidence, opinion, toConfirm } = plan;
  const writesHash = hashWrites(plan);
  return {
    id: action.id,
    action,
    title,
    solution,
    confidence,
    level: summarizeSafety(plan).level,
    ...(opinion && { opinion }),
    ...(toConfirm && { needsConfirmation: true }),
    ...(writesHash && { writesHash }),
  };
}
