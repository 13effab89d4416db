// SQL parsers refuse the truncated statements that servers report, so this file has its own tokenizer.

import type { DatabaseIdentity } from '../../contracts/diagnosis/databases.ts';
import { compileTrustedPattern } from '../../text/text.ts';

const word = String.raw`[A-Za-z_\x80-\uffff][\w\x80-\uffff]*`;
const quoted = (mark: string) => `${mark}(?:[^${mark}]|${mark}${mark})*${mark}?`;

/** A string or comment without an end extends to the end of the text. */
function buildTokenizer(lineComment: string, strings: string, quotedName: string): RegExp {
  const comment = String.raw`${lineComment}|/\*.*?(?:\*/|$)`;
  const dollarQuoted = String.raw`(?<tag>\$(?:${word})?\$).*?(?:\k<tag>|$)`;
  const number = String.raw`\.?\d(?:[eE][+-]\d|[\w.])*`;
  const other = String.raw`${quotedName}|${word}[\w$\x80-\uffff]*|\$\d+|.`;
  return compileTrustedPattern(
    `(?<comment>${comment})|(?<text>${strings})|(?<value>${dollarQuoted}|${number})|${other}`,
    'gs',
  );
}

/** @see "Lexical Structure" in the PostgreSQL manual, and "Language Structure" in that of MySQL. */
const tokenizers = {
  postgres: buildTokenizer(String.raw`--[^\n\r]*`, quoted("'"), quoted('"')),
  mysql: buildTokenizer(String.raw`(?:#|--(?=[\0- ]))[^\n]*`, `${quoted("'")}|${quoted('"')}`, quoted('`')),
};

/**
 * Replaces a statement's strings and numbers with `?`, and removes its comments. The statement may be truncated.
 * If the end of a token depends on the server's settings or version, the rest is left out.
 */
export function maskLiterals(statement: string, engine: DatabaseIdentity['engine']): string {
  let masked = '';
  for (const { 0: token, groups: { comment, text, value } = {} } of statement.matchAll(tokenizers[engine])) {
    masked += comment ? ' ' : text || value ? '?' : token;
    // A backslash may escape a quote, comments may nest, and MySQL may execute a comment that has strings in it.
    // Only its newer versions have dollar quotes.
    const isUnclear = engine === 'mysql' && value?.startsWith('$');
    if (isUnclear || /\\['"]/.test(text ?? '') || /^\/\*(?:.*\/\*|(?:M?!|\+).*['"`])/s.test(comment ?? '')) {
      masked += ' …';
      break;
    }
  }
  return masked.replace(/\s+/g, ' ').trim();
}
