import { CsvError, parse } from 'csv-parse/sync';
import { redactJson } from '../../platform/common/redaction.ts';
import { type DateOrder, findDateOrder, normalizeTime } from '../ticket-times.ts';
import { mib } from './bytes.ts';
import { invalidFile, type ParsedDocument, type ParseResult } from './document.ts';
import { detectTracker, findHeader, normalizeColumn, ticketColumns } from './ticket-columns.ts';

const maxRowSize = mib;
const maxBrokenRows = 1000;

/** The dates of this many rows show whether an export writes the day or the month first. */
const sampleRows = 1000;
const maxHeaderBytes = 256 * 1024;

/** Bookkeeping columns of an "all fields" export, which would dilute search results. */
const ignoredColumns =
  /^(sys |project |watchers|votes|rank|attachment|last viewed|status category|work ratio)|^(issue|assignee|reporter|creator|parent) id$/;

const jiraMarkupColumns = /^(description|comment|environment|custom field)/;
/** Jira strikes out `-text-` and `{-}text{-}`, except in code. An option such as `-n` is not taken for a mark. */
const jiraCodeOrStruck =
  /(\{(code|noformat)\b[\s\S]*?(?:\{\2\}|$)|\{\{[^\n]{0,1000}?\}\})|\{-\}[^\n]{1,1000}?\{-\}|(?<![^\s(*_])-(?![\s\d-]|[a-z] )(?:[^\n-]|\b-\b){1,1000}(?<!\s)-(?![^\s.,;:!?)*_])/g;

interface Row {
  /** Missing if the quoting is invalid. */
  cells?: string[];
  /** Length in bytes. */
  size: number;
}

function parseFirstRow(bytes: Buffer, delimiter: string, relaxQuotes = false): Row {
  let size = bytes.length;
  try {
    const [cells = []] = parse(bytes, {
      delimiter,
      record_delimiter: ['\r\n', '\n', '\r'],
      relax_quotes: relaxQuotes,
      max_record_size: maxRowSize,
      to: 1,
      on_record(record, info) {
        size = info.bytes;
        return record;
      },
    });
    return { cells, size };
  } catch (error) {
    if (!(error instanceof CsvError)) throw error;
    // A quote within an unquoted field, as in `3.5" disk`, is not ambiguous.
    if (error.code === 'INVALID_OPENING_QUOTE' && !relaxQuotes) return parseFirstRow(bytes, delimiter, true);
    return { size: bytes.indexOf('\n') + 1 || bytes.length };
  }
}

/** Parses one row at a time from the header on, so that an unclosed quote loses one line and not all that follow. */
async function* readRows(
  text: AsyncIterable<string>,
  keyColumns: readonly string[],
): AsyncGenerator<Row & { line: number }> {
  let pending = Buffer.alloc(0);
  let delimiter: string | undefined;
  let line = 1;
  function* drain(lookahead: number) {
    while (pending.length > lookahead) {
      if (delimiter === undefined) {
        const header = findHeader(pending.toString('utf8', 0, maxHeaderBytes), keyColumns);
        delimiter = header.delimiter;
        line = header.preamble.split('\n').length;
        pending = pending.subarray(Buffer.byteLength(header.preamble));
      }
      const blank = pending.findIndex((byte) => byte !== 0x0a && byte !== 0x0d);
      const row =
        blank === 0 ? parseFirstRow(pending, delimiter) : { cells: [], size: blank < 0 ? pending.length : blank };
      yield { ...row, line };
      line += pending.toString('latin1', 0, row.size).split('\n').length - 1;
      pending = pending.subarray(row.size);
    }
  }
  for await (const piece of text) {
    pending = Buffer.concat([pending, Buffer.from(piece)]);
    yield* drain(2 * maxRowSize);
  }
  yield* drain(0);
}

/** The filled cells of a row by column. Jira repeats a column for each comment, label and component. */
type Fields = Map<string, string[]>;

function toFields(columns: readonly string[], cells: readonly string[]): Fields {
  const fields: Fields = new Map();
  for (const [index, name] of columns.entries()) {
    const value = cells[index]?.trim();
    if (value) fields.set(name, [...(fields.get(name) ?? []), value]);
  }
  return fields;
}

const findValues = (fields: Fields, names: readonly string[]): string[] =>
  names.map((name) => fields.get(name)).find(Boolean) ?? [];

interface Export {
  path: string;
  tracker: string;
  dateOrder: DateOrder | undefined;
  /** How many rows have had each key and time. */
  versions: Map<string, number>;
}

function buildTicket({ path, tracker, dateOrder, versions }: Export, id: string, fields: Fields): ParsedDocument {
  const { id: _keys, title, ...metadataColumns } = ticketColumns;
  const metadata = Object.entries(metadataColumns).map(([name, names]) => [name, findValues(fields, names).join(', ')]);
  const updated = normalizeTime(findValues(fields, ticketColumns.updated)[0] ?? '', dateOrder);
  const lines = [...fields]
    .filter(([name]) => !ignoredColumns.test(name))
    .flatMap(([name, values]) =>
      values.map((value) => {
        // Jira comments have the form "date;account ID;text".
        const own = name === 'comment' ? value.replace(/^\d[^;\n]{5,30};[^;\s]{1,128};/, '') : value;
        const text = tracker === 'jira' && jiraMarkupColumns.test(name) ? own.replace(jiraCodeOrStruck, '$1') : own;
        return `${name}: ${redactJson({ [name]: text })[name]}`;
      }),
    );
  // Rows with one key and time are not versions of each other. Some exports have a row for each comment.
  const version = `${id}\0${updated}`;
  const count = (versions.get(version) ?? 0) + 1;
  versions.set(version, count);
  return {
    kind: 'document',
    path: `${path}#${id}`,
    ticketKey: count === 1 ? id : `${id}~${count}`,
    title: [id, ...findValues(fields, title)].join(': '),
    type: 'ticket',
    source: tracker,
    metadata: { id, ...Object.fromEntries(metadata), updated },
    sections: [{ title: '', text: lines.join('\n') }],
  };
}

/**
 * Parses a ServiceNow, Jira or other CSV export into one document per row. Broken rows are reported by line.
 *
 * @param keyColumn - The column with the tickets' keys, if it has none of the usual names.
 * @throws MendgateError `InvalidInput` if no header with a key column is found.
 */
export async function* parseTickets(
  path: string,
  text: AsyncIterable<string>,
  keyColumn?: string,
): AsyncGenerator<ParseResult> {
  const keyColumns = keyColumn === undefined ? ticketColumns.id : [normalizeColumn(keyColumn)];
  const rows = readRows(text, keyColumns);
  const [header, ...sample] = await takeRows(rows);
  if (header === undefined) return;
  if (header.cells === undefined) throw invalidFile('The header row is not valid CSV', 'Check its quotes.');
  const columns = header.cells.map(normalizeColumn);
  const width = columns.findLastIndex(Boolean) + 1;
  const times = sample.flatMap(({ cells = [] }) =>
    [ticketColumns.updated, ticketColumns.created].flatMap((names) => findValues(toFields(columns, cells), names)),
  );
  const file: Export = { path, tracker: detectTracker(columns), dateOrder: findDateOrder(times), versions: new Map() };
  let brokenRows = 0;
  for (const part of [sample, rows])
    for await (const { cells, line } of part) {
      // Reports repeat the header on each page.
      if (cells?.every((cell, index) => cell.trim() === '' || cell === header.cells?.[index])) continue;
      const fields = toFields(columns, cells ?? []);
      // Data frames write whole numbers with a decimal point.
      const id = findValues(fields, keyColumns)[0]
        ?.normalize('NFKC')
        .replace(/^(\d+)\.0$/, '$1');
      const isComplete = cells !== undefined && cells.length >= width && !cells.slice(columns.length).some(Boolean);
      if (isComplete && id !== undefined) {
        yield buildTicket(file, id, fields);
        continue;
      }
      if (++brokenRows > maxBrokenRows)
        throw invalidFile(
          `Reading stopped at line ${line} after ${maxBrokenRows} broken rows`,
          'Export the file again.',
        );
      const shape = cells
        ? `has ${cells.length} columns instead of ${width}`
        : 'has an unclosed quote or exceeds 1 MiB';
      const problem = isComplete ? 'has no key' : shape;
      yield { kind: 'error', path, message: `The row at line ${line} ${problem}. Correct it and add the file again.` };
    }
}

/** Reads the first rows, and leaves the iterator open. */
async function takeRows<T extends Row>(rows: AsyncIterator<T>): Promise<T[]> {
  const taken: T[] = [];
  for (let size = 0; taken.length < sampleRows && size < 4 * maxRowSize;) {
    const next = await rows.next();
    if (next.done) break;
    taken.push(next.value);
    size += next.value.size;
  }
  return taken;
}
