import type { ConversationEntry } from '../../../contracts/llm/conversation.ts';
import type { Observation } from '../../../contracts/llm/investigation.ts';
import { listLines } from '../../../shared/llm/lines.ts';
import { selectEntries } from './conversation.ts';
import { digestObservation } from './quotations.ts';
import { toObservations } from './run-calls.ts';

type Result = Omit<Observation, 'id'>;

/** What a message adds to the evidence that a model has. */
interface News {
  results: Result[];
  /** The IDs of the observations of earlier messages that are still true. */
  unchanged: string[];
}

/** Leaves out of the present evidence what the previous message had too, and names the lines that it no longer has. */
export function selectNews(present: readonly Result[], entries: readonly ConversationEntry[]): News {
  const messages = selectEntries(entries, 'message');
  const previous = messages.at(-1);
  const known = messages
    .flatMap(({ observations }) => observations)
    .filter((item) => previous?.observations.includes(item) || previous?.unchanged?.includes(item.id));
  // The stored observations are redacted, so they are compared with the present ones in that form.
  const digests = toObservations(present, []).map(digestObservation);
  const { unchanged = [], outdated = [] } = Object.groupBy(known, (item) =>
    digests.includes(digestObservation(item)) ? 'unchanged' : 'outdated',
  );
  const kept = unchanged.map(digestObservation);
  const added = present.filter((_, index) => !kept.includes(digests[index] ?? ''));
  const ranges = outdated.filter(({ type }) => type !== 'notice').map(formatLineRange);
  const notice: Result = {
    type: 'notice',
    from: 'outdated',
    text: `These lines are now history: ${ranges.join(', ')}`,
  };
  return { results: ranges.length > 0 ? [notice, ...added] : added, unchanged: unchanged.map(({ id }) => id) };
}

function formatLineRange(observation: Observation): string {
  const [first, ...rest] = listLines(observation).map(({ id }) => id);
  return [first, ...rest.slice(-1)].join('-');
}
