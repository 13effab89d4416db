import * as z from 'zod';
import { parseJson, tryParseJson } from '../../../contracts/common/json.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import { AgentAnswer, Observation } from '../../../contracts/llm/investigation.ts';
import type { ChatMessage } from '../../../core/platform/ports/llm.ts';

/** When the outage is started for a recording. */
export const recordingStart: Instant = '2026-11-02T14:00:00.000Z';

/** What a model replied during one investigation. */
export interface Recording {
  model: string;
  /** The replies as the model wrote them. The last one has the answer. */
  replies: { text: string; calls: { name: string; input: unknown }[] }[];
  /** The observations that the answer quotes. `turn` is the number of replies before the model was shown each. */
  sources: Source[];
}

/** A quote of the recorded answer, and the observation that it came from. */
export interface Source {
  quote: string;
  type: string;
  from: string;
  turn: number;
}

const Opening = z.object({ observations: z.array(Observation) });

/** Lists the observations in the text and the tool results of a message. */
export const readObservations = ({ text, results = [] }: ChatMessage): Observation[] => [
  ...(Opening.safeParse(tryParseJson(text)).data?.observations ?? []),
  ...results.flatMap((result) => Observation.safeParse(tryParseJson(result.text)).data ?? []),
];

/** Makes a recording of a conversation with native tool calls, whose last message is the model's answer. */
export function toRecording(model: string, messages: readonly ChatMessage[]): Recording {
  const { user = [], assistant = [] } = Object.groupBy(messages, ({ role }) => role);
  const replies = assistant.map(({ text, calls = [] }) => ({
    text,
    calls: calls.map(({ name, input }) => ({ name, input: parseJson(input) })),
  }));
  const shown = user.flatMap((message, turn) => readObservations(message).map((item) => ({ ...item, turn })));
  const { finding } = AgentAnswer.parse(replies.at(-1)?.calls.at(-1)?.input);
  const sources = (finding?.statements ?? []).flatMap(({ observation, quote }) =>
    shown.filter(({ id }) => id === observation).map(({ type, from, turn }) => ({ quote, type, from, turn })),
  );
  return { model, replies, sources };
}
