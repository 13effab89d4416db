import { Option } from 'commander';
import { SubmissionRequest, type SubmissionStatus } from '../../contracts/api/submissions.ts';
import { formatIssues, MendgateError } from '../../contracts/common/errors.ts';
import { locateDocs } from '../../runtime/local/docs.ts';
import { sanitizeLine } from '../../text/text.ts';
import { safetyLevelLabels } from '../../views/remediation/safety.ts';
import type { ApiClient } from '../client/api-client.ts';
import { waitForSubmission } from '../client/submissions.ts';
import { defineCommand } from '../define-command.ts';
import { parseWholeSeconds, readInputText } from '../options.ts';
import { printLine, printStderr, printTable } from '../output/terminal.ts';
import type { Session } from '../session.ts';

interface Options {
  wait?: boolean;
  timeout: number;
  key?: string;
}

const waitOptions = [
  new Option('--wait', 'Wait for the result, and exit with 1 unless every plan was executed and passed its checks'),
  new Option('--timeout <seconds>', 'How long to wait').argParser(parseWholeSeconds).default(3600),
];

/** The `approvals submit` command. */
export const submitCommand = defineCommand({
  usage: 'submit <file>',
  arguments: { file: { description: 'Plans in YAML or JSON, or - for stdin' } },
  options: [...waitOptions, new Option('--key <key>', 'Idempotency key, which makes it safe to repeat the command')],
  examples: ['approvals submit plans.yaml', 'approvals submit - --key run-42 --wait'],
  async run({ client, args }, options: Options) {
    const body = await readSubmission(args.file);
    const { incident, proposals } = await client.call('submit-proposals', { body, idempotencyKey: options.key });
    const approver = proposals[0]?.singleApprover;
    const needs = approver ? `${approver} (single-approver mode)` : 'another user';
    printStderr(`Submitted as incident ${incident}. Each plan needs the approval of ${needs}.`);
    for (const blocker of listBlockers(proposals)) printStderr(blocker);
    return readStatus(client, incident, options);
  },
  print: printStatus,
});

/** The `approvals status` command. */
export const statusCommand = defineCommand({
  usage: 'status <incident>',
  options: waitOptions,
  examples: ['approvals status 01K7M2Q', 'approvals status 01K7M2Q --wait --timeout 600'],
  run: ({ client, args }, options: Options) => readStatus(client, args.incident, options),
  print(status, session) {
    printStatus(status, session);
    for (const blocker of listBlockers(status.proposals)) printLine(blocker);
  },
});

/** The `mcp` command. */
export const mcpCommand = defineCommand({
  usage: 'mcp',
  options: [new Option('--read-only', 'Omit the tools that propose plans and answer questions')],
  examples: ['integrations mcp', 'integrations mcp --server https://mendgate.example.com --read-only'],
  async run({ client }, { readOnly = false }: { readOnly?: boolean }) {
    const { serveMcp } = await import('../mcp.ts');
    await serveMcp({ client, readOnly });
  },
});

async function readSubmission(file: string): Promise<SubmissionRequest> {
  const text = readInputText(file);
  const { parseYaml } = await import('../../shared/common/parse-yaml.ts');
  const invalid = (message: string) =>
    new MendgateError(
      'InvalidInput',
      `${file}: ${message}`,
      `See ${locateDocs('docs/guides/submit-plans.md')} for the format.`,
    );
  let value: unknown;
  try {
    value = parseYaml(text);
  } catch (error) {
    throw invalid((error as Error).message);
  }
  const parsed = SubmissionRequest.safeParse(value);
  if (!parsed.success) throw invalid(formatIssues(parsed.error));
  return parsed.data;
}

async function readStatus(client: ApiClient, incident: string, { wait, timeout }: Options): Promise<SubmissionStatus> {
  const options = wait ? { seconds: timeout, onStatus: createProgressPrinter() } : { seconds: 0 };
  const result = await waitForSubmission(client, incident, options);
  if (wait && !result.succeeded) process.exitCode = 1;
  if (wait && !result.done) printStderr(`No result after ${timeout} seconds. The plans can still be approved and run.`);
  return result;
}

const listBlockers = (proposals: SubmissionStatus['proposals']): Set<string> =>
  new Set(proposals.flatMap(({ blocker }) => (blocker === undefined ? [] : sanitizeLine(blocker))));

function printStatus({ incident, proposals, done }: SubmissionStatus, { commandPrefix }: Session): void {
  printTable(
    ['STATUS', 'RATING', 'PLAN', 'DETAIL'],
    proposals.map((item) => [item.label, safetyLevelLabels[item.level], item.title, item.question ?? item.reason]),
  );
  if (!done) printLine(`\nWait for the result: ${commandPrefix} approvals status ${incident} --wait`);
}

function createProgressPrinter(): (status: SubmissionStatus) => void {
  const printed = new Map<string, string>();
  return ({ proposals }) => {
    for (const { id, title, label, question } of proposals) {
      const line = `${title}: ${label}${question ? ` (${question})` : ''}`;
      if (printed.get(id) !== line) printStderr(line);
      printed.set(id, line);
    }
  };
}
