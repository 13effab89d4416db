import type { Observation } from '../../../contracts/llm/investigation.ts';
import { addPeriod } from '../../../text/text.ts';
import { sanitizeReply } from './validate.ts';

const maxNotes = 3;

/** Tells a user what a model asked for and could not read, unless a later attempt succeeded. */
export function describeGaps(observations: readonly Observation[]): string[] {
  const latest = new Map(observations.map(({ from, gap }) => [from, gap]));
  const failed = [...latest].flatMap(([from, gap]) => (gap === undefined ? [] : { from, gap }));
  const notes = [...Map.groupBy(failed, ({ gap }) => gap)].map(([gap, [first]]) =>
    sanitizeReply(addPeriod(`The LLM could not read ${first?.from}: ${gap}`)),
  );
  const omitted = notes.length - maxNotes;
  return omitted > 1 ? [...notes.slice(0, maxNotes), `${omitted} more reads of the LLM failed. See its steps.`] : notes;
}
