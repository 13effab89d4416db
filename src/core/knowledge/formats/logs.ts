import { sanitizeText } from '../../../text/text.ts';
import { maskVariableWords } from '../../platform/common/variable-words.ts';
import { getFileName, invalidFile, type ParseResult, type Section, toParseError } from './document.ts';

// These limits bound memory use for a log of any size.
const maxErrorGroups = 5000;
const maxOtherGroups = 1000;
const maxLineLength = 2000;
const maxTraceLength = 3000;
const maxExamples = 5;
const maxListLength = 50 * 1024 * 1024;
/** The share of words that two lines of a group have in common. */
const minSimilarity = 0.8;

const timestampPattern =
  /\d{4}[-/]\d\d[-/]\d\d[T ]\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z|[+-]\d\d:?\d\d)?|\d\d\/\w{3}\/\d{4}(?::\d\d){3}|^(?:\w{3} [ \d]\d|[IWEF]\d{4}) \d\d:\d\d:\d\d/;
const errorPattern =
  /error\b|exception|\b(?:err\b|warn|fatal|panic|crit|severe|emerg|fail|oom|killed|refused|denied|timed out|traceback)|^[WEF]\d{4} |" 5\d\d |"level":[456]0/i;
const infoPattern = /^.{0,60}?\b(?:INFO|DEBUG|TRACE)\b|level"?[=:] ?"?(?:info|debug|trace)/;
const continuationPattern = /^(?:\s|Caused by:|Traceback |goroutine \d|[\w.$]+(?:Error|Exception)(?::|$))/;

interface Group {
  words: string[];
  count: number;
  first: string;
  last: string;
  /** The first line of each variant, by template. */
  examples: Map<string, string>;
  trace: string;
}

/** Whether most lines of a text have a timestamp. */
export function hasLogLines(text: string): boolean {
  const lines = text.split('\n').filter((line) => line !== '' && !continuationPattern.test(line));
  return lines.length >= 3 && lines.filter((line) => timestampPattern.test(line)).length >= lines.length * 0.8;
}

/** A JSON array of objects, alone or as the AWS CLI wraps it. */
const entryListPattern = /^\s*(?:\{\s*"(?:events|entries|logs|records)"\s*:\s*)?\[\s*\{\s*"/i;
const logFieldPattern = /"@?(?:timestamp|time|level|severity|message|msg|log|textPayload|jsonPayload)"\s*:/i;
/** Every message of a Slack export has such an ID. */
const slackFieldPattern = /"ts"\s*:\s*"\d+\.\d+"/;

/** Whether a text starts with log entries in JSON, one on each line or in an array. */
export const hasLogEntries = (text: string): boolean =>
  /^\s*\{.*\}\s*\n\{/.test(text) ||
  (entryListPattern.test(text) && logFieldPattern.test(text) && !slackFieldPattern.test(text));

/** Passes a log on, with one entry on each line if it is a JSON array. */
async function* toLines(text: AsyncIterable<string>): AsyncGenerator<string> {
  let isList: boolean | undefined;
  let json = '';
  for await (const piece of text) {
    isList ??= entryListPattern.test(piece);
    if (!isList) yield piece;
    else json += piece;
    if (json.length > maxListLength)
      throw invalidFile('The JSON array is larger than 50 MiB', 'Write one entry on each line, as `jq -c ".[]"` does.');
  }
  if (!isList) return;
  const value: object = JSON.parse(json);
  for (const entry of Array.isArray(value) ? value : Object.values(value)[0]) yield `${JSON.stringify(entry)}\n`;
}

/** Copies a substring. V8 otherwise keeps the whole piece of the file that it was cut from. */
const detach = (text: string): string => Buffer.from(text).toString();

const isSimilar = (a: readonly string[], b: readonly string[]): boolean =>
  a.filter((word, index) => word === b[index]).length >= a.length * minSimilarity;

/** Groups lines that are equal apart from numbers, IDs and a few words, in constant time per line. */
class LineGroups {
  readonly groups: Group[] = [];
  omitted = 0;
  readonly #byTemplate = new Map<string, Group>();
  readonly #byHalf = new Map<string, Group[]>();
  readonly #limit: number;

  constructor(limit: number) {
    this.#limit = limit;
  }

  add(line: string): Group | undefined {
    const time = timestampPattern.exec(line)?.[0] ?? '';
    const template = maskVariableWords(line.replace(time, '')).slice(0, 500);
    const group = this.#byTemplate.get(template) ?? this.#addVariant(detach(template), line);
    if (group === undefined) {
      this.omitted++;
      return undefined;
    }
    group.count++;
    if (time !== '' && time !== group.last) group.last = detach(time);
    group.first ||= group.last;
    return group;
  }

  #addVariant(template: string, line: string): Group | undefined {
    // Field names are left out, because they would make all lines of a structured log similar.
    const words = template.replace(/"[\w.@]+":|\b\w+=/g, ' ').match(/[\p{L}_.@/-]{2,}/gu) ?? [];
    // Lines that differ in one place share their first or second half.
    const middle = words.length >> 1;
    const halves = [`${words.length}<${words.slice(0, middle)}`, `${words.length}>${words.slice(middle)}`];
    let group = halves.flatMap((half) => this.#byHalf.get(half) ?? []).find((other) => isSimilar(words, other.words));
    if (group === undefined) {
      if (this.groups.length === this.#limit) return undefined;
      group = { words, count: 0, first: '', last: '', examples: new Map(), trace: '' };
      this.groups.push(group);
      for (const half of halves) this.#byHalf.set(half, [group, ...(this.#byHalf.get(half) ?? [])].slice(0, 8));
    }
    if (group.examples.size < maxExamples && !group.examples.has(template)) group.examples.set(template, detach(line));
    if (this.#byTemplate.size < this.#limit * maxExamples || group.count === 0) this.#byTemplate.set(template, group);
    return group;
  }
}

/** JSON loggers can write each letter outside ASCII as an escape, which no search would find. */
const cleanLine = (line: string): string =>
  sanitizeText(
    line
      .slice(0, maxLineLength)
      .replace(/(?<!\\)\\u(?!00[0-9])([\da-f]{4})/gi, (_, code) => String.fromCharCode(Number.parseInt(code, 16))),
  );

async function forEachLine(text: AsyncIterable<string>, visit: (line: string) => void): Promise<void> {
  let rest = '';
  for await (const piece of text) {
    const lines = (rest + piece).split(/[\r\n]+/);
    rest = (lines.pop() ?? '').slice(0, maxLineLength);
    for (const line of lines) visit(cleanLine(line));
  }
  visit(cleanLine(rest));
}

function formatGroup({ count, first, last, examples, trace }: Group): Section {
  const [example = '', ...variants] = examples.values();
  const summary = count === 1 ? '1 occurrence' : `${count} occurrences${first && ` from ${first} to ${last}`}`;
  return { title: example.replace(first, ''), text: [summary, example + trace, ...variants].join('\n') };
}

/**
 * Summarizes a log as one document. Each group of similar errors or warnings is a section with a count, examples and
 * the first stack trace. Other lines are grouped in a last section. The readable part of a truncated file is kept.
 */
export async function* parseLog(path: string, text: AsyncIterable<string>): AsyncGenerator<ParseResult> {
  const errors = new LineGroups(maxErrorGroups);
  const others = new LineGroups(maxOtherGroups);
  let lastError: Group | undefined;
  let isInKey = false;
  try {
    await forEachLine(toLines(text), (line) => {
      // Grouping would separate the lines of a private key from the header that identifies them as secret.
      if (line.trim() === '' || (isInKey && /(^|\s)[\w+/=]{20,}$/.test(line))) return;
      isInKey = line.includes('PRIVATE KEY-----');
      if (lastError && continuationPattern.test(line) && !timestampPattern.test(line)) {
        // Frames are kept once. Exception lines are kept whenever they are new.
        const isFrame = /^\s/.test(line);
        const isWanted = isFrame ? lastError.count === 1 : !lastError.trace.includes(line);
        if (isWanted && lastError.trace.length < maxTraceLength / (isFrame ? 2 : 1))
          lastError.trace += detach(`\n${line}`);
      } else if (!infoPattern.test(line) && errorPattern.test(line)) lastError = errors.add(line);
      else {
        lastError = undefined;
        others.add(line);
      }
    });
  } catch (error) {
    yield toParseError(path, error);
    if (errors.groups.length === 0) return;
  }
  const sections = errors.groups.sort((a, b) => b.count - a.count).map(formatGroup);
  const remainder = others.groups.map((group) => formatGroup(group).text);
  if (others.omitted > 0) remainder.push(`${others.omitted} more lines are not indexed.`);
  sections.push({ title: 'Other messages', text: remainder.join('\n\n') });
  yield { kind: 'document', path, title: getFileName(path), type: 'log', source: 'file', metadata: {}, sections };
  if (errors.omitted > 0) {
    const message = `The log has more than ${maxErrorGroups} kinds of errors, so ${errors.omitted} lines were skipped. Split it.`;
    yield { kind: 'error', path, message };
  }
}
