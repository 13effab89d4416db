import type { AutonomySettings, OperatingMode, ResourceMatcher } from '../../contracts/learning/settings.ts';
import type { PolicyRecord } from '../../contracts/remediation/policy.ts';
import type { PolicyGrounds } from '../../contracts/remediation/policy-grounds.ts';
import { findAskingRule } from './asking-rules.ts';
import { findNeedForApproval } from './evaluate.ts';
import { type ApprovalRules, conclude, type DecisionInput, type Stage } from './stage.ts';

type Location = { namespace?: string | undefined; name?: string | undefined };

/** Applies the operating mode and earned autonomy. */
export const applyAutonomy: Stage = (decision, rules, input) => {
  const change = findChange(decision, rules, input);
  if (change === undefined) return decision;
  const waived = { can_auto_apply: true, requires_approval: false, notification_required: true };
  const flags = { ...decision.flags, ...(change.verdict === 'allow' && waived) };
  return { ...change, flags, autonomyVersion: rules.autonomyVersion };
};

function findChange(decision: PolicyRecord, { policy, autonomy }: ApprovalRules, input: DecisionInput) {
  const { facts, record } = input;
  const mode = getMode(autonomy, input);
  if (mode === 'assistant') return undefined;
  const isUnsure = record.confidence < autonomy.minConfidence;
  const doubt: PolicyGrounds | undefined = isUnsure
    ? { type: 'lowConfidence', confidence: record.confidence, minimum: autonomy.minConfidence }
    : record.doubt;
  if (decision.verdict === 'allow')
    return doubt === undefined ? undefined : conclude(decision, 'needs_approval', doubt);
  // Autonomy must not waive an approval that a user asked for, or one that the plan needs in any band.
  const isWaivable = facts.bandOverride === undefined && findNeedForApproval(policy, facts) === undefined;
  if (!record.canEarnAutonomy || !isWaivable) return undefined;
  const waiver = findWaiver(mode, autonomy, input);
  if (waiver === undefined && mode !== 'autonomous') return undefined;
  const asking = findAskingRule(policy, facts);
  if (asking !== undefined) return conclude(decision, 'needs_approval', { type: 'askingRule', rule: asking.id });
  if (waiver === undefined) return conclude(decision, 'needs_approval', record.setback ?? { type: 'novel' });
  const exception = doubt ?? findException(decision, input);
  return exception === undefined
    ? conclude(decision, 'allow', waiver)
    : conclude(decision, 'needs_approval', exception);
}

function matches({ cluster, namespace, name }: ResourceMatcher, actualCluster: string, resource: Location): boolean {
  const pairs = [
    [cluster, actualCluster],
    [namespace, resource.namespace],
    [name, resource.name],
  ];
  return pairs.every(([wanted, actual]) => wanted === undefined || wanted === actual);
}

/** Returns the operating mode of one resource. */
export const getResourceMode = (settings: AutonomySettings, cluster: string, resource: Location): OperatingMode =>
  settings.overrides.find((item) => matches(item, cluster, resource))?.mode ?? settings.mode;

/** The most cautious mode among the failing resource and everything that the plan changes. */
export function getMode(settings: AutonomySettings, { facts, record }: DecisionInput): OperatingMode {
  const modes = [record.failing, record.target, ...record.changed].map((resource) =>
    getResourceMode(settings, record.cluster, resource),
  );
  if (facts.chosen?.hasChosenTarget) modes.push(settings.mode);
  return (['assistant', 'supervised'] as const).find((mode) => modes.includes(mode)) ?? 'autonomous';
}

function findWaiver(mode: OperatingMode, settings: AutonomySettings, input: DecisionInput): PolicyGrounds | undefined {
  const isKnown = mode === 'autonomous' && input.record.successes >= settings.minSuccesses;
  return input.record.grant ?? (isKnown ? { type: 'known' } : undefined);
}

/** Finds a reason why a waiver does not cover this plan. */
function findException({ matched }: PolicyRecord, { facts, record }: DecisionInput): PolicyGrounds | undefined {
  if (matched === 'defaultBand') return { type: 'noWaivingRule' };
  if (facts.chosen?.isRequested) return { type: facts.chosen.reason };
  if (!facts.hasRollback) return { type: 'untestedRollback' };
  if (facts.otherLocations?.length || facts.namespace !== record.failing.namespace) return { type: 'otherLocation' };
  // An alert label can select a runbook's connection, so a record on a test database must not cover a production one.
  if (record.newConnection) return { type: 'newConnection', connection: record.newConnection };
  return record.setback;
}
