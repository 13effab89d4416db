// Reads and writes matchers in Alertmanager's syntax, such as `{namespace="shop", severity=~"warning|info"}`.
// See https://prometheus.io/docs/alerting/latest/configuration/#matcher. Unlike there, `*` after `=` or `!=` is any text.
import type { AlertSelector, Matcher } from '../../contracts/alerts/suppression.ts';
import { MendgateError } from '../../contracts/common/errors.ts';

const maxTextLength = 12_000;

/** Editors and chat programs turn straight quotes into curly ones. */
const quoted = String.raw`"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|“[^”]*”`;
const plainName = String.raw`[^\s{}!=~,\\"'“”]+`;
const operator = '=~|!~|!=|=';
const nameAndOperator = new RegExp(`^(${quoted}|${plainName})[ \\t]*(${operator})[ \\t]*`);
const quotedValue = new RegExp(`^(?:${quoted})`, 's');
/** A value without quotes ends at a comma, a line break or the next matcher. */
const endOfPlainValue = new RegExp(`,|\\n|$|[ \\t](?=${plainName} ?(?:${operator}))`);
/** Other query languages separate their conditions with these. */
const foreignSeparator = new RegExp(`(?:;|&&?)(?=$|[\\w.-]+ ?(?:${operator}))`);
const separators = /^[\s,]*/;

const example = 'Write NAME=VALUE, with =, !=, =~ or !~, and separate matchers with commas. Quote a value with "".';

/**
 * Parses matchers, which commas, spaces or line breaks separate.
 *
 * @throws MendgateError `InvalidInput` if the text has no matchers or two readings. The hint then has both.
 */
export function parseSelector(text: string): AlertSelector {
  if (text.length > maxTextLength) refuse(`the matchers are longer than ${maxTextLength} characters`);
  const [, alertName, inBraces] = /^([\w:.-]*)\s*\{(.*)\}$/s.exec(text.trim()) ?? [];
  const matchers: Matcher[] = alertName ? [{ name: 'alertname', operator: '=', value: alertName }] : [];
  let rest = (inBraces ?? text).replace(separators, '');
  while (rest !== '') {
    const next = readMatcher(rest, matchers);
    matchers.push(next.matcher);
    rest = next.rest.replace(separators, '');
  }
  if (matchers.length === 0) refuse('there is no matcher');
  // Where it can, the result has the form that standing rules and their readers use.
  const isPlain = matchers.every(({ operator, value }) => operator === '=' && value !== '');
  return isPlain ? Object.fromEntries(matchers.map(({ name, value }) => [name, value])) : matchers.map(expandWildcards);
}

function readMatcher(text: string, earlier: readonly Matcher[]): { matcher: Matcher; rest: string } {
  const [head = '', name, operator] = nameAndOperator.exec(text) ?? [];
  if (name === undefined) return refuseFragment(text.split(/[,\n]/, 1)[0]?.trim() ?? '', earlier.at(-1));
  const tail = text.slice(head.length);
  const written = quotedValue.exec(tail)?.[0] ?? tail.slice(0, tail.search(endOfPlainValue));
  const rest = tail.slice(written.length);
  const matcher = { name: unquote(name), operator: operator as Matcher['operator'], value: unquote(written.trim()) };
  if (!quotedValue.test(written)) checkPlainValue(matcher, rest);
  const twin = earlier.find((other) => other.name === matcher.name && other.operator === '=' && operator === '=');
  if (twin)
    refuse(
      `no alert has two values of ${twin.name}`,
      `Write ${formatAlternatives(twin, [twin.value, matcher.value])} to match either.`,
    );
  return { matcher, rest };
}

function checkPlainValue(matcher: Matcher, rest: string): void {
  const { name, operator, value } = matcher;
  const text = `${name}${operator}${value}`;
  if (value === '') refuse(`${text} has no value`, `Write ${text}"" if you mean an empty or missing label.`);
  if (/^[=~'“]|["”]/.test(value) || (value.endsWith('}') && !value.includes('{'))) refuse(`cannot read ${text}`);
  if (!isRegex(matcher) && value.includes('|'))
    refuseReadings(text, formatMatcher(matcher), formatAlternatives(matcher, value.split('|')));
  const next = rest.split(/[,\n]/, 1)[0] ?? '';
  if (foreignSeparator.test(value))
    refuseReadings(
      text + next,
      formatMatcher({ ...matcher, value: value + next }),
      name + operator + value.replace(foreignSeparator, ',') + next,
    );
  if (/\s/.test(value) && next.trim() !== '')
    refuseReadings(
      text + next,
      formatMatcher({ ...matcher, value: value + next }),
      `${formatMatcher(matcher)},${next}`,
    );
}

/** Text without an operator may be the rest of the last value, or a second value. */
function refuseFragment(fragment: string, last: Matcher | undefined): never {
  if (last === undefined || isRegex(last) || /[{}!=~"]/.test(fragment)) return refuse(`cannot read ${fragment}`);
  return refuseReadings(
    `${last.name}${last.operator}${last.value},${fragment}`,
    formatMatcher({ ...last, value: `${last.value},${fragment}` }),
    formatAlternatives(last, [last.value, fragment]),
  );
}

const refuseReadings = (text: string, oneValue: string, other: string): never =>
  refuse(`${text} can be read in two ways`, `Write ${oneValue} if it is one value, and otherwise ${other}.`);

function refuse(message: string, hint = example): never {
  throw new MendgateError('InvalidInput', message, hint);
}

/** As in Alertmanager, a backslash before another character stands for itself. */
const unquote = (text: string): string =>
  quotedValue.test(text)
    ? text.slice(1, -1).replace(/\\(["'\\n])/g, (_, character) => (character === 'n' ? '\n' : character))
    : text;

/** Whether the value of a matcher is a regular expression. */
export const isRegex = ({ operator }: Matcher): boolean => operator.endsWith('~');

/** Whether a matcher selects the alerts that do not have its value. */
export const isNegated = ({ operator }: Matcher): boolean => operator.startsWith('!');

/** Escapes as Go's `regexp.QuoteMeta` does. Users read the result, and `RegExp.escape` would write `api-1` as `\x61pi\x2d1`. */
const escapeRegex = (text: string): string => text.replace(/[\\.+*?()|[\]{}^$]/g, '\\$&');
const wildcardsToRegex = (text: string): string => (text === '*' ? '.+' : text.split('*').map(escapeRegex).join('.*'));
const withRegex = (matcher: Matcher, value: string): Matcher => ({
  name: matcher.name,
  operator: isNegated(matcher) ? '!~' : '=~',
  value,
});

const hasAsterisk = (matcher: Matcher): boolean => !isRegex(matcher) && matcher.value.includes('*');

const expandWildcards = (matcher: Matcher): Matcher =>
  hasAsterisk(matcher) ? withRegex(matcher, wildcardsToRegex(matcher.value)) : matcher;

const formatAlternatives = (matcher: Matcher, values: readonly string[]): string =>
  formatMatcher(withRegex(matcher, values.map(wildcardsToRegex).join('|')));

const quote = (text: string): string =>
  /^[\p{L}\p{N}_.:/@*-]+$/u.test(text) ? text : `"${text.replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n')}"`;

const formatMatcher = ({ name, operator, value }: Matcher): string => `${quote(name)}${operator}${quote(value)}`;

/** Writes a selector as text that {@link parseSelector} reads with the same meaning. */
export function formatSelector(selector: AlertSelector): string {
  const matchers = Array.isArray(selector)
    ? selector.map((matcher) => (hasAsterisk(matcher) ? withRegex(matcher, escapeRegex(matcher.value)) : matcher))
    : Object.entries(selector).map(([name, value]): Matcher => ({ name, operator: '=', value }));
  return matchers.map(formatMatcher).join(', ');
}
