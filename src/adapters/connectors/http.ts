import { once } from 'node:events';
import { type IncomingMessage, request as requestHttp } from 'node:http';
import { connect, isIP, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import type { SpecOf } from '../../contracts/connectors/connection.ts';
import type { ConnectorResult, HttpRequest } from '../../contracts/connectors/request.ts';
import { buildSocketOptions, toEndpoint } from '../shared/outbound.ts';
import type { Call } from './call.ts';
import { superviseSocket } from './network.ts';

type Spec = SpecOf<'http' | 'azure' | 'gcp'>;

const maxRedirects = 5;
const redirectStatuses = [301, 302, 303, 307, 308];
/** Headers that would change where a request goes, what its method is or where it ends. */
const reservedHeader =
  /^(host|connection|upgrade|content-length|transfer-encoding|x-(http-)?method(-override)?|x-(original|rewrite)-url)$/i;
/** Matches "." and ".." as a path segment, in the encodings that servers decode. */
const dotSegment = /(^|[/\\]|%2f|%5c)(\.|%2e){1,2}($|[/\\;]|%2f|%5c|%3b)/i;

function isBelowBase(spec: Spec, url: URL): boolean {
  const base = new URL(spec.url);
  return url.origin === base.origin && `${url.pathname}/`.startsWith(base.pathname.replace(/\/?$/, '/'));
}

function isAllowed(spec: Spec, url: URL): boolean {
  if (!/^https?:$/.test(url.protocol) || dotSegment.test(url.pathname)) return false;
  return isBelowBase(spec, url) || spec.allowedOrigins.some((origin) => new URL(origin).origin === url.origin);
}

function resolveUrl(spec: Spec, target: string): URL {
  const [path = ''] = target.split(/[?#]/);
  if (dotSegment.test(path) || /[\t\r\n]/.test(path))
    throw new Error('the path must not contain "." or ".." segments or line breaks');
  if (/^[a-z]+:\/\//i.test(target)) return new URL(target);
  return new URL(path === '' ? spec.url + target : `${spec.url.replace(/\/$/, '')}/${target.replace(/^\//, '')}`);
}

async function buildAuthHeaders(spec: Spec, call: Call): Promise<Record<string, string>> {
  const authorize = (scheme: string, token: string) => {
    call.mask.add(token);
    return { authorization: `${scheme} ${token}` };
  };
  if (spec.type === 'azure') {
    const { getAzureToken } = await import('../shared/azure-token.ts');
    return authorize('Bearer', await getAzureToken(new URL(spec.url).origin, call.requireSecret('azure'), call.signal));
  }
  if (spec.type === 'gcp') {
    const { getGoogleToken } = await import('./google-token.ts');
    return authorize('Bearer', getGoogleToken(call.requireSecret('gcp')));
  }
  if (call.secret === undefined) return {};
  if (call.secret.type === 'password')
    return authorize('Basic', Buffer.from(`${spec.username ?? ''}:${call.secret.password}`).toString('base64'));
  const token = call.requireSecret('token').token.trim();
  return spec.header === undefined ? authorize('Bearer', token) : { [spec.header]: token };
}

/** Connects before sending, so that a failure to connect is known to have had no effect. */
async function openSocket({ ca }: Spec, url: URL, call: Call): Promise<Socket> {
  const isTls = url.protocol === 'https:';
  const options = buildSocketOptions(toEndpoint(url), call.resolve);
  const { host } = options;
  const socket = isTls ? connectTls({ ...options, ca, ...(!isIP(host) && { servername: host }) }) : connect(options);
  await once(superviseSocket(socket, call), isTls ? 'secureConnect' : 'connect');
  return socket;
}

async function send(
  spec: Spec,
  url: URL,
  { method, headers, body }: HttpRequest,
  call: Call,
): Promise<IncomingMessage> {
  const socket = await openSocket(spec, url, call);
  call.signal.throwIfAborted();
  const request = requestHttp({
    method,
    path: url.pathname + url.search,
    headers: {
      'user-agent': 'mendgate',
      ...headers,
      host: url.host,
      'accept-encoding': 'identity',
      ...(body !== undefined && { 'content-length': Buffer.byteLength(body) }),
    },
    createConnection: () => socket,
  });
  call.markSent();
  request.on('error', (error) => call.stop(error)).end(body);
  const [response] = await once(request, 'response');
  return response;
}

async function readResponse(response: IncomingMessage, call: Call): Promise<ConnectorResult> {
  let body = '';
  for await (const chunk of response.setEncoding('utf8')) {
    if (!call.acceptOutput(Buffer.byteLength(chunk))) break;
    body += chunk;
  }
  // A session cookie is as good as the credential.
  const { 'set-cookie': _, ...headers } = response.headers;
  return {
    is: 'completed',
    response: { type: 'http', status: response.statusCode ?? 0, headers: headers as Record<string, string>, body },
  };
}

/** Sends a request. Only GET and HEAD follow redirects, and only URLs below the base URL receive the credential. */
export async function runHttp(spec: Spec, request: HttpRequest, call: Call): Promise<ConnectorResult> {
  const reserved = Object.keys(request.headers).find((name) => reservedHeader.test(name));
  if (reserved !== undefined) throw new Error(`the header ${reserved} cannot be set`);
  let url = resolveUrl(spec, request.url);
  const { origin } = url;
  let auth = await buildAuthHeaders(spec, call);
  for (let redirects = 0; redirects <= maxRedirects; redirects++) {
    if (!isAllowed(spec, url)) {
      const subject = `${redirects > 0 ? 'the redirect to ' : ''}${url.origin}${url.pathname}`;
      return { is: 'rejected', message: `${subject} is outside the connection's URL and allowed origins` };
    }
    // Another origin must not be able to choose an authenticated request by redirecting back.
    if (url.origin !== new URL(spec.url).origin) auth = {};
    const headers = { ...(url.origin === origin && request.headers), ...(isBelowBase(spec, url) && auth) };
    const response = await send(spec, url, { ...request, headers }, call);
    const { location } = response.headers;
    const isFollowed = ['GET', 'HEAD'].includes(request.method) && redirectStatuses.includes(response.statusCode ?? 0);
    if (!isFollowed || location === undefined) return readResponse(response, call);
    response.destroy();
    // A redirected read has had no effect.
    call.isSent = false;
    url = new URL(location, url);
  }
  return { is: 'rejected', message: `more than ${maxRedirects} redirects` };
}
