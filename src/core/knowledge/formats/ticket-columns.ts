import * as z from 'zod';
import { invalidFile } from './document.ts';

// Normalized column names in order of preference. ServiceNow exports either field names or labels.
const jiraKeyColumns = [
  ...['issue key', 'work item key', 'vorgangsschlüssel', 'clé de ticket', 'clé du ticket', 'clave de incidencia'],
  ...['chave do item', 'chave da item', 'chiave ticket', 'issuecode', 'klucz zgłoszenia', 'ключ задачи'],
  ...['ключ проблемы', '課題キー', '问题关键字', '이슈 키'],
];
const serviceNowTitleColumns = [
  ...['short description', 'kurzbeschreibung', 'brève description', 'description brève', 'descripción breve'],
  ...['descrição resumida', 'breve descrizione', 'korte omschrijving', 'краткое описание', '簡単な説明', '简短描述'],
];

/** The columns that set each field of a ticket. */
export const ticketColumns = {
  id: [
    ...jiraKeyColumns,
    ...['number', 'key', 'ticket id', 'ticket number', 'ticket no', 'ticket #', 'incident id', 'incident number'],
    ...['case number', 'issue id', 'work item id', 'nummer', 'ticketnummer', 'schlüssel', 'numéro', 'clé', 'número'],
    ...['clave', 'chave', 'numero', 'chiave', 'sleutel', 'numer', 'klucz', 'номер', 'ключ', '番号', 'キー', '编号'],
    ...['번호', 'id'],
  ],
  title: [
    'summary',
    ...serviceNowTitleColumns,
    ...['title', 'subject', 'zusammenfassung', 'titel', 'betreff', 'résumé', 'titre', 'sujet', 'resumen', 'título'],
    ...['asunto', 'resumo', 'assunto', 'riepilogo', 'titolo', 'oggetto', 'samenvatting', 'onderwerp', 'podsumowanie'],
    ...['temat', 'тема', '要約', '件名', '概要', '标题', '요약'],
  ],
  updated: [
    ...['updated', 'sys updated on', 'updated at', 'updated on', 'updated at (utc)', 'last updated', 'last modified'],
    ...['modified', 'changed date', 'aktualisiert', 'geändert', 'mise à jour', 'mis à jour', 'actualizada'],
    ...['actualizado', 'atualizado', 'aggiornato', 'bijgewerkt', 'zaktualizowano', 'обновлено', '更新日', '更新日時'],
    ...['已更新', '更新时间'],
  ],
  created: [
    ...['created', 'opened at', 'opened', 'sys created on', 'created at', 'created on', 'created at (utc)'],
    ...[
      'created date',
      'erstellt',
      'geöffnet',
      'création',
      'creada',
      'creado',
      'criado',
      'creato',
      'создано',
      '作成日',
    ],
  ],
  resolved: ['resolved', 'resolved at', 'closed at', 'closed'],
  status: ['status', 'state', 'incident state', 'état', 'estado', 'stato', 'статус', 'ステータス', '状态'],
  priority: ['priority', 'severity', 'priorität', 'priorité', 'prioridad', 'prioridade', 'priorità', 'приоритет'],
  service: ['cmdb ci', 'configuration item', 'business service', 'service', 'component/s', 'components'],
  category: ['category', 'issue type', 'work type'],
  team: ['assignment group', 'team'],
  labels: ['labels'],
};

/** Returns the form in which column names are compared. */
export const normalizeColumn = (name: string): string =>
  name
    .normalize('NFKC')
    .trim()
    .toLowerCase()
    .replace(/^custom field \((.*)\)$/, '$1')
    .replace(/^(inc|u)_/, '')
    .replace(/[_\s]+/g, ' ')
    .replace(/ ?[.:*]$/, '');

/** Describes a row of a ticket export as a JSON Schema, with the columns that the parser recognizes. */
export function buildTicketJsonSchema() {
  const columns = Object.entries(ticketColumns).flatMap(([field, names]) =>
    names.map((name) => [name, z.string().optional().describe(`Sets \`${field}\`.`)] as const),
  );
  const description = [
    'Column names are compared in lower case, with spaces for underscores, and without `inc_`, `u_` or `Custom field (...)`.',
    'If several columns set a field, the first one listed here that has a value is used. Other columns are allowed.',
  ].join(' ');
  const row = z.object(Object.fromEntries(columns)).catchall(z.string());
  return z.toJSONSchema(row.meta({ title: 'A row of a CSV ticket export', description }));
}

/** Names the tracker whose exports have these columns. */
export function detectTracker(columns: readonly string[]): string {
  if (jiraKeyColumns.some((name) => columns.includes(name))) return 'jira';
  return serviceNowTitleColumns.some((name) => columns.includes(name)) ? 'servicenow' : 'csv';
}

/** A line that may be the header of an export. */
interface Header {
  /** The text before the line. */
  preamble: string;
  delimiter: string;
  cells: string[];
}

/** Reports have a title and a description of their filters above the header. */
const maxPreambleLines = 30;

/** Lists the first lines, each with the delimiter that splits it most often. */
function listHeaders(text: string): Header[] {
  const lines = [...text.matchAll(/[^\r\n]+/g).take(maxPreambleLines)];
  return lines.map(({ 0: line, index }) => {
    const unquoted = line.replace(/"[^"]*"/g, '');
    const delimiter = [',', ';', '\t', '|'].reduce((best, next) =>
      unquoted.split(next).length > unquoted.split(best).length ? next : best,
    );
    const cells = line.replaceAll('"', '').split(delimiter);
    return { preamble: text.slice(0, index), delimiter, cells: cells.filter((cell) => cell.trim() !== '') };
  });
}

const hasColumn = ({ cells }: Header, names: readonly string[]): boolean =>
  cells.some((cell) => names.includes(normalizeColumn(cell)));

/** Whether text starts with the header row of a ticket export. */
export const hasTicketHeader = (text: string): boolean =>
  listHeaders(text)
    .slice(0, 1)
    .some((header) => hasColumn(header, ticketColumns.id) && hasColumn(header, ticketColumns.title));

/**
 * Finds the header near the start of an export: the first line with a key and a title, or else the widest with a key.
 *
 * @throws MendgateError `InvalidInput` if no line has one of `keyColumns`.
 */
export function findHeader(text: string, keyColumns: readonly string[]): Header {
  const lines = listHeaders(text);
  const byWidth = lines.toSorted((a, b) => b.cells.length - a.cells.length);
  const header =
    lines.find((line) => hasColumn(line, keyColumns) && hasColumn(line, ticketColumns.title)) ??
    byWidth.find((line) => hasColumn(line, keyColumns));
  if (header !== undefined) return header;
  if (byWidth[0] === undefined) throw invalidFile('The file has no rows', 'Check that it is not empty.');
  throw invalidFile(
    "No column with the tickets' keys was found, so nothing was added",
    `Name it as the key column (--key-column), or use --parser text for another table. The columns are: ${byWidth[0].cells.join(', ')}`,
  );
}
