import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { runInNewContext } from 'node:vm';
import { onTestFinished } from 'vitest';
import { tokenRouterCode } from '../../../lib/web/gateway-routes.ts';
import { type Route, routes } from '../../../src/contracts/api/routes/registry.ts';
import { approvalHandlers } from '../../../src/core/routes/approvals.ts';
import { incidentHandlers } from '../../../src/core/routes/incidents.ts';
import { killSwitchHandlers } from '../../../src/core/routes/kill-switch.ts';
import { configHandlers, openApiHandlers } from '../../../src/core/routes/system.ts';
import { tokenHandlers } from '../../../src/core/routes/tokens.ts';
import { currentUserHandlers, userHandlers } from '../../../src/core/routes/users.ts';
import { webhookHandlers } from '../../../src/core/routes/webhooks.ts';
import { createRouteHandler, type HttpResult } from '../../../src/runtime/aws/handlers/http.ts';
import type { LambdaHandler } from '../../../src/runtime/aws/middleware.ts';
import { httpEvent } from './helpers.ts';
import type { TestDeployment } from './test-deployment.ts';

const readBody = async (parts: AsyncIterable<Buffer>): Promise<Buffer> => {
  const all: Buffer[] = [];
  for await (const part of parts) all.push(part);
  return Buffer.concat(all);
};

/** Runs the CloudFront function, which is attached to API paths only. */
function rewritePath(uri: string, value = ''): string {
  const request = { uri, headers: { authorization: { value } } };
  return uri.startsWith('/api/') ? runInNewContext(`${tokenRouterCode}; handler({ request }).uri`, { request }) : uri;
}

/**
 * Runs the route handlers behind a fake API Gateway until the test ends, and returns its URL.
 *
 * @param verifyToken - Returns the claims of a valid token.
 * @param serveFile - Handles other paths, as CloudFront does.
 */
export async function startFakeGateway(
  factories: TestDeployment['factories'],
  verifyToken: (token: string) => Promise<Record<string, string> | undefined>,
  serveFile: (path: string) => Response | undefined = () => undefined,
): Promise<string> {
  const functions: Partial<Record<Route['group'], LambdaHandler<HttpResult>>> = {
    config: createRouteHandler([configHandlers], factories),
    openapi: createRouteHandler([openApiHandlers], factories),
    me: createRouteHandler([currentUserHandlers], factories),
    users: createRouteHandler([userHandlers], factories),
    tokens: createRouteHandler([tokenHandlers], factories),
    webhooks: createRouteHandler([webhookHandlers], factories),
    incidents: createRouteHandler([incidentHandlers], factories),
    approvals: createRouteHandler([approvalHandlers], factories),
    'kill-switch': createRouteHandler([killSwitchHandlers], factories),
  };
  const deployedRoutes = (routes as readonly Route[]).filter(({ only }) => only === undefined);
  const server = createServer((request, response) => {
    const send = (status: number, body: string, headers: Record<string, string>) =>
      response.writeHead(status, headers).end(body);
    const sendGatewayError = (status: number, message: string) =>
      send(status, JSON.stringify({ message }), { 'content-type': 'application/json' });
    const { pathname, searchParams } = new URL(request.url ?? '/', 'http://gateway');
    const parts = pathname.split('/');
    const route = deployedRoutes.find(({ method, path }) => {
      const names = path.split('/');
      return (
        method === request.method &&
        names.length === parts.length &&
        names.every((name, index) => name.startsWith(':') || name === parts[index])
      );
    });
    const dispatch = async (): Promise<unknown> => {
      const handle = route && functions[route.group];
      if (route === undefined || handle === undefined) {
        const file = serveFile(pathname);
        if (file === undefined) return sendGatewayError(404, 'Not Found');
        response.writeHead(file.status, Object.fromEntries(file.headers));
        return response.end(Buffer.from(await file.arrayBuffer()));
      }
      const claims = await verifyToken((request.headers.authorization ?? '').replace(/^Bearer /, ''));
      const rawPath = rewritePath(pathname, request.headers.authorization);
      if (route.auth === 'user' && rawPath === pathname && claims === undefined)
        return sendGatewayError(401, 'Unauthorized');
      const params = route.path
        .split('/')
        .flatMap((name, index) =>
          name.startsWith(':') ? [[name.slice(1), decodeURIComponent(parts[index] ?? '')]] : [],
        );
      const event = httpEvent({
        routeKey: `${route.method} ${route.path.replace(/:(\w+)/g, '{$1}')}`,
        params: Object.fromEntries(params) as Record<string, string>,
        query: Object.fromEntries(searchParams),
        headers: Object.fromEntries(Object.entries(request.headers).map(([name, value]) => [name, String(value)])),
        body: await readBody(request),
        ...(claims && { claims }),
      });
      const { statusCode, headers, body, isBase64Encoded } = await handle({ ...event, rawPath });
      return send(statusCode, isBase64Encoded ? Buffer.from(body, 'base64').toString() : body, headers);
    };
    // A browser that leaves a page abandons its requests.
    dispatch().catch((error) => (request.errored ? undefined : Promise.reject(error)));
  });
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
  onTestFinished(async () => {
    server.closeAllConnections();
    await new Promise((done) => server.close(done));
  });
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}
