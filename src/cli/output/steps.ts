import { sanitizeText } from '../../contracts/common/text.ts';
import { formatStep, type StepView } from '../../contracts/decision/steps.ts';
import { type Block, type FormatOptions, toBlocks } from './screen.ts';
import { colorize } from './terminal.ts';

const indent = ' '.repeat(12);

/** Lays out the steps of a plan in order, each with its command and its undo. If a user runs any, they are named `Run`. */
export function listStepBlocks(steps: readonly StepView[], options: FormatOptions): Block[] {
  // A screen may leave out `Steps`, but not what the reader has to run.
  const name = steps.some(({ runBy }) => runBy === 'user') ? 'Run' : 'Steps';
  const titles = steps.map((step) => formatStep(step, steps));
  return toBlocks(name, titles, options).flatMap((title, index) => {
    const step = steps[index];
    const lines = step === undefined || (step.isReference && !options.verbose) ? [] : formatCommands(step);
    return lines.length > 0 ? [title, { name, lines, isChange: true }] : title;
  });
}

function formatCommands({ command, patch, undo, runBy, asked, withheld }: StepView): string[] {
  const note = (text: string) => colorize('gray', indent + text);
  if (withheld === 'objections')
    return [note("The request shows the command once you acknowledge the policy's objections.")];
  const format = runBy === 'user' ? formatForCopying : formatForReading;
  return [
    ...(command ? format(command) : []),
    ...(patch ? [note('Commit this patch:'), ...format(patch)] : []),
    ...(undo ? [...(asked === 'rollback' ? [] : [note('To undo it:')]), ...format(undo)] : []),
  ];
}

/** Indentation would change a value that has several lines, and would keep a here-document from ending. */
const formatForCopying = (command: string): string[] => ['', sanitizeText(command), ''];

/** The prefix keeps a line from imitating a part of the screen, and from being taken for something to run. */
const formatForReading = (command: string): string[] => [sanitizeText(command).replace(/^/gm, `${indent}> `)];
