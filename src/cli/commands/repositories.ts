import { Option } from 'commander';
import type { RequestBody } from '../../contracts/api/client.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { GitProvider, inferProvider, parseMapping } from '../../contracts/gitops/repository.ts';
import { defineCommand } from '../define-command.ts';
import { collectValues, readInputText } from '../options.ts';
import { printLine, printTable } from '../output/terminal.ts';

/** The `repositories` commands. */
export const repositoriesCommand = defineCommand({
  usage: 'repositories',
  examples: ['integrations repositories list'],
  commands: [
    defineCommand({
      usage: 'list',
      description: 'List connected repositories',
      isDefault: true,
      examples: ['integrations repositories list'],
      run: ({ client }) => client.call('list-repositories'),
      print(list) {
        if (list.items.length === 0) return printLine('No repositories are connected.');
        printTable(
          ['REPOSITORY', 'PROVIDER', 'URL', 'MAPPINGS'],
          list.items.map(({ id, provider, url, mappings }) => [id, provider, url, String(mappings.length)]),
        );
      },
    }),
    defineCommand({
      usage: 'connect <id> <url>',
      description: 'Connect a repository, or replace its token and mappings',
      options: [
        new Option('--token-file <file>', 'File with an access token, or - for standard input').makeOptionMandatory(),
        new Option('--provider <name>', 'For Forgejo, use gitea. Default: from the host name').choices(
          GitProvider.options,
        ),
        new Option(
          '--map <pairs>',
          'Source of a namespace: cluster, namespace, path, and optionally name, branch, values (repeatable)',
        ).argParser(collectValues),
      ],
      examples: [
        'integrations repositories connect deploy https://github.com/acme/deploy --token-file token.txt',
        'integrations repositories connect deploy https://gitlab.com/acme/deploy --token-file - --map cluster=prod,namespace=shop,path=shop',
      ],
      run({ client, args: { id, url } }, options: { tokenFile: string; provider?: string; map?: string[] }) {
        const provider = options.provider ?? inferProvider(url);
        if (provider === undefined)
          throw new MendgateError(
            'InvalidInput',
            'the URL does not identify the provider',
            `Add --provider with one of ${GitProvider.options.join(', ')}.`,
          );
        const request = {
          provider,
          url,
          token: readInputText(options.tokenFile).trim(),
          mappings: options.map?.map(parseMapping),
        };
        return client.call('connect-repository', {
          params: { repository: id },
          body: request as RequestBody<'connect-repository'>,
        });
      },
      print: (result) =>
        printLine(`Connected ${result.url}. New plans for the objects that it defines open pull requests.`),
    }),
    defineCommand({
      usage: 'test <id>',
      description: 'Check the token and the mappings, and whether edits can be proven',
      examples: ['integrations repositories test deploy'],
      async run({ client, args: { id } }) {
        const result = await client.call('test-repository', { params: { repository: id } });
        if (!result.ok) process.exitCode = 1;
        return result;
      },
      print: ({ message }) => printLine(message),
    }),
    defineCommand({
      usage: 'disconnect <id>',
      description: 'Disconnect a repository',
      examples: ['integrations repositories disconnect deploy'],
      run: ({ client, args: { id } }) => client.call('disconnect-repository', { params: { repository: id } }),
      print: ({ url }) => printLine(`Disconnected ${url}. Revoke its token at the provider too.`),
    }),
  ],
});
