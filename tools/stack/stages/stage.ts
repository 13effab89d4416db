import { sanitizeLine } from '../../../src/text/text.ts';

/** Something that was seen to happen on the way from an outage to its fix. */
export interface Stage {
  /** The service or the step, such as `SQS` or `Dry run`. */
  readonly name: string;
  readonly text: string;
  readonly problem?: 'FAILED' | 'Warning' | 'Skipped';
}

/** Prints a stage on one line, with the time at which it was seen. */
export function printStage({ name, text, problem }: Stage): void {
  const time = new Date().toTimeString().slice(0, 8);
  console.log(`${time}  ${name.padEnd(14)}  ${problem ? `${problem}. ` : ''}${sanitizeLine(text)}`);
}
