import { MendgateError } from '../../../contracts/common/errors.ts';
import type { LogSearch, LogSearchResult } from '../../../core/platform/ports/evidence-sources.ts';
import { compileTrustedPattern } from '../../../text/text.ts';
import { toPodPattern } from '../pod-names.ts';
import type { Field, FieldRole, Layout } from './fields.ts';
import type { LogStoreOptions } from './options.ts';

/** Each word costs a scan of the field's terms. */
const maxWords = 3;

const quote = (value: string): string => `"${value.replace(/["\\]/g, '\\$&')}"`;
const joinAny = (clauses: readonly string[]): string =>
  clauses.length === 1 ? String(clauses[0]) : `(${clauses.join(' OR ')})`;

/**
 * Builds Lucene queries that a line must all match. On text fields they match too much, so check the results with
 * `isMatch`.
 *
 * @throws MendgateError `Unprocessable` if the indices lack a field that the search needs.
 */
export function buildClauses(search: LogSearch, layout: Layout, { filter }: LogStoreOptions): string[] {
  const { workload, contains, query } = search;
  const matchName = (role: FieldRole, value: string, exact = quote(value)) =>
    joinAny(requireFields(layout, role).flatMap((field) => matchField(field, exact, quote(value))));
  return [
    ...(['namespace', 'pod', 'container'] as const).map((role) => search[role] && matchName(role, search[role])),
    workload && matchName('pod', workload, `/${toPodPattern(workload)}/`),
    contains && joinAny(requireFields(layout, 'message').map(({ name }) => `${name}:${toWordPatterns(contains)}`)),
    ...[filter, query].map((text) => text && `(${text})`),
  ].flatMap((clause) => clause || []);
}

/** Returns the fields of a role. Without any, a search would find nothing and look like a pod that logged nothing. */
export function requireFields(layout: Layout, role: FieldRole): Field[] {
  if (layout[role].length > 0) return layout[role];
  throw new MendgateError(
    'Unprocessable',
    `the indices have no known ${role} field`,
    `Check the source's index, or set its ${role}Field.`,
  );
}

/** A phrase also matches longer names, as `shop` does `shop-staging`, so it is used only where there is no keyword. */
function matchField({ name, isKeyword, isText, hasKeyword }: Field, exact: string, phrase: string): string[] {
  const onText = hasKeyword ? `(${name}:${phrase} AND NOT _exists_:${name}.keyword)` : `${name}:${phrase}`;
  return [
    ...new Set([isKeyword && `${name}:${exact}`, hasKeyword && `${name}.keyword:${exact}`, isText && onText]),
  ].flatMap((clause) => clause || []);
}

/** An analyzer keeps `java.net.SocketTimeoutException` as one term, so a phrase would not find a part of it. */
function toWordPatterns(text: string): string {
  const words = [...new Set(text.match(/[a-z0-9]{2,}/gi))].sort((a, b) => b.length - a.length).slice(0, maxWords);
  return words.length === 0 ? quote(text) : `(${words.map((word) => `*${word}*`).join(' AND ')})`;
}

/** Whether a line is one that the search asks for, apart from its native query. */
export function isMatch(line: LogSearchResult['lines'][number], search: LogSearch): boolean {
  const { workload, contains, range } = search;
  return (
    line.at >= range.from &&
    line.at <= range.to &&
    (['namespace', 'pod', 'container'] as const).every((role) => !search[role] || line[role] === search[role]) &&
    (!workload || compileTrustedPattern(`^${toPodPattern(workload)}$`).test(line.pod ?? '')) &&
    (!contains || line.text.toLowerCase().includes(contains.toLowerCase()))
  );
}

/** Links to a search in Discover. Its state is in Rison, in which `!` escapes itself and the quote. */
export function buildLink({ uiUrl, dataView }: LogStoreOptions, clauses: readonly string[], { range }: LogSearch) {
  if (uiUrl === undefined) return undefined;
  const encode = (text: string) => `'${encodeURIComponent(text.replace(/[!']/g, '!$&'))}'`;
  const time = `(time:(from:${encode(range.from)},to:${encode(range.to)}))`;
  const index = dataView === undefined ? '' : `index:${encode(dataView)},`;
  const state = `(${index}query:(language:lucene,query:${encode(clauses.join(' AND '))}))`;
  return `${uiUrl.replace(/\/+$/, '')}/app/discover#/?_g=${time}&_a=${state}`;
}
