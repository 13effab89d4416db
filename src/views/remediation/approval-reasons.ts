import type { PolicyDecision, PolicyRecord } from '../../contracts/remediation/policy.ts';
import type { PlainGrounds, PolicyDoubt, PolicyGrounds } from '../../contracts/remediation/policy-grounds.ts';
import { formatScope } from '../learning/strategy.ts';

/** What always needs approval because of the plan. Each text completes "Approval is required because". */
export const planReasons = {
  irreversible: 'a step cannot be undone or may lose data',
  enteredValue: 'a user enters one of the values',
  submitted: 'the plan was submitted through the API',
  llm: 'an LLM wrote the plan',
  opinion: 'an LLM took part in the choice',
  undo: 'the plan undoes an earlier fix',
  revert: 'the plan reverts a change of something that is not declared safe to roll back',
  statedReason: 'the plan reverses a change whose author stated a reason',
  warning: 'the plan is not routine',
};

/** What always needs approval because of earlier attempts. */
export const historyReasons = {
  remembered: 'the values come from an earlier incident',
  llmAdvice: 'an LLM advised on this attempt',
};

/** What always needs approval because of the incident. */
export const incidentReasons = {
  guessedAlert: 'the fields of an alert were guessed',
  assumedResource: 'the resource of the alert was assumed',
  assumedCluster: 'an alert may come from another cluster',
  userSeverity: 'a user set the severity',
  missingSeverity: "the rules depend on the severity, and a user's alert has no severity",
  split: 'a user split the incident, which can lower its severity',
  failedFix: 'an earlier fix for this incident failed or was rejected',
  releaseOnly: 'only the verdict on a release reports the problem, and none of your alerts does',
};

const noteReason = { note: 'the team has a note on what the plan changes' };

/** Everything that needs approval whatever the settings say, as the console and the documentation list it. */
export const alwaysNeedsApproval = Object.values({
  ...planReasons,
  ...noteReason,
  ...historyReasons,
  ...incidentReasons,
});

/** Returns the first reason that holds. The type makes the caller check every reason in the table. */
export function findReason<K extends PlainGrounds>(
  reasons: Record<K, string>,
  holds: Record<NoInfer<K>, unknown>,
): PolicyGrounds | undefined {
  const type = (Object.keys(reasons) as K[]).find((key) => holds[key]);
  return type && { type };
}

const clauses: Record<PlainGrounds, string> = {
  ...planReasons,
  ...noteReason,
  ...historyReasons,
  ...incidentReasons,
  noMatch: 'that is the default for plans that match no rule',
  everyPlan: 'the rules require it for every plan',
  dryRunFailed: 'the dry run did not succeed',
  novel: 'the failure is novel: this fix has too few successes for it here',
  known: 'the mode is autonomous and the fix is known',
  noWaivingRule: 'the plan matches no rule that lets autonomy waive the approval',
  untestedRollback: 'the plan has no tested rollback',
  otherLocation: 'the plan changes another namespace or location',
  notPermitted: 'Mendgate may not run it',
  assistantMode: 'Mendgate is in Assistant mode',
  suspended: 'this strategy has just failed in another plan',
  earlierFailure: 'an earlier plan for this incident did not succeed',
  fixFailedHere: 'this fix failed here the last time',
  strategyFailedHere: 'this strategy failed, recurred or was declined here the last time',
  unknownResult: 'the result of its last run here is unknown',
  requestedRunbook: 'the runbook or its parameters were requested',
  manifestSeverity: 'a service manifest sets the severity',
  manualAlert: 'a user set the severity, or their alert has no severity',
  addedAlerts: 'a user added alerts to the incident',
};

/** Words the grounds of a decision. The result completes "because". */
function describeGrounds(grounds: Exclude<PolicyGrounds, { type: 'recorded' | 'lapsed' }>): string {
  switch (grounds.type) {
    case 'rule':
      return `the plan matches the rule "${grounds.rule}"`;
    case 'askingRule':
      return `the plan matches the rule "${grounds.rule}", which always asks`;
    case 'ruleFailed':
      return `the rule "${grounds.rule}" failed: ${grounds.error}`;
    case 'override':
      return `${grounds.by} selected the band ${grounds.band} instead of ${grounds.insteadOf}`;
    case 'limit':
      return `limit "${grounds.name}" allows ${grounds.max} ${grounds.unit} and the plan affects ${grounds.count}`;
    case 'freeze':
      return `freeze "${grounds.name}" was in effect when the plan was checked`;
    case 'noRollback':
      return grounds.risk
        ? `a ${grounds.risk}-risk plan requires a rollback and this one has none`
        : 'the policy requires a rollback and the plan has none';
    case 'lowConfidence':
      return `the confidence of ${grounds.confidence.toFixed(2)} is below the minimum of ${grounds.minimum}`;
    case 'granted':
      return `${grounds.by ?? 'a user'} granted autonomy to ${grounds.strategy} for ${formatScope(grounds.scope)}`;
    case 'revoked':
      return `autonomy was revoked for ${formatScope(grounds.scope)}`;
    case 'frequent':
      return `this strategy has already run here ${grounds.runs} times in 24 hours`;
    case 'newConnection':
      return `the runbook has not yet worked on connection ${grounds.connection}`;
    case 'unownedTarget':
      return `no project owns ${grounds.target}`;
    case 'inconsistent':
      return grounds.message;
    default:
      return clauses[grounds.type];
  }
}

const openings = {
  allow: 'Auto-approved',
  needs_approval: 'Approval is required',
  suggest: 'A user runs the plan',
  refuse: 'Refused',
};

/** Says why the policy has decided as it has. */
export function describeReason({
  verdict,
  grounds,
  overruled,
}: Pick<PolicyRecord, 'verdict' | 'grounds' | 'overruled'>): string {
  if (grounds.type === 'recorded') return grounds.text;
  if (grounds.type === 'lapsed') return describeDoubt({ ...grounds, isSuggested: false });
  const note = overruled ? ` The band ${overruled.band} does not apply, because ${clauses[overruled.because]}.` : '';
  return `${openings[verdict]} because ${describeGrounds(grounds)}.${note}`;
}

function describeDoubt(doubt: PolicyDoubt): string {
  switch (doubt.type) {
    case 'assumedResource':
      return `${doubt.assumption} Approve this plan only if that is right.`;
    case 'assumedCluster':
      return `No alert identifies a connected cluster, so cluster ${doubt.cluster} is assumed. Approve this plan only if the alert is about ${doubt.cluster}.`;
    case 'unknownCluster': {
      const { named, cluster } = doubt;
      const problem = `An alert names cluster "${named}", which its webhook cannot use.`;
      return cluster === undefined
        ? `${problem} Policy and freezes for that cluster were not applied to this plan.`
        : `${problem} This plan was made for cluster ${cluster} instead. Approve it only if the alert is about ${cluster}.`;
    }
    case 'guessedAlert':
      return 'The fields of an alert were guessed from an unknown format. Check that the alert is about this target, and is not a recovery message.';
    case 'lapsed':
      return `This plan ${doubt.isSuggested ? 'replaces an earlier one' : 'needs a new approval'}, because ${doubt.message}.`;
    case 'recorded':
      return doubt.text;
  }
}

/** Adds its sentences to a decision. */
export const describePolicy = (record: PolicyRecord): PolicyDecision => ({
  ...record,
  reason: describeReason(record),
  ...(record.doubts && { warning: record.doubts.map(describeDoubt).join(' ') }),
});
