import { formatWords, requireCondition } from './shell.ts';

/** Formats a call of the AWS CLI. The Region comes last, because the last occurrence of an option counts. */
export const formatAws = (region: string | undefined, ...args: string[]): string =>
  formatWords('aws', ...args, ...(region ? ['--region', region] : []));

/** Makes a command refuse to run with the credentials of another AWS account. */
export function requireAccount(account: string | undefined, command: string): string {
  if (account === undefined) return command;
  const condition = `[ "$(aws sts get-caller-identity --query Account --output text)" = ${formatWords(account)} ]`;
  return requireCondition(condition, `Sign in to AWS account ${account} first.`, command);
}
