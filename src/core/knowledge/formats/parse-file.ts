import type { FileFormat } from '../../../contracts/knowledge/format.ts';
import { normalizeLine, sanitizeText } from '../../../text/text.ts';
import { redactJson, redactText } from '../../platform/common/redaction.ts';
import { type ArchiveEntry, type Expansion, gunzip, listZipEntries } from './archives.ts';
import { type Bytes, decodeHead, decodeStream, mib, readAll, withHead } from './bytes.ts';
import { invalidFile, type ParseResult, toParseError } from './document.ts';
import { hasLogLines, parseLog } from './logs.ts';
import { parseHtml, parseMarkdown, parsePlainText } from './pages.ts';
import { isSlackDayFile, isSlackIndexFile, parseSlackUsers, SlackChannel } from './slack.ts';
import { hasTicketHeader, parseTickets } from './tickets.ts';

const maxPageSize = 10 * mib;
const maxJsonSize = 50 * mib;
const maxDocuments = 200_000;

/** A file to parse. Without `format`, the name and then the content decide. */
export interface SourceFile {
  path: string;
  format?: FileFormat | undefined;
}

type Results = AsyncGenerator<ParseResult>;

const extensions: readonly [FileFormat, RegExp][] = [
  ['markdown', /\.(md|mdx|markdown)$/i],
  ['html', /\.x?html?$/i],
  ['csv', /\.[ct]sv$/i],
  ['log', /\.(log|out|err|jsonl|ndjson)([.-][\d-]+)?$/i],
];
const pageParsers = { markdown: parseMarkdown, html: parseHtml, text: parsePlainText };

function detectFormat(path: string, start: string): FileFormat {
  const name = path.replace(/\.gz$/i, '');
  const format = extensions.find(([, pattern]) => pattern.test(name))?.[0];
  if (format !== undefined) return format;
  if (/^\{.*\}\r?\n\{/.test(start)) return 'log';
  if (/\.json$/i.test(name)) return 'slack';
  if (/^\s*<(!doctype html|html)/i.test(start)) return 'html';
  if (hasTicketHeader(start)) return 'csv';
  if (hasLogLines(start)) return 'log';
  return /^(---\r?\n|# )/.test(start) && !/\.(?!txt$)\w+$/.test(name) ? 'markdown' : 'text';
}

async function* parseText({ path, format: requested }: SourceFile, head: Buffer, bytes: Bytes): Results {
  const format = requested ?? detectFormat(path, decodeHead(head));
  const text = decodeStream(head, bytes);
  if (format === 'log') yield* parseLog(path, text);
  else if (format === 'csv') yield* parseTickets(path, text);
  else if (format !== 'slack') yield pageParsers[format](path, (await readAll(text, maxPageSize)).join(''));
  else if (!isSlackIndexFile(path)) {
    const channel = new SlackChannel();
    yield* channel.add(path, (await readAll(text, maxJsonSize)).join(''));
    yield* channel.listThreads(path);
  }
}

async function* parseSlackExport(path: string, entries: readonly ArchiveEntry[]): Results {
  const readJson = async (entry: ArchiveEntry) =>
    (await readAll(withHead(entry.read(), decodeStream), maxJsonSize)).join('');
  let users = new Map<string, string>();
  for (const entry of entries.filter(({ name }) => /(^|\/)(org_)?users\.json$/.test(name))) {
    try {
      users = new Map([...users, ...parseSlackUsers(await readJson(entry))]);
    } catch (error) {
      yield toParseError(`${path}/${entry.name}`, error);
    }
  }
  const days = entries.filter(({ name }) => isSlackDayFile(name));
  for (const [folder, files] of Map.groupBy(days, ({ name }) => `${path}/${name}`.replace(/\/[^/]+$/, ''))) {
    const channel = new SlackChannel(users);
    for (const entry of files) {
      try {
        yield* channel.add(`${path}/${entry.name}`, await readJson(entry));
      } catch (error) {
        yield toParseError(`${path}/${entry.name}`, error);
      }
    }
    yield* channel.listThreads(folder);
  }
}

async function* parseZip(file: SourceFile, bytes: Bytes, expansion: Expansion): Results {
  const entries = await listZipEntries(bytes, expansion);
  const mayBeSlack = (file.format ?? 'slack') === 'slack';
  if (mayBeSlack) yield* parseSlackExport(file.path, entries);
  for (const { name, read } of entries) {
    // Wiki exports include their style sheets and scripts.
    if ((mayBeSlack && isSlackDayFile(name)) || /\.(css|js)$/.test(name)) continue;
    yield* parseContent({ ...file, path: `${file.path}/${name}` }, read(), expansion, true);
  }
}

async function* parseContent(file: SourceFile, bytes: Bytes, expansion: Expansion, isInZip = false): Results {
  try {
    yield* withHead(bytes, (head, content) => {
      const magic = head.toString('hex', 0, 4);
      if (magic.startsWith('1f8b'))
        return withHead(gunzip(content, expansion), (start, all) => parseText(file, start, all));
      if (magic !== '504b0304' && !/\.zip$/i.test(file.path)) return parseText(file, head, content);
      if (isInZip) throw invalidFile('Archives within archives are not read', 'Extract it and add it separately.');
      return parseZip(file, content, expansion);
    });
  } catch (error) {
    yield toParseError(file.path, error);
  }
}

const cleanText = (text: string): string => redactText(sanitizeText(text)).toWellFormed().trim();
const cleanLine = (text: string, maxLength: number): string => normalizeLine(cleanText(text), maxLength);

/** Redacts a result and then applies the length limits of a stored document. */
function cleanResult(result: ParseResult): ParseResult {
  const path = cleanLine(result.path, 1000);
  if (result.kind === 'error') return { kind: 'error', path, message: cleanLine(result.message, 400) };
  const sections = result.sections
    .map(({ title, text }) => ({ title: cleanLine(title, 200), text: cleanText(text) }))
    .filter(({ text }) => text !== '');
  if (sections.length === 0) return noText(path);
  const metadata = Object.entries(redactJson(result.metadata))
    .map(([key, value]) => [cleanLine(key, 100), normalizeLine(value, 500)])
    .filter(([key, value]) => key && value)
    .slice(0, 32);
  return {
    ...result,
    path,
    title: cleanLine(result.title, 200),
    source: cleanLine(result.source, 100),
    metadata: Object.fromEntries(metadata),
    sections,
  };
}

const noText = (path: string): ParseResult => ({
  kind: 'error',
  path,
  message: 'The file has no text to index. Check that it is not empty.',
});

/**
 * Parses a file into redacted documents with unique paths. Content that cannot be read yields an error with its path,
 * and parsing continues. The same file always yields the same sequence, so a job can resume by position.
 *
 * @throws Only errors of `bytes`, so that the caller can retry a failed download.
 */
export async function* parseFile(file: SourceFile, bytes: Bytes): Results {
  const expansion = { expanded: 0 };
  let readError: unknown;
  async function* read(): Bytes {
    try {
      yield* bytes;
    } catch (error) {
      readError = error;
      throw error;
    }
  }
  const occurrences = new Map<string, number>();
  let count = 0;
  for await (const parsed of parseContent(file, read(), expansion)) {
    if (readError !== undefined) throw readError;
    if (++count > maxDocuments) {
      yield {
        kind: 'error',
        path: file.path,
        message: `Reading stopped after ${maxDocuments} documents. Split the file.`,
      };
      return;
    }
    const result = cleanResult(parsed);
    if (result.kind === 'document') {
      const occurrence = (occurrences.get(result.path) ?? 0) + 1;
      occurrences.set(result.path, occurrence);
      if (occurrence > 1) result.path += `~${occurrence}`;
    }
    yield result;
  }
  if (count === 0 && !isSlackIndexFile(file.path) && !isSlackDayFile(file.path)) yield noText(file.path);
}
