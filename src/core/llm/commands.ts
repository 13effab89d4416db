// A user may copy any command that a model writes, so the command guard judges the `commands` of a reply and the code in
// its prose. Other prose is not searched for commands: every display labels it as the model's opinion.

import { mapChildren } from '../../contracts/common/json.ts';
import { normalizeLine } from '../../contracts/common/text.ts';
import { formatVerdict, type GuardResult } from '../../contracts/config/guard.ts';
import type { LlmTask } from '../../contracts/llm/call.ts';
import { memoizeByObject } from '../evidence/state/list-cache.ts';
import { asRecord } from '../evidence/state/parse.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { type CommandGuard, loadCommandGuard } from '../policy/command-guard/guard.ts';
import { allowed, pickStrictest, refuse, review } from '../policy/command-guard/verdict.ts';
import { type Configuration, markUnknownNames, quotedMark, toConfiguration, unknownMark } from './unknown-names.ts';

/** What the text of a model is checked against. */
export interface TextChecks {
  guard: CommandGuard;
  /** Without it, every image, address and identity is marked as unknown. */
  configuration?: Configuration | undefined;
  /** Decides which fields are explanations. Without it, all text is advice. */
  task?: LlmTask;
  /** What the model was shown, and can cite by ID. */
  evidence?: readonly { id: string }[] | undefined;
}

/** Replaces a command that the guard refuses, or that has an unknown name. */
export const refusedCommand = '(command removed: it may be harmful)';

/** Source: the global options of kubectl and the AWS CLI. A kubeconfig can also name a program to run. */
const identityOption = /--(?:as(?:-\w+)?|user|token|kubeconfig|profile)\b/;

/** Returns the guard for commands that a model wrote. They may contain placeholders such as `<pod>`. */
export async function loadModelGuard(settings: Ports['settings'], tenant: string): Promise<CommandGuard> {
  const guard = await loadCommandGuard((await settings.read(tenant, 'guard')).value);
  return ({ command }) =>
    pickStrictest([
      guard({ command: command.replace(/^\$ /, '').replace(/<[\w-]{1,40}>/g, 'value') }),
      identityOption.test(command) ? review('identity', 'The command selects an identity.') : allowed,
    ]);
}

/** The fields that say what happened. All other text is advice, including answers to questions, which can instruct. */
const explanationFields: Partial<Record<LlmTask, readonly string[]>> = {
  investigation: ['reason', 'title', 'statements', 'ruledOut'],
  hypothesis: ['statements', 'explanation'],
  triage: ['summary', 'likelyCause'],
  summary: ['statements'],
  reflection: ['insights'],
};

/** Fields of a reply that must equal their source, that are checked where they are used, or that are not prose. */
const verbatimFields = new Set(['quote', 'lines', 'command', 'plan', 'edits', 'object', 'cause', 'action', 'strategy']);

/** A fenced block or a code span of Markdown. */
const codePattern = /```(?:[a-z]{0,12}\n)?(?<block>.*?)(?:```|$)|``?(?<span>[^`]+)``?/gs;
const verdictLabel = / ?\[\s?command\s?guard:[^\][]{0,80}\]/gi;

/** Whether code is one word, `key: value` or `key = value`, without an operator of the shell. */
const isNameOrValue = (code: string): boolean => /^(?:\S*|[\w.-]+(?::| =) .*)$/.test(code) && !/[|;&]|\$\(/.test(code);

/** Returns a text as it will be shown, without a verdict that the model wrote itself. Indentation stays. */
function normalizeProse(text: string): string {
  const spaced = text.replace(/(?<=\S)(?:[^\S\n]|[^\P{C}\n])+/gu, ' ');
  const result = spaced.replace(verdictLabel, '');
  // Removing one label can complete another.
  return result === spaced ? result : normalizeProse(result);
}

/** Removes the code from a message of Mendgate that repeats a model's input, and marks its unknown names. */
export function checkMessage(text: string, configuration: Configuration): string {
  const withoutCode = normalizeProse(text).replace(codePattern, (code) =>
    isNameOrValue(code) ? code : refusedCommand,
  );
  return markUnknownNames(withoutCode, configuration);
}

/** Splits a command into words that keep their paths, wildcards and pipes. Quotes and the punctuation of JSON separate words. */
const listWords = (text: string): string[] =>
  (text.toLowerCase().match(/[^\s"'`,;[\]{}()]+/g) ?? []).filter((word) => word !== '...');
const listSourceWords = memoizeByObject(({ text }: Configuration) => listWords(text));
/** How many words of a source's command a model may leave out. */
const maxOmittedWords = 12;

/**
 * Whether a source has a command. Words are compared, because a container's command is a list and a model may shorten it.
 * They must be in order and close together, so that a command cannot be assembled from words of unrelated objects.
 */
function hasCommand(source: Configuration | undefined, command: string): boolean {
  const wanted = listWords(command);
  const words = source ? listSourceWords(source) : [];
  const countFrom = (start: number) =>
    words
      .slice(start, start + wanted.length + maxOmittedWords)
      .reduce((count, word) => count + Number(word === wanted[count]), 0);
  return words.some((word, index) => word === wanted[0] && countFrom(index) === wanted.length);
}

/** Returns the guard's verdict, or a refusal if the command has an image, address or identity that is not configured. */
function judgeCommand(command: string, { guard, configuration }: TextChecks): GuardResult {
  const hasUnknownName = markUnknownNames(command, configuration).includes(unknownMark);
  return hasUnknownName ? refuse('unknown-name', 'The command has an unknown name.') : guard({ command });
}

/**
 * Writes the verdict after each piece of code in a text, and removes the code that is refused.
 *
 * @param cited - Set for an explanation, which may repeat code from the configuration or from this evidence.
 */
function checkCode(text: string, checks: TextChecks, cited: Configuration | undefined): string {
  return normalizeProse(text).replace(codePattern, (match, block: string | undefined, span: string | undefined) => {
    // Markdown shows a line break in a span as a space.
    const command = (block ?? span?.replaceAll('\n', ' ') ?? '').trim();
    const shown = block === undefined ? match.replaceAll('\n', ' ') : match;
    if (block === undefined && isNameOrValue(command)) {
      // A few programs do harm without any argument.
      const isHarmful = /^[a-z]+$/.test(command) && checks.guard({ command }).verdict === 'refuse';
      if (!isHarmful) return shown;
    }
    if (cited && hasCommand(checks.configuration, command)) return shown;
    // Whoever writes a log can put a command into it.
    if (hasCommand(cited, command)) return `${shown}${quotedMark}`;
    const result = judgeCommand(command, checks);
    return result.verdict === 'refuse' ? refusedCommand : `${shown} [${formatVerdict(result)}]`;
  });
}

/** Sorts the commands of a resolution by their verdicts, wherever the model put them, and leaves out the refused ones. */
function sortCommands({ commands, commandsToReview }: Record<string, unknown>, checks: TextChecks) {
  const lines = [commands ?? [], commandsToReview ?? []]
    .flat()
    .map((command) => normalizeLine(normalizeProse(String(command)), 1000));
  const byVerdict = Object.groupBy(new Set(lines), (line) => judgeCommand(line, checks).verdict);
  return { commands: byVerdict.allow ?? [], commandsToReview: byVerdict.review ?? [] };
}

/** Judges the commands and the code in a model's reply, and marks the unknown names in its prose. */
export function checkReply(reply: unknown, checks: TextChecks): unknown {
  const { configuration, task, evidence = [] } = checks;
  const json = JSON.stringify([reply]);
  const citations = toConfiguration(evidence.filter(({ id }) => json.includes(JSON.stringify(id))));
  function visit(value: unknown, field: string, inherited?: Configuration): unknown {
    if (verbatimFields.has(field)) return value;
    const cited = task && explanationFields[task]?.includes(field) ? citations : inherited;
    if (typeof value === 'string') return markUnknownNames(checkCode(value, checks, cited), configuration, cited);
    const checked = mapChildren(value, (child, name) => visit(child, name, cited));
    return field === 'resolution' ? { ...asRecord(checked), ...sortCommands(asRecord(value), checks) } : checked;
  }
  // A reply without fields is the reason for a step.
  return visit(reply, typeof reply === 'string' ? 'reason' : '');
}
