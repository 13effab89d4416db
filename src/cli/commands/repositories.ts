import { Option } from 'commander';
import type { RequestBody } from '../../contracts/api/client.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { GitProvider, inferProvider, parseMapping } from '../../contracts/gitops/repository.ts';
import { defineCommand } from '../define-command.ts';
import { collectValues, readInputText } from '../options.ts';
import { printLine } from '../output/terminal.ts';

/** The `integrations set repository` command. */
export const setRepositoryCommand = defineCommand({
  usage: 'repository <id> <url>',
  description: 'Connect a repository, or replace its token and mappings',
  options: [
    new Option('--token-file <file>', 'File with an access token, or - for standard input').makeOptionMandatory(),
    new Option('--provider <name>', 'For Forgejo, use gitea. Default: from the host name').choices(GitProvider.options),
    new Option(
      '--map <pairs>',
      'Source of a namespace: cluster, namespace, path, and optionally name, branch, values (repeatable)',
    ).argParser(collectValues),
  ],
  examples: [
    'integrations set repository deploy https://github.com/acme/deploy --token-file token.txt',
    'integrations set repository deploy https://gitlab.com/acme/deploy --token-file - --map cluster=prod,namespace=shop,path=shop',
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
});
