// Words the top of the ranked observations for a first screen.

import type { Resource } from '../../../contracts/common/resource.ts';
import { isApplicationResource } from '../../../contracts/common/resource.ts';
import type { Diagnosis, Finding } from '../../../contracts/diagnosis/diagnosis.ts';
import type { CitedLine } from '../../../contracts/diagnosis/evidence.ts';
import type { Observation, ObservationOf } from '../../../contracts/diagnosis/observation.ts';
import type { Exhibit } from '../../../contracts/incidents/overview.ts';
import { addPeriod } from '../../../text/text.ts';
import { formatKind, formatResource } from '../../../views/common/resource.ts';
import { formatObservation, formatTime } from '../../../views/diagnosis/observation.ts';
import { getAwsCause } from '../../diagnosis/causes/aws/registry.ts';
import { getCause } from '../../diagnosis/causes/registry.ts';
import { isSymptomOnly } from '../../diagnosis/hypothesis.ts';
import { findEnd, findNewError, getRelevance, screenSize } from '../../diagnosis/observations.ts';
import { isDecisive } from '../../diagnosis/result.ts';
import { reportsFailedCheck } from '../../evidence/failed-checks.ts';
import { maskVariableWords } from '../../platform/common/variable-words.ts';
import { excerpt, excerptLog, listsChangesOnly } from './cause.ts';

/** What is shown next to the observations. */
interface Screen {
  /** The evidence that is on the screen already. */
  shown: readonly CitedLine[];
  /** The resource that the screen is about. */
  subject: Resource | undefined;
  /** Whether the best observation takes the place of a cause, if there is none. */
  hasHeadline: boolean;
}

/** What a screen says about the observations. It is untrusted text. */
export interface SeenText {
  /** Sentences with the best observation and, if the failure seems to be over, its end. */
  headline?: string | undefined;
  /** The lines of the screen's evidence that say no more than the headline. */
  repeated?: readonly CitedLine[];
  /** One line for each further observation. */
  seen: string[];
  /** Those of them that a decision depends on. */
  decisive?: Exhibit[] | undefined;
}

const maxLeadsBesideCause = 2;

/** Describes the highest-ranked observations that a screen does not state yet. */
export function describeObservations(
  diagnosis: Pick<Diagnosis, 'findings' | 'observations' | 'starting'>,
  screen: Screen,
): SeenText {
  const {
    findings: [finding],
    starting,
  } = diagnosis;
  const observations = keepOneFailedCheck(diagnosis.observations ?? []);
  const added = omitRepetitions(observations, screen);
  const error = findNewError(observations, finding ? [finding.object, ...finding.affected] : []);
  /** Fills the screen. The last place goes to the error of the failing resource, if that has no earlier one. */
  function fill(items: readonly Observation[], headline?: Observation): Pick<SeenText, 'seen' | 'decisive'> {
    const top = items.filter((item) => item !== headline).slice(0, screenSize);
    const isMissing = error && error !== headline && added.includes(error) && !top.includes(error);
    const selected = isMissing ? [...top.slice(0, screenSize - 1), error] : top;
    return {
      seen: toLines(selected, screen),
      decisive: selectDecisive(selected, error, screen, quotesLog(screen, observations)),
    };
  }
  if (finding && saysWhy(finding)) {
    const { reason: reasons = [], lead: leads = [] } = Object.groupBy(added, getRelevance);
    const bestOfOtherType = leads.find(({ type }) => type !== leads[0]?.type);
    const top = leads.filter((item, index) => index < maxLeadsBesideCause || item === bestOfOtherType);
    return fill([...reasons, ...top]);
  }
  const hasHeadline = screen.hasHeadline && (finding ? namesNoCause(finding) : !starting);
  // A finding that only lists changes does not say how anything fails, or that it still does.
  const hasSymptom = finding !== undefined && !listsChangesOnly(finding);
  const best = hasSymptom ? observations.find((item) => addsToSymptom(item)) : added[0];
  if (!hasHeadline || best === undefined || getRelevance(best) === 'context') return fill(added);
  const end = hasSymptom ? undefined : describeEnd(observations);
  return {
    headline: [addPeriod(`${best.resource.name}: ${toText(best)}`), end].filter(Boolean).join(' '),
    repeated: screen.shown.filter(
      ({ message }) => isStatedIn(message, best) && hasWordsOf(formatObservation(best), message),
    ),
    ...fill(added, best),
  };
}

/** The error of a caller that names the failing workload is an effect of the failure. */
const isFromCaller = ({ resource, example }: ObservationOf<'log'>, subject: Resource | undefined): boolean =>
  subject !== undefined &&
  isApplicationResource(subject) &&
  resource.name !== subject.name &&
  example.includes(subject.name);

/** Whether a screen quotes the application's log. A model's quotation does not name its source, so its words are compared. */
function quotesLog({ shown, subject }: Screen, observations: readonly Observation[]): boolean {
  const logs = observations.filter(({ type, resource }) => type === 'log' && resource.name === subject?.name);
  return shown.some(
    (line) => line.ref?.type === 'log' || ('quotation' in line && logs.some((item) => isStatedIn(line.message, item))),
  );
}

/**
 * Selects what an approver must see: what the application itself logs, unless the screen quotes that already, and the best
 * other observation that could be a reason. A platform's report of a failed check says neither.
 */
function selectDecisive(
  items: readonly Observation[],
  error: Observation | undefined,
  { subject }: Screen,
  isQuoted: boolean,
): Exhibit[] {
  const logs = items.filter(
    (item) => item.type === 'log' && getRelevance(item) !== 'context' && !isFromCaller(item, subject),
  );
  const log = isQuoted ? undefined : (logs.find((item) => item === error) ?? logs[0]);
  const reason = items.find((item) => item !== log && getRelevance(item) === 'reason');
  return items
    .filter((item) => item === log || item === reason)
    .map((item) => {
      const { name } = item.resource;
      const text = name === subject?.name ? toText(item) : `${name}: ${toText(item)}`;
      if (item.type === 'log') return { type: 'log', caption: `Log of ${name}`, lines: [text] };
      return {
        type: 'fact',
        caption: addPeriod(text),
        lines: [],
      };
    });
}

/**
 * Whether an observation says more than the finding of a symptom does. A failed check and the alert's own metric say only
 * that something fails. An error that has stopped and a step of an autoscaler need not be part of the failure.
 */
function addsToSymptom(item: Observation): boolean {
  if (item.type === 'signal') return !item.isAlerting;
  if (item.type === 'log') return item.severity === 'failed-request' || getRelevance(item) !== 'sign';
  return item.type === 'event' && !item.isScaling;
}

const isSymptom = ({ cause }: Finding): boolean =>
  getAwsCause(cause.id)?.isSymptom || isSymptomOnly(getCause(cause.id) ?? {});

/** A model can state a cause under the ID of the symptom that it explains. */
export const namesNoCause = (finding: Finding): boolean =>
  finding.origin !== 'llm' && (isSymptom(finding) || listsChangesOnly(finding));

/** Whether a finding names a cause or blames a change. One that restates its alert does not, however certain it is. */
function saysWhy(finding: Finding): boolean {
  if (finding.evidence.some(({ role }) => role === 'suspect')) return true;
  return isDecisive(finding) && !isSymptom(finding) && !listsChangesOnly(finding);
}

/** Says that a failure is over if the alert's metric has returned or, without that metric, if its errors have stopped. */
function describeEnd(observations: readonly Observation[]): string | undefined {
  const end = findEnd(observations);
  if (end?.metric !== undefined)
    return `The failure seems to have ended: ${end.metric} returned to normal at ${formatTime(end.at)}.`;
  // A process that has stopped logs no errors either, so this does not say that the failure is over.
  return end && `No new error was seen after ${formatTime(end.at)}.`;
}

/** Returns the message of an event or a check that says that its resource is not ready or fails a health check. */
const getCheckMessage = (item: Observation): string | undefined =>
  'message' in item && (reportsFailedCheck(item.message) || item.message.includes('running but not ready'))
    ? item.message
    : undefined;

/** A platform reports one failing health check in several ways. The longest report has the answer to the check. */
function keepOneFailedCheck(observations: readonly Observation[]): Observation[] {
  const getLength = (item: Observation) => getCheckMessage(item)?.length ?? 0;
  const reports = observations.filter(getCheckMessage).sort((a, b) => getLength(b) - getLength(a));
  const isBest = (item: Observation) =>
    reports.find(({ resource }) => isSameResource(resource, item.resource)) === item;
  return observations.filter((item) => !reports.includes(item) || isBest(item));
}

function omitRepetitions(observations: readonly Observation[], { shown, subject }: Screen): Observation[] {
  const showsFailedCheck = shown.some(({ ref, message }) => ref?.type !== 'log' && reportsFailedCheck(message));
  return observations.filter((item, index) => {
    if (showsFailedCheck && item.resource.name === subject?.name && getCheckMessage(item)) return false;
    // A later check can have read another value than the finding quotes, and both would read as a contradiction.
    const isMeasured =
      item.type === 'signal' &&
      shown.some(({ from, message }) => from === item.from && message.startsWith(`${item.name} `));
    const earlier = observations.slice(0, index).filter(({ resource }) => isSameResource(resource, item.resource));
    const lines = [...shown.map(({ message }) => message), ...earlier.map(formatObservation)];
    return !isMeasured && !lines.some((line) => isStatedIn(line, item));
  });
}

function toLines(items: readonly Observation[], screen: Screen): string[] {
  const { subject } = screen;
  // An alert rarely states the kind of its workload, so the subject is compared by its name.
  const isAboutSubject = items.every(
    ({ resource }) => resource.name === subject?.name && isSameResource(resource, items[0]?.resource ?? resource),
  );
  const lines = items.map((item) => {
    const { kind, namespace, name } = item.resource;
    const resource = { kind: formatKind(kind), name, ...(namespace !== subject?.namespace && { namespace }) };
    return isAboutSubject ? toText(item) : `${formatResource(resource)}: ${toText(item)}`;
  });
  return [...new Set(lines)];
}

const toText = (item: Observation): string => formatObservation(shorten(item));

const isSameResource = (a: Resource, b: Resource): boolean => formatResource(a) === formatResource(b);

/** Two quotes of one message can be cut at different places. */
const minSharedWords = 0.9;

const listWords = (text: string): string[] => maskVariableWords(text).match(/\p{L}+/gu) ?? [];

/** Whether a line says what an observation does, apart from times, counts and IDs. */
function isStatedIn(line: string, item: Observation): boolean {
  if (item.type === 'signal') return line.includes(item.name) && line.includes(item.after.text);
  return hasWordsOf(line, item.type === 'log' ? item.example : item.type === 'change' ? item.summary : item.message);
}

function hasWordsOf(line: string, text: string): boolean {
  const words = listWords(text);
  const stated = new Set(listWords(line));
  return words.length > 0 && words.filter((word) => stated.has(word)).length >= minSharedWords * words.length;
}

const shorten = (item: Observation): Observation => replaceText(item, item.type === 'log' ? excerptLog : excerpt);

function replaceText(item: Observation, replace: (text: string) => string): Observation {
  switch (item.type) {
    case 'signal':
      return item;
    case 'log':
      return { ...item, example: replace(item.example) };
    case 'change':
      return { ...item, summary: replace(item.summary) };
    default:
      return { ...item, message: replace(item.message) };
  }
}
