// Selects and words the observations that a first screen has room for.

import { formatKind, formatResource, type Resource } from '../../../contracts/common/resource.ts';
import type { Finding } from '../../../contracts/diagnosis/diagnosis.ts';
import { formatObservation, type Observation, type ObservationOf } from '../../../contracts/diagnosis/observation.ts';
import { isDecisive } from '../../diagnosis/result.ts';
import { maskVariableWords } from '../../platform/common/variable-words.ts';
import { excerpt, excerptLog } from './cause.ts';
import type { OverviewFacts } from './facts.ts';

/** What is shown next to the observations. */
interface Screen extends Pick<OverviewFacts, 'canQuote'> {
  /** The first one decides how many observations are shown. Their evidence is not repeated. */
  findings: readonly Finding[];
  /** The resource that the screen is about. */
  subject: Resource | undefined;
}

const maxLines = { withCause: 2, withoutCause: 5 };

/**
 * Describes the observations that add most to a screen, one in each line. The lines are untrusted text.
 *
 * @param observations - The most important first.
 */
export function describeObservations(observations: readonly Observation[], screen: Screen): string[] {
  if (observations.length === 0) return [];
  const { findings, subject, canQuote } = screen;
  const cited = canQuote ? findings.flatMap(({ evidence }) => evidence) : [];
  const quoted = cited.map(({ message }) => message);
  const added = observations.filter((item, index) => {
    // Without its message, a check says nothing.
    if (!canQuote && item.type === 'check') return false;
    // A later check can have read another value than the finding quotes, and both would read as a contradiction.
    if (
      item.type === 'signal' &&
      cited.some(({ from, message }) => from === item.from && message.startsWith(`${item.name} `))
    )
      return false;
    const earlier = observations.slice(0, index).filter(({ resource }) => isSameResource(resource, item.resource));
    return ![...quoted, ...earlier.map(formatObservation)].some((line) => isStatedIn(line, item));
  });
  const shown =
    findings[0] && isDecisive(findings[0])
      ? added.filter((item) => isPartOfFailure(item, observations)).slice(0, maxLines.withCause)
      : selectVaried(added);
  // An alert rarely states the kind of its workload, so the subject is compared by its name.
  const isAboutSubject = shown.every(
    ({ resource }) => resource.name === subject?.name && isSameResource(resource, shown[0]?.resource ?? resource),
  );
  const lines = shown.map((item) => {
    const text = formatObservation(canQuote ? shorten(item) : omitQuote(item));
    const { kind, namespace, name } = item.resource;
    const resource = formatResource({
      kind: formatKind(kind),
      name,
      ...(namespace !== subject?.namespace && { namespace }),
    });
    return isAboutSubject ? text : `${resource}: ${text}`;
  });
  return [...new Set(lines)];
}

const isSameResource = (a: Resource, b: Resource): boolean => formatResource(a) === formatResource(b);

/** Two quotes of one message can be cut at different places. */
const minSharedWords = 0.9;

const listWords = (text: string): string[] => maskVariableWords(text).match(/\p{L}+/gu) ?? [];

/** Whether a line says what an observation does, apart from times, counts and IDs. */
function isStatedIn(line: string, item: Observation): boolean {
  if (item.type === 'signal') return line.includes(item.name) && line.includes(item.after.text);
  const words = listWords(item.type === 'log' ? item.example : item.type === 'change' ? item.summary : item.message);
  const stated = new Set(listWords(line));
  return words.length > 0 && words.filter((word) => stated.has(word)).length >= minSharedWords * words.length;
}

/** Whether an observation shows the extent of a failure or a second fault. The finding already names states and changes. */
function isPartOfFailure(item: Observation, all: readonly Observation[]): boolean {
  if (item.type === 'signal') return item.isWorse;
  if (item.type === 'log') return isCurrentError(item);
  // Pods report warnings while they start, so an event counts only if it followed the first error.
  const { at = '' } = item;
  return item.type === 'event' && all.some((log) => isCurrentError(log) && (log.firstAt ?? at) < at);
}

const isCurrentError = (item: Observation): item is ObservationOf<'log'> =>
  item.type === 'log' && item.age !== 'usual' && item.isOngoing && item.severity !== 'failed-request';

/** Gives the first observation of each type a place, so that errors cannot crowd out a signal or a change. */
function selectVaried(observations: readonly Observation[]): Observation[] {
  const unusual = observations.filter((item) => item.type !== 'log' || item.age !== 'usual');
  const firsts = unusual.filter((item) => unusual.find(({ type }) => type === item.type) === item);
  const selected = [...new Set([...firsts, ...observations])].slice(0, maxLines.withoutCause);
  return observations.filter((item) => selected.includes(item));
}

const shorten = (item: Observation): Observation => replaceText(item, item.type === 'log' ? excerptLog : excerpt);

const logLabels: Record<ObservationOf<'log'>['severity'], string> = {
  error: 'an error',
  warning: 'a warning',
  'failed-request': 'a failed request',
  unusual: 'an unusual line',
  counted: 'a line that the alarm counts',
};
const labels = { event: 'an event', check: 'a failed check', change: 'a change' };

/** Keeps the counts and times. An event or a check can quote the output of a probe, and a change has values. */
const omitQuote = (item: Observation): Observation =>
  item.type === 'signal'
    ? item
    : replaceText(item, () => (item.type === 'log' ? logLabels[item.severity] : labels[item.type]));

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
