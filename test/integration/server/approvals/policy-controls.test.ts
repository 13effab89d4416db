// @module-tag slow
import { PassThrough } from 'node:stream';
import { expect, test, vi } from 'vitest';
import { scenarios } from '../../../../src/adapters/demo/index.ts';
import { ReplayPage, Simulation } from '../../../../src/contracts/api/policy.ts';
import { addSeconds, secondsBetween } from '../../../../src/contracts/common/time.ts';
import type { Policy } from '../../../../src/contracts/remediation/policy.ts';
import { loadIncidentDetails } from '../../../../src/core/incidents/details.ts';
import { prepareStart } from '../../../../src/core/policy/limits.ts';
import { runReplay } from '../../../../src/views/policy/replay.ts';
import { mendgate } from '../../../support/process/run-cli.ts';
import { startRunbookServer } from '../../../support/server/executions.ts';
import { expectProblem } from '../../../support/server/http.ts';
import { editUser } from '../../../support/server/sign-in.ts';
import { tenant, tokenFor } from '../../../support/server/test-server.ts';

const automatic = { conditions: [], order: [], defaultBand: 'AUTO' };
const only = (when: string) => ({ conditions: [{ id: 'a', band: 'AUTO', when }], order: ['a'] });
const always = { name: 'launch', timeZone: 'UTC', start: '2000-01-01T00:00', end: '2099-01-01T00:00' };

async function start() {
  const server = await startRunbookServer();
  const { settings } = server.ports;
  const policy = (await settings.read(tenant, 'policy')).value;
  return {
    ...server,
    policy,
    async save(changes: object, name: 'policy' | 'workflow' | 'autonomy' = 'policy') {
      const { value, stamp } = await settings.read(tenant, name);
      const headers = { 'if-match': `"${stamp.version}"` };
      return server.send('PUT', `/api/v1/settings/${name}`, { as: 'owner', body: { ...value, ...changes }, headers });
    },
    async simulate(changes: Partial<Policy>, at?: string) {
      const alert = { title: 'Slow', cluster: 'prod', namespace: 'shop' };
      const body = { alert, plan: { risk: 'low', replicas: 3 }, policy: { ...policy, ...automatic, ...changes }, at };
      return Simulation.parse(await server.call('POST', 'settings/policy/simulations', body)).outcomes[0];
    },
    async alertTwice() {
      const other = { ...scenarios['demo-memory'], namespace: 'outlet' };
      server.demo.seed(other);
      await server.deliver(server.demo.buildAlert(other, server.now()));
      await server.deliver(server.alertPayload());
    },
    waitFor: (name: string, index = 0) =>
      server.until(name, async () => server.published.filter(({ event }) => event === name)[index]),
  };
}

test('a typo or an unreachable quorum is refused with the reason', async () => {
  const server = await start();
  const mistakes: [object, RegExp][] = [
    [only("plan.rsik == 'low'"), /conditions.0.when: .*rsik/],
    [only("'hihg' != plan.risk"), /the risk is never "hihg"/],
    [only("plan.action in ['workload.restrat']"), /closest is "workload.restart"/],
    [only("plan.cause == 'oom'"), /never "oom"/],
    [only("plan.risk <= 'medium'"), /alphabetically/],
    [only("target.namespace == 'prod-*'"), /literally/],
    [only("plan.workloads == '1'"), /int == string/],
    [only('plan.risk'), /true or false/],
    [only("target.namespace.matches('(')"), /missing closing/],
    [{ limits: [{ name: 'a' }] }, /limits.0: set max/],
    [{ limits: [{ name: 'a', maxReplicas: 1, when: 'prod' }] }, /limits.0.when: .*prod/],
    [{ freezes: [{ ...always, timeZone: 'Europe/Berln' }] }, /IANA/],
    [{ freezes: [{ ...always, end: '2027-02-30T00:00' }] }, /local time/],
    [{ freezes: [{ ...always, end: always.start }] }, /after start/],
  ];
  for (const [changes, reason] of mistakes)
    expect.soft(expectProblem(await server.save(changes), 400, 'InvalidInput').detail).toMatch(reason);
  const quorum = await server.save({ approvals: { low: 1, medium: 1, high: 9, critical: 2 } }, 'workflow');
  expect(quorum.body.detail).toContain('approvals.high: 9 approvals are required');
});

test('a simulation applies conditions, limits and freezes, fails closed and stores nothing', async () => {
  const server = await start();
  const before = server.rowCounts();
  const failing = '1 / (plan.workloads - 1) > 0';
  const cases: [Partial<Policy>, string][] = [
    [{ ...only("target.cluster.matches('^pr') && plan.confidence < 1"), defaultBand: 'REVIEW' }, 'allow'],
    [only(failing), 'refuse'],
    [{ limits: [{ name: 'a', maxReplicas: 3 }] }, 'allow'],
    [{ limits: [{ name: 'a', maxReplicas: 2 }] }, 'refuse'],
    [{ limits: [{ name: 'a', maxReplicas: 2, when: "target.namespace == 'db'" }] }, 'allow'],
    [{ freezes: [{ ...always, when: failing }] }, 'frozen'],
    [{ freezes: [{ ...always, allowApproved: true }] }, 'needs_approval'],
    [{ freezes: [{ ...always, name: 'soft', allowApproved: true }, always] }, 'frozen'],
  ];
  for (const [changes, verdict] of cases)
    expect((await server.simulate(changes))?.verdict, JSON.stringify(changes)).toBe(verdict);

  // Clocks go forward in the first night and back in the second.
  const freezes = [{ name: 'night', timeZone: 'America/New_York', weekly: { days: [6], from: '22:00', to: '06:00' } }];
  for (const time of ['03-14T03:00', '03-14T05:00', '03-14T09:59', '11-07T02:00', '11-07T10:59'])
    expect((await server.simulate({ freezes }, `2027-${time}:00Z`))?.verdict, time).toBe('frozen');
  for (const time of ['03-14T02:59', '03-14T10:00', '11-07T01:59', '11-07T11:00'])
    expect((await server.simulate({ freezes }, `2027-${time}:00Z`))?.verdict, time).toBe('allow');
  expect(server.rowCounts()).toEqual(before);
});

test('a freeze suspends auto-approval, and holds the approved plan until it ends', async () => {
  const server = await start();
  const end = addSeconds(server.now(), 240).slice(0, 16);
  await server.save({ ...automatic, freezes: [{ ...always, end }] });
  const request = await server.openApprovalRequest();
  expect(JSON.stringify(await server.call('GET', 'approvals'))).toContain('"hold":{"type":"freeze"');
  await server.answer(request);
  await server.waitFor('execution_blocked');
  expect(JSON.stringify(await server.call('GET', `incidents/${request.incident}`))).toContain(
    'The plan is waiting, because freeze',
  );
  expect((await server.waitFor('execution_started')).at >= end).toBe(true);
});

test.for([{ freezes: [always] }, { limits: [{ name: 'launch', maxWorkloads: 0 }] }])(
  'a plan does not run if %j is added just after its approval',
  async (changes) => {
    const server = await start();
    const request = await server.openApprovalRequest();
    await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
    await server.save(changes);
    await server.drain();
    server.advance(86_400);
    await server.waitFor('remediation_closed');
    const { remediations } = await loadIncidentDetails(server.ports.store, await server.incident());
    expect(remediations).toMatchObject([{ outcome: 'refused', reason: expect.stringContaining('"launch"') }]);
    expect(server.appliedCount()).toBe(0);
  },
);

test('a plan that the policy now refuses cannot be approved, and stays pending', async () => {
  const server = await start();
  const request = await server.openApprovalRequest();
  await server.save({ limits: [{ name: 'launch', maxWorkloads: 0 }] });
  const response = await server.decide(request, {
    as: 'ada',
    body: { verdict: 'approved', planHash: request.planHash },
  });
  expect(response).toMatchObject({ status: 409, body: { detail: expect.stringContaining('"launch"') } });
  expect((await server.approvalRequest()).status).toBe('pending');
});

test('an hourly limit delays the second plan, and only one of many racing plans gets the last start', async () => {
  const server = await start();
  const policy = { ...server.policy, ...automatic, limits: [{ name: 'all', maxExecutionsPerHour: 1 }] };
  await server.save(policy);
  await server.alertTwice();
  const first = await server.waitFor('execution_started');
  await server.waitFor('remediation_closed');
  server.advance(3500 - secondsBetween(first.at, server.now()));
  const second = await server.waitFor('execution_started', 1);
  expect(secondsBetween(first.at, second.at)).toBeGreaterThanOrEqual(3600);

  const { store } = server.ports;
  const plan = { risk: 'low', action: '', cause: '', confidence: 1, workloads: 1 } as const;
  const facts = { ...plan, severity: 'low', hasRollback: true, dryRunPassed: true } as const;
  const context = { policy, facts, now: addSeconds(server.now(), 3600) };
  const racing = await Promise.all(['a', 'b', 'c'].map((id) => prepareStart(store, { tenant, id }, context)));
  const results = await Promise.all(
    racing.map(async (item) => 'writes' in item && (await store.write(item.writes)).ok),
  );
  expect(results.filter(Boolean)).toHaveLength(1);
});

test('a replay returns smaller pages for complex conditions, and refuses those that are too complex together', async () => {
  const server = await start();
  for (let index = 0; index < 5; index++) {
    const scenario = { ...scenarios['demo-memory'], namespace: `outlet-${index}` };
    server.demo.seed(scenario);
    await server.deliver(server.demo.buildAlert(scenario, server.now()));
  }
  await server.waitFor('incident_opened', 4);
  const replay = (count: number, when: string) => {
    const conditions = Array.from({ length: count }, (_, index) => ({ id: `c${index}`, band: 'REVIEW', when }));
    const policy = { ...server.policy, conditions, order: conditions.map(({ id }) => id) };
    return server.send('POST', '/api/v1/settings/policy/replays', { as: 'owner', body: { policy } });
  };
  const readPage = async (count: number, when: string) => ReplayPage.parse((await replay(count, when)).body);
  const ordinary = "['a-', 'b-'].exists(p, target.namespace.startsWith(p)) || target.cluster.matches('^prod-[a-z]+$')";
  expect(await readPage(200, ordinary)).toMatchObject({ incidents: 5, cursor: null });

  const loop = `[${Array.from({ length: 300 }, (_, index) => index)}].exists(x, x < 0)`;
  await server.save(only(loop));
  expect(await readPage(8, loop)).toMatchObject({ incidents: 4, cursor: expect.any(String) });
  expect(await replay(20, loop)).toMatchObject({
    status: 400,
    body: { detail: expect.stringContaining('too complex together') },
  });
});

test('a replay reports changes across pages, and the CLI prints replays and simulations', async () => {
  const server = await start();
  await server.alertTwice();
  await server.waitFor('approval_requested', 1);
  const progress: number[] = [];
  const limits = [{ name: 'all', maxExecutionsPerHour: 1 }];
  const report = await runReplay(
    { policy: { ...server.policy, ...only('false'), defaultBand: 'AUTO', limits } },
    {
      maxIncidents: 2,
      fetchPage: async (body) =>
        ReplayPage.parse(await server.call('POST', 'settings/policy/replays', { ...body, limit: 1 })),
      onProgress: (done) => progress.push(done),
    },
  );
  expect(progress).toEqual([1, 2]);
  expect(report).toMatchObject({
    plans: 2,
    newlyAutoApproved: 2,
    unusedConditions: ['a'],
    hourlyLimits: [{ peak: 2 }],
  });

  await server.save(automatic);
  const run = (...args: string[]) =>
    mendgate('--server', server.address, '--token', tokenFor('owner'), 'config', 'policy', ...args);
  expect((await run('replay', 'layers/default-config/policy.json')).stdout).toMatch(
    /2 of 2 plans.*Auto-approved.*Needs approval/s,
  );
  expect((await run('simulate', 'Slow', '--action', 'workload.restart', '--replicas', '2')).stdout).toContain(
    'Auto-approved\n',
  );
  expect((await run('autonomy')).stdout).toContain('No fix has earned');
});

test('a preview applies a draft policy and draft autonomy together, and ignores what happened after a plan', async () => {
  const server = await start();
  const request = await server.openApprovalRequest();
  await server.decide(request, { as: 'ada', body: { verdict: 'rejected', planHash: request.planHash, comment: 'No' } });
  await server.waitFor('remediation_closed');
  const saved = (await server.ports.settings.read(tenant, 'autonomy')).value;
  const policy = { ...server.policy, ...automatic };
  const replay = async (body: object) => ReplayPage.parse(await server.call('POST', 'settings/policy/replays', body));
  const replayWith = async (changes: object) =>
    (await replay({ policy, autonomy: { ...saved, ...changes } })).changes[0]?.after;
  expect(await replayWith({})).toMatchObject({ verdict: 'allow' });
  expect(await replayWith({ mode: 'assistant' })).toMatchObject({ verdict: 'suggest' });
  expect((await replayWith({ minConfidence: 1 }))?.reason).toContain('below the minimum');

  const autonomy = { ...saved, overrides: [{ namespace: 'shop', mode: 'assistant' }] };
  for (const [namespace, verdict] of Object.entries({ shop: 'suggest', pay: 'needs_approval' })) {
    const body = { alert: { title: 'Slow', namespace }, plan: { action: 'workload.restart' }, autonomy };
    expect(await server.call('POST', 'settings/policy/simulations', body)).toMatchObject({ outcomes: [{ verdict }] });
  }

  const warn = async (when: string) => (await replay({ policy: { ...server.policy, ...only(when) } })).warnings.join();
  for (const when of ['true', "target.namespace != 'prod'", 'plan.confidence >= 0.5'])
    expect(await warn(when)).toContain('plans of every risk');
  expect(await warn("plan.risk == 'low'")).toContain('low risk plans');
  expect(await warn("plan.risk == 'low' && target.namespace == 'shop'")).toBe('');
  expect(await warn("target.cluster in ['demo', 'prdo', 'AWS 111122223333 eu-west-1']")).toBe(
    'No cluster named prdo is connected.',
  );
  expect(await warn("target.namespace in ['shop', 'shpo']")).toContain('a namespace named shpo,');
  expect(await warn("plan.action == 'runbook.flsuh'")).toBe('There is no runbook named flsuh.');
});

test('the CLI saves a policy with a new warning only after a confirmation', async () => {
  const server = await start();
  const set = (...args: string[]) =>
    mendgate('--server', server.address, '--token', tokenFor('owner'), 'config', 'set', 'policy', ...args);
  const readPolicy = async () => (await server.ports.settings.read(tenant, 'policy')).value;
  const freezes = [{ ...always, when: "target.cluster == 'prdo'" }];
  const typo = `freezes=${JSON.stringify(freezes)}`;
  const stderr = 'Warning: No cluster named prdo is connected.\n';

  expect(await set(typo)).toMatchObject({ code: 2, stderr: expect.stringContaining(stderr) });
  expect(await readPolicy()).toEqual(server.policy);
  expect(await set(typo, '--yes')).toMatchObject({ code: 0, stderr });
  expect(await readPolicy()).toMatchObject({ freezes });
  expect(await set('resolution_requires_approval=true')).toMatchObject({ code: 0, stderr });
});

test.for([
  ['no', 0],
  ['yes', 1],
] as const)('answering %s to the prompt about a new warning saves %i versions', async ([answer, version]) => {
  const server = await start();
  const terminal: PassThrough = Object.assign(new PassThrough(), { isTTY: true, setRawMode: () => terminal });
  // The CLI discards what is typed before it listens for the answer.
  terminal.on('newListener', (event) => event === 'data' && setImmediate(() => terminal.write(`${answer}\n`)));
  vi.spyOn(process, 'stdin', 'get').mockReturnValue(terminal as unknown as typeof process.stdin);

  const typo = `freezes=${JSON.stringify([{ ...always, when: "target.cluster == 'prdo'" }])}`;
  const { stderr } = await mendgate(
    '--server',
    server.address,
    '--token',
    tokenFor('owner'),
    'config',
    'set',
    'policy',
    typo,
  );
  expect(stderr).toContain('No cluster named prdo is connected.\nSave the policy anyway? [yes/no]');
  expect((await server.ports.settings.read(tenant, 'policy')).stamp.version).toBe(version);
});

test('the API saves a new unknown name only if the request allows it', async () => {
  const server = await start();
  for (const when of ["target.cluster == 'typo'", "plan.action == 'runbook.typo'"])
    expect(expectProblem(await server.save(only(when)), 422, 'Unprocessable').hint).toContain('named typo');

  const body = { ...server.policy, ...only("target.cluster in ['east', 'west']") };
  const request = { as: 'owner', body, headers: { 'if-match': '"0"' } } as const;
  expect((await server.send('PUT', '/api/v1/settings/policy?allowUnknownNames=true', request)).status).toBe(200);
  expect((await server.save(only("target.cluster == 'east'"))).status).toBe(200);
  expectProblem(await server.save(only("target.cluster in ['east', 'wset']")), 422, 'Unprocessable');
});

test('a namespace without an incident is saved with a warning, unless it looks like a misspelling', async () => {
  const server = await start();
  expect(await server.save(only("target.namespace == 'outlet'"))).toMatchObject({
    status: 200,
    body: { warnings: [expect.stringContaining('named outlet')] },
  });
  await server.openApprovalRequest();
  expect(expectProblem(await server.save(only("target.namespace == 'shpo'")), 422, 'Unprocessable').hint).toContain(
    'shpo',
  );
});

test('an exception to the operating mode for an unknown cluster is saved with a warning', async () => {
  const server = await start();
  const save = async (cluster: string) =>
    (await server.save({ overrides: [{ cluster, mode: 'assistant' }] }, 'autonomy')).body;
  expect(await save('Demo')).toMatchObject({ warnings: ['No cluster named Demo is connected.'] });
  expect(await save('demo')).not.toHaveProperty('warnings');
});

test('a simulated auto-approval says that it assumes an alert from a monitor', async () => {
  const server = await start();
  expect((await server.simulate({}))?.reason).toMatch(/^Auto-approved.*a monitor sent.*from a user can need approval/);
  expect((await server.simulate({ defaultBand: 'REVIEW' }))?.reason).not.toContain('monitor');
});

test('a plan that a freeze holds does not run once its approver is removed', async () => {
  const server = await start();
  await server.save({ freezes: [{ ...always, end: addSeconds(server.now(), 240).slice(0, 16) }] });
  const request = await server.openApprovalRequest();
  await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
  await server.waitFor('execution_blocked');
  await editUser(server, 'ada', { roles: [] });
  await server.waitFor('remediation_closed');
  expect(server.appliedCount()).toBe(0);
});

test('a single owner can save the workflow with its quorum unchanged, and requests warn of it', async () => {
  const server = await start();
  await server.save({ approvals: { low: 1, medium: 2, high: 2, critical: 2 } }, 'workflow');
  for (const id of ['ada', 'bob']) await editUser(server, id, { roles: [] });
  expect((await server.save({ maxAttempts: 2 }, 'workflow')).status).toBe(200);
  await server.openApprovalRequest();
  const { bytes } = await server.send('GET', '/api/v1/approvals', { as: 'owner' });
  expect(bytes.toString()).toContain('This plan needs 2 approvals, but only 1 can be given');
});
