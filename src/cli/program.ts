import { Command, CommanderError, Help } from 'commander';
import manifest from '../../package.json' with { type: 'json' };
import { registerCompletionCommands } from './commands/completion.ts';
import { type CommandEntry, commandsByTask } from './commands/registry.ts';
import { formatExamples } from './examples.ts';

const version: string = manifest.version;

function createRoot(): Command {
  return new Command('mendgate')
    .description('Investigate alerts, propose fixes and run them after approval.')
    .addHelpText('after', formatExamples('start --demo', 'investigate -n shop', 'approve k7m2q'))
    .version(version)
    .option('--data <dir>', 'Data directory (env: MENDGATE_DATA)')
    .option('--server <url>', 'Server URL (default: the local server, or the last login)')
    .option('--token <token>', 'Service token (env: MENDGATE_TOKEN)')
    .option('--format <format>', 'Output format: table or json')
    .option('--yes', 'Skip confirmation prompts')
    .configureHelp({ showGlobalOptions: true, subcommandTerm: (command) => command.name() })
    .exitOverride()
    .showHelpAfterError('Add --help for usage.');
}

/**
 * Builds the CLI with its global options and commands.
 *
 * @param path - The words of the one command to load. The others are only listed, for help and suggestions. Without it,
 *   all are loaded.
 * @param listsAll - Whether the help also lists the commands and options that few users need.
 */
export async function buildProgram(path?: readonly string[], listsAll = true): Promise<Command> {
  const program = createRoot();
  for (const [task, entries] of Object.entries(commandsByTask)) {
    program.commandsGroup(`${task}:`);
    for (const entry of entries) await addCommand(program, entry, path);
  }
  registerCompletionCommands(program);
  if (!listsAll) shortenHelp(program, { commands: Object.values(commandsByTask).flat() }, []);
  return program.helpCommand('help [command]', 'Show the help of a command');
}

async function addCommand(parent: Command, entry: CommandEntry, path: readonly string[] | undefined): Promise<void> {
  const { name, summary, load, commands = [] } = entry;
  const isUsed = path === undefined || path[0] === name;
  const command = isUsed && load ? (await load())(parent) : parent.command(name);
  command.summary(summary).description(command.description() || summary);
  if (!isUsed) return;
  if (!load) command.addHelpText('after', formatExamples(`${name} ${commands[0]?.name} --help`));
  for (const subcommand of commands) await addCommand(command, subcommand, path?.slice(1));
}

/** The options that belong to an optional feature, in any command. */
const featureOptions = ['--project', '--all-projects', '--band', '--for-tenant'];

/** Leaves the commands and options that few users need out of the help. They still work. */
function shortenHelp(command: Command, { commands = [], mainOptions }: Partial<CommandEntry>, path: string[]): void {
  for (const child of command.commands)
    shortenHelp(child, commands.find(({ name }) => name === child.name()) ?? {}, [...path, child.name()]);
  const names = commands.filter(({ isOptional }) => isOptional).map(({ name }) => name);
  const options = command.options.filter(
    ({ long = '' }) => featureOptions.includes(long) || (mainOptions !== undefined && !mainOptions.includes(long)),
  );
  if (names.length === 0 && options.length === 0) return;
  command.configureHelp({
    ...command.configureHelp(),
    visibleOptions: (owner) => new Help().visibleOptions(owner).filter((option) => !options.includes(option)),
    visibleCommands: (parent) => new Help().visibleCommands(parent).filter((child) => !names.includes(child.name())),
  });
  const words = ['mendgate', 'help', ...path, '--all'];
  command.addHelpText('after', `\nFor all ${names.length > 0 ? 'commands' : 'options'}: ${words.join(' ')}`);
}

/** Prints the help of the command with these words, or of the closest group. */
function printHelp(program: Command, path: readonly string[]): void {
  const findChild = (parent: Command, word: string) => parent.commands.find((child) => child.name() === word) ?? parent;
  path.reduce(findChild, program).outputHelp();
}

/** Finds the group of a subcommand that was typed without it, such as `users`. */
const findGroup = (name: string | undefined): CommandEntry | undefined =>
  Object.values(commandsByTask)
    .flat()
    .find(({ commands }) => commands?.some((command) => command.name === name));

/**
 * Runs the CLI and sets the exit code: 0 for success, 1 for findings or a rejected request, 2 for a usage error and 3
 * for a dependency failure.
 */
export async function main(argv: readonly string[]): Promise<void> {
  // Exit quietly when the reader closes the pipe, as in `| head`.
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') throw error;
    process.exit();
  });
  try {
    const { operands, unknown } = createRoot().parseOptions([...argv]);
    const path = operands.filter((word) => word !== 'help');
    const listsAll = operands[0] === 'help' && unknown.includes('--all');
    // Shell completion calls `complete`, which needs every command.
    const program = await buildProgram(path[0] === 'complete' ? undefined : path, listsAll);
    if (listsAll) return printHelp(program, path);
    const group = findGroup(path[0]);
    if (group) program.error(`error: unknown command '${path[0]}'\n(Did you mean ${group.name} ${path[0]}?)`);
    await program.parseAsync([...argv], { from: 'user' });
  } catch (error) {
    if (error instanceof CommanderError) {
      // Commander also throws for --help and --version. Any other exception is a usage error.
      process.exitCode = error.exitCode === 0 ? 0 : 2;
      return;
    }
    // Imported here because it loads zod, which `--help` does not need.
    const { errorCodes, toMendgateError } = await import('../contracts/common/errors.ts');
    const { sanitizeText } = await import('../text/text.ts');
    const failure = toMendgateError(error);
    process.stderr.write(sanitizeText(`mendgate: ${failure.message}\n  ${failure.hint}\n`));
    if (failure.code === 'Internal' && error instanceof Error && process.env.MENDGATE_DEBUG !== undefined)
      process.stderr.write(sanitizeText(`${error.stack}\n`));
    process.exitCode = errorCodes[failure.code].exitCode;
  }
}
