import { createInterface } from 'node:readline/promises';
import { MendgateError } from '../contracts/common/errors.ts';
import type { Session } from './session.ts';

/** Whether a user can answer a prompt. */
export const canPrompt = ({ format }: Session): boolean => format !== 'json' && process.stdin.isTTY;

/**
 * Asks a yes-or-no question, unless `--yes` is set.
 *
 * @throws MendgateError `InvalidInput` with `hint` if no prompt can be shown.
 */
export async function askToConfirm(session: Session, question: string, hint: string): Promise<boolean> {
  if (session.yes) return true;
  if (!canPrompt(session))
    throw new MendgateError(
      'InvalidInput',
      'cannot ask for confirmation without a terminal or with --format json',
      hint,
    );
  const prompt = createInterface({ input: process.stdin, output: process.stdout });
  const answer = await prompt.question(`${question} [y/N] `);
  prompt.close();
  return /^y(es)?$/i.test(answer.trim());
}
