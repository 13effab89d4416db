// @module-tag slow

import { expect, test } from 'vitest';
import { type Scenario, scenarios } from '../../../../src/adapters/demo/index.ts';
import { addSeconds, secondsBetween } from '../../../../src/contracts/common/time.ts';
import type { RecoverySettings } from '../../../../src/contracts/config/settings.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { requireItem } from '../../../../src/core/platform/store/read.ts';
import { schemas } from '../../../../src/core/platform/store/schemas.ts';
import { describeDecision } from '../../../../src/views/decision/view.ts';
import { serve } from '../../../support/probes.ts';
import { startTestServer } from '../../../support/server/http.ts';
import { findEndedIncident, findPendingApproval, tenant } from '../../../support/server/test-server.ts';

const outage = scenarios['demo-memory'];
/** Without an access log, nothing but Mendgate's own requests shows whether the service works. */
const withoutUsers: Scenario = {
  ...outage,
  workloads: outage.workloads.map((item) => ({ ...item, requirements: { ...item.requirements, hasAccessLog: false } })),
};

/** Proposes a fix for a service of which every tenth request fails, and every `everyAfter`-th after the fix. */
async function propose({
  everyAfter = Infinity,
  recovery = {} as Partial<RecoverySettings>,
  scenario = withoutUsers,
} = {}) {
  let requests = 0;
  const origin = await serve((_request, response) => {
    const every = server.appliedCount() === 0 ? 10 : everyAfter;
    response.writeHead(++requests % every === 0 ? 503 : 200).end();
  });
  const url = `${origin}/cart`;
  const server = await startTestServer({
    scenario,
    config: (config) => ({
      ...config,
      workflow: {
        ...config.workflow,
        maxAttempts: 1,
        approvalTimeoutSeconds: { low: 86_400, medium: 86_400, high: 86_400, critical: 86_400 },
      },
      recovery: { ...config.recovery, ...recovery },
      probes: {
        ...config.probes,
        verify: [{ target: { kind: 'Deployment', name: 'cart' }, probes: [{ type: 'http', url }] }],
      },
    }),
  });
  await server.deliver(server.alertPayload());
  const request = await server.until('the plan', () => findPendingApproval(server));
  const { store } = server.ports;
  const ids = [tenant, request.incident, request.proposal] as const;
  return {
    server,
    url,
    plan: (await requireItem(store, schemas.proposal, keys.proposal(...ids), 'proposal')).value.plan,
    readVerification: async () => (await requireItem(store, schemas.verification, keys.verification(...ids), '')).value,
    decide: (verdict: 'approved' | 'rejected') =>
      server.decide(request, { as: 'ada', body: { verdict, planHash: request.planHash } }),
    /** Lets time pass, and returns the number of requests that were sent in it. */
    async wait(seconds: number) {
      const [before, end] = [requests, addSeconds(server.now(), seconds)];
      await server.until('the time to pass', async () => server.now() >= end || undefined);
      return requests - before;
    },
  };
}

test('own requests confirm a fix of a rare failure, and stop with the verdict', async () => {
  const { server, url, plan, decide, wait, readVerification } = await propose();
  expect(JSON.stringify(describeDecision({ plan }))).toContain(`one GET a second to ${url}`);
  await wait(60);
  expect(await wait(120)).toBe(120);
  await decide('approved');
  expect(await server.until('the end', () => findEndedIncident(server))).toMatchObject({ status: 'recovered' });
  const { indicators, startedAt, checkedAt } = await readVerification();
  expect(indicators.filter(({ kind }) => kind === 'check')).toEqual([]);
  const own = indicators.find(({ id }) => id === 'own requests');
  expect(own).toMatchObject({ kind: 'requests', isWork: true });
  expect(own?.measurements[0]?.from).toBeLessThan(-120);
  // They need three minutes.
  expect(secondsBetween(startedAt, checkedAt)).toBeLessThan(200);
  expect(await wait(300)).toBe(0);
  expect(server.errors).toEqual([]);
});

test("none are sent while a plan waits for a fault that users' requests show", async () => {
  const { wait } = await propose({ scenario: outage });
  expect(await wait(180)).toBe(0);
});

test('a fix that leaves one request in ten failing is still failing', async () => {
  const { server, url, decide, readVerification } = await propose({ everyAfter: 10 });
  await decide('approved');
  await server.until('the end', () => findEndedIncident(server));
  expect(await readVerification()).toMatchObject({
    verdict: 'still_failing',
    message: expect.stringContaining(`Mendgate's requests to ${url} failed`),
  });
});

test('a fix after which all requests fail is worse, if they were measured for five minutes before', async () => {
  const { server, decide, wait, readVerification } = await propose({ everyAfter: 1 });
  await wait(400);
  await decide('approved');
  await server.untilApplied();
  await wait(120);
  expect((await readVerification()).verdict).toBe('worse');
});

test('requests stop with the kill switch, after an hour of waiting, and with a rejection', async () => {
  const { server, wait } = await propose();
  await wait(90);
  await server.send('PUT', '/api/v1/kill-switch', { as: 'owner', body: { stopped: true } });
  expect(await wait(120)).toBe(0);
  await server.send('PUT', '/api/v1/kill-switch', { as: 'owner', body: { stopped: false } });
  expect(await wait(60)).toBeGreaterThan(0);
  server.advance(3600);
  expect(await wait(180)).toBe(0);

  const rejected = await propose();
  await rejected.wait(90);
  await rejected.decide('rejected');
  await rejected.wait(60);
  expect(await rejected.wait(180)).toBe(0);
});

test('the setting turns the requests off, and the probe is then a check', async () => {
  const { server, plan, decide, wait, readVerification } = await propose({ recovery: { sendRequests: false } });
  expect(plan.address).toBeUndefined();
  expect(await wait(120)).toBe(0);
  await decide('approved');
  await server.untilApplied();
  expect((await readVerification()).indicators).toContainEqual(
    expect.objectContaining({ kind: 'check', isWork: true }),
  );
});
