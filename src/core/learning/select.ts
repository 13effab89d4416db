import { compareByTime, secondsBetween } from '../../contracts/common/time.ts';
import type { FindingRecord, Incident } from '../../contracts/incidents/incident.ts';
import type { Episode, Problem } from '../../contracts/learning/episode.ts';
import type { LearningSettings } from '../../contracts/learning/settings.ts';
import type { FixRecord, Strategy } from '../../contracts/learning/strategy.ts';
import { getOrigin, type Plan, type SourcedCall } from '../../contracts/remediation/plan.ts';
import type { Facts } from '../causes/cause.ts';
import { deriveActionCalls, type FindingContext } from '../causes/derive.ts';
import type { memoryFacts } from '../causes/fixes/resources.ts';
import type { ClusterState } from '../model/types.ts';
import { buildPlan } from '../planning/build-plan.ts';
import { type SelectOptions, type SelectResult, selectPlan } from '../planning/select-plan.ts';
import type { Ports, Store } from '../ports.ts';
import { buildSystemEntry, commit } from '../store/commit.ts';
import { keys } from '../store/keys.ts';
import { loadItem } from '../store/read.ts';
import { schemas } from '../store/schemas.ts';
import { hashFix, listPatches, toProblem, wasUndone } from './fixes.ts';
import { buildLearning, loadEpisodes, loadStrategies } from './memory.ts';
import { type History, rankPlans, type UnrankedPlan } from './rank.ts';

type SelectionPorts = Pick<Ports, 'store' | 'settings'>;

/** The remediation that a plan is selected for. `cluster` shows whether an earlier fix is still in place. */
export interface Selection {
  incident: Incident;
  remediation: string;
  cluster?: ClusterState;
  now: string;
}

/** Loads what is known about a problem. If it was fixed only recently, the recurrence is recorded first. */
export async function loadHistory(
  { store, settings: documents }: SelectionPorts,
  problem: Problem,
  selection: Selection,
): Promise<History> {
  const { incident, remediation, now } = selection;
  const settings = (await documents.read(problem.tenant, 'learning')).value;
  const known = await loadStrategies(store, problem);
  const hasRecurred = await recordRecurrence(store, known, selection, settings);
  const episodes = await loadEpisodes(store, problem.tenant, incident.id);
  return {
    strategies: hasRecurred ? await loadStrategies(store, problem) : known,
    attempts: episodes.filter((episode) => episode.remediation === remediation),
    thread: incident.thread,
    settings,
    now,
  };
}

/** Selects the plan with the best strategy for a finding. Fixes that worked on the resource before are candidates too. */
export async function selectBestPlan(ports: SelectionPorts, options: SelectOptions & Selection): Promise<SelectResult> {
  const { incident, finding, demo, chosen } = options;
  const problem = toProblem({ ...incident, demo }, finding.analysis.cause.id, finding.analysis.object);
  const history = await loadHistory(ports, problem, options);
  const canRecall = getOrigin(finding.analysis) === 'rules' && chosen?.inputs === undefined;
  const rank = (plans: Plan[]) =>
    rankPlans(
      [...plans.map((plan) => ({ plan })), ...(canRecall ? recallFixes(history, plans, options) : [])],
      history,
    );
  return selectPlan({ ...options, rank });
}

/** A fix is offered again only if it would replace the same values, so an old image or limit never overwrites a newer one. */
function recallFixes({ strategies }: History, derived: readonly Plan[], options: SelectOptions): UnrankedPlan[] {
  const isDerived = ({ call, hash }: FixRecord) =>
    derived.some((plan) => plan.action.id === call.id && hashFix(plan) === hash);
  return strategies
    .flatMap(({ name, fixes }) => fixes.filter(({ call }) => call.id === name))
    .filter((fix) => fix.last?.worked && fix.weights.good > 0.01 && !isDerived(fix))
    .flatMap(({ call, hash, last }) => {
      const { analysis, affected, otherFaults } = options.finding;
      const action: SourcedCall = {
        ...call,
        source: 'history',
        reason: `The same change fixed incident ${last?.incident}.`,
      };
      const result = buildPlan({ ...options, analysis, affected, otherFaults, action });
      const isSame = 'plan' in result && listPatches(result.plan).length > 0 && hashFix(result.plan) === hash;
      return isSame ? [{ plan: result.plan, isRemembered: true }] : [];
    });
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

async function recordRecurrence(
  store: Store,
  strategies: readonly Strategy[],
  { incident, cluster, now }: Selection,
  settings: LearningSettings,
): Promise<boolean> {
  const { tenant, investigation, openedAt } = incident;
  const results = strategies.flatMap(({ fixes }) => fixes.flatMap(({ last }) => last ?? []));
  const latest = results.sort(compareByTime).at(-1);
  if (!latest?.worked) return false;
  const age = secondsBetween(latest.at, investigation?.startedAt ?? openedAt);
  if (age < 0 || age >= settings.recurrenceHours * 3600) return false;
  return commit<boolean>(store, { tenant, incident: latest.incident }, async () => {
    const episode = (await loadItem(store, schemas.episode, keys.episode(tenant, latest.incident, latest.episode)))
      ?.value;
    if (episode === undefined || episode.recurrence !== undefined) return { output: false };
    const proposal = await loadItem(store, schemas.proposal, keys.proposal(tenant, episode.incident, episode.id));
    // Runbook selection reads no cluster, so it cannot tell whether an action's change is still in place.
    if (cluster === undefined && proposal?.value.plan.runbook === undefined) return { output: false };
    const wasFixUndone = cluster !== undefined && wasUndone(episode, proposal?.value.plan, cluster);
    const recurrence = { at: now, incident: incident.id, wasFixUndone };
    const revised: Episode = { ...episode, recurrence, outcome: wasFixUndone ? 'success' : 'recurred' };
    const { writes, log } = await buildLearning(store, revised, settings, 'plan-remediation');
    const message = `the problem returned in incident ${incident.id} ${wasFixUndone ? 'after the fix was undone' : 'with the fix in place'}`;
    return {
      output: true,
      writes,
      log: [buildSystemEntry('plan-remediation', now, 'problem_recurred', episode.id, { message }), ...log],
    };
  });
}
