import type { Resource } from '../../contracts/common/resource.ts';
import type { Instant } from '../../contracts/common/time.ts';
import { type Declarations, findDeclaration } from '../../contracts/config/declarations.ts';
import type { PolicyRecord } from '../../contracts/remediation/policy.ts';
import { toSentence } from '../../text/text.ts';
import { describeReason } from '../../views/remediation/approval-reasons.ts';
import { getEarliestRunTime } from '../platform/common/maintenance-window.ts';
import { applyAutonomy, getMode } from './autonomy.ts';
import { applyBandOverride, evaluatePolicy } from './evaluate.ts';
import { applyFreezes, findBlockingFreeze } from './freezes.ts';
import { applySafeguards } from './safeguards.ts';
import type { ApprovalRules, DecisionInput, Stage } from './stage.ts';
import { conclude } from './stage.ts';

/** Nobody would read a note in an unattended run. */
const applyNotes: Stage = (decision, _rules, { hasNote, isRunning }) =>
  hasNote && !isRunning && decision.verdict === 'allow'
    ? conclude(decision, 'needs_approval', { type: 'note' })
    : decision;

/** What follows the conditions, in order. Only the first two can waive an approval, and none runs after a refusal. */
const stages: readonly Stage[] = [applyBandOverride, applyAutonomy, applySafeguards, applyNotes, applyFreezes];

/** Whether a plan may run, who must agree, and when it may start. */
export interface Decision {
  policy: PolicyRecord;
  /** If a user runs the plan, a sentence for each rule or freeze that would stop Mendgate. It cannot stop a user. */
  objections: string[];
  /** 0 if the plan is auto-approved, suggested or refused. */
  requiredApprovals: number;
  /** The time of the decision, or the start of the next maintenance window. */
  notBefore: Instant;
  /** Describes the freeze that holds the plan even after approval. */
  freeze: string | undefined;
}

/** Makes the whole decision on a plan. Hourly limits are counted later, in the transaction that starts it. */
export function decide(rules: ApprovalRules, given: DecisionInput): Decision {
  const input = { ...given, facts: applyDeclarations(rules.declarations, given) };
  const { facts, now } = input;
  const isLeftToUser = facts.dryRunPassed && (facts.isSuggested || getMode(rules.autonomy, input) === 'assistant');
  const own = (isLeftToUser ? [applyBandOverride, applySafeguards] : stages).reduce(
    (decision, stage) => (decision.verdict === 'refuse' ? decision : stage(decision, rules, input)),
    evaluatePolicy(rules.policy, facts, rules.by),
  );
  const freeze = findBlockingFreeze(rules.policy, facts, now);
  const policy = isLeftToUser
    ? conclude(own, 'suggest', { type: facts.isSuggested ? 'notPermitted' : 'assistantMode' })
    : own;
  return {
    policy,
    objections: isLeftToUser ? listObjections(own, freeze) : [],
    requiredApprovals: policy.verdict === 'needs_approval' ? (rules.workflow.approvals?.[facts.risk] ?? 1) : 0,
    notBefore: getEarliestRunTime(rules.workflow.windows, now),
    freeze: policy.verdict === 'suggest' ? undefined : freeze,
  };
}

/** Reads the declarations at each decision, so that removing one also stops a plan that was routine when it was made. */
function applyDeclarations(declarations: Declarations, { facts, record }: DecisionInput): DecisionInput['facts'] {
  const isDeclared = (resource: Resource) =>
    findDeclaration(declarations, facts.cluster, resource)?.safeToRollBack === true;
  return {
    ...facts,
    isSafeToRollBack: record.changed.length > 0 && record.changed.every(isDeclared),
    hasUndeclaredCode: !(facts.codeChanges ?? []).every(isDeclared),
  };
}

const listObjections = (decision: PolicyRecord, freeze: string | undefined): string[] => [
  ...(decision.verdict === 'refuse'
    ? [`The policy would not let Mendgate make this change. ${describeReason(decision)}`]
    : []),
  ...(freeze === undefined ? [] : [toSentence(freeze)]),
];
