// @module-tag slow
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { OpenLinkResponse } from '../../../../src/contracts/api/links.ts';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import { type ApprovalLink, signApprovalLink } from '../../../../src/core/approvals/link.ts';
import { deriveLinkNonce } from '../../../../src/core/approvals/notification-records.ts';
import { formatApprovalName } from '../../../../src/core/approvals/requests.ts';
import { incidentPartition, keys, prefixes } from '../../../../src/core/platform/store/keys.ts';
import { loadItem, loadItems, requireItem } from '../../../../src/core/platform/store/read.ts';
import { createItem, deleteItem, schemas, updateItem } from '../../../../src/core/platform/store/schemas.ts';
import {
  expectProblem,
  type HttpTestServer,
  startTestServer,
  type TestRequest,
  type TestResponse,
} from '../../../support/server/http.ts';
import type { PendingRequest } from '../../../support/server/pending-approvals.ts';
import {
  emailFor,
  findEndedIncident,
  type TestUserName,
  tenant,
  webhookSecret,
} from '../../../support/server/test-server.ts';

interface LinkFixture {
  server: HttpTestServer;
  approvalRequest: PendingRequest;
  /** Extracts the link from the email sent to a user. */
  linkFor(name: TestUserName): string;
  open(link: unknown, request?: TestRequest): Promise<TestResponse>;
  decide(as: TestUserName | undefined, link: string, overrides?: object): Promise<TestResponse>;
  /** Captures all state that a decision would change. */
  state(): Promise<unknown>;
}

async function setup(): Promise<LinkFixture> {
  const server = await startTestServer({ usersWithEmail: ['ada', 'bob', 'owner'] });
  const approvalRequest = await server.openApprovalRequest();
  await server.drain();
  return {
    server,
    approvalRequest,
    linkFor(name) {
      const email = server.mailbox.find(({ to }) => to === emailFor(name));
      const link = /\/decide#(\S+)/.exec(email?.text ?? '')?.[1];
      if (link === undefined) throw new Error(`${name} received no email with a link`);
      return link;
    },
    open: (link, request = {}) => server.send('POST', '/api/v1/links/open', { body: { link }, ...request }),
    decide: (as, link, overrides = {}) =>
      server.decide(approvalRequest, {
        ...(as !== undefined && { as }),
        body: { verdict: 'approved', planHash: approvalRequest.planHash, link, ...overrides },
      }),
    async state() {
      const pk = incidentPartition(tenant, approvalRequest.incident);
      const { store } = server.ports;
      return {
        rowCounts: server.rowCounts(),
        approvalRequest: await loadItem(
          store,
          schemas.approvalRequest,
          keys.approvalRequest(tenant, approvalRequest.incident, approvalRequest.id),
        ),
        log: await server.log(approvalRequest.incident),
        decisions: await loadItems(store, schemas.decision, pk, prefixes.decision),
        notifications: await loadItems(store, schemas.notification, pk, prefixes.notification(approvalRequest.id)),
        outbox: await loadItems(store, schemas.outbox, pk, prefixes.outbox),
        applied: server.appliedCount(),
      };
    },
  };
}

/** Signs a link with overridden fields. */
const signTestLink = (
  approvalRequest: PendingRequest,
  approver: string,
  overrides: Partial<ApprovalLink> = {},
  key = webhookSecret,
): string =>
  signApprovalLink(
    {
      tenant,
      incident: approvalRequest.incident,
      approvalRequest: approvalRequest.id,
      approver,
      planHash: approvalRequest.planHash,
      expiresAt: approvalRequest.expiresAt,
      nonce: deriveLinkNonce(approvalRequest, approver),
      ...overrides,
    },
    key,
  );

describe('opening a link', () => {
  test('redacts credentials in alert text and user comments', async () => {
    const { server, approvalRequest, linkFor, open } = await setup();
    const { store } = server.ports;
    const text = 'failed: postgres://app:hunter2hunter2@db.shop/orders';
    const incident = await requireItem(
      store,
      schemas.incident,
      keys.incident(tenant, approvalRequest.incident),
      'incident',
    );
    const key = keys.remediation(tenant, approvalRequest.incident, approvalRequest.remediation);
    const remediation = await requireItem(store, schemas.remediation, key, 'remediation');
    const storedRequest = await requireItem(
      store,
      schemas.approvalRequest,
      keys.approvalRequest(tenant, approvalRequest.incident, approvalRequest.id),
      'approvalRequest',
    );
    const response = { by: 'bob', message: text, at: server.now() };
    const written = await store.write([
      updateItem(schemas.incident, incident, { ...incident.value, title: text, reasons: [{ type: 'recorded', text }] }),
      updateItem(schemas.remediation, remediation, { ...remediation.value, reason: text }),
      updateItem(schemas.approvalRequest, storedRequest, { ...storedRequest.value, question: text, response }),
    ]);
    expect(written).toEqual({ ok: true });
    const opened = await open(linkFor('ada'));
    expect(opened.status).toBe(200);
    expect(opened.bytes.toString()).toContain('failed: postgres://app:secret:');
    expect(opened.bytes.toString()).not.toContain('hunter2');
  });

  test('returns the approval details without sign-in and omits tokens', async () => {
    const { server, approvalRequest, linkFor, open } = await setup();
    const response = await open(linkFor('ada'));
    expect(response.status).toBe(200);
    expect(response.headers['cache-control']).toBe('no-store');
    const page = OpenLinkResponse.parse(response.body);
    expect(page).toMatchObject({
      approvalRequest: {
        name: formatApprovalName(approvalRequest),
        planHash: approvalRequest.planHash,
        status: 'pending',
        expiresAt: approvalRequest.expiresAt,
      },
      incident: { id: approvalRequest.incident, cluster: 'demo', severity: expect.any(String) },
      finding: { object: { name: 'cart' }, cause: { id: 'pod.memory-limit-exceeded' }, affected: expect.any(Array) },
      sentTo: { id: 'ada', name: 'ada' },
      usedAt: null,
      open: true,
      ended: null,
      remediation: { status: 'waiting', outcome: 'pending' },
    });
    const { plan, dryRun } = page.approvalRequest;
    expect(plan.diff).toContain('memory');
    expect(plan.rollback).toMatch(/\w/);
    expect(plan.blastRadius).toMatchObject({ workloads: 1 });
    expect(plan.action.risk).toBe('medium');
    expect(page.finding?.evidence.length).toBeGreaterThan(0);
    expect(dryRun).toMatchObject({ ok: true, rollback: { ok: true } });
    const stored = await loadItem(
      server.ports.store,
      schemas.approvalRequest,
      keys.approvalRequest(tenant, approvalRequest.incident, approvalRequest.id),
    );
    for (const hidden of [
      'encryptedToken',
      stored?.value.encryptedToken ?? '?',
      linkFor('ada'),
      deriveLinkNonce(approvalRequest, 'ada'),
    ])
      expect(response.bytes.toString()).not.toContain(hidden);
  });

  test('withholds the parameters of the plan, its alternatives and its finding', async () => {
    const { linkFor, open } = await setup();
    const text = (await open(linkFor('ada'))).bytes.toString();
    expect(new Set(text.match(/"params":\{.*?\}/g))).toEqual(new Set(['"params":{}']));
  });

  test('withholds the raw values of an edit and of its refusal', async () => {
    const { server, approvalRequest, linkFor, open } = await setup();
    const { store } = server.ports;
    const key = keys.proposal(tenant, approvalRequest.incident, approvalRequest.proposal);
    const stored = await requireItem(store, schemas.proposal, key, 'proposal');
    const values = { value: 'typed-by-bob' };
    const edit = { proposal: 'earlier', by: 'bob', at: server.now(), before: values, after: values };
    const plan = { ...stored.value.plan, action: { ...stored.value.plan.action, params: values } };
    await store.write([
      updateItem(schemas.proposal, stored, { ...stored.value, plan, edit, inputError: 'typed-by-bob is invalid' }),
    ]);

    const response = await open(linkFor('ada'));
    expect(response.body).toMatchObject({ approvalRequest: { edit: { by: 'bob' }, inputError: expect.any(String) } });
    expect(response.bytes.toString()).not.toContain('typed-by-bob');
  });

  test('returns a plan hash that can be approved', async () => {
    const { server, linkFor, open } = await setup();
    const { approvalRequest } = OpenLinkResponse.parse((await open(linkFor('ada'))).body);
    const response = await server.send('POST', `/api/v1/approvals/${approvalRequest.name}/decision`, {
      as: 'ada',
      body: { verdict: 'approved', planHash: approvalRequest.planHash, link: linkFor('ada') },
    });
    expect(response).toMatchObject({ status: 200, body: { status: 'approved', by: 'ada' } });
    expect((await server.until('the incident to end', () => findEndedIncident(server))).status).toBe('recovered');
    expect(server.appliedCount()).toBe(1);
    const [decided] = (await server.log(approvalRequest.incident)).filter(({ event }) => event === 'decision_made');
    expect(decided).toMatchObject({ actor: { kind: 'user', id: 'ada' }, detail: { by: 'link' } });
  });

  test('shows the outcome to every recipient after a decision', async () => {
    const { server, linkFor, open, decide } = await setup();
    server.advance(30);
    await decide('bob', linkFor('bob'), { reason: 'looks right' });
    const late = OpenLinkResponse.parse((await open(linkFor('ada'))).body);
    expect(late).toMatchObject({
      open: false,
      usedAt: null,
      ended: { status: 'approved', by: [{ id: 'bob', name: 'bob' }], at: server.now(), reason: 'looks right' },
    });
    expect(OpenLinkResponse.parse((await open(linkFor('bob'))).body)).toMatchObject({
      usedAt: server.now(),
      open: false,
    });
    await server.until('the incident to end', () => findEndedIncident(server));
    expect(OpenLinkResponse.parse((await open(linkFor('ada'))).body)).toMatchObject({
      incident: { status: 'recovered' },
      remediation: { status: 'ended', outcome: 'recovered' },
    });
  });

  test('reports a superseded request', async () => {
    const { server, approvalRequest, linkFor, open } = await setup();
    const stored = await requireItem(
      server.ports.store,
      schemas.approvalRequest,
      keys.approvalRequest(tenant, approvalRequest.incident, approvalRequest.id),
      'approvalRequest',
    );
    await server.ports.store.write([
      updateItem(schemas.approvalRequest, stored, { ...stored.value, status: 'superseded' }),
    ]);
    expect(OpenLinkResponse.parse((await open(linkFor('ada'))).body)).toMatchObject({
      open: false,
      ended: { status: 'superseded', by: [], at: null },
    });
  });
});

describe('automated link access changes no state', () => {
  test('an email scanner using any HTTP method', async () => {
    const { server, approvalRequest, linkFor, state } = await setup();
    const before = await state();
    const link = linkFor('ada');
    const decision = `/api/v1/approvals/${formatApprovalName(approvalRequest)}/decision`;
    const paths = [
      '/decide',
      `/decide?link=${link}`,
      `/decide/${link}`,
      '/api/v1/links/open',
      `/api/v1/links/open?link=${link}`,
      `/api/v1/links/${link}`,
      decision,
      `${decision}?link=${link}&verdict=approved&planHash=${approvalRequest.planHash}`,
    ];
    for (const method of ['GET', 'HEAD', 'OPTIONS', 'PUT', 'PATCH', 'DELETE'])
      for (const path of paths)
        for (const as of [undefined, 'ada', 'owner'] as const) {
          const { status } = await server.send(method, path, { ...(as !== undefined && { as }) });
          expect(status, `${method} ${path}`).toBeLessThan(500);
          if (path.startsWith('/api/')) expect([404, 405], `${method} ${path}`).toContain(status);
        }
    await server.drain();
    expect(await state()).toEqual(before);
  });

  test('concurrent link previews', async () => {
    const { server, linkFor, open, state } = await setup();
    const before = await state();
    const responses = await Promise.all(
      Array.from({ length: 30 }, (_, i) => open(linkFor('ada'), i % 2 === 0 ? {} : { as: 'bob' })),
    );
    expect(new Set(responses.map(({ status }) => status))).toEqual(new Set([200]));
    await server.drain();
    expect(await state()).toEqual(before);
  });

  test('malformed and oversized requests', async () => {
    const { server, linkFor, open, state } = await setup();
    const before = await state();
    const post = (request: TestRequest) => server.send('POST', '/api/v1/links/open', request);
    const form = { 'content-type': 'application/x-www-form-urlencoded' };
    expectProblem(await post({ body: `link=${linkFor('ada')}`, headers: form }), 415, 'Unsupported');
    expectProblem(await post({ headers: { 'content-type': 'application/json' } }), 400, 'InvalidInput');
    expectProblem(await post({ body: '['.repeat(2_000) }), 413, 'TooLarge');
    expectProblem(await post({ body: { link: 'x'.repeat(5_000) } }), 413, 'TooLarge');
    expectProblem(await post({ body: { link: 'x'.repeat(5_000) }, chunked: true }), 413, 'TooLarge');
    for (const link of ['', 7, null, ['1.a'], { link: '1.a' }, 'x'.repeat(2_049)])
      expectProblem(await open(link), 400, 'InvalidInput');
    expectProblem(await post({ body: { link: linkFor('ada'), verdict: 'approved' } }), 400, 'InvalidInput');
    expect(await state()).toEqual(before);
  });
});

/** An invalid link, with the expected errors for opening it and for deciding as ada. */
type InvalidLinkCase = (fixture: LinkFixture) => {
  link: string;
  opened: [number, string, RegExp];
  decided: [number, string, RegExp];
};
const forged = (link: string): ReturnType<InvalidLinkCase> => ({
  link,
  opened: [401, 'Unauthorized', /invalid or incomplete/],
  decided: [403, 'Forbidden', /invalid or incomplete/],
});
const invalidLinks: Record<string, InvalidLinkCase> = {
  'that is plain text': () => forged('approve'),
  'with one character changed': ({ linkFor }) =>
    forged(linkFor('ada').replace(/.$/, (last) => (last === 'A' ? 'B' : 'A'))),
  'truncated by an email client': ({ linkFor }) => forged(linkFor('ada').slice(0, 76)),
  'signed by another deployment': ({ approvalRequest }) =>
    forged(signTestLink(approvalRequest, 'ada', {}, 'the key of another deployment')),
  'concatenated with another': ({ linkFor }) => forged(`${linkFor('ada')}${linkFor('bob')}`),
  'for another tenant': ({ approvalRequest }) => ({
    link: signTestLink(approvalRequest, 'ada', { tenant: 'other' }),
    opened: [412, 'PreconditionFailed', /has been replaced/],
    decided: [403, 'Forbidden', /another user/],
  }),
  'for another approval request': ({ approvalRequest }) => ({
    link: signTestLink(approvalRequest, 'ada', { approvalRequest: 'another' }),
    opened: [412, 'PreconditionFailed', /has been replaced/],
    decided: [403, 'Forbidden', /another plan/],
  }),
  'for another incident': ({ approvalRequest }) => ({
    link: signTestLink(approvalRequest, 'ada', { incident: 'another' }),
    opened: [412, 'PreconditionFailed', /has been replaced/],
    decided: [403, 'Forbidden', /another plan/],
  }),
  'for an earlier plan': ({ approvalRequest }) => ({
    link: signTestLink(approvalRequest, 'ada', { planHash: 'ab'.repeat(32) }),
    opened: [412, 'PreconditionFailed', /has been replaced/],
    decided: [412, 'PreconditionFailed', /has been replaced/],
  }),
  expired: ({ server, approvalRequest }) => ({
    link: signTestLink(approvalRequest, 'ada', { expiresAt: server.now() }),
    opened: [412, 'PreconditionFailed', /expired at/],
    decided: [412, 'PreconditionFailed', /expired at/],
  }),
  'for a viewer': ({ approvalRequest }) => ({
    link: signTestLink(approvalRequest, 'vera'),
    opened: [403, 'Forbidden', /no longer an approver/],
    decided: [403, 'Forbidden', /another user/],
  }),
  'for an unknown user': ({ approvalRequest }) => ({
    link: signTestLink(approvalRequest, 'unknown'),
    opened: [403, 'Forbidden', /no longer an approver/],
    decided: [403, 'Forbidden', /another user/],
  }),
};

test.each(Object.entries(invalidLinks))('rejects a link %s', async (_, buildCase) => {
  const fixture = await setup();
  const { server, open, decide, state } = fixture;
  const { link, opened, decided } = buildCase(fixture);
  const before = await state();
  const [status, title, message] = opened;
  const problem = expectProblem(await open(link), status, title);
  expect(problem.detail).toMatch(message);
  const refused = expectProblem(await decide('ada', link), decided[0], decided[1]);
  expect(refused.detail).toMatch(decided[2]);
  // Authentication is checked before the link.
  expect(expectProblem(await decide(undefined, link), 401, 'Unauthorized').detail).toBe('authentication required');
  await server.drain();
  expect(await state()).toEqual(before);
  // The valid link still works.
  expect((await decide('ada', fixture.linkFor('ada'))).status).toBe(200);
});

describe('rejects a valid link from the wrong user', () => {
  test.for<[string, TestUserName | undefined, string | undefined, number, string]>([
    ['unauthenticated', undefined, undefined, 401, 'Unauthorized'],
    ['unknown token', undefined, `Bearer ${'x'.repeat(40)}`, 401, 'Unauthorized'],
    ['another approver is signed in', 'bob', undefined, 403, 'Forbidden'],
    ['an owner is signed in', 'owner', undefined, 403, 'Forbidden'],
    ['a viewer is signed in', 'vera', undefined, 403, 'Forbidden'],
  ])('%s', async ([, as, authorization, status, title]) => {
    const { server, approvalRequest, linkFor, state } = await setup();
    const before = await state();
    const request = {
      body: { verdict: 'approved', planHash: approvalRequest.planHash, link: linkFor('ada') },
      ...(as !== undefined && { as }),
      ...(authorization !== undefined && { headers: { authorization } }),
    };
    expectProblem(await server.decide(approvalRequest, request), status, title);
    await server.drain();
    expect(await state()).toEqual(before);
  });

  test('the body names a different user than the session', async () => {
    const { decide, linkFor, state } = await setup();
    const before = await state();
    expectProblem(await decide('bob', linkFor('bob'), { by: 'ada' }), 403, 'Forbidden');
    expectProblem(await decide('bob', linkFor('ada'), { by: 'ada' }), 403, 'Forbidden');
    expect(await state()).toEqual(before);
  });

  test('the recipient is no longer an approver', async () => {
    const { server, open, decide, linkFor } = await setup();
    const key = keys.user(tenant, 'ada');
    const ada = await requireItem(server.ports.store, schemas.user, key, 'ada');
    await server.ports.store.write([updateItem(schemas.user, ada, { ...ada.value, roles: ['viewer'] })]);
    expect(expectProblem(await open(linkFor('ada')), 403, 'Forbidden').reason).toBe('no_approver');
    expectProblem(await decide('ada', linkFor('ada')), 403, 'Forbidden');
    await server.ports.store.write([deleteItem(await requireItem(server.ports.store, schemas.user, key, 'ada'))]);
    expectProblem(await open(linkFor('ada')), 403, 'Forbidden');
    expectProblem(await decide('ada', linkFor('ada')), 401, 'Unauthorized');
  });
});

describe('single use', () => {
  test('a question consumes the link, but the user can still decide without it', async () => {
    const { server, approvalRequest, decide, linkFor, open } = await setup();
    const question = { verdict: 'need_more_info', reason: 'why now?' };
    expect((await decide('ada', linkFor('ada'), question)).body).toMatchObject({ status: 'info_needed' });
    expect(OpenLinkResponse.parse((await open(linkFor('ada'))).body)).toMatchObject({
      usedAt: server.now(),
      open: true,
    });
    for (const retry of [question, {}]) {
      const problem = expectProblem(await decide('ada', linkFor('ada'), retry), 409, 'Conflict');
      expect(problem).toMatchObject({ reason: 'used', detail: expect.stringContaining(server.now()) });
    }
    // Each recipient has a separate link.
    expect((await decide('bob', linkFor('bob'), question)).status).toBe(200);
    const body = { verdict: 'approved', seenComments: 2, planHash: approvalRequest.planHash };
    expect((await server.decide(approvalRequest, { as: 'ada', body })).body).toMatchObject({
      status: 'approved',
      by: 'ada',
    });
  });

  test('accepts one of several concurrent uses', async () => {
    const { server, approvalRequest, decide, linkFor } = await setup();
    const responses = await Promise.all(Array.from({ length: 5 }, () => decide('ada', linkFor('ada'))));
    expect(responses.map(({ status }) => status).sort()).toEqual([200, 409, 409, 409, 409]);
    expect((await server.log(approvalRequest.incident)).filter(({ event }) => event === 'decision_made')).toHaveLength(
      1,
    );
    await server.until('the incident to end', () => findEndedIncident(server));
    expect(server.appliedCount()).toBe(1);
    expectProblem(await decide('ada', linkFor('ada')), 409, 'Conflict');
  });

  test('accepts one of two concurrent decisions by different recipients', async () => {
    const { server, approvalRequest, decide, linkFor } = await setup();
    const responses = await Promise.all([
      decide('ada', linkFor('ada')),
      decide('bob', linkFor('bob'), { verdict: 'rejected' }),
    ]);
    expect(responses.map(({ status }) => status).sort()).toEqual([200, 409]);
    const notifications = await loadItems(
      server.ports.store,
      schemas.notification,
      incidentPartition(tenant, approvalRequest.incident),
      prefixes.notification(approvalRequest.id),
    );
    const winner = responses.find(({ status }) => status === 200)?.body.by;
    expect(notifications.filter(({ value }) => value.usedAt !== undefined).map(({ value }) => value.user)).toEqual([
      winner,
    ]);
  });

  test('replays the response for the same Idempotency-Key and link', async () => {
    const { server, approvalRequest, linkFor } = await setup();
    const request = (name: TestUserName): TestRequest => ({
      as: name,
      body: { verdict: 'approved', planHash: approvalRequest.planHash, link: linkFor(name) },
      headers: { 'idempotency-key': 'one-tap' },
    });
    const first = await server.decide(approvalRequest, request('ada'));
    const second = await server.decide(approvalRequest, request('ada'));
    expect({ status: second.status, body: second.body }).toEqual({ status: 200, body: first.body });
    expectProblem(await server.decide(approvalRequest, request('bob')), 409, 'Conflict');
  });

  test('consumes a link even if its delivery was not yet recorded', async () => {
    const { server, approvalRequest, decide, linkFor } = await setup();
    const key = keys.notification(tenant, approvalRequest.incident, approvalRequest.id, 'ada');
    const notification = await requireItem(server.ports.store, schemas.notification, key, 'notification');
    await server.ports.store.write([deleteItem(notification)]);
    expect((await decide('ada', linkFor('ada'), { verdict: 'need_more_info', reason: 'why?' })).status).toBe(200);
    expectProblem(await decide('ada', linkFor('ada')), 409, 'Conflict');
  });
});

describe('stale links', () => {
  test('rejects the link after the plan changes', async () => {
    const { server, approvalRequest, decide, linkFor, open } = await setup();
    const stored = await requireItem(
      server.ports.store,
      schemas.approvalRequest,
      keys.approvalRequest(tenant, approvalRequest.incident, approvalRequest.id),
      'approvalRequest',
    );
    const planHash = 'cd'.repeat(32);
    await server.ports.store.write([updateItem(schemas.approvalRequest, stored, { ...stored.value, planHash })]);
    expect(expectProblem(await open(linkFor('ada')), 412, 'PreconditionFailed').reason).toBe('plan_changed');
    for (const hash of [approvalRequest.planHash, planHash])
      expectProblem(await decide('ada', linkFor('ada'), { planHash: hash }), 412, 'PreconditionFailed');
  });

  test('rejects the link after it expires', async () => {
    const { server, approvalRequest, decide, linkFor, open } = await setup();
    server.advance((Date.parse(approvalRequest.expiresAt) - Date.parse(server.now())) / 1000 - 0.001);
    expect((await open(linkFor('ada'))).status).toBe(200);
    server.advance(0.001);
    expect(server.now()).toBe(approvalRequest.expiresAt);
    expect(expectProblem(await open(linkFor('ada')), 412, 'PreconditionFailed').reason).toBe('expired');
    expectProblem(await decide('ada', linkFor('ada')), 412, 'PreconditionFailed');
    await server.until('the incident to end', () => findEndedIncident(server));
    expect(server.appliedCount()).toBe(0);
  });

  test('does not extend the deadline of the approval request', async () => {
    const { server, approvalRequest, decide } = await setup();
    const link = signTestLink(approvalRequest, 'ada', { expiresAt: addSeconds(approvalRequest.expiresAt, 3600) });
    server.advance((Date.parse(approvalRequest.expiresAt) - Date.parse(server.now())) / 1000);
    expectProblem(await decide('ada', link), 409, 'Conflict');
  });
});

test('rejects a link from another tenant even if the IDs match', async () => {
  const { server, approvalRequest, decide, open, state } = await setup();
  const { store } = server.ports;
  const before = await state();
  const foreign = { ...approvalRequest, kind: 'plan_approval' as const, tenant: 'other' };
  await store.write([
    createItem(
      schemas.approvalRequest,
      keys.approvalRequest('other', approvalRequest.incident, approvalRequest.id),
      foreign,
    ),
  ]);
  const link = signTestLink(approvalRequest, 'ada', { tenant: 'other' });
  // ada is not a user of the other tenant.
  expectProblem(await open(link), 403, 'Forbidden');
  expectProblem(await decide('ada', link), 403, 'Forbidden');
  expect(await state()).toEqual({ ...(before as object), rowCounts: server.rowCounts() });
});

test('rejects arbitrary input as a link and stores nothing', async () => {
  const { server, open, decide, state } = await setup();
  const before = await state();
  await fc.assert(
    fc.property(fc.oneof(fc.string({ maxLength: 2048 }), fc.jsonValue()), async (link) => {
      const opened = await open(link);
      expect([400, 401]).toContain(opened.status);
      expectProblem(opened, opened.status, opened.status === 401 ? 'Unauthorized' : 'InvalidInput');
      expect([400, 403]).toContain((await decide('ada', link as string)).status);
    }),
    { numRuns: 60 },
  );
  await server.drain();
  expect(await state()).toEqual(before);
});

test('keeps links and email addresses out of logs and incident responses', async () => {
  const { server, approvalRequest, linkFor, decide } = await setup();
  await decide('ada', linkFor('ada'));
  await server.until('the incident to end', () => findEndedIncident(server));
  const texts = [
    JSON.stringify(await server.log(approvalRequest.incident)),
    (await server.send('GET', `/api/v1/incidents/${approvalRequest.incident}`, { as: 'owner' })).bytes.toString(),
    JSON.stringify(server.published),
    server.errors.join('\n'),
  ];
  for (const name of ['ada', 'bob', 'owner'] as const)
    for (const text of texts) {
      expect(text).not.toContain(linkFor(name).slice(0, 60));
      expect(text).not.toContain(emailFor(name));
    }
});
