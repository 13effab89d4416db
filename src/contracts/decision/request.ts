import { toSentence } from '../common/text.ts';
import { formatUtcMinute } from '../common/time.ts';
import { describeTiming } from '../remediation/timing.ts';
import { type Entry, type PlanContext, type Readers, toEntries } from './section.ts';
import { isStale } from './steps.ts';

/** Says what an open request asks and still needs, or how a request for a user's steps has ended. */
export function describeRequest(context: PlanContext, readers: Readers, getName = (id: string) => id): Entry[] {
  const isOpen = ['pending', 'info_needed'].includes(context.status ?? 'pending');
  const question = describeQuestion(context, readers, isOpen);
  if (!isOpen) return [...question, ...describeEnd(context, getName)];
  const takers = context.takenBy?.map(({ by, at }) => `${getName(by)}, at ${formatUtcMinute(at)}`);
  return [
    ...describeRefusedEdit(context, readers),
    ...question,
    ...toEntries('Taken by', takers, { level: 'info' }),
    ...describeQuorum(context),
    ...toEntries('Timing', describeTiming(context).join(' '), { isBackground: true }),
    ...toEntries('Approval is blocked', context.blocker, { level: 'error' }),
  ];
}

/** Returns the question of a plan that has started. */
function describeQuestion({ kind, confirmation }: PlanContext, readers: Readers, isOpen: boolean): Entry[] {
  if (kind !== 'confirmation' || !confirmation) return [];
  const question = (readers === 'channel' && confirmation.chatMessage) || confirmation.message;
  if (!isOpen) return toEntries('Question', question);
  return [
    ...toEntries('This plan has started and needs a decision', question, { level: 'warning' }),
    ...toEntries('Without an answer', confirmation.expired.label, { level: 'info' }),
  ];
}

function describeEnd(context: PlanContext, getName: (id: string) => string): Entry[] {
  const { kind, status, report, withdrawnBecause, userSteps } = context;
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
