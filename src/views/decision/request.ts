import type { ApprovalRequestView } from '../../contracts/api/incidents.ts';
import { undoActionId } from '../../contracts/changes/revert.ts';
import type { Confirmation } from '../../contracts/remediation/remediation.ts';
import { hasRollback, isUndoneByUser } from '../../contracts/remediation/step.ts';
import { findFailedStep } from '../../contracts/user-steps/report.ts';
import { capitalize, toSentence } from '../../text/text.ts';
import { formatUtcMinute } from '../common/time.ts';
import { planLabels } from '../incidents/lifecycle.ts';
import { hasVerification } from '../remediation/description.ts';
import { describeHold } from '../remediation/policy.ts';
import { describeTiming, formatSchedule } from '../remediation/timing.ts';
import { type Entry, type PlanContext, type Readers, toEntries } from './section.ts';
import { isAsking, isStale } from './steps.ts';

/** The headings of the requests for steps that a user runs. Every screen and message starts with one. */
export const userStepHeadings = {
  suggestion: 'Suggested fix, not applied',
  read: 'Output needed',
  step: 'A step is left to you',
  undo: 'Undo needed',
} as const;

/** Returns what a request asks a user to run, or undefined if it asks for a decision. */
export function getUserTask({ kind, userSteps }: Pick<PlanContext, 'kind' | 'userSteps'>) {
  if (userSteps === undefined) return undefined;
  if (userSteps.direction === 'rollback') return 'undo';
  if (kind !== 'suggestion') return 'step';
  return userSteps.isRead ? 'read' : 'suggestion';
}

/** Whether a request is about undoing its plan: it asks a user to do so, or asks whether Mendgate should. */
export const isAboutUndo = ({ kind, userSteps, confirmation }: PlanContext): boolean =>
  userSteps
    ? userSteps.direction === 'rollback'
    : kind === 'confirmation' && confirmation?.approved.next === 'roll_back';

/** Names what a request is for, which is its plan or the undo of it. */
export const formatFixTitle = (context: PlanContext): string =>
  isAboutUndo(context) ? `Undo "${context.plan.title}"` : context.plan.title;

/** Names the state of a request, as the heading of a message about it. */
export function formatRequestHeading(
  request: Pick<ApprovalRequestView, 'kind' | 'userSteps' | 'status' | 'report' | 'seen'>,
): string {
  const task = getUserTask(request);
  if (task !== undefined && isAsking(request)) return userStepHeadings[task];
  if (findFailedStep(request.report, request.seen)) return 'Command failed';
  if (task === 'undo' && request.status === 'done') return 'Undone by a user';
  if (task !== undefined && request.status === 'expired') return 'Not run in time';
  // No other plan may have taken the place of a stale suggestion.
  return capitalize(planLabels[task !== undefined && isStale(request) ? 'withdrawn' : request.status].name);
}

/** Says why a user is asked to undo a fix. It comes before everything else, because the fix may be doing harm. */
export function describeUndoReason(context: PlanContext, readers: Readers): Entry[] {
  if (getUserTask(context) !== 'undo' || !context.confirmation) return [];
  const reason = selectQuestion(context.confirmation, readers);
  return isAsking(context) ? toEntries(userStepHeadings.undo, reason, { level: 'error' }) : toEntries('Undo', reason);
}

const selectQuestion = ({ message, chatMessage }: Confirmation, readers: Readers): string =>
  (readers === 'channel' && chatMessage) || message;

/** Says what an open request asks and still needs, or how a request for a user's steps has ended. */
export function describeRequest(context: PlanContext, readers: Readers, getName = (id: string) => id): Entry[] {
  const isOpen = ['pending', 'info_needed'].includes(context.status ?? 'pending');
  const question = describeQuestion(context, readers, isOpen);
  if (!isOpen) return [...question, ...describeEnd(context, readers, getName)];
  const takers = context.takenBy?.map(({ by, at }) => `${getName(by)}, at ${formatUtcMinute(at)}`);
  return [
    ...describeRefusedEdit(context, readers),
    ...question,
    ...toEntries('Taken by', takers, { level: 'info' }),
    ...describeQuorum(context),
    ...toEntries('Rollback', describeRollback(context)),
    ...describeStart(context),
    ...toEntries('Timing', describeTiming(context).join(' '), { isBackground: true }),
    ...describeRefusals(context),
  ];
}

/** Says why an approval would not start the plan at once. */
export const describeStart = ({ hold, schedule }: PlanContext): Entry[] =>
  toEntries(
    'Starts later',
    [
      schedule && `An approver scheduled it to start ${formatSchedule(schedule)}.`,
      hold && `Once approved, the plan waits, because ${describeHold(hold)}.`,
    ],
    { level: hold ? 'warning' : 'info' },
  );

function describeRefusals({ blocker, refusals = {} }: PlanContext): Entry[] {
  const label = refusals.approved ? 'You cannot approve' : 'Not possible now';
  return [
    ...toEntries('Approval is blocked', blocker, { level: 'error', hasCode: true }),
    ...toEntries(label, [...new Set(Object.values(refusals))], { level: 'info' }),
  ];
}

/** Approving a plan also approves its rollback, so the request must say so. */
function describeRollback({ kind, plan, askBeforeRollback }: PlanContext): string | undefined {
  if (askBeforeRollback) return 'Mendgate asks first, even if the plan makes things worse.';
  const steps = plan.steps.filter(hasRollback);
  // The undo of a fix is measured, but not rolled back.
  if (kind !== 'plan_approval' || !hasVerification(plan) || steps.length === 0 || plan.action.id === undoActionId)
    return undefined;
  if (steps.some(isUndoneByUser)) return 'Needs a user to run an undo, if this makes things worse.';
  if (steps.some(({ type }) => type === 'git.change'))
    return 'Needs a user to merge a revert, if this makes things worse.';
  return 'Automatic, if this makes things worse.';
}

/** Returns the question of a plan that has started. */
function describeQuestion(context: PlanContext, readers: Readers, isOpen: boolean): Entry[] {
  const { kind, confirmation } = context;
  if (kind !== 'confirmation' || !confirmation) return [];
  const task = getUserTask(context);
  // The instructions of a runbook can have a command. The reason for an undo is at the top of the view.
  const isShown = task === undefined || (task === 'step' && readers === 'users');
  const question = isShown && selectQuestion(confirmation, readers);
  if (!isOpen) return toEntries('Question', question);
  return [
    ...toEntries(task ? 'This plan has started' : 'This plan has started and needs a decision', question, {
      level: 'warning',
    }),
    ...toEntries('Without an answer', confirmation.expired.label, { level: 'info' }),
  ];
}

function describeEnd(context: PlanContext, readers: Readers, getName: (id: string) => string): Entry[] {
  const { kind, status, report, withdrawnBecause, userSteps } = context;
  const failed = findFailedStep(report, context.seen);
  if (report && failed) {
    const text = `${getName(report.by)} ran the command of step ${failed.number}, and it exited with status ${failed.exitStatus}.`;
    return toEntries('Failed', text, { level: 'error' });
  }
  if (readers === 'users' && report && context.steps?.some(({ asked }) => asked)) {
    const text = `${getName(report.by)} has reported this change, and Mendgate is looking for it. If it has not been made, make it now.`;
    return toEntries('Not seen yet', text, { level: 'info' });
  }
  if (status === 'done')
    return toEntries('Done', report ? `Run by ${getName(report.by)}.` : 'Mendgate saw the change.', { level: 'info' });
  if (isStale(context) && kind !== undefined) {
    const reason = withdrawnBecause ?? (status === 'superseded' && 'another plan has taken its place');
    const sentences = [reason && toSentence(reason), userSteps && 'Do not run a command that you copied from it.'];
    return toEntries('Withdrawn', sentences.filter(Boolean).join(' '), { level: 'warning' });
  }
  const advice =
    'Nobody ran this fix in time, and it may no longer fit. Investigate the incident again to get a current one.';
  return toEntries('Expired', status === 'expired' && kind === 'suggestion' && advice, { level: 'info' });
}

/** The reason can quote the refused value. A plan that asks for values shows it where they are entered. */
function describeRefusedEdit({ plan, kind, inputError }: PlanContext, readers: Readers): Entry[] {
  if (readers !== 'users' || kind !== 'plan_approval' || plan.inputs) return [];
  return toEntries('An edit was refused, so this is the previous plan', inputError, { level: 'warning' });
}

function describeQuorum({ approvals = [], requiredApprovals = 1, skipsStep, singleApprover }: PlanContext): Entry[] {
  const purpose = skipsStep ? ' to skip the step' : '';
  return toEntries('Approval', [
    requiredApprovals > 1 && `${approvals.length} of ${requiredApprovals} approvals${purpose}`,
    singleApprover && `Single-approver mode: ${singleApprover} approves alone`,
  ]);
}
