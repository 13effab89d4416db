// @module-tag slow
import { expect, test } from 'vitest';
import { routes } from '../../../../src/contracts/api/routes/registry.ts';
import { expectProblem, startTestServer, type TestRequest } from '../../../support/server/http.ts';

const fillParams = (path: string): string =>
  path.replaceAll(/:(\w+)/g, (_, name: string) => (name === 'name' ? 'policy' : 'no-such-thing'));

test.for(
  routes.filter((route) => route.auth === 'user').map((route) => [`${route.method} ${route.path}`, route] as const),
)('%s requires authentication and an allowed role', async ([, route]) => {
  const server = await startTestServer();
  const before = server.rowCounts();
  const request: TestRequest = route.maxBodyBytes === 0 ? {} : { body: {} };
  const path = fillParams(route.path);
  expectProblem(await server.send(route.method, path, request), 401, 'Unauthorized');
  const allows = (role: string) => (route.roles as readonly string[]).includes(role);
  if (!allows('viewer'))
    expectProblem(await server.send(route.method, path, { ...request, as: 'vera' }), 403, 'Forbidden');
  if (!allows('approver'))
    expectProblem(await server.send(route.method, path, { ...request, as: 'ada' }), 403, 'Forbidden');
  expect(server.rowCounts()).toEqual(before);
  const owner = await server.send(route.method, path, { ...request, as: 'owner' });
  expect([401, 403, 500]).not.toContain(owner.status);
  // These routes need no input, so they succeed and store their result.
  if (!['create-websocket-ticket', 'upload-knowledge-part', 'start-knowledge-embeddings'].includes(route.id))
    expect(server.rowCounts()).toEqual(before);
});

test('returns problem details for invalid requests', async () => {
  const server = await startTestServer();
  const cases: [string, string, TestRequest, number, string, RegExp][] = [
    ['GET', '/nowhere', {}, 404, 'NotFound', /GET \/nowhere/],
    ['DELETE', '/api/v1/approvals', { as: 'owner' }, 405, 'MethodNotAllowed', /DELETE/],
    ['GET', '/api/v1/incidents?limit=many', { as: 'vera' }, 400, 'InvalidInput', /limit/],
    ['GET', '/api/v1/incidents?limit=0', { as: 'vera' }, 400, 'InvalidInput', /limit/],
    ['GET', '/api/v1/incidents?limit=201', { as: 'vera' }, 400, 'InvalidInput', /limit/],
    ['GET', '/api/v1/incidents?cursor=bm9uc2Vuc2U', { as: 'vera' }, 400, 'InvalidInput', /cursor/],
    ['GET', `/api/v1/incidents?cursor=${'x'.repeat(2049)}`, { as: 'vera' }, 400, 'InvalidInput', /cursor/],
    ['GET', '/api/v1/dead-letters?limit=-1', { as: 'vera' }, 400, 'InvalidInput', /limit/],
    ['GET', '/api/v1/incidents/none', { as: 'vera' }, 404, 'NotFound', /incident none/],
    ['GET', '/api/v1/incidents/none/log', { as: 'vera' }, 404, 'NotFound', /incident none/],
    ['GET', '/api/v1/incidents/none/alerts/none/raw', { as: 'vera' }, 404, 'NotFound', /alert none/],
    ['GET', '/api/v1/dead-letters/none', { as: 'vera' }, 404, 'NotFound', /dead letter none/],
    ['GET', '/api/v1/settings/__proto__', { as: 'vera' }, 404, 'NotFound', /__proto__/],
    ['GET', '/api/v1/incidents/%E0%A4%A', { as: 'vera' }, 404, 'NotFound', /incident/],
    ['GET', '/api/v1/incidents/a%00b', { as: 'vera' }, 404, 'NotFound', /incident/],
    ['GET', `/api/v1/incidents/${'x'.repeat(9000)}`, { as: 'vera' }, 413, 'TooLarge', /2048|bytes/],
    ['GET', '/api/v1/approvals', { headers: { host: 'mendgate.example:80' } }, 403, 'Forbidden', /mendgate\.example/],
    ['GET', '/healthz', { headers: { host: '127.0.0.1.example' } }, 403, 'Forbidden', /127\.0\.0\.1\.example/],
  ];
  for (const [method, path, request, status, title, pattern] of cases)
    expect(expectProblem(await server.send(method, path, request), status, title).detail, path.slice(0, 80)).toMatch(
      pattern,
    );
  expect(server.errors).toEqual([]);
});

test.for(['localhost', 'LOCALHOST:4650', '127.0.0.1', '127.0.0.1:1', '[::1]:4650'])(
  'accepts the loopback host %s',
  async (host) => {
    const server = await startTestServer();
    expect((await server.send('GET', '/healthz', { headers: { host } })).status).toBe(200);
  },
);

test('omits the task token and disables caching', async () => {
  const server = await startTestServer();
  const approvalRequest = await server.openApprovalRequest();
  for (const path of [
    '/api/v1/approvals',
    `/api/v1/approvals/${approvalRequest.incident}.${approvalRequest.id}`,
    `/api/v1/incidents/${approvalRequest.incident}`,
  ]) {
    const response = await server.send('GET', path, { as: 'vera' });
    expect(response.status).toBe(200);
    const text = response.bytes.toString();
    expect(text).toContain(approvalRequest.code);
    expect(text).not.toContain('encryptedToken');
    expect(text).not.toContain(approvalRequest.encryptedToken);
    expect(response.headers['cache-control']).toBe('no-store');
  }
});
