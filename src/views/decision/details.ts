import type { DryRunResult, Plan } from '../../contracts/remediation/plan.ts';
import { isIrreversible, isRestartPlan } from '../../contracts/remediation/step.ts';
import { formatUtcMinute } from '../common/time.ts';
import { describeReason } from '../remediation/approval-reasons.ts';
import { getPlanRisk } from '../remediation/description.ts';
import { describeDryRun } from '../remediation/dry-run.ts';
import { describeTarget } from './change.ts';
import { type Entry, type PlanContext, toEntries } from './section.ts';

/** Lists the facts that nearly every plan has, and that would hide what matters if they stood beside the decision. */
export function listDetails(context: PlanContext): Entry[] {
  const { plan, policy, dryRun } = context;
  // Every runbook starts with the same confidence, and a submitter may give none.
  const hasConfidence = plan.confidence > 0 && !plan.runbook && !plan.inputs;
  return [
    ...toEntries('Cause', plan.rootCause),
    ...toEntries('Solution', plan.solution),
    ...describeTarget(context),
    ...toEntries('Reverses a change', describeReversal(plan)),
    ...toEntries('Limits of the check', plan.notes),
    ...toEntries('Verification', describeOwnRequests(plan)),
    ...toEntries('Risk', getPlanRisk(plan)),
    ...toEntries('Confidence', hasConfidence && `${Math.round(plan.confidence * 100)}%`),
    ...toEntries('Planned by', describeOrigin(plan)),
    ...toEntries('Policy', policy && describeReason(policy)),
    ...(dryRun ? listChecks(plan, dryRun) : []),
  ];
}

function describeReversal({ reverses }: Plan): string | undefined {
  if (reverses === undefined) return undefined;
  const { by = 'an unknown author', at, revision } = reverses;
  const author = revision ? `${by} (${revision})` : by;
  return at ? `Made by ${author}, and recorded at ${formatUtcMinute(at)}.` : `Made by ${author}.`;
}

const describeOwnRequests = ({ address }: Plan): string | undefined =>
  address &&
  `Unless users' requests can give the verdict, Mendgate sends up to one GET a second to ${address.url} until it has one.`;

function describeOrigin({ origin = 'rules', opinion, runbook }: Plan): string {
  if (opinion?.verdict === 'recommended') return 'the rules, recommended by the LLM';
  return { rules: runbook ? 'a runbook' : 'the rules', llm: 'the LLM', external: 'a client of the API' }[origin];
}

function listChecks(plan: Plan, dryRun: DryRunResult): Entry[] {
  const { summary, isServerSide } = describeDryRun(dryRun);
  return [
    ...toEntries('Dry run', summary),
    ...toEntries('Permissions', dryRun.missingGrants),
    ...toEntries('Rollback', dryRun.rollback.ok ? describeRollback(plan, isServerSide) : 'none'),
    ...toEntries('Untested', dryRun.limitations),
  ];
}

function describeRollback(plan: Plan, isVerified: boolean): string {
  if (plan.steps.some(isIrreversible)) return 'incomplete';
  if (isRestartPlan(plan)) return 'not needed';
  return isVerified ? 'verified' : 'untested';
}
