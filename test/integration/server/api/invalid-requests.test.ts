// @module-tag slow
import { describe, expect, test } from 'vitest';
import { type Route, routes } from '../../../../src/contracts/api/routes/registry.ts';
import { listRouteErrors } from '../../../../src/contracts/api/routes/route.ts';
import { type ErrorCode, errorCodes } from '../../../../src/contracts/common/errors.ts';
import { buildOpenApiDocument } from '../../../../src/views/openapi/document.ts';
import { createSchemaLookup } from '../../../support/openapi-validation.ts';
import { expectProblem, startTestServer, type TestRequest } from '../../../support/server/http.ts';

const allRoutes: readonly Route[] = routes;
const document = buildOpenApiDocument(routes);
const problemSchema = createSchemaLookup(document)('Problem');

const pathWithUnknownIds = (route: Route): string => route.path.replace(/:(\w+)/g, 'no-such-thing');
const withAuth = (route: Route): TestRequest => (route.auth === 'user' ? { as: 'owner' } : {});
/** Sign-in requires the CSRF headers. */
const sameOriginHeaders = (route: Route, address: string): Record<string, string> =>
  route.group === 'session' ? { origin: address, 'x-mendgate': 'console' } : {};

/** Link routes carry their credential in the body. */
const minimalBody = (route: Route): TestRequest =>
  route.maxBodyBytes > 0 ? { body: route.auth === 'link' ? { link: 'no-such-link' } : {} } : {};

/** Invalid requests and the error codes that are acceptable for each. */
const invalidRequests: Readonly<
  Record<string, (route: Route) => { request: TestRequest; path?: string; codes: readonly ErrorCode[] } | undefined>
> = {
  'disallowed Host header': (route) => ({
    request: { ...withAuth(route), headers: { host: 'mendgate.example' } },
    codes: ['Forbidden'],
  }),
  'oversized body': (route) => ({
    request: { ...withAuth(route), headers: { 'content-length': String(route.maxBodyBytes + 1) } },
    // This request has no webhook credentials, and they are checked first.
    codes: [route.auth === 'webhook' ? 'Unauthorized' : 'TooLarge'],
  }),
  unauthenticated: (route) =>
    route.auth === 'none' ? undefined : { request: minimalBody(route), codes: ['Unauthorized'] },
  'unknown resource': (route) =>
    route.path.includes(':') && route.auth === 'user'
      ? { request: { ...withAuth(route), ...minimalBody(route) }, codes: ['NotFound', 'InvalidInput'] }
      : undefined,
  'invalid JSON': (route) =>
    route.body === undefined
      ? undefined
      : { request: { ...withAuth(route), body: '{' }, codes: ['InvalidInput', 'NotFound'] },
  'unsupported content type': (route) =>
    route.body === undefined
      ? undefined
      : {
          request: {
            ...withAuth(route),
            body: 'a=b',
            headers: { 'content-type': 'application/x-www-form-urlencoded' },
          },
          codes: ['Unsupported', 'NotFound'],
        },
  'invalid query parameter': (route) =>
    route.query === undefined
      ? undefined
      : {
          request: withAuth(route),
          path: `${pathWithUnknownIds(route)}?limit=many&days=many&cause=*&dataset=*&cursor=${'*'.repeat(4097)}&id=${'a'.repeat(201)}`,
          codes: ['InvalidInput'],
        },
  'invalid Idempotency-Key': (route) =>
    route.idempotency === undefined || route.idempotency === 'inherent'
      ? undefined
      : {
          request: { ...withAuth(route), body: {}, headers: { 'idempotency-key': 'two words' } },
          codes: ['InvalidInput'],
        },
};

describe.for(allRoutes.map((route) => [`${route.method} ${route.path}`, route] as const))('%s', ([, route]) => {
  test('returns a documented error for each invalid request', async () => {
    const server = await startTestServer();
    const before = server.rowCounts();
    const operations = document.paths[route.path.replace(/:(\w+)/g, '{$1}')] ?? {};
    const { responses } = operations[route.method.toLowerCase()] as unknown as { responses: Record<string, unknown> };
    let rejectedCount = 0;
    for (const [description, buildRequest] of Object.entries(invalidRequests)) {
      const invalid = buildRequest(route);
      if (invalid === undefined) continue;
      const headers = { ...sameOriginHeaders(route, server.address), ...invalid.request.headers };
      const response = await server.send(route.method, invalid.path ?? pathWithUnknownIds(route), {
        ...invalid.request,
        headers,
      });
      const code = response.body.title as ErrorCode;
      expect(invalid.codes, `${description}: ${code}`).toContain(code);
      expectProblem(response, errorCodes[code].status, code);
      expect(problemSchema.safeParse(response.body).success, description).toBe(true);
      expect(listRouteErrors(route), description).toContain(code);
      expect(Object.keys(responses), description).toContain(String(response.status));
      rejectedCount += 1;
    }
    expect(rejectedCount).toBeGreaterThanOrEqual(2);
    // Rejected requests store nothing.
    expect(server.rowCounts()).toEqual(before);
    expect(server.errors).toEqual([]);
  });
});

test('returns problem details for an unknown route', async () => {
  const server = await startTestServer();
  expectProblem(await server.send('GET', '/api/v2/incidents', { as: 'owner' }), 404, 'NotFound');
});
