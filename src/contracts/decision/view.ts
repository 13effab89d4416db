import { shortenRevision } from '../changes/commits.ts';
import { undoActionId } from '../changes/revert.ts';
import { formatUtcMinute } from '../common/time.ts';
import { opinionLabel } from '../llm/opinion.ts';
import type { Plan } from '../remediation/plan.ts';
import { type SafetyLevel, summarizeSafety } from '../remediation/safety.ts';
import { describeSubmitter } from '../remediation/submission.ts';
import { type Answer, listAnswers } from './answers.ts';
import { describeChange, listLocations } from './change.ts';
import { listDetails } from './details.ts';
import { listRemarks } from './remarks.ts';
import { describeRequest, describeUndoReason, getUserTask } from './request.ts';
import { listRisks } from './risks.ts';
import { type Entry, type PlanContext, type Readers, type Section, toEntries } from './section.ts';

/** What every place that offers an approval shows before its buttons. All of its text is untrusted. */
export interface DecisionView {
  /** The cluster or AWS account and the hosts, in one line. Empty if none is known. */
  location: string;
  /** The plan's only rating. */
  level: SafetyLevel;
  /** In the order in which they are shown, without the empty ones. */
  sections: Section[];
  /** What most decisions do not depend on: risk, confidence, origin, the policy's reason and the dry run's result. */
  details: Entry[];
  answers: Answer[];
}

/**
 * Builds the view of a decision. The console, the emailed page, email, chat and the CLI only lay it out.
 *
 * @param getName - Returns the name to show for a teammate's user ID.
 */
export function describeDecision(
  context: PlanContext,
  readers: Readers = 'users',
  getName?: (id: string) => string,
): DecisionView {
  const { plan } = context;
  const sections: Section[] = [
    { id: 'reason', heading: 'Why this plan', entries: listReasons(context, readers) },
    { id: 'change', heading: 'What it changes', ...describeChange(context, readers) },
    { id: 'safety', heading: 'What can go wrong', entries: listRisks(context, readers) },
    { id: 'reversal', heading: 'What it undoes', entries: describeReversal(context) },
    { id: 'team', heading: 'What teammates said', entries: listRemarks(context, readers, getName) },
    {
      id: 'request',
      heading: 'Request',
      entries: describeRequest(context, readers, getName),
    },
  ];
  return {
    location: listLocations(context)
      .flatMap(({ lines }) => lines)
      .join(', '),
    level: summarizeSafety(plan).level,
    sections: sections.filter(({ id, entries }) => id === 'change' || entries.length > 0),
    details: listDetails(context),
    answers: listAnswers(context, readers),
  };
}

/** Takes the reason from the plan and never from its incident, whose other plans can have other reasons. */
function listReasons(context: PlanContext, readers: Readers): Entry[] {
  const { plan, severity, earlierAttempts } = context;
  // A channel gets no solution, because a solution can quote evidence. The solution of an undo is listed with the risks.
  const showsSolution = readers !== 'channel' && plan.action.id !== undoActionId && getUserTask(context) !== 'undo';
  return [
    ...describeUndoReason(context, readers),
    ...toEntries('Cause', describeCause(plan)),
    ...toEntries('Fix', showsSolution && plan.solution, { isBackground: true }),
    ...toEntries('Verification', describeOwnRequests(plan), { isBackground: true }),
    ...toEntries('Severity', severity),
    ...toEntries('Origin', describeRequester(context)),
    ...toEntries('Earlier attempts', earlierAttempts && summarizeAttempts(earlierAttempts), { level: 'info' }),
  ];
}

const describeOwnRequests = ({ address }: Plan): string | undefined =>
  address && `Mendgate sends about one GET a second to ${address.url} until it has a verdict.`;

function describeCause({ opinion, origin, rootCause }: Plan): string {
  if (opinion?.verdict === 'recommended') return `${opinion.reason} (${opinionLabel})`;
  return origin === 'llm' ? `${rootCause} (${opinionLabel})` : rootCause;
}

/** An approver must know if somebody other than Mendgate wants the plan. */
function describeRequester({ submittedBy, submitterToken: token, askedBy }: PlanContext): string | undefined {
  if (submittedBy !== undefined) return `submitted by ${describeSubmitter({ by: submittedBy, token })}`;
  return askedBy && `asked for by ${askedBy.join(', ')}`;
}

const maxAttempts = 3;

function summarizeAttempts(attempts: readonly string[]): string {
  const omitted = attempts.length - maxAttempts;
  const latest = attempts.slice(-maxAttempts).join(' ');
  return omitted > 0 ? `${latest} The incident lists ${omitted} more.` : latest;
}

function describeReversal({ plan: { reverses }, kind, isOffline }: PlanContext): Entry[] {
  if (reverses === undefined) return [];
  const { by = 'an unknown author', at, revision, reason, commits = [] } = reverses;
  const messages = commits.map(({ sha, author, subject }) => `"${subject}" (${shortenRevision(sha)} by ${author})`);
  const author = revision ? `${by} (${revision})` : by;
  const made = at ? `Made by ${author}, and recorded at ${formatUtcMinute(at)}.` : `Made by ${author}.`;
  // In a confirmation, rejecting is an answer to its question.
  const advice =
    kind === 'confirmation' ? '' : ` ${isOffline ? 'Do not run' : 'Reject'} this plan if the change must stay.`;
  return [
    ...toEntries('Reverses a change', made + advice, { level: 'info' }),
    ...toEntries('Stated reason', reason && `"${reason}"`, { level: 'info' }),
    ...toEntries('Commit message', messages, { level: 'info', isBackground: true }),
  ];
}
