import { type Alert, Severity } from '../../contracts/alerts/alert.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { truncateText } from '../../text/text.ts';
import { findReason, incidentReasons } from '../../views/remediation/approval-reasons.ts';
import { applyAutonomy } from './autonomy.ts';
import { evaluatePolicy } from './evaluate.ts';
import { type ApprovalRules, conclude, type DecisionInput, type Stage } from './stage.ts';

/** Requires approval where the incident itself gives reason for doubt, whatever policy and autonomy allow. */
export const applySafeguards: Stage = (decision, rules, input) => {
  const { circumstances } = input;
  if (circumstances === undefined) return decision;
  const { incident, alerts, hasFailedFix, lapse, unownedTarget } = circumstances;
  const { assumption } = incident.located ?? {};
  const lapseNotice =
    lapse === undefined
      ? undefined
      : `This plan ${input.facts.isSuggested ? 'replaces an earlier one' : 'needs a new approval'}, because ${lapse}.`;
  const warning = [
    assumption && `${assumption} Approve this plan only if that is right.`,
    warnOfUnknownCluster(incident, alerts),
    hasGuess(alerts) && guessWarning,
    lapseNotice,
  ]
    .filter(Boolean)
    .join(' ');
  const warned = { ...decision, ...(warning && { warning }) };
  if (decision.verdict !== 'allow') return warned;
  if (lapseNotice) return { ...warned, verdict: 'needs_approval', reason: lapseNotice };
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
  });
  // A member of a project must not get around a tenant-wide approver by requesting a runbook that the policy allows.
  const why = doubt ?? (unownedTarget && `no project owns ${unownedTarget}`);
  return why ? { ...warned, ...conclude('needs_approval', why) } : warned;
};

function isAllowedAtEverySeverity(rules: ApprovalRules, input: DecisionInput): boolean {
  return Severity.options.every((severity) => {
    const facts = { ...input.facts, severity };
    const decision = evaluatePolicy(rules.policy, facts, rules.by);
    return decision.verdict !== 'refuse' && applyAutonomy(decision, rules, { ...input, facts }).verdict === 'allow';
  });
}

const hasGuess = (alerts: readonly Alert[]): boolean => alerts.some(({ guess }) => guess);
const guessWarning =
  'The fields of an alert were guessed from an unknown format. Check that the alert is about this target, and is not a recovery message.';

const isClusterAssumed = (alerts: readonly Alert[]): boolean =>
  alerts.length > 0 && alerts.every((alert) => alert.isClusterAssumed);

function warnOfUnknownCluster({ cluster }: Incident, alerts: readonly Alert[]): string | undefined {
  const name = alerts.find(({ unknownCluster }) => unknownCluster)?.unknownCluster;
  if (name === undefined)
    return isClusterAssumed(alerts)
      ? `No alert identifies a connected cluster, so cluster ${cluster} is assumed. Approve this plan only if the alert is about ${cluster}.`
      : undefined;
  const problem = `An alert names cluster "${truncateText(name, 100)}", which its webhook cannot use.`;
  return cluster === undefined
    ? `${problem} Policy and freezes for that cluster were not applied to this plan.`
    : `${problem} This plan was made for cluster ${cluster} instead. Approve it only if the alert is about ${cluster}.`;
}
