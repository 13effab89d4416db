import { sanitizeLine, truncateText } from '../../text/text.ts';
import { redactText } from '../platform/common/redaction.ts';

/** The length at which `sanitizeLong` cuts a text. */
export const maxLongLength = 2000;

/** Like `sanitize`, for a warning or a line of an overview, which can have several sentences. */
export const sanitizeLong = (text: string): string =>
  defang(truncateText(redactText(sanitizeLine(text)), maxLongLength));

/** Flattens, redacts and truncates text, and defangs URLs so that email clients do not link them. */
export const sanitize = (text: string): string => defang(truncateText(redactText(sanitizeLine(text)), 400));

function defang(text: string): string {
  return text
    .replace(/\b([a-z][a-z0-9+.-]*):\/\//gi, '$1[:]//')
    .replace(/\b(mailto):/gi, '$1[:]')
    .replace(/\b(www)\./gi, '$1[.]');
}
