import { toSentence } from '../common/text.ts';
import { hasVerification } from '../remediation/description.ts';
import { describeDryRun } from '../remediation/dry-run.ts';
import type { DryRunResult, Plan } from '../remediation/plan.ts';
import { safetyLevelLabels, summarizeSafety } from '../remediation/safety.ts';
import { hasRollback, isIrreversible, isRestartPlan, type PlanStep } from '../remediation/step.ts';
import { type Entry, type PlanContext, toEntries } from './section.ts';

const warning = { level: 'warning' } as const;
const unjudged = { ...warning, hint: 'Mendgate cannot tell whether this is safe, so a person has to judge it.' };
const info = { level: 'info' } as const;
const background = { isBackground: true } as const;

/** Lists what can go wrong with a plan: the result of the safety check, other notices, and what the dry run showed. */
export function listRisks(context: PlanContext): Entry[] {
  const { plan, dryRun, kind, confirmation } = context;
  const entries = [
    ...describeSafety(context),
    ...listObjections(context),
    ...listRollbackLimits(context),
    ...listFixLimits(plan),
    ...(dryRun ? listChecks(plan, dryRun) : []),
  ];
  // The approvers of a plan that has started have accepted its warnings, so only its question stands out.
  const isAccepted = kind === 'confirmation' && !confirmation?.needsQuorum;
  return entries.map((entry) => (isAccepted && entry.level === 'warning' ? { ...entry, ...info } : entry));
}

function describeSafety({ plan, kind }: PlanContext): Entry[] {
  const { level, dangers, notChecked, notes } = summarizeSafety(plan);
  const mark = (text: string) =>
    kind !== 'confirmation' && plan.toConfirm?.includes(text) ? `${text} (Confirm separately.)` : text;
  const result =
    notes.length > 0
      ? 'This kind of change is usually safe, but the check has limits.'
      : 'The safety check found no danger.';
  const routine = plan.runbook ? 'The steps come from an activated runbook.' : result;
  const incomplete = plan.inputs && 'The plan is checked once it has its values.';
  return [
    ...toEntries(safetyLevelLabels.danger, dangers.map(mark), { level: 'error' }),
    ...toEntries(safetyLevelLabels.not_checked, [...notChecked.map(mark), incomplete], plan.inputs ? info : unjudged),
    ...toEntries(safetyLevelLabels.routine, level === 'routine' && routine),
    ...toEntries('Limits of the check', notes, info),
  ];
}

function listObjections({ plan: { opinion, reverses }, policy, dryRun }: PlanContext): Entry[] {
  return [
    ...toEntries('The LLM objects', opinion?.verdict === 'opposed' && opinion.reason, warning),
    ...toEntries('Not restored', reverses?.omitted?.map(toSentence).join(' '), warning),
    ...toEntries('Before you approve', policy?.warning, warning),
    ...toEntries('The dry run warns', dryRun?.warnings.join('; '), warning),
  ];
}

function listRollbackLimits({ plan, dryRun }: PlanContext): Entry[] {
  const irreversible = plan.steps.filter(isIrreversible);
  const titles = irreversible.map(({ title }) => title).join('; ');
  const isRollbackInDoubt = dryRun?.rollback.ok === false && plan.steps.some(hasRollback);
  return [
    ...toEntries('Cannot be rolled back', titles, irreversible.every(isPodRemoval) ? info : warning),
    ...toEntries('No verified rollback', isRollbackInDoubt && dryRun.rollback.message, warning),
  ];
}

/** Lists why the problem may remain after a plan has run. */
function listFixLimits(plan: Plan): Entry[] {
  const { remainingCause, opinion } = plan;
  const isUnverified = plan.steps.length > 0 && !hasVerification(plan);
  const advice = isUnverified && 'The runbook has no checks, so check the result yourself.';
  // A plan without a precondition, such as a routine restart, has no known cause to leave in place.
  const mitigation = remainingCause && plan.preconditions.length > 0 && toSentence(remainingCause);
  return [
    ...toEntries('Undoes a fix', plan.verification.type === 'none' && plan.solution, info),
    ...toEntries('No verification', advice, warning),
    ...toEntries('Planned without the LLM', opinion?.verdict === 'missing' && opinion.reason, info),
    ...toEntries('Only a mitigation', mitigation, info),
  ];
}

/** Whether a step only removes pods, which are then replaced. Draining a node does more. */
function isPodRemoval(step: PlanStep): boolean {
  if (step.type === 'kubernetes.evict') return step.ref.kind !== 'Node';
  return step.type === 'kubernetes.delete' && step.ref.kind === 'Pod';
}

function listChecks(plan: Plan, dryRun: DryRunResult): Entry[] {
  const { summary, isServerSide } = describeDryRun(dryRun);
  return [
    ...toEntries('Dry run', summary, background),
    ...toEntries('Rollback', dryRun.rollback.ok ? describeRollback(plan, isServerSide) : 'none', background),
    ...toEntries('Untested', dryRun.limitations, background),
  ];
}

function describeRollback(plan: Plan, isVerified: boolean): string {
  if (plan.steps.some(isIrreversible)) return 'incomplete';
  if (isRestartPlan(plan)) return 'not needed';
  return isVerified ? 'verified' : 'untested';
}
