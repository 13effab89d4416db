import { parseJson } from '../../../contracts/common/json.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import { WrittenAnswer } from '../../../contracts/llm/answer.ts';
import { Observation } from '../../../contracts/llm/investigation.ts';
import type { ChatMessage } from '../../../core/platform/ports/llm.ts';
import { headingMarks } from '../../../shared/llm/lines.ts';

/** When the outage is started for a recording. */
export const recordingStart: Instant = '2026-11-02T14:00:00.000Z';

/** What a model replied during one investigation. */
export interface Recording {
  model: string;
  /** The replies as the model wrote them. The last one has the answer. */
  replies: { text: string; calls: { name: string; input: unknown }[] }[];
  /** The lines that the answer cites. */
  sources: Source[];
}

/** A cited line, and the observation that it came from. `turn` is the number of replies before the model was shown it. */
export interface Source {
  line: string;
  quote: string;
  type: string;
  from: string;
  turn: number;
}

/** An observation as a model reads it. The ID of a line is `id` followed by its number. A notice has an empty `id`. */
export type ShownObservation = Pick<Observation, 'id' | 'type' | 'from' | 'text'>;

/** Lists the observations in the tool results and the text of a message. */
export function readObservations({ text, results = [] }: Pick<ChatMessage, 'text' | 'results'>): ShownObservation[] {
  const sections = [...results.map((result) => result.text), text].join('\n').split(/\n(?=#)/);
  return sections.flatMap((section) => {
    const [heading = '', ...rest] = section.split('\n');
    const type = Observation.shape.type.options.find((option) => heading.startsWith(headingMarks[option]));
    if (type === undefined) return [];
    const lines = rest.map((line) => /^(?:([A-Z]+)\d+|-)(?: |$)(.*)/.exec(line)).filter((match) => match !== null);
    const from = heading.slice(headingMarks[type].length);
    return { id: lines[0]?.[1] ?? '', type, from, text: lines.map(([, , content]) => content).join('\n') };
  });
}

/** Lists the lines of some observations that can be cited. */
export const listShownLines = (observations: readonly ShownObservation[]): Omit<Source, 'turn'>[] =>
  observations.flatMap(({ id, type, from, text }) =>
    id === '' ? [] : text.split('\n').map((quote, index) => ({ line: `${id}${index + 1}`, quote, type, from })),
  );

/** Makes a recording of a conversation with native tool calls, whose last message is the model's answer. */
export function toRecording(model: string, messages: readonly ChatMessage[]): Recording {
  const { user = [], assistant = [] } = Object.groupBy(messages, ({ role }) => role);
  const replies = assistant.map(({ text, calls = [] }) => ({
    text,
    calls: calls.map(({ name, input }) => ({ name, input: parseJson(input) })),
  }));
  const shown = user.flatMap((message, turn) =>
    listShownLines(readObservations(message)).map((item) => ({ ...item, turn })),
  );
  const { statements } = WrittenAnswer.parse(replies.at(-1)?.calls.at(-1)?.input);
  return { model, replies, sources: statements.flatMap(({ line }) => shown.filter((item) => item.line === line)) };
}
