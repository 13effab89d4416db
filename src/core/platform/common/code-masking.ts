// Masks program text. A type or a call can be between the name of a secret and its value, as in `getenv("PWD", "x")`.
import { createMasker, maskText } from './masking.ts';
import { hide } from './redaction.ts';

const secretName = /secret|credential|passw|_pass\b|pwd|token|(?:api|access|private|signing)[_-]?key|(?:en|de)crypt\(/i;
/** How many characters a name can be in front of its value. */
const maxDistance = 200;
/** A formatter can break a statement after `=`, `(`, the operator of a default, or the name of an environment variable. */
const statementEnd = /;|(?<![=(]|\?\?|\|\||[A-Z]["'],)\n/;

const sourceLiteral = /(["'`])((?:\\.|(?!\1)[^\\\n])*)\1/g;
/** In SQL, the other quotes enclose names. */
const sqlLiteral = /(')([^'\n]*)'/g;
/** A short word, a sentence, the name of a variable, or a relative import. */
const harmlessLiteral = /^.{0,5}$|\s|^[A-Z]+(?:_[A-Z]+)+$|^\.\.?\//;

/** Masks the strings that follow the name of a secret in the same statement. */
const maskNamedLiterals = (code: string, literals: RegExp): string =>
  code.replace(literals, (literal, quote: string, value: string, start: number) => {
    if (harmlessLiteral.test(value)) return literal;
    const before = code.slice(Math.max(0, start - maxDistance), start).split(statementEnd);
    return secretName.test(before.at(-1) ?? '') ? `${quote}${hide(value)}${quote}` : literal;
  });

/** The lines after a key of several lines must keep their numbers, by which stack traces name them. */
const hideKeepingLines = (secret: string): string => `${hide(secret)}${secret.replace(/[^\n]/g, '')}`;

/** Masks source code as a log is masked, and also the strings after the name of a secret. It keeps all lines. */
export const maskSourceCode = (code: string): string =>
  createMasker(hideKeepingLines).text(maskNamedLiterals(code, sourceLiteral));

/** Masks the definition of a database's function, trigger, view or job in the same way. */
export const maskDefinition = (sql: string): string => maskText(maskNamedLiterals(sql, sqlLiteral));
