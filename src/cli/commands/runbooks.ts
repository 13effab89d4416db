import { statSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { Option } from 'commander';
import type { RunbookDetails, SavedRunbook } from '../../contracts/api/runbooks.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { listRunbookSteps, maxRunbookLength } from '../../contracts/runbooks/definition.ts';
import type { Runbook } from '../../contracts/runbooks/runbook.ts';
import { formatCitation } from '../../views/knowledge/citation.ts';
import { describeRunbookStep, formatRunbookProblem } from '../../views/runbooks/definition.ts';
import { describeRunbookAudience, describeRunbookOrigin, describeRunbookStatus } from '../../views/runbooks/runbook.ts';
import type { ApiClient } from '../client/api-client.ts';
import { defineCommand } from '../define-command.ts';
import { readInputText } from '../options.ts';
import { colorizeDiff, printLine, printTable } from '../output/terminal.ts';
import { formatMinute } from '../output/time.ts';
import { listYamlFiles, runbookRunCommands } from './runbook-runs.ts';

type Version = string | undefined;
interface ImportOptions {
  activate?: boolean;
  select?: string;
}

/** The `runbooks` commands. */
export const runbooksCommand = defineCommand({
  usage: 'runbooks',
  examples: ['runbooks import examples/runbooks', 'runbooks activate disk-full 1'],
  commands: [
    defineCommand({
      usage: 'list',
      description: 'List runbooks',
      isDefault: true,
      options: [new Option('--all', 'Include archived runbooks')],
      examples: ['runbooks list --all'],
      async run({ client }, { all }: { all?: boolean }) {
        const items = (await client.call('list-runbooks')).items.filter(({ archived }) => all || !archived);
        return { items };
      },
      print({ items }) {
        if (items.length === 0) return printLine('No runbooks found. Add some with `mendgate runbooks import`.');
        printTable(
          ['NAME', 'STATUS', 'VISIBLE TO', 'DRAFTED FROM', 'UPDATED', 'TITLE'],
          items.map((runbook) => [
            runbook.name,
            describeRunbookStatus(runbook),
            describeRunbookAudience(runbook),
            runbook.origin?.method ?? '-',
            formatMinute(runbook.updatedAt),
            runbook.title,
          ]),
        );
      },
    }),
    defineCommand({
      usage: 'show <name> [version]',
      description: 'Show a version with its problems, sources and history, or export it with --format yaml or markdown',
      documentFormats: ['yaml', 'markdown'],
      examples: ['runbooks show disk-full', 'runbooks show disk-full 2 --format yaml > disk-full.yaml'],
      run: ({ client, args: { name, version: number } }) => fetchDetails(client, name, number),
      print(details, { documentFormat, args: { name } }) {
        const { runbook, version, markdown, problems, history } = details;
        if (documentFormat)
          return printLine((documentFormat === 'yaml' ? version.source : markdown).replace(/\n$/, ''));
        printLine(`Version ${version.version} of ${name} (${describeRunbookStatus(runbook)})`);
        if (runbook.origin) printLine(describeRunbookOrigin(runbook.origin));
        printLine(`\n${version.source.trimEnd()}\n`);
        for (const problem of problems) printLine(`${problem.severity}: ${formatRunbookProblem(problem)}`);
        for (const citation of version.citations) printLine(formatCitation(citation));
        printReview(details);
        printTable(
          ['VERSION', 'AUTHOR', 'SAVED', 'COMMENT'],
          history.map((entry) => [
            String(entry.version),
            entry.author,
            formatMinute(entry.createdAt),
            entry.comment ?? '',
          ]),
        );
      },
    }),
    defineCommand({
      usage: 'draft <incident>',
      description: 'Find or draft a runbook, or save a successful fix as one',
      options: [new Option('--name <name>', 'Create a runbook with this name even if a similar one exists')],
      examples: ['runbooks draft 01KJM6Q8Z3T4V5W6X7Y8Z9A0BC'],
      async run({ client, args: { incident } }, { name }: { name?: string }) {
        const params = { incident };
        let body = await client.call('draft-runbook', { params, body: { name } });
        while (body.draft?.status === 'pending') {
          await setTimeout(500);
          body = await client.call('get-runbook-draft', { params });
        }
        if (body.draft?.runbook === undefined) process.exitCode = 1;
        return body;
      },
      print({ draft }) {
        const { message, runbook } = draft ?? {};
        printLine(message);
        if (runbook) printLine(`Review it with \`mendgate runbooks show ${runbook.name} ${runbook.version}\`.`);
      },
    }),
    defineCommand({
      usage: 'diff <name> [from] [to]',
      description: 'Compare versions (default: the active and the latest)',
      examples: ['runbooks diff disk-full 1 3'],
      run: ({ client, args: { name, from, to } }) =>
        client.call('diff-runbook', {
          params: { runbook: name },
          query: { from: parseOptionalVersion(from), to: parseOptionalVersion(to) },
        }),
      print: (result) => printLine(result.diff === '' ? 'No differences.' : colorizeDiff(result.diff, '')),
    }),
    defineCommand({
      usage: 'activate <name> <version>',
      description: 'Make the version that you reviewed the one that runs',
      options: [new Option('--confirm <steps>', 'Confirm these steps of a drafted runbook, as numbered by `show`')],
      examples: ['runbooks activate disk-full 2', 'runbooks activate disk-full 2 --confirm 2,4'],
      run: ({ client, args: { name, version } }, { confirm }: { confirm?: string }) =>
        client.call('activate-runbook', {
          params: { runbook: name },
          body: { version: parseVersion(version), confirmedSteps: parseNumbers(confirm) },
        }),
      print: printStatus,
    }),
    defineCommand({
      usage: 'share <name>',
      description: 'Let all projects see and run a drafted runbook',
      examples: ['runbooks share disk-full'],
      run: ({ client, args: { name } }) => client.call('share-runbook', { params: { runbook: name } }),
      print: ({ name }) => printLine(`All projects can now see ${name}, with its versions and sources.`),
    }),
    defineCommand({
      usage: 'deactivate <name>',
      description: 'Stop a runbook from running',
      options: [new Option('--archive', 'Also hide it, and do not draft it again')],
      examples: ['runbooks deactivate disk-full --archive'],
      run: ({ client, args: { name } }, { archive }: { archive?: boolean }) =>
        client.call(archive ? 'archive-runbook' : 'deactivate-runbook', { params: { runbook: name } }),
      print: printStatus,
    }),
    defineCommand({
      usage: 'import <paths...>',
      description: 'Save YAML files or folders as new versions',
      options: [
        new Option('--activate', 'Also activate them, for files that were reviewed elsewhere'),
        new Option('--select <entries>', 'Make steps of these left-out commands of one file, as numbered by `show`'),
      ],
      examples: ['runbooks import examples/runbooks', 'runbooks import disk-full.yaml --select 1,3'],
      // A bad file does not stop the others.
      async run({ client, args: { paths } }, options: ImportOptions) {
        const files = new Set(paths.flatMap(listYamlFiles));
        if (options.select !== undefined && files.size > 1)
          throw new MendgateError('InvalidInput', `--select got ${files.size} files`, 'Import one file at a time.');
        const items: ({ file: string } & (SavedRunbook | { error: string }))[] = [];
        for (const file of files)
          items.push({ file, ...(await importFile(client, file, options).catch(describeFileError)) });
        if (items.some((item) => 'error' in item)) process.exitCode = 1;
        return { items };
      },
      print({ items }, _session, options) {
        const suffix = options.activate ? ', active' : '';
        for (const item of items) {
          if ('error' in item) printLine(`${item.file}: ${item.error}`);
          else
            printLine(`${item.file}: ${item.name} v${item.version} ${item.changed ? 'saved' : 'unchanged'}${suffix}`);
        }
      },
    }),
    ...runbookRunCommands,
  ],
});

function parseVersion(text: string): number {
  if (/^v?[1-9]\d{0,5}$/.test(text)) return Number(text.replace('v', ''));
  throw new MendgateError('InvalidInput', `${text} is not a version`, 'Use a number from `mendgate runbooks show`.');
}

const parseOptionalVersion = (text: Version) => (text === undefined ? undefined : parseVersion(text));

function parseNumbers(text: string | undefined): number[] | undefined {
  if (text === undefined || /^[1-9]\d?(,[1-9]\d?)*$/.test(text)) return text?.split(',').map(Number);
  throw new MendgateError('InvalidInput', `${text} is not a list of numbers`, 'Separate them with commas, as in 1,3.');
}

/** Prints the left-out commands with their passages, and the steps to confirm, with the numbers that select them. */
function printReview({ version: { definition, citations }, stepsToConfirm }: RunbookDetails): void {
  const printBlock = (prefix: string, text = '') => printLine(text.replace(/^/gm, prefix));
  const { leftOut = [] } = definition;
  if (leftOut.length > 0) printLine('\nLeft out. Add some as steps with `mendgate runbooks import FILE --select`:');
  for (const [index, { text, heading, reason, sources }] of leftOut.entries()) {
    printLine(`${index + 1}. ${heading} (${reason})`);
    printBlock('   ', text);
    for (const passage of citations.filter(({ id }) => sources?.includes(id))) printBlock('   > ', passage.text);
  }
  if (stepsToConfirm.length > 0) printLine('\nSteps to confirm with `mendgate runbooks activate --confirm`:');
  for (const [index, step] of listRunbookSteps(definition).entries()) {
    if (!stepsToConfirm.includes(index + 1)) continue;
    printLine(`${index + 1}. ${step.name}`);
    printBlock('   ', describeRunbookStep(step));
  }
}

const fetchDetails = (client: ApiClient, runbook: string, version: Version) =>
  client.call('get-runbook', { params: { runbook }, query: { version: parseOptionalVersion(version) } });

function printStatus(runbook: Runbook): void {
  printLine(`${runbook.name}: ${describeRunbookStatus(runbook)}`);
}

async function importFile(client: ApiClient, file: string, options: ImportOptions): Promise<SavedRunbook> {
  if (statSync(file).size > 4 * maxRunbookLength)
    throw new MendgateError('TooLarge', `longer than ${maxRunbookLength} characters`, 'Split the runbook.');
  const body = await client.call('save-runbook', {
    body: { source: readInputText(file), select: parseNumbers(options.select) },
  });
  if (options.activate)
    await client.call('activate-runbook', { params: { runbook: body.name }, body: { version: body.version } });
  return body;
}

function describeFileError(error: Error): { error: string } {
  if (error instanceof MendgateError && !['Unprocessable', 'InvalidInput', 'TooLarge'].includes(error.code))
    throw error;
  return { error: error.message };
}
