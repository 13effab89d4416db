import type { Guardrails } from '../../contracts/config/settings.ts';
import type { FindingRecord, Incident } from '../../contracts/incidents/incident.ts';
import type { ActionCall, Plan } from '../../contracts/remediation/plan.ts';
import type { Alternative, Proposal } from '../../contracts/remediation/remediation.ts';
import type { ClusterState } from '../model/types.ts';
import { deriveId } from '../store/hash.ts';
import { buildPlan } from './build-plan.ts';
import { computePlanHash } from './plan-hash.ts';

/** A drafted proposal, or the reason that none is possible. */
export type DraftResult = { proposal: Proposal } | { refused: string };

/** The plans for a finding, best first, and why its other actions have none. */
export interface BuiltPlans {
  plans: Plan[];
  refusals: string[];
}

/** The finding to draft a proposal for, and the live state to build it from. */
export interface DraftOptions {
  incident: Pick<Incident, 'id' | 'tenant' | 'cluster' | 'project' | 'alertRevision' | 'correction'>;
  remediation: string;
  finding: FindingRecord;
  attempt: number;
  /** The action that a user selected, any values they entered, and the alternative number of the replaced proposal. */
  chosen?: {
    previousAlternative: number;
    action: string;
    inputs?: ActionCall['params'] | undefined;
    /** Why earlier values were not accepted. The action then asks for them again. */
    inputError?: string;
  };
  cluster: ClusterState;
  guardrails: Guardrails;
  /** Used instead of building plans from `cluster`. */
  built?: BuiltPlans | undefined;
  /** Reorders the viable plans. It can add plans, and leave out those that have failed. */
  rank?: (plans: Plan[]) => Plan[];
  demo: boolean;
  now: string;
}

/**
 * Drafts a proposal from the first action that yields a plan, trying `chosen` first. Other viable actions become
 * alternatives.
 *
 * @returns The proposal, or the first refusal if no action yields a plan.
 */
export function draftProposal(options: DraftOptions): DraftResult {
  const { incident, remediation, finding, attempt, chosen, now } = options;
  const { plans, refusals } = orderPlans(options.built ?? buildPlans(options), options);
  const [plan, ...alternatives] = plans;
  if (plan === undefined && chosen?.inputs !== undefined) {
    const inputError = refusals[0] ?? 'the problem has changed, so the values no longer apply';
    return draftProposal({ ...options, chosen: { ...chosen, inputs: undefined, inputError } });
  }
  if (plan === undefined)
    return {
      refused: refusals[0] ?? finding.refusal ?? `no executable action is available for ${finding.analysis.cause.id}`,
    };
  const alternative = chosen === undefined ? 0 : chosen.previousAlternative + 1;
  const proposal: Proposal = {
    id: deriveId(remediation, attempt, alternative),
    remediation,
    incident: incident.id,
    tenant: incident.tenant,
    ...(incident.project !== undefined && { project: incident.project }),
    attempt,
    alternative,
    cluster: incident.cluster,
    plan: addReportedCause(plan, incident.correction?.likelyCause),
    planHash: computePlanHash(plan),
    ...(alternatives.length > 0 && { alternatives: alternatives.map(toAlternative) }),
    demo: options.demo,
    ...(chosen?.inputs !== undefined && { hasSuppliedInputs: true }),
    ...(chosen?.inputError !== undefined && { inputError: chosen.inputError }),
    status: 'drafted',
    createdAt: now,
    ...(incident.alertRevision !== undefined && { alertRevision: incident.alertRevision }),
  };
  return { proposal };
}

/** Builds a plan for each of a finding's actions, in order. */
function buildPlans({ finding, chosen, cluster, guardrails, demo }: DraftOptions): BuiltPlans {
  const plans: Plan[] = [];
  const refusals: string[] = [];
  const { analysis, affected } = finding;
  const ordered = finding.actions.toSorted((a, b) => Number(b.id === chosen?.action) - Number(a.id === chosen?.action));
  for (const action of chosen?.inputs === undefined ? ordered : completeCall(ordered, chosen.action, chosen.inputs)) {
    const result = buildPlan({ analysis, affected, action, cluster, guardrails, demo });
    if ('plan' in result) plans.push(result.plan);
    else refusals.push(result.refused);
  }
  return { plans, refusals };
}

/** Alternatives are selected by action, so each action keeps one plan. */
function orderPlans({ plans, refusals }: BuiltPlans, { rank, chosen }: DraftOptions): BuiltPlans {
  const ranked = rank?.(plans) ?? plans;
  if (ranked.length < plans.length) refusals.unshift('every available fix has already failed');
  const isChosen = ({ action }: Plan) => Number(action.id === chosen?.action);
  const best = ranked.filter((plan) => plan === ranked.find(({ action }) => action.id === plan.action.id));
  return { plans: best.sort((a, b) => isChosen(b) - isChosen(a)), refusals };
}

/** Fills in the values that the chosen call asked for. Its other parameters cannot be overridden. */
function completeCall(calls: readonly ActionCall[], id: string, values: ActionCall['params']): ActionCall[] {
  return calls.flatMap(({ inputs, ...call }) => {
    if (call.id !== id || inputs === undefined) return [];
    const given = Object.fromEntries(inputs.map(({ name }) => [name, values[name] ?? null]));
    return [
      {
        ...call,
        params: { ...call.params, ...given },
        reason: `An approver entered ${Object.keys(given).join(' and ')}.`,
      },
    ];
  });
}

const toAlternative = ({ action, title, solution, confidence }: Plan): Alternative => ({
  action,
  title,
  solution,
  confidence,
});

/** Approvers see a user's likely cause beside the diagnosed one. The plan hash does not cover this text. */
const addReportedCause = (plan: Plan, cause: string | undefined): Plan =>
  cause === undefined ? plan : { ...plan, rootCause: `${plan.rootCause} (likely cause according to a user: ${cause})` };
