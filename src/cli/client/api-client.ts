import { Bytes } from '../../contracts/api/common.ts';
import { type ErrorCode, errorCodes, MendgateError, Problem } from '../../contracts/common/errors.ts';
import { requireRunningServer } from '../../runtime/local/server-discovery.ts';
import { type Client, createClient, type HttpRequest, type HttpResult } from '../../shared/api/client.ts';
import { buildCommandPrefix } from '../command-prefix.ts';

/** Authenticated HTTP client for the Mendgate API. Failed requests throw `MendgateError`. */
export interface ApiClient extends Client {
  /** @throws MendgateError `InvalidInput` for an invalid URL, or `Unavailable` if no local server is running. */
  readonly address: string;
  /** Prefix for suggested commands that target this server. */
  readonly commandPrefix: string;
  /** Sends one request. A client that wraps it can add retries. */
  send(request: HttpRequest): Promise<HttpResult>;
}

interface ServerOptions {
  data: string;
  server: string | undefined;
  token: string | undefined;
}

/**
 * Creates a client for `--server`, or for the local server that uses the data directory. The local server is located
 * for each request, because a restart can change its address and token.
 */
export function createApiClient(options: ServerOptions): ApiClient {
  const commandPrefix = buildCommandPrefix(options);
  const send = async ({ route, path, init }: HttpRequest): Promise<HttpResult> => {
    const { address, token } = locateServer(options);
    const response = await fetch(address + path, {
      signal: AbortSignal.timeout(30_000),
      ...init,
      headers: { authorization: `Bearer ${options.token ?? token}`, ...init.headers },
    }).catch((error: unknown) => {
      if (error instanceof Error && error.name === 'TimeoutError')
        throw new MendgateError(
          'Unavailable',
          `${address} did not answer in time`,
          'The request may still take effect. Check that before you repeat a change.',
        );
      const cause = error instanceof Error && error.cause instanceof Error ? error.cause.message : String(error);
      const remedy =
        options.server === undefined
          ? `Start the server with \`${commandPrefix} start\``
          : 'Check that the server is running and reachable';
      throw new MendgateError(
        'Unavailable',
        `cannot connect to ${address}: ${cause}`,
        `${remedy}, or select another one with --server.`,
      );
    });
    if (!response.ok) throw await parseErrorResponse(response, commandPrefix);
    const body = await (route.response === Bytes ? response.blob() : response.json());
    return { body, etag: response.headers.get('etag') ?? undefined };
  };
  return {
    ...createClient(send),
    send,
    commandPrefix,
    get address() {
      return locateServer(options).address;
    },
  };
}

function locateServer({ data, server }: ServerOptions): { address: string; token: string } {
  if (server === undefined) return requireRunningServer(data);
  if (/^https?:$/.test(URL.parse(server)?.protocol ?? '')) return { address: server.replace(/\/$/, ''), token: '' };
  throw new MendgateError(
    'InvalidInput',
    `--server ${server} is not an HTTP or HTTPS URL`,
    'Example: --server http://127.0.0.1:4650',
  );
}

/**
 * Converts an RFC 9457 response to an error. Other responses, such as a proxy's, are mapped by HTTP status.
 *
 * @param prefix - Starts a command for this server. The server does not know the options that reach it.
 */
async function parseErrorResponse(response: Response, prefix: string): Promise<MendgateError> {
  const problem = Problem.safeParse(await response.json().catch(() => undefined));
  if (problem.success && problem.data.title in errorCodes) {
    const { title, detail, hint, type: _type, status: _status, ...extra } = problem.data;
    return new MendgateError(
      title as ErrorCode,
      detail,
      hint.replaceAll('`mendgate ', () => `\`${prefix} `),
      extra,
    );
  }
  const code =
    (Object.keys(errorCodes) as ErrorCode[]).find((name) => errorCodes[name].status === response.status) ??
    'Unavailable';
  return new MendgateError(
    code,
    `the server returned HTTP ${response.status}`,
    code === 'Unauthorized'
      ? `Run \`${prefix} access login\`, or set MENDGATE_TOKEN to a service token.`
      : 'The response did not come from Mendgate. Check the proxy or gateway in front of it.',
  );
}

/**
 * Checks that the server issues its own sign-in links.
 *
 * @throws MendgateError `Unprocessable` if the server uses OIDC.
 */
export async function requireLocalAuth(client: ApiClient): Promise<void> {
  const { signIn } = await client.call('get-config');
  if (signIn.kind === 'oidc')
    throw new MendgateError(
      'Unprocessable',
      `${client.address} uses the OIDC provider ${signIn.issuer} and does not issue sign-in links`,
      `Open ${client.address} in a browser to sign in.`,
    );
}
