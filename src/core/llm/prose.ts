// A model's prose reaches email and chat, where a user could take any command for Mendgate's advice. So commands are removed
// from it. A command can only be a step of a plan, where it is judged, rated and verified.

import { mapChildren } from '../../contracts/common/json.ts';
import type { LlmTask } from '../../contracts/llm/call.ts';
import { compileTrustedPattern } from '../../text/text.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { type CommandGuard, loadCommandGuard } from '../policy/command-guard/guard.ts';
import type { ProgramCall } from '../policy/command-guard/patterns.ts';
import { isConfiguredCode } from './configured-code.ts';
import { type Code, replaceCode } from './markdown-code.ts';
import { type Configuration, markUnknownNames, toConfiguration } from './unknown-names.ts';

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

/** Takes the place of a command. */
export const refusedCommand = '(command removed)';

/** Returns the guard that recognizes the commands in a tenant's texts. */
export const loadModelGuard = async (settings: Ports['settings'], tenant: string): Promise<CommandGuard> =>
  loadCommandGuard((await settings.read(tenant, 'guard')).value);

/** The fields that say what happened. All other text is advice, including answers to questions, which can instruct. */
const explanationFields: Partial<Record<LlmTask, readonly string[]>> = {
  investigation: ['reason', 'summary', 'title', 'statements', 'ruledOut'],
  hypothesis: ['statements', 'explanation'],
  triage: ['summary', 'likelyCause'],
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

/** Gives a text the form in which it will be shown, so that exactly that is checked. */
const normalizeProse = (text: string): string => text.replace(innerSpace, ' ');

const program = '(?:kubectl|helm|aws|psql|mysql|mariadb|redis-cli|rabbitmqctl|curl|wget|sudo|rm|sh|bash)';
const request = String.raw`(?<=\b(?:[Rr]un|[Ee]xecute|[Pp]aste):? )`;
const sqlWrite = '(?:ALTER|CREATE|DELETE|DROP|GRANT|INSERT|REVOKE|TRUNCATE|UPDATE|VACUUM)';
const restOfClause = String.raw`.*?(?=[.,](?:\s|$)|$)`;
/** A command that is not marked as code: one that the reader is asked to run, or one with an option. */
const unmarkedCommand = compileTrustedPattern(
  String.raw`(?:${request}(?:${program}|${sqlWrite}) |\b${program} (?:[\w./:=-]{1,80} ){0,4}--?[a-z])${restOfClause}`,
  'gm',
);

const removeUnmarked = (prose: string): string => prose.replace(unmarkedCommand, refusedCommand);

/** The name of a program. After an article it is part of a noun, as in "the helm uninstall at 10:02". */
const programName = compileTrustedPattern(String.raw`(?<![\w./-]|\b(?:[Aa]n?|[Tt]he) )${program} `, 'g');
/** The text from the name of a program to the end of its clause. */
const possibleCommand = compileTrustedPattern(programName.source + restOfClause, 'gm');
/** The guard reads the rest of a clause for each name in it, so more would cause quadratic work. */
const maxProgramsPerClause = 5;

/** Removes what would be destructive if a reader took it for a command, even if the sentence does not ask for that. */
const removeDestructive = (prose: string, guard: CommandGuard): string =>
  prose.replace(possibleCommand, (clause) => {
    const start = [...clause.matchAll(programName)]
      .slice(0, maxProgramsPerClause)
      .find(({ index }) => guard({ command: clause.slice(index) }).verdict === 'refuse');
    return start ? clause.slice(0, start.index) + refusedCommand : clause;
  });

/** Removes all code but names and values from a text that has a model's words, and marks its unknown names. */
export function checkMessage(message: string, configuration: Configuration | undefined): string {
  const withoutCode = replaceCode(
    normalizeProse(message),
    ({ raw, text, info }) => (!info && isNameOrValue(text) ? raw : refusedCommand),
    removeUnmarked,
  );
  return markUnknownNames(withoutCode, configuration);
}

/** Whether code can be run. An error message or a line of a file cannot, although its first word may name a program. */
function isCommand({ raw, text, info, before }: Code, guard: CommandGuard): boolean {
  const calls: ProgramCall[] = [];
  const { verdict } = guard({ command: text }, (call) => calls.push(call));
  if (verdict === 'refuse' || info) return true;
  if (isNameOrValue(text)) return false;
  const isAskedFor = /\b(?:run|execute|paste):? $/i.test(before);
  const isStatement = calls.length === 0 && verdict !== 'allow';
  const isCall = calls.some((call) => call.hasSubcommands || call.isClient || call.runsCode || call.options.length > 0);
  return isAskedFor || isStatement || isCall || raw.includes('\n') || shellSyntax.test(text.replace(/;$/, ''));
}

/** @param cited - Set for an explanation, which may repeat a configured command, and the names in this evidence. */
function checkProse(prose: string, { guard, configuration }: TextChecks, cited: Configuration | undefined): string {
  const isConfigured = ({ text, info }: Code) =>
    !info && cited && configuration && isConfiguredCode(text, configuration);
  const checked = replaceCode(
    normalizeProse(prose),
    (code) => (isConfigured(code) || !isCommand(code, guard) ? code.raw : refusedCommand),
    (text) => removeDestructive(removeUnmarked(text), guard),
  );
  return markUnknownNames(checked, configuration, cited);
}

/** Collects the evidence whose ID occurs anywhere in a reply. */
function collectCitations(reply: unknown, { evidence = [] }: TextChecks): Configuration {
  const json = JSON.stringify([reply]);
  return toConfiguration(evidence.filter(({ id }) => json.includes(JSON.stringify(id))));
}

/** Removes the commands from a model's reply, and marks the unknown names in its prose. */
export function checkReply(reply: unknown, checks: TextChecks): unknown {
  const citations = collectCitations(reply, checks);
  const explanations = (checks.task && explanationFields[checks.task]) ?? [];
  function visit(value: unknown, field: string, isInExplanation = false): unknown {
    if (verbatimFields.has(field)) return value;
    const isExplanation = isInExplanation || explanations.includes(field);
    if (typeof value !== 'string') return mapChildren(value, (child, name) => visit(child, name, isExplanation));
    if (field === 'advice') return removeDestructive(checkMessage(value, checks.configuration), checks.guard);
    return checkProse(value, checks, isExplanation ? citations : undefined);
  }
  // A reply without fields is the reason for a step.
  return visit(reply, typeof reply === 'string' ? 'reason' : '');
}
