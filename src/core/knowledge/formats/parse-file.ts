import posix from 'node:path/posix';
import type { FileFormat } from '../../../contracts/knowledge/format.ts';
import { normalizeLine, sanitizeText } from '../../../text/text.ts';
import { redactJson, redactText } from '../../platform/common/redaction.ts';
import { type ArchiveEntry, type Expansion, gunzip, listZipEntries } from './archives.ts';
import { type Bytes, decodeHead, decodeStream, mib, readAll, withHead } from './bytes.ts';
import { invalidFile, maxTitleLength, type ParseResult, toParseError } from './document.ts';
import { hasLogEntries, hasLogLines, parseLog } from './logs.ts';
import { addStyleSheets, type HtmlPage } from './pages/html.ts';
import { convertMarkdown } from './pages/markdown.ts';
import { readPage, readPlainText } from './pages/page.ts';
import { findRefusal, isAssetName, isImage, isMhtml, isPdf } from './signatures.ts';
import { isSlackDayFile, isSlackIndexFile, parseSlackUsers, SlackChannel } from './slack.ts';
import { hasTicketHeader } from './ticket-columns.ts';
import { parseTickets } from './tickets.ts';

const maxPageSize = 10 * mib;
/** For formats that include their images. */
const maxIllustratedSize = 50 * mib;
const maxJsonSize = 50 * mib;
const maxDocuments = 200_000;

/** A file to parse. Without `format`, the name and then the content decide. */
export interface SourceFile {
  path: string;
  format?: FileFormat | undefined;
  keyColumn?: string | undefined;
  /** Is told the encoding of text that is not Unicode, before the documents with that text are yielded. */
  onCodePage?: (encoding: string) => void;
}

/** An upload or a file in it. */
interface ContentFile extends SourceFile {
  /** Set for a file of an archive. It reads another file of that archive, given a relative link. */
  readLinked?: (link: string) => Promise<string>;
}

type Results = AsyncGenerator<ParseResult>;

const extensions: readonly [FileFormat, RegExp][] = [
  ['markdown', /\.(md|mdx|markdown)$/i],
  ['html', /\.x?html?$/i],
  ['csv', /\.[ct]sv$/i],
  ['log', /\.(log|out|err|jsonl|ndjson)([.-][\d-]+)?$/i],
];
/** A whole page, a fragment of one, or Confluence's storage format. */
const htmlStart =
  /^\s*(<(\?xml|!--)[^>]*>\s*)*<(!doctype html|(html|head|body|meta|title|h[1-6]|p|div|table|[ou]l|ac:[\w-]+)[\s>])/i;

function detectFormat(path: string, start: string): FileFormat {
  const name = path.replace(/\.gz$/i, '');
  const format = extensions.find(([, pattern]) => pattern.test(name))?.[0];
  if (format !== undefined) return format;
  if (hasLogEntries(start)) return 'log';
  if (/\.json$/i.test(name)) return 'slack';
  if (htmlStart.test(start)) return 'html';
  if (hasTicketHeader(start)) return 'csv';
  if (hasLogLines(start)) return 'log';
  return /^(---\r?\n|# )/.test(start) && !/\.(?!txt$)\w+$/.test(name) ? 'markdown' : 'text';
}

/** Yields a page, and an error for each part of it that could not be read. */
function* parsePage(path: string, page: HtmlPage): Generator<ParseResult> {
  const document = readPage(path, page);
  const { omissions = [] } = page;
  if (document.sections.length > 0 || omissions.length === 0) yield document;
  for (const message of omissions) yield { kind: 'error', path, message };
}

/** Parses a file that is not an archive. The libraries of the rarer formats are large, so they load on demand. */
async function* parseUnpacked(file: ContentFile, head: Buffer, bytes: Bytes): Results {
  if (isPdf(head) || isMhtml(head)) {
    const content = Buffer.concat(await readAll(bytes, maxIllustratedSize));
    const convert = isPdf(head)
      ? (await import('./pages/pdf/convert.ts')).convertPdf
      : (await import('./pages/mhtml.ts')).convertMhtml;
    return yield* parsePage(file.path, await convert(content));
  }
  if (file.readLinked && isImage(head)) return;
  const refusal = findRefusal(file.path, head);
  if (refusal !== undefined) throw refusal;
  yield* parseText(file, head, bytes);
}

async function* parseText(file: ContentFile, head: Buffer, bytes: Bytes): Results {
  const { path, format: requested, keyColumn, readLinked, onCodePage } = file;
  const format = requested ?? detectFormat(path, decodeHead(head));
  const text = decodeStream(head, bytes, { allowsDamage: format === 'log', onCodePage });
  if (format === 'log') yield* parseLog(path, text);
  else if (format === 'csv') yield* parseTickets(path, text, keyColumn);
  else if (format !== 'slack') {
    const page = (await readAll(text, maxPageSize)).join('');
    if (format === 'text') yield readPlainText(path, page);
    else yield* parsePage(path, format === 'html' ? await addStyleSheets(page, readLinked) : convertMarkdown(page));
  } else if (!isSlackIndexFile(path)) {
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

async function* parseZip(file: ContentFile, bytes: Bytes, expansion: Expansion): Results {
  const entries = await listZipEntries(bytes, expansion);
  if (entries.some(({ name }) => name === '[Content_Types].xml' || name === 'mimetype')) {
    if (!entries.some(({ name }) => name.startsWith('word/document')))
      throw invalidFile(
        'The file is an office document other than .docx',
        'Save it as .docx or PDF, or a table as CSV.',
      );
    const { convertWord } = await import('./pages/word.ts');
    return yield* parsePage(file.path, await convertWord(entries));
  }
  if (file.readLinked) throw invalidFile('Archives within archives are not read', 'Extract it and add it separately.');
  const styleSheets = new Map(entries.filter(({ name }) => name.endsWith('.css')).map((entry) => [entry.name, entry]));
  const mayBeSlack = (file.format ?? 'slack') === 'slack';
  if (mayBeSlack) yield* parseSlackExport(file.path, entries);
  for (const { name, read } of entries) {
    if ((mayBeSlack && isSlackDayFile(name)) || isAssetName(name)) continue;
    const readLinked = async (link: string) => {
      const entry = styleSheets.get(posix.join(posix.dirname(name), link.replace(/[?#].*/s, '')));
      return entry === undefined ? '' : Buffer.concat(await readAll(entry.read(), maxPageSize)).toString();
    };
    yield* parseContent({ ...file, path: `${file.path}/${name}`, readLinked }, read(), expansion);
  }
}

async function* parseContent(file: ContentFile, bytes: Bytes, expansion: Expansion): Results {
  try {
    yield* withHead(bytes, (head, content) => {
      const magic = head.toString('hex', 0, 4);
      if (magic.startsWith('1f8b'))
        return withHead(gunzip(content, expansion), (start, all) => parseUnpacked(file, start, all));
      if (magic !== '504b0304' && !/\.zip$/i.test(file.path)) return parseUnpacked(file, head, content);
      return parseZip(file, content, expansion);
    });
  } catch (error) {
    yield toParseError(file.path, error);
  }
}

/** Where there is no formatting, people strike out text with a combining stroke on each character. */
const struckCharacter = /.\u0336/gu;
const cleanText = (text: string): string =>
  redactText(sanitizeText(text.replace(struckCharacter, '')))
    .toWellFormed()
    .trim();
const cleanLine = (text: string, maxLength: number): string => normalizeLine(cleanText(text), maxLength);

/** Redacts a result and then applies the length limits of a stored document. */
function cleanResult(result: ParseResult): ParseResult {
  const path = cleanLine(result.path, 1000);
  if (result.kind === 'error') return { kind: 'error', path, message: cleanLine(result.message, 400) };
  const sections = result.sections
    .map(({ title, text }) => ({ title: cleanLine(title, maxTitleLength), text: cleanText(text) }))
    .filter(({ text }) => text !== '');
  if (sections.length === 0) return noText(path);
  const metadata = Object.entries(redactJson(result.metadata))
    .map(([key, value]) => [cleanLine(key, 100), normalizeLine(value, 500)])
    .filter(([key, value]) => key && value)
    .slice(0, 32);
  return {
    ...result,
    path,
    title: cleanLine(result.title, maxTitleLength),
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
