import { Option } from 'commander';
import { TokenScope } from '../../contracts/auth/scopes.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { sanitizeLine } from '../../text/text.ts';
import { scopeDescriptions } from '../../views/auth/scopes.ts';
import { signInNote } from '../../views/auth/user.ts';
import { defineCommand } from '../define-command.ts';
import { collectValues } from '../options.ts';
import { printUsedColumns } from '../output/features.ts';
import { printLine, printStderr } from '../output/terminal.ts';

const tokenTypes = { start: 'server', user: 'login', 'sign-in': 'session', service: 'service' } as const;
const scopeHelp = TokenScope.options.map((scope) => `  ${scope.padEnd(13)} ${scopeDescriptions[scope]}`);

interface AddTokenOptions {
  scope?: TokenScope[];
  project?: string[];
  days: string;
}

/** The `tokens` commands. */
export const tokensCommand = defineCommand({
  usage: 'tokens',
  examples: ['access tokens list'],
  commands: [
    defineCommand({
      usage: 'list',
      description: 'List active tokens and sessions without their secrets',
      examples: ['access tokens list'],
      run: async ({ client }) => ({ items: await client.listAll('list-tokens'), cursor: null }),
      print({ items }, { client }) {
        const rows = items.map((token) => [
          token.id.slice(0, 12),
          tokenTypes[token.origin],
          token.user,
          token.name ?? '-',
          token.scopes?.join(', ') ?? '-',
          token.projects?.join(', ') ?? '-',
          token.expiresAt ?? '-',
          token.signInBy ?? '-',
        ]);
        return printUsedColumns(
          client,
          ['ID', 'TYPE', 'USER', 'NAME', 'SCOPES', 'PROJECTS', 'EXPIRES', 'SIGN IN BY'],
          rows.map((row) => row.map(sanitizeLine)),
        );
      },
    }),
    defineCommand({
      usage: 'add <name>',
      description: 'Create a service token for a script or agent; it cannot vote',
      options: [
        new Option('--scope <scope>', 'What the token may do besides reading (repeatable)').argParser(collectValues),
        new Option('--project <id>', 'Limit the token to a project (repeatable)').argParser(collectValues),
        new Option('--days <days>', 'Days until the token expires (1-366)').default('90'),
      ],
      notes: `Scopes:\n${scopeHelp.join('\n')}`,
      examples: ['access tokens add ci --scope propose --days 30'],
      run({ client, args: { name } }, { scope, project, days }: AddTokenOptions) {
        const request = { name, scopes: scope, projects: project, days: parseDays(days) };
        return client.call('create-token', { body: request });
      },
      print({ token, scopes, expiresAt, signInBy }) {
        printLine(token);
        printStderr(`Scopes: ${scopes.join(', ')}. Valid until ${expiresAt}. It is not shown again.`);
        if (signInBy !== undefined && signInBy < expiresAt) printStderr(signInNote);
      },
    }),
    defineCommand({
      usage: 'revoke <id>',
      description: 'Revoke a token or session by ID or ID prefix',
      examples: ['access tokens revoke 3fa85f645717'],
      run: ({ client, args: { id } }) => client.call('revoke-token', { params: { token: id } }),
      print: ({ id, user }) => printLine(`Revoked ${id.slice(0, 12)} for ${user}.`),
    }),
  ],
});

function parseDays(text: string): number {
  const days = Number(text);
  if (Number.isInteger(days) && days >= 1 && days <= 366) return days;
  throw new MendgateError(
    'InvalidInput',
    `--days ${text} is not a valid number of days`,
    'Use an integer from 1 to 366.',
  );
}
