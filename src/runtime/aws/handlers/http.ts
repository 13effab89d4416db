import { unescape as percentDecode } from 'node:querystring';
import { TrieRouter } from 'hono/router/trie-router';
import * as z from 'zod';
import { type Route, type RouteGroup, routes, type routeWiring } from '../../../contracts/api/routes/registry.ts';
import { tokenPathPrefix } from '../../../contracts/auth/token.ts';
import { MendgateError, toMendgateError, toProblem } from '../../../contracts/common/errors.ts';
import { copyAsJson } from '../../../contracts/common/json.ts';
import type { Ports } from '../../../core/platform/ports/ports.ts';
import type { ApiRequest, ApiResponse } from '../../../core/routes/handler.ts';
import { applyRateLimit } from '../../../core/routes/rate-limit.ts';
import { toUnmatchedError } from '../../../shared/api/unmatched.ts';
import { tagError, toLogContext } from '../../telemetry/logger.ts';
import { recordRequest, startTimer } from '../../telemetry/telemetry.ts';
import { authorizeRequest } from '../authorization.ts';
import { type LambdaHandler, logError, parseEvent, withMiddleware } from '../middleware.ts';
import { createLazyRuntime, type PortFactories, pickPorts } from '../ports/factory.ts';
import { getRateLimiter, getWebhookQuota } from '../rate-limit.ts';
import { telemetry } from '../telemetry.ts';

const StringMap = z
  .record(z.string(), z.string())
  .nullish()
  .transform((map) => map ?? {});

/** An API Gateway HTTP API request, payload format 2.0. */
const HttpEvent = z.object({
  rawPath: z
    .string()
    .transform((path) => (path.startsWith(`${tokenPathPrefix}/`) ? path.slice(tokenPathPrefix.length) : path)),
  // AWS omits a field that has no value, and emulators send null.
  headers: StringMap,
  queryStringParameters: StringMap,
  body: z.string().nullish(),
  isBase64Encoded: z.boolean().nullish(),
  requestContext: z.object({
    http: z.object({ method: z.string() }),
    requestId: z.string().optional(),
    authorizer: z
      .object({ jwt: z.object({ claims: z.record(z.string(), z.unknown()).nullish() }).nullish() })
      .nullish(),
  }),
});
type HttpEvent = z.infer<typeof HttpEvent>;

/** A Lambda proxy integration response. */
export interface HttpResult {
  statusCode: number;
  headers: Record<string, string>;
  body: string;
  isBase64Encoded: boolean;
}

/** Converts a route response for API Gateway. Binary bodies are base64-encoded; others are sent as JSON. */
function toHttpResult({ status, body, headers }: ApiResponse): HttpResult {
  if (body instanceof Uint8Array) {
    const text = Buffer.from(body).toString('base64');
    return { statusCode: status, headers: headers ?? {}, body: text, isBase64Encoded: true };
  }
  const defaults = { 'content-type': 'application/json', 'cache-control': 'no-store' };
  return {
    statusCode: status,
    headers: { ...defaults, ...headers },
    body: JSON.stringify(body),
    isBase64Encoded: false,
  };
}

/** Lambda fails an invocation that returns more, and the client gets a 500 with no explanation. */
const maxResultBytes = 6 * 1024 * 1024;

function requireDeliverable(result: HttpResult): HttpResult {
  if (Buffer.byteLength(JSON.stringify(result)) <= maxResultBytes) return result;
  throw new MendgateError(
    'TooLarge',
    'The response exceeds the AWS Lambda limit of 6 MB',
    'Request fewer items, or download the files of a report one at a time.',
  );
}

/** Converts an error to an RFC 9457 problem response. */
function toProblemResult(error: MendgateError): HttpResult {
  const problem = toProblem(error);
  const headers = {
    'content-type': 'application/problem+json',
    ...(typeof problem.allow === 'string' && { allow: problem.allow }),
    ...(problem.retryAfterSeconds !== undefined && { 'retry-after': String(problem.retryAfterSeconds) }),
  };
  return toHttpResult({ status: problem.status, body: copyAsJson(problem), headers });
}

/** A route group with its port types erased, so that different groups fit in one list. */
interface HostedGroup<G extends RouteGroup> {
  readonly group: G;
  readonly uses: readonly string[];
  readonly handle: Readonly<Record<string, (ports: never, request: ApiRequest) => Promise<ApiResponse>>>;
}

/**
 * Creates the Lambda handler for a set of route groups behind API Gateway proxy routes. Errors become problem responses.
 * Details of server errors are only logged, because AWS error messages contain role names and account IDs.
 */
export function createRouteHandler<G extends RouteGroup>(
  groups: readonly HostedGroup<G>[],
  factories: PortFactories<(typeof routeWiring)[G][number]>,
  env?: NodeJS.ProcessEnv,
): LambdaHandler<HttpResult> {
  const getRuntime = createLazyRuntime(factories, env);
  // The console and the CLI start by asking who the caller is, so that function accepts invitations.
  const canWriteUsers = groups.some(({ group }) => group === 'me');
  const router = new TrieRouter<Route>();
  const served = (routes as readonly Route[]).filter(({ only }) => only === undefined);
  for (const route of served) router.add(route.method, route.path, route);
  const respond = async (event: HttpEvent, route: Route | undefined, params: unknown): Promise<HttpResult> => {
    const { method } = event.requestContext.http;
    try {
      const group = groups.find((candidate) => candidate.group === route?.group);
      const handle = route && group?.handle[route.id];
      if (route === undefined || group === undefined || handle === undefined) {
        throw toUnmatchedError(served, method, event.rawPath);
      }
      const request = toRouteRequest(event, route, params as ApiRequest['params']);
      const ports = pickPorts(getPorts(getRuntime), group.uses);
      if (route.auth === 'user') {
        const claims = event.requestContext.authorizer?.jwt?.claims ?? undefined;
        const { authorization } = request.headers;
        request.user = await authorizeRequest(
          requireStore(ports, group.group),
          route,
          { claims, authorization },
          canWriteUsers,
        );
      }
      const limitRate = getRateLimiter(getRuntime().environment);
      if (limitRate !== undefined) await applyRateLimit(limitRate, route, request);
      if (route.group === 'receive-webhook') request.chargeQuota = getWebhookQuota(getRuntime().environment);
      return requireDeliverable(toHttpResult(await handle(ports as never, request)));
    } catch (cause) {
      const error = toMendgateError(cause);
      if (error.code !== 'Internal' && error.code !== 'Unavailable') return toProblemResult(error);
      const { requestId } = event.requestContext;
      logError(route?.id ?? 'http', tagError(cause, toLogContext(params)), requestId);
      return toProblemResult(redactServerError(error, requestId));
    }
  };
  return withMiddleware('http', async (raw) => {
    const getSeconds = startTimer();
    const event = parseEvent(HttpEvent, raw, 'HTTP API event');
    const [route, params] = router.match(event.requestContext.http.method, event.rawPath)[0][0] ?? [];
    const result = await respond(event, route, params);
    recordRequest(telemetry, { route, status: result.statusCode, seconds: getSeconds() });
    return result;
  });
}

function toRouteRequest(event: HttpEvent, route: Route, params: ApiRequest['params']): ApiRequest {
  const body = Buffer.from(event.body ?? '', event.isBase64Encoded ? 'base64' : 'utf8');
  if (body.length > route.maxBodyBytes) {
    const hint = route.tooLargeHint ?? 'Send a smaller request. Nothing was stored.';
    throw new MendgateError('TooLarge', `The request body exceeds ${route.maxBodyBytes} bytes`, hint);
  }
  const headerEntries = Object.entries(event.headers).map(([name, value]) => [name.toLowerCase(), value]);
  return {
    params: Object.fromEntries(Object.entries(params).map(([name, value]) => [name, percentDecode(value)])),
    query: event.queryStringParameters,
    headers: Object.fromEntries(headerEntries),
    body,
  };
}

function redactServerError({ code }: MendgateError, request: string | undefined): MendgateError {
  const message = code === 'Internal' ? 'Internal server error' : 'A required service is unavailable';
  const hint = 'Try again later. An operator can find the cause by searching the logs for the request ID.';
  return new MendgateError(code, message, hint, request === undefined ? {} : { request });
}

/** Initializes the ports. A configuration error becomes `Unavailable`, so it is not reported as a client error. */
function getPorts<T>(getRuntime: () => { ports: T }): T {
  try {
    return getRuntime().ports;
  } catch (cause) {
    const { message, hint } = toMendgateError(cause);
    throw new MendgateError('Unavailable', message, hint);
  }
}

/** Returns the store, which every authenticated route group needs to look up the user. */
function requireStore(ports: object, group: string): Ports['store'] {
  if ('store' in ports) return ports.store as Ports['store'];
  throw new MendgateError(
    'Internal',
    `Route group ${group} requires authentication but does not declare the store port`,
    'This is a bug in Mendgate. Please report it.',
  );
}
