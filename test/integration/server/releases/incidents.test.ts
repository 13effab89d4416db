// @module-tag slow
// What follows a verdict: the incident of a release that is worse, and the blame for later failures.
import { expect, test } from 'vitest';
import { ApprovalDetails } from '../../../../src/contracts/api/approvals.ts';
import { PostponedError } from '../../../../src/contracts/common/errors.ts';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import { formatApprovalName } from '../../../../src/core/approvals/requests.ts';
import { loadIncidentDetails } from '../../../../src/core/incidents/details.ts';
import { decideProposal } from '../../../../src/core/incidents/proposals/decide.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { loadItem } from '../../../../src/core/platform/store/read.ts';
import { schemas } from '../../../../src/core/platform/store/schemas.ts';
import { findAwaitedRelease } from '../../../../src/core/releases/awaited.ts';
import { judgeReleases } from '../../../../src/core/releases/judge.ts';
import { listJudgedReleases } from '../../../../src/core/releases/records.ts';
import type { HttpTestServer } from '../../../support/server/http.ts';
import { listPendingApprovals, type PendingRequest } from '../../../support/server/pending-approvals.ts';
import {
  pass,
  type ReleasedResource,
  startFunction,
  startService,
} from '../../../support/server/released-resources.ts';
import { startReleaseServer, toWorkload, versions } from '../../../support/server/releases.ts';
import { findEndedIncident, findPendingApproval, tenant } from '../../../support/server/test-server.ts';

async function loadPlan(server: HttpTestServer, request: PendingRequest) {
  const { body } = await server.send('GET', `/api/v1/approvals/${formatApprovalName(request)}`, { as: 'ada' });
  return ApprovalDetails.parse(body).plan;
}

async function approve(server: HttpTestServer, request: PendingRequest) {
  const body = { verdict: 'approved', planHash: request.planHash, confirm: true };
  for (const as of (['ada', 'bob'] as const).slice(0, request.requiredApprovals))
    expect((await server.decide(request, { as, body })).status).toBe(200);
}

const fire = (server: HttpTestServer, deployment: string, status = 'firing', startsAt = server.now()) => {
  const labels = { alertname: 'HighErrorRate', namespace: 'shop', deployment, severity: 'critical' };
  return server.deliver({
    version: '4',
    status,
    alerts: [{ status, labels, startsAt, annotations: {} }],
  });
};

test.each([
  [versions.failing, 'recovered'],
  [versions.slow, 'recovered'],
  [versions.hanging, 'looks_healthy'],
])('the revert of only the faulty release %s ends as %s', async (version, status) => {
  const server = await startReleaseServer();
  server.release('db', versions.harmless);
  server.advance(5);
  server.release('cart', version);
  const request = await server.runUntil('a plan', () => findPendingApproval(server));
  const { steps, target } = await loadPlan(server, request);
  expect({ target, steps }).toMatchObject({ target: toWorkload('cart'), steps: [{ ref: toWorkload('cart') }] });

  await approve(server, request);
  await server.runUntil('the end', () => findEndedIncident(server));
  await server.run(60);
  expect(await server.incidents()).toMatchObject([{ status, alerts: 1, resolvedAlerts: 1 }]);
  // Mendgate's own fix is no release.
  expect(await server.listReleases()).toMatchObject([
    { verdict: 'worse', resolvedAt: expect.any(String) },
    { verdict: 'healthy' },
  ]);
});

test.for([
  ['keeps an unrelated workload', 'search', versions.harmless, ['cart']],
  ['includes a caller', 'web', versions.harmless, ['cart', 'web']],
] as const)('the revert of one command that has released two workloads %s', async ([, other, version, reverted]) => {
  const server = await startReleaseServer({ rate: null });
  server.release('cart', versions.crashing);
  server.release(other, version);
  const { steps } = await loadPlan(server, await server.runUntil('a plan', () => findPendingApproval(server)));
  expect(steps.map(({ ref }) => ref.name).sort()).toEqual(reverted);
});

test('a revert that a release takes back before its verdict has not failed, and is offered again', async () => {
  const server = await startReleaseServer();
  server.release('cart', versions.failing);
  const first = await server.runUntil('a plan', () => findPendingApproval(server));
  await approve(server, first);
  await server.run(35);
  server.release('cart', versions.failing);
  const second = await server.runUntil('another plan', () => findPendingApproval(server), 180);
  expect(second.planHash).toBe(first.planHash);
  expect(server.published.find(({ event }) => event === 'remediation_closed')?.detail).toEqual({
    outcome: 'unverified',
    reason: 'Not verified: a later change took the fix back, and the service fails.',
  });
});

test('a release that brings the fault back while another fault remains gets the same revert again', async () => {
  const server = await startReleaseServer({ moreWorkloads: ['mail'] });
  server.release('search', versions.crashing);
  await server.runUntil('the other plan', () => findPendingApproval(server));
  const findRevert = async () => {
    const incident = (await server.incidents()).find(({ workload }) => workload === 'cart');
    return (await listPendingApprovals(server.ports.store, tenant)).find((item) => item.incident === incident?.id);
  };
  server.release('cart', versions.failing);
  const first = await server.runUntil('a plan', findRevert);
  await approve(server, first);
  await server.runUntil('the end of the fix', async () =>
    server.published.find(({ event }) => event === 'remediation_closed'),
  );
  // The failure of a control makes the incident wait for the verdict on its fix, whatever alerts arrive.
  server.fail('mail', 0.5);
  await server.run(60);
  server.fail('mail', 0);
  server.release('cart', versions.failing);
  const second = await server.runUntil('another plan', findRevert, 180);
  expect((await loadPlan(server, second)).steps).toMatchObject([{ ref: toWorkload('cart') }]);
});

const startPermissiveServer = () =>
  startReleaseServer({
    config: (config) => ({
      ...config,
      policy: { ...config.policy, conditions: [], order: [], defaultBand: 'AUTO' },
      declarations: {
        ...config.declarations,
        workloads: [{ ...toWorkload('cart'), cluster: 'demo', safeToRollBack: true }],
      },
    }),
  });

test('the plan needs approval whatever the policy says, while no other alert fires', async () => {
  const server = await startPermissiveServer();
  server.release('cart', versions.crashing);
  const request = await server.runUntil('a plan', () => findPendingApproval(server));
  const { proposals } = await loadIncidentDetails(server.ports.store, await server.incident());
  expect(JSON.stringify(proposals.map(({ policy }) => policy))).toContain('releaseOnly');
  expect(server.appliedCount()).toBe(0);

  await approve(server, request);
  await server.runUntil('the end of the alert', async () => (await server.listReleases())[0]?.resolvedAt, 240);
});

test('an alert of the team lets the policy decide only while it fires', async () => {
  const server = await startPermissiveServer();
  server.release('cart', versions.crashing);
  await server.runUntil('a plan', () => findPendingApproval(server));
  const { proposals } = await loadIncidentDetails(server.ports.store, await server.incident());
  const firedAt = server.now();
  const doubts: unknown[] = [];
  for (const status of ['firing', 'resolved']) {
    await fire(server, 'cart', status, firedAt);
    await server.tick();
    const incident = await server.incident();
    const key = keys.proposal(tenant, incident.id, proposals[0]?.id ?? '');
    const { value: proposal } = (await loadItem(server.ports.store, schemas.proposal, key)) ?? expect.unreachable();
    const decision = await decideProposal(server.ports, incident, proposal, server.now());
    doubts.push(JSON.stringify(decision).includes('releaseOnly'));
  }
  expect(doubts).toEqual([false, true]);
});

test('a release that rejects the requests of its caller is reverted', async () => {
  const server = await startReleaseServer();
  server.release('cart', versions.rejecting);
  server.fail('web', 0.4);
  const request = await server.runUntil('a plan', () => findPendingApproval(server));
  expect((await loadPlan(server, request)).target).toMatchObject(toWorkload('cart'));
  await approve(server, request);
  await server.runUntil('the end of the alert', async () => (await server.listReleases())[0]?.resolvedAt, 240);
});

test('later alerts of the workload and of its caller join the incident', async () => {
  const server = await startReleaseServer();
  server.release('cart', versions.failing);
  server.fail('web', 0.2);
  const { incident } = await server.runUntil('a plan', () => findPendingApproval(server));
  await fire(server, 'cart');
  await fire(server, 'web');
  await server.run(120);
  const open = (await server.incidents()).filter(({ mergedInto }) => mergedInto === undefined);
  expect(open).toMatchObject([{ id: incident, alerts: 3 }]);
  expect(await listPendingApprovals(server.ports.store, tenant)).toMatchObject([{ incident }]);
});

test('a release that was worse only during an outage is what a later faulty one is reverted to', async () => {
  const server = await startReleaseServer();
  server.release('cart', versions.harmless);
  server.fail('cart', 0.5);
  await server.waitForVerdict('cart');
  server.fail('cart', 0);
  await server.run(1200);
  server.release('cart', versions.failing);
  const request = await server.runUntil('a plan', () => findPendingApproval(server), 120);
  expect((await loadPlan(server, request)).title).toBe('Revert the image of Deployment cart to revision 2');
});

test('a faulty release soon after a healthy one is reverted to that one', async () => {
  const server = await startReleaseServer();
  server.release('cart', versions.harmless);
  await server.waitForVerdict('cart');
  await server.run(60);
  server.release('cart', versions.failing);
  const request = await server.runUntil('a plan', () => findPendingApproval(server), 120);
  expect((await loadPlan(server, request)).title).toBe('Revert the image of Deployment cart to revision 2');
});

test.for([300, 1200])(
  'one incident reverts two faulty releases that are %d seconds apart, or ends with a healthy one',
  async (seconds) => {
    const server = await startReleaseServer();
    server.release('cart', versions.failing);
    const first = await server.waitForVerdict('cart');
    const stale = await server.runUntil('a plan', () => findPendingApproval(server));
    await server.run(seconds);
    server.release('cart', '2.0.1');
    const second = await server.waitForVerdict('cart', first.at);
    expect(second).toMatchObject({ verdict: 'worse', requests: { before: { failed: 0 } } });
    await server.run(180);
    expect(await server.incidents()).toMatchObject([{ alerts: 2, resolvedAlerts: 1 }]);
    const request = await server.runUntil('a plan', () => findPendingApproval(server), 60);
    expect(request.planHash).not.toBe(stale.planHash);
    expect((await loadPlan(server, request)).title).toBe('Revert the image of Deployment cart to revision 1');
    server.release('cart', versions.harmless);
    expect(await server.waitForVerdict('cart', second.at)).toMatchObject({ verdict: 'healthy' });
    await server.run(30);
    expect((await server.incidents()).filter(({ closedAt }) => closedAt === undefined)).toEqual([]);
    expect(await findPendingApproval(server)).toBeUndefined();
  },
);

/** Runs the recorder of an AWS resource each minute, until `probe` returns a value. */
async function recordUntil<T>({ server, record }: ReleasedResource, probe: () => Promise<T | undefined>) {
  for (const end = addSeconds(server.now(), 1500); server.now() < end; server.advance(60)) {
    await record();
    await server.drain();
    const value = await probe();
    if (value !== undefined) return value;
  }
  throw new Error(`timed out: ${JSON.stringify(await server.incidents())}`);
}

test.for([
  ['a Lambda function', () => startFunction()],
  ['the alias of a Lambda function', () => startFunction('retained')],
  ['an ECS service', () => startService()],
] as const)('two faulty releases of %s are reverted together', async ([, start]) => {
  const resource = await start();
  const { server } = resource;
  await pass(resource, 5);
  resource.release('first');
  await recordUntil(resource, () => findPendingApproval(server));
  resource.release('second');
  await pass(resource, 10);
  await approve(server, await recordUntil(resource, () => findPendingApproval(server)));
  await pass(resource, 1);
  expect(await resource.isRestored()).toBe(true);
});

test.each([
  ['a Lambda function', () => startFunction(), 'requests', 'recovered'],
  ['the alias of a Lambda function', () => startFunction('retained'), 'requests', 'recovered'],
  ['an ECS service', () => startService(), 'requests', 'recovered'],
  ['a Lambda function that is only slow', () => startFunction(undefined, 'slow'), 'requests', 'looks_healthy'],
  ['an ECS service that is only slow', () => startService('slow'), 'requests', 'looks_healthy'],
  ['an ECS service that answers with 404', () => startService('rejections'), 'rejections', 'looks_healthy'],
])('a faulty release of %s is reverted without an alarm', async (_, start, reason, status) => {
  const resource = await start();
  const { server, record, release, isRestored } = resource;
  const listReleases = () =>
    listJudgedReleases(server.ports.store, {
      tenant,
      cluster: 'aws:eu-west-1',
      from: '2026-01-01T00:00:00.000Z',
      to: server.now(),
    });
  await record();
  server.advance(300);
  release('first');
  const request = await recordUntil(resource, () => findPendingApproval(server));
  expect(await listReleases()).toMatchObject([{ verdict: 'worse', reason }]);
  expect((await loadPlan(server, request)).action.id).toBe('change.revert');

  await approve(server, request);
  const hasEnded = async () =>
    (await server.incidents()).find((incident) => incident.status === status && incident.resolvedAlerts === 1);
  await recordUntil(resource, hasEnded);
  expect([await isRestored(), (await listReleases()).length, server.errors]).toEqual([true, 1, []]);
});

test('an awaited function is read before CloudTrail reports its release, which is healthy and notifies nobody', async () => {
  const { server, record, release } = await startFunction('retained');
  await record();
  server.advance(30);
  release();
  const resource = { kind: 'AWS::Lambda::Function', name: 'orders' };
  const query = { tenant, cluster: 'aws:eu-west-1', resource, since: server.now() };
  expect(await findAwaitedRelease(server.ports, query)).toEqual({ is: 'reading' });
  const verdicts: unknown[] = [];
  for (let minute = 0; minute < 5; minute++) {
    server.advance(minute === 0 ? 30 : 60);
    await record();
    await server.drain();
    const awaited = await findAwaitedRelease(server.ports, query);
    verdicts.push(awaited.is === 'read' && awaited.release?.verdict);
  }
  expect([verdicts[0], verdicts.at(-1), await server.incidents()]).toEqual(['pending', 'healthy', []]);
});

test('a release gets its verdict after incidents have taken the whole quota for minutes', async () => {
  const { server, record, release } = await startFunction();
  await record();
  server.advance(300);
  release('first');
  const query = { tenant, cluster: 'aws:eu-west-1', from: server.now() };
  const findRelease = async () => (await listJudgedReleases(server.ports.store, { ...query, to: server.now() }))[0];
  await findAwaitedRelease(server.ports, {
    ...query,
    resource: { kind: 'AWS::Lambda::Function', name: 'orders' },
    since: query.from,
  });
  await record();
  const open = () => Promise.reject(new PostponedError('the share of the quota is used', 'Try again in a moment.'));
  const ports = { ...server.ports, aws: { ...server.ports.aws, open } };
  const { value: settings } = await ports.settings.read(tenant, 'history');
  for (let minute = 0; minute < 5; minute++) {
    server.advance(60);
    await judgeReleases(ports, { ...query, region: 'eu-west-1', settings }).catch(() => undefined);
  }
  expect(await findRelease()).toMatchObject({ verdict: 'pending' });
  server.advance(60);
  await record();
  expect(await findRelease()).toMatchObject({ verdict: 'worse' });
});

test('a faulty release that was undone before its first check is not healthy, however late the history is', async () => {
  const { server, record, release, setAlert } = await startFunction();
  await record();
  server.advance(300);
  const history = { tenant, cluster: 'aws:eu-west-1', from: server.now() };
  release('first');
  server.advance(60);
  // Its investigation records the release.
  await setAlert(true);
  await server.until('an approval request', () => findPendingApproval(server));
  release();
  const { value: settings } = await server.ports.settings.read(tenant, 'history');
  for (const seconds of [420, 60]) {
    server.advance(seconds);
    await judgeReleases(server.ports, { ...history, region: 'eu-west-1', settings });
  }
  const releases = await listJudgedReleases(server.ports.store, { ...history, to: server.now() });
  expect(releases.at(-1)).toMatchObject({ at: history.from, reason: 'superseded' });
});
