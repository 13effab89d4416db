import { undoActionId } from '../../contracts/changes/revert.ts';
import type { SafetyLevel } from '../../contracts/remediation/safety.ts';
import { shortenRevision } from '../changes/commits.ts';
import { describeNotes } from '../notes/notes.ts';
import { rateDecision } from '../remediation/safety.ts';
import { describeSubmitter } from '../remediation/submission.ts';
import { type Answer, listAnswers } from './answers.ts';
import { type ChangeView, describeChange, describeRunner, describeScope } from './change.ts';
import { listDetails } from './details.ts';
import { listRemarks } from './remarks.ts';
import { describeRequest, describeUndoReason, formatFixTitle, isAboutUndo } from './request.ts';
import { listRisks } from './risks.ts';
import { type Entry, type PlanContext, type Readers, toEntries } from './section.ts';

/**
 * The Fix of a header: what every place that offers a decision shows before its buttons. The fields are in the order in
 * which they are shown. All of the text is untrusted.
 */
export interface DecisionView extends ChangeView {
  /** What led to the plan, if that is more than the incident's cause. */
  background: Entry[];
  title: string;
  /** The plan's only rating. */
  level: SafetyLevel;
  /** What could change this decision, including what teammates said. It follows the diff. */
  notices: Entry[];
  /** Says what a user has to run. It is the last thing before their commands. */
  runner: Entry[];
  answers: Answer[];
  /** What most decisions do not depend on. It is one step away, and a message leaves it out. */
  details: Entry[];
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
  const { notes, earlierAttempts = [] } = context;
  const change = describeChange(context, readers);
  const showsDiff = change.changes.some(({ isDiff, whole }) => isDiff && !whole?.isCut);
  return {
    background: describeUndoReason(context, readers),
    title: formatFixTitle(context),
    level: rateDecision(context),
    ...change,
    notices: [
      ...describeNotes(notes, readers, getName),
      ...describeSolution(context),
      ...describeAddedUndo(context),
      ...toEntries('Origin', describeRequester(context)),
      ...describeScope(context, readers),
      ...listRisks(context, readers, showsDiff),
      ...describeIntent(context),
      ...toEntries('Earlier', summarizeAttempts(earlierAttempts), { isBackground: true }),
      ...listRemarks(context, readers, getName),
      ...describeRequest(context, readers, getName),
    ],
    runner: describeRunner(context, readers),
    answers: listAnswers(context, readers),
    details: listDetails(context),
  };
}

/** A plan without a diff has only words to say how it helps. The solution of an undo is listed with the risks. */
function describeSolution(context: PlanContext): Entry[] {
  const { diff, inputs, action, solution, title } = context.plan;
  const isShown = diff === '' && !inputs && action.id !== undoActionId && !isAboutUndo(context);
  return toEntries('How it helps', isShown && solution !== title && solution, { isBackground: true });
}

/** The title of a plan does not mention the steps that undo a useless fix. */
const describeAddedUndo = ({ plan }: PlanContext): Entry[] =>
  toEntries('Also undoes', plan.steps.some(({ undoes }) => undoes) && 'The last fix that did not help.');

/** An approver must know if somebody other than Mendgate wants the plan. */
function describeRequester({ submittedBy, submitterToken: token, askedBy }: PlanContext): string | undefined {
  if (submittedBy !== undefined) return `submitted by ${describeSubmitter({ by: submittedBy, token })}`;
  return askedBy && `asked for by ${askedBy.join(', ')}`;
}

const maxAttempts = 3;

function summarizeAttempts(attempts: readonly string[]): string[] {
  const omitted = attempts.length - maxAttempts;
  return [...(omitted > 0 ? [`The incident's timeline has ${omitted} more.`] : []), ...attempts.slice(-maxAttempts)];
}

/** What the author of a change has said about it can show that it must stay. */
function describeIntent({ plan: { reverses } }: PlanContext): Entry[] {
  const { reason, commits = [] } = reverses ?? {};
  const messages = commits.map(({ sha, author, subject }) => `"${subject}" (${shortenRevision(sha)} by ${author})`);
  return [
    ...toEntries('Stated reason for the change', reason && `"${reason}"`, { level: 'info' }),
    ...toEntries('Reverted commit', messages, { level: 'info', isBackground: true }),
  ];
}
