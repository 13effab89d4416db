import addCompletion from '@bomb.sh/tab/commander';
import type { Command } from 'commander';
import { formatExamples } from '../examples.ts';

/** The generated script turns off the completion of file names, which many arguments need. */
const bashFileFallback = `__mendgate_complete_or_files() {
    __mendgate_complete
    compopt -o default
}
complete -F __mendgate_complete_or_files mendgate`;

/** Registers `completion`, and the hidden `complete` that its scripts call. Call it after all other commands exist. */
export function registerCompletionCommands(program: Command): void {
  addCompletion(program, { completionCommandName: 'completion' });
  const addExamples = (name: string, ...examples: string[]) =>
    program.commands.find((command) => command.name() === name)?.addHelpText('after', formatExamples(...examples));
  addExamples(
    'completion',
    'completion bash > ~/.local/share/bash-completion/completions/mendgate',
    'completion zsh > "${fpath[1]}/_mendgate"',
    'completion fish > ~/.config/fish/completions/mendgate.fish',
  )?.hook('postAction', ({ args }) => {
    if (args[0] === 'bash') process.stdout.write(`${bashFileFallback}\n`);
  });
  addExamples('complete', 'complete -- incidents sh');
}
