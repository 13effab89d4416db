import type { Command, Option } from 'commander';
import { formatExamples } from './examples.ts';
import { printJson } from './output/terminal.ts';
import { createSession, type Session } from './session.ts';

/** The values of the arguments in a usage string: `<required>`, `[optional]` and `<repeated...>`. */
type Arguments<Usage> = Usage extends `${infer Word} ${infer Rest}`
  ? Arguments<Word> & Arguments<Rest>
  : Usage extends `<${infer Name}...>` | `[${infer Name}...]`
    ? Record<Name, string[]>
    : Usage extends `<${infer Name}>`
      ? Record<Name, string>
      : Usage extends `[${infer Name}]`
        ? Record<Name, string | undefined>
        : unknown;

/** The session of one invocation, with the command's arguments by name. */
type Invocation<Usage> = Session & { args: Arguments<Usage>; command: Command };

interface CommandSpec<Usage, Options, Result> {
  /** The name and arguments, such as `show <name> [version]`. */
  usage: Usage;
  /** Defaults to the summary, if the command has one in `commands/registry.ts`. */
  description?: string;
  /** Replaces a long description in the parent's help. */
  summary?: string;
  alias?: string;
  /** Whether it runs if the parent is given no subcommand. */
  isDefault?: true;
  arguments?: { [Name in keyof Arguments<Usage>]?: { description: string; choices?: readonly string[] } };
  options?: readonly Option[];
  /** Values of `--format` besides `table` and `json`. */
  documentFormats?: readonly string[];
  /** Help text that precedes the examples. */
  notes?: string;
  /** Command lines without the leading `mendgate`. */
  examples: readonly [string, ...string[]];
  commands?: readonly CommandDefinition[];
  /** Does the work and returns the result. A command that prints as it goes returns undefined. */
  run?(invocation: Invocation<Usage>, options: Options): Result | undefined | Promise<Result | undefined>;
  /** Prints the result, unless `--format json` is set. Without it, the output is always JSON. */
  print?(result: Result, invocation: Invocation<Usage>, options: Options): void | Promise<void>;
  /** Selects the JSON output, if it is not the whole result. */
  toJson?(result: Result): object;
}

/** Adds a command to its parent and returns it. */
export type CommandDefinition = (parent: Command) => Command;

/** Defines a command, or a group if it has only `commands`. The global options and JSON output are handled here. */
export const defineCommand =
  <Usage extends string, Options = unknown, Result = never>(
    spec: CommandSpec<Usage, Options, Result>,
  ): CommandDefinition =>
  (parent) => {
    const { run, print, toJson } = spec;
    const command = parent.command(spec.usage, { isDefault: spec.isDefault ?? false });
    if (spec.isDefault && command.registeredArguments.length === 0) rejectUnknownSubcommands(parent);
    if (spec.description) command.description(spec.description);
    if (spec.summary) command.summary(spec.summary);
    if (spec.alias) command.alias(spec.alias);
    for (const argument of command.registeredArguments) {
      const { description = '', choices } = spec.arguments?.[argument.name() as keyof Arguments<Usage>] ?? {};
      argument.description = description;
      if (choices) argument.choices(choices);
    }
    for (const option of spec.options ?? []) command.addOption(option);
    if (spec.notes) command.addHelpText('after', `\n${spec.notes}`);
    command.addHelpText('after', formatExamples(...spec.examples));
    for (const addSubcommand of spec.commands ?? []) addSubcommand(command);
    if (run === undefined) return command;
    return command.action(async () => {
      const entries = command.registeredArguments.map((argument, at) => [argument.name(), command.processedArgs[at]]);
      const invocation = {
        ...createSession(command, spec.documentFormats),
        args: Object.fromEntries(entries),
        command,
      };
      const options = command.opts() as Options;
      const result = await run(invocation, options);
      if (result === undefined) return;
      if (print && invocation.format !== 'json') await print(result, invocation, options);
      else printJson(toJson ? toJson(result) : (result as object));
    });
  };

/** Commander passes an unknown word to the default subcommand, which would report it as an excess argument. */
function rejectUnknownSubcommands(group: Command): void {
  group.hook('preSubcommand', () => {
    const [word = '-'] = group.args;
    const isKnown = group.commands.some((command) => [command.name(), ...command.aliases()].includes(word));
    if (isKnown || word.startsWith('-')) return;
    const names = group
      .createHelp()
      .visibleCommands(group)
      .map((command) => command.name());
    group.error(`error: unknown command '${word}' for '${group.name()}'\nIts commands are: ${names.join(', ')}`);
  });
}
