import { Option } from 'commander';
import { MendgateError } from '../../contracts/common/errors.ts';
import { parseOptionValue, type SourceOption } from '../../contracts/diagnosis/evidence-sources.ts';
import { defineCommand } from '../define-command.ts';
import { collectValues, readInputText } from '../options.ts';
import { printLine } from '../output/terminal.ts';

interface SetOptions {
  type: string;
  option?: string[];
  credentialFile?: string;
  removeCredential?: true;
  project?: string;
  cluster?: string[];
}

/** The `integrations set evidence-source` command. */
export const setEvidenceSourceCommand = defineCommand({
  usage: 'evidence-source <name>',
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
    'integrations set evidence-source metrics --type prometheus --option url=https://prometheus.internal --cluster prod',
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
    printLine(`Saved evidence source ${name}. To test it: ${commandPrefix} integrations test evidence-source ${name}`),
});

function parsePair(pair: string, options: readonly SourceOption[]): [string, unknown] {
  const [, name, text] = /^(\w+)=(.*)$/s.exec(pair) ?? [];
  if (name === undefined || text === undefined)
    throw new MendgateError('InvalidInput', `--option ${pair} has no name and value`, 'Use --option NAME=VALUE.');
  const option = options.find((item) => item.name === name);
  return [name, parseOptionValue(option, text)];
}
