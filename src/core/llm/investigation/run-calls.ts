import type * as z from 'zod';
import { formatIssues, toMendgateError } from '../../../contracts/common/errors.ts';
import { isRecord } from '../../../contracts/common/json.ts';
import type { ToolUse } from '../../../contracts/llm/call.ts';
import type { ConversationEntry } from '../../../contracts/llm/conversation.ts';
import type { AgentStep, Observation } from '../../../contracts/llm/investigation.ts';
import { normalizeLine, normalizeText, sanitizeText, truncateText } from '../../../text/text.ts';
import { compareStrings } from '../../evidence/state/cluster-state.ts';
import { maskPersonalData } from '../../platform/common/masking.ts';
import { redactText } from '../../platform/common/redaction.ts';
import { checkReply, type TextChecks } from '../prose.ts';
import { parseModelJson } from '../structured-output.ts';
import { type EntryOf, listObservations, listSteps } from './conversation.ts';
import { answerTool, maxParallelCalls, toToolSpec } from './protocol.ts';
import { redactInput } from './reads/inputs.ts';
import type { AgentTool } from './tool.ts';

/** What the `answer` tool accepts. Its `reason`, if it has one, is shown as the reason of the step. */
export interface AnswerFormat<Answer> {
  schema: z.ZodType<Answer>;
  /** Set if the model writes a shorter form, from which the answer is made. */
  written?: { schema: z.ZodType; complete(written: unknown, observations: readonly Observation[]): Answer };
  /** Returns a sentence for each part that is rejected. The model is told, and may correct them. */
  check?(answer: Answer, observations: readonly Observation[]): readonly string[] | Promise<readonly string[]>;
  /** If no answer is free of problems, the one with the highest score is returned, and of those the latest. */
  score?(answer: Answer, observations: readonly Observation[]): Promise<number>;
}

/** What is needed to run the calls of a reply. */
export interface Toolbox<Answer> {
  tools: readonly AgentTool[];
  answer: AnswerFormat<Answer>;
  checks: TextChecks;
}

type Result = Omit<Observation, 'id'>;
type Results = Pick<EntryOf<'results'>, 'observations' | 'steps' | 'isProgress' | 'answer'>;
type CallResult = { result: Result; isProgress?: boolean; answer?: Results['answer']; reason?: string };

/** Tools limit their own results. This bound keeps an entry small enough to store if one does not. */
const maxResultLength = 16_000;
const stepOutputLength = 600;
/** Local models put long reasoning in `think`. Nova puts its short explanation in `thinking`. */
const reasoningMarkup = /^\s*<think>.*?<\/think>|<\/?thinking>/gs;

/** Numbers and redacts results. Cited lines are later taken from this text, which is what the model sees. */
export const toObservations = (results: readonly Result[], entries: readonly ConversationEntry[]): Observation[] => {
  const count = listObservations(entries).length;
  return results.map((result, index) => ({
    id: `o${count + index + 1}`,
    ...result,
    from: redactText(sanitizeText(result.from)).toWellFormed(),
    ...(result.gap !== undefined && {
      gap: truncateText(maskPersonalData(redactText(result.gap)), stepOutputLength).toWellFormed(),
    }),
    text: truncateText(redactText(sanitizeText(result.text)), maxResultLength).toWellFormed(),
  }));
};

/** Describes the `answer` tool. */
export const describeAnswer = ({ schema, written }: AnswerFormat<unknown>): Omit<AgentTool, 'run'> => ({
  name: answerTool,
  description: 'Gives your answer. If it is refused, send a whole new one.',
  input: written?.schema ?? schema,
});

/**
 * Runs the calls of the reply that ends `entries`, in parallel. A call that cannot be run gets a notice that says why.
 *
 * @param isLast - Whether only the answer is accepted.
 */
export async function runCalls<Answer>(
  toolbox: Toolbox<Answer>,
  entries: readonly ConversationEntry[],
  { text, calls }: EntryOf<'reply'>,
  isLast: boolean,
): Promise<Results> {
  const seen = listObservations(entries);
  const earlier = indexEarlierCalls(entries);
  const runCall = async (call: ToolUse, index: number): Promise<CallResult> => {
    if (call.name === answerTool) return checkAnswer(toolbox, call, seen);
    const tool = toolbox.tools.find(({ name }) => name === call.name);
    if (tool === undefined)
      return refuse(call, `There is no such tool. Use ${toolbox.tools.map(({ name }) => `${name}, `).join('')}answer.`);
    if (isLast) return refuse(call, 'Not run: a limit has been reached.');
    if (index >= maxParallelCalls) return refuse(call, `Not run: a reply can make ${maxParallelCalls} calls.`);
    const { parsed } = parseInput(tool.input, readInput(tool, call));
    if (!parsed.success) return refuse(call, `Invalid input: ${formatIssues(parsed.error)}`);
    const same = earlier.get(toCallKey(call));
    // A notice may report a failure that has passed.
    if (same !== undefined && same.type !== 'notice' && !tool.isVolatile)
      return refuse(call, 'You have already made this call. Read something else or answer.');
    earlier.set(toCallKey(call), { type: 'context' });
    try {
      return { result: await tool.run(parsed.data, seen), isProgress: same === undefined };
    } catch (error) {
      return refuse(call, `Failed: ${toMendgateError(error).message}`);
    }
  };
  const outcomes = await Promise.all(calls.map(runCall));
  const observations = toObservations(
    outcomes.map(({ result }) => result),
    entries,
  );
  const firstNumber = listSteps(entries).length + 1;
  const explanation = String(checkReply(redactText(text.replace(reasoningMarkup, '')), toolbox.checks));
  const steps = observations.map(({ id, from, text }, index): AgentStep => {
    const { answer, reason } = outcomes[index] ?? {};
    const tool = normalizeLine(redactText(calls[index]?.name ?? ''), 40);
    return {
      number: firstNumber + index,
      tool,
      reason: normalizeLine(reason ?? (index === 0 ? explanation : ''), 1000),
      input: tool === answerTool ? '' : normalizeLine(from, 1000),
      output: normalizeText(answer?.problems.length === 0 ? '' : text, stepOutputLength),
      ...(tool !== answerTool && { observation: id }),
    };
  });
  const answer = outcomes.findLast((outcome) => outcome.answer !== undefined)?.answer;
  return { observations, steps, isProgress: outcomes.some(({ isProgress }) => isProgress), ...(answer && { answer }) };
}

const refuse = ({ name }: ToolUse, text: string): CallResult => ({
  result: { type: 'notice', from: truncateText(name, 40), text: truncateText(text, 2000) },
});

function readInput(tool: Omit<AgentTool, 'run'>, call: ToolUse): unknown {
  const json = parseModelJson(call.input);
  return redactInput(toToolSpec(tool).isWrapped ? ((json as { input?: unknown } | undefined)?.input ?? json) : json);
}

/**
 * Validates a call's input. Providers do not enforce tool schemas, so three common slips are corrected instead of
 * costing a request: null for an optional field, an omitted nullable field, and a list or object written as a string.
 */
function parseInput<T>(schema: z.ZodType<T>, input: unknown): { json: unknown; parsed: z.ZodSafeParseResult<T> } {
  const first = schema.safeParse(input);
  if (first.success) return { json: input, parsed: first };
  const json = structuredClone(input);
  for (const { path } of first.error.issues) {
    const parent = path.slice(0, -1).reduce<unknown>((value, key) => Reflect.get(Object(value), key), json);
    const key = path.at(-1);
    if (key === undefined || typeof parent !== 'object' || parent === null) continue;
    const value: unknown = Reflect.get(parent, key);
    if (value === null) Reflect.deleteProperty(parent, key);
    else if (value === undefined) Reflect.set(parent, key, null);
    else if (typeof value === 'string' && /^[[{]/.test(value)) Reflect.set(parent, key, parseModelJson(value) ?? value);
  }
  const parsed = schema.safeParse(json);
  return parsed.success ? { json, parsed } : { json: input, parsed: first };
}

/** Is the same for calls that differ only in spacing, the order of fields, or fields that are null. */
const toCallKey = ({ name, input }: ToolUse): string =>
  JSON.stringify([name, parseModelJson(input)], (_, value: unknown) =>
    isRecord(value)
      ? Object.fromEntries(
          Object.entries(value)
            .filter(([, field]) => field !== null)
            .toSorted(([a], [b]) => compareStrings(a, b)),
        )
      : value,
  );

/** Covers only the latest message, because the target may have changed before it. */
function indexEarlierCalls(entries: readonly ConversationEntry[]): Map<string, Pick<Observation, 'type'>> {
  const index = new Map<string, Pick<Observation, 'type'>>();
  for (const [position, entry] of entries.entries()) {
    if (entry.type === 'message') index.clear();
    const next = entries[position + 1];
    if (entry.type !== 'reply' || next?.type !== 'results') continue;
    for (const [n, call] of entry.calls.entries()) {
      const [key, observation] = [toCallKey(call), next.observations[n]];
      if (observation !== undefined && (index.get(key)?.type ?? 'notice') === 'notice') index.set(key, observation);
    }
  }
  return index;
}

async function checkAnswer<Answer>(
  { answer: format, checks }: Toolbox<Answer>,
  call: ToolUse,
  observations: readonly Observation[],
): Promise<CallResult> {
  // A notice can repeat what the model wrote.
  const evidence = observations.filter(({ type }) => type !== 'notice');
  const tool = describeAnswer(format);
  const written = parseInput(tool.input, readInput(tool, call));
  if (!written.parsed.success) return refuse(call, `Invalid input: ${formatIssues(written.parsed.error)}`);
  // Commands are checked after the corrections, so that the guard sees the same fields as the caller.
  const json = checkReply(format.written?.complete(written.parsed.data, evidence) ?? written.json, {
    ...checks,
    evidence,
  });
  const parsed = format.schema.safeParse(json);
  if (!parsed.success) return refuse(call, `Invalid input: ${formatIssues(parsed.error)}`);
  const problems = [...((await format.check?.(parsed.data, observations)) ?? [])];
  const reason = (json as { reason?: unknown } | null)?.reason;
  return {
    result: { type: 'notice', from: answerTool, text: problems.join('\n') || 'Accepted.' },
    isProgress: true,
    answer: { json: JSON.stringify(json), problems },
    ...(typeof reason === 'string' && { reason }),
  };
}
