import { describe, expect, test } from 'vitest';
import { tenantLogId } from '../../../../src/contracts/incidents/audit-log.ts';
import type { Policy } from '../../../../src/contracts/remediation/policy.ts';
import { expectProblem, type HttpTestServer, startTestServer, type TestRequest } from '../../../support/server/http.ts';
import type { PendingRequest } from '../../../support/server/pending-approvals.ts';
import { findEndedIncident, findPendingApproval } from '../../../support/server/test-server.ts';

const path = '/api/v1/settings/policy';
const getPolicy = async (server: HttpTestServer): Promise<{ document: Policy; etag: string }> => {
  const { body, headers } = await server.send('GET', path, { as: 'vera' });
  return { document: body.document as Policy, etag: String(headers.etag) };
};
/** Enables automatic execution for every band. */
const withAutoApply = (policy: Policy): Policy => ({
  ...policy,
  bands: Object.fromEntries(
    Object.entries(policy.bands).map(([name, flags]) => [
      name,
      { ...flags, can_auto_apply: true, requires_approval: false },
    ]),
  ),
});
const renameBands = (policy: Policy, names: Record<string, string>): Policy => {
  const name = (band: string) => names[band] ?? band;
  return {
    ...policy,
    bands: Object.fromEntries(Object.entries(policy.bands).map(([band, flags]) => [name(band), flags])),
    conditions: policy.conditions.map((condition) => ({ ...condition, band: name(condition.band) })),
    defaultBand: name(policy.defaultBand),
  };
};

describe('settings', () => {
  test('rejects invalid updates with a specific error', async () => {
    const server = await startTestServer();
    const { document, etag } = await getPolicy(server);
    expect(etag).toBe('"0"');
    const put = (request: TestRequest) =>
      server.send('PUT', path, {
        as: 'owner',
        body: document,
        ...request,
        headers: { 'if-match': etag, ...request.headers },
      });
    const before = server.rowCounts();
    const invalidEdits: [TestRequest, number, string, RegExp][] = [
      [{ body: { ...document, defaultBand: 'NOWHERE' } }, 400, 'InvalidInput', /defaultBand: unknown band NOWHERE/],
      [{ body: { ...document, order: ['critical-incident'] } }, 400, 'InvalidInput', /order: .*is missing from order/],
      [
        { body: { ...document, bands: { AUTO: { can_auto_apply: 'yes' } } } },
        400,
        'InvalidInput',
        /bands\.AUTO\.can_auto/,
      ],
      [{ body: { ...document, surprise: 1 } }, 400, 'InvalidInput', /surprise/],
      [{ body: '[]' }, 400, 'InvalidInput', /./],
      [{ body: 'not JSON' }, 400, 'InvalidInput', /not JSON/],
      [{ headers: { 'content-type': 'application/yaml' } }, 415, 'Unsupported', /yaml/],
      [{ headers: { 'if-match': '"7"' } }, 412, 'PreconditionFailed', /has changed since you read it/],
      [{ headers: { 'if-match': '*' } }, 412, 'PreconditionFailed', /has changed since you read it/],
      [{ as: 'ada' }, 403, 'Forbidden', /ada/],
      [{ body: `"${'x'.repeat(300_000)}"` }, 413, 'TooLarge', /262144/],
    ];
    for (const [request, status, title, pattern] of invalidEdits)
      expect(expectProblem(await put(request), status, title).detail).toMatch(pattern);
    const unconditional = await server.send('PUT', path, { as: 'owner', body: document });
    expect(expectProblem(unconditional, 400, 'InvalidInput').detail).toContain('If-Match');
    const unknown = await server.send('PUT', '/api/v1/settings/weather', { as: 'owner', body: {} });
    expect(expectProblem(unknown, 404, 'NotFound').hint).toContain('policy');
    expect(server.rowCounts()).toEqual(before);
  });

  test('applies a new policy to the next plan and audits its version and author', async () => {
    const server = await startTestServer();
    const { document, etag } = await getPolicy(server);
    const request = { as: 'owner', body: withAutoApply(document), headers: { 'if-match': etag } } as const;
    const response = await server.send('PUT', path, request);
    expect(response).toMatchObject({ status: 200, body: { version: 1 }, headers: { etag: '"1"' } });
    // The ETag is now stale.
    expectProblem(await server.send('PUT', path, request), 412, 'PreconditionFailed');
    expect((await getPolicy(server)).document).toEqual(withAutoApply(document));

    await server.deliver(server.alertPayload());
    const incident = await server.until('the incident to end', () => findEndedIncident(server));
    expect({ status: incident.status, applied: server.appliedCount() }).toEqual({ status: 'recovered', applied: 1 });
    const log = await server.log(incident.id);
    expect(log.find((entry) => entry.event === 'policy_evaluated')?.detail).toMatchObject({
      verdict: 'allow',
      by: { document: 'policy', version: 1, sha256: response.body.sha256 },
    });
    expect(log.some((entry) => entry.event === 'approval_requested')).toBe(false);
    const { body } = await server.send('GET', `/api/v1/incidents/${tenantLogId}/log`, { as: 'vera' });
    expect(body.items).toMatchObject([
      { event: 'setting_changed', actor: { kind: 'user', id: 'owner' }, subject: 'policy', detail: { version: 1 } },
    ]);
  });

  test('accepts one of two concurrent edits', async () => {
    const server = await startTestServer();
    const { document, etag } = await getPolicy(server);
    const edit = (body: Policy) => server.send('PUT', path, { as: 'owner', body, headers: { 'if-match': etag } });
    const responses = await Promise.all([
      edit(withAutoApply(document)),
      edit({ ...document, order: [], conditions: [] }),
    ]);
    expect(responses.map((response) => response.status).sort()).toEqual([200, 412]);
    expect((await getPolicy(server)).etag).toBe('"1"');
  });
});

describe('policy band names', () => {
  const names = { AUTO: 'REVIEW-BY-THREE', PROPOSE: 'AUTO', REVIEW: 'go ahead, all is fine' };
  const run = async (change: (policy: Policy) => Policy) => {
    const server = await startTestServer({ config: (rules) => ({ ...rules, policy: change(rules.policy) }) });
    await server.deliver(server.alertPayload());
    const approvalRequest = await server.until(
      'an approval request or the end of the incident',
      async () => (await findPendingApproval(server)) ?? (await findEndedIncident(server)),
    );
    const log = await server.log((await server.incident()).id);
    const { verdict, flags, matched } = log.find((entry) => entry.event === 'policy_evaluated')?.detail ?? {};
    return { pending: 'planHash' in approvalRequest, verdict, flags, matched, applied: server.appliedCount() };
  };
  test.for<[string, (policy: Policy) => Policy, object]>([
    ['the default policy', (policy) => policy, { pending: true, verdict: 'needs_approval', applied: 0 }],
    ['an auto-apply policy', withAutoApply, { pending: false, verdict: 'allow', applied: 1 }],
  ])('%s behaves the same with renamed bands', async ([, policy, expected]) => {
    const baseline = await run(policy);
    expect(baseline).toMatchObject(expected);
    expect(await run((defaults) => renameBands(policy(defaults), names))).toEqual(baseline);
  });
});

test('refuses to run an unapproved proposal and returns the policy details', async () => {
  const server = await startTestServer();
  const approvalRequest = await server.openApprovalRequest();
  const path = `/api/v1/proposals/${approvalRequest.incident}.${approvalRequest.proposal}/run`;
  const problem = expectProblem(await server.send('POST', path, { as: 'owner' }), 403, 'Forbidden');
  expect(problem).toMatchObject({
    error: 'approval_required',
    policy_band: 'REVIEW',
    can_auto_apply: false,
    requires_approval: true,
    incident_id: approvalRequest.incident,
  });
  expectProblem(await server.send('POST', path, { as: 'vera' }), 403, 'Forbidden');
  for (const name of [
    'nothing',
    `${approvalRequest.incident}.`,
    `.${approvalRequest.proposal}`,
    `${approvalRequest.incident}.0000`,
  ])
    expectProblem(await server.send('POST', `/api/v1/proposals/${name}/run`, { as: 'owner' }), 404, 'NotFound');
  await server.decide(approvalRequest, {
    as: 'ada',
    body: { verdict: 'approved', planHash: approvalRequest.planHash },
  });
  await server.until('the incident to end', () => findEndedIncident(server));
  expectProblem(await server.send('POST', path, { as: 'owner' }), 409, 'Conflict');
  expect(server.appliedCount()).toBe(1);
});

describe('kill switch', () => {
  const setKillSwitch = (server: HttpTestServer, stopped: boolean, request: TestRequest = {}) =>
    server.send('PUT', '/api/v1/kill-switch', { as: 'ada', body: { stopped }, ...request });

  const listLiveWrites = (server: HttpTestServer) => server.demo.calls().filter((call) => !call.dryRun);
  /** Waits for an approval request for a different proposal than `before`. */
  const waitForNewRequest = (server: HttpTestServer, before: PendingRequest) =>
    server.until('a new approval request', async () => {
      const approvalRequest = await findPendingApproval(server);
      return approvalRequest?.proposal === before.proposal ? undefined : approvalRequest;
    });

  test('voids an approved plan that has not run and requires a new approval', async () => {
    const server = await startTestServer();
    const approvalRequest = await server.openApprovalRequest();
    // Step IDs derive from the state entry time, so two entries need different timestamps.
    server.advance(1);
    await server.decide(approvalRequest, {
      as: 'ada',
      body: { verdict: 'approved', planHash: approvalRequest.planHash },
    });
    expect((await setKillSwitch(server, true)).body).toMatchObject({ stopped: true, by: 'ada' });
    const newRequest = await waitForNewRequest(server, approvalRequest);
    expect(newRequest).toMatchObject({ status: 'pending', approvals: [], remediation: approvalRequest.remediation });
    expect(await server.incident()).toMatchObject({ status: 'waiting' });
    expect(listLiveWrites(server)).toEqual([]);
    const voided = (await server.log(approvalRequest.incident)).filter(({ event }) => event === 'plan_invalidated');
    expect(voided).toMatchObject([
      { subject: approvalRequest.proposal, detail: { message: expect.stringContaining('kill switch') } },
    ]);

    // Approvals are rejected while the kill switch is on.
    const approval = { as: 'bob', body: { verdict: 'approved', planHash: newRequest.planHash } } as const;
    expect(expectProblem(await server.decide(newRequest, approval), 409, 'Conflict').hint).toContain(
      'mendgate kill-switch off',
    );

    // Resuming does not restore the earlier approval.
    await setKillSwitch(server, false);
    server.advance(600);
    await server.drain();
    expect(listLiveWrites(server)).toEqual([]);
    expect((await server.decide(newRequest, approval)).status).toBe(200);
    expect(await server.until('the incident to end', () => findEndedIncident(server))).toMatchObject({
      status: 'recovered',
    });
    expect(server.appliedCount()).toBe(1);
  });

  test('stops a run between revalidation and the first operation', async () => {
    let onRunStarted = async () => {};
    const server = await startTestServer({
      wrapPorts: (ports) => ({
        ...ports,
        store: {
          ...ports.store,
          async write(writes) {
            const written = await ports.store.write(writes);
            const entries = writes.flatMap((write) =>
              'put' in write && write.put.type === 'LOG' ? [write.put.body] : [],
            );
            if (entries.some(({ event }) => event === 'execution_started')) await onRunStarted();
            return written;
          },
        },
      }),
    });
    onRunStarted = async () => {
      onRunStarted = async () => {};
      await setKillSwitch(server, true);
    };
    const approvalRequest = await server.openApprovalRequest();
    server.advance(1);
    await server.decide(approvalRequest, {
      as: 'ada',
      body: { verdict: 'approved', planHash: approvalRequest.planHash },
    });
    const newRequest = await waitForNewRequest(server, approvalRequest);
    expect(listLiveWrites(server)).toEqual([]);
    const events = (await server.log(approvalRequest.incident)).map(({ event }) => event);
    expect(events).toContain('execution_stopped');
    await setKillSwitch(server, false);
    server.advance(1);
    await server.decide(newRequest, { as: 'ada', body: { verdict: 'approved', planHash: newRequest.planHash } });
    expect(await server.until('the incident to end', () => findEndedIncident(server))).toMatchObject({
      status: 'recovered',
    });
    expect(server.appliedCount()).toBe(1);
  });

  test('requires the approver role, is idempotent and is audited', async () => {
    const server = await startTestServer();
    expect((await server.send('GET', '/api/v1/kill-switch', { as: 'vera' })).body).toMatchObject({ stopped: false });
    expectProblem(await setKillSwitch(server, true, { as: 'vera' }), 403, 'Forbidden');
    for (const body of [{}, { stopped: 'yes' }, { stopped: true, until: 'noon' }, 'kill-switch', [true]])
      expectProblem(await setKillSwitch(server, true, { body }), 400, 'InvalidInput');
    expect((await server.send('GET', '/api/v1/kill-switch', { as: 'vera' })).body).toMatchObject({ stopped: false });
    await setKillSwitch(server, true);
    const before = server.rowCounts();
    expect((await setKillSwitch(server, true, { as: 'bob' })).body).toMatchObject({ stopped: true, by: 'ada' });
    expect(server.rowCounts()).toEqual(before);
    await setKillSwitch(server, false, { as: 'bob' });
    expect(await server.log(tenantLogId)).toMatchObject([
      { actor: { id: 'ada' }, subject: 'kill-switch', detail: { stopped: true } },
      { actor: { id: 'bob' }, subject: 'kill-switch', detail: { stopped: false } },
    ]);
  });
});
