import { expect, test } from 'vitest';
import { type ErrorCode, errorCodes, MendgateError } from '../../../../src/contracts/common/errors.ts';
import type { Ports } from '../../../../src/core/platform/ports/ports.ts';
import {
  expectProblem,
  type HttpTestServer,
  startTestServer,
  type TestResponse,
} from '../../../support/server/http.ts';

/** Lists incidents while the store throws the given error. */
const withStoreError = (error: unknown) => {
  let broken = false;
  const wrapPorts = (ports: Ports): Ports => ({
    ...ports,
    store: {
      ...ports.store,
      queryIndex: (query) => (broken ? Promise.reject(error) : ports.store.queryIndex(query)),
    },
  });
  return async (): Promise<TestResponse> => {
    const server = await startTestServer({ wrapPorts });
    broken = true;
    return server.send('GET', '/api/v1/incidents', { as: 'vera' });
  };
};
const withServer = (call: (server: HttpTestServer) => Promise<TestResponse>) => async () =>
  call(await startTestServer());
const withDecision = (verdict: string, planHash?: string, times = 1) =>
  withServer(async (server) => {
    const approvalRequest = await server.openApprovalRequest();
    const body = { verdict, planHash: planHash ?? approvalRequest.planHash };
    let response = await server.decide(approvalRequest, { as: 'ada', body });
    for (let attempt = 1; attempt < times; attempt++)
      response = await server.decide(approvalRequest, { as: 'bob', body });
    return response;
  });

/** An HTTP request that produces each error code. */
const triggers: Readonly<Record<ErrorCode, () => Promise<TestResponse>>> = {
  InvalidInput: withServer((server) => server.deliver('{"alerts": 5}')),
  Unauthorized: withServer((server) => server.send('GET', '/api/v1/approvals')),
  Forbidden: withServer((server) => server.send('PUT', '/api/v1/kill-switch', { as: 'vera', body: { stopped: true } })),
  NotFound: withServer((server) => server.send('GET', '/api/v1/incidents/none', { as: 'vera' })),
  MethodNotAllowed: withServer(async (server) => {
    const response = await server.send('POST', '/api/v1/settings/policy', { as: 'owner' });
    expect(response.headers.allow).toBe('GET, PUT');
    return response;
  }),
  HeadersTooLarge: withServer((server) => server.send('GET', `/api/v1/incidents?cursor=${'x'.repeat(17_000)}`)),
  Conflict: withDecision('approved', undefined, 2),
  PreconditionFailed: withDecision('approved', '0'.repeat(64)),
  TooLarge: withServer((server) => server.deliver('x'.repeat(10 * 1024 * 1024 + 1))),
  Unsupported: withServer((server) => server.deliver('{}', { headers: { 'content-type': 'text/html' } })),
  Unprocessable: withServer(async (server) => {
    await server.deliver('[');
    await server.drain();
    const { body } = await server.send('GET', '/api/v1/dead-letters', { as: 'owner' });
    const [deadLetter] = body.items as { id: string }[];
    const replay = (payload: unknown) =>
      server.send('POST', `/api/v1/dead-letters/${deadLetter?.id}/replay`, {
        as: 'owner',
        body: payload,
        headers: { 'idempotency-key': 'one-click' },
      });
    await replay(server.alertPayload());
    return replay({ alerts: [] });
  }),
  Throttled: withStoreError(new MendgateError('Throttled', 'request rate exceeded', 'Try again in a second.')),
  Internal: withStoreError(new TypeError('x is not a function')),
  Contended: withStoreError(new MendgateError('Contended', 'write conflict', 'Try again: nothing was written.')),
  Unavailable: withStoreError(
    new MendgateError('Unavailable', 'the store is unreachable', 'Check that it is running.'),
  ),
};

test.for(Object.keys(errorCodes) as ErrorCode[])('%s', async (code) => {
  const problem = expectProblem(await triggers[code](), errorCodes[code].status, code);
  expect(problem.type).toBe(`urn:mendgate:error:${code.toLowerCase()}`);
});
