import { Option } from 'commander';
import { MendgateError } from '../../contracts/common/errors.ts';
import { sanitizeLine } from '../../contracts/common/text.ts';
import {
  formatSourceOptions,
  formatSourceScope,
  parseOptionValue,
  type SourceOption,
} from '../../contracts/diagnosis/evidence-sources.ts';
import { defineCommand } from '../define-command.ts';
import { collectValues, readInputText } from '../options.ts';
import { printLine, printTable } from '../output/terminal.ts';

interface SetOptions {
  type: string;
  option?: string[];
  credentialFile?: string;
  removeCredential?: true;
  project?: string;
  cluster?: string[];
}

/** The `evidence-sources` commands. */
export const evidenceSourcesCommand = defineCommand({
  usage: 'evidence-sources',
  examples: ['integrations evidence-sources', 'integrations evidence-sources test metrics'],
  commands: [
    defineCommand({
      usage: 'list',
      description: 'List the stored evidence sources',
      isDefault: true,
      examples: ['integrations evidence-sources list'],
      run: ({ client }) => client.call('list-evidence-sources'),
      print({ items, types }) {
        if (items.length === 0)
          return printLine(`No evidence sources found. The types are ${types.map(({ type }) => type).join(', ')}.`);
        printTable(
          ['NAME', 'TYPE', 'USED FOR', 'CREDENTIAL', 'OPTIONS'],
          items.map((item) => [
            item.name,
            item.config.type,
            formatSourceScope(item),
            item.hasCredential ? 'stored' : '',
            formatSourceOptions(item),
          ]),
        );
      },
    }),
    defineCommand({
      usage: 'set <name>',
      description: 'Create or replace an evidence source',
      options: [
        new Option('--type <type>', 'Type of source, such as prometheus').makeOptionMandatory(),
        new Option('--option <name=value>', 'An option of that type (repeatable)').argParser(collectValues),
        new Option('--credential-file <file>', 'File containing the credential (use - for stdin)'),
        new Option('--remove-credential', 'Remove the stored credential').conflicts('credentialFile'),
        new Option('--project <id>', "Use it only for this project's incidents"),
        new Option('--cluster <name>', 'Use it only for this cluster (repeatable)').argParser(collectValues),
      ],
      examples: [
        'integrations evidence-sources set metrics --type prometheus --option url=https://prometheus.internal --cluster prod',
      ],
      async run({ client, args: { name } }, options: SetOptions) {
        const { type, option = [], credentialFile, removeCredential, project, cluster: clusters } = options;
        const { types } = await client.call('list-evidence-sources');
        const known = types.find((item) => item.type === type)?.options ?? [];
        const config = { ...Object.fromEntries(option.map((pair) => parsePair(pair, known))), type };
        const credential = removeCredential ? null : credentialFile && readInputText(credentialFile).trim();
        const body = { config, credential, project, clusters };
        return client.call('put-evidence-source', { params: { source: name }, body });
      },
      print: ({ name }, { commandPrefix }) =>
        printLine(
          `Saved evidence source ${name}. To test it: ${commandPrefix} integrations evidence-sources test ${name}`,
        ),
    }),
    defineCommand({
      usage: 'test <name>',
      description: 'Read a sample from the server. Exits with 1 on failure',
      examples: ['integrations evidence-sources test metrics'],
      async run({ client, args: { name } }) {
        const body = await client.call('test-evidence-source', { params: { source: name } });
        if (!body.ok) process.exitCode = 1;
        return body;
      },
      print: ({ ok, message }) => printLine(`Test ${ok ? 'passed' : 'failed'}: ${sanitizeLine(message)}`),
    }),
    defineCommand({
      usage: 'remove <name>',
      description: 'Delete an evidence source and its credential',
      examples: ['integrations evidence-sources remove metrics'],
      run: ({ client, args }) => client.call('delete-evidence-source', { params: { source: args.name } }),
      print: ({ name }) => printLine(`Removed evidence source ${name}.`),
    }),
  ],
});

function parsePair(pair: string, options: readonly SourceOption[]): [string, unknown] {
  const [, name, text] = /^(\w+)=(.*)$/s.exec(pair) ?? [];
  if (name === undefined || text === undefined)
    throw new MendgateError('InvalidInput', `--option ${pair} has no name and value`, 'Use --option NAME=VALUE.');
  const option = options.find((item) => item.name === name);
  return [name, parseOptionValue(option, text)];
}
