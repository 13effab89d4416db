import { Command, CommanderError } from 'commander';
import manifest from '../../package.json' with { type: 'json' };
import { registerCompletionCommands } from './commands/completion.ts';
import { topLevelCommands } from './commands/registry.ts';
import { formatExamples } from './examples.ts';

const version: string = manifest.version;

function createRoot(): Command {
  return new Command('mendgate')
    .description('Investigate alerts, propose fixes and run them after approval.')
    .addHelpText('after', formatExamples('start --demo', 'diagnose --context prod', 'approvals list', 'approve k7m2q'))
    .version(version)
    .option('--data <dir>', 'Data directory (env: MENDGATE_DATA; default: $XDG_DATA_HOME/mendgate)')
    .option('--server <url>', 'Server URL (default: the local server if it is running, or the last login)')
    .option('--token <token>', 'Service token (env: MENDGATE_TOKEN)')
    .option('--format <format>', 'Output format: table or json')
    .option('--yes', 'Skip confirmation prompts')
    .configureHelp({ showGlobalOptions: true })
    .exitOverride()
    .showHelpAfterError('Run `mendgate --help` for usage.');
}

/**
 * Builds the CLI with its global options and commands.
 *
 * @param shouldLoad - Selects the top-level commands to load. The others are only listed, for help and suggestions.
 */
export async function buildProgram(shouldLoad: (name: string) => boolean = () => true): Promise<Command> {
  const program = createRoot();
  for (const [usage, summary, load] of topLevelCommands) {
    const command = shouldLoad(usage.replace(/ .*/, '')) ? (await load())(program) : program.command(usage);
    command.summary(summary).description(command.description() || summary);
  }
  registerCompletionCommands(program);
  return program;
}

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
    const [first, second] = createRoot().parseOptions([...argv]).operands;
    const used = first === 'help' ? second : first;
    // Shell completion calls `complete`, which needs every command.
    const program = await buildProgram((name) => name === used || used === 'complete');
    await program.parseAsync([...argv], { from: 'user' });
  } catch (error) {
    if (error instanceof CommanderError) {
      // Commander also throws for --help and --version. Any other exception is a usage error.
      process.exitCode = error.exitCode === 0 ? 0 : 2;
      return;
    }
    // Imported here because it loads zod, which `--help` does not need.
    const { errorCodes, toMendgateError } = await import('../contracts/common/errors.ts');
    const failure = toMendgateError(error);
    process.stderr.write(`mendgate: ${failure.message}\n  ${failure.hint}\n`);
    if (failure.code === 'Internal' && error instanceof Error && process.env.MENDGATE_DEBUG !== undefined)
      process.stderr.write(`${error.stack}\n`);
    process.exitCode = errorCodes[failure.code].exitCode;
  }
}
