import { createHash } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { formatApprovalName } from '../../../../src/core/approvals/requests.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { createItem, schemas } from '../../../../src/core/platform/store/schemas.ts';
import { expectProblem, type HttpTestServer, startTestServer, type TestRequest } from '../../../support/server/http.ts';
import type { PendingRequest } from '../../../support/server/pending-approvals.ts';
import { findEndedIncident, tenant, tokenFor } from '../../../support/server/test-server.ts';

const approval = (approvalRequest: PendingRequest) => ({ verdict: 'approved', planHash: approvalRequest.planHash });
const rejection = (approvalRequest: PendingRequest) => ({ verdict: 'rejected', planHash: approvalRequest.planHash });
const listDecisionEntries = async (server: HttpTestServer, approvalRequest: PendingRequest) =>
  (await server.log(approvalRequest.incident)).filter((entry) => entry.event === 'decision_made');

/** An invalid request and its expected error. */
type InvalidDecision = (approvalRequest: PendingRequest) => {
  request: TestRequest;
  status: number;
  title: string;
  pattern?: RegExp;
};
const invalidDecisions: Record<string, InvalidDecision> = {
  'stale plan hash': () => ({
    request: { as: 'ada', body: { verdict: 'approved', planHash: '0'.repeat(64) } },
    status: 412,
    title: 'PreconditionFailed',
    pattern: /changed since you reviewed/,
  }),
  'on behalf of another user': (approvalRequest) => ({
    request: { as: 'ada', body: { ...approval(approvalRequest), by: 'bob' } },
    status: 403,
    title: 'Forbidden',
    pattern: /signed in as ada.*bob/,
  }),
  'viewer role': (approvalRequest) => ({
    request: { as: 'vera', body: approval(approvalRequest) },
    status: 403,
    title: 'Forbidden',
    pattern: /vera/,
  }),
  unauthenticated: (approvalRequest) => ({
    request: { body: approval(approvalRequest) },
    status: 401,
    title: 'Unauthorized',
  }),
  'unknown token': (approvalRequest) => ({
    request: { body: approval(approvalRequest), headers: { authorization: `Bearer ${'x'.repeat(40)}` } },
    status: 401,
    title: 'Unauthorized',
    pattern: /invalid token/,
  }),
  'wrong authentication scheme': (approvalRequest) => ({
    request: { body: approval(approvalRequest), headers: { authorization: `Basic ${tokenFor('ada')}` } },
    status: 401,
    title: 'Unauthorized',
  }),
  'not JSON': () => ({
    request: { as: 'ada', body: '{"verdict":' },
    status: 400,
    title: 'InvalidInput',
    pattern: /not JSON/,
  }),
  'empty body': () => ({
    request: { as: 'ada', headers: { 'content-type': 'application/json' } },
    status: 400,
    title: 'InvalidInput',
    pattern: /empty/,
  }),
  'a list': (approvalRequest) => ({
    request: { as: 'ada', body: [approval(approvalRequest)] },
    status: 400,
    title: 'InvalidInput',
  }),
  'without a verdict': (approvalRequest) => ({
    request: { as: 'ada', body: { planHash: approvalRequest.planHash } },
    status: 400,
    title: 'InvalidInput',
    pattern: /verdict/,
  }),
  'unknown verdict': (approvalRequest) => ({
    request: { as: 'ada', body: { ...approval(approvalRequest), verdict: 'maybe' } },
    status: 400,
    title: 'InvalidInput',
    pattern: /verdict/,
  }),
  'missing plan hash': () => ({
    request: { as: 'ada', body: { verdict: 'approved' } },
    status: 400,
    title: 'InvalidInput',
    pattern: /planHash/,
  }),
  'malformed plan hash': () => ({
    request: { as: 'ada', body: { verdict: 'approved', planHash: 'abc' } },
    status: 400,
    title: 'InvalidInput',
    pattern: /planHash.*SHA-256/,
  }),
  'unknown field': (approvalRequest) => ({
    request: { as: 'ada', body: { ...approval(approvalRequest), force: true } },
    status: 400,
    title: 'InvalidInput',
    pattern: /force/,
  }),
  'reason too long': (approvalRequest) => ({
    request: { as: 'ada', body: { ...approval(approvalRequest), reason: 'x'.repeat(2001) } },
    status: 400,
    title: 'InvalidInput',
    pattern: /reason/,
  }),
  'deeply nested JSON': () => ({ request: { as: 'ada', body: '['.repeat(30_000) }, status: 413, title: 'TooLarge' }),
  'body too large': (approvalRequest) => ({
    request: { as: 'ada', body: { ...approval(approvalRequest), reason: 'x'.repeat(70_000) } },
    status: 413,
    title: 'TooLarge',
    pattern: /65536/,
  }),
  'form encoding': () => ({
    request: { as: 'ada', body: 'verdict=approved', headers: { 'content-type': 'application/x-www-form-urlencoded' } },
    status: 415,
    title: 'Unsupported',
    pattern: /x-www-form-urlencoded/,
  }),
  'disallowed Host header': (approvalRequest) => ({
    request: { as: 'ada', body: approval(approvalRequest), headers: { host: 'evil.example' } },
    status: 403,
    title: 'Forbidden',
    pattern: /evil\.example/,
  }),
};

describe('invalid decisions', () => {
  test('returns a specific error and leaves the request pending', async () => {
    const server = await startTestServer();
    const approvalRequest = await server.openApprovalRequest();
    const before = { rowCounts: server.rowCounts(), approvalRequest, log: await server.log(approvalRequest.incident) };
    for (const [name, buildCase] of Object.entries(invalidDecisions)) {
      const { request, status, title, pattern = /./ } = buildCase(approvalRequest);
      const problem = expectProblem(await server.decide(approvalRequest, request), status, title);
      expect(problem.detail, name).toMatch(pattern);
    }
    await server.drain();
    expect({
      rowCounts: server.rowCounts(),
      approvalRequest: await server.approvalRequest(),
      log: await server.log(approvalRequest.incident),
    }).toEqual(before);
    // A valid decision still succeeds.
    expect((await server.decide(approvalRequest, { as: 'ada', body: approval(approvalRequest) })).status).toBe(200);
  });

  test('accepts decisions only through POST', async () => {
    const server = await startTestServer();
    const approvalRequest = await server.openApprovalRequest();
    const before = server.rowCounts();
    for (const method of ['GET', 'HEAD', 'PUT', 'DELETE', 'OPTIONS']) {
      const response = await server.send(
        method,
        `/api/v1/approvals/${formatApprovalName(approvalRequest)}/decision?verdict=approved`,
        {
          as: 'ada',
          ...(method === 'PUT' && { body: approval(approvalRequest) }),
        },
      );
      expect([404, 405], method).toContain(response.status);
    }
    await server.drain();
    expect(server.rowCounts()).toEqual(before);
    expect((await server.approvalRequest()).status).toBe('pending');
  });

  test('rejects an expired token', async () => {
    const server = await startTestServer();
    const token = 'a-token-that-ends-before-the-plan-is-seen';
    const sha256 = createHash('sha256').update(token).digest('hex');
    await server.ports.store.write([
      createItem(schemas.token, keys.token(sha256), {
        sha256,
        tenant,
        user: 'ada',
        origin: 'user',
        expiresAt: '2026-03-01T08:01:30.000Z',
      }),
    ]);
    const approvalRequest = await server.openApprovalRequest();
    const headers = { authorization: `Bearer ${token}` };
    expect((await server.send('GET', '/api/v1/approvals', { headers })).status).toBe(200);
    server.advance((Date.parse('2026-03-01T08:01:30.000Z') - Date.parse(server.now())) / 1000);
    expect(
      expectProblem(
        await server.decide(approvalRequest, { headers, body: approval(approvalRequest) }),
        401,
        'Unauthorized',
      ).detail,
    ).toContain('expired');
    expect((await server.approvalRequest()).status).toBe('pending');
  });

  test.for(['nothing-like-it', 'a.b.c', '01KTEST000.0000000000', '%2e%2e%2f', 'tenant.META'])(
    'returns 404 for approval request %s',
    async (name) => {
      const server = await startTestServer();
      const approvalRequest = await server.openApprovalRequest();
      const response = await server.send('POST', `/api/v1/approvals/${name}/decision`, {
        as: 'ada',
        body: approval(approvalRequest),
      });
      expectProblem(response, 404, 'NotFound');
    },
  );
});

describe('concurrent decisions', () => {
  test('applies exactly one of an approval and a rejection', async () => {
    const server = await startTestServer();
    const approvalRequest = await server.openApprovalRequest();
    const responses = await Promise.all([
      server.decide(approvalRequest, { as: 'ada', body: rejection(approvalRequest) }),
      server.decide(approvalRequest, { as: 'bob', body: approval(approvalRequest) }),
    ]);
    expect(responses.map((response) => response.status).sort()).toEqual([200, 409]);
    for (const response of responses.filter(({ status }) => status === 409)) expectProblem(response, 409, 'Conflict');
    const [recorded, ...others] = await listDecisionEntries(server, approvalRequest);
    expect(others).toEqual([]);
    const accepted = responses.find(({ status }) => status === 200)?.body;
    expect({ by: recorded?.actor.id, verdict: recorded?.detail.verdict }).toEqual({
      by: accepted?.by,
      verdict: accepted?.status,
    });
    const incident = await server.until('the incident to end', () => findEndedIncident(server));
    const approved = accepted?.status === 'approved';
    expect({ status: incident.status, applied: server.appliedCount() }).toEqual(
      approved ? { status: 'recovered', applied: 1 } : { status: 'escalated', applied: 0 },
    );
  });

  test('executes once for two identical approvals', async () => {
    const server = await startTestServer();
    const approvalRequest = await server.openApprovalRequest();
    const responses = await Promise.all(
      [1, 2].map(() => server.decide(approvalRequest, { as: 'ada', body: approval(approvalRequest) })),
    );
    expect(responses.map((response) => response.status).sort()).toEqual([200, 409]);
    expect((await listDecisionEntries(server, approvalRequest)).length).toBe(1);
    expect((await server.until('the incident to end', () => findEndedIncident(server))).status).toBe('recovered');
    expect(server.appliedCount()).toBe(1);
  });

  test('replays the response only for the same Idempotency-Key, user and body', async () => {
    const server = await startTestServer();
    const approvalRequest = await server.openApprovalRequest();
    const request = {
      as: 'ada',
      body: approval(approvalRequest),
      headers: { 'idempotency-key': 'one-click' },
    } as const;
    const [first, second] = await Promise.all([
      server.decide(approvalRequest, request),
      server.decide(approvalRequest, request),
    ]);
    expect(first).toMatchObject({ status: 200, body: { status: 'approved', by: 'ada' } });
    expect({ status: second.status, body: second.body }).toEqual({ status: first.status, body: first.body });
    await server.until('the incident to end', () => findEndedIncident(server));
    const later = await server.decide(approvalRequest, request);
    expect({ status: later.status, body: later.body }).toEqual({ status: 200, body: first.body });
    // A missing key, another user or another verdict makes it a new request.
    expectProblem(await server.decide(approvalRequest, { ...request, headers: {} }), 409, 'Conflict');
    expectProblem(await server.decide(approvalRequest, { ...request, as: 'bob' }), 409, 'Conflict');
    expectProblem(
      await server.decide(approvalRequest, { ...request, body: rejection(approvalRequest) }),
      409,
      'Conflict',
    );
    expect((await listDecisionEntries(server, approvalRequest)).length).toBe(1);
    expect(server.appliedCount()).toBe(1);
  });
});

test('rejects an approval after expiry and escalates the incident', async () => {
  const server = await startTestServer();
  const approvalRequest = await server.openApprovalRequest();
  // The request is already expired at exactly `expiresAt`.
  server.advance((Date.parse(approvalRequest.expiresAt) - Date.parse(server.now())) / 1000);
  expect(server.now()).toBe(approvalRequest.expiresAt);
  expect((await server.send('GET', '/api/v1/approvals', { as: 'ada' })).body.items).toEqual([]);
  const problem = expectProblem(
    await server.decide(approvalRequest, { as: 'ada', body: approval(approvalRequest) }),
    409,
    'Conflict',
  );
  expect(problem.detail).toContain(approvalRequest.expiresAt);
  expect(problem.approvalStatus).toBe('expired');
  const incident = await server.until('the incident to end', () => findEndedIncident(server));
  expect(incident).toMatchObject({ status: 'escalated', reason: 'the approval request expired' });
  expect(server.appliedCount()).toBe(0);
  expect((await listDecisionEntries(server, approvalRequest)).length).toBe(0);
  expectProblem(await server.decide(approvalRequest, { as: 'ada', body: approval(approvalRequest) }), 409, 'Conflict');
});

test('accepts an approval just before expiry', async () => {
  const server = await startTestServer();
  const approvalRequest = await server.openApprovalRequest();
  server.advance((Date.parse(approvalRequest.expiresAt) - Date.parse(server.now())) / 1000 - 0.001);
  expect((await server.decide(approvalRequest, { as: 'ada', body: approval(approvalRequest) })).status).toBe(200);
  // The approval counts even if the workflow resumes after the deadline.
  server.advance(1);
  await server.untilApplied();
});
