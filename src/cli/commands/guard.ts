import { createInterface } from 'node:readline';
import { Option } from 'commander';
import * as z from 'zod';
import { formatIssues, MendgateError } from '../../contracts/common/errors.ts';
import { tryParseJson } from '../../contracts/common/json.ts';
import { emptyGuardSettings, GuardRequest, GuardSettings } from '../../contracts/config/guard.ts';
import { type CommandGuard, loadCommandGuard } from '../../runtime/local/guard.ts';
import { defineCommand } from '../define-command.ts';
import { readInputText } from '../options.ts';
import { colorize, printJson, printLine } from '../output/terminal.ts';

const verdictStyle = { allow: 'green', review: 'yellow', refuse: 'red' } as const;
const LineId = z.object({ id: z.union([z.string(), z.number()]) });

/** The `guard` command, which works without a running server. */
export const guardCommand = defineCommand({
  usage: 'guard [command]',
  options: [
    new Option('--shell <language>', 'bash, postgres, mysql or sql (default: detected)'),
    new Option('--stdin', 'Read one {id, command, shell?} object per line and print one result per line'),
    new Option('--rules <file>', 'JSON file with a `guard` settings document'),
  ],
  examples: [
    "guard 'journalctl -u nginx | tail'",
    "guard --shell postgres 'SELECT pg_reload_conf()'",
    'guard --stdin < commands.jsonl',
  ],
  async run(
    { args: { command: text } },
    { shell, stdin = false, rules }: { shell?: string; stdin?: boolean; rules?: string },
  ) {
    if (stdin === (text !== undefined))
      throw new MendgateError('InvalidInput', 'give either a command or --stdin', "Example: guard 'df -h'");
    const guard = await loadCommandGuard(readGuardSettings(rules), Number.POSITIVE_INFINITY);
    if (text === undefined) {
      for await (const line of createInterface({ input: process.stdin, crlfDelay: Number.POSITIVE_INFINITY }))
        if (line.trim() !== '') printJson(classifyLine(guard, line, shell), 0);
      return undefined;
    }
    const result = guard({ command: text, shell });
    if (result.verdict !== 'allow') process.exitCode = 1;
    return result;
  },
  print: (result) =>
    printLine(`${colorize(verdictStyle[result.verdict], result.verdict)}: ${result.reason}\nRule: ${result.rule}`),
});

/** An invalid line also gets a result, so that one mistake does not lose the others. */
function classifyLine(guard: CommandGuard, line: string, shell: string | undefined): object {
  const value = tryParseJson(line);
  const id = LineId.safeParse(value).data?.id ?? null;
  const request = GuardRequest.safeParse(value);
  if (request.success) return { id, ...guard({ shell, ...request.data }) };
  const reason = `Expected a JSON object with "command": ${formatIssues(request.error)}`;
  return { id, verdict: 'refuse', rule: 'invalid-input', reason };
}

/** Reads a `guard` settings document from a file, or returns the defaults. */
export function readGuardSettings(file: string | undefined): GuardSettings {
  if (file === undefined) return emptyGuardSettings;
  const parsed = GuardSettings.safeParse(tryParseJson(readInputText(file)));
  if (parsed.success) return parsed.data;
  const example = `Example: ${JSON.stringify({ ...emptyGuardSettings, denylist: ['systemctl stop postgresql'] })}`;
  throw new MendgateError(
    'InvalidInput',
    `${file} is not a valid JSON rules file: ${formatIssues(parsed.error)}`,
    example,
  );
}
