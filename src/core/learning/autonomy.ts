import type { Resource } from '../../contracts/common/resource.ts';
import { type Instant, secondsBetween } from '../../contracts/common/time.ts';
import { type Episode, hasEndedSymptom } from '../../contracts/learning/episode.ts';
import type { AutonomySettings, OperatingMode, ResourceMatcher } from '../../contracts/learning/settings.ts';
import { formatScope, type Strategy } from '../../contracts/learning/strategy.ts';
import type { Policy, PolicyDecision, SettingRef } from '../../contracts/remediation/policy.ts';
import type { Proposal } from '../../contracts/remediation/remediation.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { applyBandOverride } from '../policy/band-override.ts';
import { evaluatePolicy } from '../policy/evaluate.ts';
import type { PolicyFacts } from '../policy/facts.ts';
import { applyFreezes } from '../policy/freezes.ts';
import { canEarnAutonomy, getProblem, getStrategyName, hashFix, listConnections } from './fixes.ts';
import { loadEpisodes, loadStrategies } from './memory.ts';
import { isRevoked } from './strategies.ts';
import { isSuspended } from './suspensions.ts';

/** A fix that keeps being needed hides a problem, or is fighting whoever undoes it. */
const maxRunsPerDay = 3;

/** What determines whether a plan needs a human, besides the policy's decision. */
interface AutonomyContext {
  proposal: Proposal;
  facts: PolicyFacts;
  policy: Policy;
  settings: AutonomySettings;
  /** The records of the plan's strategy, widest scope first. */
  records: readonly Strategy[];
  /** The incident's earlier attempts. */
  episodes: readonly Episode[];
  suspended: boolean;
}

/** Evaluates the current policy, operating mode, earned autonomy and freezes for a proposal. */
export async function decideApproval(
  ports: Pick<Ports, 'store' | 'settings'>,
  proposal: Proposal,
  facts: PolicyFacts,
  now: Instant,
): Promise<PolicyDecision> {
  const policy = await ports.settings.read(proposal.tenant, 'policy');
  return applyFreezes(await evaluateWithAutonomy(ports, proposal, facts, policy), policy.value, facts, now);
}

/** Like `decideApproval`, without freezes. */
export async function evaluateWithAutonomy(
  { store, settings }: Pick<Ports, 'store' | 'settings'>,
  proposal: Proposal,
  facts: PolicyFacts,
  policy: { value: Policy; stamp: SettingRef },
): Promise<PolicyDecision> {
  const { tenant, incident, plan } = proposal;
  // Read before the strategies, because one transaction ends the suspension and revokes the grant.
  const suspended = await isSuspended(store, proposal);
  const [autonomy, strategies, episodes] = await Promise.all([
    settings.read(tenant, 'autonomy'),
    loadStrategies(store, getProblem(proposal)),
    loadEpisodes(store, tenant, incident),
  ]);
  let decision = evaluatePolicy(policy.value, facts, policy.stamp);
  if (facts.bandOverride !== undefined) {
    const requiredApprovals = (await settings.read(tenant, 'workflow')).value.approvals?.[facts.risk] ?? 1;
    decision = applyBandOverride(decision, facts.bandOverride, { policy: policy.value, facts, requiredApprovals });
    // Earned autonomy must not waive an approval that a user asked for.
    if (decision.verdict !== 'allow') return decision;
  }
  const records = strategies.filter(({ name }) => name === getStrategyName(plan));
  const change = applyAutonomy(decision, {
    proposal,
    facts,
    policy: policy.value,
    settings: autonomy.value,
    records,
    episodes,
    suspended,
  });
  if (change === undefined) return decision;
  const versions = `band "${decision.band}", autonomy version ${autonomy.stamp.version}`;
  const waived = { can_auto_apply: true, requires_approval: false, notification_required: true };
  const flags = { ...decision.flags, ...(change.verdict === 'allow' && waived) };
  return { ...decision, flags, verdict: change.verdict, reason: `${change.reason} (${versions}).` };
}

type Change = Pick<PolicyDecision, 'verdict' | 'reason'>;
const requireApproval = (why: string): Change => ({
  verdict: 'needs_approval',
  reason: `Approval is required because ${why}`,
});

/** Returns how the decision changes, if at all. A refusal is never lifted. */
function applyAutonomy(decision: PolicyDecision, context: AutonomyContext): Change | undefined {
  const mode = getMode(context);
  if (decision.verdict === 'refuse') return undefined;
  if (mode === 'assistant')
    return {
      verdict: 'refuse',
      reason: `Assistant mode only drafts plans. To fix it by hand: ${context.proposal.plan.title}`,
    };
  const doubt = findDoubt(context);
  if (decision.verdict === 'allow') return doubt === undefined ? undefined : requireApproval(doubt);
  if (!canEarnAutonomy(context.proposal) || context.policy.resolution_requires_approval) return undefined;
  const waiver = findWaiver(mode, context);
  if (waiver === undefined)
    return mode === 'autonomous'
      ? requireApproval('the failure is novel: this fix has too few successes for it')
      : undefined;
  const exception = doubt ?? findException(decision, context);
  return exception === undefined
    ? { verdict: 'allow', reason: `Auto-approved because ${waiver}` }
    : requireApproval(exception);
}

function matches({ cluster, namespace, name }: ResourceMatcher, proposal: Proposal, resource: Resource): boolean {
  const pairs = [
    [cluster, getProblem(proposal).cluster],
    [namespace, resource.namespace],
    [name, resource.name],
  ];
  return pairs.every(([wanted, actual]) => wanted === undefined || wanted === actual);
}

/** The most cautious mode among the failing resource and everything that the plan changes. */
function getMode({ proposal, settings, facts }: AutonomyContext): OperatingMode {
  const resources = [
    getProblem(proposal).resource,
    proposal.plan.target,
    ...proposal.plan.steps.map(({ ref }) => ref).filter(({ kind }) => kind !== 'Connection'),
  ];
  const modes = resources.map(
    (resource) => settings.overrides.find((item) => matches(item, proposal, resource))?.mode ?? settings.mode,
  );
  if (facts.chosen?.hasChosenTarget) modes.push(settings.mode);
  return (['assistant', 'supervised'] as const).find((mode) => modes.includes(mode)) ?? 'autonomous';
}

/** Finds a reason to ask a human even if the policy would not. */
function findDoubt({ proposal: { plan }, settings, episodes }: AutonomyContext): string | undefined {
  if (plan.warnings) return 'the safety check has a warning';
  if (plan.confidence < settings.minConfidence)
    return `confidence ${plan.confidence.toFixed(2)} is below ${settings.minConfidence}`;
  if (plan.opinion && plan.opinion.verdict !== 'missing') return 'an LLM took part in the choice';
  if (plan.strategy?.reason === 'remembered') return 'the values come from an earlier incident';
  if (episodes.some(({ reflection }) => reflection?.origin === 'llm')) return 'an LLM advised on this attempt';
  return undefined;
}

function isAlwaysSafe({ proposal, settings }: AutonomyContext): boolean {
  const { action, confidence, target } = proposal.plan;
  return settings.alwaysSafe.some(
    (item) => item.action === action.id && confidence >= (item.minConfidence ?? 0) && matches(item, proposal, target),
  );
}

function findWaiver(mode: OperatingMode, context: AutonomyContext): string | undefined {
  const { proposal, records, settings } = context;
  if (isAlwaysSafe(context)) return `${proposal.plan.action.id} is on the always-safe list`;
  const granted = records.find(({ autonomy }) => autonomy?.status === 'granted');
  if (granted) return `${granted.autonomy?.by} granted autonomy to ${granted.name} for ${formatScope(granted.scope)}`;
  const successes = records[0]?.results.filter(Boolean).length ?? 0;
  return mode === 'autonomous' && successes >= settings.minSuccesses
    ? 'the mode is autonomous and the fix is known'
    : undefined;
}

/** Finds a reason why a waiver does not cover this plan. */
function findException({ band, matched }: PolicyDecision, context: AutonomyContext): string | undefined {
  const { proposal, facts, settings, episodes } = context;
  if (!settings.bands.includes(band) && !(matched === 'defaultBand' && isAlwaysSafe(context)))
    return `"${matched}" selects a band that the autonomy setting does not list`;
  if (facts.chosen?.isRequested) return facts.chosen.reason;
  if (!facts.hasRollback) return 'the plan has no tested rollback';
  if (facts.otherNamespaces?.length || facts.namespace !== getProblem(proposal).resource.namespace)
    return 'the plan changes another namespace';
  if (!episodes.every(hasEndedSymptom)) return 'an earlier plan for this incident did not succeed';
  if (context.suspended) return 'this strategy has just failed in another plan';
  return findRevocation(context) ?? findLocalSetback(context) ?? findNewConnection(context);
}

/** The narrowest grant or revocation decides. */
function findRevocation({ records }: AutonomyContext): string | undefined {
  const narrowest = records.findLast((record) => isRevoked(record) || record.autonomy?.status === 'granted');
  return narrowest && isRevoked(narrowest) ? `autonomy was revoked for ${formatScope(narrowest.scope)}` : undefined;
}

/** A good record elsewhere does not outweigh what last happened on this resource. */
function findLocalSetback({ proposal, records }: AutonomyContext): string | undefined {
  const { fixes = [], results = [], recent = [] } = records.find(({ scope }) => scope.level === 'resource') ?? {};
  const hash = hashFix(proposal.plan);
  if (fixes.some((fix) => fix.hash === hash && fix.last?.worked === false)) return 'this fix failed here the last time';
  if (results.at(-1) === false) return 'this strategy failed, did not last or was declined here the last time';
  if (recent[0]?.outcome === 'unknown') return 'the result of its last run here is unknown';
  const runs = recent.filter(({ at }) => secondsBetween(at, proposal.createdAt) < 86_400).length;
  return runs >= maxRunsPerDay ? `this strategy has already run here ${runs} times in 24 hours` : undefined;
}

/** An alert label can select a runbook's connection, so a record on a test database must not cover a production one. */
function findNewConnection(context: AutonomyContext): string | undefined {
  if (isAlwaysSafe(context)) return undefined;
  const { records, proposal } = context;
  const record = records.find(({ autonomy }) => autonomy?.status === 'granted') ?? records[0];
  const name = listConnections(proposal.plan).find((item) => !record?.connections.includes(item));
  return name && `the runbook has not yet worked on connection ${name}`;
}
