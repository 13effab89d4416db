import { createHash, randomBytes } from 'node:crypto';
import { hostname } from 'node:os';
import { setTimeout } from 'node:timers/promises';
import { Option } from 'commander';
import { SiteConfig } from '../../contracts/api/system.ts';
import type { CurrentUser } from '../../contracts/api/users.ts';
import { tokenPrefix } from '../../contracts/auth/token.ts';
import { errorCodes, MendgateError, toMendgateError } from '../../contracts/common/errors.ts';
import { isLocalhost } from '../../contracts/common/hosts.ts';
import { assertDirectoryFormat } from '../../runtime/local/server-discovery.ts';
import { sanitizeLine } from '../../text/text.ts';
import { describeCredential, formatLoginCode } from '../../views/auth/principal.ts';
import { type ApiClient, createApiClient } from '../client/api-client.ts';
import { findLoginToken, readLogins, removeLogin, saveLogin } from '../client/logins.ts';
import { defineCommand } from '../define-command.ts';
import { loadHeadingFilter } from '../output/features.ts';
import { printLine, printStderr } from '../output/terminal.ts';
import { createSession, type Session } from '../session.ts';

const timeoutMinutes = 10;
const pollIntervalMs = 1000;

/** The `login` command. */
export const loginCommand = defineCommand({
  usage: 'login [url]',
  options: [new Option('--no-browser', 'Print the link without opening it')],
  examples: ['access login https://mendgate.example.com'],
  async run({ command, args: { url }, ...session }, { browser }: { browser: boolean }) {
    const server = resolveServer(session, url);
    assertDirectoryFormat(session.data);
    const me = await logIn(session, server, browser);
    if (process.env.MENDGATE_TOKEN) printStderr('MENDGATE_TOKEN is set. Unset it to use this login.');
    if (createSession(command).isLocal)
      printStderr(`A local server is running. Add --server ${server} to use this login.`);
    return { server, ...me };
  },
  print: (me, { data }) =>
    printIdentity(me, createApiClient({ data, server: me.server, token: findLoginToken(data, me.server) })),
});

/** The `logout` command. */
export const logoutCommand = defineCommand({
  usage: 'logout [url]',
  examples: ['access logout'],
  async run({ args: { url }, ...session }) {
    const server = resolveServer(session, url);
    assertDirectoryFormat(session.data);
    const ended = await logOut(session, server);
    return { server, ended };
  },
  print: ({ server, ended }) => printLine(ended ? `Logged out of ${server}.` : `Not logged in to ${server}.`),
});

/** The `whoami` command. */
export const whoamiCommand = defineCommand({
  usage: 'whoami',
  examples: ['access whoami'],
  run: async ({ client }) => ({ server: client.address, ...(await client.call('get-me')) }),
  print: (me, { client }) => printIdentity(me, client),
});

function resolveServer({ data, server }: Session, argument: string | undefined): string {
  const text = argument ?? server ?? readLogins(data).current;
  const hint = 'Example: mendgate access login https://mendgate.example.com';
  if (text === undefined)
    throw new MendgateError('InvalidInput', 'no URL was given, and there is no saved login', hint);
  const url = URL.parse(text.includes('://') ? text : `https://${text}`);
  if (url !== null && /^https?:$/.test(url.protocol)) return url.origin;
  throw new MendgateError('InvalidInput', `${text} is not an HTTP or HTTPS URL`, hint);
}

const getTokenId = (token: string): string => createHash('sha256').update(token).digest('hex');

async function logIn(session: Session, server: string, useBrowser: boolean): Promise<CurrentUser> {
  const token = tokenPrefix + randomBytes(32).toString('base64url');
  const client = createApiClient({ data: session.data, server, token });
  const id = getTokenId(token);
  const link = `${await findConsoleUrl(client)}/cli-login#${new URLSearchParams({ id, name: hostname().slice(0, 100) })}`;
  if (server.startsWith('http:') && !isLocalhost(new URL(server).hostname))
    printStderr(`Warning: ${server} does not use HTTPS, so others on the network can read your token.`);
  printStderr(`Open this link in any browser:\n\n  ${link}\n\nThen enter the code ${formatLoginCode(id)}. Waiting...`);
  if (useBrowser && process.stderr.isTTY && process.env.SSH_CONNECTION === undefined) {
    const { default: open } = await import('open');
    // The link is printed, so a missing browser is not an error.
    await open(link).catch(() => undefined);
  }
  const me = await waitForConfirmation(client);
  await logOut(session, server).catch((error) => printStderr(toMendgateError(error).message));
  saveLogin(session.data, server, token);
  return me;
}

/** Prefers the public URL, because the browser may not be able to reach the address that the CLI uses. */
async function findConsoleUrl(client: ApiClient): Promise<string> {
  const config = await client.call('get-config').catch((error: unknown) => {
    if (!(error instanceof SyntaxError)) throw error;
  });
  const site = SiteConfig.pick({ mode: true, url: true }).loose().safeParse(config).data;
  if (site === undefined)
    throw new MendgateError(
      'InvalidInput',
      `${client.address} is not a Mendgate server`,
      'Use the URL of the console.',
    );
  return site.url?.startsWith('https://') ? new URL(site.url).origin : client.address;
}

async function waitForConfirmation(client: ApiClient): Promise<CurrentUser> {
  const deadline = Date.now() + timeoutMinutes * 60_000;
  while (Date.now() < deadline) {
    await setTimeout(pollIntervalMs);
    try {
      return await client.call('get-me');
    } catch (error) {
      const { code } = toMendgateError(error);
      if (code !== 'Unauthorized' && !errorCodes[code].retryable) throw error;
    }
  }
  const message = `the login was not confirmed within ${timeoutMinutes} minutes`;
  throw new MendgateError('Unauthorized', message, 'Run `mendgate access login` again.');
}

/** Returns false if there was no login. The token is forgotten even if the server cannot be reached. */
async function logOut({ data }: Session, server: string): Promise<boolean> {
  const token = findLoginToken(data, server);
  if (token === undefined) return false;
  removeLogin(data, server);
  try {
    await createApiClient({ data, server, token }).call('revoke-token', { params: { token: getTokenId(token) } });
  } catch (error) {
    const { code, message } = toMendgateError(error);
    if (code !== 'Unauthorized')
      throw new MendgateError(
        code,
        `the saved login was deleted, but not revoked: ${message}`,
        `Revoke it at ${server}/settings/tokens.`,
      );
  }
  return true;
}

async function printIdentity(me: CurrentUser & { server: string }, client: ApiClient): Promise<void> {
  const isPrinted = await loadHeadingFilter(client);
  const { server, id, name, tenant, roles, projects, credential } = me;
  const rows = {
    Server: server,
    User: name === id ? id : `${id} (${name})`,
    Tenant: tenant,
    Roles: roles.join(', '),
    Projects: projects?.join(', '),
    Credential: credential && describeCredential(credential),
    Scopes: credential?.scopes?.join(', '),
    Expires: credential?.expiresAt,
  };
  for (const [label, value] of Object.entries(rows))
    if (value && isPrinted(label)) printLine(label.padEnd(12) + sanitizeLine(value));
}
