import { createInterface } from 'node:readline';
import { setTimeout as wait } from 'node:timers/promises';
import { MendgateError } from '../contracts/common/errors.ts';
import { sanitizeText } from '../text/text.ts';
import type { Session } from './session.ts';

/** Whether a user can answer a prompt. */
export const canPrompt = ({ format }: Session): boolean => format !== 'json' && process.stdin.isTTY;

/**
 * Asks yes-or-no questions on stderr, and repeats each until it gets one of the two answers.
 *
 * @returns True if every answer is yes, false at the first no, and undefined if the input ends or `signal` aborts.
 */
export async function askYesOrNo(questions: readonly string[], signal?: AbortSignal): Promise<boolean | undefined> {
  await discardTypedInput();
  if (process.stdin.readableEnded) return undefined;
  const remaining = [...questions];
  const prompt = () => process.stderr.write(sanitizeText(`${remaining[0]} [yes/no] `));
  using lines = createInterface({ input: process.stdin, signal });
  prompt();
  for await (const line of lines) {
    if (/^no?$/i.test(line.trim())) return false;
    if (/^y(es)?$/i.test(line.trim())) remaining.shift();
    if (remaining.length === 0) return true;
    prompt();
  }
  process.stderr.write('\n');
  return undefined;
}

/**
 * Asks for confirmation, unless `--yes` is set.
 *
 * @throws MendgateError `InvalidInput` with `hint` if no prompt can be shown.
 */
export async function askToConfirm(session: Session, question: string, hint: string): Promise<boolean> {
  if (session.yes) return true;
  if (canPrompt(session)) return (await askYesOrNo([question])) === true;
  throw new MendgateError('InvalidInput', 'cannot ask for confirmation without a terminal or with --format json', hint);
}

/** What was typed before a question appeared must not answer it. Raw mode also releases a partial line. */
async function discardTypedInput(): Promise<void> {
  if (!process.stdin.isTTY) return;
  process.stdin.setRawMode(true).resume();
  await wait(100);
  process.stdin.setRawMode(false).pause();
}
