import { Option } from 'commander';
import { MendgateError } from '../../contracts/common/errors.ts';
import { sanitizeLine } from '../../text/text.ts';
import { describeAuthor, listVersionChanges, nameVersion } from '../../views/config/history.ts';
import { saveSetting } from '../client/save-setting.ts';
import { askToConfirm } from '../confirm.ts';
import { defineCommand } from '../define-command.ts';
import { colorize, colorizeDiff, printJson, printLine } from '../output/terminal.ts';
import { formatMinute } from '../output/time.ts';

/** The `config history` command. */
export const historyCommand = defineCommand({
  usage: 'history <name> [version]',
  arguments: { version: { description: 'Print the document of this version. 0 is the default' } },
  options: [
    new Option('--limit <n>', 'Maximum number of versions, up to 50').default('20'),
    new Option('--from <version>', 'Start the list at this version instead of the latest'),
  ],
  examples: ['config history policy', 'config history policy 3'],
  async run({ client, args: { name, version } }, { limit, from }: { limit: string; from?: string }) {
    if (version !== undefined) return client.call('get-setting-version', { params: { name, version } });
    return client.call('list-setting-versions', { params: { name }, query: { limit: Number(limit), cursor: from } });
  },
  print(result) {
    if ('document' in result) return printJson(result.document);
    for (const item of result.items) {
      const origin = item.at === undefined ? [] : [formatMinute(item.at), sanitizeLine(describeAuthor(item))];
      printLine([colorize('bold', `Version ${item.version}`), ...origin].join('  '));
      for (const change of listVersionChanges(item)) printLine(`  ${sanitizeLine(change)}`);
    }
    if (result.cursor !== null) printLine(`To list earlier versions, add --from ${result.cursor}.`);
  },
});

/** The `config restore` command. */
export const restoreCommand = defineCommand({
  usage: 'restore <name> <version>',
  arguments: { version: { description: 'A version from `config history`. 0 is the default' } },
  examples: ['config restore policy 3'],
  async run(session) {
    const { client, args } = session;
    // The version to replace is read first, so that the diff cannot be older than it.
    const current = await client.call('get-setting', { params: { name: args.name } });
    const earlier = await client.call('get-setting-version', { params: args });
    if (session.format === 'table') printLine(colorizeDiff(earlier.diff ?? 'Nothing differs.', ''));
    const hint = 'Nothing was changed. To restore it without a question, add --yes.';
    if (!(await askToConfirm(session, `Restore ${nameVersion(earlier.version)} of ${earlier.name}?`, hint)))
      throw new MendgateError('Unprocessable', 'the setting was not restored', hint);
    return saveSetting(session, current, JSON.stringify(earlier.document), earlier.version);
  },
  print: ({ name, version }) => printLine(`Saved ${name} as version ${version}.`),
});
