import type { Instant } from '../../../contracts/common/time.ts';
import type { Finding } from '../../../contracts/diagnosis/diagnosis.ts';
import type { CitedLine, EvidenceLine, FailedRead } from '../../../contracts/diagnosis/evidence.ts';
import type { Exhibit, IncidentOverview } from '../../../contracts/incidents/overview.ts';
import { addPeriod, toSentence, truncateText } from '../../../text/text.ts';
import { listChangeFacts, listDiffLines, selectFields } from '../../../views/changes/report.ts';
import { attributeChange, describeChange, type Wording } from '../../../views/changes/sentence.ts';
import { nameResource } from '../../../views/common/resource.ts';
import { formatUtcMinute } from '../../../views/common/time.ts';
import { describeGap } from '../../../views/diagnosis/gaps.ts';
import { suspectChange } from '../../diagnosis/causes/changes/suspect-change.ts';
import { getCause } from '../../diagnosis/causes/registry.ts';
import { maxMessageChars } from '../../evidence/logs/entries.ts';
import { unwrapJsonRecord } from '../../evidence/logs/json-line.ts';
import { shortenQuote } from '../../evidence/logs/quote.ts';
import { earlierFixes } from '../../learning/exhausted-fixes.ts';
import type { OverviewFacts } from './facts.ts';

const maxQuoteLength = 200;
const instant = /\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z/g;
/** The times at the start of a log line, and the request ID that Lambda puts after them. */
const logHeader =
  /^(?:\[?\d{4}[-/]\d\d[-/]\d\d[T ][\d:.,]+(?:Z| UTC| GMT| ?[+-]\d\d:?\d\d)?\]?(?: -)?\s){1,2}(?:[\da-f-]{36}\s)?/;
/** A line about one of these is about the workload, whose name the overview has already. */
const podKinds = ['Pod', 'Event', 'ReplicaSet', 'ControllerRevision', 'PodMetrics'];

const roundTimes = (text: string): string =>
  text.replace(instant, formatUtcMinute).replace(/between ([\d :-]{16} UTC) and \1/g, 'at $1');

/** Shortens a quoted text for an overview. */
export const excerpt = (text: string): string => shortenQuote(roundTimes(text), maxQuoteLength);

/** Removes the timestamp of a log line. A line that was summarized is not cut again, which could remove its reason. */
export function excerptLog(line: string): string {
  const text = unwrapJsonRecord(line, maxQuoteLength).replace(logHeader, '');
  return shortenQuote(roundTimes(text), maxMessageChars);
}

/** What decides how a finding is worded. */
export interface CauseContext {
  /** A time of this day is written without its date. */
  today: Instant;
  /** The latest measurement, which the evidence need not repeat. */
  reading?: string | undefined;
  /** Set if the reader also sees the diff of a plan that reverses a change, and so knows the values of that change. */
  showsReversal?: boolean | undefined;
}

/** Returns what decides how the findings of an incident are worded. */
export function getCauseContext(facts: OverviewFacts): CauseContext {
  const { incident, reading, approvalRequests, proposals } = facts;
  const open = approvalRequests.filter(({ status }) => status === 'pending' || status === 'info_needed');
  const showsReversal = proposals.some(({ id, plan }) => plan.reverses && open.some(({ proposal }) => proposal === id));
  return { today: incident.openedAt, reading: reading?.text, showsReversal };
}

/**
 * Says why a problem happens, and selects what shows it.
 *
 * @param headline - The best observation, if the finding names no cause.
 * @param repeated - The lines of evidence that the headline makes unnecessary.
 */
export function describeCause(
  finding: Finding,
  context: CauseContext,
  headline?: string,
  repeated: readonly CitedLine[] = [],
): Cause {
  const { today, showsReversal } = context;
  const gaps = finding.gaps ?? [];
  const values = showsReversal ? 'none' : 'plain';
  const statement = joinStatements(finding) || explain(finding, { values, today });
  const shown = listShownEvidence(finding, context).filter((line) => !repeated.includes(line));
  return {
    why: headline ? `${headline} ${statement}` : statement,
    ...(finding.origin === 'llm' && { isFromLlm: true }),
    evidence: [...shown.map((line) => toExhibit(line, finding, today)), ...gaps.slice(0, 1).map(toGapExhibit)],
  };
}

/** Lists the lines of a finding's evidence that an overview shows. */
export const listShownEvidence = (finding: Finding, { reading }: CauseContext): EvidenceLine[] =>
  selectEvidence(finding, reading);

const toGapExhibit = (gap: FailedRead): Exhibit => ({
  type: 'fact',
  caption: addPeriod(`Evidence is missing from ${excerpt(describeGap(gap))}`),
  lines: [],
});

type Cause = Pick<IncidentOverview, 'why' | 'isFromLlm' | 'evidence'>;

/** The evidence has the other statements. */
const maxStatements = 2;
const maxStatementsLength = 300;

/**
 * Returns the first facts by which a model leads from the cause to the symptom, because its title names the incident already.
 * They can repeat what it has read in logs. Empty for the finding of a rule.
 */
function joinStatements({ evidence }: Finding): string {
  const statements = evidence.flatMap(({ quotation, note }) => (quotation && note ? toSentence(note) : []));
  return truncateText([...new Set(statements)].slice(0, maxStatements).join(' '), maxStatementsLength);
}

/** Whether a finding has no other reason than its title, which was written for it and is a sentence already. */
export function isExplainedByTitle(finding: Finding): boolean {
  const { cause, facts = {}, origin } = finding;
  if (origin === 'llm') return joinStatements(finding) === '';
  if (findBlamedChange(finding) !== undefined) return false;
  const definition = getCause(cause.id);
  return cause.id === suspectChange.id || ![definition?.title, definition?.describe(facts).title].includes(cause.title);
}

const findBlamedChange = ({ evidence }: Finding) => evidence.find(({ role }) => role === 'suspect')?.change;

/** Words a finding as one sentence. If a change is blamed, that is the reason, and the title says what fails. */
function explain(finding: Finding, wording: Wording): string {
  const { object, cause, facts = {} } = finding;
  if (isExplainedByTitle(finding)) return addPeriod(cause.title);
  const change = findBlamedChange(finding);
  if (change !== undefined) return attributeChange(change, wording);
  return addPeriod(`${nameResource(object)} ${getCause(cause.id)?.describe(facts).summary}`);
}

/** Whether a finding shows recent changes without blaming any. */
export const listsChangesOnly = ({ cause, evidence }: Finding): boolean =>
  cause.id === suspectChange.id && !evidence.some(({ role }) => role === 'suspect');

const removeNumbers = (text: string): string => text.replace(/\d+/g, '');

/** Selects at most two lines, so that a phone has room for the next step: what fails, and the change behind it. */
function selectEvidence({ evidence }: Finding, alreadyShown = ''): EvidenceLine[] {
  // What earlier fixes have shown outweighs the first observation.
  const lesson = evidence.find(({ from }) => from === earlierFixes);
  if (lesson) return [lesson];
  const suspect = evidence.find(({ role }) => role === 'suspect');
  const observed = evidence.filter(({ role, message }) => role === undefined && !alreadyShown.includes(message));
  const [first = evidence[0], ...others] = observed;
  // Replicas report the same thing, with their own counts and times.
  const isNew = ({ message }: EvidenceLine) => removeNumbers(message) !== removeNumbers(first?.message ?? '');
  const second = suspect ?? others.find(isNew) ?? evidence.find(({ role }) => role === 'weak-suspect');
  return evidence.filter((line) => line === first || line === second);
}

function toExhibit(line: EvidenceLine, { object, evidence }: Finding, today: Instant): Exhibit {
  const { from, ref, role, message, note, change, quotation } = line;
  const withNote = (caption: string) => (note === undefined ? caption : `${caption.replace(/\.$/, '')} (${note})`);
  if (change !== undefined) {
    // Why has already said what a blamed change did.
    const origin = [`Change to ${nameResource(change.object)}`, ...listChangeFacts(change)]
      .join(', ')
      .replace(commit, '$1');
    const caption =
      role === 'suspect' ? origin : toSentence(describeChange(change, { today, values: 'plain' })).slice(0, -1);
    const errors = evidence.flatMap((item) => (item.role === undefined ? item.message : [])).join(' ');
    const lines = listDiffLines({ fields: selectFields(change.fields, errors, maxDiffFields) }, errors);
    return { type: 'change', caption: withNote(caption), lines };
  }
  // Why has already said what a model concluded from its quote.
  if (quotation) return { type: 'log', caption: excerpt(`From ${from}`), lines: [excerpt(message)] };
  if (ref?.type === 'log') {
    const owner = `${ref.name}-`.startsWith(`${object.name}-`) ? object.name : ref.name;
    return { type: 'log', caption: withNote(`Log of ${owner}`), lines: [excerptLog(message)] };
  }
  return { type: 'fact', caption: addPeriod(withNote(describeFact(line, today))), lines: [] };
}

const maxDiffFields = 2;
const dateOfTime = /\d{4}-\d\d-\d\d (?=\d\d:\d\d UTC)/g;
const commit = /\b([\da-f]{7})[\da-f]{33}\b/;

function describeFact({ ref, message }: EvidenceLine, today: Instant): string {
  const text = excerpt(message).replace(dateOfTime, (date) => (today.startsWith(date.trim()) ? '' : date));
  if (ref?.type !== 'object') return toSentence(text);
  const subject = `${ref.kind} ${ref.name}`;
  // An object's state is written without a subject.
  if (/^(?:is|was|has|does|works) /.test(message)) return `${subject} ${text}`;
  const needsSubject =
    !podKinds.includes(ref.kind) && ![subject, ref.name].some((start) => message.startsWith(`${start} `));
  return needsSubject ? `${subject}: ${text}` : toSentence(text);
}
