import { maskVariableWords } from '../../platform/common/variable-words.ts';
import type { LogEntry } from './entries.ts';

const maxChars = 400;
const maxWords = 12;
/** A status code after an HTTP method and URL, or after a label, in a line that is not in an access log format. */
const statusInText =
  /(?:\b(?:GET|HEAD|POST|PUT|PATCH|DELETE) \S{1,200}(?: ->| =>)? |\b(?:HTTP(?:\/[\d.]{1,3}| Error)?|[Ss]tatus(?:[ _]?[Cc]ode)?)[=: ]{1,2})([1-5]\d\d)(?![\w.])/;
/** A quoted value after `=` is usually the message itself, as in logfmt. */
const quotedValue = /(?<![=\w])(?:"[^"\s]{1,80}"|'[^'\s]{1,80}')/g;

/** Returns the HTTP status that a log entry reports, if any. */
export function findStatus({ request, texts: [text = ''] }: LogEntry): number | undefined {
  return request?.status ?? (Number(statusInText.exec(text.slice(0, maxChars))?.[1]) || undefined);
}

/**
 * Returns what all occurrences of a log message have in common, in any language: its first words without times,
 * numbers, IDs, addresses, query strings and quoted values, followed by the type of its exception and its HTTP status class, such as `5xx`.
 */
export function toLogTemplate(entry: LogEntry): string {
  const text = entry.request?.path.split('/', 3).join('/') ?? entry.texts[0] ?? entry.line;
  const status = findStatus(entry);
  // One handler logs the same first line for every kind of exception.
  const type = entry.exception?.split(/:? /, 1) ?? [];
  return [...listWords(text), ...type, ...(status ? [`${Math.floor(status / 100)}xx`] : [])].join(' ');
}

function listWords(text: string): string[] {
  const start = text.slice(0, maxChars);
  // The search for an email address reads each word again from every character, so it runs only if it can match.
  const message = start
    .replace(start.includes('@') ? /\?\S+|[\w.+-]{1,64}@[\w.-]+/g : /\?\S+/g, ' ')
    .replace(quotedValue, ' ');
  return (maskVariableWords(message).match(/\p{L}[\p{L}\p{M}_-]*/gu) ?? []).slice(0, maxWords);
}
