import type { Quotation } from '../../../contracts/diagnosis/evidence.ts';
import { maxQuoteLength, type Observation, type Statement } from '../../../contracts/llm/investigation.ts';
import { listLines } from '../../../shared/llm/lines.ts';
import { normalizeQuote } from '../../../shared/llm/quotes.ts';
import { selectPassage } from '../../../text/excerpt.ts';
import { deriveId } from '../../platform/store/hash.ts';

/** A shorter part of a line would match almost any observation. */
const minQuoteLength = 8;

/**
 * Quotes the line that a model cites, or the part of a long one that its statement is about. If there is no such line, the
 * result names no observation, and fails {@link checkQuote}.
 */
export function quoteLine(
  id: string,
  statement: string,
  observations: readonly Observation[],
): Omit<Statement, 'text'> {
  const terms = statement.match(/[\p{L}\d_-]{5,}/gu) ?? [];
  const [wanted] = /^[A-Z]+\d+/.exec(id.trim().toUpperCase()) ?? [];
  for (const observation of observations) {
    const line = listLines(observation).find((item) => item.id === wanted);
    const quote = line && selectPassage(line.text.trim(), maxQuoteLength, terms);
    if (quote) return { observation: observation.id, quote };
  }
  return { observation: '', quote: 'none' };
}

/** Returns why a statement is not supported by a literal quote from an observation, if it is not. `index` is from 0. */
export function checkQuote(
  statement: Statement,
  index: number,
  observations: readonly Observation[],
): string | undefined {
  const cited = observations.find(({ id, type }) => id === statement.observation && type !== 'notice');
  if (cited === undefined) return `statement ${index + 1} cites evidence that does not exist`;
  const quote = normalizeQuote(statement.quote);
  const isWholeLine = quote !== '' && listLines(cited).some(({ text }) => normalizeQuote(text) === quote);
  if (isWholeLine) return undefined;
  if (quote.length < minQuoteLength) return `the quote of statement ${index + 1} is too short`;
  if (normalizeQuote(cited.text).includes(quote)) return undefined;
  return `the quote of statement ${index + 1} does not occur in ${cited.id} (${cited.from})`;
}

/** Identifies an observation by its content, so that a link finds it in any conversation and shows what was checked. */
export const digestObservation = ({ from, text }: Pick<Observation, 'from' | 'text'>): string => deriveId(from, text);

/** Links a checked quote to its observation. */
export const toQuotation = (observation: Pick<Observation, 'from' | 'text'>, quote: string): Quotation => ({
  observation: digestObservation(observation),
  quote,
});
