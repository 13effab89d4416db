// A command that a user is asked to run ends by printing its exit status, so that pasted output says whether it failed.

import type { StepReport } from '../../contracts/user-steps/report.ts';

/** The line can follow output that does not end in a line break. The echoed command has `$s` and does not match. */
const statusLine = /\[mendgate: step (\d{1,4}) exit status (\d{1,3})\]/g;

/** Makes a command print the status line of a step. The whole still exits with the command's own status. */
export const appendStatusLine = (command: string, step: number): string =>
  `${command}; (s=$?; echo "[mendgate: step ${step} exit status $s]"; exit $s)`;

/**
 * Lists what a report says about each step. Output is split at its status lines. The last line for a step counts, because
 * a command can be run again and can print such a line itself. An `exitStatus` that is given counts over all of them.
 *
 * @param numbers - The steps that the user was asked to run, in that order.
 */
export function listStepReports(
  { output = '', steps = [] }: { output?: string | undefined; steps?: readonly StepReport[] | undefined },
  numbers: readonly number[],
): StepReport[] {
  const parts = [
    ...splitOutput(output, numbers, numbers.length === 1 ? numbers[0] : undefined),
    ...steps.flatMap((step) => splitOutput(step.output ?? '', numbers, step.number)),
    ...steps.map(({ number, exitStatus }): StepReport => ({ number, exitStatus })),
  ];
  return numbers.flatMap((number) => {
    const own = parts.filter((part) => part.number === number);
    const exitStatus = own.findLast((part) => part.exitStatus !== undefined)?.exitStatus;
    const printed = own.flatMap((part) => part.output?.trim() || []).join('\n');
    return exitStatus === undefined && printed === '' ? [] : { number, exitStatus, output: printed || undefined };
  });
}

/** @param owner - The step that the text is known to be about, if there is one. */
function splitOutput(text: string, numbers: readonly number[], owner: number | undefined): StepReport[] {
  const parts: StepReport[] = [];
  let start = 0;
  for (const { 0: line, 1: step, 2: status, index } of text.matchAll(statusLine)) {
    if (Number(status) > 255) continue;
    parts.push({ number: Number(step), exitStatus: Number(status), output: text.slice(start, index) });
    start = index + line.length;
  }
  // Text after the last status line is from a command that was interrupted.
  const last = parts.at(-1)?.number;
  const number = owner ?? (last === undefined ? undefined : (numbers[numbers.indexOf(last) + 1] ?? last));
  return number === undefined ? parts : [...parts, { number, output: text.slice(start) }];
}
