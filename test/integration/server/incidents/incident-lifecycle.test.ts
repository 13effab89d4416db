// @module-tag slow
import { expect, test } from 'vitest';
import type { AlertView } from '../../../../src/contracts/api/incidents.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import type { DefaultConfig } from '../../../../src/contracts/config/settings.ts';
import { expectProblem } from '../../../support/server/http.ts';
import { cart, startLifecycleServer, unexplained } from '../../../support/server/lifecycle.ts';

const autoApprove = (config: DefaultConfig): DefaultConfig => ({
  ...config,
  policy: { ...config.policy, conditions: [], order: [], defaultBand: 'AUTO' },
  autonomy: { ...config.autonomy, minConfidence: 0.5 },
});

test('investigates new alerts of an escalated incident, notifies only of news and closes with its alerts', async () => {
  const server = await startLifecycleServer();
  const alerts = [unexplained, { ...unexplained, alertname: 'Slow' }, { ...unexplained, severity: 'critical' }];
  for (const alert of alerts) {
    await server.fire(alert);
    expect((await server.incident()).status).toBe(alert === unexplained ? 'escalated' : 'open');
    await server.reach('escalated');
    await server.pass(20);
  }
  for (const alert of alerts) {
    expect((await server.incident()).status).toBe('escalated');
    await server.resolve(alert);
  }
  expect(server.announced()).toEqual(['Escalated, needs a human', 'Escalated, needs a human', 'Closed']);
});

test('withdraws the approval request when the alert resolves, and plans again when it fires again', async () => {
  const server = await startLifecycleServer();
  await server.fire(cart);
  const { id } = await server.reach('waiting');
  const approve = (request: typeof first) =>
    server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
  const first = await server.approvalRequest();
  server.demo.seed('demo-healthy');
  await server.resolve(cart);
  expect((await approve(first)).status).toBe(409);
  expect(await server.ports.workflows.status('remediation', first.remediation)).toBe('ended');

  server.demo.seed('demo-memory');
  await server.fire(cart);
  await server.reach('waiting');
  await approve(await server.approvalRequest());
  await server.reach('running');
  await server.resolve(cart);
  for (const command of ['close', 'investigate']) expectProblem(await server.command(id, command), 409, 'Conflict');
  await server.reach('recovered');
  expect(server.announced()).toEqual(['Closed', 'Recovered']);
  expect(server.mailbox.at(-1)?.text).toMatch(
    /\nFix: Recovered after ".*", approved by ada, at .* UTC\.\n +Before the fix, \d+ % of .* failed\. .*\nNext: No action is needed/,
  );
  expect(server.appliedCount()).toBe(1);
});

test('an alert that was queued before its incident recovered does not open another', async () => {
  const held: (() => Promise<void>)[] = [];
  let isHolding = false;
  const server = await startLifecycleServer({
    config: autoApprove,
    wrapPorts: (ports) => ({
      ...ports,
      alerts: {
        send: async (body) => (isHolding ? void held.push(() => ports.alerts.send(body)) : ports.alerts.send(body)),
      },
    }),
  });
  await server.fire(cart);
  await server.reach('running');
  await server.resolve(cart);
  isHolding = true;
  await server.enqueue({ ...cart, alertname: 'Late' });
  await server.reach('recovered');
  await held[0]?.();
  await server.drain();
  expect(await server.incident()).toMatchObject({ status: 'recovered', alerts: 2 });
  expect(server.announced()).toEqual(['Fix approved by policy', 'Recovered']);
});

test('does not repeat a fix that is still failing without approval', async () => {
  const server = await startLifecycleServer({ scenario: 'demo-leak', config: autoApprove });
  await server.deliver(server.alertPayload());
  const { id } = await server.reach('escalated');
  await server.pass(600);
  await server.command(id, 'investigate');
  await server.reach('waiting');
});

test.for(['incident_opened', 'incident_triaged', 'incident_diagnosed', 'plan_created', 'policy_evaluated'])(
  'nothing runs if the incident is closed after %s',
  async (event) => {
    const server = await startLifecycleServer({ config: autoApprove });
    await server.open(cart);
    const { id } = await server.incident();
    while (!(await server.log(id)).some((entry) => entry.event === event)) {
      const [job] = server.worker.due();
      await (job ? job.run() : server.advance(5));
    }
    expect((await server.command(id, 'close')).status).toBe(200);
    await server.pass(120);
    await server.fire(cart);
    expect(await server.incident()).toMatchObject({ status: 'closed', reason: 'closed by bob' });
    expect(server.appliedCount()).toBe(0);
  },
);

test('users manage, split, merge and find incidents', async () => {
  const server = await startLifecycleServer();
  const slow = { ...unexplained, alertname: 'Slow' };
  await server.fire(unexplained);
  await server.fire(slow);
  const { id } = await server.reach('escalated');
  expect((await server.command(id, 'acknowledge')).body).toMatchObject({
    assignee: 'bob',
    acknowledged: { by: 'bob' },
  });
  expectProblem(await server.command(id, 'assign', { user: 'vera' }), 400, 'InvalidInput');
  await server.command(id, 'assign', { user: 'ada' });
  await server.command(id, 'comment', { text: 'tried postgres://app:hunter2secret@db/x' });
  expect((await server.log(id)).at(-1)?.detail.message).toMatch(/^tried (?!.*hunter2)/);
  await server.command(id, 'close');
  expect((await server.command(id, 'reopen')).body.status).toBe('escalated');

  const alerts = (await server.get(`incidents/${id}`)).alerts as AlertView[];
  expectProblem(await server.command(id, 'split', { alerts: alerts.map(({ id }) => id) }), 409, 'Conflict');
  const { body: split } = await server.command(id, 'split', {
    alerts: [alerts.find(({ alert }) => alert.title === 'Slow')?.id],
  });
  expect(split.comments).toMatchObject({ count: 1, latest: [{ by: 'bob', incident: id }] });
  for (const query of ['status=escalated', 'assignee=ada&limit=1', 'q=BILLING+errorrate&source=alertmanager'])
    expect((await server.get(`incidents?${query}`)).items).toMatchObject([{ id, alerts: 1 }]);
  expect((await server.get('incidents?state=open')).status).toBe(400);

  await server.command(String(split.id), 'comment', { text: 'Do not approve' });
  expect((await server.command(String(split.id), 'merge', { into: id })).body).toMatchObject({
    id,
    alerts: 2,
    comments: { count: 2 },
  });
  expectProblem(await server.command(String(split.id), 'reopen'), 409, 'Conflict');
  await server.resolve(unexplained);
  await server.resolve(slow);
  expect((await server.get('incidents?status=active')).items).toEqual([]);
  expect(server.announced()).toContain('Assigned to you');
});

test('overrides a false positive and plans with the corrected triage', async () => {
  const server = await startLifecycleServer();
  await server.fire({ ...cart, alertname: 'TestAlert' });
  const { id } = await server.reach('closed');
  expect(server.mailbox).toEqual([]);
  expectProblem(await server.correct(id, { urgency: 1 }), 400, 'InvalidInput');
  await server.correct(id, { actionable: true });
  await server.reach('waiting');
  await server.correct(id, { severity: 'critical', likelyCause: 'the cache grew' });
  await server.reach('waiting');
  expect((await server.get('approvals')).items).toMatchObject([
    { policy: { band: 'REVIEW' }, plan: { rootCause: expect.stringContaining('the cache grew') } },
  ]);
  expect((await server.log(id)).find(({ event }) => event === 'triage_reviewed')?.detail).toMatchObject({
    before: { actionable: false },
    edit: { actionable: true },
  });
  expect((await server.correct(id, { actionable: false })).body.closedAs).toBe('false_positive');
  expect((await server.get('approvals')).items).toEqual([]);
});

test('waits for a triage review if required, and escalates on timeout', async () => {
  const server = await startLifecycleServer({
    config: (config) =>
      autoApprove({ ...config, triage: { ...config.triage, review: { required: true, timeoutSeconds: 5 } } }),
  });
  await server.fire(cart);
  const { id } = await server.reach('escalated');
  expect(server.announced()).toEqual(['Triage review required', 'Escalated, needs a human']);
  expect(server.appliedCount()).toBe(0);
  await server.correct(id, {});
  await server.reach('running');
});

test('says that an escalation email is late, and retries it only for those who did not get it', async () => {
  let failures = 1;
  const server = await startLifecycleServer({
    usersWithEmail: ['ada', 'bob'],
    async email() {
      if (failures-- > 0) throw new MendgateError('Unavailable', 'the mail server is down', 'Retry.');
      return 'sent';
    },
  });
  await server.fire(unexplained);
  const { id } = await server.reach('escalated');
  await server.pass(120);
  expect((await server.log(id)).filter(({ event }) => event === 'notification_delayed')).toHaveLength(1);
  expect(server.mailbox.map(({ to }) => to)).toEqual(['bob@example.com', 'ada@example.com']);
  expect(server.errors.splice(0)).toHaveLength(1);
});

test('a manual merge plans again for the moved alerts, and a split leaves each incident its own resource', async () => {
  const server = await startLifecycleServer();
  await server.fire(unexplained);
  const { id } = await server.reach('escalated');
  const [first] = (await server.get(`incidents/${id}`)).alerts as AlertView[];
  await server.fire(cart);
  await server.command((await server.reach('waiting')).id, 'merge', { into: id });
  expect((await server.reach('waiting')).id).toBe(id);
  await server.command(id, 'split', { alerts: [first?.id] });
  expect((await server.get(`incidents/${id}`)).incident).toMatchObject({ namespace: 'shop', workload: 'cart' });
});

test('a manual alert on a namespace leads to approval requests for its problems', async () => {
  const server = await startLifecycleServer();
  await server.send('POST', '/api/v1/incidents', {
    as: 'bob',
    body: { title: 'Check', cluster: 'demo', namespace: 'shop' },
  });
  await server.reach('waiting');
  expect((await server.get('approvals')).items).toMatchObject([{ plan: { target: { name: 'cart' } } }]);
});

test('every investigation of an unchanged problem makes a new plan', async () => {
  const server = await startLifecycleServer();
  await server.fire(cart);
  const { id } = await server.reach('waiting');
  const proposals = new Set<string>();
  for (let round = 0; round < 4; round++) {
    await server.command(id, 'investigate');
    await server.reach('waiting');
    const items = (await server.get('approvals')).items as { proposal: string }[];
    expect(items).toHaveLength(1);
    for (const { proposal } of items) proposals.add(proposal);
  }
  expect(proposals.size).toBe(4);
});

test('a second scan of a namespace points to the first, and asks for no second approval', async () => {
  const server = await startLifecycleServer();
  const first = (await server.send('POST', '/api/v1/investigations', { as: 'ada', body: { namespace: 'shop' } })).body
    .id;
  await server.reach('waiting');
  const { items: requests } = await server.get('approvals');
  expect(requests).not.toEqual([]);
  const body = { title: 'The shop is down', cluster: 'demo', namespace: 'shop' };
  const second = (await server.send('POST', '/api/v1/incidents', { as: 'bob', body })).body.incident;
  await server.drain();
  expect((await server.get(`incidents/${second}`)).incident).toMatchObject({ status: 'closed', mergedInto: first });
  expect((await server.get('approvals')).items).toEqual(requests);
});

test('a recovery message of unknown format opens no incident, and is shown on its incident without resolving it', async () => {
  const server = await startLifecycleServer();
  const send = async (status: string) => {
    await server.deliver(
      { monitor: { name: 'Booking page' }, status, at: server.now() },
      { path: '/webhooks/generic/generic' },
    );
    await server.pass(60);
  };
  await send('resolved');
  expect(await server.incidents()).toEqual([]);
  await send('down');
  await send('resolved');
  const { id, status } = await server.incident();
  expect(status).toBe('escalated');
  expect(JSON.stringify(await server.get(`incidents/${id}/log`))).toContain('alert_recovery_reported');
});
