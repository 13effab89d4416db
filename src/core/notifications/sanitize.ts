// Every text of every email and channel message passes through one of these functions.

import { shortenAround } from '../../text/excerpt.ts';
import { sanitizeLine, truncateText } from '../../text/text.ts';
import type { Entry } from '../../views/decision/section.ts';
import { withholdData } from '../platform/common/disclosure/withhold.ts';
import { redactText } from '../platform/common/redaction.ts';

const maxShortLength = 400;
/** The length to which `sanitizeLong` and `sanitizeVerbatim` shorten a text. */
export const maxLongLength = 2000;

const redactLine = (text: string): string => redactText(sanitizeLine(text));

/** Like `sanitize`, for a warning or a line of an overview, which can have several sentences. */
const sanitizeLong = (text: string): string => defang(withholdData(shortenAround(redactLine(text), maxLongLength)));

/** Flattens, redacts and shortens text, withholds the data in it, and defangs URLs so that clients do not link them. */
export const sanitize = (text: string): string => shortenAround(sanitizeLong(text), maxShortLength);

/** Like `sanitizeLong`, but withholds nothing. It is for the change that is approved, and for what a user has written. */
export const sanitizeVerbatim = (text: string): string => defang(truncateText(redactLine(text), maxLongLength));

/** Sanitizes the lines of an entry. */
export const sanitizeLines = ({ lines, remark }: Pick<Entry, 'lines' | 'remark'>): string[] =>
  lines.map(remark ? sanitizeVerbatim : sanitizeLong);

function defang(text: string): string {
  return text
    .replace(/\b([a-z][a-z0-9+.-]*):\/\//gi, '$1[:]//')
    .replace(/\b(mailto):/gi, '$1[:]')
    .replace(/\b(www)\./gi, '$1[.]');
}
