import { truncateText } from '../../../../contracts/common/text.ts';
import type { Instant } from '../../../../contracts/common/time.ts';
import { parseLogEntries } from '../../../evidence/logs/entries.ts';
import { findStatus } from '../../../evidence/logs/template.ts';

/** The lines of one pod's log, oldest first. */
export interface PodLog {
  pod: string;
  lines: readonly string[];
}

/** Lines that differ only in their times, numbers and IDs. */
interface Repeat {
  first: string;
  last: string;
  since: Instant | undefined;
  count: number;
  pods: Set<string>;
  isProblem: boolean;
  isFrame: boolean;
  /** Whether it is among the first lines of a log, where applications print their settings. */
  isEarly: boolean;
}

const maxLineLength = 500;
const edgeLines = 6;
/** A stack frame of Java, Node.js, Python or Go. Python prints the source code below it. */
const frame = /^\s+(?:at |File "|\S+\.go:\d)/;
const problemWords = /error|exception|fail|fatal|panic|refused|denied|time[d ]*out|invalid|cannot|unable|not found/i;

/**
 * Merges the logs of replicas into about `maxLength` characters. Lines stay literal, so that they can be quoted. If they
 * do not fit, each kind of line is shown once with its count. The end, errors, the start and rare lines are kept first.
 */
export function condenseLogs(logs: readonly PodLog[], at: Instant, maxLength: number): string {
  const all = logs.flatMap(({ lines }) => lines);
  const isShort = all.reduce((length, line) => length + line.length + 1, 0) <= maxLength / 2;
  if (isShort && logs.length === 1) return all.join('\n');

  const repeats = groupRepeats(logs, at);
  const frames = repeats.filter(({ isFrame }) => isFrame);
  const newest = repeats.filter(({ isFrame }) => !isFrame).reverse();
  const problems = newest.filter(({ isProblem }) => isProblem);
  const preferred = new Set([
    ...newest.slice(0, edgeLines / 2),
    ...problems.slice(0, edgeLines),
    ...problems.slice(-edgeLines).reverse(),
    ...newest.slice(0, edgeLines),
    ...newest.filter(({ isEarly }) => isEarly).reverse(),
    // Languages differ in whether the innermost frame is the first or the last.
    ...frames.slice(0, edgeLines / 2),
    ...frames.slice(-edgeLines),
    ...problems,
    ...newest.toSorted((a, b) => a.count - b.count),
  ]);
  const kept = new Map<Repeat, string>();
  let length = 0;
  for (const repeat of preferred) {
    const text = formatRepeat(repeat, logs.length);
    if (length + text.length > maxLength) continue;
    length += text.length + 1;
    kept.set(repeat, text);
  }
  const omitted = repeats.length - kept.size;
  return [
    ...(omitted > 0 ? [`(${omitted} other distinct lines omitted)`] : []),
    ...repeats.flatMap((repeat) => kept.get(repeat) ?? []),
  ].join('\n');
}

/** Returns the groups in the order of their last lines. */
function groupRepeats(logs: readonly PodLog[], at: Instant): Repeat[] {
  const repeats = new Map<string, Repeat>();
  for (const { pod, lines } of logs)
    for (const [index, line] of lines.entries()) {
      const [entry] = parseLogEntries(line, at);
      if (entry === undefined || /^[\s^~]+$/.test(line)) continue;
      const status = findStatus(entry) ?? 0;
      const key = `${status} ${toShape(entry.request?.path ?? line)}`;
      const repeat = repeats.get(key) ?? {
        first: line,
        last: line,
        since: entry.at,
        count: 0,
        pods: new Set<string>(),
        isProblem: status >= 400 || (entry.level === undefined ? problemWords.test(line) : entry.level !== 'info'),
        isFrame: frame.test(line) || (line.startsWith('  ') && /^\s+File "/.test(lines[index - 1] ?? '')),
        isEarly: index < edgeLines,
      };
      repeats.delete(key);
      // Another pod may have logged it earlier.
      const [since] = [repeat.since, entry.at].sort();
      repeats.set(key, { ...repeat, since, last: line, count: repeat.count + 1, pods: repeat.pods.add(pod) });
    }
  return [...repeats.values()];
}

/** A host name such as `db-1` keeps its letters, so that errors about different services stay apart. */
const toShape = (line: string): string =>
  line
    .slice(0, maxLineLength)
    .replace(/\w+/g, (word) => (/\d/.test(word) ? '#' : word))
    .replace(/#[\W#]*/g, '#');

const listNumbers = (line: string): string => (line.match(/(?<=[a-z]{2}[-:]|\.\d{1,3}:)\d+/gi) ?? []).join();

function formatRepeat({ first, last, since, count, pods, isProblem, isFrame }: Repeat, podCount: number): string {
  if (isFrame) return truncateText(last, maxLineLength);
  const notes = [
    count > 1 && `x${count}${since ? ` since ${since.slice(11, 19)}` : ''}`,
    pods.size < podCount && (pods.size === 1 ? `only ${[...pods][0]}` : `${pods.size} of ${podCount} pods`),
  ].filter(Boolean);
  // The first error can name another host or port than the last.
  const earlier =
    isProblem && listNumbers(first) !== listNumbers(last) ? `${truncateText(first, maxLineLength)}\n` : '';
  return `${earlier}${truncateText(last, maxLineLength)}${notes.length > 0 ? `  [${notes.join(', ')}]` : ''}`;
}
