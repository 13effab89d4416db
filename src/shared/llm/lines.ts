// Evidence reaches a model as plain text. Mendgate writes the start of every line, so no content can pose as a heading or as another line.
import type { Observation } from '../../contracts/llm/investigation.ts';
import { sanitizeLine, sanitizeText } from '../../text/text.ts';

/** Starts a heading. The source of the lines below it follows. */
export const headingMarks = { cluster: '# ', context: '## ', notice: '### ' } as const;
/** Takes the place of an ID in a notice, which cannot be cited. */
const noticeMark = '-';

/** Counts like the columns of a spreadsheet: A to Z, then AA. */
const toLetters = (count: number): string =>
  count > 0 ? toLetters(Math.floor((count - 1) / 26)) + String.fromCharCode(65 + ((count - 1) % 26)) : '';

/** Lists the lines of an observation with their IDs. The second line of `o3` is `C2`. */
export function listLines({ id, text }: Pick<Observation, 'id' | 'text'>): { id: string; text: string }[] {
  const letters = toLetters(Number(id.slice(1)));
  return sanitizeText(text)
    .split(/[\n\u2028\u2029]/)
    .map((line, index) => ({ id: `${letters}${index + 1}`, text: line }));
}

/** Formats an observation as a model sees it. */
export function formatForModel(observation: Observation): string {
  const { type, from } = observation;
  const lines = listLines(observation).map(({ id, text }) => `${type === 'notice' ? noticeMark : id} ${text}`);
  return [headingMarks[type] + sanitizeLine(from), ...lines].join('\n');
}
