// @module-tag slow

import { describe, expect, test } from 'vitest';
import { scenarios } from '../../../../src/adapters/demo/scenarios.ts';
import { formatIncident } from '../../../../src/cli/output/incident.ts';
import { ApprovalDetails } from '../../../../src/contracts/api/approvals.ts';
import { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import { secondsBetween } from '../../../../src/contracts/common/time.ts';
import type { DefaultConfig } from '../../../../src/contracts/config/settings.ts';
import { isSettled } from '../../../../src/contracts/incidents/lifecycle.ts';
import { isNoStronger } from '../../../../src/core/learning/amounts.ts';
import { startRunbookServer } from '../../../support/server/executions.ts';
import { cart, startLifecycleServer } from '../../../support/server/lifecycle.ts';
import { manualRunbook } from '../../../support/server/runbooks.ts';
import { findEndedIncident, findPendingApproval, type TestServerOptions } from '../../../support/server/test-server.ts';
import { buildLoweredLimitScenario } from '../../../support/server/two-fixes.ts';

const config = (defaults: DefaultConfig): DefaultConfig => ({
  ...defaults,
  recovery: { ...defaults.recovery, checkIntervalSeconds: 120 },
});

async function start(options: TestServerOptions = {}) {
  const server = await startLifecycleServer({ config, ...options });
  const details = async (id: string) => IncidentDetails.parse(await server.get(`incidents/${id}`));
  /** Gives the verdict on every plan until no incident is in progress. Returns the plans. */
  async function decideAll(verdict: 'approved' | 'rejected') {
    const plans: ApprovalDetails['plan'][] = [];
    await server.until('the incidents to end', async () => {
      const request = await findPendingApproval(server);
      if (request) {
        plans.push(ApprovalDetails.parse(await server.get(`approvals/${request.incident}.${request.id}`)).plan);
        await server.decide(request, { as: 'ada', body: { verdict, planHash: request.planHash } });
      }
      return (await server.incidents()).every(({ status }) => isSettled(status)) || undefined;
    });
    return plans;
  }
  /** Recreates `cart` so that it needs `memory` and has the limit `limit`. */
  async function breakCart(memory: string, limit?: string) {
    const scenario = scenarios['demo-memory'];
    const workloads = scenario.workloads
      .slice(0, 1)
      .map((item) => ({ ...item, requirements: { ...item.requirements, memory } }));
    server.demo.seed({ ...scenario, workloads });
    const path = '/spec/template/spec/containers/0/resources/limits/memory';
    const ref = { kind: 'Deployment', namespace: 'shop', name: 'cart' } as const;
    if (limit)
      await server.demo
        .cluster('executor')
        .patch(ref, [{ op: 'replace', path, value: limit }], { dryRun: false, manager: 'kubectl' });
    server.advance(300);
  }
  return { ...server, details, decideAll, breakCart };
}

const listLimits = (plans: ApprovalDetails['plan'][]) => plans.map(({ action }) => action.params.memoryLimit);

describe('a rejection', () => {
  test('leads to the next kind of fix, then to manual work that lasts until the alert resolves', async () => {
    const server = await start({ scenario: 'demo-variable' });
    // With a second change in the release, a rollback differs from restoring the variable.
    await server.demo
      .cluster('executor')
      .patch(
        { kind: 'Deployment', namespace: 'shop', name: 'checkout' },
        [{ op: 'add', path: '/spec/template/spec/terminationGracePeriodSeconds', value: 45 }],
        { dryRun: false, manager: 'kubectl' },
      );
    server.advance(300);
    const alert = { ...cart, deployment: 'checkout' };
    await server.fire(alert);
    const actions = (await server.decideAll('rejected')).map(({ action }) => action.id);
    expect(actions.sort()).toEqual(['change.revert', 'workload.set-env']);
    const { id, status, reason } = await server.incident();
    expect({ status, reason }).toEqual({ status: 'escalated', reason: expect.stringContaining('rejected') });

    // A repeat after the deduplication period starts another investigation.
    server.advance(5 * 3600);
    await server.fire(alert);
    expect(await server.decideAll('rejected')).toEqual([]);
    expect(await server.incident()).toMatchObject({ id, status: 'escalated' });

    await server.command(id, 'investigate');
    expect(await server.decideAll('rejected'), 'a rejection outlasts a new investigation').toEqual([]);
    expect(server.appliedCount(), 'only the test has written').toBe(1);
    server.demo.seed('demo-healthy');
    await server.resolve(alert);
    expect(await server.incident()).toMatchObject({ status: 'closed', closedAs: 'resolved' });
  });

  test('is shown on the incident while the next fix waits', async () => {
    const server = await start();
    const source = manualRunbook.replace('MailQueueBacklogGrowing', cart.alertname);
    await server.send('POST', '/api/v1/runbooks', { as: 'owner', body: { source } });
    await server.send('POST', '/api/v1/runbooks/mail-queue/active', { as: 'owner', body: { version: 1 } });
    await server.fire(cart);
    const request = await server.until('a plan', () => findPendingApproval(server));
    const body = { verdict: 'rejected', planHash: request.planHash, reason: 'wrong queue' } as const;
    await server.decide(request, { as: 'ada', body });
    await server.until('the next plan', () => findPendingApproval(server));
    expect(formatIncident(await server.details(request.incident), 'mendgate')).toMatch(
      /ada rejected "Drain the mail queue" \(.*\):\s+wrong\s+queue/,
    );
  });

  test('rules out another action that makes the same change', async () => {
    const server = await start({ scenario: buildLoweredLimitScenario() });
    await server.fire(cart);
    expect((await server.decideAll('rejected')).map(({ action }) => action.id)).toEqual(['workload.set-resources']);
  });

  test('of a runbook leads to the fix that the runbook took precedence over', async () => {
    const server = await start();
    const source = manualRunbook.replace('MailQueueBacklogGrowing', cart.alertname);
    await server.send('POST', '/api/v1/runbooks', { as: 'owner', body: { source } });
    await server.send('POST', '/api/v1/runbooks/mail-queue/active', { as: 'owner', body: { version: 1 } });
    await server.fire(cart);
    const plans = await server.decideAll('rejected');
    expect(plans.map(({ runbook, action }) => runbook?.name ?? action.id)).toEqual([
      'mail-queue',
      'workload.set-resources',
    ]);
  });
});

describe('an alert that resolves around a fix that is still failing', () => {
  const search = { ...cart, deployment: 'search' };
  async function failFix(maxAttempts: number, resolves: 'before' | 'after' = 'before') {
    const server = await start({
      scenario: 'demo-leak',
      config: (defaults) => ({ ...config(defaults), workflow: { ...defaults.workflow, maxAttempts } }),
    });
    await server.fire(search);
    const request = await server.until('a plan', () => findPendingApproval(server));
    await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
    await server.until('the change', async () => server.appliedCount() || undefined);
    if (resolves === 'before') await server.resolve(search);
    await server.until('the verdict', async () =>
      (await server.log(request.incident)).find(({ event }) => event === 'outcome_learned'),
    );
    if (resolves === 'after') await server.resolve(search);
    await server.pass(300);
    return server;
  }

  test('leaves the incident escalated, until it has fired again and stayed resolved', async () => {
    const server = await failFix(1);
    expect(await server.incident()).toMatchObject({ status: 'escalated' });
    await server.fire(search);
    await server.resolve(search);
    await server.pass(120);
    expect((await server.incident()).status).not.toBe('closed');
    server.demo.seed('demo-healthy');
    await server.pass(1700);
    expect(await server.incident()).toMatchObject({ status: 'closed', closedAs: 'resolved' });
  });

  test.each(['before', 'after'] as const)(
    '%s it neither withdraws the next fix nor lets its rejection close the incident',
    async (resolves) => {
      const server = await failFix(3, resolves);
      expect(await server.decideAll('rejected')).toHaveLength(1);
      await server.pass(120);
      expect(await server.incident()).toMatchObject({ status: 'escalated' });
    },
  );
});

test('a flapping alert must stay resolved for longer than its cycle before a fix counts', async () => {
  const server = await start();
  for (let cycle = 0; cycle < 4; cycle++) {
    await server.fire(cart);
    await server.until('a plan', () => findPendingApproval(server));
    await server.pass(300);
    // From the second cycle on, the incident stays open with its plan, so the fault stays too.
    if (cycle === 0) server.demo.seed('demo-healthy');
    await server.resolve(cart);
    if (cycle === 0) server.demo.seed('demo-memory');
  }
  const resolvedAt = server.now();
  expect(await server.incident()).toMatchObject({ status: 'waiting', flapping: true });
  await server.decideAll('approved');
  const { status, closedAt = resolvedAt } = await server.incident();
  expect(status).toBe('recovered');
  expect(secondsBetween(resolvedAt, closedAt)).toBeGreaterThan(300);
});

test('a runbook is skipped for an incident that it did not help, until it has a new version', async () => {
  const server = await startRunbookServer();
  const investigate = async () => {
    await server.call('POST', `incidents/${(await server.incident()).id}/commands`, { command: 'investigate' });
    server.advance(1);
  };
  await server.activate(manualRunbook);
  await server.alert('MailQueueBacklogGrowing');
  await server.answer(await server.nextRequest(), 'rejected');
  await server.until('the escalation', () => findEndedIncident(server));
  await investigate();
  const { reason } = await server.until('the escalation', () => findEndedIncident(server));
  expect(reason).toContain('version 1 of runbook mail-queue was skipped');

  await server.activate(manualRunbook.replace('Drain the queue.', 'Drain both queues.'));
  await investigate();
  await server.nextRequest();
  expect((await server.incident()).runbook).toMatchObject({ version: 2 });
});

describe('a recurrence', () => {
  test.each([
    ['the same alert', cart],
    ['an alert for a new pod', { ...cart, alertname: 'KubeContainerOOMKilled', pod: 'cart-7c9d5b6f4-xk2pb' }],
  ])('reported by %s reopens the incident, corrects its verdict and gets another fix', async (_, again) => {
    const server = await start();
    await server.breakCart('100Mi');
    await server.fire(cart);
    expect(listLimits(await server.decideAll('approved'))).toEqual(['128Mi']);
    const { id, status } = await server.incident();
    expect(status).toBe('looks_healthy');

    await server.breakCart('200Mi', '128Mi');
    await server.fire(again);
    expect(listLimits(await server.decideAll('approved'))).toEqual(['256Mi']);
    const { remediations, incident, verifications = {} } = await server.details((await server.incident()).id);
    expect(incident).toMatchObject({ id, status: 'looks_healthy' });
    expect(Object.values(verifications).map(({ verdict }) => verdict)).toEqual(['still_failing', 'looks_healthy']);
    expect(remediations.map(({ outcome }) => outcome).sort()).toEqual(['looks_healthy', 'recurred']);
    expect((await server.get('strategies')).items).toMatchObject([{ counts: { successes: 1, recurrences: 1 } }]);
  });

  test.each([
    ['is found by the watch, and stays open although its alert has resolved', 60, 'escalated', 'recurred'],
    ['is not looked for after the watch', 1900, 'looks_healthy', 'looks_healthy'],
  ])('that no alert reports %s', async (_, seconds, status, outcome) => {
    const server = await start({
      config: (defaults) => ({ ...defaults, recovery: { ...config(defaults).recovery, watchSeconds: 1800 } }),
    });
    await server.breakCart('100Mi');
    await server.fire(cart);
    await server.decideAll('approved');
    await server.resolve(cart);
    await server.pass(seconds);
    expect((await server.incident()).status).toBe('looks_healthy');

    await server.breakCart('200Mi', '128Mi');
    await server.drain();
    await server.decideAll('rejected');
    await server.pass(120);
    const { incident, remediations } = await server.details((await server.incident()).id);
    expect(incident.status).toBe(status);
    expect(remediations.map((item) => item.outcome)).toContain(outcome);
  });

  test('is not assumed when a later release fails in another way', async () => {
    const server = await start({
      config: (defaults) => ({ ...defaults, recovery: { ...config(defaults).recovery, watchSeconds: 1800 } }),
    });
    await server.breakCart('100Mi');
    await server.fire(cart);
    await server.decideAll('approved');
    await server.resolve(cart);
    await server.pass(900);
    server.demo.seed('demo-revision');
    await server.pass(300);
    expect((await server.incident()).status).toBe('looks_healthy');
  });

  test('of a fix that was not verified counts against it, and leads to another', async () => {
    const outage = new MendgateError('Unavailable', 'the API server is down', 'Try again.');
    let isDown = false;
    const server = await start({
      wrapPorts: (ports) => ({
        ...ports,
        clusters: { open: (...args) => (isDown ? Promise.reject(outage) : ports.clusters.open(...args)) },
      }),
    });
    await server.breakCart('100Mi');
    await server.fire(cart);
    const request = await server.until('a plan', () => findPendingApproval(server));
    await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
    await server.untilApplied();
    isDown = true;
    expect((await server.reach('escalated')).reason).toContain('Not verified');

    isDown = false;
    await server.breakCart('200Mi', '128Mi');
    await server.reach('waiting');
    const { remediations, proposals } = await server.details((await server.incident()).id);
    expect(remediations.map(({ outcome }) => outcome).sort()).toEqual(['pending', 'recurred']);
    expect(listLimits(proposals.map(({ plan }) => plan)).sort()).toEqual(['128Mi', '256Mi']);
    expect((await server.get('strategies')).items).toMatchObject([{ counts: { failures: 1, unknown: 0 } }]);
  });

  test('after someone undid the fix does not count against it', async () => {
    const server = await start();
    for (const _ of [1, 2]) {
      await server.breakCart('100Mi');
      await server.fire(cart);
      expect(listLimits(await server.decideAll('approved'))).toEqual(['128Mi']);
    }
    const { remediations } = await server.details((await server.incident()).id);
    expect(remediations.map(({ outcome }) => outcome)).toEqual(['looks_healthy', 'looks_healthy']);
  });

  test('after the correlation window is a new incident', async () => {
    const server = await start();
    await server.fire(cart);
    await server.decideAll('approved');
    server.advance(2 * 3600);
    await server.fire(cart);
    expect(await server.incidents()).toHaveLength(2);
  });
});

describe('failed amounts', () => {
  test('rule out the same and smaller ones in a later incident', async () => {
    const server = await start({
      config: (defaults) => ({ ...config(defaults), workflow: { ...defaults.workflow, maxAttempts: 1 } }),
    });
    const offered = [];
    for (const alertname of ['First', 'Second', 'Third']) {
      await server.breakCart('900Mi');
      await server.fire({ ...cart, alertname });
      offered.push(listLimits(await server.decideAll('approved')));
      const active = (await server.incidents()).find(({ status }) => status === 'escalated');
      await server.command(String(active?.id), 'close');
      if (offered.length === 3) expect(active?.reason).toMatch(/256Mi.* was not enough in incident/);
    }
    expect(offered).toEqual([['128Mi'], ['256Mi'], []]);
  });

  test('change the diagnosis after three values, also for a scan, which names the open incident', async () => {
    const server = await start();
    await server.breakCart('900Mi');
    await server.fire(cart);
    expect(listLimits(await server.decideAll('approved'))).toEqual(['128Mi', '256Mi', '512Mi']);
    const { id, diagnosis } = await server.incident();
    expect(diagnosis?.findings[0]?.cause.title).toContain('Memory leak');
    expect(diagnosis?.findings[0]?.evidence.at(-1)?.message).toContain('128Mi, 256Mi and 512Mi all failed');

    server.advance(120);
    const scan = await server.send('POST', '/api/v1/investigations', { as: 'ada', body: { namespace: 'shop' } });
    expect(await server.decideAll('approved')).toEqual([]);
    expect(await server.get(`investigations/${scan.body.id}`)).toMatchObject({
      findings: [expect.stringContaining('Memory leak')],
      relatedIncidents: [id],
    });
    expect((await server.get(`incidents/${scan.body.id}`)).overview).toMatchObject({
      next: { commands: [`mendgate incidents show ${id}`] },
    });
    expect((await server.incidents()).filter(({ status }) => status !== 'closed')).toMatchObject([{ id }]);
  });

  const amount = (path: string, value: string, isRaised = true) => ({ path, value, isRaised });
  test.each([
    ['fewer replicas', [amount('/spec/replicas', '4')], [amount('/spec/replicas', '6')], true],
    ['more replicas', [amount('/spec/replicas', '8')], [amount('/spec/replicas', '6')], false],
    ['another unit', [amount('/limits/memory', '1000M')], [amount('/limits/memory', '1Gi')], true],
    ['a smaller reduction', [amount('/requests/cpu', '2', false)], [amount('/requests/cpu', '500m', false)], true],
    ['the other direction', [amount('/requests/cpu', '1', false)], [amount('/requests/cpu', '4')], false],
    ['a further field', [amount('/a', '1'), amount('/b', '1')], [amount('/a', '2')], false],
  ])('compare with %s', (_, amounts, tried, expected) => expect(isNoStronger(amounts, tried)).toBe(expected));
});
