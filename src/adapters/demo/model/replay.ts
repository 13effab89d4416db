// Replays a recording against a later run of the same outage, in which pod names, times and line IDs differ.
import { parseMillis, toInstant, toMillis } from '../../../contracts/common/time.ts';
import { WrittenAnswer } from '../../../contracts/llm/answer.ts';
import type { ToolUse } from '../../../contracts/llm/call.ts';
import type { ChatMessage } from '../../../core/platform/ports/llm.ts';
import { normalizeQuote } from '../../../shared/llm/quotes.ts';
import {
  listShownLines,
  type Recording,
  readObservations,
  recordingStart,
  type ShownObservation,
  type Source,
} from './recording.ts';

/** The text and the tool calls of a model's reply. */
export interface Reply {
  text: string;
  calls: ToolUse[];
}

/** Marks the summary and the finding's title, which every page, message and export has, and the start of the model's steps. */
const addLabel = (text: string): string => `[Recording] ${text}`;

const refusal = addLabel('No reply was recorded for this situation. Connect a model to investigate it.');

/** Matches the name of a Deployment's pod, and captures the name of the Deployment. */
const podName = /\b([a-z][a-z-]{0,62})-[4-9bcdf]{10}-[a-z0-9]{5}\b/g;
const timestamp = /(?:\d{4}-\d\d-\d\dT)?\d\d:\d\d:\d\d(?:\.\d+)?Z?/;
/** Matches the count after a line of a log, and after a line of the collected evidence. */
const repeatCount = / {2}\[[^\]]*\]$| \((?:before a crash, )?logged [^()]*\)$/;
const minuteInProse = /(?<![\w:])(?:[01]\d|2[0-3]):[0-5]\d(?![\w:])/g;
const dayInProse =
  /\b(?:[12]?\d|3[01]) (?:January|February|March|April|May|June|July|August|September|October|November|December)\b/g;
const dayFormat = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'long', timeZone: 'UTC' });

/**
 * Returns the recorded reply that comes next in a conversation. It answers without a finding instead if the conversation
 * goes beyond the recording, or lacks evidence that the recorded answer cites.
 */
export function selectReply({ replies, sources }: Recording, messages: readonly ChatMessage[]): Reply {
  // An outage that is started again reopens its incident, whose conversation then continues with new evidence.
  const start = messages.findLastIndex(({ text }) => readObservations({ text }).length > 0);
  const { user = [], assistant = [] } = Object.groupBy(messages.slice(start), ({ role }) => role);
  const turn = assistant.length;
  // A later message leaves out the evidence that has not changed.
  const earlier = messages
    .slice(0, start)
    .filter(({ role }) => role === 'user')
    .toReversed();
  const observations = [...user, ...earlier].flatMap(readObservations);
  const toCall = (name: string, input: unknown, index = 0): ToolUse => ({
    id: `recorded_${messages.length}_${index}`,
    name,
    input: renamePods(JSON.stringify(input), observations),
  });
  // Another search index may return a document in a later turn, so only the answer requires the documents.
  const isLast = turn === replies.length - 1;
  const required = sources.filter((source) => isLast || (source.type === 'cluster' && source.turn <= turn));
  const citations = new Map(required.map((source) => [source.line, findLine(source, observations)]));
  const isFollowUp = user.slice(1).some(({ text }) => text !== '');
  const reply = replies[turn];
  if (reply === undefined || isFollowUp || [...citations.values()].includes(undefined))
    return { text: refusal, calls: [toCall('answer', { statements: [], summary: refusal })] };

  const moveTimes = createTimeMover(observations);
  const text = moveTimes(renamePods(reply.text, observations));
  return {
    text: turn === 0 ? addLabel(text) : text,
    calls: reply.calls.map(({ name, input }, index) =>
      toCall(name, name === 'answer' ? adaptAnswer(WrittenAnswer.parse(input), citations, moveTimes) : input, index),
    ),
  };
}

/** Finds the ID of a recorded line in this run, preferably in the result of the same read. */
function findLine(source: Source, observations: readonly ShownObservation[]): string | undefined {
  // The time of a log line and the count of its repeats differ in every run, so the longest part without them is looked for.
  const [wanted = ''] = renamePods(source.quote, observations)
    .replace(repeatCount, '')
    .split(timestamp)
    .map(normalizeQuote)
    .sort((a, b) => b.length - a.length);
  const matches = listShownLines(observations).filter(
    ({ type, quote }) => type === source.type && normalizeQuote(quote).includes(wanted),
  );
  return (matches.find(({ from }) => from === renamePods(source.from, observations)) ?? matches[0])?.line;
}

/** Replaces each pod that this run does not have with a pod of the same Deployment. */
function renamePods(text: string, observations: readonly ShownObservation[]): string {
  const pods = observations.flatMap((item) => `${item.from} ${item.text}`.match(podName) ?? []);
  return text.replace(podName, (recorded, deployment: string) =>
    pods.includes(recorded) ? recorded : (pods.find((pod) => pod.startsWith(`${deployment}-`)) ?? recorded),
  );
}

/** Returns a function that moves times such as `13:54` and `24 October` in the model's prose to this run, to about a minute. */
function createTimeMover(observations: readonly ShownObservation[]): (text: string) => string {
  const scope = observations.find(({ from }) => from === 'scope');
  const now = parseMillis(scope?.text.match(timestamp)?.[0]);
  if (now === undefined) return (text) => text;
  const move = (time: string) => Date.parse(time) + now - toMillis(recordingStart);
  const [date, clock] = [recordingStart.slice(0, 10), recordingStart.slice(11, 19)];
  return (text) =>
    text
      .replace(minuteInProse, (minute) => toInstant(move(`${date}T${minute}Z`)).slice(11, 16))
      .replace(dayInProse, (day) => dayFormat.format(move(`${day} ${date.slice(0, 4)} ${clock} UTC`)));
}

function adaptAnswer(
  { statements, title, summary, ruledOut, advice, ...rest }: WrittenAnswer,
  lines: ReadonlyMap<string, string | undefined>,
  moveTimes: (text: string) => string,
): WrittenAnswer {
  return {
    ...rest,
    statements: statements.map(({ line, text }) => ({ line: lines.get(line) ?? '', text: moveTimes(text) })),
    title: title && addLabel(moveTimes(title)),
    summary: summary && addLabel(moveTimes(summary)),
    ruledOut: ruledOut?.map(moveTimes),
    advice: advice && moveTimes(advice),
  };
}
