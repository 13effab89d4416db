import type { Command } from 'commander';
import type { CreateTokenResponse, RevokeTokenResponse, TokenView } from '../../contracts/api/auth.ts';
import { scopeDescriptions, TokenScope } from '../../contracts/auth/scopes.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { sanitizeLine } from '../../contracts/common/text.ts';
import { type ApiClient, fetchAllPages } from '../client/api-client.ts';
import { collectValues, formatExamples } from '../options.ts';
import { printJson, printLine, printStderr, printTable } from '../output/terminal.ts';
import { createSession } from '../session.ts';

const tokenTypes = { start: 'server', user: 'login', 'sign-in': 'session', service: 'service' } as const;
const scopeHelp = TokenScope.options.map((scope) => `  ${scope.padEnd(10)} ${scopeDescriptions[scope]}`);

interface AddTokenOptions {
  scope?: string[];
  project?: string[];
  days: string;
}

/** Registers `tokens list`, `add` and `revoke`. */
export function registerTokenCommands(program: Command): void {
  const tokens = program
    .command('tokens')
    .description('Manage service tokens, CLI logins and browser sessions')
    .addHelpText('after', formatExamples('tokens list'));
  tokens
    .command('list')
    .description('List active tokens and sessions without their secrets')
    .addHelpText('after', formatExamples('tokens list'))
    .action(async (_options: object, command: Command) => {
      const session = createSession(command);
      const items = await listTokens(session.client());
      if (session.format === 'json') return printJson({ items, cursor: null });
      const rows = items.map((token) => [
        token.id.slice(0, 12),
        tokenTypes[token.origin],
        token.user,
        token.name ?? '-',
        token.scopes?.join(', ') ?? '-',
        token.projects?.join(', ') ?? '-',
        token.expiresAt ?? '-',
      ]);
      printTable(
        ['ID', 'TYPE', 'USER', 'NAME', 'SCOPES', 'PROJECTS', 'EXPIRES'],
        rows.map((row) => row.map(sanitizeLine)),
      );
    });
  tokens
    .command('add <name>')
    .description('Create a service token for a script or agent; it cannot vote')
    .addHelpText('after', `\nScopes:\n${scopeHelp.join('\n')}`)
    .addHelpText('after', formatExamples('tokens add ci --scope propose --days 30'))
    .option('--scope <scope>', 'What the token may do besides reading (repeatable)', collectValues)
    .option('--project <id>', 'Limit the token to a project (repeatable)', collectValues)
    .option('--days <days>', 'Days until the token expires (1-366)', '90')
    .action(async (name: string, { scope, project, days }: AddTokenOptions, command: Command) => {
      const session = createSession(command);
      const request = { name, scopes: scope, projects: project, days: parseDays(days) };
      const { body } = await session.client().send<CreateTokenResponse>('POST', '/api/v1/tokens', request);
      if (session.format === 'json') return printJson(body);
      printLine(body.token);
      printStderr(`Scopes: ${body.scopes.join(', ')}. Valid until ${body.expiresAt}. It is not shown again.`);
    });
  tokens
    .command('revoke <id>')
    .description('Revoke a token or session by ID or ID prefix')
    .addHelpText('after', formatExamples('tokens revoke 3fa85f645717'))
    .action(async (id: string, _options: object, command: Command) => {
      const session = createSession(command);
      const client = session.client();
      const [match, ...others] = (await listTokens(client)).filter((token) => token.id.startsWith(id.toLowerCase()));
      if (match === undefined)
        throw new MendgateError(
          'NotFound',
          `token "${id}" not found`,
          `To list tokens: ${session.commandPrefix} tokens list`,
        );
      if (others.length > 0)
        throw new MendgateError(
          'InvalidInput',
          `"${id}" matches ${others.length + 1} tokens`,
          'Use a longer ID prefix.',
        );
      const { body } = await client.send<RevokeTokenResponse>('DELETE', `/api/v1/tokens/${match.id}`);
      if (session.format === 'json') return printJson(body);
      printLine(`Revoked ${tokenTypes[match.origin]} ${match.id.slice(0, 12)} for ${body.user}.`);
    });
}

async function listTokens(client: ApiClient): Promise<TokenView[]> {
  return fetchAllPages(client, '/api/v1/tokens');
}

function parseDays(text: string): number {
  const days = Number(text);
  if (Number.isInteger(days) && days >= 1 && days <= 366) return days;
  throw new MendgateError(
    'InvalidInput',
    `--days ${text} is not a valid number of days`,
    'Use an integer from 1 to 366.',
  );
}
