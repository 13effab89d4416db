import type { Server } from 'node:http';
import { type HttpBindings, serve as listen } from '@hono/node-server';
import { type Context, Hono } from 'hono';
import type { DemoMonitor } from '../../../adapters/demo/monitor.ts';
import type { SocketRegistry } from '../../../adapters/websocket/local.ts';
import { type Route, routes } from '../../../contracts/api/routes/registry.ts';
import { MendgateError, type Problem, toMendgateError, toProblem } from '../../../contracts/common/errors.ts';
import type { Ports } from '../../../core/platform/ports/ports.ts';
import type { ApiResponse as Answer, ApiRequest as Asked } from '../../../core/routes/handler.ts';
import { routeGroups } from '../../../core/routes/registry.ts';
import { toUnmatchedError } from '../../../shared/api/unmatched.ts';
import { tagError, toLogContext } from '../../telemetry/logger.ts';
import { recordRequest, startTimer } from '../../telemetry/telemetry.ts';
import { createDemoHandlers } from '../demo/routes.ts';
import { type AuthMiddleware, createAuthMiddleware } from './authentication.ts';
import { createBodyBudget, type RequestBody } from './bodies.ts';
import { handleClientError } from './client-errors.ts';
import { loadConsoleFiles } from './console-files.ts';
import {
  createDrainer,
  getLocalAddress,
  type Network,
  parseNetwork,
  restoreForwardedHost,
  toListenError,
} from './listener.ts';
import { type MetricsEndpoint, serveMetrics } from './metrics.ts';
import { assertAllowedHost } from './origin.ts';
import { createRequestTurns } from './turns.ts';
import { isWebSocketUpgrade, serveEventStream } from './websocket.ts';

/** A listening HTTP server. */
export interface HttpServer {
  address: string;
  /** Stops listening, and gives requests in progress up to `timeoutMs` to finish. */
  close(timeoutMs?: number): Promise<void>;
}

/** Limits how long a stalled upload can keep a connection open. */
const requestTimeoutMs = 30_000;

type AppEnv = { Bindings: HttpBindings };

/** Lists the handlers of a local server. A test checks them against the route table. */
export const listRouteGroups = (demo?: DemoMonitor) => [...routeGroups, createDemoHandlers(demo)];

/**
 * Serves the API, the console and the event stream.
 *
 * @throws MendgateError `Conflict` if the port is in use.
 */
export async function startHttpServer(
  ports: Ports,
  port: number,
  onError: (operation: string, error: unknown) => void,
  sockets: SocketRegistry,
  network: Network = parseNetwork(),
  metrics?: MetricsEndpoint,
  demo?: DemoMonitor,
): Promise<HttpServer> {
  const { host, allowedHosts } = network;
  const getUrl = () => ports.site.getConfig().url;
  const app = new Hono<AppEnv>();
  // Before the Host check, because a scraper can use any name and has its own token.
  if (metrics) app.get('/metrics', (context) => serveMetrics(metrics, context.env.incoming.headers));
  const serve = async (context: Context<AppEnv>, route: Route | undefined, respond: () => Promise<Response>) => {
    const getSeconds = startTimer();
    let response: Response;
    try {
      assertAllowedHost(context.env.incoming.headers.host, getUrl(), allowedHosts);
      response = await respond();
    } catch (error) {
      response = toErrorResponse(toMendgateError(error));
    }
    if (metrics) recordRequest(metrics.telemetry, { route, status: response.status, seconds: getSeconds() });
    return response;
  };
  const authenticate = createAuthMiddleware(ports);
  const openBody = createBodyBudget();
  const waitForTurn = createRequestTurns();
  const groups = listRouteGroups(demo);
  for (const route of routes) {
    const handler = findHandler(groups, route);
    const handle: typeof handler = async (_, request) => {
      // A webhook's sender is not known yet, and one queue for all would let any sender delay the others.
      if (route.auth !== 'webhook') await waitForTurn(`${route.id} ${request.user?.tenant} ${request.user?.id}`);
      return handler(ports, request);
    };
    app.on(route.method, route.path, (context) =>
      serve(context, route, () => {
        const body = openBody(context.env.incoming, route);
        return handleRequest(ports, authenticate, body, route, handle, context, onError).finally(body.release);
      }),
    );
  }
  const files = loadConsoleFiles();
  app.notFound((context) =>
    serve(context, undefined, async () => {
      const { method, path } = context.req;
      return (
        files.serve(method, path, context.req.header('accept-encoding')) ??
        toErrorResponse(toUnmatchedError(routes, method, path))
      );
    }),
  );
  app.onError((error) => toErrorResponse(toMendgateError(error)));

  const server = await new Promise<Server>((resolve, reject) => {
    const listener = listen(
      {
        fetch: app.fetch,
        hostname: host,
        port,
        serverOptions: {
          requestTimeout: requestTimeoutMs,
          // Longer than the 60 seconds of nginx and load balancers, which return 502 if the server closes first.
          keepAliveTimeout: 75_000,
          headersTimeout: 10_000,
          maxHeaderSize: 16 * 1024,
          // Join repeated headers, so that a request with two credentials fails authentication.
          joinDuplicateHeaders: true,
          shouldUpgradeCallback: isWebSocketUpgrade,
        },
      },
      () => resolve(listener as Server),
    );
    listener.on('clientError', handleClientError);
    listener.once('error', (error: NodeJS.ErrnoException) => reject(toListenError(error, host, port)));
  });
  const eventStream = serveEventStream(server, { ports, sockets, onError, allowedHosts });
  restoreForwardedHost(server, network, getUrl);
  const drain = createDrainer(server);
  return {
    address: getLocalAddress(server),
    async close(timeoutMs = 0) {
      await eventStream.close();
      await drain(timeoutMs);
    },
  };
}

async function handleRequest(
  ports: Ports,
  authenticate: AuthMiddleware,
  body: RequestBody,
  route: Route,
  handle: ReturnType<typeof findHandler>,
  context: Context<AppEnv>,
  onError: (operation: string, error: unknown) => void,
): Promise<Response> {
  try {
    const { incoming } = context.env;
    // Node uses an array only for set-cookie, which is not a request header.
    const headers = incoming.headers as Asked['headers'];
    const request: Asked = {
      params: context.req.param() as Record<string, string>,
      query: context.req.query() as Record<string, string>,
      headers,
      body: new Uint8Array(),
      reserveMemory: body.reserve,
    };
    const answer = await authenticate(route, request, async () => {
      // The kill switch has its own share, so that nothing else that the tenant sends can displace it.
      const tenant = request.user?.tenant;
      if (route.auth === 'webhook') request.readBody = body.read;
      else request.body = await body.read(tenant && route.group === 'kill-switch' ? `${tenant}/kill-switch` : tenant);
      return handle(ports, request);
    });
    return toResponse(answer);
  } catch (error) {
    const failure = toMendgateError(error);
    const response = toErrorResponse(failure);
    if (failure.code === 'Internal') {
      const request = crypto.randomUUID();
      response.headers.set('x-request-id', request);
      onError(`${route.method} ${route.path}`, tagError(error, { ...toLogContext(context.req.param()), request }));
    }
    return response;
  }
}

function findHandler(
  groups: ReturnType<typeof listRouteGroups>,
  route: Route,
): (ports: Ports, request: Asked) => Promise<Answer> {
  for (const group of groups) {
    const handler = group.handle[route.id as keyof typeof group.handle];
    // All ports are passed at runtime. The types restrict each group to the ports it declares.
    if (handler !== undefined) return handler as (ports: Ports, request: Asked) => Promise<Answer>;
  }
  throw new MendgateError('Internal', `route ${route.id} has no handler`, 'This is a bug in Mendgate.');
}

function toResponse({ status, body, headers }: Answer): Response {
  if (body instanceof Uint8Array)
    return new Response(body as Uint8Array<ArrayBuffer>, { status, headers: headers ?? {} });
  return new Response(JSON.stringify(body), {
    status,
    headers: { 'content-type': 'application/json', 'cache-control': 'no-store', ...headers },
  });
}

function toErrorResponse(failure: MendgateError): Response {
  const body: Problem = toProblem(failure);
  return new Response(JSON.stringify(body), {
    status: body.status,
    headers: {
      'content-type': 'application/problem+json',
      'cache-control': 'no-store',
      ...(typeof body.allow === 'string' && { allow: body.allow }),
      ...(body.retryAfterSeconds !== undefined && { 'retry-after': String(body.retryAfterSeconds) }),
    },
  });
}
