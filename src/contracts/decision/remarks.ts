import { formatCount, sanitizeLine, truncateText } from '../common/text.ts';
import { type Comments, maxCommentLength } from '../incidents/comments.ts';
import { shortenIncidentId } from '../incidents/overview.ts';
import type { PlanEdit } from '../remediation/remediation.ts';
import { type Entry, type PlanContext, type Readers, toEntries } from './section.ts';

/** The API accepts a question or an answer of this length. */
const maxRemarkLength = 2000;

/**
 * Lists what teammates said, oldest first: comments on the incident, and the votes, question, answer and edit of a
 * request. Each text is one line of limited length, so that it cannot imitate another part of the view.
 *
 * @param getName - Returns the name to show for a user ID.
 */
export function listRemarks(context: PlanContext, readers: Readers, getName = (id: string) => id): Entry[] {
  const { comments, votes = [], response, edit, skipsStep } = context;
  const maxLength = readers === 'users' ? maxRemarkLength : maxCommentLength;
  const toRemark = ({ by, at }: { by: string; at: string }, verb: string, ...texts: (string | undefined)[]) => ({
    label: `${getName(by)} ${verb}`,
    remark: { at },
    lines: texts.flatMap((text) => (text ? truncateText(sanitizeLine(text), maxLength) : [])),
  });
  const verbs = {
    approved: skipsStep ? 'approved skipping the step' : 'approved',
    rejected: 'rejected',
    need_more_info: response ? 'asked' : 'asked, and has no answer yet',
  };
  // The values of parameters are not masked as those of a diff are.
  const edited = edit && readers === 'users' ? listEditedValues(edit) : [];
  const remarks = [
    ...(comments?.latest ?? []).map((comment) => toRemark(comment, describeCommenting(comment.incident), comment.text)),
    ...(edit ? [toRemark(edit, 'edited the plan', edit.notes, ...edited)] : []),
    ...votes.map((vote) => toRemark(vote, verbs[vote.verdict], vote.reason)),
    ...(response ? [toRemark(response, 'answered', response.message)] : []),
  ];
  return [
    ...remarks.sort((a, b) => Date.parse(a.remark.at) - Date.parse(b.remark.at)),
    ...toEntries('Shortened', comments && describeShortening(comments)),
  ];
}

/** A comment from another incident, such as "Safe to approve", may be about another plan. */
const describeCommenting = (incident: string | undefined): string =>
  incident === undefined ? 'commented' : `commented on incident ${shortenIncidentId(incident)}`;

/** Says where to read the comments that are left out or cut. A merge or a split does not copy the timeline. */
function describeShortening({ count, latest }: Comments): string | undefined {
  const isComplete = count === latest.length && !latest.some(({ isTruncated }) => isTruncated);
  if (isComplete) return undefined;
  return latest.some(({ incident }) => incident !== undefined)
    ? 'Read the comments in full in the timelines of this incident and of those named above.'
    : `Read the ${formatCount(count, 'comment')} in full in the timeline.`;
}

function listEditedValues(edit: PlanEdit): string[] {
  return Object.keys({ ...edit.before, ...edit.after }).flatMap((name) => {
    const [before, after] = [edit.before[name], edit.after[name]].map((value) => JSON.stringify(value) ?? 'not set');
    return before === after ? [] : `${name} ${before} -> ${after}`;
  });
}
