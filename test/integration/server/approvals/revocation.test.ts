import { describe, expect, test } from 'vitest';
import { ApprovalDetails } from '../../../../src/contracts/api/approvals.ts';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import type { DefaultConfig } from '../../../../src/contracts/config/settings.ts';
import { formatApprovalName } from '../../../../src/core/approvals/requests.ts';
import { hashSecret } from '../../../../src/core/platform/access/auth/tokens.ts';
import { startApi, startRunbookServer } from '../../../support/server/executions.ts';
import { expectProblem, type HttpTestServer } from '../../../support/server/http.ts';
import { startLifecycleServer } from '../../../support/server/lifecycle.ts';
import type { PendingRequest } from '../../../support/server/pending-approvals.ts';
import { breakWeb, withExecutor, withSteps } from '../../../support/server/plans.ts';
import { startReviewServer } from '../../../support/server/reviews.ts';
import { findEndedIncident, type TestServerOptions, tokenFor } from '../../../support/server/test-server.ts';

type Change = (server: HttpTestServer) => Promise<unknown>;

async function put(server: HttpTestServer, path: string, edit: (current: Record<string, unknown>) => unknown) {
  const { headers, body } = await server.send('GET', `/api/v1/${path}`, { as: 'owner' });
  const init = { as: 'owner', body: edit(body), headers: { 'if-match': String(headers.etag) } } as const;
  const response = await server.send('PUT', `/api/v1/${path}`, init);
  expect(response.status, response.bytes.toString()).toBe(200);
}
const setSwitch = (server: HttpTestServer, stopped: boolean) => put(server, 'kill-switch', () => ({ stopped }));
const toggleSwitch: Change = (server) => setSwitch(server, true).then(() => setSwitch(server, false));
const signOutAda: Change = (server) => put(server, 'users/ada', () => ({ signOut: true }));
const editSetting = (server: HttpTestServer, name: string, fields: object) =>
  put(server, `settings/${name}`, ({ document }) => ({ ...(document as object), ...fields }));
const revokeAdasToken = (server: HttpTestServer, as: 'owner' | 'ada') =>
  server.send('DELETE', `/api/v1/tokens/${hashSecret(tokenFor('ada'))}`, { as });
const decide = (server: HttpTestServer, request: PendingRequest, fields: object, as: 'bob' | 'owner' = 'bob') =>
  server.decide(request, { as, body: { planHash: request.planHash, ...fields } });
const quorum = { approvals: { low: 2, medium: 2, high: 2, critical: 2 } };
const autoApprove = (config: DefaultConfig): DefaultConfig => ({
  ...config,
  policy: { ...config.policy, conditions: [], order: [], defaultBand: 'AUTO' },
});

const lapses: [reason: string, change: Change][] = [
  ['the credentials of ada were revoked', signOutAda],
  ['the kill switch was turned on', toggleSwitch],
  ['ada is no longer an approver', (server) => put(server, 'users/ada', () => ({ roles: ['viewer'] }))],
  ['the sign-in that ada decided with was revoked', (server) => revokeAdasToken(server, 'owner')],
];

describe('a plan that has not started', { tags: ['slow'] }, () => {
  async function schedule() {
    const server = await startReviewServer({ maxAttempts: 1 });
    const request = await server.openApprovalRequest();
    await server.approve(request, 'ada', { runAt: addSeconds(server.now(), 600) });
    await server.drain();
    return { server, request };
  }

  test.for<[string, Change]>([
    ...lapses,
    ['the plan now needs 2 approvals', (server) => editSetting(server, 'workflow', quorum)],
    [
      'the credentials of ada were revoked',
      async (server) => {
        server.advance(-3600);
        await signOutAda(server);
      },
    ],
  ])('asks again and says that %s', async ([reason, change]) => {
    const { server, request } = await schedule();
    await change(server);
    const again = await server.nextRequest();
    const shown = ApprovalDetails.parse(await server.get(`approvals/${formatApprovalName(again)}`));
    expect(shown.policy?.warning).toContain(`needs a new approval, because ${reason}`);
    expect([again.planHash, server.appliedCount()]).toEqual([request.planHash, 0]);
    for (const user of ['bob', 'owner'] as const) await server.approve(again, user);
    await server.untilApplied();
  });

  test('still runs after its approver has signed out normally', async () => {
    const { server } = await schedule();
    expect((await revokeAdasToken(server, 'ada')).status).toBe(200);
    await server.untilApplied();
  });

  test('needs a first approval again if it was given before an emergency stop', async () => {
    const server = await startReviewServer(quorum);
    const request = await server.openApprovalRequest();
    await server.approve(request, 'ada');
    await toggleSwitch(server);
    expect((await server.approve(request, 'bob')).body).toMatchObject({ status: 'pending', approvals: 1 });
    expect((await server.approve(request, 'ada')).body).toMatchObject({ status: 'approved' });
    await server.untilApplied();
  });

  test('needs a user after an emergency stop if the policy had approved it', async () => {
    const windows = [{ days: [0, 1, 2, 3, 4, 5, 6], from: '08:20', to: '09:00' }];
    const server = await startReviewServer({ windows }, { config: autoApprove });
    await server.fire({ alertname: 'KubePodCrashLooping', namespace: 'shop', deployment: 'cart', cluster: 'demo' });
    await server.pass(300);
    await toggleSwitch(server);
    await server.nextRequest();
    expect(server.appliedCount()).toBe(0);
  });
});

describe('a running plan', () => {
  const step = (name: string) =>
    `  - { name: ${name}, http: { method: POST, url: /${name} }, rollback: { http: { method: POST, url: /undo-${name} } } }`;
  const source = `
name: failover
title: Fail over
match: { alerts: [PrimaryDown] }
connection: main
steps:
${['fence', 'promote', 'route'].map(step).join('\n')}
verification:
  - { name: Healthy, http: { url: /health }, expect: result.json.ok }
`;

  /** Runs the runbook, and makes the change while the target handles the request `during`. */
  async function interrupt(
    during: string,
    change: Change,
    { fails = '', config }: TestServerOptions & { fails?: string } = {},
  ) {
    let isChanged = false;
    const api = await startApi(async (request): Promise<unknown> => {
      if (api.listWrites().length === 0) return { ok: false };
      if (request.endsWith(`/${during}`) && !isChanged) await change(server);
      isChanged ||= request.endsWith(`/${during}`);
      return request.endsWith(`/${fails}`) ? undefined : { ok: true };
    });
    const server = await startRunbookServer({ usersWithEmail: ['bob'], ...(config && { config }) });
    await server.connect(api.spec);
    await server.activate(source);
    await server.alert('PrimaryDown');
    if (config === undefined) await server.answer(await server.nextRequest());
    return {
      server,
      question: await server.nextRequest(),
      listWrites: () => api.listWrites().map((line) => line.slice('POST /'.length)),
      end: () => server.until('the end', () => findEndedIncident(server)),
    };
  }

  test.for([
    [{ verdict: 'approved' }, ['promote', 'route'], /The fault showed in/],
    [{ verdict: 'rejected' }, ['undo-fence'], /rolled back/],
  ] as const)('writes nothing while the kill switch is on, then follows %j', async ([answer, writes, reason]) => {
    const { server, question, listWrites, end } = await interrupt('fence', (server) => setSwitch(server, true));
    expect(server.mailbox.at(-1)?.text.replace(/\s+/g, ' ')).toContain('stopped at step 2 of 3');
    expectProblem(await decide(server, question, answer), 409, 'Conflict');
    await setSwitch(server, false);
    await server.drain();
    expect(listWrites()).toEqual(['fence']);
    await decide(server, question, answer);
    expect((await end()).reason).toMatch(reason);
    expect(listWrites()).toEqual(['fence', ...writes]);
  });

  test('can be stopped with its changes kept while the kill switch is on', async () => {
    const { server, question, listWrites, end } = await interrupt('fence', (server) => setSwitch(server, true));
    await decide(server, question, { verdict: 'rejected', keepChanges: true });
    expect((await end()).reason).toMatch(/chose "Stop and keep the changes".*Still in effect: "fence"/);
    expect(listWrites()).toEqual(['fence']);
  });

  test.for(lapses)('asks before its next step if %s', async ([reason, change]) => {
    const { server, question, listWrites, end } = await interrupt('promote', change);
    expect(question.confirmation?.message).toContain(reason);
    expect(listWrites()).toEqual(['fence', 'promote']);
    await decide(server, question, { verdict: 'approved' });
    expect((await end()).status).toBe('recovered');
  });

  test('needs the full number of approvers to continue', async () => {
    const { question } = await interrupt('fence', (server) => editSetting(server, 'workflow', quorum));
    expect(question.requiredApprovals).toBe(2);
  });

  test('asks if the policy that approved it was tightened', async () => {
    const tighten: Change = (server) => editSetting(server, 'policy', { defaultBand: 'REVIEW' });
    const { question, listWrites } = await interrupt('fence', tighten, { config: autoApprove });
    expect(question.confirmation?.message).toContain('no longer auto-approved');
    expect(listWrites()).toEqual(['fence']);
  });

  test('does not run the rollback of a deactivated runbook without asking', async () => {
    const deactivate: Change = (server) => server.send('DELETE', '/api/v1/runbooks/failover/active', { as: 'owner' });
    const { question, listWrites } = await interrupt('fence', deactivate);
    expect(question.confirmation?.approved.label).toBe('Roll back');
    expect(listWrites()).toEqual(['fence']);
  });

  test.for<[string, Change]>([
    ['the kill switch', toggleSwitch],
    ['a revocation', signOutAda],
  ])('pauses a rollback that has begun after %s', async ([, change]) => {
    const { server, question, listWrites, end } = await interrupt('undo-route', change, { fails: 'route' });
    expect(listWrites()).toEqual(['fence', 'promote', 'route', 'undo-route']);
    await decide(server, question, { verdict: 'approved' });
    expect((await end()).reason).toContain('rolled back');
    expect(listWrites().slice(4)).toEqual(['undo-promote', 'undo-fence']);
  });

  test('is not rolled back after it made things worse while the kill switch is on', { tags: ['slow'] }, async () => {
    const server = await startReviewServer({}, { wrapPorts: (ports) => withSteps(ports, breakWeb) });
    await server.approve(await server.openApprovalRequest(), 'ada');
    await server.until('the change', async () => server.appliedCount() || undefined);
    await setSwitch(server, true);
    expect((await server.nextRequest()).confirmation?.message).toMatch(/rollback is paused.*Worse/);
    expect((await server.reach('escalated')).reason).toContain('Still in effect');
    expect(server.appliedCount()).toBe(1);
  });

  test('does not write if the kill switch is turned on between the read and the write of one step', async () => {
    const server = await startReviewServer(
      {},
      {
        wrapPorts: (ports) =>
          withExecutor(ports, (cluster) => ({ get: (ref) => setSwitch(server, true).then(() => cluster.get(ref)) })),
      },
    );
    await server.approve(await server.openApprovalRequest(), 'ada');
    expect((await server.nextRequest()).confirmation?.message).toContain('kill switch');
    expect(server.appliedCount()).toBe(0);
  });
});

test('signing a user out revokes their tokens although the clock has stepped back', async () => {
  const server = await startReviewServer();
  const create = async () => (await server.post('tokens', { name: 'ci', scopes: ['read'] }, 'ada')).body.token;
  const read = async (token: unknown) =>
    (await server.send('GET', '/api/v1/incidents', { headers: { authorization: `Bearer ${token}` } })).status;
  const token = await create();
  expect(await read(token)).toBe(200);
  server.advance(-3600);
  await signOutAda(server);
  expect(await read(token)).toBe(401);
  server.advance(-3600);
  expect(await read(await create())).toBe(200);
});

test('a step forward of the clock does not count as time in which the target was stable', async () => {
  const server = await startLifecycleServer({ scenario: 'demo-revision' });
  const request = await server.openApprovalRequest();
  await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
  const path = `incidents/${request.incident}`;
  await server.until(
    'a passed check',
    async () => JSON.stringify(await server.get(path)).match(/Nothing has failed so far/) ?? undefined,
  );
  await server.pass(3600);
  expect(JSON.stringify(await server.get(path)).match(/A verdict is expected in [^.]+/)?.[0]).toMatch(/ in [345]\d s$/);
  await server.reach('looks_healthy');
});
