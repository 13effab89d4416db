import type { StepView } from '../../contracts/decision/steps.ts';
import { sanitizeText } from '../../text/text.ts';
import { formatStep } from '../../views/decision/steps.ts';
import { type Block, type FormatOptions, toBlocks } from './screen.ts';
import { colorize } from './terminal.ts';

const indent = ' '.repeat(12);

const formatNote = (text: string): string => colorize('gray', indent + text);

/** Lays out the steps of a plan in order, with their commands and undos. If a user runs any, they are named `Run`. */
export function listStepBlocks(steps: readonly StepView[], options: FormatOptions): Block[] {
  // A screen may leave out `Steps`, but not what the reader has to run.
  const name = steps.some(({ runBy }) => runBy === 'user') ? 'Run' : 'Steps';
  const toChange = (lines: string[]): Block[] => (lines.length > 0 ? [{ name, lines, isChange: true }] : []);
  const titles = steps.map((step) => formatStep(step, steps));
  const blocks = toBlocks(name, titles, options).flatMap((title, index) => {
    const step = steps[index];
    const isShown = step !== undefined && (!step.isReference || options.verbose);
    return [title, ...toChange(isShown ? formatCommands(step) : [])];
  });
  return [...blocks, ...toChange(formatUserUndos(steps))];
}

function formatCommands({ command, patch, template, undo, runBy, asked, withheld }: StepView): string[] {
  if (withheld === 'objections')
    return [formatNote("The request shows the command once you acknowledge the policy's objections.")];
  if (asked === 'rollback') return undo ? formatForCopying(undo) : [];
  const format = runBy === 'user' ? formatForCopying : formatForReading;
  return [
    ...(command ? format(command) : []),
    ...(template ? formatForReading(template) : []),
    ...(patch ? [formatNote('Commit this patch:'), ...format(patch)] : []),
    ...(undo && runBy === 'mendgate' ? [formatNote('To undo it:'), ...format(undo)] : []),
  ];
}

/** A user pastes one command after the other, so no undo stands between them. The last step is undone first. */
function formatUserUndos(steps: readonly StepView[]): string[] {
  return steps.toReversed().flatMap(({ number, undo, runBy, asked }) => {
    if (undo === undefined || runBy !== 'user' || asked === 'rollback') return [];
    return [formatNote(steps.length > 1 ? `To undo step ${number}:` : 'To undo it:'), ...formatForCopying(undo)];
  });
}

/** Indentation would change a value that has several lines, and would keep a here-document from ending. */
const formatForCopying = (command: string): string[] => ['', sanitizeText(command), ''];

/** The prefix keeps a line from imitating a part of the screen, and from being taken for something to run. */
const formatForReading = (command: string): string[] => [sanitizeText(command).replace(/^/gm, `${indent}> `)];
