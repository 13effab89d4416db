import { addPeriod, toSentence, truncateMiddle, truncateText } from '../../../contracts/common/text.ts';
import { formatUtcMinute } from '../../../contracts/common/time.ts';
import type { Finding } from '../../../contracts/diagnosis/diagnosis.ts';
import { type CitedLine, otherChangePrefix } from '../../../contracts/diagnosis/evidence.ts';
import { suspectChange } from '../../diagnosis/causes/changes/suspect-change.ts';
import { requestCauses } from '../../diagnosis/causes/requests/registry.ts';
import { maxMessageChars } from '../../evidence/logs/entries.ts';
import { unwrapJsonRecord } from '../../evidence/logs/json-line.ts';
import { earlierFixes } from '../../learning/exhausted-fixes.ts';
import { listCurrentPlans, type OverviewFacts } from './facts.ts';

const maxQuoteLength = 200;
const instant = /\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z/g;
/** The times at the start of a log line, and the request ID that Lambda puts after them. */
const logHeader = /^(?:\[?\d{4}[-/]\d\d[-/]\d\d[T ][\d:.,]+(?:Z| UTC| GMT)?\]?(?: -)?\s){1,2}(?:[\da-f-]{36}\s)?/;
/** A line about one of these is about the workload, whose name the overview has already. */
const podKinds = ['Pod', 'Event', 'ReplicaSet', 'ControllerRevision', 'PodMetrics'];
/** Two references to one repository, which is too long to show twice. */
const imageTags = /(?<=image changed from )"([^"]{1,300}):([^":/]{1,128})" to "\1:([^":/]{1,128})"/g;

const roundTimes = (text: string): string =>
  text.replace(instant, formatUtcMinute).replace(/between ([\d :-]{16} UTC) and \1/g, 'at $1');

/** Shortens a quoted text for an overview. */
export const excerpt = (text: string): string => truncateMiddle(roundTimes(text), maxQuoteLength);

/** Shortens a log line for an overview, and removes its timestamp. */
export function excerptLog(line: string): string {
  const text = unwrapJsonRecord(line, maxQuoteLength).replace(logHeader, '');
  // An excerpt keeps the end of an error, which a line that was cut off no longer has.
  return line.length === maxMessageChars ? truncateText(roundTimes(text), maxQuoteLength) : excerpt(text);
}

/** Names the first finding and quotes what decided it. Returns undefined without a finding or plan. */
export function describeCause(facts: OverviewFacts): string | undefined {
  const [finding, ...others] = facts.incident.diagnosis?.findings ?? [];
  if (finding === undefined) {
    const [current] = listCurrentPlans(facts);
    return current && toSentence(current.proposal.plan.rootCause);
  }
  const title = `${finding.cause.title}${finding.origin === 'llm' ? ' (according to the LLM)' : ''}`;
  return [
    // These titles can start with the name of a workload, which keeps its case.
    requestCauses.some(({ id }) => id === finding.cause.id) ? addPeriod(title) : toSentence(title),
    ...(facts.canQuote ? selectEvidence(finding, facts.reading?.text).map((line) => quoteLine(line, finding)) : []),
    ...describeOthers(others.filter((other) => !listsChangesOnly(other))),
  ].join(' ');
}

const listsChangesOnly = ({ cause, evidence }: Finding): boolean =>
  cause.id === suspectChange.id && !evidence.some(({ role }) => role === 'suspect');

/** Another finding can be a second fault, or another view of the first. */
function describeOthers([next, ...rest]: readonly Finding[]): string[] {
  if (next === undefined) return [];
  const more = rest.length > 0 ? `, and ${rest.length} more` : '';
  return [`Also found: "${next.cause.title}" in ${next.object.name}${more}.`];
}

const removeNumbers = (text: string): string => text.replace(/\d+/g, '');

/** Selects at most two lines, so that a phone has room for the next step: what fails, and the change behind it. */
function selectEvidence({ evidence }: Finding, alreadyShown = ''): CitedLine[] {
  // What earlier fixes have shown outweighs the first observation.
  const lesson = evidence.find(({ from }) => from === earlierFixes);
  if (lesson) return [lesson];
  const suspect = evidence.find(({ role }) => role === 'suspect');
  const observed = evidence.filter(({ role, message }) => role === undefined && !alreadyShown.includes(message));
  const [first = evidence[0], ...others] = observed;
  // Replicas report the same thing, with their own counts and times.
  const isNew = ({ message }: CitedLine) => removeNumbers(message) !== removeNumbers(first?.message ?? '');
  const second = suspect ?? others.find(isNew) ?? evidence.find(({ role }) => role === 'weak-suspect');
  return evidence.filter((line) => line === first || line === second);
}

function quoteLine({ from, ref, role, message }: CitedLine, { object }: Finding): string {
  const isNamed = ref?.type === 'object' && !podKinds.includes(ref.kind);
  const subject = isNamed ? `${ref.kind} ${ref.name}` : from;
  if (role !== undefined && role !== 'context') {
    const change = cutAtClause(
      roundTimes(message).replace(imageTags, 'tag "$2" to "$3"').replace(otherChangePrefix, ''),
    );
    const label = role === 'suspect' ? 'Suspected change' : 'Recent change';
    return addPeriod(`${label}${change.includes(`${subject} was `) ? '' : ` to ${subject}`}: ${change}`);
  }
  if (ref?.type === 'log') {
    const owner = `${ref.name}-`.startsWith(`${object.name}-`) ? '' : ` of ${ref.name}`;
    return addPeriod(`Log${owner}: ${excerptLog(message)}`);
  }
  // An object's state is written without a subject.
  if (ref?.type === 'object' && /^(?:is|was) /.test(message))
    return addPeriod(`${ref.kind} ${ref.name} ${excerpt(message)}`);
  return isNamed && ![subject, ref.name].some((start) => message.startsWith(`${start} `))
    ? addPeriod(`${subject}: ${excerpt(message)}`)
    : toSentence(excerpt(message));
}

/** Keeps the start of a change, which has its values. The circumstances follow in parentheses. */
function cutAtClause(text: string): string {
  // Any of the changed fields can be the faulty one, so they get more room than the circumstances.
  const throughTime = /^.*? \((?:at|between) [^,;)]*[,;)]? ?\S?/.exec(text)?.[0].length ?? 0;
  const maxLength = Math.min(Math.max(maxQuoteLength, throughTime + 1), 2 * maxQuoteLength);
  if (text.length <= maxLength) return text;
  const kept = truncateText(text, maxLength).replace(/[,;] [^,;]*…$/, ' …');
  return kept.split('(').length > kept.split(')').length ? kept.replace(/ ?…$/, ' …)') : kept;
}
