import { undoActionId } from '../../contracts/changes/revert.ts';
import type { Plan } from '../../contracts/remediation/plan.ts';
import type { SafetyWarning } from '../../contracts/remediation/safety.ts';
import { hasRollback, isIrreversible, isSuggested, type PlanStep } from '../../contracts/remediation/step.ts';
import { toSentence } from '../../text/text.ts';
import { describePolicy } from '../remediation/approval-reasons.ts';
import { hasVerification } from '../remediation/description.ts';
import { safetyLevelLabels, summarizeSafety } from '../remediation/safety.ts';
import { describeLasting } from './lasting.ts';
import { isAboutUndo } from './request.ts';
import { type Entry, type PlanContext, type Readers, toEntries } from './section.ts';
import { hasOwnCommand } from './steps.ts';

/** Labels what the safety check cannot judge. */
export const reviewLabel = 'To review';

const warning = { level: 'warning' } as const;
const info = { level: 'info' } as const;

/**
 * Lists what can go wrong with a plan and could change a decision about it.
 *
 * @param showsDiff - Whether the reader sees every changed line, so that a warning need not repeat one.
 */
export function listRisks(context: PlanContext, readers: Readers = 'users', showsDiff = false): Entry[] {
  const { plan, kind, confirmation } = context;
  if (isAboutUndo(context)) return listUndoRisks(context);
  const warnings = showsDiff ? plan.warnings?.flatMap(omitWhatDiffShows) : plan.warnings;
  const brief = showsDiff ? describeUnknownValue(context) : undefined;
  const entries = [
    ...(brief ?? describeSafety({ ...context, plan: { ...plan, warnings } }, readers)),
    ...listObjections(context),
    ...listRollbackLimits(context),
    ...listFixLimits(plan),
    ...describeLasting(plan),
  ];
  // The approvers of a plan that has started have accepted its warnings, so only its question stands out.
  const isAccepted = kind === 'confirmation' && !confirmation?.needsQuorum;
  return entries.map((entry) => (isAccepted && entry.level === 'warning' ? { ...entry, ...info } : entry));
}

function omitWhatDiffShows(warning: SafetyWarning): SafetyWarning[] {
  if (warning.isDanger || warning.needsConfirmation) return [warning];
  return warning.isInDiff ? [] : [{ ...warning, message: warning.beyondDiff ?? warning.message }];
}

/** The warnings of a plan are about its fix, and would be taken for those of its undo. Only its rating needs a reason. */
const listUndoRisks = ({ plan, objections }: PlanContext): Entry[] => [
  ...toEntries('Danger of the fix', summarizeSafety(plan).dangers, info),
  ...toEntries('The policy objects', objections, warning),
];

/**
 * Shortens the only warning of a request if the diff has the value that it is about. An approver gets its whole text
 * when confirming it.
 */
function describeUnknownValue({ kind, plan: { warnings = [], origin } }: PlanContext): Entry[] | undefined {
  const text = origin === 'llm' && warnings.length === 1 && warnings[0]?.needsConfirmation && warnings[0].beyondDiff;
  if (!text) return undefined;
  if (kind === 'plan_approval') return toEntries(reviewLabel, `${text} (Confirm separately.)`, info);
  return kind === 'suggestion' ? toEntries(reviewLabel, text, info) : undefined;
}

function describeSafety({ plan, kind, isOffline }: PlanContext, readers: Readers): Entry[] {
  const { dangers, toReview } = summarizeSafety(plan);
  const needsConfirmation = (text: string) => plan.toConfirm?.includes(text) === true;
  // Only an approval of the plan asks for the confirmations.
  const isConfirmed = kind === 'plan_approval' || (kind === undefined && !isOffline && !isSuggested(plan));
  const mark = (text: string) => (isConfirmed && needsConfirmation(text) ? `${text} (Confirm separately.)` : text);
  // What must be confirmed about a command is its exact text, which a message never has.
  const hidesConfirmations = readers !== 'users' && plan.steps.some(hasOwnCommand);
  const shown = hidesConfirmations ? toReview.filter((text) => !needsConfirmation(text)) : toReview;
  const hidden = shown.length < toReview.length && 'Mendgate cannot tell what its commands do. Read them in Mendgate.';
  return [
    ...toEntries(safetyLevelLabels.danger, dangers.map(mark), { level: 'error' }),
    ...toEntries(reviewLabel, [...shown.map(mark), hidden], toReview.some(needsConfirmation) ? warning : info),
  ];
}

function listObjections({ plan: { opinion, reverses, weakLink }, policy, dryRun, objections }: PlanContext): Entry[] {
  return [
    ...toEntries('The policy objects', objections, warning),
    ...toEntries('The LLM objects', opinion?.verdict === 'opposed' && opinion.reason, warning),
    ...toEntries('Weak evidence', weakLink === 'symptom' && 'No error names the change that this undoes.', info),
    ...toEntries('Not restored', reverses?.omitted?.map(toSentence).join(' '), warning),
    ...toEntries('Before you approve', policy && describePolicy(policy).warning, warning),
    ...toEntries('The dry run warns', dryRun?.warnings.join('; '), warning),
  ];
}

function listRollbackLimits({ plan, dryRun }: PlanContext): Entry[] {
  // The warning about a command says whether it has an undo.
  const irreversible = plan.steps.filter((step) => isIrreversible(step) && step.type !== 'command');
  const titles = irreversible
    .map(({ title }) => (title === plan.title ? 'Mendgate has no undo for this fix.' : title))
    .join('; ');
  const isRollbackInDoubt = dryRun?.rollback.ok === false && plan.steps.some(hasRollback);
  return [
    ...toEntries('Cannot be rolled back', titles, irreversible.every(isPodRemoval) ? info : warning),
    ...toEntries('No verified rollback', isRollbackInDoubt && dryRun.rollback.message, warning),
  ];
}

/** Lists why the problem may remain after a plan has run. */
function listFixLimits(plan: Plan): Entry[] {
  const { remainingCause, lastingFix, opinion, otherFaults } = plan;
  const isUnverified = plan.steps.length > 0 && !hasVerification(plan);
  const advice = isUnverified && 'The runbook has no checks, so check the result yourself.';
  // A plan without a precondition, such as a routine restart, has no known cause to leave in place.
  const mitigation = remainingCause && plan.preconditions.length > 0 && toSentence(remainingCause);
  return [
    ...toEntries('Undoes a fix', plan.action.id === undoActionId && plan.solution, info),
    ...toEntries('May not be enough', otherFaults?.join(' '), warning),
    ...toEntries('No verification', advice, warning),
    ...toEntries('Planned without the LLM', opinion?.verdict === 'missing' && opinion.reason, info),
    ...(lastingFix
      ? toEntries('Only a stopgap', `The cause remains. Lasting fix: ${toSentence(lastingFix)}`, warning)
      : toEntries('Only a mitigation', mitigation, info)),
  ];
}

/** Whether a step only removes pods, which are then replaced. Draining a node does more. */
function isPodRemoval(step: PlanStep): boolean {
  if (step.type === 'kubernetes.evict') return step.ref.kind !== 'Node';
  return step.type === 'kubernetes.delete' && step.ref.kind === 'Pod';
}
