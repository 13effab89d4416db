// Makes the untrusted text of a page safe to store in a runbook.

import { sanitizeText, truncateText } from '../../text/text.ts';
import { redactText } from '../platform/common/redaction.ts';

const maxTextLength = 3800;

/** Cleans untrusted text and keeps it from being read as an expression. */
export const toLiteral = (text: string): string =>
  truncateText(redactText(sanitizeText(text)).replaceAll('${{', '$ {{'), maxTextLength);

/** Whether `toLiteral` changes a command or may have changed it, so that it is no longer the one on the page. */
export const isAltered = (code: string): boolean =>
  toLiteral(code) !== code || /REDACTED|\$ \{\{/i.test(code) || code.length >= maxTextLength - 1;
