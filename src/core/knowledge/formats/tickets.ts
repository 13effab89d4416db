import { CsvError, parse } from 'csv-parse/sync';
import * as z from 'zod';
import { redactJson } from '../../platform/common/redaction.ts';
import { mib } from './bytes.ts';
import { invalidFile, type ParsedDocument, type ParseResult } from './document.ts';

const maxRowSize = mib;
const maxBrokenRows = 1000;

// Normalized column names in order of preference. ServiceNow exports either field names or labels.
const idColumns = ['issue key', 'work item key', 'number', 'key', 'ticket id', 'incident id', 'id'];
const titleColumns = ['summary', 'short description', 'title', 'subject'];
const metadataColumns = {
  status: ['status', 'state', 'incident state'],
  priority: ['priority', 'severity'],
  service: ['cmdb ci', 'configuration item', 'business service', 'service', 'component/s', 'components'],
  category: ['category', 'issue type', 'work type'],
  team: ['assignment group', 'team'],
  labels: ['labels'],
  created: ['created', 'opened at', 'opened', 'sys created on'],
  resolved: ['resolved', 'resolved at', 'closed at', 'closed'],
};
/** Bookkeeping columns of an "all fields" export, which would dilute search results. */
const ignoredColumns =
  /^(sys |project |watchers|votes|rank|attachment|last viewed|status category|work ratio)|^(issue|assignee|reporter|creator|parent) id$/;

const normalizeColumn = (name: string): string =>
  name
    .trim()
    .toLowerCase()
    .replace(/^custom field \((.*)\)$/, '$1')
    .replace(/^(inc|u)_/, '')
    .replaceAll('_', ' ');

/** Describes a row of a ticket export as a JSON Schema, with the columns that the parser recognizes. */
export function buildTicketJsonSchema() {
  const fields = Object.entries({ id: idColumns, title: titleColumns, ...metadataColumns });
  const columns = fields.flatMap(([field, names]) =>
    names.map((name) => [name, z.string().optional().describe(`Sets \`${field}\`.`)] as const),
  );
  const description = [
    'Column names are compared in lower case, with spaces for underscores, and without `inc_`, `u_` or `Custom field (...)`.',
    'If several columns set a field, the first one listed here that has a value is used. Other columns are allowed.',
  ].join(' ');
  const row = z.object(Object.fromEntries(columns)).catchall(z.string());
  return z.toJSONSchema(row.meta({ title: 'A row of a CSV ticket export', description }));
}

function detectDelimiter(text: string): string {
  const [line = ''] = text.trimStart().split(/[\r\n]/, 1);
  return [',', ';', '\t', '|'].reduce((best, next) =>
    line.split(next).length > line.split(best).length ? next : best,
  );
}

/** Whether text starts with the header row of a ticket export. */
export function hasTicketHeader(text: string): boolean {
  const [line = ''] = text.replaceAll('"', '').split('\n', 1);
  const columns = line.split(detectDelimiter(line)).map(normalizeColumn);
  return [idColumns, titleColumns].every((names) => names.some((name) => columns.includes(name)));
}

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

/** Parses one row at a time, so that an unclosed quote loses one line instead of all the rows after it. */
async function* readRows(text: AsyncIterable<string>): AsyncGenerator<Row & { line: number }> {
  let pending = Buffer.alloc(0);
  let delimiter: string | undefined;
  let line = 1;
  function* drain(lookahead: number) {
    while (pending.length > lookahead) {
      delimiter ??= detectDelimiter(pending.toString('utf8', 0, 8192));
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

function detectSource(columns: readonly string[]): string {
  if (columns.includes('issue key') || columns.includes('work item key')) return 'jira';
  return columns.includes('short description') ? 'servicenow' : 'csv';
}

function buildTicket(path: string, line: number, columns: readonly string[], cells: readonly string[]): ParsedDocument {
  // Jira repeats a column for each comment, label and component.
  const fields = Map.groupBy(
    cells
      .map((cell, index) => ({ name: columns[index] ?? '', value: cell.trim() }))
      .filter(({ value }) => value !== ''),
    ({ name }) => name,
  );
  const find = (names: readonly string[]): string[] =>
    names
      .map((name) => fields.get(name))
      .find(Boolean)
      ?.map(({ value }) => value) ?? [];
  const [id = `line-${line}`] = find(idColumns);
  const metadata = Object.entries(metadataColumns).map(([key, names]) => [key, find(names).join(', ')]);
  const lines = [...fields.values()]
    .flat()
    .filter(({ name }) => !ignoredColumns.test(name))
    .map(({ name, value }) => {
      // Jira comments have the form "date;account ID;text".
      const text = name === 'comment' ? value.replace(/^\d[^;\n]{5,30};[^;\s]{1,128};/, '') : value;
      return `${name}: ${redactJson({ [name]: text })[name]}`;
    });
  return {
    kind: 'document',
    path: `${path}#${id}`,
    title: [id, ...find(titleColumns)].join(': '),
    type: 'ticket',
    source: detectSource(columns),
    metadata: { id, ...Object.fromEntries(metadata) },
    sections: [{ title: '', text: lines.join('\n') }],
  };
}

/** Parses a ServiceNow, Jira or other CSV export into one document per row. Broken rows are reported by line. */
export async function* parseTickets(path: string, text: AsyncIterable<string>): AsyncGenerator<ParseResult> {
  let columns: string[] | undefined;
  let brokenRows = 0;
  for await (const { cells, line } of readRows(text)) {
    // Excel may write "sep=;" before the header.
    if (cells?.every((cell) => ['', 'sep='].includes(cell.trim()))) continue;
    if (columns === undefined) {
      if (cells === undefined) throw invalidFile('The header row is not valid CSV', 'Check its quotes.');
      columns = cells.map(normalizeColumn);
    } else if (cells && cells.length >= columns.length && !cells.slice(columns.length).some(Boolean)) {
      yield buildTicket(path, line, columns, cells);
    } else {
      if (++brokenRows > maxBrokenRows)
        throw invalidFile(
          `Reading stopped at line ${line} after ${maxBrokenRows} broken rows`,
          'Export the file again.',
        );
      const problem = cells
        ? `has ${cells.length} columns instead of ${columns.length}`
        : 'has an unclosed quote or exceeds 1 MiB';
      yield { kind: 'error', path, message: `The row at line ${line} ${problem}. Correct it and add the file again.` };
    }
  }
}
