// A user may copy any command that a model writes, so the command guard judges the code in its prose. That code is either
// withheld or stays the model's opinion. The commands of a plan are data, and are judged when the plan is checked.

import { mapChildren } from '../../contracts/common/json.ts';
import type { GuardResult } from '../../contracts/config/guard.ts';
import type { LlmTask } from '../../contracts/llm/call.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { type CommandGuard, loadCommandGuard } from '../policy/command-guard/guard.ts';
import { allowed, pickStrictest, refuse, review } from '../policy/command-guard/verdict.ts';
import { type Code, replaceCode } from './markdown-code.ts';
import { isCitedCode, isConfiguredCode } from './quoted-code.ts';
import {
  type Configuration,
  listUnknownNames,
  markUnknownNames,
  quotedMark,
  toConfiguration,
} from './unknown-names.ts';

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

/** Removes a prompt, and writes a placeholder such as `<pod>` as `POD`, because a shell reads its brackets as redirections. */
export const toShownCommand = (command: string): string =>
  command.replace(/^\$ /, '').replace(/<(\w[\w-]{0,39})>/g, (_, name: string) => name.toUpperCase());

/** Returns the guard for commands that a model wrote. */
export async function loadModelGuard(settings: Ports['settings'], tenant: string): Promise<CommandGuard> {
  const guard = await loadCommandGuard((await settings.read(tenant, 'guard')).value);
  return ({ command }) =>
    pickStrictest([
      guard({ command }),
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

/** One word, `key: value` or `key = value`. */
const wordOrSetting = /^(?:\S*|[\w.-]+(?::| =) .*)$/;
/** An operator, an expansion or a redirection, with which even one word can run a command or overwrite a file. */
const shellSyntax = /[|;&`]|[$<>][({]|>./;

const isNameOrValue = (code: string): boolean => wordOrSetting.test(code) && !shellSyntax.test(code);

/** Spaces and invisible characters, other than line breaks and indentation. */
const innerSpace = /(?<=\S)(?:[^\S\n]|[^\P{C}\n])+/gu;

/** Gives a text the form in which it will be shown, so that the guard judges exactly that. */
const normalizeProse = (text: string): string => text.replace(innerSpace, ' ');

/** Removes all code but names and values from a text that has a model's words, and marks its unknown names. */
export function checkMessage(message: string, configuration: Configuration | undefined): string {
  const withoutCode = replaceCode(normalizeProse(message), ({ raw, text, info }) =>
    !info && isNameOrValue(text) ? raw : refusedCommand,
  );
  return markUnknownNames(withoutCode, configuration);
}

/** Returns the guard's verdict, or a refusal if the command has an image, address or identity that is not configured. */
const judgeCommand = (command: string, { guard, configuration }: TextChecks): GuardResult =>
  listUnknownNames(command, configuration).length > 0
    ? refuse('unknown-name', 'The command has an unknown name.')
    : guard({ command });

/**
 * Returns a piece of code as it was judged, or withholds it.
 *
 * @param cited - Set for an explanation, which may repeat code from the configuration or from this evidence.
 */
function checkCode({ raw, text, info }: Code, checks: TextChecks, cited: Configuration | undefined): string {
  const { guard, configuration } = checks;
  const isRefused = (command: string) => judgeCommand(toShownCommand(command), checks).verdict === 'refuse';
  // The name of a code block's language is shown too, and can be a command.
  if (info && isRefused(info)) return refusedCommand;
  // An unknown name that stands alone is marked like one in prose.
  if (isNameOrValue(text) && guard({ command: text }).verdict !== 'refuse') return raw;
  if (cited && configuration && isConfiguredCode(text, configuration)) return raw;
  // Whoever writes a log can put a command into it.
  if (cited && isCitedCode(text, cited)) return `${raw}${quotedMark}`;
  return isRefused(text) ? refusedCommand : toShownCommand(raw);
}

function checkProse(prose: string, checks: TextChecks, cited: Configuration | undefined): string {
  const checked = replaceCode(normalizeProse(prose), (code) => checkCode(code, checks, cited));
  return markUnknownNames(checked, checks.configuration, cited);
}

/** Collects the evidence whose ID occurs anywhere in a reply. */
function collectCitations(reply: unknown, { evidence = [] }: TextChecks): Configuration {
  const json = JSON.stringify([reply]);
  return toConfiguration(evidence.filter(({ id }) => json.includes(JSON.stringify(id))));
}

/** Judges the code in a model's reply, and marks the unknown names in its prose. */
export function checkReply(reply: unknown, checks: TextChecks): unknown {
  const citations = collectCitations(reply, checks);
  const explanations = (checks.task && explanationFields[checks.task]) ?? [];
  function visit(value: unknown, field: string, isInExplanation = false): unknown {
    if (verbatimFields.has(field)) return value;
    const isExplanation = isInExplanation || explanations.includes(field);
    if (typeof value !== 'string') return mapChildren(value, (child, name) => visit(child, name, isExplanation));
    // A fix that is a command belongs in the plan, where it is rated and verified.
    if (field === 'advice') return checkMessage(value, checks.configuration);
    return checkProse(value, checks, isExplanation ? citations : undefined);
  }
  // A reply without fields is the reason for a step.
  return visit(reply, typeof reply === 'string' ? 'reason' : '');
}
