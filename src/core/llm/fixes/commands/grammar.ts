// Reads the arguments of kubectl and Helm against an allowlist. Both have options that use local files, run local programs
// or select another server, and new releases add more, so an option that is not listed is refused.

import type { ActionRefusal } from '../../../actions/action.ts';
import { parseOptionList } from '../../../policy/command-guard/patterns.ts';

/** The subcommands that a program may be given, each with its options in the notation of {@link parseOptionList}. */
export type Grammar = Readonly<Record<string, string>>;

/** The arguments of a program. */
export interface ParsedArguments {
  /** A key of the grammar, such as `rollout status`. */
  subcommand: string;
  operands: string[];
  /** By long name. A switch has no value, unless one was attached. */
  options: { name: string; value?: string | undefined }[];
  /** The words after `--`. */
  trailing: string[];
}

/** Repeats a word in a refusal, unless that could carry a command. */
export const formatWord = (word: string): string => (/^[\w.-]{1,40}$/.test(word) ? word : 'this argument');

/**
 * Parses arguments as the pflag library does.
 *
 * @param namespace - The only namespace that the arguments may name. That option is removed, because rendering adds it.
 */
export function parseArguments(
  program: string,
  args: readonly string[],
  grammar: Grammar,
  namespace: string | undefined,
): ParsedArguments | ActionRefusal {
  const end = args.includes('--') ? args.indexOf('--') : args.length;
  const words = removeNamespace(args.slice(0, end), namespace);
  const subcommand = Object.keys(grammar).find((key) => key.split(' ').every((word, index) => words[index] === word));
  if (subcommand === undefined)
    return { refused: `the arguments of ${program} must start with one of: ${Object.keys(grammar).join(', ')}` };
  const known = parseOptionList(grammar[subcommand] ?? '');
  const parsed: ParsedArguments = { subcommand, operands: [], options: [], trailing: args.slice(end + 1) };
  const rest = words.slice(subcommand.split(' ').length);
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    if (!word.startsWith('-')) {
      parsed.operands.push(word);
      continue;
    }
    const [, flag = word, attached] = /^(--[^=]+|-[^-])(?:=?(.+)|=)?$/s.exec(word) ?? [];
    const option = known.find(({ spellings }) => spellings.includes(flag));
    if (option === undefined) return refuseOption(flag, `${program} ${subcommand}`, known);
    const takesValue = option.value !== 'none';
    if (!takesValue && !/^(?:true|false)$/.test(attached ?? 'true')) {
      if (flag.startsWith('--') || word.includes('='))
        return { refused: `--${option.name} takes no value: leave it out` };
      // Letters can be joined, as in `-it`.
      rest.unshift(flag, `-${attached}`);
      continue;
    }
    const value = attached ?? (takesValue && !word.endsWith('=') ? rest.shift() : undefined);
    if (takesValue && !value) return { refused: `--${option.name} needs a value` };
    parsed.options.push({ name: option.name, value });
  }
  return parsed;
}

function removeNamespace(words: readonly string[], namespace: string | undefined): string[] {
  const isFlag = (word: string | undefined) => word === '-n' || word === '--namespace';
  return words.filter(
    (word, index) =>
      namespace === undefined ||
      !(
        word === `--namespace=${namespace}` ||
        (isFlag(word) && words[index + 1] === namespace) ||
        (word === namespace && isFlag(words[index - 1]))
      ),
  );
}

function refuseOption(flag: string, command: string, known: readonly { name: string }[]): ActionRefusal {
  if (/^(?:-n|--namespace)$/.test(flag))
    return { refused: "a command runs in the namespace of its step's target: choose a target in that namespace" };
  const allowed = known.map(({ name }) => name).join(', ') || 'none';
  return {
    refused: `${formatWord(flag)} is not an allowed option of ${command}: give data inline, leave the context to Mendgate, and use only these: ${allowed}`,
  };
}

/** Writes arguments so that no word can be taken for the value of an option, or the other way round. */
export const formatArguments = ({ subcommand, operands, options, trailing }: ParsedArguments): string[] => [
  ...subcommand.split(' '),
  ...operands,
  ...options.map(({ name, value }) => (value === undefined ? `--${name}` : `--${name}=${value}`)),
  ...(trailing.length > 0 ? ['--', ...trailing] : []),
];

/** Lists the values of an option. */
export const listValues = ({ options }: ParsedArguments, wanted: string): string[] =>
  options.filter(({ name }) => name === wanted).map(({ value = 'true' }) => value);
