import type { Instant } from '../../../../contracts/common/time.ts';
import { shortenAround } from '../../../../text/excerpt.ts';
import { type LogRecord, splitLogRecords } from '../../../evidence/logs/entries.ts';
import { createLineMatcher, matchLogEntry } from '../../../evidence/logs/matcher.ts';
import { classifyEntry, errorWords } from '../../../evidence/logs/severity.ts';
import { findStatus, toLogTemplate } from '../../../evidence/logs/template.ts';

/** The lines of one pod's log, oldest first. */
export interface PodLog {
  pod: string;
  lines: readonly string[];
  /** The age of each line in seconds, from the kubelet. */
  ages?: readonly number[] | undefined;
}

/** Records that differ only in their times, numbers and IDs. */
interface Repeat {
  first: LogRecord;
  last: LogRecord;
  /** Also shared by records that differ in addresses, quoted values or frames. */
  template: string;
  since: Instant | undefined;
  count: number;
  pods: Set<string>;
  isProblem: boolean;
  /** Whether it was logged together with a problem, as the statement of a database's error is. */
  isDetail: boolean;
  /** Whether it is among the first records of a log, where applications print their settings. */
  isEarly: boolean;
}

/** Leaves out the records that a first request does not need. */
export interface RecordSelection {
  /** The errors that the model is already given. */
  known: string;
  /** Set to keep only the problems that were logged after this time. */
  errorsSince?: Instant;
}

const maxLineLength = 500;
/** A shorter record could be a part of any known error. */
const minKnownLength = 20;
const quotedLength = 80;
const edgeRecords = 6;
const mainFrames = 8;
/** A stack frame of Java, Node.js, Python or Go. Python prints the source code below it. */
const frame = /^\s+(?:at |File "|\S+\.go:\d)/;
/** Where runtimes and package managers install code. */
const libraryPath =
  /node_modules|\bnode:|(?:site|dist)-packages|\/usr\/(?:local\/)?(?:lib|go)\/|\/pkg\/mod\/|\/vendor\//;
const omission = '\t...';

/**
 * Merges the logs of replicas into about `maxLength` characters. Lines stay literal, so that they can be quoted. If they
 * do not fit, each kind of record is shown once with its count. The most frequent problems and the end are kept first,
 * and no template is shown twice while another is missing.
 */
export function condenseLogs(
  logs: readonly PodLog[],
  at: Instant,
  maxLength: number,
  selection?: RecordSelection,
): string {
  const all = logs.flatMap(({ lines }) => lines);
  const isShort = all.reduce((length, line) => length + line.length + 1, 0) <= maxLength / 2;
  if (isShort && logs.length === 1 && !selection?.errorsSince) return all.join('\n');

  const repeats = selectRepeats(groupRepeats(logs, at), selection);
  const totals = new Map<Repeat, number>();
  const newest = [...Map.groupBy(repeats.toReversed(), ({ template }) => template).values()].map((group) => {
    // The end of a log stays its end.
    const shown = group.reduce((a, b) => (a !== repeats.at(-1) && b.count > a.count ? b : a));
    totals.set(
      shown,
      group.reduce((total, { count }) => total + count, 0),
    );
    return shown;
  });
  const byCount = (a: Repeat, b: Repeat) => (totals.get(b) ?? b.count) - (totals.get(a) ?? a.count);
  const problems = newest.filter(({ isProblem }) => isProblem);
  const dominant = problems.toSorted(byCount);
  const traces = dominant.filter(({ last }) => last.lines.length > 1);

  const width = Math.min(maxLineLength, Math.max(200, Math.floor(selection ? maxLength * 0.8 : maxLength / 2) - 60));
  /** The indexes of the lines that are shown. */
  const kept = new Map<Repeat, number[]>();
  const render = (repeat: Repeat, shown: readonly number[] = []) =>
    shown.length === 0 ? '' : `${formatRepeat(repeat, shown, totals.get(repeat), logs.length, { width, maxLength })}\n`;
  let room = maxLength;
  function add(repeat: Repeat, more: readonly number[]): boolean {
    const before = kept.get(repeat);
    const shown = [...new Set([...(before ?? []), ...more])];
    const cost = render(repeat, shown).length - render(repeat, before).length;
    // What a first request saves on ordinary records goes to other evidence.
    const reserved = selection && !repeat.isProblem && !repeat.isDetail ? maxLength / 2 : 0;
    if (cost > room - reserved) return false;
    room -= cost;
    kept.set(repeat, shown);
    return true;
  }
  function keep(wanted: readonly Repeat[], frames = 0): void {
    for (const repeat of wanted) {
      const { messages, details } = rankLines(repeat.last.lines);
      if (add(repeat, [0, ...messages]) || add(repeat, [0]))
        details.slice(0, frames).every((indexes) => add(repeat, indexes));
    }
  }
  keep([...dominant.slice(0, 1), ...newest.slice(0, 1), ...dominant.slice(1, edgeRecords / 2)]);
  keep(traces.slice(0, 1), mainFrames);
  keep([...newest.slice(0, edgeRecords / 2), ...problems.slice(0, edgeRecords), ...dominant.slice(0, edgeRecords)]);
  keep(traces.slice(1, edgeRecords / 2), mainFrames);
  keep([...problems.slice(-edgeRecords).reverse(), ...newest.filter(({ isEarly }) => isEarly).reverse()]);
  keep([
    ...newest.toSorted(byCount).slice(0, edgeRecords / 2),
    ...dominant,
    ...newest.toSorted((a, b) => byCount(b, a)),
  ]);
  if (kept.size === newest.length) {
    const others = repeats.filter((repeat) => !kept.has(repeat)).reverse();
    keep(others.sort((a, b) => Number(b.isProblem) - Number(a.isProblem) || byCount(a, b)));
  }
  keep([...kept.keys()], Number.POSITIVE_INFINITY);

  const omitted = repeats.length - kept.size;
  const text = repeats.map((repeat) => render(repeat, kept.get(repeat))).join('');
  return `${omitted > 0 ? `(${omitted} other distinct records omitted)\n` : ''}${text}`.trimEnd();
}

function selectRepeats(repeats: Repeat[], selection: RecordSelection | undefined): Repeat[] {
  if (selection === undefined) return repeats;
  const { known, errorsSince } = selection;
  const shapes = known.split('\n').map(toShape).join('\n');
  const isKnown = ({ isProblem, last: { lines } }: Repeat) => {
    const shape = toShape(lines[0] ?? '');
    return isProblem && lines.length === 1 && shape.length >= minKnownLength && shapes.includes(shape);
  };
  const isWanted = ({ isProblem, isDetail, last }: Repeat) =>
    errorsSince === undefined || ((isProblem || isDetail) && (last.entry.at ?? errorsSince) >= errorsSince);
  // The rules quote only the ends of a long error, whatever level it is logged at.
  const isQuotedInPart = ({ last: { lines } }: Repeat) => {
    const shape = toShape(lines[0] ?? '');
    return shape.length > 2 * quotedLength && shapes.includes(shape.slice(0, quotedLength));
  };
  return repeats
    .map((repeat) => (isQuotedInPart(repeat) ? { ...repeat, isProblem: true } : repeat))
    .filter((repeat) => isWanted(repeat) && !isKnown(repeat));
}

/** The markers with which Python underlines a part of a source line. */
const underline = /^[\s^~]*$/;

/** Returns the groups in the order of their last records. */
function groupRepeats(logs: readonly PodLog[], at: Instant): Repeat[] {
  const repeats = new Map<string, Repeat>();
  const matchLine = createLineMatcher();
  let problemAt: Instant | undefined;
  for (const { pod, lines, ages } of logs)
    for (const [index, whole] of splitLogRecords(lines, at, ages).entries()) {
      const record = { ...whole, lines: whole.lines.filter((line) => !underline.test(line)) };
      const { entry } = record;
      const status = findStatus(entry) ?? 0;
      const key = `${status} ${entry.request ? toShape(entry.request.path) : record.lines.map(toShape).join('\n')}`;
      const repeat = repeats.get(key) ?? {
        first: record,
        last: record,
        template: toTemplate(record),
        since: entry.at,
        count: 0,
        pods: new Set<string>(),
        isProblem: status >= 400 || classifyEntry(entry, matchLogEntry(entry, matchLine)) !== undefined,
        isDetail: entry.at !== undefined && entry.at === problemAt,
        isEarly: index < edgeRecords,
      };
      if (repeat.isProblem) problemAt = entry.at;
      repeats.delete(key);
      // Another pod may have logged it earlier.
      const [since] = [repeat.since, entry.at].sort();
      repeats.set(key, { ...repeat, since, last: record, count: repeat.count + 1, pods: repeat.pods.add(pod) });
    }
  return [...repeats.values()];
}

/** One message, such as `request failed`, can introduce different errors. */
function toTemplate({ entry, lines }: LogRecord): string {
  const texts = [...entry.texts.slice(0, 2), ...rankLines(lines).messages.map((index) => lines[index] ?? '')];
  return [entry.level, toLogTemplate(entry), ...texts.map((text) => toLogTemplate({ ...entry, texts: [text] }))].join();
}

/**
 * Sorts the continuation lines of a record, as indexes. `messages` are its first and last exceptions. `details` are
 * the rest, most useful first. Frameworks fill most of a trace, so one frame of each package precedes a second of any.
 */
function rankLines(lines: readonly string[]): { messages: number[]; details: number[][] } {
  const isSource = (index: number) =>
    /^\s+File "/.test(lines[index - 1] ?? '') && /^ {2}(?! *File ")/.test(lines[index] ?? '');
  const rest = [...lines.entries()].slice(1).filter(([index]) => !isSource(index));
  const { frames = [], texts = [] } = Object.groupBy(rest, ([, line]) => (frame.test(line) ? 'frames' : 'texts'));
  const exceptions = texts.filter(([, line], position) => position === 0 || /^\S/.test(line) || errorWords.test(line));
  const messages = [...new Set([...exceptions.slice(0, 1), ...exceptions.slice(-2)].map(([index]) => index))];
  // Python prints the innermost frame last.
  if (frames[0]?.[1].includes('File "')) frames.reverse();
  const ranked = [...Map.groupBy(frames, ([, line]) => getPackage(line)).values()]
    .flatMap((group) => group.map(([index, line], turn) => ({ index, turn, isLibrary: libraryPath.test(line) })))
    .sort((a, b) => Number(a.isLibrary) - Number(b.isLibrary) || a.turn - b.turn);
  const details = [...ranked.map(({ index }) => index), ...texts.map(([index]) => index)];
  return { messages, details: details.map((index) => (isSource(index + 1) ? [index, index + 1] : [index])) };
}

/** Returns the folder of a frame's file or, without one, the first two parts of its name, such as `org.hibernate`. */
const getPackage = (line: string): string | undefined =>
  (/(?<=[\s("]|file:)\/[^\s"]*\//.exec(line.slice(0, maxLineLength)) ??
    /\w+\.\w+/.exec(line.slice(0, maxLineLength)))?.[0];

/** A host name such as `db-1` keeps its letters, so that errors about different services stay apart. */
const toShape = (line: string): string =>
  line
    .slice(0, maxLineLength)
    .replace(/\w+/g, (word) => (/\d/.test(word) ? '#' : word))
    .replace(/#[\W#]*/g, '#');

const listNumbers = (line: string): string => (line.match(/(?<=[a-z]{2}[-:]|\.\d{1,3}:)\d+/gi) ?? []).join();

function formatRepeat(
  { first, last, since, count, pods, isProblem }: Repeat,
  shown: readonly number[],
  total: number | undefined,
  podCount: number,
  { width, maxLength }: { width: number; maxLength: number },
): string {
  const notes = [
    count > 1 && `x${count}${since ? ` since ${since.slice(11, 19)}` : ''}`,
    total !== undefined && total > count && `${total - count} similar`,
    pods.size < podCount && (pods.size === 1 ? `only ${[...pods][0]}` : `${pods.size} of ${podCount} pods`),
  ].filter(Boolean);
  const [[firstHead = ''], [head = '']] = [first.lines, last.lines];
  const indexes = new Set(shown);
  const hasRoomForFirst = 2 * Math.min(head.length, width) < 0.8 * maxLength;
  return [
    // The first error can name another host or port than the last.
    ...(isProblem && hasRoomForFirst && listNumbers(firstHead) !== listNumbers(head)
      ? [shortenAround(firstHead, width)]
      : []),
    `${shortenAround(head, width)}${notes.length > 0 ? `  [${notes.join(', ')}]` : ''}`,
    ...last.lines
      .slice(1)
      .flatMap((line, index) =>
        indexes.has(index + 1) ? shortenAround(line, width) : indexes.has(index) ? omission : [],
      ),
  ].join('\n');
}
