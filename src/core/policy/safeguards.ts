import { type Alert, Severity } from '../../contracts/alerts/alert.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { PolicyDoubt } from '../../contracts/remediation/policy-grounds.ts';
import { truncateText } from '../../text/text.ts';
import { findReason, incidentReasons } from '../../views/remediation/approval-reasons.ts';
import { applyAutonomy } from './autonomy.ts';
import { evaluatePolicy } from './evaluate.ts';
import { type ApprovalRules, conclude, type DecisionInput, type Stage } from './stage.ts';

/** Requires approval where the incident itself gives reason for doubt, whatever policy and autonomy allow. */
export const applySafeguards: Stage = (decision, rules, input) => {
  const { circumstances } = input;
  if (circumstances === undefined) return decision;
  const { incident, alerts, hasFailedFix, isReleaseOnly, lapse, unownedTarget } = circumstances;
  const { assumption } = incident.located ?? {};
  const { isSuggested = false } = input.facts;
  const doubts = [
    ...listAlertDoubts(incident, alerts),
    ...(lapse ? [{ type: 'lapsed', message: lapse, isSuggested } as const] : []),
  ];
  const warned = { ...decision, ...(doubts.length > 0 && { doubts }) };
  if (decision.verdict !== 'allow') return warned;
  if (lapse) return conclude(warned, 'needs_approval', { type: 'lapsed', message: lapse });
  // The severity selects the band, so one user could otherwise avoid the approval of others.
  const usesSeverity = decision.overriddenBy === undefined;
  const manual = alerts.filter(({ source }) => source === 'manual');
  const doubt = findReason(incidentReasons, {
    guessedAlert: hasGuess(alerts),
    assumedResource: assumption,
    assumedCluster: isClusterAssumed(alerts) || alerts.some(({ unknownCluster }) => unknownCluster),
    userSeverity: usesSeverity && (incident.correction?.severity || manual.some(({ severity }) => severity)),
    // Omitting the severity selects `medium`.
    missingSeverity: usesSeverity && manual.length > 0 && !isAllowedAtEverySeverity(rules, input),
    split: incident.splitFrom || incident.splitInto,
    // A failed fix causes alerts, and alerts cause investigations. That must not become a loop.
    failedFix: hasFailedFix,
    // The policy was written for the problems that a team alerts on.
    releaseOnly: isReleaseOnly,
  });
  // A member of a project must not get around a tenant-wide approver by requesting a runbook that the policy allows.
  const why = doubt ?? (unownedTarget && ({ type: 'unownedTarget', target: unownedTarget } as const));
  return why ? conclude(warned, 'needs_approval', why) : warned;
};

function isAllowedAtEverySeverity(rules: ApprovalRules, input: DecisionInput): boolean {
  return Severity.options.every((severity) => {
    const facts = { ...input.facts, severity };
    const decision = evaluatePolicy(rules.policy, facts, rules.by);
    return decision.verdict !== 'refuse' && applyAutonomy(decision, rules, { ...input, facts }).verdict === 'allow';
  });
}

const hasGuess = (alerts: readonly Alert[]): boolean => alerts.some(({ guess }) => guess);

const isClusterAssumed = (alerts: readonly Alert[]): boolean =>
  alerts.length > 0 && alerts.every((alert) => alert.isClusterAssumed);

function listAlertDoubts({ cluster, located }: Incident, alerts: readonly Alert[]): PolicyDoubt[] {
  const named = alerts.find(({ unknownCluster }) => unknownCluster)?.unknownCluster;
  const doubts: PolicyDoubt[] = [];
  if (located?.assumption) doubts.push({ type: 'assumedResource', assumption: located.assumption });
  if (named) doubts.push({ type: 'unknownCluster', named: truncateText(named, 100), cluster });
  else if (isClusterAssumed(alerts)) doubts.push({ type: 'assumedCluster', cluster });
  if (hasGuess(alerts)) doubts.push({ type: 'guessedAlert' });
  return doubts;
}
