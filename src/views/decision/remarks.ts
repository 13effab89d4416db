import { countComments, fitRemarks } from '../../contracts/incidents/comments.ts';
import type { PlanEdit } from '../../contracts/remediation/remediation.ts';
import { formatCount, sanitizeLine, truncateText } from '../../text/text.ts';
import { shortenIncidentId } from '../incidents/overview.ts';
import { type Entry, type PlanContext, type Readers, toEntries } from './section.ts';

/** Something that a teammate said. */
interface Remark {
  by: string;
  at: string;
  /** Follows the author's name, such as `commented`. */
  verb: string;
  lines: string[];
}

/** An email or a chat message has limited room. Users see every remark in full. */
const messageLimits = { remarks: 10, lineLength: 500 };
const noLimits = { remarks: Number.POSITIVE_INFINITY, lineLength: Number.POSITIVE_INFINITY };

/**
 * Lists what teammates said, oldest first: comments on the incident, rejections of other plans, and the votes, questions, answer and edit of a
 * request. A warning comes first if anything is left out or cut.
 *
 * @param getName - Returns the name to show for a user ID.
 */
export function listRemarks(context: PlanContext, readers: Readers, getName = (id: string) => id): Entry[] {
  const limits = readers === 'users' ? noLimits : messageLimits;
  const discussion = [...listComments(context), ...listQuestionsAndAnswer(context)];
  const all = [...discussion, ...listRejections(context), ...listVotes(context), ...describeEdit(context, readers)];
  all.sort((a, b) => Date.parse(a.at) - Date.parse(b.at));
  const shown = fitRemarks(all, limits.remarks, ({ length }) => length);

  const onlyInTimeline = countComments(context) - (context.comments?.rejections ?? 0) - discussion.length;
  const omitted = all.length - shown.length;
  const cut = shown.filter(({ lines }) => lines.some((line) => line.length > limits.lineLength)).length;
  const gaps = [
    omitted > 0 && `This message leaves out ${formatCount(omitted, 'remark')}.`,
    cut > 0 && `This message cuts ${formatCount(cut, 'remark')} short.`,
    onlyInTimeline > 0 && `Only ${describeTimelines(context)} can show ${formatCount(onlyInTimeline, 'more remark')}.`,
  ].filter(Boolean);
  const warning = gaps.length > 0 && `${gaps.join(' ')} Read the rest in Mendgate before you approve.`;
  return [
    ...toEntries('An objection may be missing', warning, { level: 'warning' }),
    ...shown.map(({ by, at, verb, lines }) => ({
      label: `${getName(by)} ${verb}`,
      remark: { at },
      lines: lines.map((line) => truncateText(line, limits.lineLength)),
    })),
  ];
}

/** Each text becomes one line, so that it cannot imitate another part of the view. */
const toRemark = ({ by, at }: Pick<Remark, 'by' | 'at'>, verb: string, ...texts: (string | undefined)[]): Remark => ({
  by,
  at,
  verb,
  lines: texts.flatMap((text) => (text ? sanitizeLine(text) : [])),
});

function listComments({ comments }: PlanContext): Remark[] {
  return (comments?.latest ?? []).map((comment) => {
    // A comment from another incident, such as "Safe to approve", may be about another plan.
    const verb = comment.incident ? `commented on incident ${shortenIncidentId(comment.incident)}` : 'commented';
    return toRemark(comment, verb, comment.text);
  });
}

function listRejections({ rejections = [], plan }: PlanContext): Remark[] {
  return rejections.map((rejection) => {
    const { title, incident, reason } = rejection;
    const fix = title === plan.title ? 'this fix before' : `"${truncateText(sanitizeLine(title), 120)}"`;
    return toRemark(
      rejection,
      `rejected ${fix}${incident ? ` on incident ${shortenIncidentId(incident)}` : ''}`,
      reason,
    );
  });
}

/** A request keeps only the answer to its latest question. */
function listQuestionsAndAnswer({ votes = [], question, response }: PlanContext): Remark[] {
  const questions = votes
    .filter(({ verdict }) => verdict === 'need_more_info')
    .map((vote) => {
      const isWaiting = vote.reason === question && response === undefined;
      return toRemark(vote, isWaiting ? 'asked, and has no answer yet' : 'asked', vote.reason);
    });
  return response ? [...questions, toRemark(response, 'answered', response.message)] : questions;
}

function listVotes({ votes = [], skipsStep }: PlanContext): Remark[] {
  const verbs = { approved: skipsStep ? 'approved skipping the step' : 'approved', rejected: 'rejected' };
  return votes.flatMap((vote) =>
    vote.verdict === 'need_more_info' ? [] : toRemark(vote, verbs[vote.verdict], vote.reason),
  );
}

/** A merge or a split copies comments, but not the timeline. */
const describeTimelines = ({ comments }: PlanContext): string =>
  comments?.latest.some(({ incident }) => incident !== undefined)
    ? 'the timelines of this incident and of those named below'
    : "the incident's timeline";

function describeEdit({ edit }: PlanContext, readers: Readers): Remark[] {
  if (edit === undefined) return [];
  // The values of parameters are not masked as those of a diff are.
  const values = readers === 'users' ? listEditedValues(edit) : [];
  return [toRemark(edit, 'edited the plan', edit.notes, ...values)];
}

function listEditedValues(edit: PlanEdit): string[] {
  return Object.keys({ ...edit.before, ...edit.after }).flatMap((name) => {
    const [before, after] = [edit.before[name], edit.after[name]].map((value) => JSON.stringify(value) ?? 'not set');
    return before === after ? [] : `${name} ${before} -> ${after}`;
  });
}
