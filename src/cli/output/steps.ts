import { sanitizeText } from '../../contracts/common/text.ts';
import { formatStep, type StepView } from '../../contracts/decision/steps.ts';
import { type Block, type FormatOptions, toBlocks } from './screen.ts';
import { colorize } from './terminal.ts';

/** Lays out the steps of a plan in order, each with its command and its undo. */
export function listStepBlocks(steps: readonly StepView[], options: FormatOptions): Block[] {
  const titles = steps.map((step) => formatStep(step, steps));
  return toBlocks('Steps', titles, options).flatMap((title, index) => {
    const step = steps[index];
    return step === undefined || (step.isReference && !options.verbose) ? title : [title, ...listCommandBlocks(step)];
  });
}

function listCommandBlocks({ command, patch, undo, runBy, asked }: StepView): Block[] {
  const format = runBy === 'user' ? formatForCopying : formatForReading;
  const undoLabel = asked === 'rollback' ? [] : [colorize('gray', '            To undo it:')];
  const lines = [
    ...(command ? format(command) : []),
    ...(patch ? [colorize('gray', '            Commit this patch:'), ...format(patch)] : []),
    ...(undo ? [...undoLabel, ...format(undo)] : []),
  ];
  return lines.length > 0 ? [{ name: 'Steps', lines, isChange: true }] : [];
}

/** Indentation would change a value that has several lines, and would keep a here-document from ending. */
const formatForCopying = (command: string): string[] => ['', sanitizeText(command), ''];

/** The prefix keeps a line from imitating a part of the screen, and from being taken for something to run. */
const formatForReading = (command: string): string[] => [sanitizeText(command).replace(/^/gm, '            > ')];
