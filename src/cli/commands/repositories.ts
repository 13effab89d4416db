import { Option } from 'commander';
import { MendgateError } from '../../contracts/common/errors.ts';
import { GitProvider, inferProvider, parseMapping } from '../../contracts/gitops/repository.ts';
import type { RequestBody } from '../../shared/api/client.ts';
import { describeUses } from '../../views/gitops/repository.ts';
import { defineCommand } from '../define-command.ts';
import { collectValues, readInputText } from '../options.ts';
import { printLine } from '../output/terminal.ts';

interface RepositoryOptions {
  tokenFile?: string;
  readTokenFile?: string;
  project?: string[];
  path?: string[];
  pullRequests: boolean;
  reading: boolean;
  provider?: string;
  map?: string[];
}

/** The `integrations set repository` command. */
export const setRepositoryCommand = defineCommand({
  usage: 'repository <id> <url>',
  description: 'Connect a repository for pull requests or for reading. A connected one keeps what you omit',
  options: [
    new Option('--token-file <file>', 'File with the token that opens pull requests, or - for standard input'),
    new Option(
      '--read-token-file <file>',
      'File with a read-only token, or -. Opens the code to incidents and their model',
    ),
    new Option(
      '--project <id>',
      'A project that may read it, or * for all (repeatable). Default: only incidents without a project',
    ).argParser(collectValues),
    new Option('--path <path>', 'A file or directory that may be read (repeatable). Default: all').argParser(
      collectValues,
    ),
    new Option('--no-pull-requests', 'Remove the token that opens pull requests').conflicts('tokenFile'),
    new Option('--no-reading', 'Close it for reading').conflicts(['readTokenFile', 'project', 'path']),
    new Option('--provider <name>', 'For Forgejo, use gitea. Default: from the host name').choices(GitProvider.options),
    new Option(
      '--map <pairs>',
      'Source of a namespace: cluster, namespace, path, and optionally name, branch, values (repeatable)',
    ).argParser(collectValues),
  ],
  examples: [
    'integrations set repository cart https://github.com/acme/cart --read-token-file token.txt --project SHOP --path src',
    'integrations set repository deploy https://github.com/acme/deploy --token-file token.txt',
    'integrations set repository deploy https://gitlab.com/acme/deploy --token-file - --map cluster=prod,namespace=shop,path=shop',
  ],
  async run({ client, args: { id, url } }, options: RepositoryOptions) {
    const params = { repository: id };
    const exists = (await client.call('list-repositories')).items.some((item) => item.id === id);
    const { body: stored, etag } = exists ? await client.callWithEtag('get-repository', { params }) : {};
    const provider = options.provider ?? stored?.provider ?? inferProvider(url);
    if (provider === undefined)
      throw new MendgateError(
        'InvalidInput',
        'the URL does not identify the provider',
        `Add --provider with one of ${GitProvider.options.join(', ')}.`,
      );
    const { tokenFile, readTokenFile, project, path } = options;
    if (stored === undefined && tokenFile === undefined && readTokenFile === undefined)
      throw new MendgateError(
        'InvalidInput',
        'a new repository needs a token',
        'Add --token-file or --read-token-file.',
      );
    const readToken = (file: string | undefined) => file && readInputText(file).trim();
    // A new token must not open more projects or paths than the old one.
    const reading = (readTokenFile ?? project ?? path) && {
      token: readToken(readTokenFile),
      projects: project ?? stored?.reading?.projects,
      paths: path?.map((item) => item.replace(/\/$/, '')) ?? stored?.reading?.paths,
    };
    const request = {
      provider,
      url,
      token: options.pullRequests ? readToken(tokenFile) : null,
      reading: options.reading ? reading : null,
      mappings: options.map?.map(parseMapping),
    };
    return client.call('connect-repository', {
      params,
      ifMatch: etag,
      mustBeNew: !exists,
      body: request as RequestBody<'connect-repository'>,
    });
  },
  print(result) {
    printLine(`Connected ${result.url}: ${describeUses(result).join('; ')}.`);
    if (!result.isReadOnly) printLine('New plans for the objects that it defines open pull requests.');
  },
});
