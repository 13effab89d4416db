import { createInterface } from 'node:readline';
import type { Command } from 'commander';
import * as z from 'zod';
import { formatIssues, MendgateError } from '../../contracts/common/errors.ts';
import { tryParseJson } from '../../contracts/common/json.ts';
import { emptyGuardSettings, GuardRequest, GuardSettings } from '../../contracts/config/guard.ts';
import { type CommandGuard, loadCommandGuard } from '../../runtime/local/guard.ts';
import { formatExamples, readInputText } from '../options.ts';
import { colorize, printJson, printLine } from '../output/terminal.ts';
import { createSession } from '../session.ts';

const verdictStyle = { allow: 'green', review: 'yellow', refuse: 'red' } as const;
const LineId = z.object({ id: z.union([z.string(), z.number()]) });

/** Registers `guard`, which works without a running server. */
export function registerGuardCommand(program: Command): void {
  program
    .command('guard [command]')
    .description('Classify a shell command or SQL statement as allow, review or refuse, without running it')
    .option('--shell <language>', 'bash, postgres, mysql or sql (default: detected)')
    .option('--stdin', 'Read one {id, command, shell?} object per line and print one result per line')
    .option('--rules <file>', 'JSON file with a `guard` settings document')
    .addHelpText(
      'after',
      formatExamples(
        "guard 'journalctl -u nginx | tail'",
        "guard --shell postgres 'SELECT pg_reload_conf()'",
        'guard --stdin < commands.jsonl',
      ),
    )
    .action(classify);
}

async function classify(
  text: string | undefined,
  { shell, stdin = false, rules }: { shell?: string; stdin?: boolean; rules?: string },
  command: Command,
): Promise<void> {
  const { format } = createSession(command);
  if (stdin === (text !== undefined))
    throw new MendgateError('InvalidInput', 'give either a command or --stdin', "Example: guard 'df -h'");
  const guard = await loadCommandGuard(readGuardSettings(rules));
  if (text === undefined) {
    for await (const line of createInterface({ input: process.stdin, crlfDelay: Number.POSITIVE_INFINITY }))
      if (line.trim() !== '') printJson(classifyLine(guard, line, shell), 0);
    return;
  }
  const result = guard({ command: text, shell });
  if (result.verdict !== 'allow') process.exitCode = 1;
  if (format === 'json') printJson(result);
  else printLine(`${colorize(verdictStyle[result.verdict], result.verdict)}: ${result.reason}\nRule: ${result.rule}`);
}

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
  const example = 'Example: { "denylist": ["systemctl stop postgresql"] }';
  throw new MendgateError(
    'InvalidInput',
    `${file} is not a valid JSON rules file: ${formatIssues(parsed.error)}`,
    example,
  );
}
