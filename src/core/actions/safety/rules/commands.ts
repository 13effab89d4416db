// These messages reach email and chat, so they name a command by its step and never quote it.

import { type CommandStep, isUserStep } from '../../../../contracts/remediation/step.ts';
import { confirm, confirmDanger, type Objection, type SafetyRule } from '../rule.ts';

function checkCommand(step: CommandStep, name: string): Objection[] {
  const { command, effect, undo, loss, cautions = [] } = step;
  if (command === undefined) return [];
  const isOwn = command.program === 'sql' && !isUserStep(step);
  const subject = isOwn
    ? `Mendgate runs the exact text of ${name}, which the LLM wrote, on connection ${command.connection.name}`
    : `the LLM wrote ${name}, and Mendgate cannot check what it changes`;
  if (effect === 'read_only') return isOwn ? confirm(`${subject}. It only reads`) : [];
  const sentences = [
    `${subject}.`,
    ...cautions,
    ...(loss ? [`According to the LLM: ${loss}`] : []),
    ...(undo ? [] : ['It has no undo.']),
  ];
  return confirmDanger(sentences.join(' ').replace(/\.$/, ''));
}

/** Rates every command that can write as a danger, and has each one confirmed that Mendgate runs itself. */
export const command: SafetyRule = {
  id: 'command',
  check: ({ plan: { steps } }) =>
    steps.flatMap((step, index) =>
      step.type === 'command'
        ? checkCommand(step, steps.length > 1 ? `the command of step ${index + 1}` : 'this command')
        : [],
    ),
};
