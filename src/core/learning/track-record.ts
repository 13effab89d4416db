import { type Instant, secondsBetween } from '../../contracts/common/time.ts';
import { type Episode, hasEndedSymptom } from '../../contracts/learning/episode.ts';
import type { Strategy } from '../../contracts/learning/strategy.ts';
import type { PolicyGrounds } from '../../contracts/remediation/policy-grounds.ts';
import type { Proposal } from '../../contracts/remediation/remediation.ts';
import { listOpenWarnings } from '../../contracts/remediation/safety.ts';
import { findReason, historyReasons } from '../../views/remediation/approval-reasons.ts';
import { changesNotedResource } from '../notes/lookup.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Store } from '../platform/ports/storage.ts';
import { type Decision, decide } from '../policy/decide.ts';
import { type DecisionInput, loadRules, type TrackRecord } from '../policy/stage.ts';
import { withActualAutonomy } from './autonomy-decisions.ts';
import { canEarnAutonomy, getProblem, getStrategyName, hashFix, listConnections } from './fixes.ts';
import { loadEpisodes, loadStrategies } from './memory.ts';
import { createStrategy, isRevoked, listScopes } from './strategies.ts';
import { isSuspended } from './suspensions.ts';

/** A fix that keeps being needed hides a problem, or is fighting whoever undoes it. */
const maxRunsPerDay = 3;

/** Decides again on a plan that has had its first decision, with the current settings, notes and track record. */
export async function decideAgain(
  { store, settings }: Pick<Ports, 'store' | 'settings'>,
  proposal: Proposal,
  input: Pick<DecisionInput, 'facts' | 'now' | 'isRunning'>,
): Promise<Decision> {
  const { tenant, incident } = proposal;
  const record = await loadTrackRecord(store, proposal, await loadEpisodes(store, tenant, incident), input.now);
  const hasNote = await changesNotedResource(store, proposal);
  return decide(await loadRules(settings, tenant), { ...input, record, hasNote });
}

/** Loads the record of a plan's strategy. `episodes` are the incident's earlier attempts. */
export async function loadTrackRecord(
  store: Store,
  proposal: Proposal,
  episodes: Episode[],
  now: Instant,
): Promise<TrackRecord> {
  const { plan } = proposal;
  const problem = getProblem(proposal);
  const suspension: PolicyGrounds | undefined = (await isSuspended(store, proposal, now))
    ? { type: 'suspended' }
    : undefined;
  const records = await loadRecords(store, proposal);
  const granted = records.find(({ autonomy }) => autonomy?.status === 'granted');
  // A success in staging says too little about production.
  const local = records.find(({ scope }) => scope.level === 'namespace');
  const failure: PolicyGrounds | undefined = episodes.every(hasEndedSymptom) ? undefined : { type: 'earlierFailure' };
  return {
    cluster: problem.cluster,
    failing: problem.resource,
    target: plan.target,
    changed: plan.steps.map(({ ref }) => ref).filter(({ kind }) => kind !== 'Connection'),
    confidence: plan.confidence,
    canEarnAutonomy: canEarnAutonomy(proposal),
    successes: local?.results.filter(Boolean).length ?? 0,
    grant: granted && { type: 'granted', by: granted.autonomy?.by, strategy: granted.name, scope: granted.scope },
    doubt: findDoubt(proposal, episodes),
    setback: failure ?? findRevocation(records) ?? findLocalSetback(proposal, records) ?? suspension,
    newConnection: listConnections(plan).find((name) => !(granted ?? local)?.connections.includes(name)),
  };
}

/** Loads the plan's strategy in each of its scopes, widest first, with only the autonomy that users have granted. */
async function loadRecords(store: Store, proposal: Proposal): Promise<Strategy[]> {
  const problem = getProblem(proposal);
  const strategies = await loadStrategies(store, problem);
  return Promise.all(
    listScopes(problem).map((scope) => {
      const empty = createStrategy(problem, scope, getStrategyName(proposal.plan), proposal.createdAt);
      const stored = strategies.find(({ id }) => id === empty.id);
      // The stored record must not choose whose grant applies to it.
      const { tenant, dataset, cause, name } = empty;
      return withActualAutonomy(store, { ...(stored ?? empty), tenant, dataset, cause, name, scope });
    }),
  );
}

function findDoubt({ plan }: Proposal, episodes: readonly Episode[]): PolicyGrounds | undefined {
  if (listOpenWarnings(plan).length > 0) return { type: 'warning' };
  if (plan.opinion && plan.opinion.verdict !== 'missing') return { type: 'opinion' };
  return findReason(historyReasons, {
    remembered: plan.strategy?.reason === 'remembered',
    llmAdvice: episodes.some(({ reflection }) => reflection?.origin === 'llm'),
  });
}

/** The narrowest grant or revocation decides. */
function findRevocation(records: readonly Strategy[]): PolicyGrounds | undefined {
  const narrowest = records.findLast((record) => isRevoked(record) || record.autonomy?.status === 'granted');
  return narrowest && isRevoked(narrowest) ? { type: 'revoked', scope: narrowest.scope } : undefined;
}

/** A good record elsewhere does not outweigh what last happened on this resource. */
function findLocalSetback(proposal: Proposal, records: readonly Strategy[]): PolicyGrounds | undefined {
  const { fixes = [], results = [], recent = [] } = records.find(({ scope }) => scope.level === 'resource') ?? {};
  if (fixes.some((fix) => fix.last?.worked === false && fix.hash === hashFix(proposal.plan)))
    return { type: 'fixFailedHere' };
  if (results.at(-1) === false) return { type: 'strategyFailedHere' };
  const last = recent.find(({ isByUser, outcome }) => !isByUser || outcome === 'unknown');
  if (last?.outcome === 'unknown') return { type: 'unknownResult' };
  const runs = recent.filter(({ at }) => secondsBetween(at, proposal.createdAt) < 86_400).length;
  return runs >= maxRunsPerDay ? { type: 'frequent', runs } : undefined;
}
